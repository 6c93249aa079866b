package ninebark.lifecycle.backup;

import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.BucketId;
import ninebark.metadata.RestoreHold;

/**
 * Decides what one archive may supply to a restore: identities, buckets, their settings and their
 * versions. Pure; {@link StoreRestore} gathers the facts and carries the decision out.
 *
 * <p>A recovery can have several <em>sources</em>, which show the lost store at different moments:
 * the index that was recovered from the disks, the backup, and the catalog of each remote tier. A
 * restore only adds and never removes, so an older source would bring back what was deleted after
 * it. An <em>earlier</em> source is one that was restored before this archive, although its
 * contents may be newer. The {@link RestoreHold}, which lasts until the operator resumes the store,
 * remembers how new those sources were.
 *
 * <p><b>A deleted user returns</b> only if the restore point still has the user, and {@link
 * #identities} answers {@code ADD_MISSING} or {@code REPLACE}. That requires the restore of a whole
 * store, and one of two situations; the method lists the exceptions.
 *
 * <ol>
 *   <li>The store has no {@linkplain #hasEarlierSource earlier source} with which to compare the
 *       archive. Either the store is new, or the operator has asked for exactly this archive: by
 *       naming a moment or a restore point, or by {@code --overwrite} without {@code --take-over}.
 *       All users of the restore point then return.
 *   <li>The archive's identities are newer than those of all earlier sources, and the user was
 *       deleted after the archive was written.
 * </ol>
 *
 * <p>A user who has returned stays even if a newer source lacks that user. The restore then names
 * the user, so that the operator can repeat the deletion.
 *
 * @param earlier the hold as the earlier sources have left it
 * @param recreated the archive's buckets that earlier sources have recreated here; empty unless the
 *     request {@linkplain RestoreRequest#mergesSources merges sources}
 * @param followsSeparateBackup true for a tier if an earlier command of this hold has restored the
 *     backup, or has begun to
 * @param identityEpoch of the restore point; it rises with each change of the identities
 */
record RestoreDecision(
    RestoreRequest request,
    Store store,
    RestoreHold.State earlier,
    Set<BucketId> recreated,
    BackupAge backup,
    boolean followsSeparateBackup,
    Search search,
    Records records,
    long identityEpoch) {

  /** This store's own uploads to the archive, according to its index. */
  enum Uploads {
    NONE,
    UNCONFIRMED,
    CONFIRMED
  }

  /** The store that receives the archive. */
  enum Store {
    /**
     * It has served clients, and takes a tier over. It may have deleted what the tier's catalog
     * has, and no hold knows which of the two is newer.
     */
    LIVE,
    /** Its index was recovered from the disks, and had written this archive. */
    RECOVERED,
    /** It is new, or the operator has asked for this archive whatever the store contains. */
    OTHER;

    /**
     * @param wasResumed true if the store has been released from an earlier hold
     */
    static Store of(
        RestoreRequest request, Uploads uploads, RestoreHold.State hold, boolean wasResumed) {
      if (!request.mergesSources()) {
        return OTHER;
      }
      boolean isFromDisks = hold.covers(RestoreHold.Scope.DISKS);
      boolean hasServed = uploads == Uploads.NONE ? wasResumed : !isFromDisks;
      if (hasServed && request.takesOver() && !request.overwrites()) {
        return LIVE;
      }
      return isFromDisks && uploads == Uploads.CONFIRMED ? RECOVERED : OTHER;
    }
  }

  /** The date of the backup that the same command has restored, compared with that of this tier. */
  enum BackupAge {
    /** The command has restored no backup before this archive. */
    NONE,
    NOT_NEWER,
    /** An intruder may have put an earlier state of the tier back, because a tier has no locks. */
    NEWER;

    static BackupAge of(Optional<Manifest> backup, Manifest tier) {
      return backup.map(it -> tier.finished().isBefore(it.time()) ? NEWER : NOT_NEWER).orElse(NONE);
    }
  }

  /** The outcome of the search for the restore point. */
  enum Search {
    CLEAN,
    /** It has reported a problem, so the restore point may be older than the wanted one. */
    FELL_BACK
  }

  /** The condition of the restore point's records of settings and identities. */
  enum Records {
    INTACT,
    IDENTITIES_LOST,
    /** The settings of all buckets are lost, and with them the identities and their epoch. */
    ALL_LOST;

    static Records of(SavedSettings saved) {
      if (!saved.isIntact()) {
        return ALL_LOST;
      }
      return saved.identities().isPresent() ? INTACT : IDENTITIES_LOST;
    }
  }

  /** The decision on the archive's accounts, users, policies and access keys. */
  enum Identities {
    IGNORE,
    /** Those that the store lacks are named, and the operator decides. */
    REPORT_MISSING,
    /** They are lost, and only a source that is at least as new may supply them later. */
    EXCLUDE_OLDER,
    /** Those that the store lacks are added. */
    ADD_MISSING,
    /**
     * Those that the store lacks are added, and those that differ are replaced. None is removed.
     */
    REPLACE
  }

  /** The decision on one of the archive's buckets. All cases but the first leave it out. */
  enum BucketFate {
    RESTORE,
    /** A source with all buckets is newer than this bucket, and lacks it. */
    DELETED_LATER,
    /** Only dates say that the bucket was deleted, so the operator decides. */
    NOT_IN_NEWER_BACKUP,
    /** The live store may have deleted it, so the operator decides. */
    NOT_IN_LIVE_STORE
  }

  /** The decision on the settings of one bucket. */
  enum Settings {
    /**
     * They are restored, unless the bucket has {@linkplain SourceOrder#hasSettingsOf newer ones}.
     */
    RESTORE,
    /** The archive has lost them. */
    LOST,
    /**
     * The backup has supplied none, and those of the tier may be older, so the operator decides.
     */
    POSSIBLY_REVOKED
  }

  /** Returns what the archive may do to the identities. The first rule that applies decides. */
  Identities identities() {
    if (request.scope().bucket().isPresent()) {
      return Identities.IGNORE;
    }
    if (store == Store.LIVE) {
      return Identities.REPORT_MISSING;
    }
    if (records == Records.ALL_LOST) {
      return Identities.IGNORE;
    }
    if (mayPredateBackup() && earlier.identityEpoch() <= 0) {
      // The backup's epoch is unknown if its settings are lost, so dates or the operator decide.
      return backup == BackupAge.NEWER ? Identities.IGNORE : Identities.REPORT_MISSING;
    }
    if (store == Store.RECOVERED && search == Search.FELL_BACK && recreated.isEmpty()) {
      // The archive may have been set back to an earlier store, whose epochs mean nothing here.
      return Identities.IGNORE;
    }
    if (hasEarlierSource() && identityEpoch <= earlier.identityEpoch()) {
      return Identities.IGNORE;
    }
    if (records == Records.IDENTITIES_LOST) {
      return Identities.EXCLUDE_OLDER;
    }
    return hasEarlierSource() || request.overwrites() ? Identities.REPLACE : Identities.ADD_MISSING;
  }

  /**
   * Returns true for a tier that must not replace the users and settings that the backup has lost,
   * because they may have been revoked in between. Either the tier is older than the backup, or the
   * backup's date is unknown because an earlier command has restored it.
   */
  private boolean mayPredateBackup() {
    return backup == BackupAge.NEWER || (followsSeparateBackup && request.takesOver());
  }

  /**
   * Returns true if this store has received another source of the store that wrote the archive.
   * Only then can their epochs and bucket ids be compared.
   */
  private boolean hasEarlierSource() {
    return store == Store.RECOVERED || backup != BackupAge.NONE || !recreated.isEmpty();
  }

  /**
   * @param id of the bucket in the archive
   * @param isNameHere true if this store has a bucket of that name
   */
  BucketFate bucket(BucketId id, boolean isNameHere) {
    if (!recreated.contains(id)) {
      if (hasEarlierSource() && id.value() <= earlier.lastBucket()) {
        return BucketFate.DELETED_LATER;
      }
      if (backup == BackupAge.NEWER) {
        return BucketFate.NOT_IN_NEWER_BACKUP;
      }
    }
    return store == Store.LIVE && !isNameHere ? BucketFate.NOT_IN_LIVE_STORE : BucketFate.RESTORE;
  }

  /**
   * Returns what the archive may do to the settings of a bucket.
   *
   * @param lacksSettings true if no source has supplied any yet. If a newer backup has lost them,
   *     the tier may have a revoked policy
   */
  Settings settings(BucketId id, boolean lacksSettings) {
    if (records == Records.ALL_LOST) {
      return Settings.LOST;
    }
    boolean areLostInBackup = recreated.contains(id) && lacksSettings;
    return areLostInBackup && mayPredateBackup() ? Settings.POSSIBLY_REVOKED : Settings.RESTORE;
  }

  /** Returns true if the archive may add the versions that a bucket lacks. */
  boolean suppliesVersions(SourceOrder order) {
    return !order.isObsolete() || request.overwrites();
  }

  /**
   * Returns true if a version in this archive belongs in the bucket, and so is none of the {@link
   * Leftovers}. A tier may still have what was deleted before the restore point of the backup.
   *
   * @param hasOtherSource true if another archive of this command vouches for the bucket
   */
  boolean vouchesFor(BucketId id, SourceOrder order, boolean hasOtherSource) {
    if (backup == BackupAge.NONE) {
      return true;
    }
    return hasOtherSource
        ? !order.isObsolete() && !order.isOfUnknownAge()
        : backup == BackupAge.NOT_NEWER && id.value() > earlier.lastBucket();
  }
}
