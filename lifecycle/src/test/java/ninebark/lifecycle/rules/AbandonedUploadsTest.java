package ninebark.lifecycle.rules;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Query;
import ninebark.metadata.StoreClock;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class AbandonedUploadsTest {
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final Duration DAY = Duration.ofDays(1);

  private Instant now = Instant.parse("2030-01-01T00:00:00Z");
  private final StoreClock clock = () -> now;
  private final MemoryIndex index = new MemoryIndex(clock);
  private int uploadCount;

  private record Open(BucketId bucket, ObjectKey key, UploadId id) {}

  private Open create(String bucket, String key) throws IOException {
    var _ = index.submit(new Command.CreateBucket(new BucketName(bucket), OWNER, "us-east-1"));
    var upload =
        new Open(
            index.findBucket(bucket).orElseThrow().id(),
            new ObjectKey(key),
            new UploadId("%032x".formatted(++uploadCount)));
    var _ =
        index.submit(
            new Command.CreateUpload(
                upload.bucket,
                upload.key,
                upload.id,
                uploadCount,
                "STANDARD",
                OWNER,
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                ObjectLock.NONE,
                List.of()));
    return upload;
  }

  private void addPart(Open upload, int number, int length) {
    var _ =
        index.submit(
            new Command.PutPart(
                upload.bucket,
                upload.key,
                upload.id,
                number,
                new ETag("0".repeat(32)),
                length,
                List.of(),
                new Content.Inline(new byte[length])));
  }

  private boolean exists(Open upload) {
    return index.query(new Query.FindUpload(upload.bucket, upload.key, upload.id)).isPresent();
  }

  @Test
  void uploads_without_a_new_part_for_a_day_are_listed_by_size_and_kept_by_default()
      throws IOException {
    var small = create("first", "small");
    var large = create("second", "large");
    var slow = create("second", "slow");
    addPart(small, 1, 5);
    for (int number = 1; number <= 1_001; number++) {
      addPart(large, number, 2);
    }
    now = now.plus(DAY.multipliedBy(400));
    addPart(slow, 7, 100);
    create("first", "new");
    var uploads = new AbandonedUploads(index, DAY, Optional.empty(), clock);

    var listing = uploads.pass(() -> true);

    assertThat(listing.largest())
        .extracting(each -> each.bucket() + "/" + each.key() + " " + each.bytes())
        .containsExactly("second/large 2002", "first/small 5");
    assertThat(uploads.total()).contains(new Query.Count(2, 2007));
    assertThat(List.of(small, large, slow)).allMatch(this::exists);
  }

  @Test
  void the_setting_aborts_uploads_of_all_buckets_by_their_newest_part() throws IOException {
    var old = create("first", "old");
    var empty = create("second", "empty");
    var resumed = create("second", "resumed");
    addPart(old, 1, 5);
    addPart(resumed, 2, 5);
    now = now.plus(DAY.multipliedBy(5));
    addPart(resumed, 1, 6);
    now = now.plus(DAY.multipliedBy(2));
    var uploads = new AbandonedUploads(index, DAY, Optional.of(DAY.multipliedBy(7)), clock);

    assertThat(uploads.list().total())
        .as("a listing aborts nothing")
        .isEqualTo(new Query.Count(3, 16));
    assertThat(uploads.pass(() -> false).total().objects()).as("nor does a follower").isEqualTo(3);
    assertThat(uploads.pass(() -> true).total()).isEqualTo(new Query.Count(1, 11));

    assertThat(List.of(old, empty, resumed)).filteredOn(this::exists).containsExactly(resumed);
  }
}
