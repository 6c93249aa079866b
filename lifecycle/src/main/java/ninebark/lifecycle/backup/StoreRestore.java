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
import ninebark.lifecycle.backup.RestoreDecision.BackupAge;
import ninebark.lifecycle.backup.RestoreDecision.Identities;
import ninebark.lifecycle.backup.RestoreDecision.Records;
import ninebark.lifecycle.backup.RestoreDecision.Search;
import ninebark.lifecycle.backup.RestoreDecision.Store;
import ninebark.metadata.BucketId;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.provider.Provider;

/**
 * Restores one archive: gathers the facts for a {@link RestoreDecision}, carries it out, and
 * records in the hold what later sources must know. It is idempotent, and removes nothing that the
 * archive lacks. Threads: one.
 */
final class StoreRestore {

  /** The hold records this in place of a digest once it has received different restore points. */
  private static final String SEVERAL = "several";

  /** Follows the digest in the hold if the operator had to choose a restore point. */
  private static final String CHOSEN = " chosen";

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
   */
  void takeOver(TierCopies copies) throws IOException {
    var everything = new RestoreScope(Optional.empty(), Optional.empty(), "");
    var newest = source.find(everything, _ -> {}, _ -> {}).manifest();
    source.adoptRootKey();
    holdAndTakeOver(newest);
    copies.add(request.tier().orElseThrow(), archive, newest);
  }

  void run() throws IOException, InterruptedException {
    run(RestoreSample.all());
  }

  /** Restores the only archive of a command, and returns its restore point. */
  Manifest run(RestoreSample sample) throws IOException, InterruptedException {
    var leftovers = new Leftovers(target.index(), request.scope(), transcript);
    long earlierProblemCount = transcript.problemCount();
    var manifest =
        run(new SharedRestoreState(new TierCopies(false), leftovers, sample), Optional.empty());
    leftovers.report();
    hold.setUnfinished(transcript.problemCount() > earlierProblemCount);
    return manifest;
  }

  /**
   * Restores one of the archives of a command, and returns its restore point.
   *
   * @param backup the restore point of the backup that the command has restored before this tier
   */
  Manifest run(SharedRestoreState shared, Optional<Manifest> backup)
      throws IOException, InterruptedException {
    long earlierProblemCount = transcript.problemCount();
    var point = source.find(request.scope(), transcript::note, transcript::problem);
    var search = transcript.problemCount() > earlierProblemCount ? Search.FELL_BACK : Search.CLEAN;
    var manifest = point.manifest();
    if (isOfAnotherStore(manifest, backup)) {
      return manifest;
    }
    var store = Store.of(request, source.uploads(), hold.state(), hold.wasResumed());
    if (store == Store.LIVE && (point.isOwn() || source.sent().has(manifest.link()))) {
      takeOverOwnTier(manifest, search);
      if (backup.isEmpty()) {
        shared.leftovers().skip();
      }
      return manifest;
    }
    transcript.note("Restoring the state of " + manifest.time() + ".");
    var saved = SavedSettings.read(archive, manifest, transcript::problem);
    if (search == Search.FELL_BACK || !saved.isIntact()) {
      shared.leftovers().fallBack();
    }
    var buckets = request.scope().select(saved.settings());
    var identities = new IdentityRestore(target.identities(), request, saved, transcript);
    source.adoptRootKey();
    var decision =
        new RestoreDecision(
            request,
            store,
            hold.state(),
            request.mergesSources() ? recreatedBuckets(buckets) : Set.of(),
            BackupAge.of(backup, manifest),
            backup.isEmpty() && archive.isTier() && hold.received(Optional.empty()).isPresent(),
            search,
            Records.of(saved),
            saved.settings().identityEpoch());

    holdAndTakeOver(manifest);
    boolean isMixed = recordReceived(point, shared.leftovers());
    if (isMixed && saved.identities().isPresent() && backup.isEmpty()) {
      identities.reportLeftovers();
    }
    restoreIdentities(decision.identities(), identities, saved.settings(), earlierProblemCount);
    restoreRetention(manifest);
    var catalog = new CatalogRestore(target, source, point, decision, shared, transcript);
    boolean followsFailedBackup =
        backup.isPresent()
            ? earlierProblemCount > 0
            : decision.followsSeparateBackup() && decision.earlier().isUnfinished();
    for (var bucket : buckets) {
      catalog.restore(bucket, followsFailedBackup);
    }
    catalog.finish(identities);
    noteDataInTier(shared.copies());
    finish(
        point,
        decision.earlier(),
        saved.settings(),
        transcript.problemCount() == earlierProblemCount);
    return manifest;
  }

  private void restoreIdentities(
      Identities decided,
      IdentityRestore identities,
      StoreSettings settings,
      long earlierProblemCount)
      throws IOException {
    // Whatever fails now, a later source must be at least as new to supply identities.
    long olderEpoch = Math.max(0, settings.identityEpoch() - 1);
    switch (decided) {
      case IGNORE -> {}
      case REPORT_MISSING -> identities.reportMissing();
      case EXCLUDE_OLDER -> hold.setIdentityEpoch(olderEpoch);
      case ADD_MISSING, REPLACE -> {
        hold.setIdentityEpoch(olderEpoch);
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
      state.update(
          current -> {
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
   * Records the restore point in the hold, and returns true if the store has also received another
   * restore point of this archive.
   */
  private boolean recordReceived(RestoreSource.Point point, Leftovers leftovers)
      throws IOException {
    // A store that restores its own archive has newer data of its own, which is meant to stay.
    if (request.scope().bucket().isPresent() || point.ownHead().isPresent()) {
      return false;
    }
    var manifest = point.manifest();
    var before = hold.received(request.tier());
    boolean isMixed = before.filter(text -> !text.startsWith(manifest.digest())).isPresent();
    boolean wasChosen = before.filter(text -> text.endsWith(CHOSEN)).isPresent();
    if (isMixed) {
      leftovers.markRecreated();
    }
    // A forgery can have other bytes under the same metadata, which no comparison would find.
    if (isMixed && wasChosen) {
      transcript.problem(
          "this store has received another restore point, and one of them was chosen by hand. It may be forged or from a copy of the server, and its data stays, so recover into a new store");
    }
    hold.setReceived(
        request.tier(),
        (isMixed ? SEVERAL : manifest.digest()) + (wasChosen || point.isChosen() ? CHOSEN : ""));
    return isMixed;
  }

  /**
   * Reports a tier that does not belong to the store of the backup. Nothing shows which of the two
   * stores came first, and the catalog of the earlier store would bring back what was deleted
   * since.
   */
  private boolean isOfAnotherStore(Manifest ofTier, Optional<Manifest> backup) {
    var other =
        backup
            .map(Manifest::store)
            .filter(
                id ->
                    !ArchiveSource.idOfTier(id, request.tier().orElseThrow())
                        .equals(ofTier.store()));
    other.ifPresent(
        id ->
            transcript.problem(
                "tier %1$s: its catalog of %2$s is not restored, because the store of the backup (%3$s) did not write it. If it is from a later store: ninebark backup restore --from %4$s --tier %1$s --take-over. If it is from an earlier store: ninebark lifecycle tier resume %1$s"
                    .formatted(request.tier().orElseThrow(), ofTier.time(), id, request.from())));
    return other.isPresent();
  }

  /**
   * Records what the status, later sources and the release of the hold must know about this
   * restore.
   */
  private void finish(
      RestoreSource.Point point,
      RestoreHold.State earlier,
      StoreSettings settings,
      boolean hasSucceeded)
      throws IOException {
    if (point.ownHead().isPresent()) {
      source.updateOwnBackup(
          point.manifest(),
          !point.isOwn() && earlier.covers(RestoreHold.Scope.DISKS) && hasSucceeded);
    }
    var scope = request.scope();
    if (hasSucceeded && scope.bucket().isEmpty() && scope.moment().isEmpty()) {
      if (request.takesOver()) {
        hold.setTierRestored(request.tier().orElseThrow(), true);
      } else if (request.tier().isEmpty()) {
        long last = Math.max(hold.state().lastBucket(), settings.lastBucket());
        hold.setLastBucket(
            settings.buckets().stream()
                .mapToLong(each -> each.bucket().id().value())
                .reduce(last, Math::max));
      }
    }
  }
}
