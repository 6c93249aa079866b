package ninebark.metadata.time;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import ninebark.metadata.StoreClock;
import ninebark.metadata.StoreTime;

/**
 * The store's time as one process knows it: what its {@link Timekeeper} has last read from the
 * index, continued with the monotonic clock. It exists before the index is opened, because it
 * stamps the log entries of the process. Until it is set, it lets nothing be destroyed, and its
 * stamps move no date.
 *
 * <p>Invariant: a running time is compared only with others that continue the count of the index.
 * So a process stamps its entries with the time only after it has read that time from the index,
 * and it drops its own count at that moment. Otherwise, the difference between two counts would
 * look like time that has passed.
 *
 * <p>Threads: one sets it at a time; any may read.
 */
public final class ProcessClock implements StoreClock {
  /**
   * In a cluster, a longer time without a round of the timekeeper does not count. The process was
   * paused or its monotonic clock has jumped, and the other machines know better.
   */
  private static final long MAX_UNCHECKED_MILLIS = Duration.ofMinutes(1).toMillis();

  /**
   * @param time as it was at {@code tickMillis} of the monotonic clock
   * @param isAlone true if no other machine has a say in the wall time
   * @param isRecorded true if the time was read from the index
   * @param jumpedMillis the running time at which the date has last jumped, or the process began
   */
  private record Basis(
      StoreTime time, long tickMillis, boolean isAlone, boolean isRecorded, long jumpedMillis) {}

  private final InstantSource machine;
  private final LongSupplier nanoTime;
  private volatile Optional<Basis> basis = Optional.empty();

  /**
   * @param machine the wall clock of this machine
   */
  public ProcessClock(InstantSource machine) {
    this(machine, () -> System.nanoTime());
  }

  ProcessClock(InstantSource machine, LongSupplier nanoTime) {
    this.machine = machine;
    this.nanoTime = nanoTime;
  }

  private long tickMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }

  private static long runningMillis(Basis from, long tickMillis) {
    long elapsed = tickMillis - from.tickMillis;
    return from.time.runningMillis()
        + (from.isAlone || elapsed <= MAX_UNCHECKED_MILLIS ? elapsed : 0);
  }

  private StoreTime continued(Basis from) {
    long running = runningMillis(from, tickMillis());
    long agreed = from.time.expectedWall(running);
    long own = machine.millis();
    // A clock that agrees with the others is more precise than their readings over the network.
    boolean isUsed = from.isAlone || Math.abs(own - agreed) <= StoreTime.PRECISION_MILLIS;
    return from.time.advancedTo(running, isUsed ? own : agreed);
  }

  boolean isSet() {
    return basis.isPresent();
  }

  /**
   * Continues from a time, and keeps the running time that this process has witnessed beyond it.
   *
   * @param wallMillis what most wall clocks show now; empty if that is unknown
   */
  void set(StoreTime known, OptionalLong wallMillis, boolean isAlone, boolean isRecorded) {
    long tick = tickMillis();

    var before = basis.filter(old -> old.isRecorded == isRecorded);
    long running =
        Math.max(known.runningMillis(), before.map(old -> runningMillis(old, tick)).orElse(0L));
    var time = known.advancedTo(running, wallMillis.orElse(known.expectedWall(running)));
    long jumped = before.map(old -> lastJump(old, time)).orElse(running);
    basis = Optional.of(new Basis(time, tick, isAlone, isRecorded, jumped));
  }

  /** Counts the time since the last round, which must go on while the index is offline. */
  void keepRunning() {
    basis.ifPresent(old ->
        set(
            old.time,
            old.isAlone ? OptionalLong.of(machine.millis()) : OptionalLong.empty(),
            old.isAlone,
            old.isRecorded));
  }

  private static long lastJump(Basis before, StoreTime now) {
    long elapsed = now.runningMillis() - before.time.runningMillis();
    long jump = now.dateMillis() - before.time.dateMillis() - elapsed;
    return Math.abs(jump) > StoreTime.PRECISION_MILLIS ? now.runningMillis() : before.jumpedMillis;
  }

  @Override
  public StoreTime time() {
    return basis
        .map(this::continued)
        .orElseGet(() -> StoreTime.at(0).advancedTo(0, machine.millis()));
  }

  @Override
  public Instant instant() {
    return time().date();
  }

  @Override
  public Instant ago(Duration age) {
    var from = basis;
    var now = time();
    boolean isWitnessed =
        from.filter(one -> now.runningMillis() - lastJump(one, now) >= age.toMillis()).isPresent();
    return (isWitnessed ? now.date() : now.earliest()).minus(age);
  }

  @Override
  public InstantSource machine() {
    return machine;
  }

  @Override
  public Stamp stamp() {
    var from = basis;
    var now = from.map(this::continued);
    return new Stamp(
        now.map(StoreTime::dateMillis).orElse(0L), now.filter(_ -> from.orElseThrow().isRecorded));
  }
}
