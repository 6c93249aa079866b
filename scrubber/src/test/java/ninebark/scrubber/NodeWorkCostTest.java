package ninebark.scrubber;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.check.RedundancyVerifier;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.repair.StripeReferences;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.scrub.ScrubScheduler;
import ninebark.scrubber.scrub.ScrubbedStore;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.throttle.ClientLoad;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Counts the work of scrubs and rebuilds in the installations T (three machines with eight drives)
 * and M (nine nodes with twelve drives), with a change of the leader in each pass. The shards are
 * small, and the counts are scaled to packs on full drives of 20 TB.
 */
@Tag("gate")
class NodeWorkCostTest {
  private static final Scheme SCHEME = Scheme.rs(7, 5);
  private static final int SHARD_BYTES = 256;
  private static final int STRIPES_PER_GROUP = 8;

  /** Timing decides where batches begin, so a rebuild needs enough of them to average that out. */
  private static final int REBUILT_STRIPES_PER_GROUP = 48;

  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private static final double REAL_SHARD_BYTES = 4 << 20;
  private static final double SHARDS_PER_DRIVE = 0.8 * 20e12 / REAL_SHARD_BYTES;
  private static final double SEEK_SECONDS = 0.008;
  private static final double READ_SECONDS = SEEK_SECONDS + REAL_SHARD_BYTES / 200e6;

  /** The rate that was measured on a modelled drive, with its flushes. */
  private static final double WRITE_SECONDS = REAL_SHARD_BYTES / 112e6;

  private static final double LINK_BYTES_PER_SECOND = 10e9 / 8;

  /** Clients keep the other half of each drive and each link. */
  private static final double SHARE = 0.5;

  private final Random random = new Random(76);
  private final InstantSource clock = InstantSource.system();

  private MemoryNodes filled(int nodeCount, int drivesPerNode) {
    var nodes = new MemoryNodes(SCHEME, nodeCount, drivesPerNode, random);
    for (int i = 0; i < STRIPES_PER_GROUP * nodes.cluster.map.groups().size(); i++) {
      nodes.cluster.write(i / STRIPES_PER_GROUP, 1000 + i, SCHEME.k(), SHARD_BYTES, random);
    }
    return nodes;
  }

  /** Returns the tasks of a leader that loses its lease after so many of one kind. */
  private static DiskTasks untilLeaseIsLost(DiskTasks tasks, Class<?> kind, AtomicInteger left) {
    return new DiskTasks() {
      @Override
      public <R extends DiskTask.Result> R run(
          DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
        int count = task instanceof DiskTask.Rebuild(var shards) ? shards.size() : 1;
        if (kind.isInstance(task)
            ? left.addAndGet(-count) < 0
            : task instanceof DiskTask.Reconstruct) {
          throw new IOException("the leader is cut off");
        }
        return tasks.run(disk, task, waitingFor);
      }

      @Override
      public boolean runOnNodes() {
        return tasks.runOnNodes();
      }
    };
  }

  private ScrubScheduler scrubs(MemoryNodes nodes, DiskTasks tasks, Index index, boolean leads)
      throws IOException {
    var usual = ScrubConfig.DEFAULT;
    var map = nodes.cluster.map;
    var scrubs =
        new ScrubScheduler(
            new ScrubConfig(
                usual.flashInterval(),
                usual.hddInterval(),
                Long.MAX_VALUE,
                usual.checkInterval(),
                Duration.ZERO),
            new ScrubbedStore(
                new CurrentClusterMap(index, map),
                new MemoryDisks(nodes::ofLeader),
                tasks,
                index,
                () -> new IndexInspector.Inspection(0, List.of())),
            new ClientLoad(1, () -> 0, System::nanoTime),
            new ScrubControl(clock, () -> leads, Activity.constant()),
            clock,
            new ReportedLosses(_ -> {}),
            new SimpleMeterRegistry());
    scrubs.begin();
    return scrubs;
  }

  @ParameterizedTest
  @CsvSource({"3, 8", "9, 12"})
  void a_scrub_sends_only_findings_and_the_next_leader_continues_it(
      int nodeCount, int drivesPerNode) throws Exception {
    var nodes = filled(nodeCount, drivesPerNode);
    var index = new MemoryIndex(clock);
    var left = new AtomicInteger(nodeCount * drivesPerNode);
    var first = scrubs(nodes, untilLeaseIsLost(nodes, DiskTask.Verify.class, left), index, true);
    try (first) {
      Waiting.await(TIMEOUT, () -> left.get() < 0);
    }
    first.saveProgress();
    List<Instant> ages;
    try (var next = scrubs(nodes, nodes, index, true)) {
      Waiting.await(TIMEOUT, () -> next.status().disks().stream().allMatch(disk -> disk.done()));
      next.saveProgress();
      ages = next.status().disks().stream().map(disk -> disk.oldestUnverified()).toList();
    }
    long shardCount = (long) nodes.cluster.stripes.size() * SCHEME.n();
    assertThat(nodes.cluster.readBytes())
        .as("each shard is read once for its checksums, and once for the parity check")
        .isEqualTo(2 * shardCount * SHARD_BYTES);
    assertThat(nodes.linkBytes).isEmpty();
    assertThat(nodes.messageBytes.sum())
        .as("1 %% even of shards of only 64 KiB, in a pass that compares all stripes")
        .isLessThan(shardCount * (64 << 10) / 100);
    try (var other = scrubs(nodes, nodes, index, false)) {
      Waiting.await(
          TIMEOUT,
          () ->
              other.status().disks().stream()
                  .map(disk -> disk.oldestUnverified())
                  .toList()
                  .equals(ages));
    }
  }

  @Test
  void a_command_to_any_gateway_applies_to_the_leader() throws Exception {
    var nodes = new MemoryNodes(SCHEME, 3, 4, random);
    var index = new MemoryIndex(clock);
    Instant until;
    try (var other = scrubs(nodes, nodes, index, false)) {
      until = other.pause();
    }
    try (var leader = scrubs(nodes, nodes, index, true)) {
      Waiting.await(TIMEOUT, () -> leader.pausedUntil().equals(Optional.of(until)));
      assertThat(leader.status().disks()).noneMatch(disk -> disk.done());
    }
  }

  /** The result of a rebuild, with the time that it takes at the real size. */
  private record Rebuild(Duration time, int writtenDriveCount) {}

  /** Lets a leader repair until the condition holds. */
  static void lead(
      MemoryNodes nodes,
      DiskTasks tasks,
      CurrentClusterMap map,
      int repairsAtOnce,
      BooleanSupplier isDone)
      throws Exception {
    var clock = InstantSource.system();
    StripeReferences referenced = _ -> StripeReferenceState.REFERENCED;
    try (var repair =
            new Repairer(
                map,
                nodes::ofLeader,
                tasks,
                referenced,
                () -> false,
                // A whole node is gone, which must not look like a fault of the network.
                new RepairConfig(
                    Duration.ZERO, 100, repairsAtOnce, 50, RepairConfig.DEFAULT.internal()),
                clock,
                new SimpleMeterRegistry());
        var verifier =
            new RedundancyVerifier(
                map,
                nodes::ofLeader,
                referenced,
                repair,
                new PendingDamage(new MemoryIndex(clock), List::of),
                () -> true,
                clock)) {
      repair.start(Activity.constant());
      verifier.start();
      Waiting.await(TIMEOUT, isDone::getAsBoolean);
    }
  }

  private Rebuild rebuild(int nodeCount, int drivesPerNode, int failedCount) throws Exception {
    var nodes = new MemoryNodes(SCHEME, nodeCount, drivesPerNode, random);
    // The leader must plan as for packs, because it chooses the sources of short shards only once
    // for a batch of hundreds.
    nodes.magnification = (int) (REAL_SHARD_BYTES / SHARD_BYTES);
    var cluster = nodes.cluster;
    // By default, three AZs keep a spare shard, so the data of a node is rebuilt within its AZ.
    cluster.map = cluster.map.withCodes(Optional.of(new ChosenCodes(Map.of(), true)));
    var failed =
        cluster.disks.keySet().stream()
            .filter(disk -> nodes.node(disk).equals("node-0"))
            .limit(failedCount)
            .toList();
    var groups =
        cluster.map.groups().stream()
            .filter(group -> !Collections.disjoint(group.disks(), failed))
            .toList();
    for (int i = 0; i < REBUILT_STRIPES_PER_GROUP * groups.size(); i++) {
      int group = groups.get(i % groups.size()).id().value();
      cluster.write(group, 1000 + i, SCHEME.k(), SHARD_BYTES, random);
    }
    int lostCount = 0;
    for (var disk : failed) {
      lostCount += cluster.disks.get(disk).list(Optional.empty(), Integer.MAX_VALUE).size();
      cluster.disks.get(disk).state = DiskState.OFFLINE;
    }
    var index = new MemoryIndex(clock);
    var _ = index.submit(new Command.PublishClusterMap(cluster.map));
    var map = new CurrentClusterMap(index, cluster.map);
    var _ = map.change(before -> FailedDisks.markFailed(before, failed));
    var _ =
        map.change(before ->
            new Relocation.Result.Planned(
                FailedDisks.replaceFailed(before, id -> cluster.disks.get(id).status())
                    .orElseThrow()));
    cluster.map = map.get();

    Map<DiskId, Double> seconds = new ConcurrentHashMap<>();
    Set<ShardKey> headers = ConcurrentHashMap.newKeySet();
    Queue<DiskId> written = new ConcurrentLinkedQueue<>();
    cluster.listener =
        (query, disk, key) -> {
          if (query.equals("append")) {
            written.add(disk);
            seconds.merge(disk, WRITE_SECONDS, Double::sum);
          } else if (query.equals("read") && cluster.disks.get(disk).holds(key)) {
            seconds.merge(disk, READ_SECONDS, Double::sum);
          } else if (cluster.disks.get(disk).holds(key) && headers.add(key)) {
            // The header stays in the page cache for the further requests of this repair.
            seconds.merge(disk, SEEK_SECONDS, Double::sum);
          }
        };
    var left = new AtomicInteger(lostCount / 2);
    lead(
        nodes, untilLeaseIsLost(nodes, DiskTask.Rebuild.class, left), map, 4, () -> left.get() < 0);
    lead(
        nodes,
        nodes,
        map,
        4,
        () -> map.get().groups().stream().allMatch(group -> group.missing().isEmpty()));

    assertThat(cluster.stripes.values()).allMatch(cluster::isComplete);
    assertThat(written).as("the second leader writes nothing again").hasSize(lostCount);
    assertThat(nodes.bytesBetweenAzs.sum())
        .as("at most one byte from each of the two other AZs")
        .isBetween((long) lostCount * SHARD_BYTES, 2L * lostCount * SHARD_BYTES);
    double onLink =
        Collections.max(nodes.linkBytes.values())
            * (REAL_SHARD_BYTES / SHARD_BYTES)
            / LINK_BYTES_PER_SECOND;
    double busiest = Math.max(Collections.max(seconds.values()), onLink);
    var time =
        Duration.ofSeconds((long) (busiest / SHARE * SHARDS_PER_DRIVE * failedCount / lostCount));
    var rebuild = new Rebuild(time, Set.copyOf(written).size());
    System.out.printf(
        "%d nodes, %d failed drives: %s, %.2f bytes between AZs for each repaired byte%n",
        nodeCount,
        failedCount,
        rebuild,
        (double) nodes.bytesBetweenAzs.sum() / lostCount / SHARD_BYTES);
    return rebuild;
  }

  @ParameterizedTest
  @CsvSource({"3, 8, 5, 48", "9, 12, 10, 24"})
  void many_drives_rebuild_a_failed_drive(
      int nodeCount, int drivesPerNode, int writerCount, int hours) throws Exception {
    var rebuild = rebuild(nodeCount, drivesPerNode, 1);
    assertThat(rebuild.writtenDriveCount).isGreaterThanOrEqualTo(writerCount);
    assertThat(rebuild.time).isLessThan(Duration.ofHours(hours));
  }

  /**
   * The links of the receiving nodes set the limit. In a larger AZ, more of the sources of each
   * shard lie on other nodes, so twice the nodes do not halve the time.
   */
  @Test
  void a_failed_node_is_rebuilt_within_a_week_and_in_two_thirds_of_that_time_by_twice_the_nodes()
      throws Exception {
    var ofNine = rebuild(9, 12, 12).time;
    assertThat(ofNine).isLessThan(Duration.ofDays(7));
    assertThat(rebuild(18, 12, 12).time).isLessThan(ofNine.multipliedBy(2).dividedBy(3));
  }
}
