package ninebark.gateway.remote.backup;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.client.ListedVersion;

/**
 * Decides what a key gets besides its original versions, so that it ends as in the backup. Pure.
 *
 * <p>A backup has its copies in the order in which they became current. So a version follows newer
 * ones again if these were deleted for good. The store sorts versions by their times instead.
 *
 * <p>Example: A is written at 10:00 and B at 11:00. At 12:00, B is deleted for good, so the backup
 * has A, B, A. With their original times, B would hide A. So the plan adds a version with the bytes
 * of A and the time 12:00.
 */
final class RestorePlan {
  /**
   * A version that the store never had. Its id and time are the same in each attempt.
   *
   * @param content the copy with its bytes; empty for a delete marker
   */
  record Addition(ListedVersion version, Optional<KeptVersion> content) {}

  private RestorePlan() {}

  /**
   * Returns the delete markers, and the current object if a deleted version would hide it.
   *
   * @param history the versions of a key in the backup, oldest first
   */
  static List<Addition> additions(List<KeptVersion> history) {
    var additions = new ArrayList<Addition>();
    var newest = Instant.EPOCH;
    for (int at = 0; at < history.size(); at++) {
      var kept = history.get(at);
      boolean isLast = at == history.size() - 1;
      // The time of a copy is that of another clock, and a moment late.
      var time = later(kept.copy().lastModified(), newest.plusMillis(1));
      if (!kept.copy().isMarker()) {
        if (isLast && kept.original().lastModified().isBefore(newest)) {
          additions.add(new Addition(renamed(kept, time), Optional.of(kept)));
        }
        newest = later(newest, kept.original().lastModified());
        continue;
      }
      if (!isLast) {
        var latest = history.get(at + 1).original().lastModified().minusMillis(1);
        time = time.isAfter(latest) ? latest : time;
      }
      // Otherwise the marker was removed again.
      if (time.isAfter(newest)) {
        additions.add(new Addition(renamed(kept, time), Optional.empty()));
        newest = time;
      }
    }
    return additions;
  }

  private static Instant later(Instant one, Instant other) {
    return one.isAfter(other) ? one : other;
  }

  private static ListedVersion renamed(KeptVersion kept, Instant time) {
    var id = UUID.nameUUIDFromBytes(kept.copy().id().getBytes(StandardCharsets.UTF_8)).toString();
    var of = kept.original();
    return new ListedVersion(of.key(), id, of.isMarker(), of.etag(), of.bytes(), time, "");
  }
}
