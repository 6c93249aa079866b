package ninebark.storagenode;

/**
 * Writes that should share one fsync. A disk holds them back until all have arrived. This is a
 * hint: each write is acknowledged after its fsync, whenever that happens.
 *
 * @param id equal for all writes of the batch
 * @param size number of writes that each disk gets
 * @param delayNanos longest time for which this write waits for the others
 */
public record WriteBatch(long id, int size, long delayNanos) {
  public static final long MAX_DELAY_NANOS = 200_000_000;
  public static final WriteBatch ALONE = new WriteBatch(0, 1, 0);

  public WriteBatch {
    delayNanos = Math.clamp(delayNanos, 0, MAX_DELAY_NANOS);
  }
}
