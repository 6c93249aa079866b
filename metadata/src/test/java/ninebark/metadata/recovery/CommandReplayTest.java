package ninebark.metadata.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.Test;

class CommandReplayTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final Quota FULL = new Quota(Optional.of(0L), Optional.of(0L));

  private final MemoryIndex index = new MemoryIndex();
  private final MemoryStripes stripes = new MemoryStripes(1 << 20);

  private final Bucket bucket =
      ((Reply.CreateBucket.Created)
              index.submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1")))
          .bucket();

  @Test
  void a_write_cancels_the_deletion_of_a_bucket_in_a_split_index() throws Exception {
    var _ = index.submit(new Command.AssignPartitionNumber());
    var _ = index.submit(new Command.PutDocument(bucket.id(), DocumentName.CLOSING, ""));

    replayOneObject();

    assertThat(index.query(new Query.FindBucket(bucket.name())).orElseThrow().isClosing())
        .isFalse();
  }

  /** The snapshot may contain objects that were deleted later, so it may be fuller than allowed. */
  @Test
  void quotas_refuse_no_committed_object_and_are_kept() throws Exception {
    var _ = index.submit(new Command.SetQuota(bucket.id(), FULL));
    var _ = index.submit(new Command.SetAccountQuota(OWNER, FULL));

    replayOneObject();

    assertThat(index.query(new Query.FindBucket(bucket.name())).orElseThrow().quota())
        .isEqualTo(FULL);
    var account = index.query(new Query.MeasureAccount(OWNER));
    assertThat(account.quota()).isEqualTo(FULL);
    assertThat(account.use()).isEqualTo(new Query.Count(1, 9));
  }

  /** Without the key of its client, the digest of a part cannot show that no attempts are mixed. */
  @Test
  void an_uncertain_part_that_cannot_be_decrypted_is_refused_and_does_not_end_the_replay()
      throws Exception {
    var key = new ObjectKey("key");
    var upload = new UploadId("0".repeat(32));
    var create =
        new Command.CreateUpload(
            bucket.id(), key, upload, 7, "STANDARD", OWNER, List.of(), Optional.empty());
    var part =
        new Command.PutPart(
            bucket.id(),
            key,
            upload,
            1,
            new ETag("e"),
            9,
            List.of(),
            new Content.Inline(new byte[0]));
    var wrongKey =
        catchIOException(
            () -> new DataCipher(new byte[32]).decrypt(new StripeOwner(1, "A".repeat(100), 7, 0)));
    assertThat(wrongKey).isInstanceOf(WrongKeyException.class);
    stripes.readFailure = Optional.of(wrongKey);

    var replay = replay(RecoveryRecordFormat.encode(bucket, create, part), true);

    assertThat(replay.restored()).isEmpty();
    assertThat(replay.refused()).singleElement().asString().contains("uploaded several times");
    assertThat(stripes.openReaders).hasValue(0);
  }

  private void replayOneObject() throws Exception {

    var put =
        new Command.PutObject(
            bucket.id(),
            new ObjectKey("key"),
            new NewObject(
                new ETag("e"),
                9,
                "STANDARD",
                OWNER,
                List.of(),
                List.of(),
                new Content.Inline(new byte[0])),
            Precondition.NONE);
    var replay = replay(RecoveryRecordFormat.encode(bucket, put), false);
    assertThat(replay.refused()).isEmpty();
    assertThat(replay.restored()).hasSize(1);
  }

  /** Replays a content of nine bytes. */
  private CommandReplay replay(RecoveryRecord recoveryRecord, boolean isUncertain)
      throws Exception {
    var owner = new StripeOwner(bucket.id().value(), "key", 7, 0);
    try (var writer = stripes.write(owner, Scheme.rs(6, 2))) {
      writer.write(ByteBuffer.wrap(new byte[9]));
      var extents = writer.finish();
      var replay = CommandReplay.begin(index, stripes.map(), stripes, _ -> {}, Instant.EPOCH);
      replay.replay(
          new ContentAssembler.CompleteContent(
              bucket.id().value(),
              "key",
              extents,
              recoveryRecord,
              extents.getFirst().stripe().createdMillis(),
              isUncertain),
          (_, _) -> Optional.empty());
      replay.finish();
      return replay;
    }
  }
}
