package ninebark.bench.codec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Shape;

/**
 * Recovers the generator matrix of a coder from the parities that it computes for single bits.
 *
 * <p>The matrix is over GF(2), so it needs no knowledge of the coder's field. First, the bits of a
 * shard are divided into symbols: sets of bits that influence each other. A symbol is a byte for
 * GF(2^8), two bytes for GF(2^16), and a byte of each sub-chunk for a vector code. Then each bit of
 * all symbols is encoded at once. Finally, the matrix must predict the parities of random data.
 */
final class GeneratorRecovery {
  /** A whole vector of the widest kind and a tail, because coders have separate code for each. */
  private static final int PROBE_BYTES = 65;

  /** Finding the symbols takes some calls for each bit of a shard. */
  private static final int MAX_PROBE_BYTES = 1024;

  private static final int MAX_ENTRIES = 1 << 19;
  private static final int PROBES_PER_BIT = 4;
  private static final int VALIDATIONS = 8;

  private final Shape shape;
  private final int length;
  private final UnaryOperator<byte[][]> encode;

  /** Not the check's seed: whether a matrix is recovered should not depend on that. */
  private final SplittableRandom random = new SplittableRandom(0);

  private GeneratorRecovery(Shape shape, int length, UnaryOperator<byte[][]> encode) {
    this.shape = shape;
    this.length = length;
    this.encode = encode;
  }

  /**
   * Returns the different codes of the symbols of a short shard; usually all symbols have the same.
   * Returns nothing if the coder is not linear, or if its symbols or its matrix are too large.
   *
   * @param encode returns all shards for the data shards
   */
  static Optional<List<BinaryCode>> recover(
      Shape shape, Granularity granularity, UnaryOperator<byte[][]> encode) {
    long length = granularity.roundUp(granularity.unitBytes() < 64 ? PROBE_BYTES : 1);
    if (length > MAX_PROBE_BYTES || shape.k() * (shape.n() - shape.k()) > MAX_ENTRIES) {
      return Optional.empty();
    }
    var recovery = new GeneratorRecovery(shape, (int) length, encode);
    return recovery.symbols().flatMap(recovery::codes);
  }

  /** Returns the numbers of the bits of each symbol. */
  private Optional<List<int[]>> symbols() {
    int[] symbolOf = IntStream.range(0, Byte.SIZE * length).toArray();
    var sizes = new int[symbolOf.length];
    Arrays.fill(sizes, 1);
    for (int bit = 0; bit < symbolOf.length; bit++) {
      // Contributions of several shards may cancel, so different sets of shards are tried.
      for (int probe = 0; probe < PROBES_PER_BIT; probe++) {
        var data = new byte[shape.k()][length];
        for (int shard = 0; shard < shape.k(); shard++) {
          if (shape.k() <= PROBES_PER_BIT ? shard == probe : random.nextBoolean()) {
            set(data[shard], bit);
          }
        }
        var influenced = anyParity(encode.apply(data));
        for (int other = 0; other < symbolOf.length; other++) {
          int kept = symbolOf[bit];
          int merged = symbolOf[other];
          if (kept != merged && bit(influenced, other) == 1) {
            Arrays.setAll(symbolOf, i -> symbolOf[i] == merged ? kept : symbolOf[i]);
            sizes[kept] += sizes[merged];
            if (sizes[kept] > BitMatrix.MAX_SIZE) {
              return Optional.empty();
            }
          }
        }
      }
    }
    return Optional.of(
        Arrays.stream(symbolOf)
            .distinct()
            .mapToObj(id -> IntStream.range(0, symbolOf.length).filter(i -> symbolOf[i] == id))
            .map(IntStream::toArray)
            .toList());
  }

  private byte[] anyParity(byte[][] shards) {
    var any = new byte[length];
    for (int parity = shape.k(); parity < shape.n(); parity++) {
      for (int at = 0; at < length; at++) {
        any[at] |= shards[parity][at];
      }
    }
    return any;
  }

  private Optional<List<BinaryCode>> codes(List<int[]> symbols) {
    int widest = symbols.stream().mapToInt(it -> it.length).max().orElseThrow();
    var columns = symbols.stream().map(_ -> new ArrayList<List<BitMatrix>>()).toList();
    // Most symbols have the same columns, which are kept only once.
    var known = new HashMap<List<BitMatrix>, List<BitMatrix>>();
    for (int shard = 0; shard < shape.k(); shard++) {
      var responses = new byte[widest][][];
      for (int index = 0; index < widest; index++) {
        var data = new byte[shape.k()][length];
        for (int[] symbol : symbols) {
          if (index < symbol.length) {
            set(data[shard], symbol[index]);
          }
        }
        responses[index] = encode.apply(data);
      }
      for (int i = 0; i < symbols.size(); i++) {
        columns.get(i).add(known.computeIfAbsent(column(responses, symbols.get(i)), it -> it));
      }
    }
    var codes = columns.stream().map(BinaryCode::new).toList();
    return IntStream.range(0, VALIDATIONS).allMatch(_ -> predictsRandomData(symbols, codes))
        ? Optional.of(codes.stream().distinct().toList())
        : Optional.empty();
  }

  private List<BitMatrix> column(byte[][][] responses, int[] symbol) {
    var column = new ArrayList<BitMatrix>();
    for (int parity : shape.parity().toArray()) {
      var images = new long[symbol.length];
      Arrays.setAll(images, index -> value(responses[index][parity], symbol));
      column.add(new BitMatrix(images));
    }
    return column;
  }

  private boolean predictsRandomData(List<int[]> symbols, List<BinaryCode> codes) {
    var shards = encode.apply(DataPattern.RANDOM.generate(shape.k(), length, random));
    for (int i = 0; i < symbols.size(); i++) {
      int[] symbol = symbols.get(i);
      long[] values = Arrays.stream(shards).mapToLong(it -> value(it, symbol)).toArray();
      for (int parity = shape.k(); parity < shape.n(); parity++) {
        long predicted = 0;
        for (int data = 0; data < shape.k(); data++) {
          predicted ^= codes.get(i).at(parity - shape.k(), data).times(values[data]);
        }
        if (predicted != values[parity]) {
          return false;
        }
      }
    }
    return true;
  }

  private static long value(byte[] shard, int[] symbol) {
    long value = 0;
    for (int index = 0; index < symbol.length; index++) {
      value |= bit(shard, symbol[index]) << index;
    }
    return value;
  }

  private static long bit(byte[] shard, int bit) {
    return shard[bit / Byte.SIZE] >> bit % Byte.SIZE & 1;
  }

  private static void set(byte[] shard, int bit) {
    shard[bit / Byte.SIZE] |= (byte) (1 << bit % Byte.SIZE);
  }
}
