package ninebark.scrubber.state;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The numbers of a consistency check.
 *
 * <p>Threads: one adds; a tally that others can see does not change any more.
 */
public final class CheckTally {
  /** The numbers, in the order in which {@link CheckProgressFormat} stores them. */
  public enum Count {
    REFERENCED_STRIPES("Stripes that the index references"),
    REFERENCED_BYTES("Bytes of objects in referenced stripes"),
    EXPECTED_BYTES("Bytes of all shards that referenced stripes should have"),
    MISSING_SHARDS("Shards that were missing and are repaired"),
    LOST_STRIPES("Referenced stripes with too few shards to be read"),
    UNVERIFIED_STRIPES("Referenced stripes with a shard on a disk that did not respond"),
    STORED_SHARDS("Shards on disks"),
    STORED_BYTES("Bytes of shards on disks"),
    ORPHAN_SHARDS("Unreferenced shards behind the GC watermark, which were erased"),
    ORPHAN_BYTES("Bytes of unreferenced shards that were erased"),
    UNCOMMITTED_SHARDS("Unreferenced shards that may still be committed"),
    UNCOMMITTED_BYTES("Bytes of unreferenced shards that may still be committed"),
    MISPLACED_SHARDS("Shards on another disk than the cluster map assigns"),
    MOVED_SHARDS("Misplaced shards that were moved to their assigned disk");

    private final String description;

    Count(String description) {
      this.description = description;
    }

    public String description() {
      return description;
    }
  }

  private final Map<Count, Long> sums = new EnumMap<>(Count.class);

  public CheckTally() {
    for (var count : Count.values()) {
      sums.put(count, 0L);
    }
  }

  public CheckTally add(Count count, long more) {
    sums.merge(count, more, Long::sum);
    return this;
  }

  public long get(Count count) {
    return sums.get(count);
  }

  /** Returns the sum of both as a new tally. */
  public CheckTally plus(CheckTally more) {
    var sum = new CheckTally();
    for (var count : Count.values()) {
      sum.add(count, get(count) + more.get(count));
    }
    return sum;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CheckTally tally && sums.equals(tally.sums);
  }

  @Override
  public int hashCode() {
    return sums.hashCode();
  }

  @Override
  public String toString() {
    return Arrays.stream(Count.values())
        .filter(count -> get(count) != 0)
        .map(count -> get(count) + " " + count.name().toLowerCase(Locale.ROOT).replace('_', ' '))
        .collect(Collectors.joining(", "));
  }
}
