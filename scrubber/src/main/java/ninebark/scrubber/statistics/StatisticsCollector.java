package ninebark.scrubber.statistics;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.Reports;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.FailureHistory;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.scrubber.state.OfflineDisk;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.file.DeviceClass;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the {@link FailureHistory} of the store. Every gateway adds the damage and the repairs
 * that it has seen, and only the background leader adds the outages of disks and the time for which
 * they were monitored. All gateways report what the index has, so that they agree.
 *
 * <p>The passing of time alone causes no write. It is added with the next event, when a consistency
 * check has woken the drives anyway, and when a single server stops. A crash therefore loses some
 * hours without a failure, which makes the disks look slightly worse than they are.
 *
 * <p>A disk counts as failed once for each outage that is longer than the grace time, also if the
 * leader changes meanwhile. Time in which no leader runs is not counted; an outage that spans it is
 * counted with its full length.
 *
 * <p>Threads: a virtual thread of its own; any may read the history.
 */
public final class StatisticsCollector implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StatisticsCollector.class);
  private static final Duration INTERVAL = Duration.ofMinutes(1);

  /**
   * Longest time between two updates that is believed; a longer one means that the clock jumped.
   */
  private static final Duration MAX_INTERVAL =
      Activity.CHECK_INTERVAL.plus(INTERVAL.multipliedBy(10));

  /** The downtime of failed disks that is worth a write while their outage goes on. */
  private static final Duration MAX_UNSAVED_DOWNTIME = Duration.ofHours(1);

  private final Supplier<ClusterMap> map;
  private final Function<DiskId, DiskStatus> disks;
  private final BooleanSupplier isBackgroundLeader;
  private final Duration grace;
  private final InstantSource clock;
  private final Index index;
  private final Supplier<Readings> readings;
  private final BackgroundLoop loop =
      new BackgroundLoop(
          "failure statistics",
          Cost.CONSTANT,
          INTERVAL,
          () -> {
            try {
              update(false);
            } catch (IOException unavailable) {
              // Other workers report an index that does not respond.
              LOG.debug("the failure statistics are updated later", unavailable);
            }
            return INTERVAL;
          });

  /** The history as this process has last read or written it. */
  private volatile FailureHistory history;

  private Instant updatedAt;

  /** The times that this process has counted as the leader since its last write. */
  private FailureStatistics unsavedTimes = FailureStatistics.none(Instant.EPOCH);

  /** The readings at the last write. */
  private Readings saved;

  /**
   * What the other workers of this process have counted since its start.
   *
   * @param lastCheck the last finished consistency check, which has counted the shards
   */
  public record Readings(
      long damageCount,
      Repairer.Totals repairs,
      List<MeasuredRebuild> rebuilds,
      Optional<CheckProgress> lastCheck) {}

  /**
   * @param grace the time after which an offline disk counts as failed
   */
  public StatisticsCollector(
      Supplier<ClusterMap> map,
      Function<DiskId, DiskStatus> disks,
      Index index,
      BooleanSupplier isBackgroundLeader,
      Duration grace,
      InstantSource clock,
      Supplier<Readings> readings)
      throws IOException {
    this.map = map;
    this.disks = disks;
    this.index = index;
    this.isBackgroundLeader = isBackgroundLeader;
    this.grace = grace;
    this.clock = clock;
    this.readings = readings;
    updatedAt = clock.instant();
    history = Reports.compute(index, FailureHistory::read).orElse(FailureHistory.none(updatedAt));
    saved = readings.get();
  }

  public void begin() {
    loop.start(index.activity());
  }

  public FailureStatistics failureStatistics() {
    return history.statistics();
  }

  /** Returns the last measured rebuild of each device class that had one. */
  public Map<DeviceClass, MeasuredRebuild> rebuilds() {
    return history.rebuilds();
  }

  /** Saves what this process has counted since its last write. The worker must have stopped. */
  public void save() throws IOException {
    if (isBackgroundLeader.getAsBoolean() || !withWork(history, readings.get()).equals(history)) {
      update(true);
    }
  }

  /**
   * Reads the history, and adds what has happened since the last write.
   *
   * @param isLast true when the process ends
   */
  void update(boolean isLast) throws IOException {
    boolean leads = isBackgroundLeader.getAsBoolean();
    var current = readings.get();
    long passedMillis = advanceTime();
    if (leads) {
      unsavedTimes = unsavedTimes.plus(times(passedMillis, current));
    }
    boolean areTimesDue =
        unsavedTimes.diskMillis() > 0
            && (isLast
                || !current.lastCheck.equals(saved.lastCheck)
                || unsavedTimes.downMillis() >= MAX_UNSAVED_DOWNTIME.toMillis());
    var written =
        Reports.compute(
            index,
            reports -> {
              var stored = FailureHistory.read(reports).orElse(history);
              history = stored;
              var next = withWork(leads ? withOutages(stored) : stored, current);
              if (next.equals(stored) && !areTimesDue) {
                return Optional.<FailureHistory>empty();
              }
              next =
                  new FailureHistory(
                      next.statistics().plus(unsavedTimes), next.offline(), next.rebuilds());
              next.write(reports);
              return Optional.of(next);
            });
    if (written.isPresent()) {
      history = written.get();
      saved = current;
      unsavedTimes = FailureStatistics.none(Instant.EPOCH);
    }
  }

  /** Returns the milliseconds since the last update. */
  private long advanceTime() {
    var before = updatedAt;
    updatedAt = clock.instant();
    long passed = Math.max(0, Duration.between(before, updatedAt).toMillis());
    if (passed > MAX_INTERVAL.toMillis()) {
      LOG.info("the clock jumped {} ms forward; failure statistics leave that time out", passed);
      return 0;
    }
    return passed;
  }

  private FailureStatistics times(long millis, Readings current) {
    long diskMillis = millis * map.get().disks().size();
    long downMillis = millis * outages(history).stream().filter(OfflineDisk::counted).count();
    long shardMillis =
        millis
            * current
                .lastCheck
                .map(check -> check.tally().get(CheckTally.Count.STORED_SHARDS))
                .orElse(0L);
    return new FailureStatistics(updatedAt, diskMillis, 0, downMillis, shardMillis, 0, 0, 0, 0);
  }

  /** Returns the disks of the map that are offline now, with what a history knows of them. */
  private List<OfflineDisk> outages(FailureHistory known) {
    List<OfflineDisk> outages = new ArrayList<>();
    for (var place : map.get().disks()) {
      var id = place.disk();
      var status = disks.apply(id);
      if (status.state() == DiskState.OFFLINE && !status.isRebuilding()) {
        outages.add(known.offline().getOrDefault(id, new OfflineDisk(id, updatedAt, false)));
      }
    }
    return outages;
  }

  private FailureHistory withOutages(FailureHistory stored) {
    var statistics = stored.statistics();
    Map<DiskId, OfflineDisk> offline = new HashMap<>();
    for (var outage : outages(stored)) {
      var length = Duration.between(outage.since(), updatedAt);
      boolean hasFailed = outage.counted() || length.compareTo(grace) >= 0;
      if (hasFailed && !outage.counted()) {
        statistics =
            statistics.plus(
                new FailureStatistics(updatedAt, 0, 1, length.toMillis(), 0, 0, 0, 0, 0));
        LOG.warn("disk {} is offline since {} and counts as failed", outage.disk(), outage.since());
      }
      offline.put(outage.disk(), new OfflineDisk(outage.disk(), outage.since(), hasFailed));
    }
    return new FailureHistory(statistics, offline, stored.rebuilds());
  }

  /** Adds the damage, repairs and rebuilds of this process since its last write. */
  private FailureHistory withWork(FailureHistory stored, Readings current) {
    var rebuilds = new HashMap<>(stored.rebuilds());
    current.rebuilds.stream()
        .filter(rebuild -> !saved.rebuilds.contains(rebuild))
        .forEach(rebuild -> rebuilds.put(rebuild.deviceClass(), rebuild));
    var work =
        new FailureStatistics(
            updatedAt,
            0,
            0,
            0,
            0,
            current.damageCount - saved.damageCount,
            current.repairs.repairCount() - saved.repairs.repairCount(),
            current.repairs.waitMillis() - saved.repairs.waitMillis(),
            current.repairs.repairMillis() - saved.repairs.repairMillis());
    return new FailureHistory(stored.statistics().plus(work), stored.offline(), rebuilds);
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
