package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.Family;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Commands of the keyspace in a partition that has only the keys before "x". */
class PartitionKeyspaceTest {
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final Quota QUOTA = new Quota(Optional.of(100L), Optional.empty());

  private final OneBucket bucket = new OneBucket(Versioning.OFF);

  @BeforeEach
  void split() {
    bucket.splitAt("x");
    bucket.trim();
  }

  private static Command<Reply> transferred(Command.Keyspace<?> command) {
    return new Command.Transferred(Optional.empty(), Optional.empty(), command);
  }

  private static Command<Reply> requested(Command.Keyspace<?> command) {
    return new Command.Requested(Optional.empty(), Optional.empty(), command);
  }

  private static Command.PutPart part(UploadId upload, int number, Content content) {
    return new Command.PutPart(
        ID, KEY, upload, number, OneBucket.ETAG, OneBucket.lengthOf(content), List.of(), content);
  }

  private Reply put(String key, int length) {
    return bucket.reply(OneBucket.putting(key, bucket.stripe(length)));
  }

  private void setQuota(Quota.Holder holder, Quota quota) {
    bucket.reply(
        switch (holder) {
          case Quota.Holder.OfBucket(var id) -> new Command.SetQuota(id, quota);
          case Quota.Holder.OfAccount(var id) -> new Command.SetAccountQuota(id, quota);
        });
  }

  private void grant(Quota.Holder holder, long bytes) {
    var collected =
        (Reply.CollectShare.Collected)
            bucket.submit(new Command.CollectShare(holder, QUOTA, 0, false));
    bucket.submit(
        new Command.GrantShare(holder, QUOTA, collected.round(), new Query.Count(0, bytes)));
  }

  static List<Quota.Holder> holders() {
    return List.of(new Quota.Holder.OfBucket(ID), new Quota.Holder.OfAccount(OneBucket.OWNER));
  }

  @Test
  void a_write_to_a_key_of_the_next_partition_is_referred_there() {
    assertThat(put("x", 1)).isEqualTo(new Reply.Moved(PartitionState.boundsOf(bucket.rows).next()));
    assertThat(bucket.rows.size(Family.OBJECTS)).isZero();
  }

  @Test
  void a_command_is_refused_if_it_was_authorized_with_newer_settings_than_the_partition_has() {
    var put = OneBucket.putting("key", new Content.Inline(new byte[1]));
    long epoch = bucket.settings().epoch();
    for (var command : List.<Command<?>>of(put, requested(put), transferred(put))) {
      var bytes = CommandFormat.encode(command);
      assertThat(bucket.reply(new Command.InPartition(epoch + 1, bytes)))
          .isEqualTo(new Reply.OutdatedBucket(ID));
      assertThat(bucket.reply(new Command.InPartition(epoch, bytes)))
          .isInstanceOf(Reply.PutObject.Stored.class);
    }
  }

  @Test
  void only_a_rename_may_reference_old_stripes_and_its_partition_never_erases_them() {
    var upload = bucket.createUpload("key", "STANDARD");
    var parts =
        List.of(
            transferred(part(upload, 1, bucket.stripe(1))),
            requested(part(upload, 2, bucket.stripe(1))));
    bucket.submit(new Command.RaiseGcWatermark(bucket.nowMillis + 1));

    assertThat(bucket.index.submitAll(parts))
        .containsExactly(
            new Reply.PutPart.Stored(bucket.now()), new Reply.PutPart.BelowGcWatermark());

    bucket.submit(new Command.AbortUpload(ID, KEY, upload));
    assertThat(bucket.collectGarbage()).isEmpty();
  }

  @Test
  void an_object_that_arrives_from_another_partition_is_as_it_was_there() {
    var content = bucket.stripe(3);
    var source = new OneBucket(Versioning.OFF);
    source.put("key", content);
    bucket.nowMillis += 5_000;
    var complete = bucket.uploading("key", List.of(content));

    bucket.submit(
        new Command.Transferred(Optional.empty(), Optional.of(source.info("key")), complete));

    assertThat(bucket.find("key")).isEqualTo(source.find("key"));
  }

  @ParameterizedTest
  @MethodSource("holders")
  void a_partition_stores_only_its_share_and_loses_it_when_the_quota_changes(Quota.Holder holder) {
    setQuota(holder, QUOTA);
    grant(holder, 10);
    // Neither of these changes the quota.
    setQuota(holder, QUOTA);
    bucket.submit(new Command.PutDocument(ID, DocumentName.of("cors"), ""));

    assertThat(put("a", 6)).isInstanceOf(Reply.PutObject.Stored.class);
    assertThat(put("b", 5)).isEqualTo(new Reply.ShareExceeded(holder, new Query.Count(1, 5)));
    assertThat(bucket.versions()).map(VersionState::key).containsExactly(new ObjectKey("a"));

    setQuota(holder, new Quota(Optional.of(6L), Optional.empty()));
    assertThat(put("b", 1)).isInstanceOf(Reply.ShareExceeded.class);
  }

  @Test
  void a_renamed_object_needs_a_share_only_if_its_source_stays_as_a_version() {
    var upload = bucket.createUpload("key", "STANDARD");
    setQuota(holders().getFirst(), QUOTA);

    assertThat(bucket.submit(transferred(part(upload, 1, bucket.stripe(1)))))
        .isInstanceOf(Reply.PutPart.Stored.class);
    bucket.set(Versioning.ENABLED);
    assertThat(bucket.submit(transferred(part(upload, 2, bucket.stripe(1)))))
        .isInstanceOf(Reply.ShareExceeded.class);
  }

  @Test
  void a_merge_keeps_the_counts_the_order_of_versions_and_the_gc_watermark_of_both_partitions() {
    var first = new OneBucket(Versioning.ENABLED);
    first.put("a", first.stripe(1));
    first.put("y", first.stripe(2));
    first.splitAt("x");
    var rows = first.rows.newPartition();
    var ahead = first.now().plusSeconds(1);
    var second = new MemoryIndex(() -> ahead, rows);
    var group = PartitionState.boundsOf(rows).own().orElseThrow().group();
    first.trim();
    second.submit(new Command.TrimPartition(1_000));
    second.submit(OneBucket.putting("y", first.stripe(4)));
    second.submit(new Command.RaiseGcWatermark(ahead.toEpochMilli()));
    second.submit(new Command.EndPartition(group));

    first.submit(new Command.TakePartition(group, MergedPartition.read(rows).orElseThrow()));

    assertThat(first.submit(OneBucket.putting("y", first.stripe(1))))
        .isEqualTo(new Reply.PutObject.BelowGcWatermark());
    first.put("y", new Content.Inline(new byte[8]));
    assertThat(first.info("y").lastModified()).isEqualTo(ahead);
    first.delete("y");
    assertThat(first.versions())
        .map(version -> version.object().map(ObjectInfo::length).orElse(0L))
        .containsExactly(1L, 0L, 8L, 4L, 2L);
    var use = new Query.Count(5, 15);
    assertThat(first.query(new Query.MeasureUse(ID))).isEqualTo(use);
    assertThat(first.query(new Query.MeasureAccount(OneBucket.OWNER)).use()).isEqualTo(use);
    first.checkThatDeletionsLeaveNothing();
  }
}
