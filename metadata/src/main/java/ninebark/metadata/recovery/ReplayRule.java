package ninebark.metadata.recovery;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.ClusterClock;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionState;
import ninebark.metadata.recovery.ContentAssembler.CompleteContent;
import ninebark.metadata.snapshot.Snapshot;

/**
 * Decides which contents on the disks are newer than the snapshot, so that older bytes never
 * replace newer ones. Pure.
 *
 * <p>The index itself gives most of the order: a stripe that the snapshot references or has as
 * garbage is older than the snapshot, and never reaches this class. Three kinds of unknown stripes
 * remain. Most are uploads that were committed later. Some are uploads that were never committed.
 * Others are copies that the store made for a pack or another class, of an object that may have
 * been replaced while it was copied. Shards have no sequence number, so their dates must separate
 * these. A content that is in doubt is named and not replayed.
 *
 * @param clock that of the snapshot
 * @param now the time of the recovery, by a clock that the operator can check
 * @param newestKnownMillis creation time of the snapshot's newest stripe that is not in the future
 */
record ReplayRule(ClusterClock clock, long gcWatermark, Instant now, long newestKnownMillis) {
  /**
   * Maximum time between an object's last stripe and its commit. An object that is older than the
   * snapshot by more than this, and not in the snapshot, was never acknowledged or was deleted.
   */
  static final Duration MAX_COMMIT_TIME = Duration.ofMinutes(10);

  private static final String OUTDATED =
      "older than the snapshot of the index, which does not reference it: never acknowledged, or deleted";

  private boolean isInFuture(long millis) {
    return millis > now.plus(Snapshot.CLOCK_MARGIN).toEpochMilli();
  }

  /**
   * Returns true if the snapshot was taken by a clock that was ahead, and the content was written
   * after that clock was corrected. It is then newer than all contents with later dates.
   */
  boolean isAfterCorrection(CompleteContent content, Instant takenAt) {
    return isInFuture(takenAt.toEpochMilli())
        && !isInFuture(content.createdMillis())
        && content.uploadedMillis() > Math.max(clock.beforeJump(), newestKnownMillis);
  }

  /**
   * Returns why a content is not replayed; empty if it is.
   *
   * @param takenAt the time of the snapshot that has, or would have, its key
   * @param put its command, if it is an object
   * @param here the newest version of that key in the index
   */
  Optional<String> objection(
      CompleteContent content,
      Instant takenAt,
      Optional<Command.PutObject> put,
      Optional<VersionState> here) {
    boolean isLate = isAfterCorrection(content, takenAt);
    if (isLate && !content.isCopy()) {
      return Optional.empty();
    }
    boolean isTooOld = content.createdMillis() < takenAt.minus(MAX_COMMIT_TIME).toEpochMilli();
    if ((isTooOld && !isLate) || isFromBeforeCorrection(content)) {
      return Optional.of(OUTDATED);
    }
    boolean isPacked = content.isPacked();
    if (!isPacked && put.flatMap(command -> command.object().imported()).isPresent()) {
      // The record has the version's own date and id, by which the state machine orders it.
      return Optional.empty();
    }
    if (!isPacked && content.isCopy() && put.isPresent() && hasSameBytes(here, put.get())) {
      return Optional.empty();
    }
    boolean isOlderThanSnapshot = content.uploadedMillis() < takenAt.toEpochMilli() && !isLate;
    if (content.isCopy()
        && (isOlderThanSnapshot || (wasCorrected() && isLaterThanItsCopy(content)))) {
      return Optional.of(
          "a copy of data that was replaced or deleted before the snapshot of the index");
    }
    boolean isReplaced =
        (content.isCopy() || isOlderThanSnapshot)
            && here.filter(
                    newest -> newest.lastModified().toEpochMilli() > content.uploadedMillis())
                .isPresent();
    return isReplaced
        ? Optional.of("its key has a newer object or a delete marker")
        : Optional.empty();
  }

  /** Returns true if the key has only this object, which a transition has copied, for example. */
  private static boolean hasSameBytes(Optional<VersionState> here, Command.PutObject put) {
    return here.filter(newest -> newest.id().equals(VersionId.NULL))
        .flatMap(VersionState::object)
        .map(ObjectInfo::etag)
        .equals(Optional.of(put.object().etag()));
  }

  /** Returns true if a clock that was ahead has dated the upload, and was corrected since. */
  private boolean isFromBeforeCorrection(CompleteContent content) {
    // A GC watermark in the future gives this date to all new stripes.
    if (content.uploadedMillis() == gcWatermark + 1) {
      return false;
    }
    return wasCorrected()
        && ((content.isPacked() && isLaterThanItsCopy(content))
            || isInFuture(content.createdMillis()));
  }

  /** Returns true if the snapshot was taken after a clock that was ahead had been corrected. */
  private boolean wasCorrected() {
    return clock.correctedAt() > 0 && !isInFuture(clock.millis());
  }

  private static boolean isLaterThanItsCopy(CompleteContent content) {
    return content.uploadedMillis() > content.storedMillis() + Snapshot.CLOCK_MARGIN.toMillis();
  }
}
