package ninebark.gateway.remote.migration;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.gateway.client.ListedVersion;
import ninebark.storagenode.units.Amounts;

/**
 * Counts what a comparison found and copied, and estimates when it ends. Threads: safe.
 *
 * <p>The total becomes known while the old store is listed a second time, ahead of the copies.
 */
public final class CopyProgress {
  /** Bytes that can be copied in the time that an empty object takes, roughly. */
  private static final int BYTES_PER_REQUEST = 64 << 10;

  private final long startNanos = System.nanoTime();
  private final AtomicLong totalVersions = new AtomicLong();
  private final AtomicLong totalBytes = new AtomicLong();
  private final AtomicLong doneVersions = new AtomicLong();
  private final AtomicLong doneBytes = new AtomicLong();
  private final AtomicLong copiedVersions = new AtomicLong();
  private final AtomicLong copiedBytes = new AtomicLong();
  private volatile boolean isTotalKnown;

  void addToTotal(ListedVersion version) {
    totalVersions.incrementAndGet();
    totalBytes.addAndGet(version.bytes());
  }

  void completeTotal() {
    isTotalKnown = true;
  }

  /** Counts a version that needs nothing more. */
  void done(ListedVersion version) {
    doneVersions.incrementAndGet();
    doneBytes.addAndGet(version.bytes());
  }

  void copied(ListedVersion version) {
    copiedVersions.incrementAndGet();
    copiedBytes.addAndGet(version.bytes());
  }

  public long copiedVersions() {
    return copiedVersions.get();
  }

  /** Returns one line about the state. */
  public String line() {
    double seconds = Math.max(1e-3, (System.nanoTime() - startNanos) / 1e9);
    var text =
        "%s (%s) copied, %,.0f/s, %s/s"
            .formatted(
                versions(copiedVersions.get()),
                Amounts.bytes(copiedBytes.get()),
                copiedVersions.get() / seconds,
                Amounts.bytes((long) (copiedBytes.get() / seconds)));
    return isTotalKnown && doneVersions.get() > 0 ? text + "; " + remaining(seconds) : text;
  }

  private String remaining(double seconds) {
    long versions = Math.max(0, totalVersions.get() - doneVersions.get());
    long bytes = Math.max(0, totalBytes.get() - doneBytes.get());
    double left =
        seconds * cost(versions, bytes) / Math.max(1, cost(doneVersions.get(), doneBytes.get()));
    return "%,d of %,d (%s) left, about %s"
        .formatted(
            versions,
            totalVersions.get(),
            Amounts.bytes(bytes),
            Amounts.span(Duration.ofSeconds((long) Math.ceil(left))));
  }

  /** Returns the time of copies, in units of the time that one byte takes. */
  private static double cost(long versions, long bytes) {
    return (double) versions * BYTES_PER_REQUEST + bytes;
  }

  /** Returns one line about the result. */
  public String result() {
    var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    return "%s (%s) copied in %s"
        .formatted(
            versions(copiedVersions.get()),
            Amounts.bytes(copiedBytes.get()),
            Amounts.span(elapsed));
  }

  /** Returns a number of versions as text. */
  public static String versions(long count) {
    return "%,d version%s".formatted(count, count == 1 ? "" : "s");
  }
}
