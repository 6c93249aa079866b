package ninebark.lifecycle.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.metadata.Index;
import ninebark.metadata.RestoreHold;

/**
 * One run of a command that restores, which must fit the earlier attempts of the same hold.
 *
 * <p>A restore only adds and never removes. So a store that received several states one after the
 * other would keep the objects and users that were deleted between them. Two rules keep such a
 * mixture from passing for an exact recovery:
 *
 * <ol>
 *   <li>The first recovery into a new store fixes its sources and their restore points. A command
 *       that names others is refused. The rule does not concern single buckets, nor a store with a
 *       history of its own, which has more than any restore point anyway.
 *   <li>If damage has forced an attempt to use older data, each later attempt reports that, even if
 *       the provider has repaired the damage since.
 * </ol>
 *
 * <p>Both rules end with the hold, because the operator has then accepted the store as it is.
 * Threads: one.
 */
final class RestoreAttempt {
  private static final String SOURCES = "sources";
  private static final String OLDER_DATA = "older-data";
  private static final String WAYS_FORWARD =
      "To change that, recover into an empty store, and name all sources in one 'ninebark recover store'. To add to this store instead, restore single buckets with 'ninebark backup restore s3://BUCKET', or run 'ninebark recover resume' first";

  private final RestoreHold hold;
  private final String sources;
  private final boolean fillsNewStore;
  private final boolean followsOlderData;
  private boolean hasOlderData;

  /**
   * Begins an attempt, and changes nothing yet.
   *
   * @param archives all archives of the command: the backup first, and the tiers by their names
   * @param hasNoBackup true if the operator has said that there is no backup
   * @throws IOException if the command is refused
   */
  RestoreAttempt(RestoreTarget target, List<RestoreSource> archives, boolean hasNoBackup)
      throws IOException {
    hold = new RestoreHold(target.index());
    var first = archives.getFirst().request();
    boolean isWhole = first.scope().bucket().isEmpty();
    boolean isFromDisks = hold.state().covers(RestoreHold.Scope.DISKS);
    boolean hasHistory = isFromDisks || hold.wasResumed();
    for (var archive : archives) {
      hasHistory |= archive.uploads() != RestoreDecision.Uploads.NONE;
    }
    fillsNewStore = isWhole && !hasHistory;
    followsOlderData = hold.noteOfRestore(OLDER_DATA).isPresent();
    sources = describe(archives);
    var other = hold.noteOfRestore(SOURCES).filter(earlier -> !earlier.equals(sources));
    if (fillsNewStore && other.isPresent()) {
      throw new IOException(
          "this store is being recovered from %s, but the command names %s. A repetition must name the same sources. %s"
              .formatted(other.get(), sources, WAYS_FORWARD));
    }
    boolean knowsBackup = new BackupState(target.index(), target.cipher()).plan().isPresent();
    // With --overwrite, the operator settles a conflict that the recovery of an index has named.
    boolean mayNeedBackup = !hasHistory || (isFromDisks && knowsBackup && !first.overwrites());
    if (isWhole && first.takesOver() && mayNeedBackup && !hasNoBackup) {
      throw new IOException(
          "the command names no backup, which would have to be restored before the tiers. Run 'ninebark recover store' with --tier CLASS=URL for each tier, and name the backup with --from. If there is no backup, add --no-backup instead, and a tier supplies the users and settings");
    }
  }

  private static String describe(List<RestoreSource> archives) {
    var names =
        archives.stream()
            .map(archive -> nameOf(archive.request()))
            .collect(Collectors.joining(" and "));
    // The catalogs of tiers add nothing to an earlier state, so no restore point would show --at.
    boolean isEarlier = archives.getFirst().request().scope().moment().isPresent();
    return archives.size() > 1 && isEarlier ? names + " with --at" : names;
  }

  private static String nameOf(RestoreRequest archive) {
    return archive.tier().map(tier -> "the tier " + tier).orElse("the backup");
  }

  /** Returns the id of the restore point that earlier attempts have taken from an archive. */
  static Optional<String> earlierPoint(Index index, RestoreRequest archive) throws IOException {
    return new RestoreHold(index).noteOfRestore(nameOf(archive));
  }

  boolean fillsNewStore() {
    return fillsNewStore;
  }

  /** Refuses a restore point if an earlier attempt has taken another from the same archive. */
  void requireSamePoint(RestoreRequest archive, Manifest point) throws IOException {
    var other = earlierPoint(hold.index(), archive).filter(id -> !id.equals(idOf(point)));
    if (fillsNewStore && other.isPresent()) {
      throw new IOException(
          "this store has received another restore point of %s than that of %s. A repetition must use the same one, so continue with --restore-point %s. %s"
              .formatted(nameOf(archive), point.time(), other.get(), WAYS_FORWARD));
    }
  }

  /** Records a restore point in the hold, before anything of it is restored. */
  void record(RestoreRequest archive, Manifest point) throws IOException {
    if (fillsNewStore) {
      hold.setNoteOfRestore(SOURCES, sources);
      hold.setNoteOfRestore(nameOf(archive), idOf(point));
    }
  }

  private static String idOf(Manifest point) {
    return RestorePointId.of(point.link()).orElseThrow().toString();
  }

  /**
   * Records that older data is about to be restored. That must come before the data, because the
   * command may be interrupted.
   *
   * @throws UncheckedIOException if the index fails, so that a catalog's callback can call this
   */
  void fallBack() {
    try {
      if (!hasOlderData) {
        hold.setNoteOfRestore(OLDER_DATA, "yes");
        hasOlderData = true;
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Ends an attempt that has gone through all its archives. */
  void finish(Transcript transcript) throws IOException {
    if (followsOlderData) {
      transcript.problem(
          "an earlier attempt had to use older data, so this store may have objects, buckets or users that were deleted later. For an exact result, recover into an empty store. Otherwise look at the data, and run 'ninebark recover resume'");
    }
    hold.setUnfinished(transcript.problemCount() > 0);
  }
}
