package ninebark.bench.codec;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import ninebark.bench.coder.Shape;
import ninebark.erasure.ShardSet;

/** The sets of lost shards that a coder must decode: all that its scheme survives, or a sample. */
record ErasurePatterns(List<ShardSet> patterns, boolean isSample) {
  /** Bounds the draws for schemes that have hardly more patterns than the limit. */
  private static final int DRAWS_PER_PATTERN = 100;

  static ErasurePatterns of(Shape shape, int limit, long seed) {
    // Smaller patterns first, so that an error names a simple one. A superset of a fatal pattern
    // is fatal too.
    var found = new ArrayList<>(List.of(ShardSet.EMPTY));
    for (int i = 0; i < found.size(); i++) {
      var smaller = found.get(i);
      for (int shard = smaller.stream().max().orElse(-1) + 1; shard < shape.n(); shard++) {
        if (shape.survives(smaller.with(shard))) {
          found.add(smaller.with(shard));
        }
      }
      if (found.size() - 1 > limit) {
        return new ErasurePatterns(sample(shape, limit, seed), true);
      }
    }
    return new ErasurePatterns(List.copyOf(found.subList(1, found.size())), false);
  }

  /** Returns all single losses, and random patterns of which half have the largest size. */
  private static List<ShardSet> sample(Shape shape, int limit, long seed) {
    var random = new SplittableRandom(seed);
    var sample = new LinkedHashSet<ShardSet>();
    IntStream.range(0, shape.n()).forEach(shard -> sample.add(ShardSet.of(shard)));
    int most = shape.n() - shape.k();
    for (long draw = 0; sample.size() < limit && draw < (long) DRAWS_PER_PATTERN * limit; draw++) {
      int size = random.nextBoolean() ? most : 1 + random.nextInt(most);
      var lost = ShardSet.of(random.ints(0, shape.n()).distinct().limit(size).toArray());
      if (shape.survives(lost)) {
        sample.add(lost);
      }
    }
    return List.copyOf(sample);
  }
}
