package ninebark.storagenode;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;

/**
 * The shards that stripes of one placement group may lack, according to the index. All processes
 * see the same value, and it survives restarts.
 *
 * <p>A position becomes <em>unverified</em> when its disk is found empty. It stays so until a
 * comparison with the group's other disks proves that the disk holds its shards. Until then any
 * stripe may lack that shard. A <em>gap</em> is a set of shards that at least one stripe lacks, as
 * reported by a reader or writer. A gap does not name its stripe, and a reader reports only what it
 * has read. So all gaps of a group may belong to the same stripe, and they count together.
 *
 * <p>Each entry carries the number of the report that created it. A verification clears only what
 * was reported before it began.
 *
 * @param lastReport the number of the newest report; never decreases
 * @param unverified the number of the newest report, by position
 * @param gaps the number of the newest report, by the set of missing shards
 */
public record MissingShards(
    long lastReport, Map<Integer, Long> unverified, Map<ShardSet, Long> gaps) {
  public static final MissingShards NONE = new MissingShards(0, Map.of(), Map.of());

  /** Beyond this number of different gaps, their union is kept instead. */
  private static final int MAX_GAPS = 8;

  public MissingShards {
    unverified = Collections.unmodifiableMap(new TreeMap<>(unverified));
    gaps = Map.copyOf(gaps);
  }

  /** Returns true if every stripe is known to have all its shards. */
  public boolean isEmpty() {
    return unverified.isEmpty() && gaps.isEmpty();
  }

  public ShardSet unverifiedShards() {
    var shards = ShardSet.EMPTY;
    for (int shard : unverified.keySet()) {
      shards = shards.with(shard);
    }
    return shards;
  }

  /** Returns the positions that are unverified, or part of a gap. */
  public ShardSet reportedShards() {
    return gaps.keySet().stream().reduce(unverifiedShards(), ShardSet::plus);
  }

  /**
   * Returns the sets of shards that any stripe may lack, if some positions cannot be read. The sum
   * of several gaps ends at the number of parity shards: it forbids any further loss, but it is no
   * evidence that a stripe is unreadable.
   */
  public List<ShardSet> possible(ShardSet absent, int parityCount) {
    var anyStripe = absent.plus(unverifiedShards());
    var sum = anyStripe;
    for (int shard : reportedShards().stream().toArray()) {
      sum = sum.size() < parityCount ? sum.with(shard) : sum;
    }
    return Stream.concat(Stream.of(sum), gaps.keySet().stream().map(anyStripe::plus)).toList();
  }

  /** Returns this with further unverified positions. */
  public MissingShards withUnverified(ShardSet shards) {
    if (shards.isEmpty()) {
      return this;
    }
    var all = new HashMap<>(unverified);
    shards.stream().forEach(shard -> all.put(shard, lastReport + 1));
    return new MissingShards(lastReport + 1, all, gaps);
  }

  /**
   * Returns this with several gaps. They are added in a fixed order, so that all replicas of the
   * index get the same result.
   */
  public MissingShards withGaps(Set<ShardSet> more) {
    var result = this;
    for (var gap :
        more.stream()
            .sorted(Comparator.comparing(each -> each.stream().toArray(), Arrays::compare))
            .toList()) {
      result = result.withGap(gap);
    }
    return result;
  }

  /** Returns this with a stripe that lacks these shards. */
  public MissingShards withGap(ShardSet shards) {
    if (shards.isEmpty()) {
      return this;
    }
    var all = new HashMap<>(gaps);
    all.put(shards, lastReport + 1);
    if (all.size() > MAX_GAPS) {
      var union = all.keySet().stream().reduce(ShardSet.EMPTY, ShardSet::plus);
      all.clear();
      all.put(union, lastReport + 1);
    }
    return new MissingShards(lastReport + 1, unverified, all);
  }

  /**
   * Returns the entries that remain after a verification that every stripe has its shards at some
   * positions.
   *
   * @param verifiedReport the newest report when the verification began
   * @param verified the positions that were verified
   * @param mayClose selects the gaps that the verification covers
   */
  public MissingShards afterVerification(
      long verifiedReport, ShardSet verified, Predicate<ShardSet> mayClose) {
    var openPositions = new HashMap<>(unverified);
    openPositions
        .entrySet()
        .removeIf(position ->
            position.getValue() <= verifiedReport && verified.contains(position.getKey()));
    var openGaps = new HashMap<ShardSet, Long>();
    gaps.forEach((shards, report) -> {
      boolean isCovered = report <= verifiedReport && mayClose.test(shards);
      var left = isCovered ? shards.minus(verified) : shards;
      if (!left.isEmpty()) {
        openGaps.merge(left, report, Math::max);
      }
    });
    return new MissingShards(lastReport, openPositions, openGaps);
  }
}
