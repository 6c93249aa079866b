package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.placement.FailedDisks;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A seeded single-threaded simulation of a cluster with damage, failed disks, failing calls and
 * kills.
 */
@Tag("gate")
class RepairSimulationTest {
  private static final Scheme SCHEME = Scheme.rs(4, 3);
  private static final int SEEDS = Integer.getInteger("ninebark.seeds", Soak.choose(50, 150));

  private static final List<DiskState> TROUBLES =
      List.of(DiskState.FULL, DiskState.SUSPECT, DiskState.OFFLINE);

  /** The kill of the process. */
  private static final class Killed extends Error {
    private static final long serialVersionUID = 1;
  }

  private static final class World implements RepairSchedule.Cluster {
    final Random random;
    final MemoryCluster cluster;
    final RepairConfig config;
    final StripeRepair repair;
    final Set<ShardKey> forged = new HashSet<>();
    RepairSchedule schedule;
    Moment now = new Moment(Instant.parse("2026-11-21T00:00:00Z"), 0);
    boolean busy = true;
    double failures;
    double kills;

    World(long seed) {
      random = new Random(seed);
      cluster = new MemoryCluster(SCHEME, 9 + random.nextInt(6), 4, random);
      var d = RepairConfig.DEFAULT;
      config =
          new RepairConfig(
              d.grace(),
              d.networkFaultPercent(),
              1 + random.nextInt(4),
              d.busySharePercent(),
              new RepairConfig.Internal(20 + random.nextInt(100), 1 + random.nextInt(3)));
      repair =
          new StripeRepair(
              () -> cluster.map,
              cluster::disk,
              cluster.tasks,
              _ -> StripeReferenceState.REFERENCED,
              ParallelTasks.ALONE);
      for (int i = 0; i < 40; i++) {
        int stored = 1 + random.nextInt(SCHEME.k());
        cluster.write(random.nextInt(4), 1000 + i, stored, 64 * (1 + random.nextInt(4)), random);
      }
      cluster.listener =
          (query, disk, key) -> {
            double dice = random.nextDouble();
            if (dice < kills) {
              throw new Killed();
            }
            if (dice < kills + failures) {
              throw new IOException(disk + " failed at " + query + " of " + key);
            }
          };
      cluster.checkWrites();
      schedule = new RepairSchedule(config);
    }

    @Override
    public Optional<PlacementGroup> group(GroupId id) {
      return Optional.of(cluster.group(id));
    }

    @Override
    public long epoch() {
      return cluster.map.epoch();
    }

    @Override
    public boolean mayReturnTogether(Set<DiskId> offline) {
      return FailedDisks.mayReturnTogether(cluster.map, offline, config.networkFaultPercent());
    }

    @Override
    public boolean clientsAreBusy() {
      return busy;
    }

    @Override
    public Map<DiskId, DiskState> states() {
      return cluster.states();
    }

    void step() throws IOException, InterruptedException {
      switch (random.nextInt(10)) {
        case 0, 1, 2 -> damage();
        case 3 -> moveDisk();
        case 4 -> wipeDisk();
        case 5, 6, 7 -> repairs();
        case 8 -> now = now.plus(Duration.ofMinutes(random.nextInt(20)));
        default -> {
          busy = random.nextBoolean();
          if (random.nextInt(4) == 0) {
            restart();
          }
        }
      }
      cluster.checkNothingWrongBut(forged);
    }

    private void damage() {
      var stripe = anyStripe();
      var right = new ArrayList<>(cluster.intactShards(stripe));
      right.removeIf(
          shard -> cluster.assignedDisk(stripe.key().shard(shard)).state() == DiskState.OFFLINE);
      var implied = SCHEME.n() - stripe.shards().size();
      int shard = right.isEmpty() ? 0 : right.get(random.nextInt(right.size()));
      var key = stripe.key().shard(shard);
      var disk = cluster.assignedDisk(key);
      // One more than k, so that a forged shard can be distinguished from the others.
      int needed = isForged(stripe) ? SCHEME.k() + 2 : SCHEME.k() + 1;
      if (right.size() + implied < needed || disk.state() != DiskState.UP) {
        return;
      }
      switch (random.nextInt(4)) {
        case 0 -> disk.lose(key);
        case 1 -> disk.flip(key, random.nextInt(stripe.shape().shardBytes()));
        case 2 -> disk.damageHeader(key);
        default -> {
          if (cluster.isComplete(stripe)) {
            disk.forge(key, random.nextInt(stripe.shape().shardBytes()));
            forged.add(key);
          }
        }
      }
      if (random.nextBoolean()) {
        report(key);
      }
    }

    private boolean isForged(Stripe stripe) {
      return forged.stream().anyMatch(key -> StripeKey.of(key).equals(stripe.key()));
    }

    private Stripe anyStripe() {
      return List.copyOf(cluster.stripes.values()).get(random.nextInt(cluster.stripes.size()));
    }

    void report(ShardKey key) {
      var loss = StripeLoss.of(key, now.wall());
      if (forged.contains(key)) {
        loss = new StripeLoss(loss.stripe(), ShardSet.EMPTY, loss.unreadable(), now.wall());
      }
      schedule.report(loss, this);
    }

    private void moveDisk() {
      var disk = List.copyOf(cluster.disks.values()).get(random.nextInt(cluster.disks.size()));
      for (var key : forged) {
        // With only k shards no one can be found wrong.
        var stripe = cluster.stripes.get(StripeKey.of(key));
        var group = cluster.group(key.group());
        long reachable =
            cluster.intactShards(stripe).stream()
                .map(shard -> group.disks().get(shard))
                .filter(assigned -> !assigned.equals(disk.id()))
                .filter(assigned -> cluster.disks.get(assigned).state != DiskState.OFFLINE)
                .count();
        if (reachable + SCHEME.n() - stripe.shards().size() <= SCHEME.k()) {
          return;
        }
      }
      disk.state =
          disk.state == DiskState.UP ? TROUBLES.get(random.nextInt(TROUBLES.size())) : DiskState.UP;
    }

    private void wipeDisk() {
      var disk = List.copyOf(cluster.disks.values()).get(random.nextInt(cluster.disks.size()));
      for (var stripe : cluster.stripes.values()) {
        int right = cluster.intactShards(stripe).size();
        boolean there = cluster.group(stripe.key().group()).disks().contains(disk.id());
        int implied = SCHEME.n() - stripe.shards().size();
        if (there && (isForged(stripe) || right + implied <= SCHEME.k())) {
          return;
        }
      }
      disk.wipe();
    }

    void repairs() throws InterruptedException {
      if (random.nextInt(5) == 0) {
        schedule.giveUpStuck(this, now);
      }
      var plans = schedule.begin(this, now);
      for (int i = 1; i < plans.size(); i++) {
        assertThat(plans.get(i).remainingRedundancy())
            .isGreaterThanOrEqualTo(plans.get(i - 1).remainingRedundancy());
      }
      for (var plan : plans) {
        try {
          var outcome = repair.run(plan);
          now = now.plus(Duration.ofMillis(1 + random.nextInt(50)));
          schedule.ended(plan, outcome, this, now);
        } catch (Killed _) {
          restart();
          return;
        }
        forged.removeIf(key ->
            cluster.intactShards(cluster.stripes.get(StripeKey.of(key))).contains(key.shard()));
      }
    }

    /** The verification of their groups finds the unfinished repairs again. */
    private void restart() {
      var unfinished = schedule.losses();
      schedule = new RepairSchedule(config);
      unfinished.forEach(loss -> schedule.report(loss, this));
    }

    /** Reports what the consistency check and scrubbing would find. */
    void reportEverything() {
      for (var stripe : cluster.stripes.values()) {
        var right = cluster.intactShards(stripe);
        for (int shard : stripe.shards().keySet()) {
          if (!right.contains(shard)) {
            report(stripe.key().shard(shard));
          }
        }
      }
    }
  }

  @Test
  void after_any_faults_within_the_redundancy_all_is_repaired_and_no_wrong_byte_is_written()
      throws Exception {
    long first = Seeds.choose(20261121L);
    for (long seed = first; seed < first + SEEDS; seed++) {
      try {
        run(seed);
      } catch (Throwable failure) {
        System.out.println("replay with -Dninebark.seed=" + seed + " -Dninebark.seeds=1");
        throw failure;
      }
    }
  }

  private static void run(long seed) throws Exception {
    var world = new World(seed);
    world.failures = world.random.nextInt(3) * 0.02;
    world.kills = world.random.nextInt(3) * 0.005;
    for (int step = 0; step < 300; step++) {
      world.step();
    }
    world.failures = 0;
    world.kills = 0;
    world.cluster.disks.values().forEach(disk -> disk.state = DiskState.UP);
    List<Stripe> notWhole = new ArrayList<>();
    for (int round = 0; round < 200; round++) {
      world.reportEverything();
      for (int i = 0; i < 20; i++) {
        world.now = world.now.plus(Duration.ofMinutes(1));
        world.repairs();
      }
      notWhole.clear();
      for (var stripe : world.cluster.stripes.values()) {
        if (!world.cluster.isComplete(stripe)) {
          notWhole.add(stripe);
        }
      }
      if (notWhole.isEmpty() && world.schedule.openCount() == 0) {
        break;
      }
    }
    assertThat(notWhole).describedAs("seed " + seed).isEmpty();
    assertThat(world.schedule.openCount()).describedAs("seed " + seed).isZero();
  }
}
