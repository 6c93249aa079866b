package ninebark.scrubber.scrub;

import java.time.Duration;
import ninebark.storagenode.file.DeviceClass;

/**
 * Schedule of scrubbing and of the consistency check.
 *
 * @param flashInterval time in which all shards of an SSD are read
 * @param hddInterval time in which all shards of a hard disk are read
 * @param maxBytesPerSecond read rate of one disk while clients are idle; while they are busy, only
 *     what the interval needs
 * @param checkInterval time between the beginnings of two consistency checks
 * @param startDelay time from a start to the first pass, after which the disks begin one by one
 *     within the same time again; also the age from which a stripe is expected to be complete
 */
public record ScrubConfig(
    Duration flashInterval,
    Duration hddInterval,
    long maxBytesPerSecond,
    Duration checkInterval,
    Duration startDelay) {
  /** Clients that transfer more are busy. */
  public static final long BUSY_BYTES_PER_SECOND = 1L << 20;

  /**
   * The largest share of a disk's time that a scrub takes from busy clients while it is on time.
   */
  public static final int BUSY_SHARE_PERCENT = 33;

  /** The share rises to this while a pass is behind its schedule. */
  public static final int LATE_SHARE_PERCENT = 66;

  /** A pass compares the shards of all new stripes, and of one in so many of the others. */
  public static final int PARITY_PARTS = 8;

  /** A pause ends by itself after this time, because a forgotten one would hide damage. */
  static final Duration MAX_PAUSE = Duration.ofDays(1);

  public static final ScrubConfig DEFAULT =
      new ScrubConfig(
          Duration.ofDays(7),
          Duration.ofDays(14),
          16L << 20,
          Duration.ofHours(6),
          Duration.ofMinutes(2));

  public ScrubConfig {
    if (!flashInterval.isPositive()
        || !hddInterval.isPositive()
        || checkInterval.compareTo(Duration.ofMillis(1)) < 0) {
      throw new IllegalArgumentException(
          "flash-interval, hdd-interval and check-interval: expected more than 0 s");
    }
    if (startDelay.isNegative()) {
      throw new IllegalArgumentException("start-delay: expected 0 s or more");
    }
    if (maxBytesPerSecond < 1) {
      throw new IllegalArgumentException(
          "max-bytes-per-second: found " + maxBytesPerSecond + ", expected 1 or more");
    }
  }

  /**
   * Returns this schedule with short and rare passes, because drives can only sleep between them.
   * The read rate has no limit while clients are idle, and the consistency check runs only as often
   * as the scrub, unless the operator has changed its interval.
   */
  public ScrubConfig forSleepingDrives() {
    var check = checkInterval.equals(DEFAULT.checkInterval) ? hddInterval : checkInterval;
    return new ScrubConfig(flashInterval, hddInterval, Long.MAX_VALUE, check, startDelay);
  }

  /** Returns the time in which all shards of a disk are read. */
  public Duration interval(DeviceClass deviceClass) {
    return switch (deviceClass) {
      case FLASH -> flashInterval;
      case HDD -> hddInterval;
    };
  }

  /** Returns the time in which all shards of all disks are read. */
  public Duration longestInterval() {
    return flashInterval.compareTo(hddInterval) > 0 ? flashInterval : hddInterval;
  }
}
