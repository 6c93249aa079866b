package ninebark.storagenode.trust;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.text.Texts;

/**
 * The limits on what another machine may send about itself: sizes, lengths and rates.
 *
 * <p>A member may have been taken over, so all that it says is treated as input from a client. Its
 * descriptions of disks end up in the cluster map, in sums and on the operator's terminal. They are
 * cut to size instead of being refused, because an honest machine with an unusual file system, such
 * as one that reports exabytes, must keep working.
 */
public final class PeerLimits {
  /** The most disks of one machine. */
  public static final int MAX_DISKS = 256;

  /** The most connections to one port whose callers have not proved anything yet. */
  static final int MAX_UNPROVED_CONNECTIONS = 256;

  /** The most requests of one caller that a {@link MemberPort} serves at the same time. */
  static final int MAX_RUNNING_REQUESTS = 16;

  static final int MAX_REQUEST_BYTES = 256 << 10;
  static final int MAX_REPLY_BYTES = 1 << 20;

  private static final long MAX_DISK_BYTES = 1L << 50;
  private static final int MAX_NAME_CHARS = 512;

  /** A pool of drives has the serial numbers of all of them. */
  private static final int MAX_SERIAL_CHARS = 2048;

  private PeerLimits() {}

  /** Returns the rate at which each caller may send requests to a {@link MemberPort}. */
  static Rate requests() {
    return new Rate(200, Duration.ofMillis(50));
  }

  /**
   * Returns the rate at which each member may announce new addresses or disks. Each announcement
   * costs writes on other machines, and an honest member makes one only when it starts.
   */
  public static Rate announcements() {
    return new Rate(10, Duration.ofMinutes(1));
  }

  /**
   * Returns the descriptions of one machine's disks, each within the limits.
   *
   * @throws IOException if they are too many
   */
  public static <T> List<T> limitDisks(List<T> disks, UnaryOperator<T> limit) throws IOException {
    if (disks.size() > MAX_DISKS) {
      throw new IOException(
          "found %d disks on one machine, expected at most %d".formatted(disks.size(), MAX_DISKS));
    }
    return disks.stream().map(limit).toList();
  }

  public static DiskLocation limit(DiskLocation disk) {
    return new DiskLocation(
        disk.disk(),
        name(disk.node()),
        name(disk.rack()),
        name(disk.az()),
        bytes(disk.weight()),
        disk.deviceClass().map(PeerLimits::name),
        disk.incarnation(),
        limit(disk.drive()));
  }

  public static Drive limit(Drive drive) {
    return new Drive(
        name(drive.folder()),
        name(drive.mountPoint()),
        name(drive.device()),
        text(drive.serial(), MAX_SERIAL_CHARS),
        drive.deviceClass(),
        bytes(drive.capacityBytes()));
  }

  public static DiskStatus limit(DiskStatus status) {
    return new DiskStatus(
        status.state(),
        status.fault(),
        bytes(status.capacityBytes()),
        bytes(status.usedBytes()),
        bytes(status.freeBytes()),
        bytes(status.liveBytes()),
        bytes(status.reclaimableBytes()),
        Math.max(0, status.containerCount()),
        Math.clamp(status.damageCount(), 0, Integer.MAX_VALUE),
        Math.clamp(status.rebuiltPercent(), 0, 100),
        status.errors().map(PeerLimits::limit),
        status
            .sinceVerified()
            .map(age -> Duration.ofSeconds(Math.clamp(age.toSeconds(), 0, Integer.MAX_VALUE))));
  }

  private static DriveErrors limit(DriveErrors errors) {
    return new DriveErrors(
        Math.clamp(errors.readCount(), 0, Integer.MAX_VALUE),
        Math.clamp(errors.writeCount(), 0, Integer.MAX_VALUE),
        Math.clamp(errors.checksumCount(), 0, Integer.MAX_VALUE),
        Math.clamp(errors.outageCount(), 0, Integer.MAX_VALUE),
        errors.trend());
  }

  private static long bytes(long claimed) {
    return Math.clamp(claimed, 0, MAX_DISK_BYTES);
  }

  private static String name(String claimed) {
    return text(claimed, MAX_NAME_CHARS);
  }

  private static String text(String claimed, int maxChars) {
    var beginning = claimed.substring(0, Math.min(claimed.length(), maxChars));
    return Texts.withoutControls(beginning);
  }

  /**
   * A token bucket for each caller: it allows a burst, and then one event for each interval.
   *
   * <p>Threads: safe.
   */
  public static final class Rate {
    private final long burstNanos;
    private final long intervalNanos;

    /** The time at which the bucket of each caller is full again. Full buckets are forgotten. */
    private final Map<String, Long> fullAtNanos = new HashMap<>();

    private Rate(int burst, Duration interval) {
      intervalNanos = interval.toNanos();
      burstNanos = burst * intervalNanos;
    }

    /** Counts an event and returns true, unless the caller has exceeded its rate. */
    public synchronized boolean allows(String caller) {
      long now = System.nanoTime();
      fullAtNanos.values().removeIf(fullAt -> fullAt - now <= 0);
      long fullAt = fullAtNanos.getOrDefault(caller, now) + intervalNanos;
      if (fullAt - now > burstNanos) {
        return false;
      }
      fullAtNanos.put(caller, fullAt);
      return true;
    }
  }
}
