package ninebark.scrubber.repair;

import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.file.DeviceClass;

/**
 * Measures the rate of rebuilds. A rebuild is a series of repairs for disks that were replaced or
 * have failed. A small or short one does not count: it shows caches and delays, not the drives.
 *
 * <p>The nines take the rate at full speed and allow for pauses for clients themselves, so those
 * pauses are left out here, up to the share of the time that the nines allow for.
 *
 * <p>Threads: safe.
 */
final class RebuildMeter {
  private static final long MIN_BYTES = 1L << 30;
  private static final Duration MIN_TIME = Duration.ofMinutes(1);

  /** A longer time without a repair ends a rebuild. */
  private static final Duration MAX_PAUSE = Duration.ofSeconds(30);

  private record Series(long beganNanos, long endedNanos, long bytes, long pausedBeforeNanos) {
    Series followedBy(Series next) {
      return next.beganNanos - endedNanos > MAX_PAUSE.toNanos()
          ? next
          : new Series(beganNanos, next.endedNanos, bytes + next.bytes, pausedBeforeNanos);
    }
  }

  private final Map<DeviceClass, Series> current = new EnumMap<>(DeviceClass.class);
  private final Map<DeviceClass, MeasuredRebuild> measured = new EnumMap<>(DeviceClass.class);
  private final int busySharePercent;

  RebuildMeter(int busySharePercent) {
    this.busySharePercent = busySharePercent;
  }

  /**
   * Adds the repair of one shard.
   *
   * @param pausedNanos the total of all pauses for clients so far
   */
  synchronized void add(
      DeviceClass target, long bytes, long beganNanos, long endedNanos, long pausedNanos) {
    var series =
        current.merge(
            target, new Series(beganNanos, endedNanos, bytes, pausedNanos), Series::followedBy);
    long elapsedNanos = series.endedNanos - series.beganNanos;
    long workedNanos = elapsedNanos - (pausedNanos - series.pausedBeforeNanos);
    var time = Duration.ofNanos(Math.max(workedNanos, elapsedNanos / 100 * busySharePercent));
    if (series.bytes >= MIN_BYTES && time.compareTo(MIN_TIME) >= 0) {
      measured.put(target, new MeasuredRebuild(target, series.bytes, time));
    }
  }

  /** Returns the last rebuild that counts, for each device class that had one. */
  synchronized List<MeasuredRebuild> measured() {
    return List.copyOf(measured.values());
  }
}
