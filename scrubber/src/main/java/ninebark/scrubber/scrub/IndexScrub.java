package ninebark.scrubber.scrub;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.background.WorkerRounds;
import ninebark.storagenode.file.DeviceClass;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scrubs the index files of this process: RocksDB's tables and the segments of the Raft log. They
 * are small beside the disks, so a pass reads them in one go and begins again after a restart.
 *
 * <p>It repairs nothing: a damaged replica is re-synced from its peers, if it has any. Damage is
 * reported until a pass no longer finds it.
 *
 * <p>Threads: one runs it; the status is safe to read from any.
 */
public final class IndexScrub implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexScrub.class);
  private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

  /** Shortest time between two passes that reads of damaged data trigger. */
  private static final Duration DAMAGE_INTERVAL = Duration.ofMinutes(1);

  /**
   * Time after which a pass sees whether damage was repaired. It doubles while the damage stays.
   */
  private static final Duration FIRST_RECHECK = Duration.ofSeconds(15);

  private final IndexInspector index;
  private final ScrubConfig config;
  private final ScrubControl control;
  private final WorkerRounds rounds;
  private final InstantSource clock;
  private final Counter bytesRead;
  private volatile ScrubScheduler.IndexProgress progress =
      new ScrubScheduler.IndexProgress(0, 0, Optional.empty(), List.of());

  IndexScrub(
      IndexInspector index,
      ScrubConfig config,
      ScrubControl control,
      InstantSource clock,
      MeterRegistry meters) {
    this.index = index;
    this.config = config;
    this.control = control;
    rounds = new WorkerRounds("index scrub", Cost.PER_PASS, control::isClosed);
    this.clock = clock;
    bytesRead =
        Counter.builder("ninebark.scrub.index.bytes")
            .description("Bytes of index files that were read and verified")
            .register(meters);
    Gauge.builder("ninebark.scrub.index.damaged", this, scrub -> scrub.progress.damage().size())
        .description("Damaged places in the index files, by the last pass")
        .register(meters);
  }

  /** Starts a scrub of the index for a process without disks. */
  public static IndexScrub start(
      IndexInspector index,
      ScrubConfig config,
      InstantSource clock,
      MeterRegistry meters,
      Activity activity) {
    var control = new ScrubControl(clock, () -> true, activity);
    var scrub = new IndexScrub(index, config, control, clock, meters);
    Thread.ofVirtual().name("scrub-index").start(scrub::run);
    return scrub;
  }

  @Override
  public List<Worker> workers() {
    return List.of(rounds);
  }

  @Override
  public void close() {
    control.close();
  }

  ScrubScheduler.IndexProgress progress() {
    return progress;
  }

  void run() {
    rounds.supervise(LOOK_INTERVAL, this::loop);
  }

  private void loop() throws InterruptedException {
    int startsSeen = control.starts();
    var due = clock.instant().plus(config.startDelay());
    var damageDue = clock.instant();
    var recheck = FIRST_RECHECK;
    var watch = new Activity.Watch();
    while (!control.isClosed()) {
      if (StoreTime.isInFuture(damageDue.minus(DAMAGE_INTERVAL), clock.instant())) {
        due = clock.instant();
        damageDue = due;
      }
      boolean isRequested = control.starts() != startsSeen;
      boolean readsFoundDamage = index.hasFoundDamage() && !clock.instant().isBefore(damageDue);
      if (readsFoundDamage
          || (control.pausedUntil().isEmpty() && (isRequested || !clock.instant().isBefore(due)))) {
        startsSeen = control.starts();
        var _ = rounds.attempt(this::inspect);
        var interval = config.interval(DeviceClass.FLASH);
        boolean isDamaged = !progress.damage().isEmpty() && recheck.compareTo(interval) < 0;
        due = clock.instant().plus(isDamaged ? recheck : interval);
        recheck = isDamaged ? recheck.multipliedBy(2) : FIRST_RECHECK;
        damageDue = clock.instant().plus(DAMAGE_INTERVAL);
      }
      watch.dueIn(
          Duration.between(
              clock.instant(),
              index.hasFoundDamage() ? damageDue : control.pausedUntil().orElse(due)));
      control.await(LOOK_INTERVAL, watch);
    }
  }

  void inspect() throws IOException {
    var found = index.inspect();
    bytesRead.increment((double) found.bytesRead());
    found.damage().forEach(what -> LOG.error("index files are damaged: {}", what));
    progress =
        new ScrubScheduler.IndexProgress(
            progress.pass() + 1, found.bytesRead(), Optional.of(clock.instant()), found.damage());
    if (!found.damage().isEmpty()) {
      control.activity().noteDemand();
    }
  }
}
