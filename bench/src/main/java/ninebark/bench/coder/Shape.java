package ninebark.bench.coder;

import java.util.ArrayList;
import java.util.stream.IntStream;
import ninebark.erasure.ShardSet;
import ninebark.erasure.durability.Redundancy;

/**
 * The positions of a scheme's shards: {@code k} data shards, {@code l} local parities, {@code m}
 * global parities. Local group g has the g-th {@code k/l} data shards and the parity {@code k+g}.
 */
public record Shape(int k, int l, int m) {
  /** Parses a scheme in any notation of {@link Redundancy#parse}. */
  public static Shape parse(String text) {
    var shape =
        switch (Redundancy.parse(text)) {
          case Redundancy.ReedSolomon(int k, int m) -> new Shape(k, 0, m);
          case Redundancy.LocalReconstruction(int k, int l, int g, var locality) -> {
            if (locality != Redundancy.LocalReconstruction.Locality.DATA) {
              throw new IllegalArgumentException(
                  "found '" + text + "', expected replication, Reed-Solomon or lrc:K,L,G");
            }
            yield new Shape(k, l, g);
          }
        };
    if (shape.n() == shape.k) {
      throw new IllegalArgumentException("found '" + text + "', expected at least one parity");
    }
    return shape;
  }

  public int n() {
    return k + l + m;
  }

  /** Returns the durability model's view of the scheme. */
  public Redundancy redundancy() {
    return l == 0 ? Redundancy.rs(k, m) : Redundancy.lrc(k, l, m);
  }

  public boolean isReplication() {
    return k == 1 && l == 0;
  }

  public ShardSet all() {
    return ShardSet.range(0, n());
  }

  public ShardSet data() {
    return ShardSet.range(0, k);
  }

  public ShardSet parity() {
    return ShardSet.range(k, n());
  }

  /** Returns the local group of a shard, or {@code l} if it is in none. */
  int group(int shard) {
    return l == 0 || shard >= k + l ? l : shard < k ? shard / (k / l) : shard - k;
  }

  /** Returns true if the durability model counts on a stripe to survive this loss. */
  public boolean survives(ShardSet lost) {
    var redundancy = redundancy();
    var perFamily = new ArrayList<>(redundancy.nothingLost());
    lost.stream().map(this::group).forEach(group -> perFamily.set(group, perFamily.get(group) + 1));
    return redundancy.decodable(perFamily);
  }

  /** Returns the other shards of the local group, or else the first {@code k} other shards. */
  public ShardSet usualRepairSources(int lost) {
    var others = IntStream.range(0, n()).filter(shard -> shard != lost);
    int group = group(lost);
    return ShardSet.of(
        (group < l ? others.filter(shard -> group(shard) == group) : others.limit(k)).toArray());
  }

  @Override
  public String toString() {
    return redundancy().label();
  }
}
