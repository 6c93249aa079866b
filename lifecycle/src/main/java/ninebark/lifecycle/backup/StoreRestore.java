package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.lifecycle.backup.RestoreDecision.Identities;
import ninebark.lifecycle.backup.RestoreDecision.Records;
import ninebark.lifecycle.backup.RestoreDecision.Search;
import ninebark.lifecycle.backup.RestoreDecision.Store;
import ninebark.metadata.BucketId;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.provider.Provider;

/**
 * Restores one archive: gathers the facts for a {@link RestoreDecision}, carries it out, and
 * records in the hold what a repetition must know. It is idempotent, and removes nothing that the
 * archive lacks. Threads: one.
 */
final class StoreRestore {

  private final RestoreTarget target;
  private final RestoreRequest request;
  private final Transcript transcript;
  private final RestoreSource source;
  private final Archive archive;
  private final RestoreHold hold;

  StoreRestore(
      RestoreTarget target, RestoreRequest request, Provider provider, Transcript transcript)
      throws IOException {
    this(target, request, provider, List.of(), transcript);
  }

  /**
   * @param choices as for {@link RestoreSource}
   */
  StoreRestore(
      RestoreTarget target,
      RestoreRequest request,
      Provider provider,
      List<RestorePointId> choices,
      Transcript transcript)
      throws IOException {
    this.target = target;
    this.request = request;
    this.transcript = transcript;
    source = new RestoreSource(target, request, provider, choices, transcript);
    archive = source.archive();
    hold = new RestoreHold(target.index());
  }

  RestoreSource source() {
    return source;
  }

  /**
   * Takes a tier over without restoring its versions yet.
   *
   * @param copies receives its newest catalog
   * @return the restore point of that catalog
   */
  PrimaryArchive takeOver(TierCopies copies) throws IOException {
    var everything = new RestoreScope(Optional.empty(), Optional.empty(), "");
    var newest = source.find(everything, _ -> {}, _ -> {}).manifest();
    source.adoptRootKey();
    holdAndTakeOver(newest);
    copies.add(request.tier().orElseThrow(), archive, newest);
    return new PrimaryArchive(
        newest, SavedSettings.read(archive, newest, _ -> {}).settings(), false);
  }

  void run() throws IOException, InterruptedException {
    var _ = run(RestoreSample.all());
  }

  /**
   * Restores the only archive of a command, and returns the restore point, if it has needed one.
   */
  Optional<Manifest> run(RestoreSample sample) throws IOException, InterruptedException {
    var attempt = new RestoreAttempt(target, List.of(source), false);
    var restored =
        run(new SharedRestoreState(new TierCopies(false), attempt, sample), Optional.empty());
    attempt.finish(transcript);
    return restored.map(PrimaryArchive::manifest);
  }

  /**
   * Restores one of the archives of a command, and returns the primary archive, which is the first
   * that the command has restored.
   *
   * @param primary the result of the last call of this command; empty in the first
   */
  Optional<PrimaryArchive> run(SharedRestoreState shared, Optional<PrimaryArchive> primary)
      throws IOException, InterruptedException {
    long earlierProblemCount = transcript.problemCount();
    var point = source.find(request.scope(), transcript::note, transcript::problem);
    var search = transcript.problemCount() > earlierProblemCount ? Search.FELL_BACK : Search.CLEAN;
    var manifest = point.manifest();
    shared.attempt().requireSamePoint(request, manifest);
    if (isOfAnotherStore(manifest, primary)) {
      return primary;
    }
    var store = Store.of(request, source.uploads(), hold.state(), hold.wasResumed());
    if (store == Store.LIVE && (point.isOwn() || source.sent().has(manifest.link()))) {
      takeOverOwnTier(manifest, search);
      return primary;
    }
    transcript.note("Restoring the state of " + manifest.time() + ".");
    var saved = SavedSettings.read(archive, manifest, transcript::problem);

    var buckets = request.scope().select(saved.settings());
    var identities = new IdentityRestore(target.identities(), request, saved, transcript);
    source.adoptRootKey();
    var decision =
        new RestoreDecision(
            request,
            store,
            hold.state(),
            request.mergesSources() ? recreatedBuckets(buckets) : Set.of(),
            primary,
            search,
            Records.of(saved),
            manifest.finished(),
            saved.settings().identityEpoch());

    holdAndTakeOver(manifest);
    shared.attempt().record(request, manifest);
    if (search == Search.FELL_BACK || !saved.isIntact()) {
      shared.attempt().fallBack();
    }
    restoreIdentities(decision.identities(), identities, saved.settings());
    restoreRetention(manifest);
    var catalog = new CatalogRestore(target, source, point, decision, shared, transcript);

    for (var bucket : buckets) {
      catalog.restore(bucket);
    }
    catalog.finish(identities);
    noteDataInTier(shared.copies());
    finish(point, decision.earlier(), transcript.problemCount() == earlierProblemCount);
    return primary.or(
        () -> Optional.of(new PrimaryArchive(manifest, saved.settings(), !archive.isTier())));
  }

  private void restoreIdentities(
      Identities decided, IdentityRestore identities, StoreSettings settings) throws IOException {
    long earlierProblemCount = transcript.problemCount();
    switch (decided) {
      case IGNORE -> {}
      case REPORT_MISSING -> identities.reportMissing();
      case REPORT_NEWER ->
          transcript.note(
              "The tier has other users, policies or keys, which may be newer, and are not restored. Repeat your last changes to them, above all revocations, before clients can reach the store.");
      case ADD_MISSING, REPLACE -> {
        identities.restore(decided == Identities.REPLACE);
        identities.noteExposedSecrets(archive, settings);
        if (transcript.problemCount() == earlierProblemCount) {
          hold.setIdentityEpoch(settings.identityEpoch());
        }
      }
    }
  }

  private void restoreRetention(Manifest manifest) throws IOException {
    var state = new BackupState(target.index(), target.cipher());
    if (request.scope().bucket().isEmpty() && manifest.keep().isPresent()) {
      state.update(current -> {
        if (current.keep().isEmpty()) {
          current.save(new BackupState.Keep("", manifest.keep().get()));
        }
      });
    }
  }

  private void noteDataInTier(TierCopies copies) {
    if (request.takesOver()) {
      var tier = request.tier().orElseThrow();
      transcript.note("The data of the tier " + tier + " stays at its provider.");
      if (!copies.verifies()) {
        transcript.note(
            "It was not read. To verify it: ninebark lifecycle tier check %s --all"
                .formatted(tier));
      }
    }
  }

  /** Places the hold, and takes the tier over if the request asks for that. */
  private void holdAndTakeOver(Manifest manifest) throws IOException {
    boolean isStore = request.scope().bucket().isEmpty();
    hold.place(isStore ? RestoreHold.Scope.STORE : RestoreHold.Scope.BUCKETS);
    hold.setUnfinished(true);
    if (isStore && new BackupState(target.index(), target.cipher()).plan().isEmpty()) {
      hold.setBackupMissing(true);
    }
    if (request.takesOver()) {
      hold.setTierRestored(request.tier().orElseThrow(), false);
      source.takeOver(request.tier().orElseThrow(), manifest);
    }
  }

  /** Returns the ids of the archive's buckets that earlier sources have recreated here. */
  private Set<BucketId> recreatedBuckets(List<StoreSettings.OfBucket> buckets) throws IOException {
    var recreated = new HashSet<BucketId>();
    for (var saved : buckets) {
      if (new BucketRestore(target, archive, saved, transcript).isRecreated()) {
        recreated.add(saved.bucket().id());
      }
    }
    return recreated;
  }

  /**
   * Takes over a tier whose catalog this index has written itself, for example to replace a lost
   * ownership record. Nothing is restored, because whatever only the catalog has was deleted later.
   */
  private void takeOverOwnTier(Manifest manifest, Search search) throws IOException {
    holdAndTakeOver(manifest);
    hold.setTierRestored(request.tier().orElseThrow(), search == Search.CLEAN);
    transcript.note(
        "This store has written the tier's catalog itself, so it has nothing to restore from it.");
  }

  /**
   * Reports a tier that does not belong to the store of the backup. Nothing shows which of the two
   * stores came first, and the catalog of the earlier store would bring back what was deleted
   * since.
   */
  private boolean isOfAnotherStore(Manifest ofTier, Optional<PrimaryArchive> primary) {
    var other =
        primary
            .filter(PrimaryArchive::isBackup)
            .map(backup -> backup.manifest().store())
            .filter(id ->
                !ArchiveSource.idOfTier(id, request.tier().orElseThrow()).equals(ofTier.store()));
    other.ifPresent(id ->
        transcript.problem(
            "tier %1$s: its catalog of %2$s is not restored, because the store of the backup (%3$s) did not write it. If it is from a later store: ninebark recover resume, and then ninebark recover store --tier %1$s=%4$s. If it is from an earlier store: ninebark lifecycle tier resume %1$s"
                .formatted(request.tier().orElseThrow(), ofTier.time(), id, request.from())));
    return other.isPresent();
  }

  /** Records what the status and the release of the hold must know about this restore. */
  private void finish(RestoreSource.Point point, RestoreHold.State earlier, boolean hasSucceeded)
      throws IOException {
    if (point.ownHead().isPresent()) {
      source.updateOwnBackup(
          point.manifest(),
          !point.isOwn() && earlier.covers(RestoreHold.Scope.DISKS) && hasSucceeded);
    }
    var scope = request.scope();
    if (hasSucceeded
        && scope.bucket().isEmpty()
        && scope.moment().isEmpty()
        && request.takesOver()) {
      hold.setTierRestored(request.tier().orElseThrow(), true);
    }
  }
}
