package ninebark.erasure.durability;

import java.time.Duration;

/**
 * The mean time to repair of a shard: from the failure through detection and queue to the verified
 * new shard.
 */
public sealed interface RepairTime {
  /** Returns the mean for a code that reads {@code readsPerShard} shards to repair one. */
  Duration mean(double readsPerShard);

  /** A given total, measured or required, detection and queue included. */
  record Given(Duration mean) implements RepairTime {
    public Given {
      requirePositive("repair time", mean);
    }

    @Override
    public Duration mean(double readsPerShard) {
      return mean;
    }
  }

  /** Many disks repair one disk together: {@code detect + queue + C(1+r) / (peers * b)}. */
  record Declustered(
      Duration detect, Duration queue, double diskBytes, int peerCount, double peerBytesPerSecond)
      implements RepairTime {
    public Declustered {
      requireNotNegative("detection time", detect);
      requireNotNegative("queueing time", queue);
      requirePositive("bytes on a disk", diskBytes);
      requirePositive("repair peers", peerCount);
      requirePositive("repair bandwidth of a peer", peerBytesPerSecond);
    }

    @Override
    public Duration mean(double readsPerShard) {
      return detect.plus(queue).plus(repair(readsPerShard));
    }

    /** Returns the time without detection and queue. */
    public Duration repair(double readsPerShard) {
      return seconds(diskBytes * (1 + readsPerShard) / (peerCount * peerBytesPerSecond));
    }
  }

  /** One spare disk is filled at its write speed: {@code detect + queue + C / b}. */
  record SingleSpare(Duration detect, Duration queue, double diskBytes, double writeBytesPerSecond)
      implements RepairTime {
    public SingleSpare {
      requireNotNegative("detection time", detect);
      requireNotNegative("queueing time", queue);
      requirePositive("bytes on a disk", diskBytes);
      requirePositive("write bandwidth of the spare", writeBytesPerSecond);
    }

    @Override
    public Duration mean(double readsPerShard) {
      return detect.plus(queue).plus(seconds(diskBytes / writeBytesPerSecond));
    }
  }

  private static Duration seconds(double seconds) {
    return JulianYear.ofHours(seconds / 3600);
  }

  private static void requirePositive(String what, double value) {
    if (!(value > 0) || Double.isInfinite(value)) {
      throw new IllegalArgumentException(what + " must be more than zero, found " + value);
    }
  }

  private static void requirePositive(String what, Duration value) {
    if (value.isNegative() || value.isZero()) {
      throw new IllegalArgumentException(what + " must be more than zero, found " + value);
    }
  }

  private static void requireNotNegative(String what, Duration value) {
    if (value.isNegative()) {
      throw new IllegalArgumentException(what + " must not be negative, found " + value);
    }
  }
}
