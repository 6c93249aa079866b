package ninebark.lifecycle.garbage;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.StoreTime;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.DiskStatus;

/**
 * Keeps garbage beyond its grace time while the newest snapshot of the index references it. {@code
 * recover index} needs that data, because it may only have been re-encoded. The grace time alone is
 * enough only as long as snapshots are punctual and fast.
 *
 * <p>Nothing is held while disks are nearly full, because the next snapshot may need that space.
 * Nor is anything held if the operator has made the grace time shorter than the interval of
 * snapshots.
 *
 * @param local the snapshots of this process, which also knows when the newest was still current
 */
public record SnapshotHold(
    Index index,
    Optional<IndexSnapshots> local,
    InstantSource clock,
    Duration interval,
    Duration grace,
    Supplier<Collection<DiskStatus>> disks)
    implements GarbageCollector.Hold {

  /** The clock of a partition's leader may be ahead by this part of the interval. */
  private static final int CLOCK_MARGIN_DIVISOR = 10;

  @Override
  public long sinceMillis() throws IOException {
    if (grace.compareTo(interval) < 0 || disks.get().stream().anyMatch(DiskStatus::needsSpace)) {
      return Long.MAX_VALUE;
    }
    var now = clock.instant();
    long stored =
        IndexSnapshots.storedUntil(index, now)
            .map(time -> time.minus(interval.dividedBy(CLOCK_MARGIN_DIVISOR)).toEpochMilli())
            .orElse(Long.MAX_VALUE);
    // The coverage describes only the root partition.
    var covered =
        index.partitions().size() > 1
            ? Optional.<IndexSnapshots.Coverage>empty()
            : local.flatMap(IndexSnapshots::coverage);
    long coveredMillis =
        covered
            .map(IndexSnapshots.Coverage::clockMillis)
            .filter(millis -> !StoreTime.isInFuture(Instant.ofEpochMilli(millis), now))
            .orElse(0L);
    return Math.max(stored, coveredMillis);
  }
}
