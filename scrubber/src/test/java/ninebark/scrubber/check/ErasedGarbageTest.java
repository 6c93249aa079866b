package ninebark.scrubber.check;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.StripeReferenceLookup;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.state.PendingDamage;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.background.Activity;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The garbage queue still lists a stripe that another partition of the index has erased. Disks that
 * were offline at that time have kept their shards.
 */
@Tag("gate")
@Timeout(60)
class ErasedGarbageTest {
  private static final int K = SimulatedStore.SCHEME.k();
  private static final int N = SimulatedStore.SCHEME.n();

  private final SimulatedStore store = new SimulatedStore(1);
  private final CurrentClusterMap map = new CurrentClusterMap(store.index, store.cluster.map);
  private final StripeReferenceLookup references = new StripeReferenceLookup(store.index);
  private final Stripe stripe =
      store.cluster.write(0, store.now.toEpochMilli(), K, 64, store.random);
  private final Repairer repairer =
      new Repairer(
          map,
          store.cluster::disk,
          store.cluster.tasks,
          references,
          () -> false,
          RepairConfig.DEFAULT,
          () -> store.now,
          new SimpleMeterRegistry());
  private long nanos;

  ErasedGarbageTest() throws IOException {
    assertThat(store.put("key", List.of(stripe))).isTrue();
    repairer.start(Activity.constant());
  }

  @AfterEach
  void stop() {
    repairer.close();
  }

  /** Returns the shards that are gone. */
  private ShardSet keepShards(int count) {
    var gone = ShardSet.range(count, N);
    gone.stream()
        .mapToObj(stripe.key()::shard)
        .forEach(key -> store.cluster.assignedDisk(key).lose(key));
    return gone;
  }

  /** Reports the last shard, and returns true if the group is complete after its verification. */
  private boolean verify(LongSupplier clock) throws Exception {
    var group = stripe.key().group();
    map.reportGaps(Map.of(group, Set.of(ShardSet.of(N - 1))));
    var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            references,
            repairer,
            new PendingDamage(store.index, List::of),
            () -> true,
            () -> store.now,
            clock);
    assertThat(verifier.verifyOnce()).isFalse();
    nanos += MissingShardReports.EXPIRY.toNanos();
    assertThat(verifier.verifyOnce()).isTrue();
    return map.get().group(group).orElseThrow().missing().isEmpty();
  }

  /** With this clock, a verification that waits for a repair soon gives up. */
  private long fastNanos() {
    return nanos += Duration.ofSeconds(10).toNanos();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void its_leftovers_do_not_keep_the_group_incomplete(int count) throws Exception {
    store.delete("key");
    var _ = keepShards(count);

    assertThat(verify(this::fastNanos)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void its_repair_is_dropped(int count) throws Exception {
    store.delete("key");

    repairer.report(new StripeLoss(stripe.key(), keepShards(count), ShardSet.EMPTY, store.now));

    await(() -> repairer.losses().isEmpty());
  }

  /** The leftovers of a short stripe can be enough to repair it. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_gap_is_reported_for_an_object_but_not_for_garbage(boolean isDeleted) throws Exception {
    if (isDeleted) {
      store.delete("key");
    }
    var loss = new StripeLoss(stripe.key(), keepShards(K), ShardSet.EMPTY, store.now);

    new MissingShardReports(
            map, () -> List.of(loss), new PendingDamage(store.index, List::of), references)
        .renew();

    assertThat(map.get().group(stripe.key().group()).orElseThrow().missing().isEmpty())
        .isEqualTo(isDeleted);
  }

  @Test
  void the_index_is_not_asked_again_while_garbage_waits_for_its_repair() throws Exception {
    store.delete("key");
    var loss = new StripeLoss(stripe.key(), keepShards(K), ShardSet.EMPTY, store.now);
    var queries = new AtomicInteger();
    var counted =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return store.index;
          }

          @Override
          public <R> R query(Query<R> query) {
            queries.incrementAndGet();
            return store.index.query(query);
          }
        };
    var reports =
        new MissingShardReports(
            map,
            () -> List.of(loss),
            new PendingDamage(store.index, List::of),
            new StripeReferenceLookup(counted));
    reports.renew();
    assertThat(queries.getAndSet(0)).isPositive();

    reports.renew();

    assertThat(queries).hasValue(0);
  }

  /** Downloads and index snapshots may still need it. Only the last shard is reported. */
  @ParameterizedTest
  @ValueSource(ints = {0, 6})
  void garbage_that_can_be_read_is_still_repaired(int shard) throws Exception {
    store.delete("key");
    store.cluster.assignedDisk(stripe.key().shard(shard)).lose(stripe.key().shard(shard));

    assertThat(verify(() -> nanos)).isTrue();
    assertThat(store.cluster.isComplete(stripe)).isTrue();
  }

  @Test
  void garbage_that_only_seems_readable_does_not_keep_the_group_incomplete() throws Exception {
    store.delete("key");
    var _ = keepShards(K);
    store.cluster.assignedDisk(stripe.key().shard(1)).flip(stripe.key().shard(1), 3);

    assertThat(verify(() -> nanos)).isTrue();
  }

  @Test
  void the_same_leftovers_of_an_object_keep_the_group_incomplete() throws Exception {
    var _ = keepShards(K - 1);

    assertThat(verify(this::fastNanos)).isFalse();
    assertThat(repairer.losses()).hasSize(1);
  }
}
