package ninebark.lifecycle.backup;

import java.time.Instant;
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
 * the index that was recovered from the disks, the backup, and the catalog of each remote tier.
 * They are restored in that order. The {@link PrimaryArchive} alone supplies users and settings.
 * The other tiers only add versions, and the buckets that it lacks. {@link RestoreAttempt} refuses
 * the commands that would mix sources in another way.
 *
 * <p><b>A deleted user returns</b> only if the restore point of the primary archive still has the
 * user, and the command restores a whole store. A recovered index takes users only from an archive
 * whose identities are newer than its own, unless the operator has asked for exactly this archive:
 * by naming a moment or a restore point, or by {@code --overwrite} without {@code --take-over}.
 *
 * @param earlier the hold as a recovered index or an earlier attempt has left it
 * @param recreated the archive's buckets that earlier sources have recreated here; empty unless the
 *     request {@linkplain RestoreRequest#mergesSources merges sources}
 * @param primary empty if this archive is the primary one
 * @param finished the time at which the restore point was finished
 * @param identityEpoch of the restore point; it rises with each change of the identities
 */
record RestoreDecision(
    RestoreRequest request,
    Store store,
    RestoreHold.State earlier,
    Set<BucketId> recreated,
    Optional<PrimaryArchive> primary,
    Search search,
    Records records,
    Instant finished,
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
    /** They are not restored, but the operator learns that the store's identities are outdated. */
    REPORT_NEWER,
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
     * The primary archive has the bucket. A tier does not even replace settings that it has lost.
     */
    OF_PRIMARY
  }

  /** Returns what the archive may do to the identities. The first rule that applies decides. */
  Identities identities() {
    if (request.scope().bucket().isPresent()) {
      return Identities.IGNORE;
    }
    if (store == Store.LIVE) {
      return Identities.REPORT_MISSING;
    }
    if (primary.isPresent()) {
      long restored = Math.max(earlier.identityEpoch(), primary.get().settings().identityEpoch());
      return identityEpoch > restored ? Identities.REPORT_NEWER : Identities.IGNORE;
    }
    if (records != Records.INTACT) {
      return Identities.IGNORE;
    }
    if (store == Store.RECOVERED && search == Search.FELL_BACK && recreated.isEmpty()) {
      // The archive may have been set back to an earlier store, whose epochs mean nothing here.
      return Identities.IGNORE;
    }
    if (hasEarlierSource() && identityEpoch <= earlier.identityEpoch()) {
      return Identities.IGNORE;
    }

    return hasEarlierSource() || request.overwrites() ? Identities.REPLACE : Identities.ADD_MISSING;
  }

  /**
   * Returns true if this store has received another source of the store that wrote the archive.
   * Only then can their epochs and bucket ids be compared.
   */
  private boolean hasEarlierSource() {
    return store == Store.RECOVERED || !recreated.isEmpty();
  }

  /**
   * @param id of the bucket in the archive
   * @param isNameHere true if this store has a bucket of that name
   */
  BucketFate bucket(BucketId id, boolean isNameHere) {
    if (!recreated.contains(id)) {
      if (((hasEarlierSource() || backup().isPresent()) && id.value() <= earlier.lastBucket())
          || primary.filter(it -> it.hasOutlived(id)).isPresent()) {
        return BucketFate.DELETED_LATER;
      }
      // An intruder may have put an earlier state of the tier back, because a tier has no locks.
      if (backup().filter(it -> finished.isBefore(it.time())).isPresent()) {
        return BucketFate.NOT_IN_NEWER_BACKUP;
      }
    }
    return store == Store.LIVE && !isNameHere ? BucketFate.NOT_IN_LIVE_STORE : BucketFate.RESTORE;
  }

  /** Returns what the archive may do to the settings of a bucket. */
  Settings settings(BucketId id) {
    if (records == Records.ALL_LOST) {
      return Settings.LOST;
    }
    boolean isOfPrimary = recreated.contains(id) && primary.filter(it -> it.has(id)).isPresent();
    return isOfPrimary ? Settings.OF_PRIMARY : Settings.RESTORE;
  }

  /** Returns the restore point of the backup that the command has restored before this tier. */
  Optional<Manifest> backup() {
    return primary.filter(PrimaryArchive::isBackup).map(PrimaryArchive::manifest);
  }

  /** Returns true if the archive may add the versions that a bucket lacks. */
  boolean suppliesVersions(SourceOrder order) {
    return !order.isObsolete() || request.overwrites();
  }
}
