package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Header;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Tombstone;
import ninebark.metadata.Tombstone.Cause;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import org.junit.jupiter.api.Test;

/** A removed version leaves a tombstone if another site may have it, and could send it back. */
class TombstonesTest {
  private static final VersionId FOREIGN = new VersionId.Imported("a".repeat(16));

  private final OneBucket bucket = new OneBucket(Versioning.ENABLED);

  private Tombstone.Page page(Optional<Position> after, int limit) {
    return bucket.query(new Query.ListTombstones(ID, after, limit));
  }

  private List<Tombstone> tombstones() {
    return page(Optional.empty(), 10_000).tombstones();
  }

  private void putAndRemove(String key) {
    bucket.submit(OneBucket.deleting(key, bucket.put(key, bucket.stripe(1))));
  }

  /** Adds a newer version, and lets a lifecycle rule remove this one. */
  private void expire(String key, VersionId version) {
    bucket.put(key, bucket.stripe(1));
    var target =
        new LifecycleTarget.Noncurrent(version, bucket.info(key).lastModified(), List.of(), 0);
    assertThat(bucket.expire(key, target)).isEqualTo(new Reply.Expire.Removed());
  }

  private VersionId addMarker(String key) {
    return ((Reply.DeleteObject.MarkerAdded) bucket.delete(key)).version();
  }

  private Optional<Tombstone.Position> forget(
      long beforeMillis, Optional<Tombstone.Position> after) {
    return bucket.submit(new Command.ForgetTombstones(beforeMillis, after)).resumeAfter();
  }

  @Test
  void a_tombstone_of_a_replicated_bucket_says_when_and_why_its_version_was_removed() {
    bucket.replicate();
    var written = bucket.now();
    var ids = Stream.of("a", "b", "c").map(key -> bucket.put(key, bucket.stripe(1))).toList();
    bucket.nowMillis += 1_000;

    bucket.submit(OneBucket.deleting("a", ids.get(0)));
    bucket.submit(
        new Command.DeleteObject(
            ID,
            new ObjectKey("b"),
            new VersionSelector.Exactly(ids.get(1)),
            Precondition.NONE,
            true));
    expire("c", ids.get(2));

    assertThat(tombstones())
        .containsExactly(
            new Tombstone(new ObjectKey("a"), ids.get(0), written, bucket.now(), Cause.DELETION),
            new Tombstone(new ObjectKey("b"), ids.get(1), written, bucket.now(), Cause.BYPASS),
            new Tombstone(new ObjectKey("c"), ids.get(2), written, bucket.now(), Cause.EXPIRY));
  }

  @Test
  void in_other_buckets_only_expired_replicas_leave_a_tombstone() {
    var imported = new ImportedVersion(FOREIGN, Instant.EPOCH, true);
    for (var key : List.of("expired replica", "deleted replica")) {
      bucket.submit(
          OneBucket.putting(
              key, bucket.stripe(1), "STANDARD", List.of(Header.REPLICA), Optional.of(imported)));
    }
    bucket.submit(new Command.ImportDeleteMarker(ID, new ObjectKey("foreign marker"), imported));
    bucket.set(Versioning.SUSPENDED);
    addMarker("null marker");
    bucket.set(Versioning.ENABLED);

    expire("expired replica", FOREIGN);
    bucket.submit(OneBucket.deleting("deleted replica", FOREIGN));
    expire("foreign marker", FOREIGN);
    expire("null marker", VersionId.NULL);
    expire("own marker", addMarker("own marker"));
    expire("own object", bucket.put("own object", bucket.stripe(1)));

    assertThat(tombstones())
        .map(each -> each.key().value())
        .containsExactly("expired replica", "foreign marker");
  }

  @Test
  void pages_of_any_size_list_each_tombstone_once() {
    bucket.replicate();
    assertThat(page(Optional.empty(), 1))
        .isEqualTo(new Tombstone.Page(List.of(), Optional.empty()));
    List.of("a", "a", "a/", "b", "b", "b").forEach(this::putAndRemove);
    var all = tombstones();
    assertThat(all).hasSize(6);

    for (int limit = 1; limit <= 7; limit++) {
      var page = page(Optional.empty(), limit);
      var listed = new ArrayList<>(page.tombstones());
      while (page.resumeAfter().isPresent()) {
        assertThat(page.tombstones()).hasSize(limit);
        page = page(page.resumeAfter(), limit);
        listed.addAll(page.tombstones());
      }
      assertThat(listed).isEqualTo(all);
    }
    assertThat(page(Optional.of(new Position("b", Optional.empty())), 7).tombstones())
        .isEqualTo(all.subList(3, 6));
  }

  @Test
  void a_tombstone_is_forgotten_only_when_it_is_old_enough_or_its_bucket_is_deleted() {
    bucket.replicate();
    putAndRemove("old");
    long limit = bucket.nowMillis++;
    putAndRemove("new");

    assertThat(forget(limit, Optional.empty())).isEmpty();
    assertThat(tombstones()).map(each -> each.key().value()).containsExactly("new");

    assertThat(bucket.submit(new Command.DeleteBucket(ID)))
        .isEqualTo(new Reply.DeleteBucket.Deleted());
    assertThat(forget(0, Optional.empty())).isEmpty();
    assertThat(bucket.rows.size(Family.TOMBSTONES)).isZero();
  }

  @Test
  void old_tombstones_are_found_behind_more_new_ones_than_one_command_reads() {
    bucket.replicate();
    putAndRemove("z");
    long limit = bucket.nowMillis++;
    var imported = new ImportedVersion(FOREIGN, Instant.EPOCH, true);
    var keys = IntStream.range(0, 2_001).mapToObj(number -> "k" + number).toList();
    bucket.index.submitAll(
        keys.stream()
            .map(key -> new Command.ImportDeleteMarker(ID, new ObjectKey(key), imported))
            .toList());
    bucket.index.submitAll(keys.stream().map(key -> OneBucket.deleting(key, FOREIGN)).toList());

    var position = forget(limit, Optional.empty());

    assertThat(position).isPresent();
    assertThat(forget(limit, position)).isEmpty();
    assertThat(bucket.rows.size(Family.TOMBSTONES)).isEqualTo(keys.size());
  }
}
