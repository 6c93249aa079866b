package ninebark.metadata;

import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * Size and load of a partition, as its leader estimates them.
 *
 * @param keys number of objects and other versions
 * @param bytes size of all its rows
 * @param requestsPerMinute queries and commands
 * @param hottest the key with the most requests, if any has a tenth of them
 * @param isTrimmed false after a split, until the rows of keys in other partitions are removed
 * @param mergeObstacle the reason why its predecessor cannot absorb the partition now; empty if it
 *     can
 */
public record PartitionUse(
    Voters voters,
    long keys,
    long bytes,
    long requestsPerMinute,
    Optional<HotKey> hottest,
    boolean isTrimmed,
    Optional<String> mergeObstacle) {
  public PartitionUse withVoters(Voters known) {
    return new PartitionUse(
        known, keys, bytes, requestsPerMinute, hottest, isTrimmed, mergeObstacle);
  }

  /**
   * The Raft group of a partition, by the ids of its replicas.
   *
   * @param responsive those that have responded to the leader in the last seconds, and the leader
   * @param lagging those that respond, but lack entries that were committed {@link #MAX_LAG} ago
   * @param isSettled false while the voters change, or differ from {@link Partition#replicas}
   */
  public record Voters(
      String leader,
      Set<String> all,
      Set<String> responsive,
      Set<String> lagging,
      boolean isSettled) {
    /** A healthy follower lags by milliseconds. */
    public static final Duration MAX_LAG = Duration.ofSeconds(30);

    public Voters {
      all = Set.copyOf(all);
      responsive = Set.copyOf(responsive);
      lagging = Set.copyOf(lagging);
    }

    /** Returns the group of a replica without others. */
    public static Voters alone(String leader) {
      return new Voters(leader, Set.of(leader), Set.of(leader), Set.of(), true);
    }

    /** Returns true if a replica belongs to the group, responds, and does not lag. */
    public boolean keepsUp(String id) {
      return all.contains(id) && responsive.contains(id) && !lagging.contains(id);
    }

    /** Returns true if all replicas are where they should be, respond, and keep up. */
    public boolean isComplete() {
      return isSettled && responsive.containsAll(all) && lagging.isEmpty();
    }
  }

  /**
   * @param percent its share of the partition's requests
   */
  public record HotKey(KeyPosition position, int percent) {}
}
