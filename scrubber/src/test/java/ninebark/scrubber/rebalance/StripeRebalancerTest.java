package ninebark.scrubber.rebalance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.StripeBalancing;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** New disks get their share of existing stripes. */
@Tag("gate")
class StripeRebalancerTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);
  private static final AccountId OWNER = new AccountId("owner");
  private static final RebalanceConfig AT_ONCE =
      new RebalanceConfig(
          9, 100, new RebalanceConfig.Internal(Duration.ZERO, Duration.ofSeconds(1)));

  private final Random random = new Random(5);
  private final MemoryCluster cluster = new MemoryCluster(SCHEME, 12, 3, random);
  private final MemoryIndex index = new MemoryIndex(Instant::now);
  private final CurrentClusterMap map = new CurrentClusterMap(index, cluster.map);
  private final Map<ObjectKey, List<Stripe>> objects = new HashMap<>();
  private final List<StripeLoss> reported = new CopyOnWriteArrayList<>();
  private final Set<Class<?>> queries = ConcurrentHashMap.newKeySet();
  private final ForwardingIndex observed =
      new ForwardingIndex() {
        @Override
        public Index index() {
          return index;
        }

        @Override
        public <R> R query(Query<R> query) {
          queries.add(query.getClass());
          return index.query(query);
        }

        @Override
        public List<Index> partitions() {
          return List.of(this);
        }
      };
  private final StripeRebalancer stripeRebalancer =
      new StripeRebalancer(
          map,
          cluster::disk,
          new Nodes(),
          observed,
          new MemoryStripes(1),
          () -> false,
          reported::add,
          () -> true,
          Instant::now,
          AT_ONCE,
          new SimpleMeterRegistry());
  private BucketId bucket;

  /** True if the nodes of the disks run the tasks, and copies are therefore verified. */
  private boolean isCluster;

  /** The copies of a faulty node differ from their sources, but pass their checksums. */
  private Predicate<DiskId> isFaulty = _ -> false;

  private final class Nodes implements DiskTasks {
    private final TaskRunner runner = new TaskRunner(cluster::disk);

    @Override
    public boolean runOnNodes() {
      return isCluster;
    }

    @Override
    public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
        throws IOException {
      var result = runner.run(disk, task, waitingFor);
      if (task instanceof DiskTask.Copy copy && isFaulty.test(disk)) {
        cluster.disks.get(disk).forge(copy.key(), 3);
      }
      return result;
    }
  }

  @BeforeEach
  void fillThreeGroupsOfSixteen() throws Exception {
    index.submit(new Command.PublishClusterMap(cluster.map));
    var created = index.submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "x"));
    bucket = ((Reply.CreateBucket.Created) created).bucket().id();
    for (int i = 0; i < 300; i++) {
      put("object " + i, 1 + random.nextInt(3));
    }
    var groups = new ArrayList<>(cluster.map.groups());
    for (int i = 3; i < 16; i++) {
      var blobs = new ArrayList<>(cluster.disks.keySet());
      Collections.shuffle(blobs, random);
      groups.add(new PlacementGroup(new GroupId(i), SCHEME, blobs.subList(0, SCHEME.n())));
    }
    var grown = cluster.map.withGroups(groups);
    map.change(now ->
        new Relocation.Result.Planned(
            now.next(now.disks(), grown.groups(), now.draining(), true, now.failed())));
    var rebalancer =
        new Rebalancer(
            map,
            cluster::disk,
            new TaskRunner(cluster::disk),
            () -> false,
            reported::add,
            () -> true,
            Instant::now,
            AT_ONCE,
            new SimpleMeterRegistry());
    while (!Relocation.isComplete(map.get())) {
      rebalancer.moveOnce();
    }
    assertThat(map.get().balancing()).as("only the positions are balanced yet").isTrue();
  }

  private void put(String name, int stripeCount) {
    var stripes = new ArrayList<Stripe>();
    for (int i = 0; i < stripeCount; i++) {
      stripes.add(
          cluster.write(
              random.nextInt(3),
              System.currentTimeMillis() - 1000,
              1 + random.nextInt(4),
              512,
              random));
    }
    var object =
        new NewObject(
            new ETag("e"),
            1,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            new Content.Striped(stripes.stream().map(stripe -> stripe.shape().extent()).toList()));
    var key = new ObjectKey(name);
    index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    objects.put(key, stripes);
  }

  private List<Extent> extents(ObjectKey key) {
    var found = index.query(new Query.ReadObject(bucket, key)).hit().orElseThrow();
    return ((Content.Striped) found.content()).extents();
  }

  /** Checks that the assigned disks hold every shard of every object as it was written. */
  private void checkObjects() {
    objects.forEach((key, stripes) -> {
      var extents = extents(key);
      for (int i = 0; i < stripes.size(); i++) {
        var extent = extents.get(i);
        var group = map.get().groups().get(extent.group().value());
        stripes
            .get(i)
            .shards()
            .forEach((shard, bytes) ->
                assertThat(
                        cluster
                            .disks
                            .get(group.disks().get(shard))
                            .content(new ShardKey(group.id(), extent.stripe(), shard)))
                    .as("shard %s of %s of %s", shard, extent, key)
                    .hasValue(bytes));
      }
    });
  }

  /** Returns the use of the emptiest disk divided by that of the fullest. */
  private double evenness() {
    Map<DiskId, Long> held = new HashMap<>();
    cluster.disks.keySet().forEach(disk -> held.put(disk, 0L));
    for (var key : objects.keySet()) {
      for (var extent : extents(key)) {
        var disks = map.get().groups().get(extent.group().value()).disks();
        for (int position : StripeBalancing.positions(extent, SCHEME)) {
          held.merge(disks.get(position), (long) extent.shardBytes(), Long::sum);
        }
      }
    }
    return (double) Collections.min(held.values()) / Collections.max(held.values());
  }

  private void balanced() throws Exception {
    for (int turn = 0; map.get().balancing(); turn++) {
      assertThat(turn).as("rebalancing ends").isLessThan(20);
      stripeRebalancer.runOnce();
    }
  }

  @Test
  void balancing_goes_on_after_a_split_of_the_index() throws Exception {
    var behindAll = new KeyPosition(bucket, new ObjectKey("z"));
    index.submit(new Command.SplitPartition(behindAll, new UUID(1, 1), List.of()));
    stripeRebalancer.runOnce();

    index.submit(new Command.TrimPartition(100));
    balanced();

    assertThat(stripeRebalancer.movedStripes()).isPositive();
  }

  @Test
  void no_reference_is_listed_and_a_new_map_loses_no_work() throws Exception {
    var appends = new AtomicInteger();
    cluster.listener =
        (query, _, _) -> {
          if (query.equals("append") && appends.incrementAndGet() == 500) {
            addGroup();
          }
        };
    disks_are_balanced_and_every_object_is_unchanged();
    assertThat(map.get().groups()).hasSize(17);
    assertThat(queries)
        .contains(Query.ListStripes.class)
        .doesNotContain(Query.ListReferences.class, Query.ListPacks.class);
    assertThat(stripeRebalancer.movedStripes()).isLessThan(cluster.stripes.size());
  }

  private void addGroup() {
    var groups = new ArrayList<>(map.get().groups());
    groups.add(new PlacementGroup(new GroupId(16), SCHEME, groups.getLast().disks()));
    try {
      map.change(now ->
          new Relocation.Result.Planned(
              now.next(now.disks(), groups, now.draining(), true, now.failed())));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Test
  void disks_are_balanced_and_every_object_is_unchanged() throws Exception {
    double before = evenness();
    balanced();
    checkObjects();
    assertThat(evenness()).as("was %s", before).isGreaterThan(0.9).isGreaterThan(before);
    assertThat(reported).isEmpty();
    assertThat(index.query(new Query.CountGarbage()).objects())
        .isEqualTo(stripeRebalancer.movedStripes());
  }

  @Test
  void an_outage_during_rebalancing_only_delays_it() throws Exception {
    var offline = cluster.disks.values().iterator().next();
    cluster.listener =
        (query, disk, _) -> {
          if (query.equals("append") && disk.equals(offline.id()) && random.nextInt(9) == 0) {
            offline.state = DiskState.OFFLINE;
          }
        };
    assertThatThrownBy(this::balanced).isInstanceOf(IOException.class);
    cluster.listener = (_, _, _) -> {};
    offline.state = DiskState.UP;
    checkObjects();
    balanced();
    checkObjects();
  }

  @Test
  void in_a_cluster_a_copy_replaces_its_stripe_only_if_every_shard_is_right() throws Exception {
    isCluster = true;
    isFaulty = cluster.disks.keySet().iterator().next()::equals;
    assertThatThrownBy(this::balanced).hasMessageContaining("differs from its sources");
    checkObjects();
    assertThat(stripeRebalancer.backlog().allowedMillis()).as("work is due").isPositive();

    isFaulty = _ -> false;
    balanced();
    assertThat(stripeRebalancer.backlog()).isEqualTo(Backlog.NONE);
    assertThat(stripeRebalancer.movedStripes()).isPositive();
    checkObjects();
  }

  @Test
  void damaged_stripes_are_reported_and_not_moved() throws Exception {
    int parity = SCHEME.k();
    for (var stripe : cluster.stripes.values()) {
      cluster.map = map.get();
      cluster.assignedDisk(stripe.key().shard(parity)).flip(stripe.key().shard(parity), 3);
    }
    balanced();
    assertThat(stripeRebalancer.movedStripes()).isZero();
    assertThat(reported).isNotEmpty().allMatch(loss -> loss.shards().contains(parity));
    assertThat(index.query(new Query.CountGarbage()).objects()).isZero();
  }

  @Test
  void a_stripe_whose_shard_vanishes_during_its_copy_stays_and_leaves_no_copy() throws Exception {
    long heldBefore = heldBytes();
    cluster.listener =
        (query, _, key) -> {
          if (query.equals("read") && key.shard() == SCHEME.k()) {
            throw new ShardMissingException(key + " was erased");
          }
        };

    balanced();

    assertThat(stripeRebalancer.movedStripes()).isZero();
    assertThat(reported).isEmpty();
    assertThat(heldBytes()).isEqualTo(heldBefore);
    checkObjects();
  }

  private long heldBytes() {
    return cluster.disks.values().stream().mapToLong(disk -> disk.status().liveBytes()).sum();
  }

  @Test
  void nothing_moves_before_balancing_is_requested() throws Exception {
    map.change(now -> Relocation.setBalancing(now, false));
    stripeRebalancer.runOnce();
    assertThat(stripeRebalancer.movedStripes()).isZero();
  }
}
