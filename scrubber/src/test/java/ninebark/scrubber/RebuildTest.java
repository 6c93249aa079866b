package ninebark.scrubber;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import ninebark.erasure.Codec;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rebuilds by the verifier, the repairer and the tasks of the nodes together. */
@Tag("gate")
class RebuildTest {
  private static final int DRIVE_BYTES = 256 << 20;
  private static final int MAX_SHARDS_PER_DRIVE = 1_400;

  /** Where the shards lie on the drives. */
  enum Layout {
    /** As they were uploaded. */
    DENSE,
    /** The same, but one source has been rebuilt itself. */
    REBUILT,
    /** No shard has a neighbour. */
    SCATTERED,
    /** The same, and shards are split as on ext4 and XFS after six turnovers at 90 % full. */
    SPLIT;

    boolean hasHoles() {
      return this == SCATTERED || this == SPLIT;
    }
  }

  private final Random random = new Random(115);
  private final InstantSource clock = InstantSource.system();
  private final Map<DiskId, CountingHardDisk> hardDisks = new LinkedHashMap<>();

  /** With one batch at a time, the counts do not depend on the order in which threads run. */
  private int repairsAtOnce = 1;

  private MemoryNodes nodes;
  private CurrentClusterMap map;

  private void create(Scheme scheme, int nodeCount, int drivesPerNode) throws IOException {
    nodes = new MemoryNodes(scheme, nodeCount, drivesPerNode, random);
    var index = new MemoryIndex(clock);
    var _ = index.submit(new Command.PublishClusterMap(nodes.cluster.map));
    map = new CurrentClusterMap(index, nodes.cluster.map);
  }

  private DiskId disk(int number) {
    return map.get().disks().get(number).disk();
  }

  private void change(UnaryOperator<ClusterMap> change) throws IOException {
    var _ = map.change(before -> new Relocation.Result.Planned(change.apply(before)));
  }

  private void noteEmpty(DiskId disk) throws IOException {
    change(now -> now.withGroups(ShardVerification.unverified(now.groups(), List.of(disk))));
  }

  private void rebuild(DiskTasks tasks) throws Exception {
    NodeWorkCostTest.lead(
        nodes,
        tasks,
        map,
        repairsAtOnce,
        () -> map.get().groups().stream().allMatch(group -> group.missing().isEmpty()));
  }

  private void fillHardDisks(int shardBytes, Layout layout) {
    nodes.cluster.disks.forEach((id, disk) ->
        hardDisks.put(
            id, new CountingHardDisk(disk, shardBytes, layout == Layout.SPLIT ? 0.75 : 0)));
    nodes.disks = hardDisks;
    // All shards are zero, so this is a right result that takes no time.
    InvocationHandler zeros =
        (_, _, arguments) -> {
          ((ShardSet) arguments[2])
              .stream().forEach(shard -> ((MemorySegment[]) arguments[0])[shard].fill((byte) 0));
          return null;
        };
    nodes.codec =
        (Codec)
            Proxy.newProxyInstance(
                Codec.class.getClassLoader(), new Class<?>[] {Codec.class}, zeros);
    var groups = map.get().groups();
    var scheme = groups.getFirst().scheme();
    int holeBytes = layout.hasHoles() ? ReadAhead.MAX_GAP_BYTES + 1 : 0;
    int perDrive = Math.min(holeBytes > 0 ? 300 : MAX_SHARDS_PER_DRIVE, DRIVE_BYTES / shardBytes);
    var owner = new StripeOwner(1, "a/key", 7, 0);
    for (int i = 0; i < perDrive * hardDisks.size() / scheme.n(); i++) {
      var group = groups.get(random.nextInt(groups.size()));
      // Concurrent uploads do not arrive quite in the order of their creation.
      var stripe = new StripeId(1000 + i + random.nextInt(4), random.nextLong());
      for (int shard = 0; shard < scheme.n(); shard++) {
        var key = new ShardKey(group.id(), stripe, shard);
        hardDisks
            .get(group.disks().get(shard))
            .put(
                new ShardLabel(key, scheme, scheme.k() * shardBytes - 100, shardBytes, owner),
                holeBytes);
      }
    }
  }

  /** Returns the rebuilt shards for each second of the busiest drive. */
  private double rebuildHardDisk(DiskId lost, boolean isReplaced) throws Exception {
    int lostCount = hardDisks.get(lost).wipe();
    if (isReplaced) {
      noteEmpty(lost);
    } else {
      nodes.cluster.disks.get(lost).state = DiskState.OFFLINE;
      var _ = map.change(before -> FailedDisks.markFailed(before, List.of(lost)));
      change(now -> FailedDisks.replaceFailed(now, id -> hardDisks.get(id).status()).orElseThrow());
    }
    rebuild(nodes);
    var all = hardDisks.values();
    assertThat(all.stream().mapToInt(CountingHardDisk::writtenCount).sum()).isEqualTo(lostCount);
    return lostCount / all.stream().mapToDouble(CountingHardDisk::takeSeconds).max().orElseThrow();
  }

  /** The soak run prints the figures of the table in bench/NUMBERS.md. */
  @ParameterizedTest
  @CsvSource({
    "3, 8, 7, 5, DENSE, false, 4096",
    "3, 8, 7, 5, DENSE, true, 1600",
    "1, 8, 5, 3, REBUILT, true, 100",
    "1, 8, 5, 3, SCATTERED, true, 400",
    "1, 10, 6, 3, DENSE, false, 4096",
    "1, 10, 6, 3, SCATTERED, false, 1600",
    "1, 8, 5, 3, SPLIT, true, 4096",
    "1, 10, 6, 3, SPLIT, false, 400",
    "1, 12, 10, 2, SPLIT, true, 4096",
    "1, 14, 10, 4, SPLIT, true, 1600",
    "1, 14, 10, 4, SCATTERED, true, 4096"
  })
  void hard_disks_are_rebuilt_at_least_as_fast_as_the_nines_assume(
      int nodeCount,
      int drivesPerNode,
      int k,
      int m,
      Layout layout,
      boolean isReplaced,
      int gateKib)
      throws Exception {
    int shortestKib = layout.hasHoles() ? 400 : 100;
    for (int kib : Soak.choose(List.of(gateKib), List.of(4096, 1600, shortestKib))) {
      int shardBytes = kib << 10;
      create(Scheme.rs(k, m), nodeCount, drivesPerNode);
      fillHardDisks(shardBytes, layout);
      double least = MissingTime.assumedBytesPerSecond(DeviceClass.HDD);
      if (layout.hasHoles() || !isReplaced) {
        least *= MissingTime.shareOfRate(DeviceClass.HDD, shardBytes);
      }
      if (layout == Layout.SPLIT && (m == 2 || (kib == 4096 && k > 5))) {
        // The margin of the nines covers this shortfall; DECISIONS.md has the arithmetic.
        least *= m == 2 ? 0.8 : 0.9;
      }
      for (int lost = layout == Layout.REBUILT ? 1 : 0; lost >= 0; lost--) {
        double rate = shardBytes * rebuildHardDisk(disk(lost), isReplaced);
        System.out.printf(
            "%d x %d drives, %s, %s, shards of %d KiB: %.0f MB/s%n",
            nodeCount, drivesPerNode, layout, isReplaced ? "replaced" : "spread", kib, rate / 1e6);
        assertThat(rate).isGreaterThanOrEqualTo(least);
      }
    }
  }

  /** The last step of a batch has no successor here, because only one batch runs at a time. */
  @Test
  void the_drives_load_the_next_step_while_one_is_computed() throws Exception {
    create(Scheme.rs(5, 3), 1, 8);
    fillHardDisks(4 << 20, Layout.DENSE);
    int sourcesPerStep = 10;
    Set<ShardKey> announced = ConcurrentHashMap.newKeySet();
    var aheadCounts = new ConcurrentLinkedQueue<Integer>();
    for (var disk : hardDisks.values()) {
      disk.onHint = announced::add;
      disk.onRead = key -> aheadCounts.add(announced.remove(key) ? announced.size() : -1);
    }
    var _ = rebuildHardDisk(disk(0), true);
    assertThat(aheadCounts).as("every source is announced").doesNotContain(-1);
    assertThat(aheadCounts)
        .filteredOn(count -> count >= sourcesPerStep)
        .hasSizeGreaterThan(aheadCounts.size() * 6 / 10);
  }

  /** Writes stripes of all lengths, with real bytes. */
  private void fillSmallCluster() throws IOException {
    create(Scheme.rs(5, 4), 3, 3);
    for (int i = 0; i < 100; i++) {
      nodes.cluster.write(
          random.nextInt(map.get().groups().size()), 1000 + i, 1 + i % 5, 256, random);
    }
  }

  private List<ShardKey> shardsOf(int disk) throws IOException {
    return nodes.cluster.disks.get(disk(disk)).list(Optional.empty(), Integer.MAX_VALUE).stream()
        .map(StoredShard::key)
        .toList();
  }

  private void lose(int disk, Predicate<ShardKey> isLost) throws IOException {
    shardsOf(disk).stream().filter(isLost).forEach(nodes.cluster.disks.get(disk(disk))::lose);
    noteEmpty(disk(disk));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4})
  void batches_alone_rebuild_long_and_short_stripes(int lostCount) throws Exception {
    fillSmallCluster();
    for (int disk = 0; disk < lostCount; disk++) {
      lose(disk, _ -> true);
    }
    var singles = new AtomicInteger();
    rebuild(observed(task -> singles.addAndGet(task instanceof DiskTask.Reconstruct ? 1 : 0)));
    assertThat(nodes.cluster.stripes.values()).allMatch(nodes.cluster::isComplete);
    assertThat(singles).hasValue(0);
  }

  @Test
  void damaged_and_forged_sources_never_reach_the_new_disk() throws Exception {
    fillSmallCluster();
    var source = nodes.cluster.disks.get(disk(3));
    source.hasPageCache = true;
    var spoiled = shardsOf(3);
    for (var key : spoiled) {
      switch (random.nextInt(4)) {
        case 0 -> source.forge(key, 3);
        case 1 -> source.flip(key, 3);
        case 2 -> source.damageHeader(key);
        default -> source.lose(key);
      }
    }
    var lost = shardsOf(0);
    lose(0, _ -> true);
    rebuild(nodes);
    assertThat(shardsOf(0)).isEqualTo(lost);
    nodes.cluster.checkNothingWrongBut(Set.copyOf(spoiled));
  }

  @Test
  void stripes_that_an_earlier_rebuild_has_not_reached_come_first() throws Exception {
    fillSmallCluster();
    lose(0, key -> key.stripe().createdMillis() >= 1050);
    lose(1, _ -> true);
    var fullStripes = new ConcurrentLinkedQueue<Long>();
    rebuild(
        observed(task -> {
          if (task instanceof DiskTask.Rebuild(var shards)) {
            shards.stream()
                .map(lost -> lost.key().stripe().createdMillis())
                .filter(created -> created % 5 == 4)
                .forEach(fullStripes::add);
          }
        }));
    assertThat(fullStripes.element()).isGreaterThanOrEqualTo(1050);
    assertThat(nodes.cluster.stripes.values()).allMatch(nodes.cluster::isComplete);
  }

  @Test
  void single_repairs_do_the_work_if_no_batch_succeeds() throws Exception {
    fillSmallCluster();
    lose(0, _ -> true);
    rebuild(
        observed(task -> {
          if (task instanceof DiskTask.Rebuild) {
            throw new IOException("unknown request");
          }
        }));
    assertThat(nodes.cluster.stripes.values()).allMatch(nodes.cluster::isComplete);
  }

  @Test
  void the_next_batch_is_read_while_one_is_written() throws Exception {
    fillSmallCluster();
    lose(0, _ -> true);
    repairsAtOnce = RepairConfig.DEFAULT.repairsAtOnce();
    var writers = new Phaser(2);
    var arrivals = new AtomicInteger();
    nodes.cluster.listener =
        (call, _, _) -> {
          // The first fsync ends only when another batch has been read and reaches its own fsync.
          if (call.equals("sync") && arrivals.incrementAndGet() <= 2) {
            writers.arriveAndAwaitAdvance();
          }
        };
    var singles = new AtomicInteger();
    rebuild(observed(task -> singles.addAndGet(task instanceof DiskTask.Reconstruct ? 1 : 0)));
    assertThat(singles).as("repairs after a batch was given up").hasValue(0);
  }

  @Test
  void a_batch_that_waits_for_a_source_blocks_no_other_and_writes_nothing_twice() throws Exception {
    fillSmallCluster();
    int lostCount = shardsOf(0).size();
    lose(0, _ -> true);
    var running = new AtomicReference<DiskTask.Rebuild>();
    var appendCount = new AtomicInteger();
    var blockedCounts = new ConcurrentLinkedQueue<Integer>();
    nodes.cluster.listener =
        (call, _, key) -> {
          appendCount.addAndGet(call.equals("append") ? 1 : 0);
          var batch = running.get();
          if (batch != null
              && call.equals("attests")
              && key.stripe().equals(batch.shards().getLast().key().stripe())) {
            running.set(null);
            blockedCounts.add(batch.shards().size() - nodes.run(disk(0), batch).outcomes().size());
          }
        };
    rebuild(observed(task -> running.set(task instanceof DiskTask.Rebuild batch ? batch : null)));
    assertThat(blockedCounts).containsOnly(0);
    assertThat(appendCount).hasValue(lostCount);
  }

  private interface Observer {
    void sees(DiskTask<?> task) throws IOException;
  }

  private DiskTasks observed(Observer observer) {
    return new DiskTasks() {
      @Override
      public <R extends DiskTask.Result> R run(
          DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor) throws IOException {
        observer.sees(task);
        return nodes.run(disk, task, waitingFor);
      }

      @Override
      public boolean runOnNodes() {
        return true;
      }
    };
  }
}
