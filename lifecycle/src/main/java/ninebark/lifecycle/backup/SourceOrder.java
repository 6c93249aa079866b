package ninebark.lifecycle.backup;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Bucket;
import ninebark.metadata.ClusterClock;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.HeldBucket.Origin;
import ninebark.metadata.HeldBucket.Position;
import ninebark.metadata.ReplayedWrites;

/**
 * Decides between an archive and what a bucket has received from earlier sources of the same
 * recovery. Pure.
 *
 * <p>The snapshot of the index, the backup and the tiers show a bucket at different moments. The
 * newer source wins. All of them follow the bucket's change feed, so its numbers say which source
 * is newer. Dates decide only where there are no such numbers. If the evidence is contradictory,
 * nothing is replaced and the restore names the object.
 *
 * @param origin empty if the bucket's content is not from a recovery of the archive's store, or if
 *     the operator asked for a certain bucket or moment; the archive then only adds what is missing
 * @param position of the archive
 * @param heldSince clients have written the objects with later dates
 */
record SourceOrder(
    Optional<Origin> origin,
    Position position,
    boolean isTier,
    Instant heldSince,
    ClusterClock clock,
    ReplayedWrites replayed) {
  /** For this long after a wrong clock was corrected, an archive may have dates from before. */
  private static final Duration DOUBT_AFTER_CORRECTION = Duration.ofDays(30);

  /** The object that stays if the bucket and the archive have different null versions of a key. */
  enum Winner {
    ARCHIVE,
    BUCKET,
    /** Only the operator can decide. */
    UNKNOWN
  }

  static Position positionOf(Manifest manifest, Bucket saved) {
    // An incomplete manifest may lack changes before its cursors.
    var progress =
        Optional.ofNullable(manifest.progress().get(saved.id().value()))
            .filter(_ -> manifest.hasAllChanges());
    return new Position(progress.map(each -> each.cursors()).orElse(Map.of()), manifest.time());
  }

  /** Returns true if the archive is newer than all earlier sources. */
  boolean isNewer() {
    return origin.filter(known -> position.isAfter(known.newest())).isPresent();
  }

  boolean isOlder() {
    return origin.filter(known -> known.newest().isAfter(position)).isPresent();
  }

  /**
   * Returns true if a source with all versions was at least as new. A version that only this
   * archive has was then deleted, and must not return. Dates never decide that, because a wrong
   * decision would lose versions.
   */
  boolean isObsolete() {
    return origin
        .map(Origin::complete)
        .filter(position::isComparableBySequence)
        .filter(complete -> isTier ? !position.isAfter(complete) : complete.isAfter(position))
        .isPresent();
  }

  /**
   * Returns true if the bucket has received a source with all versions, but the change feed does
   * not show whether that source is newer, for example because the index was split in between.
   */
  boolean isOfUnknownAge() {
    return origin
        .map(Origin::complete)
        .filter(complete -> !complete.equals(Position.NONE))
        .filter(complete -> !position.isComparableBySequence(complete))
        .isPresent();
  }

  /** Returns true for a backup of which the bucket has not received all versions yet. */
  boolean isUnfinishedBackup() {
    return !isTier && origin.filter(known -> position.isAfter(known.complete())).isPresent();
  }

  /** Returns true unless the change feed shows that the archive has all changes of a position. */
  boolean mayPredate(Position other) {
    return !position.isComparableBySequence(other) || other.isAfter(position);
  }

  /** Returns true if the bucket has received these settings or newer settings. */
  boolean hasSettingsOf(Bucket saved) {
    return origin.filter(known -> known.settingsEpoch() >= saved.epoch()).isPresent();
  }

  /**
   * @param here the date of the object in the bucket
   * @param saved the date of the object in the archive
   */
  Winner winner(Instant here, Instant saved) {
    var now = Instant.ofEpochMilli(clock.millis());
    boolean isSavedLater = saved.isAfter(here);
    if (origin.isEmpty() || (!here.isBefore(heldSince) && !here.isAfter(now))) {
      // A client's object stays. A take-over is there to add what is missing, so that is no fault.
      return isTier && !isSavedLater ? Winner.BUCKET : Winner.UNKNOWN;
    }
    if (replayed.include(here)) {
      // A replayed write has no number in the change feed, but it is newer than the snapshot.
      if (!isNewer()) {
        return Winner.BUCKET;
      }
      if (saved.isAfter(now) || here.isAfter(now) || wasClockCorrected()) {
        return Winner.UNKNOWN;
      }
      return isSavedLater ? Winner.ARCHIVE : Winner.BUCKET;
    }
    if (isNewer()) {
      boolean isCertain = position.isComparableBySequence(origin.get().newest()) || isSavedLater;
      return isCertain ? Winner.ARCHIVE : Winner.UNKNOWN;
    }
    return isSavedLater ? Winner.UNKNOWN : Winner.BUCKET;
  }

  private boolean wasClockCorrected() {
    return clock.correctedAt() > 0
        && clock.millis() - clock.correctedAt() < DOUBT_AFTER_CORRECTION.toMillis();
  }

  /**
   * Returns the record of the hold after the archive was restored; empty if it stays as it is.
   *
   * @param isWhole true if no version of the archive is missing
   * @param hasAllSettings false if the archive has not supplied all its settings, so that a
   *     repetition tries again
   */
  Optional<HeldBucket> after(Bucket saved, boolean isWhole, boolean hasAllSettings) {

    return origin
        .map(known ->
            new Origin(
                known.id(),
                Optional.of(saved.created()),
                hasAllSettings
                    ? Math.max(known.settingsEpoch(), saved.epoch())
                    : known.settingsEpoch(),
                isWhole && isNewer() ? position : known.newest(),
                isWhole && !isTier && position.isAfter(known.complete())
                    ? position
                    : known.complete()))
        .map(next -> new HeldBucket(heldSince, Optional.of(next)));
  }
}
