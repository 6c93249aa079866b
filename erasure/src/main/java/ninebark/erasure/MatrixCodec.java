package ninebark.erasure;

import java.lang.foreign.MemorySegment;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;
import ninebark.erasure.gf.GeneratorMatrix;
import ninebark.erasure.gf.Matrix;
import ninebark.erasure.kernel.Kernel;
import ninebark.erasure.kernel.Transform;

/**
 * Codec for the generator matrix of a scheme, computed by one {@link Kernel}. Checks arguments,
 * chooses the shards to reconstruct from, and caches the decode matrices of recent loss patterns.
 *
 * <p>Threads: safe for any number. Cached plans are immutable and shared without locks.
 */
final class MatrixCodec implements Codec {
  /** Number of cached loss patterns; a power of two. RS(6,2) has 28 patterns of two losses. */
  private static final int PLAN_COUNT = 256;

  private final Scheme scheme;
  private final Kernel kernel;
  private final Matrix generator;
  private final int[] dataIndexes;
  private final int[] parityIndexes;
  private final Transform parityOfData;
  private final AtomicReferenceArray<Plan> plans = new AtomicReferenceArray<>(PLAN_COUNT);

  /** The decode matrix of one loss pattern. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Plan(
      ShardSet present, ShardSet wanted, int[] inputs, int[] outputs, Transform transform) {}

  MatrixCodec(Scheme scheme, Kernel kernel) {
    this.scheme = scheme;
    this.kernel = kernel;
    this.generator = generator(scheme);
    this.dataIndexes = indexes(0, scheme.k());
    this.parityIndexes = indexes(scheme.k(), scheme.n());
    this.parityOfData = kernel.prepare(generator.selectRows(parityIndexes));
  }

  static Matrix generator(Scheme scheme) {
    return switch (scheme.generator()) {
      case VANDERMONDE -> GeneratorMatrix.vandermonde(scheme.k(), scheme.m());
      case CAUCHY -> GeneratorMatrix.cauchy(scheme.k(), scheme.m());
      case POWER -> GeneratorMatrix.power(scheme.k(), scheme.m());
    };
  }

  @Override
  public Scheme scheme() {
    return scheme;
  }

  @Override
  public String name() {
    return kernel.name();
  }

  @Override
  public void encode(MemorySegment[] shards, long length) {
    Segments.checkStripe(scheme, scheme.n(), shards, length);
    Segments.checkReadable(shards, dataIndexes, length);
    Segments.checkWritable(shards, parityIndexes, length);
    if (length > 0 && parityIndexes.length > 0) {
      parityOfData.apply(shards, dataIndexes, parityIndexes, length);
    }
  }

  @Override
  public void updateParity(
      int dataIndex, MemorySegment delta, MemorySegment[] parity, long length) {
    Segments.checkLength(length);
    if (dataIndex < 0 || dataIndex >= scheme.k()) {
      throw new IllegalArgumentException(
          scheme + " has data shards 0 to " + (scheme.k() - 1) + ", found " + dataIndex);
    }
    if (parity.length != scheme.m()) {
      throw new IllegalArgumentException(
          scheme + " has " + scheme.m() + " parity shards, found " + parity.length + " segments");
    }
    Segments.checkReadable(delta, "the delta of shard", dataIndex, length);
    for (int row = 0; row < parity.length; row++) {
      Segments.checkWritable(parity[row], "parity", row, length);
    }
    if (length > 0 && parity.length > 0) {
      parityOfData.add(dataIndex, delta, parity, length);
    }
  }

  @Override
  public boolean verify(MemorySegment[] shards, long length) {
    Segments.checkStripe(scheme, scheme.n(), shards, length);
    Segments.checkReadable(shards, dataIndexes, length);
    Segments.checkReadable(shards, parityIndexes, length);
    return length == 0
        || parityIndexes.length == 0
        || parityOfData.matches(shards, dataIndexes, parityIndexes, length);
  }

  @Override
  public void reconstruct(MemorySegment[] shards, ShardSet present, ShardSet wanted, long length) {
    Segments.checkStripe(scheme, scheme.n(), shards, length);
    var plan = plan(present, wanted);
    Segments.checkReadable(shards, plan.inputs, length);
    Segments.checkWritable(shards, plan.outputs, length);
    if (length > 0 && plan.outputs.length > 0) {
      plan.transform.apply(shards, plan.inputs, plan.outputs, length);
    }
  }

  private Plan plan(ShardSet present, ShardSet wanted) {
    int slot = slot(present, wanted);
    var known = plans.getAcquire(slot);
    if (known != null && known.present.equals(present) && known.wanted.equals(wanted)) {
      return known;
    }
    var made = makePlan(present, wanted);
    plans.setRelease(slot, made);
    return made;
  }

  private static int slot(ShardSet present, ShardSet wanted) {
    int hash = 31 * present.hashCode() + wanted.hashCode();
    return (hash * 0x9E3779B9) >>> (32 - Integer.numberOfTrailingZeros(PLAN_COUNT));
  }

  private Plan makePlan(ShardSet present, ShardSet wanted) {
    int presentCount = present.size();
    if (presentCount < scheme.k()) {
      throw new IllegalArgumentException(
          "%s needs %s shards to reconstruct, found %s %s"
              .formatted(scheme, scheme.k(), presentCount, present));
    }
    var all = ShardSet.range(0, scheme.n());
    if (!present.minus(all).isEmpty() || !wanted.minus(all).isEmpty()) {
      throw new IllegalArgumentException(
          "%s has shards 0 to %s, found present %s and wanted %s"
              .formatted(scheme, scheme.n() - 1, present, wanted));
    }
    if (!present.minus(wanted).equals(present)) {
      throw new IllegalArgumentException(
          "a shard cannot be both present and wanted, found present %s and wanted %s"
              .formatted(present, wanted));
    }
    // Data shards first, then the lowest parities: the first parity row of a Cauchy matrix is all
    // ones, so one lost data shard is the XOR of the others.
    var inputs = first(present, scheme.k());
    var outputs = first(wanted, wanted.size());
    var repair =
        generator
            .selectRows(inputs)
            .inverse()
            .orElseThrow(() ->
                new IllegalStateException(
                    "singular decode matrix of " + scheme + " for " + present));
    var transform = kernel.prepare(generator.selectRows(outputs).times(repair));
    return new Plan(present, wanted, inputs, outputs, transform);
  }

  private static int[] first(ShardSet set, int count) {
    return set.stream().limit(count).toArray();
  }

  static int[] indexes(int from, int to) {
    return IntStream.range(from, to).toArray();
  }
}
