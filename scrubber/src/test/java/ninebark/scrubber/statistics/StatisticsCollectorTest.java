package ninebark.scrubber.statistics;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import ninebark.erasure.Scheme;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reports;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.FailureHistory;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StatisticsCollectorTest {
  private static final int DISKS = 8;
  private static final Optional<CheckProgress> CHECK =
      Optional.of(
          CheckProgress.first(Instant.EPOCH)
              .advance(
                  new CheckProgress.Position.AtEnd(),
                  new CheckTally().add(CheckTally.Count.STORED_SHARDS, 1000)));
  private static final Duration GRACE = Duration.ofMinutes(15);

  private final MemoryIndex index = new MemoryIndex();
  private final MemoryCluster cluster = new MemoryCluster(Scheme.rs(4, 2), DISKS, 2, new Random(1));
  private Instant now = Instant.parse("2026-11-21T00:00:00Z");
  private ClusterMap map = cluster.map;
  private static final StatisticsCollector.Readings NONE =
      new StatisticsCollector.Readings(0, new Repairer.Totals(0, 0, 0), List.of(), CHECK);
  private StatisticsCollector.Readings readings = NONE;
  private boolean isRebuilding;
  private StatisticsCollector monitor;

  @BeforeEach
  void open() throws IOException {
    monitor = gateway(true, () -> readings);
  }

  private StatisticsCollector gateway(boolean leads, Supplier<StatisticsCollector.Readings> counted)
      throws IOException {
    return gateway(index, leads, counted);
  }

  private StatisticsCollector gateway(
      Index connection, boolean leads, Supplier<StatisticsCollector.Readings> counted)
      throws IOException {
    return new StatisticsCollector(
        () -> map,
        id -> isRebuilding ? DiskStatus.rebuilding(5) : cluster.disks.get(id).status(),
        connection,
        () -> leads,
        GRACE,
        () -> now,
        counted);
  }

  /** Lets time pass, and then saves it as a stop does. */
  private FailureStatistics savedAfterMinutes(int count) throws IOException {
    minutes(count);
    monitor.save();
    return monitor.failureStatistics();
  }

  private FailureStatistics minutes(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      now = now.plus(Duration.ofMinutes(1));
      monitor.update(false);
    }
    return monitor.failureStatistics();
  }

  /** Restarts as after a kill: only the index is left. */
  private void restart() throws IOException {
    readings = NONE;
    open();
  }

  @Test
  void an_idle_day_writes_nothing_and_counts_with_the_next_consistency_check() throws IOException {
    minutes(24 * 60);
    assertThat(index.query(new Query.ListReports(""))).isEmpty();

    readings =
        new StatisticsCollector.Readings(
            0, NONE.repairs(), List.of(), CHECK.map(last -> last.end(now)));
    assertThat(minutes(60).diskMillis()).isEqualTo(DISKS * (24 * 60 + 1) * 60_000L);
  }

  @Test
  void all_gateways_report_each_outage_once_and_the_repairs_of_all() throws IOException {
    var ofOther = new AtomicReference<>(NONE);
    var other = gateway(false, ofOther::get);
    cluster.disks.values().iterator().next().state = DiskState.OFFLINE;
    readings = new StatisticsCollector.Readings(3, new Repairer.Totals(1, 0, 0), List.of(), CHECK);
    ofOther.set(readings);
    for (int minute = 0; minute < 80; minute++) {
      minutes(1);
      other.update(false);
    }

    var statistics = other.failureStatistics();
    assertThat(statistics).isEqualTo(monitor.failureStatistics());
    assertThat(statistics.failedDiskCount()).isOne();
    assertThat(statistics.meanDowntime()).as("saved each hour").isEqualTo(GRACE.plusHours(1));
    assertThat(statistics.diskMillis()).isEqualTo(DISKS * 76 * 60_000L);
    assertThat(statistics.repairCount()).isEqualTo(2);
  }

  @Test
  void time_passes_for_all_disks_and_shards() throws IOException {
    var statistics = savedAfterMinutes(10);
    assertThat(statistics.diskMillis()).isEqualTo(DISKS * 600_000L);
    assertThat(statistics.shardMillis()).isEqualTo(1000 * 600_000L);
    assertThat(statistics.failedDiskCount()).isZero();
  }

  @Test
  void a_disk_fails_once_per_outage_however_often_the_process_restarts() throws IOException {
    var disk = cluster.disks.values().iterator().next();
    disk.state = DiskState.OFFLINE;
    assertThat(minutes(15).failedDiskCount()).isZero();
    assertThat(minutes(1).failedDiskCount()).isEqualTo(1);
    restart();
    assertThat(savedAfterMinutes(30).failedDiskCount()).isEqualTo(1);
    assertThat(monitor.failureStatistics().meanDowntime()).isEqualTo(Duration.ofMinutes(45));
    disk.state = DiskState.UP;
    minutes(1);
    disk.state = DiskState.OFFLINE;
    assertThat(minutes(16).failedDiskCount()).isEqualTo(2);
  }

  @Test
  void a_disk_that_rebuilds_its_shard_index_has_not_failed() throws IOException {
    isRebuilding = true;
    assertThat(minutes(30).failedDiskCount()).isZero();
  }

  @Test
  void an_outage_that_spans_a_restart_counts_with_its_full_length() throws IOException {
    cluster.disks.values().iterator().next().state = DiskState.OFFLINE;
    minutes(1);
    now = now.plus(Duration.ofHours(2));
    restart();
    assertThat(minutes(1).failedDiskCount()).isEqualTo(1);
    assertThat(monitor.failureStatistics().meanDowntime()).isGreaterThan(Duration.ofHours(2));
  }

  @Test
  void a_disk_that_was_removed_from_the_map_is_no_longer_monitored() throws IOException {
    cluster.disks.values().iterator().next().state = DiskState.OFFLINE;
    savedAfterMinutes(20);
    var downMillis = monitor.failureStatistics().downMillis();
    map = new ClusterMap(map.cluster(), 2, map.disks().subList(1, DISKS), cluster.map.groups());
    assertThat(savedAfterMinutes(20).downMillis()).isEqualTo(downMillis);
    restart();
    assertThat(Reports.compute(index, FailureHistory::read).orElseThrow().offline()).isEmpty();
  }

  @Test
  void a_short_outage_is_not_a_failure() throws IOException {
    var disk = cluster.disks.values().iterator().next();
    disk.state = DiskState.OFFLINE;
    minutes(10);
    disk.state = DiskState.UP;
    assertThat(minutes(60).failedDiskCount()).isZero();
  }

  @Test
  void repairs_and_damage_add_up_over_restarts() throws IOException {
    for (int start = 0; start < 2; start++) {
      readings =
          new StatisticsCollector.Readings(
              3, new Repairer.Totals(1, 30_000, 10_000), List.of(), CHECK);
      minutes(1);
      restart();
    }
    var statistics = monitor.failureStatistics();
    assertThat(statistics.repairCount()).isEqualTo(2);
    assertThat(statistics.meanRepair()).isEqualTo(Duration.ofSeconds(40));
    assertThat(statistics.damageCount()).isEqualTo(6);
  }

  @Test
  void repairs_that_an_offline_index_has_missed_are_counted_later() throws IOException {
    var isOffline = new AtomicBoolean();
    var connection =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return index;
          }

          @Override
          public <R> R query(Query<R> query) throws IOException {
            if (isOffline.get()) {
              throw new IOException("the index is offline");
            }
            return index.query(query);
          }
        };
    try (var collector = gateway(connection, true, () -> readings)) {
      readings =
          new StatisticsCollector.Readings(0, new Repairer.Totals(1, 0, 0), List.of(), CHECK);
      isOffline.set(true);
      collector.begin();
      var worker = collector.workers().getFirst();
      Waiting.await(() -> worker.status().roundCount() > 0);
      assertThat(worker.status().failure()).as("other workers report the index").isEmpty();

      isOffline.set(false);
      collector.save();

      assertThat(collector.failureStatistics().repairCount()).isOne();
    }
  }

  @Test
  void a_monitor_that_never_started_saves_its_statistics() throws IOException {
    now = now.plus(Duration.ofMinutes(1));
    monitor.save();
    restart();
    assertThat(monitor.failureStatistics().diskMillis()).isEqualTo(DISKS * 60_000L);
  }

  @Test
  void time_is_not_counted_while_the_clock_jumps() throws IOException {
    now = now.plus(Duration.ofDays(4000));
    assertThat(savedAfterMinutes(1).diskMillis()).isZero();
    now = now.minus(Duration.ofDays(8000));
    assertThat(savedAfterMinutes(2).diskMillis()).isEqualTo(DISKS * 60_000L);
  }

  @Test
  void a_measured_rebuild_survives_a_restart() throws IOException {
    var rebuild = new MeasuredRebuild(DeviceClass.HDD, 1L << 40, Duration.ofHours(3));
    readings = new StatisticsCollector.Readings(0, NONE.repairs(), List.of(rebuild), CHECK);
    minutes(1);
    restart();
    minutes(1);
    assertThat(monitor.rebuilds()).isEqualTo(Map.of(DeviceClass.HDD, rebuild));
  }
}
