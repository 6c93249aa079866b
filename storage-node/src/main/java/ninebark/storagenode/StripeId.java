package ninebark.storagenode;

import java.time.Instant;

/**
 * A stripe's id: the creation time on its writer's clock, and a unique serial number.
 *
 * <p>The creation time is compared with the GC watermark. If a writer's clock is slow, its commits
 * are refused; if it is fast, its orphans age only from their discovery. Neither loses data.
 *
 * <p>Creation times do not give the order of an object's stripes, because several are written at
 * once and a failed one is written again. The stripe's offset gives the order.
 *
 * @param createdMillis milliseconds since 1970
 * @param serial unique among the stripes of one millisecond; a writer begins with a random number
 *     and counts up
 */
public record StripeId(long createdMillis, long serial) implements Comparable<StripeId> {
  public static final int BYTES = 16;

  /** More stripes than one writer ever writes. */
  private static final long WRITER_STRIPES = 1 << 20;

  /** Returns true if both stripes belong to the same attempt to store an object or part. */
  public boolean hasSameWriter(StripeId other) {
    return Math.abs(serial - other.serial) < WRITER_STRIPES;
  }

  public Instant created() {
    return Instant.ofEpochMilli(createdMillis);
  }

  @Override
  public int compareTo(StripeId other) {
    int byCreated = Long.compareUnsigned(createdMillis, other.createdMillis);
    return byCreated != 0 ? byCreated : Long.compareUnsigned(serial, other.serial);
  }

  @Override
  public String toString() {
    return String.format("%012x-%016x", createdMillis, serial);
  }
}
