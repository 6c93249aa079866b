package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A stripe moves to another group, and reads and listings do not change. */
class StripeReplacementTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ETag ETAG = new ETag("e");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final BucketName NAME = new BucketName("bucket");
  private static final Extent FIRST = extent(1, 1, 100);
  private static final Extent SECOND = extent(2, 1, 50);
  private static final Extent ELSEWHERE = extent(9, 2, 100);

  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000));

  private static Extent extent(long serial, int group, int length) {
    return new Extent(new StripeId(900_000, serial), new GroupId(group), length, length);
  }

  @BeforeEach
  void create() {
    index.submit(new Command.CreateBucket(NAME, OWNER, "us-east-1", false, Map.of()));
  }

  private Bucket bucket() {
    return index.query(new Query.FindBucket(NAME)).orElseThrow();
  }

  private void put(Extent... extents) {
    var object =
        new NewObject(
            ETAG,
            150,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            ObjectLock.NONE,
            new Content.Striped(List.of(extents)));
    index.submit(new Command.PutObject(bucket().id(), KEY, object, Precondition.NONE));
  }

  private Query.StoredObject find(ObjectKey key) {
    return index.query(new Query.ReadObject(bucket().id(), key)).hit().orElseThrow();
  }

  private List<ExtentReference.ReferencedExtents> references() {
    return index.query(new Query.ListReferences(ReferencePosition.START, 100)).references();
  }

  private Reply.MoveStripes move(ExtentReference reference, Extent oldStripe, Extent now) {
    return index.submit(new Command.MoveStripes(0, reference, oldStripe, now));
  }

  private List<Extent> garbage() {
    return index.query(new Query.ListGarbage(Long.MAX_VALUE / 2, 100)).stream()
        .flatMap(row -> row.extents().stream())
        .toList();
  }

  @Test
  void moving_one_stripe_does_not_change_the_object() {
    put(FIRST, SECOND);
    var before = find(KEY).info();
    assertThat(move(references().getFirst().reference(), FIRST, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of()));
    assertThat(find(KEY).content()).isEqualTo(new Content.Striped(List.of(ELSEWHERE, SECOND)));
    assertThat(find(KEY).info()).isEqualTo(before);
    assertThat(garbage()).containsExactly(FIRST);
    assertThat(index.query(new Query.CountObjects(bucket().id())))
        .isEqualTo(new Query.Count(1, 150));
    index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE));
    assertThat(garbage()).containsExactlyInAnyOrder(FIRST, ELSEWHERE, SECOND);
  }

  @Test
  void a_part_of_an_upload_can_be_moved_too() {
    var upload = new UploadId("0123456789abcdef0123456789abcdef");
    put(SECOND);
    index.submit(
        new Command.CreateUpload(
            bucket().id(), KEY, upload, 7, "STANDARD", OWNER, List.of(), Optional.empty()));
    index.submit(
        new Command.PutPart(
            bucket().id(),
            KEY,
            upload,
            1,
            ETAG,
            100,
            List.of(),
            new Content.Striped(List.of(FIRST))));
    assertThat(move(new ExtentReference.PartReference(7, 1), FIRST, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of()));
    assertThat(references())
        .contains(
            new ExtentReference.ReferencedExtents(
                new ExtentReference.PartReference(7, 1), List.of(ELSEWHERE)));
    assertThat(garbage()).containsExactly(FIRST);
  }

  @Test
  void missing_shared_or_resized_stripes_are_not_moved() {
    put(FIRST);
    var reference = references().getFirst().reference();
    assertThat(move(reference, SECOND, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.ReferenceChanged());
    assertThat(move(reference, FIRST, extent(9, 2, 99)))
        .isEqualTo(new Reply.MoveStripes.ReferenceChanged());
    var info = find(KEY).info();
    var copied =
        index.submit(
            new Command.CopyObject(
                bucket().id(),
                new ObjectKey("copy"),
                new Command.CopySource(
                    bucket().id(), KEY, VersionId.NULL, info.etag(), Optional.empty()),
                new Command.CopyAttributes(
                    "STANDARD", OWNER, List.of(), List.of(), List.of(), List.of(), ObjectLock.NONE),
                false,
                Precondition.NONE));
    assertThat(copied).isInstanceOf(Reply.CopyObject.Copied.class);
    for (var one : references()) {
      move(one.reference(), FIRST, ELSEWHERE);
    }
    assertThat(find(KEY).content()).isEqualTo(find(new ObjectKey("copy")).content());
    index.submit(new Command.DeleteObject(bucket().id(), new ObjectKey("copy"), Precondition.NONE));
    index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE));
    assertThat(move(reference, FIRST, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.ReferenceChanged());
  }

  @Test
  void a_stripe_moves_out_of_a_closed_group_but_not_into_one() {
    put(FIRST);
    var reference = references().getFirst().reference();
    index.submit(new Command.CloseGroups(new ClosedGroups(1, List.of(ELSEWHERE.group()))));
    assertThat(move(reference, FIRST, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.BelowGcWatermark());

    index.submit(new Command.CloseGroups(new ClosedGroups(2, List.of(FIRST.group()))));
    assertThat(move(reference, FIRST, ELSEWHERE)).isInstanceOf(Reply.MoveStripes.Moved.class);
  }

  @Test
  void a_stripe_older_than_the_gc_watermark_replaces_no_other() {
    put(FIRST);
    index.submit(new Command.RaiseGcWatermark(950_000));
    assertThat(move(references().getFirst().reference(), FIRST, ELSEWHERE))
        .isEqualTo(new Reply.MoveStripes.BelowGcWatermark());
    assertThat(find(KEY).content()).isEqualTo(new Content.Striped(List.of(FIRST)));
  }

  private void putBody(int fill) {
    var encrypted = new byte[5_000 + DataCipher.OVERHEAD_BYTES];
    Arrays.fill(encrypted, (byte) fill);
    var object =
        new NewObject(
            ETAG, 5_000, "STANDARD", OWNER, List.of(), List.of(), new Content.Inline(encrypted));
    index.submit(new Command.PutObject(bucket().id(), KEY, object, Precondition.NONE));
  }

  private Command.MoveBodies moveOfBody(long partition, Extent to) {
    var name = new Query.VersionName(KEY, VersionId.NULL);
    var body = index.query(new Query.ReadBodies(bucket().id(), List.of(name))).found().getFirst();
    return new Command.MoveBodies(
        partition, bucket().id(), List.of(new Command.BodyMove(name, body.content(), to)));
  }

  @Test
  void a_body_leaves_the_index_only_if_it_is_still_the_one_that_was_read() {
    var blob = extent(9, 2, 5_000);
    putBody(1);
    var outdated = moveOfBody(0, blob);
    putBody(2);
    var before = find(KEY).info();
    var current = moveOfBody(0, blob);

    for (var refused : List.of(outdated, moveOfBody(1, blob), moveOfBody(0, ELSEWHERE))) {
      assertThat(index.submit(refused)).isEqualTo(new Reply.MoveStripes.ReferenceChanged());
    }
    assertThat(index.submit(current)).isEqualTo(new Reply.MoveStripes.Moved(List.of()));

    assertThat(find(KEY).content()).isEqualTo(new Content.Striped(List.of(blob)));
    assertThat(find(KEY).info()).isEqualTo(before);
    index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE));
    assertThat(garbage()).containsExactly(blob);
  }
}
