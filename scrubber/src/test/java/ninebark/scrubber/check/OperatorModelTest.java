package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.ETag;
import ninebark.metadata.Maintenance;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.MemoryDisk;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.failover.DiskFailover;
import ninebark.scrubber.rebalance.RebalanceConfig;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.Steps;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.StripeReferenceState;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.placement.WriteSafety;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An operator who destroys a disk whenever the store says that one more may fail never loses an
 * acknowledged stripe. That holds for any history of degraded writes, uploads in progress, outages,
 * restarts of gateways and changes of the background leader.
 *
 * <p>The index, the cluster map and everything that decides about redundancy are real. Disks are in
 * memory, and time passes in steps.
 */
@Tag("gate")
class OperatorModelTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);
  private static final int DISKS = 12;
  private static final int GROUPS = 6;
  private static final int STEPS = 250;
  private static final int HISTORIES = 15;

  @Test
  void no_acknowledged_stripe_is_lost_while_the_store_says_that_a_disk_may_be() throws Exception {
    var only = Optional.ofNullable(Long.getLong("ninebark.seed"));
    long first = Seeds.choose(1);
    int destroyed = 0;
    for (long seed = first; seed < first + (only.isPresent() ? 1 : HISTORIES); seed++) {
      // With as many disks as shards, each group uses all disks, and handoff disks are among them.
      var store = new World(seed, seed % 3 == 0 ? SCHEME.n() : DISKS);
      try {
        store.run();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError(
            "replay with ./ninebark test OperatorModelTest -Dninebark.seed="
                + seed
                + "\n"
                + store.eventLog(),
            failure);
      }
      destroyed += store.destroyedCount;
    }
    // A store that never permits anything would also keep everything.
    assertThat(destroyed).isGreaterThan(only.isPresent() ? 0 : 3 * HISTORIES);
  }

  @Test
  void after_the_loss_of_a_handoff_disk_only_its_own_shards_stay_missing() throws Exception {
    var store = new World(1, SCHEME.n());
    store.repairConfig = RepairConfig.DEFAULT.withGrace(Duration.ofDays(1));
    store.restart(0);
    var gateway = store.gateways.getFirst();
    var slow = store.cluster.disks.values().iterator().next();
    slow.state = DiskState.SUSPECT;
    for (int i = 0; i < 10; i++) {
      Steps.look(gateway.watch);
    }
    var handoff =
        gateway.map.get().groups().getFirst().handoffDisks().values().stream()
            .findFirst()
            .map(store.cluster.disks::get)
            .orElseThrow();
    for (int i = 0; i < 100; i++) {
      store.now = store.now.plusMillis(100);
      store.write(gateway);
    }
    slow.state = DiskState.UP;
    handoff.state = DiskState.OFFLINE;
    assertThat(gateway.remainingRedundancy(store))
        .describedAs("stripes of that time have two shards on the lost disk")
        .isZero();
    for (int i = 0; i < 100 && gateway.remainingRedundancy(store) < 1; i++) {
      store.nanos += Duration.ofSeconds(5).toNanos();
      store.work();
      store.check();
    }
    assertThat(gateway.remainingRedundancy(store)).isEqualTo(1);
    for (var stripe : store.acknowledged.values()) {
      var group = World.group(gateway, stripe);
      assertThat(store.readable(group, stripe)).isGreaterThanOrEqualTo(stripe.shards().size() - 1);
    }
  }

  /** A process that writes, reads, repairs and reports its status. */
  private static final class Gateway {
    final String name;
    final CurrentClusterMap map;
    final List<StripeLoss> losses;
    final Set<StripeKey> damaged = new HashSet<>();
    final DiskFailover watch;
    final MissingShardReports missingShards;
    final RedundancyVerifier verifier;
    final Rebalancer rebalancer;

    Gateway(World store, String name) throws IOException {
      this.name = name;
      losses = new ArrayList<>();
      map =
          new CurrentClusterMap(
              store.index, store.index.query(new Query.ReadClusterMap()).orElseThrow());
      watch =
          new DiskFailover(
              map,
              store::disk,
              _ -> Optional.empty(),
              _ -> false,
              () -> store.leads(this),
              _ -> {},
              () -> {},
              new Maintenance(store.index, Instant::now),
              store.repairConfig,
              Duration.ofNanos(1));
      var damage =
          new PendingDamage(
              store.index,
              () -> losses.stream().filter(loss -> damaged.contains(loss.stripe())).toList());
      missingShards =
          new MissingShardReports(
              map, () -> losses, damage, store::referenceState, () -> store.nanos);
      verifier =
          new RedundancyVerifier(
              map,
              store::disk,
              store::referenceState,
              new ReportedLosses(
                  loss -> {
                    losses.add(loss);
                    store.repair(this);
                    // The verification would wait for a repair that is impossible now.
                    store.isStuck |=
                        losses.stream().anyMatch(left -> left.stripe().equals(loss.stripe()));
                  },
                  () -> false,
                  losses),
              damage,
              () -> store.leads(this),
              () -> store.now,
              () -> store.nanos);
      rebalancer =
          new Rebalancer(
              map,
              store::disk,
              new TaskRunner(store::disk),
              () -> false,
              losses::add,
              () -> store.leads(this),
              () -> store.now,
              new RebalanceConfig(
                  4, 100, new RebalanceConfig.Internal(Duration.ZERO, Duration.ofMillis(1))),
              new SimpleMeterRegistry());
    }

    /** Computes the remaining redundancy as {@code ninebark status} does. */
    int remainingRedundancy(World store) {
      int least = SCHEME.m();
      var now = map.get();
      for (var group : now.groups()) {
        var missing = group.missing();
        for (var loss : losses) {
          if (loss.stripe().group().equals(group.id())) {
            missing = missing.withGap(loss.shards());
          }
        }
        least =
            Math.min(
                least,
                ShardVerification.remainingRedundancy(
                    group.withMissing(missing),
                    id -> store.disk(id).filter(now::isIntact).isEmpty()));
      }
      return least;
    }
  }

  private static final class World {
    final Random random;
    final MemoryCluster cluster;
    final MemoryIndex index;
    RepairConfig repairConfig;
    final BucketId bucket;
    final List<String> events = new ArrayList<>();
    final Map<String, Stripe> acknowledged = new HashMap<>();

    /** Durable stripes whose upload has not ended. */
    final List<Stripe> inProgress = new ArrayList<>();

    final Set<DiskId> dead = new LinkedHashSet<>();
    final List<Gateway> gateways = new ArrayList<>();
    Instant now = Instant.parse("2026-12-20T00:00:00Z");
    long nanos;
    int leader;
    int keys;
    int destroyedCount;
    boolean isStuck;

    World(long seed, int diskCount) throws IOException {
      random = new Random(seed);
      cluster = new MemoryCluster(SCHEME, diskCount, GROUPS, random);
      index = new MemoryIndex(() -> now);
      index.submit(new Command.PublishClusterMap(cluster.map));
      bucket =
          switch (index.submit(
              new Command.CreateBucket(
                  new BucketName("bucket"), new AccountId("o"), "us-east-1"))) {
            case Reply.CreateBucket.Created(var created) -> created.id();
            case Reply.CreateBucket.AlreadyExists _, Reply.CreateBucket.TooManyBuckets _ ->
                throw new AssertionError("the index is empty");
          };
      // Offline disks count as failed at once, or never.
      repairConfig =
          RepairConfig.DEFAULT.withGrace(random.nextBoolean() ? Duration.ZERO : Duration.ofDays(1));
      gateways.add(new Gateway(this, "gateway-1"));
      gateways.add(new Gateway(this, "gateway-2"));
    }

    Optional<ShardDisk> disk(DiskId id) {
      return cluster.disk(id).filter(disk -> disk.state() != DiskState.OFFLINE);
    }

    boolean leads(Gateway gateway) {
      return gateways.indexOf(gateway) == leader && !isStuck;
    }

    StripeReferenceState referenceState(StripeKey stripe) {
      return index.query(new Query.FindKnownStripes(List.of(stripe.stripe()))).isEmpty()
          ? StripeReferenceState.UNDECIDED
          : StripeReferenceState.REFERENCED;
    }

    String eventLog() {
      return String.join("\n", events);
    }

    private void note(String event) {
      events.add(events.size() + ": " + event);
    }

    private MemoryDisk any() {
      return List.copyOf(cluster.disks.values()).get(random.nextInt(cluster.disks.size()));
    }

    private Gateway anyGateway() {
      return gateways.get(random.nextInt(gateways.size()));
    }

    void run() throws IOException, InterruptedException {
      for (int step = 0; step < STEPS; step++) {
        now = now.plusMillis(100);
        nanos += Duration.ofMillis(random.nextInt(3_000)).toNanos();
        switch (random.nextInt(16)) {
          case 0, 1, 2, 3, 4 -> write(anyGateway());
          case 5 -> finishUpload();
          case 6 -> goOffline();
          case 7, 8 -> comeBack();
          case 9, 10, 11 -> destroyIfPermitted(anyGateway());
          case 12 -> restart(random.nextInt(gateways.size()));
          case 13 -> leader = random.nextInt(gateways.size());
          case 14 -> readDamaged(anyGateway());
          default -> giveUpDead(anyGateway());
        }
        work();
        check();
      }
    }

    /** Runs some of the background work of each gateway. */
    private void work() throws IOException, InterruptedException {
      for (var gateway : gateways) {
        gateway.map.refresh();
        cluster.map = gateway.map.get();
        gateway.missingShards.renew();
        if (random.nextInt(4) > 0) {
          Steps.look(gateway.watch);
        }
        cluster.map = gateway.map.get();
        if (random.nextInt(3) > 0) {
          repair(gateway);
        }
        if (leads(gateway) && random.nextInt(3) > 0) {
          Steps.round(gateway.rebalancer);
          gateway.verifier.verifyOnce();
          isStuck = false;
        }
      }
    }

    private void write(Gateway gateway) throws IOException {
      var map = gateway.map.refresh();
      cluster.map = map;
      var group = map.groups().get(random.nextInt(GROUPS));
      int stored = 1 + random.nextInt(SCHEME.k());
      var missing = ShardSet.EMPTY;
      var holders = new ArrayList<Optional<DiskId>>();
      for (int shard = 0; shard < SCHEME.n(); shard++) {
        if (shard < stored || shard >= SCHEME.k()) {
          holders.add(HandoffDisks.writeTarget(group, shard, this::takesWrites));
          missing = holders.getLast().isEmpty() ? missing.with(shard) : missing;
        }
      }
      if (!new WriteSafety(map, group).isSafe(holders)) {
        return;
      }
      var lost = missing;
      var stripe = cluster.write(group.id().value(), now.toEpochMilli(), stored, 64, random);
      lost.stream()
          .forEach(shard ->
              cluster.assignedDisk(stripe.key().shard(shard)).lose(stripe.key().shard(shard)));
      if (!lost.isEmpty()) {
        gateway.missingShards.report(group.id(), lost);
        gateway.losses.add(new StripeLoss(stripe.key(), lost, ShardSet.EMPTY, now));
      }
      note(gateway.name + " wrote " + stripe.key() + " without " + lost);
      inProgress.add(stripe);
      if (random.nextInt(4) > 0) {
        finishUpload();
      }
    }

    private boolean takesWrites(DiskId id) {
      return cluster.disks.get(id).state() == DiskState.UP;
    }

    private void finishUpload() {
      if (inProgress.isEmpty()) {
        return;
      }
      var stripe = inProgress.remove(random.nextInt(inProgress.size()));
      var key = "k" + keys++;
      var object =
          new NewObject(
              new ETag("e"),
              1,
              "STANDARD",
              new AccountId("o"),
              List.of(),
              List.of(),
              new Content.Striped(List.of(stripe.shape().extent())));
      index.submit(new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE));
      acknowledged.put(key, stripe);
    }

    private void goOffline() {
      var disk = any();
      if (disk.state == DiskState.UP) {
        note(disk.id() + " is away");
        disk.state = DiskState.OFFLINE;
      }
    }

    private void comeBack() {
      for (var disk : cluster.disks.values()) {
        if (disk.state == DiskState.OFFLINE && !dead.contains(disk.id()) && random.nextBoolean()) {
          note(disk.id() + " is back");
          disk.state = DiskState.UP;
        }
      }
    }

    /** The operator asks any gateway. */
    private void destroyIfPermitted(Gateway asked) {
      if (asked.remainingRedundancy(this) < 1) {
        return;
      }
      var disk = any();
      if (dead.contains(disk.id())) {
        return;
      }
      destroyedCount++;
      disk.wipe();
      if (random.nextInt(3) == 0 && dead.isEmpty()) {
        note(disk.id() + " is dead, " + asked.name + " permitted it");
        disk.state = DiskState.OFFLINE;
        dead.add(disk.id());
      } else {
        note(disk.id() + " is replaced by an empty one, " + asked.name + " permitted it");
        disk.state = DiskState.UP;
      }
    }

    /** Marks a dead disk as failed, and much later replaces it by an empty one. */
    private void giveUpDead(Gateway gateway) throws IOException {
      for (var id : List.copyOf(dead)) {
        if (!gateway.map.get().failed().contains(id)) {
          note(id + " is said to be lost");
          gateway.map.change(now -> FailedDisks.markFailed(now, List.of(id)));
        } else if (random.nextInt(3) == 0) {
          note(id + " is replaced at last");
          cluster.disks.get(id).wipe();
          cluster.disks.get(id).state = DiskState.UP;
          dead.remove(id);
        }
      }
    }

    private void restart(int which) throws IOException {
      var before = gateways.get(which);
      note(before.name + " starts again");
      gateways.set(which, new Gateway(this, before.name));
    }

    /** A reader finds a damaged shard and reports it at once. */
    private void readDamaged(Gateway gateway) throws IOException {
      if (acknowledged.isEmpty() || gateway.remainingRedundancy(this) < 1) {
        return;
      }
      var stripe = List.copyOf(acknowledged.values()).get(random.nextInt(acknowledged.size()));
      int shard = List.copyOf(stripe.shards().keySet()).get(random.nextInt(stripe.shards().size()));
      var key = stripe.key().shard(shard);
      var home = cluster.assignedDisk(key);
      if (home.state == DiskState.UP && home.content(key).isPresent()) {
        note(gateway.name + " finds " + key + " damaged");
        home.flip(key, 0);
        gateway.damaged.add(StripeKey.of(key));
        gateway.losses.add(StripeLoss.of(key, now));
        gateway.missingShards.renew();
      }
    }

    /** Repairs the shards whose stripe is readable and whose disk takes writes. */
    void repair(Gateway gateway) {
      for (var loss : List.copyOf(gateway.losses)) {
        var stripe = cluster.stripes.get(loss.stripe());
        boolean done = true;
        for (int shard : loss.shards().stream().toArray()) {
          var group = group(gateway, stripe);
          var home = cluster.disks.get(group.disks().get(shard));
          if (stripe.shape().stores(shard) && !isHeld(group, stripe, shard)) {
            if (home.state == DiskState.UP && readable(group, stripe) >= storedData(stripe)) {
              home.put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
            } else {
              done = false;
            }
          }
        }
        if (done) {
          gateway.losses.remove(loss);
        }
      }
    }

    private static PlacementGroup group(Gateway gateway, Stripe stripe) {
      return gateway.map.get().groups().get(stripe.key().group().value());
    }

    private static int storedData(Stripe stripe) {
      return stripe.shards().size() - SCHEME.m();
    }

    private boolean isHeld(PlacementGroup group, Stripe stripe, int shard) {
      return group.disksOf(shard).stream()
          .map(cluster.disks::get)
          .filter(disk -> disk.state == DiskState.UP)
          .anyMatch(disk -> isRight(disk, stripe, shard));
    }

    private static boolean isRight(MemoryDisk disk, Stripe stripe, int shard) {
      return disk.content(stripe.key().shard(shard))
          .filter(bytes -> Arrays.equals(bytes, stripe.shards().get(shard)))
          .isPresent();
    }

    private long readable(PlacementGroup group, Stripe stripe) {
      return stripe.shards().keySet().stream()
          .filter(shard -> isHeld(group, stripe, shard))
          .count();
    }

    /** Checks that every stripe can be read once all disks are online. */
    private void check() throws IOException {
      var map = index.query(new Query.ReadClusterMap()).orElseThrow();
      var all = new ArrayList<>(acknowledged.values());
      all.addAll(inProgress);
      for (var stripe : all) {
        var group = map.groups().get(stripe.key().group().value());
        long left =
            stripe.shards().keySet().stream()
                .filter(shard ->
                    cluster.disks.values().stream().anyMatch(disk -> isRight(disk, stripe, shard)))
                .count();
        assertThat(left)
            .as("%s of %s has enough shards", stripe.key(), group)
            .isGreaterThanOrEqualTo(storedData(stripe));
      }
    }
  }
}
