package ninebark.metadata.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.ClusterClock;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import org.junit.jupiter.api.Test;

class ContentAssemblerTest {
  private static final RecoveryRecord TOLD = RecoveryRecord.of(new byte[] {1});
  private static final long PART_1 = 1L << 40;

  /** Returns a stripe of 100 bytes in two data shards. */
  private static Stripe stripe(
      long created, long offset, RecoveryRecord recoveryRecord, Integer... shards) {
    return stripe(new StripeId(created, 0), offset, recoveryRecord, shards);
  }

  private static Stripe stripe(
      StripeId id, long offset, RecoveryRecord recoveryRecord, Integer... shards) {
    return new Stripe(
        new Extent(id, new GroupId(1), 100, 58),
        new StripeOwner(1, "key", 9, offset, recoveryRecord),
        Set.of(shards));
  }

  private static ContentAssembler.Contents found(Stripe... stripes) {
    return ContentAssembler.find(List.of(stripes), _ -> true);
  }

  @Test
  void stripes_found_in_any_order_are_assembled() {
    var found =
        found(
            stripe(3, 200, TOLD, 0, 1),
            stripe(1, 0, RecoveryRecord.NONE, 2, 3),
            stripe(2, 100, RecoveryRecord.NONE, 0, 1, 2, 3));
    assertThat(found.incomplete()).isEmpty();
    var complete = found.complete().getFirst();
    assertThat(complete.length()).isEqualTo(300);
    assertThat(complete.isUncertain()).isFalse();
    assertThat(complete.extents())
        .extracting(extent -> extent.stripe().createdMillis())
        .containsExactly(1L, 2L, 3L);
  }

  /** Returns a complete object in a pack, whose blob was encrypted with the serial 7. */
  private static ContentAssembler.CompleteContent inPack(long packSerial) {
    var pack = new Extent(new StripeId(1_001, packSerial), new GroupId(1), 400, 256);
    var blob = stripe(new StripeId(1_000, 7), 0, TOLD, 0, 1);
    var packed = blob.extent().packedInto(pack, 0, blob.extent().storedLength());
    return found(new Stripe(packed, blob.owner(), blob.shards())).complete().getFirst();
  }

  @Test
  void the_pack_of_an_upload_that_was_committed_just_after_the_snapshot_is_replayed() {
    var takenAt = Instant.ofEpochMilli(1_002);
    var rule = new ReplayRule(new ClusterClock(1_002, 0, 0, 0), 0, takenAt.plusSeconds(9), 0);

    assertThat(rule.objection(inPack(9), takenAt, Optional.empty(), Optional.empty())).isEmpty();
    assertThat(rule.objection(inPack(1L << 50), takenAt, Optional.empty(), Optional.empty()))
        .as("the pack of another writer holds a copy")
        .isPresent();
  }

  @Test
  void a_last_stripe_may_be_older_than_the_stripe_before_it() {
    var found =
        found(
            stripe(new StripeId(7, 41), PART_1 + 100, TOLD, 0, 1),
            stripe(new StripeId(7, 42), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(8, 40), PART_1 + 200, TOLD, 0, 1));
    assertThat(found.incomplete()).hasSize(1);
    assertThat(found.complete()).hasSize(1);
    assertThat(found.complete().getFirst().isUncertain()).isFalse();
    assertThat(found.complete().getFirst().extents())
        .extracting(extent -> extent.stripe().serial())
        .containsExactly(42L, 41L);
  }

  @Test
  void a_retried_stripe_is_used_once() {
    var found =
        found(
            stripe(new StripeId(1, 7), 0, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(4, 9), 0, RecoveryRecord.NONE, 0, 1, 2, 3),
            stripe(new StripeId(1, 8), 100, TOLD, 0, 1),
            stripe(new StripeId(3, 10), 100, TOLD, 0, 1, 2, 3));
    assertThat(found.complete()).hasSize(1);
    assertThat(found.complete().getFirst().isUncertain()).isFalse();
    assertThat(found.complete().getFirst().extents())
        .extracting(extent -> extent.stripe().serial())
        .containsExactly(9L, 10L);
  }

  @Test
  void concurrent_uploads_of_a_part_are_distinguished_by_their_serials() {
    long other = 1L << 50;
    var found =
        found(
            stripe(new StripeId(1, 7), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(2, other), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(3, 8), PART_1 + 100, TOLD, 0, 1),
            stripe(new StripeId(4, other + 1), PART_1 + 100, TOLD, 0, 1));
    assertThat(found.complete())
        .hasSize(2)
        .noneMatch(ContentAssembler.CompleteContent::isUncertain);
    assertThat(found.complete())
        .allMatch(complete ->
            complete.extents().getFirst().stripe().serial() + 1
                == complete.extents().getLast().stripe().serial());
  }

  @Test
  void a_part_assembled_from_two_attempts_is_uncertain() {
    long other = 1L << 50;
    var found =
        found(
            stripe(new StripeId(1, 7), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(3, other + 1), PART_1 + 100, TOLD, 0, 1));
    assertThat(found.complete()).hasSize(1).allMatch(ContentAssembler.CompleteContent::isUncertain);
  }

  @Test
  void a_missing_last_stripe_makes_the_content_incomplete() {
    var found =
        found(stripe(1, 0, RecoveryRecord.NONE, 0, 1), stripe(2, 100, RecoveryRecord.NONE, 0, 1));
    assertThat(found.complete()).isEmpty();
    assertThat(found.incomplete()).hasSize(1);
    assertThat(found.incomplete().getFirst().bytes()).isEqualTo(200);
  }

  @Test
  void a_missing_stripe_makes_the_content_incomplete() {
    var found = found(stripe(1, 0, RecoveryRecord.NONE, 0, 1), stripe(3, 200, TOLD, 0, 1));
    assertThat(found.complete()).isEmpty();
    assertThat(found.incomplete()).hasSize(1);
  }

  @Test
  void a_stripe_with_too_few_shards_is_ignored() {
    var found = found(stripe(1, 0, TOLD, 3));
    assertThat(found.complete()).isEmpty();
    assertThat(found.incomplete()).hasSize(1);
  }

  @Test
  void stripes_of_a_repeated_part_are_chosen_by_creation_time_and_marked_uncertain() {
    var found =
        found(
            stripe(new StripeId(1, 1L << 40), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(2, 1L << 41), PART_1 + 100, TOLD, 0, 1),
            stripe(new StripeId(3, 1L << 42), PART_1, RecoveryRecord.NONE, 0, 1),
            stripe(new StripeId(4, 1L << 43), PART_1 + 100, TOLD, 0, 1));
    assertThat(found.complete()).hasSize(2).allMatch(ContentAssembler.CompleteContent::isUncertain);
    assertThat(found.complete().getFirst().extents())
        .extracting(extent -> extent.stripe().createdMillis())
        .containsExactly(1L, 2L);
    assertThat(found.complete().getLast().extents())
        .extracting(extent -> extent.stripe().createdMillis())
        .containsExactly(3L, 4L);
  }

  @Test
  void a_body_from_the_index_counts_as_old_and_is_ignored_if_it_has_no_owner() {
    var pack = new Extent(new StripeId(1_000, 1), new GroupId(1), 20_000, 30_000);
    var body =
        new Extent(new StripeId(1L << 55, 1L << 40), pack.group(), 5_000, 1)
            .packedInto(pack, 0, 10_000);
    var owner = new StripeOwner(1, "key", 1, 0, RecoveryRecord.of(new byte[1]));

    var found =
        ContentAssembler.find(
            List.of(
                new Stripe(body, owner, Set.of(0)),
                new Stripe(body, StripeOwner.ofPack(0), Set.of(0))),
            _ -> true);

    assertThat(found.incomplete()).isEmpty();
    assertThat(found.complete())
        .singleElement()
        .matches(content -> content.createdMillis() == 0 && content.uploadedMillis() == 0);
  }
}
