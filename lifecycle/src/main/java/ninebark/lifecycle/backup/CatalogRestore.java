package ninebark.lifecycle.backup;

import java.io.IOException;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.Bucket;
import ninebark.storagenode.units.Amounts;

/**
 * Restores the buckets of one restore point with their versions, as far as the {@link
 * RestoreDecision} allows. Threads: one.
 */
final class CatalogRestore {
  private final RestoreTarget target;
  private final Archive archive;
  private final RestoreSource.Point point;
  private final RestoreDecision decision;
  private final RestoreRequest request;
  private final Leftovers leftovers;
  private final Transcript transcript;
  private final Catalog catalog;
  private final RestoreCursor cursor;
  private final VersionRestore versions;

  CatalogRestore(
      RestoreTarget target,
      RestoreSource source,
      RestoreSource.Point point,
      RestoreDecision decision,
      SharedRestoreState shared,
      Transcript transcript)
      throws IOException {
    this.target = target;
    this.point = point;
    this.decision = decision;
    this.transcript = transcript;
    archive = source.archive();
    request = decision.request();
    leftovers = shared.leftovers();
    catalog =
        new Catalog(
            archive,
            point.manifest().runs(),
            damage -> {
              transcript.problem(damage);
              leftovers.fallBack();
            });
    var places = new VersionOrder(target.index(), archive, point.manifest(), point.isOwn());
    cursor = new RestoreCursor(source.state(), point.manifest(), request, transcript);
    versions =
        new VersionRestore(
            target,
            archive,
            catalog,
            places,
            request.overwrites(),
            request.tier().filter(_ -> request.takesOver()),
            shared.copies(),
            cursor,
            shared.sample(),
            transcript);
  }

  /**
   * @param followsFailedBackup true for a tier that supplies what the backup could not, and with it
   *     what was deleted in between
   */
  void restore(StoreSettings.OfBucket saved, boolean followsFailedBackup)
      throws IOException, InterruptedException {
    var name = saved.bucket().name();
    boolean isNameHere = target.index().findBucket(name.value()).isPresent();
    switch (decision.bucket(saved.bucket().id(), isNameHere)) {
      case RESTORE -> restoreBucket(saved, followsFailedBackup);
      case DELETED_LATER -> transcript.note("bucket %s: was deleted later".formatted(name));
      case NOT_IN_NEWER_BACKUP ->
          transcript.problem(
              "bucket %1$s: not restored, because the backup is newer than the tier and lacks it. If it was not deleted: ninebark backup restore s3://%1$s --from %2$s --tier %3$s. Then, or if it was: ninebark lifecycle tier resume %3$s"
                  .formatted(name, request.from(), request.tier().orElseThrow()));
      case NOT_IN_LIVE_STORE ->
          transcript.problem(request.describeOnlyInTier("bucket " + name, " s3://" + name));
    }
  }

  private void restoreBucket(StoreSettings.OfBucket saved, boolean followsFailedBackup)
      throws IOException, InterruptedException {
    var id = saved.bucket().id();
    var manifest = point.manifest();
    var bucket = new BucketRestore(target, archive, saved, transcript);
    catalog.select(id, request.scope().prefix());
    var prepared = bucket.prepare(request.overwrites());
    if (prepared.isEmpty()) {
      versions.skip();
      return;
    }
    var here = prepared.get();
    long problemCount = transcript.problemCount();
    var order = bucket.order(here, manifest, request);
    leftovers.enter(here.id());
    if (decision.vouchesFor(id, order, leftovers.hasSource(here.id()))) {
      leftovers.add(
          here.id(), new Leftovers.Source(archive, request.tier(), manifest, id, point.isOwn()));
    }
    if (decision.suppliesVersions(order)) {
      if (followsFailedBackup) {
        leftovers.mark(here.id());
      }
      long addedCount = versions.restoreInto(here, order);
      if (addedCount > 0) {
        reportIfPossiblyDeleted(here, order, Amounts.count(addedCount, "version"));
      }
    } else {
      transcript.note("bucket %s: has nothing newer".formatted(here.name()));
      versions.repairIn(here);
    }
    switch (decision.settings(id, here.documents().contains(BucketRestore.RESTORING))) {
      case RESTORE -> {
        boolean isWhole = transcript.problemCount() == problemCount && manifest.hasAllChanges();
        bucket.finish(here, request, order, isWhole);
      }
      case LOST -> {}
      case POSSIBLY_REVOKED ->
          transcript.problem(
              "bucket %1$s: has no settings, because the backup has supplied none and the tier's settings may contain a revoked policy. If the restore of the backup was interrupted, repeat it. To accept the tier's settings, together with its versions that were deleted later: ninebark backup restore s3://%1$s --from %2$s --tier %3$s. Whether you accept them or not, finish with: ninebark lifecycle tier resume %3$s"
                  .formatted(here.name(), request.from(), request.tier().orElseThrow()));
    }
  }

  private void reportIfPossiblyDeleted(Bucket here, SourceOrder order, String added)
      throws IOException {
    if (decision.store() == RestoreDecision.Store.LIVE && !point.isChosen()) {
      transcript.problem(
          "bucket %s: the tier has added %s. That is right if this server was set back to an earlier state. Otherwise your clients had deleted them, so look at the bucket, and then repeat the command"
              .formatted(here.name(), added));
    }
    // A tier that looks newer may have been written while the clock was ahead.
    if (decision.backup() != RestoreDecision.BackupAge.NONE && order.isOfUnknownAge()) {
      leftovers.mark(here.id());
      transcript.problem(
          "bucket %s: the tier has added %s that the backup lacks, and that your clients had probably deleted if the tier is the older source. Only dates could show which is older, so look at the bucket before you resume"
              .formatted(here.name(), added));
    }
  }

  /** Restores the KMS keys that the versions need, and reports the result. */
  void finish(IdentityRestore identities) throws IOException {
    identities.restoreKmsKeys(versions.kmsKeys());
    cursor.finish();
    identities.notePendingDeletions(versions.kmsKeys());
    transcript.note(versions.summary());
  }
}
