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
  private final RestoreAttempt attempt;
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
    attempt = shared.attempt();
    catalog =
        new Catalog(
            archive,
            point.manifest().runs(),
            damage -> {
              transcript.problem(damage);
              attempt.fallBack();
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

  void restore(StoreSettings.OfBucket saved) throws IOException, InterruptedException {
    var name = saved.bucket().name();
    boolean isNameHere = target.index().findBucket(name.value()).isPresent();
    switch (decision.bucket(saved.bucket().id(), isNameHere)) {
      case RESTORE -> restoreBucket(saved);
      case DELETED_LATER -> transcript.note("bucket %s: was deleted later".formatted(name));
      case NOT_IN_NEWER_BACKUP ->
          transcript.problem(
              "bucket %1$s: not restored, because the backup is newer than the tier and lacks it. If it was not deleted: ninebark backup restore s3://%1$s --from %2$s --tier %3$s. Then, or if it was: ninebark lifecycle tier resume %3$s"
                  .formatted(name, request.from(), request.tier().orElseThrow()));
      case NOT_IN_LIVE_STORE ->
          transcript.problem(request.describeOnlyInTier("bucket " + name, " s3://" + name));
    }
  }

  private void restoreBucket(StoreSettings.OfBucket saved)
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

    if (decision.suppliesVersions(order)) {
      // A tier supplies what the backup could not, and with it what was deleted in between.
      boolean mayBeOlder =
          decision
              .primary()
              .filter(primary -> primary.isBackup() && primary.has(id))
              .filter(backup ->
                  order.mayPredate(SourceOrder.positionOf(backup.manifest(), saved.bucket())))
              .isPresent();
      long addedCount =
          versions.restoreInto(here, order, mayBeOlder ? attempt::fallBack : () -> {});
      if (addedCount > 0) {
        reportIfPossiblyDeleted(here, order, Amounts.count(addedCount, "version"));
      }
    } else {
      transcript.note("bucket %s: has nothing newer".formatted(here.name()));
      versions.repairIn(here);
    }
    boolean isWhole = transcript.problemCount() == problemCount && manifest.hasAllChanges();
    switch (decision.settings(id)) {
      case RESTORE -> bucket.finish(here, request, order, isWhole);
      case OF_PRIMARY -> bucket.finishWithoutSettings(here, request, order, isWhole);
      case LOST -> {}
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
    if (decision.backup().isPresent() && order.isOfUnknownAge()) {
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
