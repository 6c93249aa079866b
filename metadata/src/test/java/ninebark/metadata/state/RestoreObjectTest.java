package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Reply;
import ninebark.metadata.Restore;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.Test;

/** A restore makes an archived version readable for some days. */
class RestoreObjectTest {
  private static final String KEY = "key";
  private static final String ARCHIVE = "GLACIER";
  private static final Duration DELAY = Duration.ofHours(3);

  private final OneBucket bucket = new OneBucket(Versioning.ENABLED);

  private void put(String storageClass) {
    bucket.submit(
        OneBucket.putting(KEY, bucket.stripe(1), storageClass, List.of(), Optional.empty()));
  }

  private Reply.RestoreObject restore(VersionSelector version, int days) {
    return bucket.submit(
        new Command.RestoreObject(
            ID, new ObjectKey(KEY), version, ARCHIVE, DELAY, days, Duration.ofDays(1)));
  }

  private static Instant day(int number) {
    return Instant.EPOCH.plus(Duration.ofDays(number));
  }

  @Test
  void a_readable_restore_is_extended_from_now_and_an_expired_one_begins_again() {
    put(ARCHIVE);
    bucket.nowMillis = day(1).minusSeconds(1).toEpochMilli();
    var ready = bucket.now().plus(DELAY);

    assertThat(restore(VersionSelector.CURRENT, 2)).isEqualTo(new Reply.RestoreObject.Started());
    assertThat(restore(VersionSelector.CURRENT, 9)).isEqualTo(new Reply.RestoreObject.InProgress());
    assertThat(bucket.info(KEY).restore()).contains(new Restore(ready, day(4)));

    bucket.nowMillis = day(3).toEpochMilli();
    assertThat(restore(VersionSelector.CURRENT, 2)).isEqualTo(new Reply.RestoreObject.Extended());
    assertThat(bucket.info(KEY).restore()).contains(new Restore(ready, day(6)));

    bucket.nowMillis = day(6).toEpochMilli();
    assertThat(restore(VersionSelector.CURRENT, 1)).isEqualTo(new Reply.RestoreObject.Started());
    assertThat(bucket.info(KEY).restore()).contains(new Restore(day(6).plus(DELAY), day(8)));
  }

  @Test
  void a_refusal_says_what_was_found_instead_of_an_archived_object() {
    assertThat(restore(VersionSelector.CURRENT, 1)).isEqualTo(new Reply.RestoreObject.NoSuchKey());
    put("STANDARD");
    assertThat(restore(new VersionSelector.Exactly(VersionId.NULL), 1))
        .isEqualTo(new Reply.RestoreObject.NoSuchVersion());
    assertThat(restore(VersionSelector.CURRENT, 1))
        .isEqualTo(new Reply.RestoreObject.StorageClassChanged());
    var marker = ((Reply.DeleteObject.MarkerAdded) bucket.delete(KEY)).version();
    assertThat(restore(VersionSelector.CURRENT, 1))
        .isEqualTo(new Reply.RestoreObject.IsDeleteMarker(marker));
  }
}
