package ninebark.storagenode.background;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * Counts what clients read and write, so that background work can yield to them. Metrics read the
 * same counters.
 *
 * <p>Threads: safe for any number.
 */
public final class ClientTraffic implements LongSupplier {
  /**
   * Weight of a request besides its stripes. Small objects, listings and metadata use no stripe,
   * but keep cores and index busy. It is the size of the largest body without a stripe.
   */
  static final long REQUEST_BYTES = 16 << 10;

  private final LongAdder readBytes = new LongAdder();
  private final LongAdder writtenBytes = new LongAdder();
  private final LongAdder requests = new LongAdder();

  /** Adds object bytes that were read from stripes. */
  public void addRead(long bytes) {
    readBytes.add(bytes);
  }

  /** Adds object bytes that were written to stripes. */
  public void addWritten(long bytes) {
    writtenBytes.add(bytes);
  }

  public void addRequest() {
    requests.increment();
  }

  public long requestCount() {
    return requests.sum();
  }

  public long readBytes() {
    return readBytes.sum();
  }

  public long writtenBytes() {
    return writtenBytes.sum();
  }

  /** Returns the total since the start in bytes, each request included with its weight. */
  @Override
  public long getAsLong() {
    return readBytes.sum() + writtenBytes.sum() + requests.sum() * REQUEST_BYTES;
  }
}
