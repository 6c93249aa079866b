package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A completion gets exactly the parts that its client has listed. */
class UploadPartsTest {
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final ETag FIRST = new ETag("first");
  private static final ETag SECOND = new ETag("second");

  private final OneBucket bucket = new OneBucket(Versioning.OFF);
  private final UploadId upload = bucket.createUpload(KEY.value(), "STANDARD");

  private Content.Striped putPart(int number, ETag etag, int extentCount) {
    var part =
        new Content.Striped(
            Stream.generate(() -> bucket.extent(OneBucket.PART_BYTES)).limit(extentCount).toList());
    bucket.submit(
        new Command.PutPart(
            ID, KEY, upload, number, etag, OneBucket.lengthOf(part), List.of(), part));
    return part;
  }

  private Reply.CompleteUpload complete(ETag etag, int... numbers) {
    var parts =
        IntStream.of(numbers).mapToObj(number -> new Command.CompletedPart(number, etag)).toList();
    return bucket.submit(
        new Command.CompleteUpload(
            ID, KEY, upload, parts, OneBucket.ETAG, List.of(), Precondition.NONE));
  }

  /** A part with many extents has a second row, which must be replaced too. */
  @ParameterizedTest
  @ValueSource(ints = {1, 200})
  void a_part_that_was_uploaded_again_completes_only_with_its_new_etag(int extentCount) {
    var first = putPart(1, FIRST, extentCount);
    var second = putPart(1, SECOND, 2);

    assertThat(complete(FIRST, 1)).isEqualTo(new Reply.CompleteUpload.InvalidPart(1));
    assertThat(complete(SECOND, 1)).isInstanceOf(Reply.CompleteUpload.Completed.class);

    assertThat(bucket.info(KEY.value()).length()).isEqualTo(OneBucket.lengthOf(second));
    assertThat(bucket.contents(KEY.value())).containsExactly(second);
    assertThat(bucket.collectGarbage()).isEqualTo(first.extents());
  }

  @Test
  void a_list_with_a_repeated_or_a_descending_number_is_refused_and_discards_nothing() {
    IntStream.rangeClosed(1, 3).forEach(number -> putPart(number, FIRST, 1));

    assertThat(complete(FIRST, 2, 2)).isEqualTo(new Reply.CompleteUpload.InvalidPart(2));
    assertThat(complete(FIRST, 2, 1)).isEqualTo(new Reply.CompleteUpload.InvalidPart(1));
    assertThat(bucket.collectGarbage()).isEmpty();
  }

  @Test
  void parts_that_are_left_out_become_garbage_up_to_the_highest_number() {
    var others = List.of(putPart(1, FIRST, 1), putPart(PartInfo.MAX_NUMBER, FIRST, 1));
    var listed = putPart(7, FIRST, 1);

    assertThat(complete(FIRST, 7)).isInstanceOf(Reply.CompleteUpload.Completed.class);

    assertThat(bucket.contents(KEY.value())).containsExactly(listed);
    assertThat(bucket.collectGarbage()).isEqualTo(OneBucket.extentsOf(others));
    bucket.checkThatDeletionsLeaveNothing();
  }

  @Test
  void an_upload_cannot_ask_for_a_lock_that_its_bucket_would_not_enforce() {
    var hold = new ObjectLock(Optional.empty(), true);
    var create =
        new Command.CreateUpload(
            ID,
            KEY,
            new UploadId("7".repeat(32)),
            7,
            "STANDARD",
            OneBucket.OWNER,
            List.of(),
            Optional.empty(),
            List.of(),
            List.of(),
            hold);

    assertThat(bucket.submit(create)).isEqualTo(new Reply.CreateUpload.ObjectLockDisabled());
  }
}
