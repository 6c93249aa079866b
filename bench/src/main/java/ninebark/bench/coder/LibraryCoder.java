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
import ninebark.erasure.ShardSet;

/** A coder in a shared library, with the C functions that bench/README.md declares. */
@SuppressWarnings("restricted") // a wrong function crashes only the fork of its own coder
final class LibraryCoder implements Coder {
  private static final int MAX_READS = 1 << 16;

  // Constants, which the JIT compiler turns into direct calls. The first argument is the function.
  private static final MethodHandle CREATE =
      link(FunctionDescriptor.of(ADDRESS, JAVA_INT, JAVA_INT, JAVA_INT));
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

  private final MemorySegment coder;
  private final MemorySegment encode;
  private final MemorySegment decode;
  private final Optional<MemorySegment> verify;
  private final Optional<MemorySegment> update;
  private final Optional<MemorySegment> reads;
  private final MemorySegment pointers;
  private final MemorySegment states;

  /** The pattern that {@link #states} contains. */
  private Call pattern = Call.decode(ShardSet.EMPTY, ShardSet.EMPTY);

  private LibraryCoder(SymbolLookup symbols, MemorySegment coder, int n) {
    this.coder = coder;
    this.encode = required(symbols, "coder_encode");
    this.decode = required(symbols, "coder_decode");
    this.verify = symbols.find("coder_verify");
    this.update = symbols.find("coder_update");
    this.reads = symbols.find("coder_reads");
    this.pointers = Arena.global().allocate(ADDRESS, n);
    this.states = Arena.global().allocate(n + 1L);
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
    var create = required(symbols, "coder_create");
    MemorySegment coder;
    try {
      coder = (MemorySegment) CREATE.invokeExact(create, shape.k(), shape.l(), shape.m());
    } catch (Throwable e) {
      throw failed(e);
    }
    return coder.address() == 0
        ? Optional.empty()
        : Optional.of(new LibraryCoder(symbols, coder, shape.n()));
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
  public void decode(MemorySegment[] shards, ShardSet present, ShardSet wanted) {
    if (!pattern.present().equals(present) || !pattern.wanted().equals(wanted)) {
      pattern = Call.decode(present, wanted);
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
    var ranges = Arena.ofAuto().allocate(JAVA_LONG, 3L * MAX_READS);
    int count;
    try {
      count = (int) READS.invokeExact(function, coder, lost, shardBytes, ranges, MAX_READS);
    } catch (Throwable e) {
      throw failed(e);
    }
    if (count < 0 || count > MAX_READS) {
      throw new CoderException("coder_reads returned " + count + ", expected 0 to " + MAX_READS);
    }
    return IntStream.range(0, count)
        .mapToObj(
            i ->
                new Read(
                    Math.clamp(ranges.getAtIndex(JAVA_LONG, 3L * i), -1, Integer.MAX_VALUE),
                    ranges.getAtIndex(JAVA_LONG, 3L * i + 1),
                    ranges.getAtIndex(JAVA_LONG, 3L * i + 2)))
        .toList();
  }
}
