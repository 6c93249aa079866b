package ninebark.bench.coder;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** A coder in a shared library, with the C functions that bench/README.md declares. */
@SuppressWarnings("restricted") // a wrong function crashes only the fork of its own coder
final class LibraryCoder implements WideCoder {
  private static final int MAX_READS = 1 << 18;

  // Constants, which the JIT compiler turns into direct calls. The first argument is the function.
  private static final MethodHandle CREATE =
      link(FunctionDescriptor.of(ADDRESS, JAVA_INT, JAVA_INT, JAVA_INT));
  private static final MethodHandle CREATE_LRC =
      link(FunctionDescriptor.of(ADDRESS, JAVA_INT, JAVA_INT, JAVA_INT, ADDRESS));
  private static final MethodHandle NUMBER = link(FunctionDescriptor.of(JAVA_INT, ADDRESS));
  private static final MethodHandle ENCODE =
      link(FunctionDescriptor.ofVoid(ADDRESS, ADDRESS, JAVA_LONG));
  private static final MethodHandle DECODE =
      link(FunctionDescriptor.ofVoid(ADDRESS, ADDRESS, JAVA_LONG, ADDRESS));
  private static final MethodHandle VERIFY =
      link(FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG));
  private static final MethodHandle UPDATE =
      link(FunctionDescriptor.ofVoid(ADDRESS, ADDRESS, JAVA_LONG, JAVA_INT));
  private static final MethodHandle READS =
      link(FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, ADDRESS, JAVA_INT));
  private static final MethodHandle READS_SEVERAL =
      link(FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS, JAVA_INT));

  private final int n;
  private final SymbolLookup symbols;
  private final MemorySegment coder;
  private final MemorySegment encode;
  private final MemorySegment decode;
  private final Optional<MemorySegment> verify;
  private final Optional<MemorySegment> update;
  private final Optional<MemorySegment> reads;
  private final Optional<MemorySegment> readsSeveral;
  private final MemorySegment pointers;
  private final MemorySegment states;
  private final MemorySegment ranges = Arena.ofAuto().allocate(JAVA_LONG, 3L * MAX_READS);

  /** The pattern that {@link #states} contains. */
  private CoderCall pattern = CoderCall.decode(Positions.NONE, Positions.NONE);

  private LibraryCoder(SymbolLookup symbols, MemorySegment coder, int n) {
    this.n = n;
    this.symbols = symbols;
    this.coder = coder;
    this.encode = required(symbols, "coder_encode");
    this.decode = required(symbols, "coder_decode");
    this.verify = symbols.find("coder_verify");
    this.update = symbols.find("coder_update");
    this.reads = symbols.find("coder_reads");
    this.readsSeveral = symbols.find("coder_reads_several");
    this.pointers = GuardPages.allocate(n * ADDRESS.byteSize());
    this.states = GuardPages.allocate(n + 1L);
  }

  static Optional<Coder> load(Path library, Shape shape) {
    SymbolLookup symbols;
    try {
      symbols = SymbolLookup.libraryLookup(library, Arena.global());
    } catch (IllegalArgumentException refused) {
      throw new CoderException(
          "cannot load %s, expected a shared library for this machine; try: ldd -r %s"
              .formatted(library, library),
          refused);
    }
    var coder = create(symbols, shape);
    return coder.address() == 0
        ? Optional.empty()
        : Optional.of(new LibraryCoder(symbols, coder, shape.n()));
  }

  private static MemorySegment create(SymbolLookup symbols, Shape shape) {
    var create = required(symbols, "coder_create");
    var withGroups = symbols.find("coder_create_lrc");
    try {
      if (shape.hasUsualGroups()) {
        return (MemorySegment) CREATE.invokeExact(create, shape.k(), shape.l(), shape.m());
      }
      if (withGroups.isEmpty()) {
        return MemorySegment.NULL;
      }
      var groups = Arena.global().allocateFrom(JAVA_INT, shape.groupOfEachShard());
      return (MemorySegment)
          CREATE_LRC.invokeExact(withGroups.get(), shape.k(), shape.l(), shape.m(), groups);
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public int alignment() {
    return symbols.find("coder_alignment").map(this::number).orElse(1);
  }

  @Override
  public int subPacketization() {
    return symbols.find("coder_subpacketization").map(this::number).orElse(1);
  }

  private int number(MemorySegment function) {
    try {
      return (int) NUMBER.invokeExact(function, coder);
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  private static MethodHandle link(FunctionDescriptor signature) {
    return Linker.nativeLinker().downcallHandle(signature);
  }

  private static MemorySegment required(SymbolLookup symbols, String name) {
    return symbols
        .find(name)
        .orElseThrow(() -> new CoderException("the library exports no function " + name));
  }

  private static CoderException failed(Throwable thrown) {
    return new CoderException("cannot call the library: " + thrown.getMessage(), thrown);
  }

  private MemorySegment pointersTo(MemorySegment[] shards) {
    for (int i = 0; i < shards.length; i++) {
      pointers.setAtIndex(JAVA_LONG, i, shards[i].address());
    }
    return pointers;
  }

  @Override
  public void encode(MemorySegment[] shards) {
    try {
      ENCODE.invokeExact(encode, coder, pointersTo(shards), shards[0].byteSize());
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public void decode(MemorySegment[] shards, Positions present, Positions wanted) {
    if (!pattern.present().equals(present) || !pattern.wanted().equals(wanted)) {
      pattern = CoderCall.decode(present, wanted);
      states.setString(0, pattern.states(shards.length));
    }
    try {
      DECODE.invokeExact(decode, coder, pointersTo(shards), shards[0].byteSize(), states);
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public boolean verify(MemorySegment[] shards) {
    var function = verify.orElseThrow(UnsupportedOperationException::new);
    try {
      return (int) VERIFY.invokeExact(function, coder, pointersTo(shards), shards[0].byteSize())
          != 0;
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public void update(MemorySegment[] shards, int changed) {
    var function = update.orElseThrow(UnsupportedOperationException::new);
    try {
      UPDATE.invokeExact(function, coder, pointersTo(shards), shards[0].byteSize(), changed);
    } catch (Throwable e) {
      throw failed(e);
    }
  }

  @Override
  public List<Read> repairReads(int lost, long shardBytes) {
    var function = reads.orElseThrow(UnsupportedOperationException::new);
    int count;
    try {
      count = (int) READS.invokeExact(function, coder, lost, shardBytes, ranges, MAX_READS);
    } catch (Throwable e) {
      throw failed(e);
    }
    return ranges("coder_reads", count);
  }

  @Override
  public List<Read> repairReads(Positions lost, long shardBytes) {
    if (readsSeveral.isEmpty()) {
      return List.of();
    }
    pattern = CoderCall.repair(lost, n);
    states.setString(0, pattern.states(n));
    int count;
    try {
      count =
          (int)
              READS_SEVERAL.invokeExact(
                  readsSeveral.get(), coder, states, shardBytes, ranges, MAX_READS);
    } catch (Throwable e) {
      throw failed(e);
    }
    return ranges("coder_reads_several", count);
  }

  private List<Read> ranges(String function, int count) {
    if (count < 0 || count > MAX_READS) {
      throw new CoderException(function + " returned " + count + ", expected 0 to " + MAX_READS);
    }
    return IntStream.range(0, count)
        .mapToObj(i ->
            new Read(
                Math.clamp(ranges.getAtIndex(JAVA_LONG, 3L * i), -1, Integer.MAX_VALUE),
                ranges.getAtIndex(JAVA_LONG, 3L * i + 1),
                ranges.getAtIndex(JAVA_LONG, 3L * i + 2)))
        .toList();
  }
}
