package ninebark.lifecycle.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that data reaches another class complete and verified, or stays unchanged. */
class TransitionWorkerTest {
  private static final BucketName NAME = new BucketName("bucket");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final Scheme WARM = Scheme.rs(6, 2);
  private static final Scheme COLD = Scheme.rs(10, 4);

  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000_000_000L));
  private final MemoryStripes stripes = new MemoryStripes(700);

  @BeforeEach
  void create() {
    index.submit(new Command.CreateBucket(NAME, new AccountId("a"), "us-east-1"));
  }

  private Bucket bucket() {
    return index.query(new Query.FindBucket(NAME)).orElseThrow();
  }

  private static byte[] bytes(int length, int seed) {
    var bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  private static ETag md5(byte[] bytes) throws Exception {
    return new ETag(HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(bytes)));
  }

  private List<Extent> write(byte[] bytes) throws IOException {
    try (var writer = stripes.write(new StripeOwner(1, KEY.value(), 5, 0), WARM)) {
      writer.write(ByteBuffer.wrap(bytes));
      return writer.finish();
    }
  }

  private void put(byte[] bytes, ETag etag) throws IOException {
    index.submit(
        new Command.PutObject(
            bucket().id(),
            KEY,
            new NewObject(
                etag,
                bytes.length,
                "STANDARD",
                new AccountId("a"),
                List.of(),
                List.of(),
                new Content.Striped(write(bytes))),
            Precondition.NONE));
  }

  private Query.StoredObject find() {
    return index.query(new Query.ReadObject(bucket().id(), KEY)).hit().orElseThrow();
  }

  private TransitionWorker transitions(Index through) {
    return new TransitionWorker(
        through,
        stripes,
        () -> Map.of("STANDARD", StripeKind.of(WARM), "GLACIER_IR", StripeKind.of(COLD)),
        RemoteClasses.NONE,
        stripes::map,
        () -> 99,
        () -> false,
        new LifecycleConfig(
            Duration.ofDays(1), 1_000, 1L << 40, 10, new LifecycleConfig.Internal(10, 2, 2)));
  }

  private TransitionWorker.Result transition(Index through) {
    var info = find().info();
    return transitions(through)
        .transition(
            bucket(),
            new TransitionWorker.Request(
                KEY,
                new LifecycleTarget.Current(
                    info.version(), info.lastModified(), info.etag(), info.tags()),
                "STANDARD",
                "GLACIER_IR",
                Optional.empty()));
  }

  private void assertUnchanged(TransitionWorker.Result result, int stripeCount) {
    assertThat(result).isInstanceOf(TransitionWorker.Result.Failed.class);
    assertThat(find().info().storageClass()).isEqualTo("STANDARD");
    assertThat(stripes.count()).as("no orphan remains").isEqualTo(stripeCount);
  }

  @Test
  void a_transition_keeps_the_data_and_changes_the_scheme() throws Exception {
    var bytes = bytes(5_000, 1);
    put(bytes, md5(bytes));
    assertThat(transition(index))
        .isEqualTo(new TransitionWorker.Result.Responded(new Reply.Transition.Done()));
    assertThat(find().info().storageClass()).isEqualTo("GLACIER_IR");
    var extents = ((Content.Striped) find().content()).extents();
    assertThat(extents).allMatch(extent -> extent.group().value() == COLD.k());
    assertThat(stripes.content(extents)).isEqualTo(bytes);
    assertThat(stripes.owners.getLast()).isEqualTo(new StripeOwner(1, KEY.value(), 99, 0));
  }

  @Test
  void a_recovery_does_not_take_a_moved_version_for_a_new_one() throws Exception {
    index.submit(new Command.SetVersioning(bucket().id(), Versioning.ENABLED));
    var bytes = bytes(5_000, 1);
    put(bytes, md5(bytes));

    var _ = transition(index);

    assertThat(stripes.recoveryRecords).containsOnly(RecoveryRecord.NONE);
  }

  @Test
  void a_corrupt_copy_is_discarded() throws Exception {
    var bytes = bytes(5_000, 2);
    put(bytes, md5(bytes));
    int before = stripes.count();
    stripes.corrupting = true;
    assertUnchanged(transition(index), before);
  }

  @Test
  void a_copy_with_missing_shards_is_discarded() throws Exception {
    var bytes = bytes(5_000, 3);
    put(bytes, md5(bytes));
    int before = stripes.count();
    stripes.degrades = true;
    assertUnchanged(transition(index), before);
  }

  @Test
  void an_object_stays_unchanged_if_disks_fail() throws Exception {
    var bytes = bytes(5_000, 4);
    put(bytes, md5(bytes));
    int before = stripes.count();
    stripes.writeFailure = Optional.of(new IOException("the disks are full"));
    assertUnchanged(transition(index), before);
  }

  /** Returns an index that runs an action between the copy and the command. */
  private Index before(Runnable action) {
    return new Index() {
      @Override
      public <R extends Reply> R submit(Command<R> command) {
        action.run();
        return index.submit(command);
      }

      @Override
      public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
        throw new UnsupportedOperationException("transitions are submitted one by one");
      }

      @Override
      public <R> R query(Query<R> query) {
        return index.query(query);
      }
    };
  }

  @Test
  void a_write_during_the_copy_wins_and_the_copy_is_discarded() throws Exception {
    var bytes = bytes(5_000, 5);
    put(bytes, md5(bytes));
    int before = stripes.count();
    var deleting =
        before(() -> index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE)));
    assertThat(transition(deleting))
        .isEqualTo(new TransitionWorker.Result.Responded(new Reply.Transition.TargetChanged()));
    assertThat(index.query(new Query.HeadObject(bucket().id(), KEY)).hit()).isEmpty();
    assertThat(stripes.count()).isEqualTo(before);
  }

  @Test
  void each_part_is_copied_and_verified_separately() throws Exception {
    var upload = new UploadId("0".repeat(32));
    index.submit(
        new Command.CreateUpload(
            bucket().id(),
            KEY,
            upload,
            7,
            "STANDARD",
            new AccountId("a"),
            List.of(),
            Optional.empty()));
    var parts = List.of(bytes(5 << 20, 6), bytes(30, 7), bytes(900, 8));
    var chosen = new ArrayList<Command.CompletedPart>();
    for (int number : new int[] {1, 3}) {
      var part = parts.get(number - 1);
      index.submit(
          new Command.PutPart(
              bucket().id(),
              KEY,
              upload,
              number,
              md5(part),
              part.length,
              List.of(),
              new Content.Striped(write(part))));
      chosen.add(new Command.CompletedPart(number, md5(part)));
    }
    index.submit(
        new Command.CompleteUpload(
            bucket().id(), KEY, upload, chosen, new ETag("whole-2"), List.of(), Precondition.NONE));
    assertThat(transition(index))
        .isEqualTo(new TransitionWorker.Result.Responded(new Reply.Transition.Done()));
    var content = new Content.Parts(new KeyPosition(bucket().id(), KEY), 99, 2);
    assertThat(find().content()).isEqualTo(content);
    var transition = index.query(new Query.ReadPart(content, 3)).orElseThrow();
    var extents = ((Content.Striped) transition.content()).extents();
    assertThat(extents).allMatch(extent -> extent.group().value() == COLD.k());
    assertThat(stripes.content(extents)).isEqualTo(parts.get(2));
    assertThat(stripes.owners.getLast()).isEqualTo(new StripeOwner(1, KEY.value(), 99, 3L << 40));
  }

  @Test
  @Tag("gate")
  void an_object_with_too_many_stripes_for_one_command_moves_part_by_part() throws Exception {
    var upload = new UploadId("0".repeat(32));
    index.submit(
        new Command.CreateUpload(
            bucket().id(),
            KEY,
            upload,
            7,
            "STANDARD",
            new AccountId("a"),
            List.of(),
            Optional.empty()));
    var bytes = bytes(5 << 20, 9);
    var chosen = new ArrayList<Command.CompletedPart>();
    for (int number = 1; number <= 3; number++) {
      index.submit(
          new Command.PutPart(
              bucket().id(),
              KEY,
              upload,
              number,
              md5(bytes),
              bytes.length,
              List.of(),
              new Content.Striped(write(bytes))));
      chosen.add(new Command.CompletedPart(number, md5(bytes)));
    }
    index.submit(
        new Command.CompleteUpload(
            bucket().id(), KEY, upload, chosen, new ETag("whole-3"), List.of(), Precondition.NONE));
    int count = stripes.count();
    assertThat(count).isGreaterThan(TransitionWorker.MAX_EXTENTS);

    var failing = before(() -> stripes.writeFailure = Optional.of(new IOException("disks fail")));
    assertUnchanged(transition(failing), count + count / 3);
    stripes.writeFailure = Optional.empty();
    var _ = transition(index);

    assertThat(find().info().storageClass()).isEqualTo("GLACIER_IR");
    assertThat(stripes.count()).as("the first part is not copied again").isEqualTo(2 * count);
    for (int number = 1; number <= 3; number++) {
      var part =
          index.query(new Query.ReadPart((Content.Parts) find().content(), number)).orElseThrow();
      var extents = ((Content.Striped) part.content()).extents();
      assertThat(extents).allMatch(extent -> extent.group().value() == COLD.k());
      assertThat(stripes.content(extents)).isEqualTo(bytes);
    }
  }
}
