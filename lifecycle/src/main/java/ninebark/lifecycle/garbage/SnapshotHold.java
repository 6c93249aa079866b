package ninebark.lifecycle.garbage;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.DiskStatus;

/**
 * Keeps garbage beyond its grace time while the newest snapshot of the index references it. {@code
 * recover index} needs that data, because it may only have been re-encoded. The grace time alone is
 * enough only as long as snapshots are punctual and fast. Garbage that is held asks for a snapshot,
 * which costs nothing if the index has not changed since the last one.
 *
 * <p>Nothing is held while disks are nearly full, because the next snapshot may need that space.
 * Nor is anything held if the operator has made the grace time shorter than the interval of
 * snapshots.
 */
public record SnapshotHold(
    Index index,
    GarbageSurvey survey,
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
    long stored =
        IndexSnapshots.storedUntil(index, clock.instant())
            .map(time -> time.minus(interval.dividedBy(CLOCK_MARGIN_DIVISOR)).toEpochMilli())
            .orElse(Long.MAX_VALUE);
    return Math.max(stored, survey.inNoSnapshotBefore());
  }

  @Override
  public void requestEnd() throws IOException {
    survey.askSnapshots();
  }
}
