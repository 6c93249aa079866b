package ninebark.lifecycle.pack;

import static org.assertj.core.api.Assertions.assertThat;

import ninebark.lifecycle.pack.CompactionPlan.Action;
import ninebark.metadata.Ledger;
import ninebark.metadata.PackUse;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;

class CompactionPlanTest {
  private static final int FULL_PACK = 1_000;

  private static Action action(
      CompactionPlan plan, int blobBytes, int deletedBytes, boolean isNearlyFull) {
    var pack = new Extent(new StripeId(1, 1), new GroupId(0), blobBytes, blobBytes);
    return plan.actionFor(
        new PackUse(pack, blobBytes, blobBytes - deletedBytes), FULL_PACK, isNearlyFull);
  }

  @Test
  void disks_with_space_keep_a_pack_until_more_than_half_of_it_is_deleted() {
    var plan = new CompactionPlan(10_000, 0, false);
    assertThat(action(plan, FULL_PACK, 500, false)).isEqualTo(Action.KEEP);
    assertThat(action(plan, FULL_PACK, 501, false)).isEqualTo(Action.REWRITE);
  }

  @Test
  void nearly_full_disks_rewrite_the_emptiest_packs_first_but_never_for_a_few_bytes() {
    var muchDeleted = new CompactionPlan(10_000, 5_000, false);
    assertThat(action(muchDeleted, FULL_PACK, 250, true)).isEqualTo(Action.KEEP);
    assertThat(action(muchDeleted, FULL_PACK, 251, true)).isEqualTo(Action.REWRITE);
    var littleDeleted = new CompactionPlan(10_000, 100, false);
    assertThat(action(littleDeleted, FULL_PACK, 39, true)).isEqualTo(Action.KEEP);
    assertThat(action(littleDeleted, FULL_PACK, 41, true)).isEqualTo(Action.REWRITE);
  }

  @Test
  void small_packs_are_merged_only_in_a_round_that_asks_for_it() {
    var merging = new CompactionPlan(10_000, 0, true);
    assertThat(action(merging, 249, 0, false)).isEqualTo(Action.MERGE);
    assertThat(action(merging, 250, 0, false)).isEqualTo(Action.KEEP);
    assertThat(action(new CompactionPlan(10_000, 0, false), 249, 0, false)).isEqualTo(Action.KEEP);
  }

  @Test
  void the_pack_of_a_part_of_5_mib_is_not_merged() {
    var pack = new Extent(new StripeId(1, 1), new GroupId(1), 6 << 20, 512 << 10);
    var merging = new CompactionPlan(1 << 30, 0, true);

    assertThat(merging.actionFor(new PackUse(pack, 5 << 20, 5 << 20), 40 << 20, false))
        .isEqualTo(Action.KEEP);
    assertThat(Ledger.QueuedPack.of(new Ledger.Stripe(pack, 5 << 20, 5 << 20, 5 << 20))).isEmpty();
    assertThat(merging.actionFor(new PackUse(pack, 3 << 20, 3 << 20), 40 << 20, false))
        .isEqualTo(Action.MERGE);
  }

  @Test
  void copies_take_a_quarter_of_the_free_space_and_have_room_on_full_disks_too() {
    assertThat(CompactionPlan.roomBytes(4_000_000, FULL_PACK)).isEqualTo(1_000_000);
    assertThat(CompactionPlan.roomBytes(0, FULL_PACK)).isEqualTo(64_000);
  }
}
