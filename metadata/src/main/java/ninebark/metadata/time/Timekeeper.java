package ninebark.metadata.time;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.metadata.ClockReadings;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the {@link ProcessClock} of a process from the time in the index and from the wall clocks of
 * all machines, and finds the machines whose clocks are wrong.
 *
 * <p>Each log entry of the process carries the readings of its clock, and the state machine derives
 * the store's time from them. So this class writes only if the index gets no other entries. An idle
 * store records its time only when the clocks jump, and when it stops.
 *
 * <p>Threads: one of its own; all methods are safe for any.
 */
public final class Timekeeper implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Timekeeper.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /**
   * A member's {@link ProcessClock} needs a round each minute, and a round may wait for half of
   * that.
   */
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(20);

  /** After a crash, the time since the last log entry counts as downtime. */
  private static final Duration RECORD_INTERVAL = Duration.ofMinutes(10);

  /** The machines of a cluster that have a say in its time. */
  public interface Peers {
    /** Returns the name of this machine, which need not be among those with a say. */
    String self();

    /** Returns the clocks as they are at the end of the call. */
    ClockReadings read() throws IOException;

    /** Lets any of these machines lead the partitions of the index that this machine leads. */
    void handOver(List<String> successors) throws IOException;
  }

  /**
   * @param orphanAge how far garbage collection keeps the GC watermark behind the time
   * @param drivesSleep true if an idle store must not write
   */
  public record Settings(Duration orphanAge, boolean drivesSleep) {}

  /**
   * @param wrongClocks how far the clock of each such machine is ahead; negative if it is behind
   */
  public record State(StoreTime time, Map<String, Duration> wrongClocks) {}

  private final ProcessClock clock;
  private final Index index;
  private final Optional<Peers> peers;
  private final Settings settings;
  private final ReentrantLock lock = new ReentrantLock();
  private final BackgroundLoop loop =
      new BackgroundLoop("timekeeping", Cost.CONSTANT, INTERVAL, this::runOnce);

  /** Guarded by the lock. */
  private boolean hasHeardMajority;

  private volatile Optional<StoreTime> recorded = Optional.empty();
  private volatile boolean isIndexOnline;
  private volatile Map<String, Duration> wrongClocks = Map.of();
  private volatile List<String> rightClocks = List.of();

  /**
   * @param peers empty if this process has the only replica of the index
   */
  public Timekeeper(ProcessClock clock, Index index, Optional<Peers> peers, Settings settings) {
    this.clock = clock;
    this.index = index;
    this.peers = peers;
    this.settings = settings;
  }

  public void start() {
    loop.start(index.activity());
  }

  Duration runOnce() {
    if (peers.isPresent()) {
      loop.dueIn(IDLE_INTERVAL);
    }
    try {
      synchronize();
      isIndexOnline = true;
      if (isRecordDue()) {
        record();
      }
      if (!isOwnClockRight()) {
        peers.orElseThrow().handOver(rightClocks);
      }
    } catch (IOException offline) {
      // The clock runs on by itself, and the gateway reports that the index is offline.
      LOG.debug("the store's time was not read", offline);
      isIndexOnline = false;
    }
    return INTERVAL;
  }

  /** Sets the clock of this process, as a gateway must before it serves requests. */
  public void awaitTime(Deadline deadline) throws IOException {
    while (true) {
      try {
        synchronize();
        return;
      } catch (IOException offline) {
        // A single server has no other machine to wait for, so its own index has failed.
        if (peers.isEmpty() || deadline.left().isZero() || Thread.currentThread().isInterrupted()) {
          throw offline;
        }
        LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
      }
    }
  }

  /**
   * Sets the clock of this process.
   *
   * @throws IOException if the index does not respond, or if a majority of the machines has never
   *     reported its time
   */
  private void synchronize() throws IOException {
    lock.lock();
    try {
      clock.keepRunning();
      setClock();
      if (recorded.isEmpty()) {
        record();
        setClock();
      }
    } finally {
      lock.unlock();
    }
  }

  private void setClock() throws IOException {
    recorded = index.query(new Query.ReadStoreTime());
    var known = recorded.isPresent() ? recorded : ownTime();
    var wall =
        peers.isEmpty()
            ? OptionalLong.of(clock.machine().millis())
            : compare(peers.get(), known.map(StoreTime::dateMillis).orElse(0L));
    hasHeardMajority |= wall.isPresent();
    if (!hasHeardMajority) {
      throw new IOException("too few machines of the index have reported their time");
    }
    var from = known.isPresent() ? known.get() : StoreTime.at(wall.orElseThrow());
    clock.set(from, wall, peers.isEmpty(), recorded.isPresent());
  }

  private void record() throws IOException {
    index.submit(new Command.RecordTime(clock.time()));
  }

  /** Returns the time for an index that has none yet; empty if the store is new. */
  private Optional<StoreTime> ownTime() throws IOException {
    if (clock.isSet()) {
      return Optional.of(clock.time());
    }
    long date = index.query(new Query.ReadClock()).millis();
    // The newest date may come from a wrong clock, whereas the GC watermark shows the time by which
    // data has already been destroyed.
    long watermark = index.query(new Query.ReadGcWatermark());
    long reached = watermark > 0 ? Math.min(date, watermark + settings.orphanAge.toMillis()) : date;
    return reached == 0 ? Optional.empty() : Optional.of(StoreTime.at(reached));
  }

  /** Returns what most clocks show, and notes those that differ. */
  private OptionalLong compare(Peers machines, long passedMillis) throws IOException {
    var readings = machines.read();
    var agreed = readings.agreed(passedMillis);
    if (agreed.isPresent()) {
      var all = new HashMap<>(readings.millis());
      all.put(machines.self(), clock.machine().millis());
      var wrong = new ClockReadings(all, readings.voterCount()).errors(agreed.getAsLong());
      if (!wrong.isEmpty() && !wrong.keySet().equals(wrongClocks.keySet())) {
        LOG.warn("the clocks of these machines differ from the others: {}", wrong.keySet());
      }
      if (!wrong.keySet().equals(wrongClocks.keySet())) {
        index.activity().noteDemand();
      }
      wrongClocks = wrong;
      rightClocks = all.keySet().stream().filter(one -> !wrong.containsKey(one)).sorted().toList();
    }
    return agreed;
  }

  /** The time begins to catch up only when the index knows of the gap. */
  private boolean isRecordDue() {
    var last = recorded;
    if (last.isEmpty()) {
      return false;
    }
    var now = clock.time();
    long jump = now.wallMillis() - last.get().expectedWall(now.runningMillis());
    long idle = now.runningMillis() - last.get().runningMillis();
    return Math.abs(jump) > StoreTime.PRECISION_MILLIS
        || (!settings.drivesSleep
            && !index.activity().isIdle()
            && idle > RECORD_INTERVAL.toMillis());
  }

  /** Returns false if the clock of this machine differs from the others. It then leads nothing. */
  public boolean isOwnClockRight() {
    return peers.map(Peers::self).map(this::isClockRight).orElse(true);
  }

  /** Returns false if the clock of a machine is known to differ from the others. */
  public boolean isClockRight(String machine) {
    return !wrongClocks.containsKey(machine);
  }

  /** Returns the state without waiting; it may miss what a clock did in the last seconds. */
  public State state() {
    return new State(clock.time(), wrongClocks);
  }

  /** Reads all clocks, and returns the state. */
  public State freshState() throws IOException {
    synchronize();
    return state();
  }

  /**
   * Sets the store's time to that of the wall clocks, at the word of an operator.
   *
   * @param shown the reading of the clocks that the operator has checked
   * @return false if the clocks show another time by now, so that nothing was changed
   */
  public boolean confirm(Instant shown) throws IOException {
    synchronize();
    boolean isConfirmed = index.submit(new Command.ConfirmDate(shown)).isConfirmed();
    synchronize();
    return isConfirmed;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /**
   * Records the time, so that the idle hours do not count as downtime. A member does so only after
   * an idle period, because it may have to wait for machines that stop too.
   */
  @Override
  public void close() {
    loop.close();
    try {
      long unrecorded =
          recorded.map(last -> clock.time().runningMillis() - last.runningMillis()).orElse(0L);
      if (peers.isEmpty()
          ? unrecorded > StoreTime.PRECISION_MILLIS
          : isIndexOnline && unrecorded > StoreTime.TOLERANCE_MILLIS) {
        record();
      }
    } catch (IOException failed) {
      LOG.debug("the store's time was not recorded, so it catches up after the next start", failed);
    }
  }
}
