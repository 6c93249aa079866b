package ninebark.storagenode.stripe;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Clock for the creation times of stripes: the wall clock, but always later than the GC watermark.
 *
 * <p>If a clock once ran ahead, the GC watermark is in the future. Without this class, every commit
 * would be refused until then. Threads: safe.
 */
public final class StripeClock implements InstantSource {
  private final InstantSource wall;
  private final AtomicLong gcWatermarkMillis = new AtomicLong(Long.MIN_VALUE);

  public StripeClock(InstantSource wall) {
    this.wall = wall;
  }

  /** Sets a new GC watermark; later creation times are after it. */
  public void setGcWatermark(long millis) {
    gcWatermarkMillis.accumulateAndGet(millis, Math::max);
  }

  @Override
  public Instant instant() {
    var now = wall.instant();
    long gcWatermark = gcWatermarkMillis.get();
    return now.toEpochMilli() > gcWatermark ? now : Instant.ofEpochMilli(gcWatermark + 1);
  }
}
