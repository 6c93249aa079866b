package ninebark.metadata.partition;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.metadata.Index;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.raft.routing.PartitionDownException;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.metrics.GaugeTable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the partitions of the index every half minute, for metrics and status, and lets those
 * that need it be split. The background leader also balances them.
 */
public final class PartitionMonitor implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionMonitor.class);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  /** Interval while replicas move, or are missing. */
  private static final Duration SHORT_INTERVAL = Duration.ofSeconds(5);

  private final Index index;
  private final SplitLimits limits;
  private final PartitionSplitter splitter;
  private final PartitionBalancer balancer;
  private final BooleanSupplier isBackgroundLeader;
  private final GaugeTable bytes;
  private final GaugeTable load;
  private final BackgroundLoop loop;
  private volatile List<PartitionList.Row> newest = List.of();

  /** The last measurement in which no partition was down. */
  private List<PartitionList.Row> measured = List.of();

  /** The splitter counts measurements, so it gets one in each {@link #INTERVAL}. */
  private Deadline nextSplit = Deadline.after(Duration.ZERO);

  private PartitionMonitor(
      Index index,
      SplitLimits limits,
      PartitionBalancer balancer,
      BooleanSupplier isBackgroundLeader,
      MeterRegistry meters) {
    this.index = index;
    this.limits = limits;
    this.balancer = balancer;
    this.isBackgroundLeader = isBackgroundLeader;
    splitter =
        new PartitionSplitter(
            index, from -> PartitionSplit.at(from, index, balancer), isBackgroundLeader);
    bytes =
        new GaugeTable(
            MultiGauge.builder("ninebark.index.partition.bytes")
                .description("Size of the rows in a partition of the index"),
            meters);
    load =
        new GaugeTable(
            MultiGauge.builder("ninebark.index.partition.load")
                .description("Requests to a partition of the index in a second"),
            meters);
    loop = new BackgroundLoop("partition control", Cost.CONSTANT, INTERVAL, this::refresh);
  }

  public static PartitionMonitor start(
      Index index,
      SplitLimits limits,
      PartitionBalancer balancer,
      BooleanSupplier isBackgroundLeader,
      MeterRegistry meters) {
    var monitor = new PartitionMonitor(index, limits, balancer, isBackgroundLeader, meters);
    monitor.loop.start(index.activity());
    return monitor;
  }

  private Duration refresh() throws IOException {
    try {
      measured = PartitionList.read(index, limits).partitions();
      newest = measured;
    } catch (PartitionDownException down) {
      LOG.warn("index: {}", down.getMessage());
      newest = PartitionList.withDown(measured, down.partition(), limits);
      return loop.dueIn(SHORT_INTERVAL);
    }
    Map<Tags, Double> sizes = new HashMap<>();
    Map<Tags, Double> loads = new HashMap<>();
    for (var row : newest) {
      var label = Tags.of("partition", Long.toString(row.number()));
      sizes.put(label, (double) row.use().bytes());
      loads.put(label, row.use().requestsPerMinute() / 60.0);
    }
    bytes.replace(sizes);
    load.replace(loads);
    if (nextSplit.left().isZero()) {
      nextSplit = Deadline.after(INTERVAL);
      if (splitter.consider(newest)) {
        // The measurement is outdated.
        return loop.dueIn(SHORT_INTERVAL);
      }
    }
    var change =
        isBackgroundLeader.getAsBoolean() ? balancer.step(newest) : Optional.<String>empty();
    change.ifPresent(sentence -> LOG.info("index: {}", sentence));
    boolean isCalm =
        change.isEmpty()
            && newest.stream().skip(1).allMatch(row -> row.use().voters().isComplete());
    if (!isCalm || splitter.isCounting()) {
      loop.wake();
    }
    return isCalm ? nextSplit.left() : SHORT_INTERVAL;
  }

  /** Returns the last measurement. */
  public List<PartitionList.Row> newest() {
    return newest;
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
