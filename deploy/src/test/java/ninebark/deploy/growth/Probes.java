package ninebark.deploy.growth;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import ninebark.metadata.fixture.SkippedRows;

/**
 * The counters, the clock and the disks of a store whose classes {@link CountingLoader} has loaded.
 * They are static, because the inserted code has no object to ask.
 *
 * <p>Threads: safe for any number, but only one store may run at a time.
 */
public final class Probes {
  /** The counters of all threads with one name. */
  private record Account(
      LongAdder steps,
      LongAdder rows,
      LongAdder fileBytes,
      LongAdder deletedRows,
      LongAdder heapBytes) {}

  private static final Map<String, Account> ACCOUNTS = new ConcurrentHashMap<>();
  private static final ThreadLocal<Account> OWN = ThreadLocal.withInitial(Probes::account);

  private static final ThreadLocal<Long> SKIPPED_BEFORE = new ThreadLocal<>();
  private static volatile Duration clockOffset = Duration.ZERO;
  private static volatile UnaryOperator<Object> disks = UnaryOperator.identity();

  private Probes() {}

  private static Account account() {
    // Without their numbers and ids, the names are few. A word keeps its last letters, such as the
    // b of "scrub", although they look like digits of an id.
    var name =
        Thread.currentThread().getName().replaceAll("(?<![a-z])[0-9a-f-]*[0-9][0-9a-f-]*", "#");
    return ACCOUNTS.computeIfAbsent(
        name,
        _ ->
            new Account(
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder(),
                new LongAdder()));
  }

  public static void step() {
    OWN.get().steps.increment();
  }

  public static void row() {
    OWN.get().rows.increment();
  }

  /** A virtual thread keeps its carrier, whose counter this reads, until {@link #afterMove}. */
  public static void beforeMove() {
    SKIPPED_BEFORE.set(SkippedRows.ofThisThread());
  }

  public static void afterMove() {
    OWN.get().deletedRows.add(SkippedRows.ofThisThread() - SKIPPED_BEFORE.get());
  }

  public static void allocated(int bytes) {
    OWN.get().heapBytes.add(bytes);
  }

  /** Counts the result of a lookup, which is null if there is no row. */
  public static void value(byte[] value) {
    allocated(value == null ? 0 : value.length);
  }

  /** Counts the result of a read, which is negative at the end of a file. */
  public static void fileBytes(int count) {
    OWN.get().fileBytes.add(Math.max(0, count));
  }

  /** Returns everything that was counted so far on the threads with these names. */
  public static Counts counts(Predicate<String> threads) {
    return ACCOUNTS.entrySet().stream()
        .filter(entry -> threads.test(entry.getKey()))
        .map(Map.Entry::getValue)
        .map(each ->
            new Counts(
                each.steps.sum(),
                each.rows.sum(),
                each.fileBytes.sum(),
                0,
                0,
                0,
                each.deletedRows.sum(),
                each.heapBytes.sum()))
        .reduce(Counts.NONE, Counts::plus);
  }

  /** Replaces {@link InstantSource#system}. */
  public static InstantSource clock() {
    return () -> Instant.now().plus(clockOffset);
  }

  /** Replaces {@link System#nanoTime} in the workers that schedule their work by it. */
  public static long nanoTime() {
    return System.nanoTime() + clockOffset.toNanos();
  }

  public static synchronized void advanceClock(Duration time) {
    clockOffset = clockOffset.plus(time);
  }

  /** Returns the disks that a store uses instead of those that it has opened. */
  public static Object disks(Object opened) {
    return disks.apply(opened);
  }

  public static void replaceDisks(UnaryOperator<Object> replacement) {
    disks = replacement;
  }
}
