package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import ninebark.erasure.ShardSet;
import ninebark.metadata.CurrentClusterMap;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.journal.StripeLoss;
import ninebark.scrubber.repair.MissingShardReports;
import ninebark.scrubber.repair.StripeReferenceState;
import org.junit.jupiter.api.Test;

class RedundancyVerifierTest {
  private long nanos;
  private StripeReferenceState state = StripeReferenceState.UNDECIDED;

  /** Returns the repairs that verifying shard 0 requests, if an unreferenced stripe lacks one. */
  private List<ShardSet> repairsIfMissing(int shard) throws IOException, InterruptedException {
    var store = new SimulatedStore(1);
    Stripe stripe = store.write();
    var key = stripe.key().shard(shard);
    store.cluster.assignedDisk(key).lose(key);
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    new MissingShardReports(map, List::of, _ -> StripeReferenceState.UNDECIDED)
        .report(key.group(), ShardSet.of(0));
    var requested = new ArrayList<ShardSet>();
    var verifier =
        new RedundancyVerifier(
            map,
            store.cluster::disk,
            _ -> StripeReferenceState.UNDECIDED,
            new ReportedLosses(
                loss -> {
                  requested.add(loss.shards());
                  store.losses.add(loss);
                  store.repair();
                }),
            () -> true,
            () -> store.now,
            () -> nanos);
    assertThat(verifier.verifyOnce()).isFalse();
    nanos += MissingShardReports.EXPIRY.toNanos();
    assertThat(verifier.verifyOnce()).isTrue();
    assertThat(map.get().group(key.group()).orElseThrow().missing().isEmpty()).isTrue();
    return requested;
  }

  @Test
  void a_stripe_that_may_still_be_committed_gets_the_shards_that_are_verified() throws Exception {
    assertThat(repairsIfMissing(0)).containsExactly(ShardSet.of(0));
  }

  /** Found by the simulation: the repair of a deleted stripe made its group count as unreadable. */
  @Test
  void other_shards_of_an_unreferenced_stripe_are_not_repaired() throws Exception {
    assertThat(repairsIfMissing(SimulatedStore.SCHEME.k())).isEmpty();
  }

  @Test
  void erased_shards_that_a_download_of_a_deleted_object_finds_are_no_loss() throws IOException {
    var store = new SimulatedStore(1);
    var stripe = store.write();
    var erased =
        new StripeLoss(stripe.key(), ShardSet.of(0).with(1).with(2), ShardSet.EMPTY, store.now);
    var map = new CurrentClusterMap(store.index, store.cluster.map);
    var reports = new MissingShardReports(map, () -> List.of(erased), _ -> state);

    reports.renew();
    assertThat(map.get().group(stripe.key().group()).orElseThrow().missing().gaps()).isEmpty();

    state = StripeReferenceState.REFERENCED;
    reports.renew();
    assertThat(map.get().group(stripe.key().group()).orElseThrow().missing().gaps())
        .containsOnlyKeys(erased.shards());
  }
}
