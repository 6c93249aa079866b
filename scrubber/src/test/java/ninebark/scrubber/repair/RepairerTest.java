package ninebark.scrubber.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The repairer with its threads, over disks in memory. */
@Tag("gate")
class RepairerTest {
  private static final Scheme SCHEME = Scheme.rs(4, 3);
  private static final int STRIPES = 300;
  private static final long TIMEOUT_SECONDS = 30;
  private static final Instant NOW = Instant.parse("2026-12-17T12:00:00Z");

  private final Random random = new Random(Seeds.choose(20261217L));
  private final MemoryCluster cluster = new MemoryCluster(SCHEME, 12, 6, random);
  private final List<StripeKey> begun = Collections.synchronizedList(new ArrayList<>());
  private final AtomicBoolean interruptsOnce = new AtomicBoolean();

  private Instant now() {
    if (Thread.currentThread().getName().equals("repair") && interruptsOnce.getAndSet(false)) {
      Thread.currentThread().interrupt();
    }
    return NOW;
  }

  private Repairer repair(int repairsAtOnce, Collection<StripeLoss> losses) {
    var d = RepairConfig.DEFAULT;
    var config =
        new RepairConfig(d.grace(), d.networkFaultPercent(), repairsAtOnce, 100, d.internal());
    var repair =
        new Repairer(
            () -> cluster.map,
            cluster::disk,
            cluster.tasks,
            stripe -> {
              begun.add(stripe);
              return StripeReferenceState.REFERENCED;
            },
            () -> false,
            config,
            this::now,
            new SimpleMeterRegistry());
    losses.forEach(repair::report);
    return repair;
  }

  /**
   * Returns stripes that have lost between one and all of the shards they can lose, reported an
   * hour later.
   */
  private List<StripeLoss> losses() {
    var losses = new ArrayList<StripeLoss>();
    for (int i = 0; i < STRIPES; i++) {
      var stripe = cluster.write(i % 6, 1000 + i, SCHEME.k(), 64, random);
      var unreadable = ShardSet.EMPTY;
      while (unreadable.size() <= i % SCHEME.m()) {
        int shard = random.nextInt(SCHEME.n());
        cluster.assignedDisk(stripe.key().shard(shard)).lose(stripe.key().shard(shard));
        unreadable = unreadable.with(shard);
      }
      losses.add(
          new StripeLoss(
              stripe.key(), unreadable, ShardSet.EMPTY, NOW.minus(Duration.ofMinutes(60 + i))));
    }
    Collections.shuffle(losses, random);
    return losses;
  }

  private void awaitAllWhole(Repairer repair) throws Exception {
    Waiting.await(Duration.ofSeconds(TIMEOUT_SECONDS), () -> repair.losses().isEmpty());
    assertThat(cluster.stripes.values()).allMatch(cluster::isComplete);
  }

  @Test
  void stripes_without_redundancy_are_repaired_first() throws Exception {
    var losses = losses();
    try (var repair = repair(1, List.of())) {
      losses.forEach(repair::report);
      assertThat(repair.status().openByRemainingRedundancy())
          .isEqualTo(Map.of(0, STRIPES / 3, 1, STRIPES / 3, 2, STRIPES / 3));
      repair.start(Activity.constant());
      awaitAllWhole(repair);
    }
    Map<StripeKey, Integer> lostCounts = new LinkedHashMap<>();
    losses.forEach(loss -> lostCounts.put(loss.stripe(), loss.unreadable().size()));
    assertThat(begun.stream().map(lostCounts::get).toList())
        .isSortedAccordingTo(Collections.reverseOrder());
  }

  @Test
  void offline_disks_of_a_single_node_are_no_network_fault_and_delay_no_repair() throws Exception {
    var stripe = cluster.write(0, 1000, SCHEME.k(), 64, random).key();
    var offline =
        cluster.disks.keySet().stream()
            .filter(disk -> !cluster.group(stripe.group()).disks().contains(disk))
            .limit(2)
            .toList();
    offline.forEach(disk -> cluster.disks.get(disk).state = DiskState.OFFLINE);
    var places =
        cluster.map.disks().stream()
            .map(place ->
                offline.contains(place.disk())
                    ? new DiskLocation(place.disk(), "stopped", "rack", "az-0", 1)
                    : place)
            .toList();
    cluster.map = new ClusterMap(new UUID(1, 2), 2, places, cluster.map.groups());
    cluster.assignedDisk(stripe.shard(0)).lose(stripe.shard(0));

    try (var repair = repair(1, List.of(StripeLoss.of(stripe.shard(0), NOW)))) {
      repair.start(Activity.constant());

      awaitAllWhole(repair);
      assertThat(repair.status().networkEvent()).isFalse();
    }
  }

  @Test
  void an_interrupt_without_close_does_not_end_repair() throws Exception {
    interruptsOnce.set(true);
    try (var repair = repair(1, List.of())) {
      losses().forEach(repair::report);
      repair.start(Activity.constant());
      awaitAllWhole(repair);
    }
    assertThat(interruptsOnce).isFalse();
  }

  @Test
  @Timeout(TIMEOUT_SECONDS)
  void unfinished_repairs_continue_after_a_restart() throws Exception {
    var unfinished = losses();
    int startCount = 0;
    while (!unfinished.isEmpty()) {
      startCount++;
      var steps = new CountDownLatch(200);
      cluster.listener =
          (_, _, _) -> {
            if (steps.getCount() == 0) {
              throw new IOException("the process has stopped");
            }
            steps.countDown();
          };
      var repair = repair(4, unfinished);
      try (repair) {
        repair.start(Activity.constant());
        while (!repair.losses().isEmpty() && !steps.await(1, TimeUnit.MILLISECONDS)) {
          // The process stops in the middle of its repairs.
        }
      }
      unfinished = repair.losses();
      cluster.checkNothingWrong();
    }
    assertThat(startCount).isGreaterThan(3);
    assertThat(cluster.stripes.values()).allMatch(cluster::isComplete);
  }
}
