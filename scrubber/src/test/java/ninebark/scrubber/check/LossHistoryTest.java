package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.rebalance.RebalanceConfig;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.Steps;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.Test;

/**
 * Random histories of disks and AZs that go offline, return, fail, are drained or wiped, with
 * writes and deletions between. No acknowledged stripe is ever lost, and in the end every disk
 * holds the shards that are assigned to it and no others.
 */
class LossHistoryTest {
  private static final int SEEDS = Integer.getInteger("ninebark.seeds", 12);

  private static final class History {
    final SimulatedStore store;
    final CurrentClusterMap map;
    final DiskFailover watch;
    final Rebalancer rebalancer;

    History(long seed) throws IOException {
      store = new SimulatedStore(seed);
      map = new CurrentClusterMap(store.index, store.cluster.map);
      watch =
          new DiskFailover(
              map,
              store.cluster::disk,
              _ -> Optional.empty(),
              _ -> false,
              () -> true,
              _ -> {},
              () -> {},
              new Maintenance(store.index, Instant::now),
              RepairConfig.DEFAULT,
              Duration.ZERO);
      rebalancer =
          new Rebalancer(
              map,
              id -> store.cluster.disk(id).filter(disk -> disk.state() != DiskState.OFFLINE),
              new TaskRunner(
                  id -> store.cluster.disk(id).filter(disk -> disk.state() != DiskState.OFFLINE)),
              () -> false,
              store.losses::add,
              () -> true,
              () -> store.now,
              new RebalanceConfig(
                  3, 100, new RebalanceConfig.Internal(Duration.ZERO, Duration.ofSeconds(1))),
              new SimpleMeterRegistry());
    }

    private MemoryDisk disk() {
      var disks = List.copyOf(store.cluster.disks.values());
      return disks.get(store.random.nextInt(disks.size()));
    }

    private String key() {
      return "key-" + store.random.nextInt(8);
    }

    void step() throws IOException, InterruptedException {
      var some = disk();
      switch (store.random.nextInt(22)) {
        case 0, 1, 2, 3 -> put();
        case 4 -> store.delete(key());
        case 5 -> some.state = DiskState.OFFLINE;
        case 6 -> azGoesOffline(store.cluster.map.location(some.id()).orElseThrow().az());
        case 7, 8 -> allReturn();
        case 9 -> wipe(some);
        case 10 -> {
          if (some.state() == DiskState.OFFLINE) {
            change(now -> FailedDisks.markFailed(now, List.of(some.id())));
          }
        }
        case 11 -> change(now -> Relocation.drain(now, List.of(some.id())));
        case 12 -> change(now -> Relocation.cancelDrain(now, List.of(some.id())));
        case 13 -> change(now -> Relocation.setBalancing(now, true));
        case 14 -> store.collectGarbage(1 + store.random.nextInt(5));
        case 15 -> store.raiseGcWatermark(Duration.ofMillis(store.random.nextInt(60)));
        case 16, 17 -> repair();
        case 18 -> checkSomePages();
        case 19 -> Steps.round(rebalancer);
        default -> Steps.look(watch);
      }
      store.cluster.map = map.get();
    }

    private void change(Function<ClusterMap, Relocation.Result> plan) throws IOException {
      map.change(plan);
    }

    private void checkSomePages() throws IOException, InterruptedException {
      for (int i = store.random.nextInt(12); i > 0; i--) {
        store.checker.step();
      }
    }

    private void azGoesOffline(String az) {
      for (var place : store.cluster.map.disks()) {
        if (place.az().equals(az)) {
          store.cluster.disks.get(place.disk()).state = DiskState.OFFLINE;
        }
      }
    }

    private void allReturn() {
      store.cluster.disks.values().forEach(disk -> disk.state = DiskState.UP);
    }

    /** Acknowledges a stripe with at least one shard of redundancy, as the stripe store does. */
    private void put() {
      var stripe = store.write();
      var missing = ShardSet.EMPTY;
      for (int shard : stripe.shards().keySet()) {
        var key = stripe.key().shard(shard);
        var home = store.cluster.assignedDisk(key);
        if (home.state() == DiskState.OFFLINE && home.holds(key)) {
          home.lose(key);
          missing = missing.with(shard);
        }
      }
      if (missing.size() < SimulatedStore.SCHEME.m() && store.put(key(), List.of(stripe))) {
        report(stripe, missing);
      }
    }

    private void report(Stripe stripe, ShardSet missing) {
      if (!missing.isEmpty()) {
        store.losses.add(new StripeLoss(stripe.key(), missing, ShardSet.EMPTY, store.now));
      }
    }

    /** Wipes a disk unless a stripe would become unreadable. */
    private void wipe(MemoryDisk disk) throws IOException {
      for (var stripe : store.referenced()) {
        if (!isKept(stripe, disk)) {
          return;
        }
      }
      disk.wipe();
    }

    /** Returns true if enough shards are left on disks other than {@code without}. */
    private boolean isKept(Stripe stripe, MemoryDisk without) {
      int implied = SimulatedStore.SCHEME.n() - stripe.shards().size();
      long left =
          stripe.shards().entrySet().stream()
              .filter(shard ->
                  store.cluster.disks.values().stream()
                      .filter(disk -> disk != without)
                      .flatMap(disk -> disk.content(stripe.key().shard(shard.getKey())).stream())
                      .anyMatch(bytes -> Arrays.equals(bytes, shard.getValue())))
              .count();
      return left + implied >= SimulatedStore.SCHEME.k();
    }

    /** Repairs from k other shards, on the assigned disk. */
    private void repair() {
      for (var loss : List.copyOf(store.losses)) {
        var stripe = store.cluster.stripes.get(loss.stripe());
        if (!isReadable(stripe)) {
          continue;
        }
        boolean done = true;
        for (int shard : loss.shards().stream().toArray()) {
          var key = stripe.key().shard(shard);
          var home = store.cluster.assignedDisk(key);
          if (home.state() == DiskState.UP) {
            home.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
          } else {
            done = false;
          }
        }
        if (done) {
          store.losses.remove(loss);
        }
      }
    }

    /** Returns true if a reader finds enough shards on the disks of the cluster map. */
    private boolean isReadable(Stripe stripe) {
      var group = store.cluster.group(stripe.key().group());
      int implied = SimulatedStore.SCHEME.n() - stripe.shards().size();
      long found =
          stripe.shards().keySet().stream()
              .filter(shard ->
                  group.disksOf(shard).stream()
                      .map(store.cluster.disks::get)
                      .filter(disk -> disk.state() != DiskState.OFFLINE)
                      .anyMatch(disk -> disk.content(stripe.key().shard(shard)).isPresent()))
              .count();
      return found + implied >= SimulatedStore.SCHEME.k();
    }

    void checkNothingLost() throws IOException {
      for (var stripe : store.referenced()) {
        assertThat(isKept(stripe, new MemoryDisk(null, null))).as("%s", stripe.key()).isTrue();
      }
    }

    void quiesce() throws IOException, InterruptedException {
      allReturn();
      store.eraseUnreferenced();
      for (int i = 0; i < 300 && !isIdle(); i++) {
        Steps.look(watch);
        Steps.round(rebalancer);
        store.cluster.map = map.get();
        repair();
        checkNothingLost();
      }
      assertThat(isIdle()).as("all moves end: %s", rebalancer.status()).isTrue();
      for (int i = 0; i < 4; i++) {
        store.checker.finishPass();
        repair();
      }
    }

    private boolean isIdle() {
      return map.get().shardMoves().isEmpty()
          && map.get().failed().isEmpty()
          && Relocation.next(map.get(), _ -> true, 1).isEmpty();
    }
  }

  @Test
  void after_any_history_nothing_is_lost_and_every_shard_is_on_its_assigned_disk()
      throws Exception {
    SimulatedStore.eachSeed(SEEDS, LossHistoryTest::run);
  }

  private static void run(long seed) throws IOException, InterruptedException {
    var history = new History(seed);
    for (int step = 0; step < 200; step++) {
      history.step();
      history.checkNothingLost();
    }
    history.quiesce();
    history.store.checkAllIsReferencedAndComplete();
    for (var disk : history.map.get().draining()) {
      assertThat(history.map.get().groups()).noneMatch(group -> group.uses(disk));
    }
  }
}
