package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.lifecycle.archive.TierOptions;
import ninebark.metadata.BucketId;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.units.Amounts;

/** One restore. It is idempotent, and removes nothing that the archive lacks. Threads: one. */
final class StoreRestore {
  private static final int IDENTITIES_PER_COMMIT = 100;

  /** The hold records this in place of a digest once it has received different restore points. */
  private static final String SEVERAL = "several";

  /** Follows the digest in the hold if the operator had to choose a restore point. */
  private static final String CHOSEN = " chosen";

  private final RestoreTarget target;
  private final RestoreRequest request;
  private final Transcript transcript;
  private final List<RootKeys.Version> savedKey;
  private final Archive archive;
  private final RestoreHold hold;
  private final Set<RestorePointId> usedRestorePoints = new HashSet<>();
  private List<RestorePointId> choices = List.of();
  private boolean isChosen;
  private boolean hasNotedMissingOptions;
  private RestoreSample sample = RestoreSample.all();
  private Optional<Manifest> restored = Optional.empty();
  private Optional<Manifest> backup = Optional.empty();

  StoreRestore(
      RestoreTarget target, RestoreRequest request, Provider provider, Transcript transcript)
      throws IOException {
    this.target = target;
    this.request = request;
    this.transcript = transcript;
    hold = new RestoreHold(target.index());
    savedKey =
        request.rootKey().stream()
            .map(HexFormat.of()::parseHex)
            .map(RootKeys.Version::new)
            .toList();
    // A store that has written to the archive knows which versions of the key were replaced. An
    // old key file would let their holder forge the newest restore point.
    boolean prefersOwnKey =
        request.scope().restorePoint().isEmpty()
            && ownHead().isPresent()
            && target.identities().hasRootKey(savedKey);
    archive =
        new Archive(
            provider,
            savedKey.isEmpty() || prefersOwnKey
                ? target.cipher()
                : new DataCipher(new RootKeys("--key", savedKey, _ -> {})),
            request.tier());
  }

  /**
   * Takes a tier over without restoring its versions yet.
   *
   * @param copies receives its newest catalog
   */
  void takeOver(TierCopies copies) throws IOException {
    var name = request.tier().orElseThrow();
    var newest = find(new RestoreScope(Optional.empty(), Optional.empty(), ""), _ -> {}, _ -> {});
    adoptRootKey();
    placeHold();
    takeOver(name, newest);
    copies.add(name, archive, newest);
  }

  private void takeOver(String tier, Manifest manifest) throws IOException {
    target.tiers().takeOver(tier, request.from(), archive.provider());
    Optional<TierOptions> options;
    try {
      options = archive.settings(manifest).tierOptions();
    } catch (DamagedObjectException | ReadRefusedException _) {
      // The tier's data can still stay where it is.
      options = Optional.empty();
    }
    if (options.isPresent()) {
      target.tiers().addOptions(tier, options.get());
    } else if (!hasNotedMissingOptions) {
      hasNotedMissingOptions = true;
      transcript.note(
          "tier %s: its catalog does not show its --storage-class, --minimum-age and --price. If it had any, set them with 'ninebark tier add'"
              .formatted(tier));
    }
  }

  /** Returns what this store's index has recorded about the backup or tier that is restored. */
  private BackupState archiveState() {
    return new BackupState(target.index(), target.cipher(), request.tier());
  }

  /** Returns the newest manifest that this store has itself written to the archive. */
  private Optional<Manifest.Link> ownHead() throws IOException {
    return archiveState().head(BackupPlan.at(request.from()));
  }

  private void placeHold() throws IOException {
    boolean isStore = request.scope().bucket().isEmpty();
    hold.place(isStore ? RestoreHold.Scope.STORE : RestoreHold.Scope.BUCKETS);
    hold.setUnfinished(true);
    if (isStore && new BackupState(target.index(), target.cipher()).plan().isEmpty()) {
      hold.setBackupMissing(true);
    }
    if (request.takesOver()) {
      hold.setTierRestored(request.tier().orElseThrow(), false);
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

  /** Restores only some keys, for a rehearsal. */
  void setSample(RestoreSample chosen) {
    sample = chosen;
  }

  /** Names the restore point of the backup that this recovery has restored before this tier. */
  void setBackup(Manifest restoredBefore) {
    backup = Optional.of(restoredBefore);
  }

  /** Returns the restore point of the last run. */
  Manifest manifest() {
    return restored.orElseThrow();
  }

  /** Returns the buckets and identities of the last run's restore point. */
  StoreSettings settings() throws IOException {
    return archive.settings(manifest());
  }

  void run() throws IOException, InterruptedException {
    var leftovers = new Leftovers(target.index(), request.scope(), transcript);
    long earlierProblemCount = transcript.problemCount();
    run(new TierCopies(false), leftovers);
    leftovers.report();
    hold.setUnfinished(transcript.problemCount() > earlierProblemCount);
  }

  /**
   * @param copies the data that stays in tiers instead of being downloaded from this archive
   * @param leftovers learns which data this archive has supplied
   */
  void run(TierCopies copies, Leftovers leftovers) throws IOException, InterruptedException {
    long earlierProblemCount = transcript.problemCount();
    var scope = request.scope();
    var own = ownHead();
    var manifest = find(scope, transcript::note, transcript::problem);
    boolean hasFallenBack = transcript.problemCount() > earlierProblemCount;
    restored = Optional.of(manifest);
    if (isOfAnotherStore(manifest)) {
      return;
    }
    boolean isOwn = own.filter(head -> !head.time().isBefore(manifest.time())).isPresent();
    boolean isLiveTier = isTakeOverByLiveStore();
    if (isLiveTier && (isOwn || sent().has(manifest.link()))) {
      takeOverOwnTier(manifest, leftovers, !hasFallenBack);
      return;
    }
    transcript.note("Restoring the state of " + manifest.time() + ".");
    var records = SavedSettings.read(archive, manifest, transcript::problem);
    if (hasFallenBack || !records.isIntact()) {
      leftovers.fallBack();
    }
    var settings = records.settings();
    var buckets = scope.select(settings);
    var identities = target.identities().withPostponedDeletions(records.kmsKeySource());
    adoptRootKey();
    var earlier = hold.state();
    var recreated = request.mergesSources() ? recreatedBuckets(buckets) : Set.<BucketId>of();
    boolean isOfRecoveredIndex =
        own.isPresent() && request.mergesSources() && earlier.covers(RestoreHold.Scope.DISKS);
    // Only the epochs and ids of one store can be compared.
    boolean isSameStore = !recreated.isEmpty() || backup.isPresent() || isOfRecoveredIndex;
    // The provider's key can put an earlier state of a tier back, because a tier has no locks.
    boolean predatesBackup =
        backup.filter(other -> manifest.finished().isBefore(other.time())).isPresent();
    placeHold();
    var tier = request.tier().filter(_ -> request.takesOver());
    if (tier.isPresent()) {
      takeOver(tier.get(), manifest);
    }
    if (scope.bucket().isEmpty()) {
      // A store that restores its own archive has newer data of its own, which is meant to stay.
      boolean isMixed = own.isEmpty() && recordReceived(manifest, leftovers);
      if (isMixed && records.identities().isPresent() && backup.isEmpty()) {
        reportLeftoverIdentities(identities);
      }
      // The epoch of the backup is unknown if its settings are lost.
      boolean mayBeRevoked =
          (predatesBackup && earlier.identityEpoch() <= 0)
              // The archive may have been set back to the catalog of an earlier store.
              || (isOfRecoveredIndex && hasFallenBack && recreated.isEmpty());
      if (isLiveTier) {
        reportMissingIdentities(identities);
      } else if (records.isIntact()
          && !mayBeRevoked
          && (!isSameStore || settings.identityEpoch() > earlier.identityEpoch())) {
        // Whatever fails now, a later source must be at least as new to supply identities.
        hold.setIdentityEpoch(Math.max(0, settings.identityEpoch() - 1));
        if (records.identities().isPresent()) {
          restoreIdentities(identities, request.overwrites() || isSameStore);
          noteExposedSecrets(settings, identities);
        }
        if (transcript.problemCount() == earlierProblemCount) {
          hold.setIdentityEpoch(settings.identityEpoch());
        }
      }
      var state = new BackupState(target.index(), target.cipher());
      if (manifest.keep().isPresent() && state.keep().isEmpty()) {
        state.save(new BackupState.Keep("", manifest.keep().get()));
      }
    }
    var catalog =
        Catalog.salvaging(
            archive,
            manifest.runs(),
            damage -> {
              transcript.problem(damage);
              leftovers.fallBack();
            });
    var places = new VersionOrder(target.index(), archive, manifest, isOwn);
    var cursor = new RestoreCursor(archiveState(), manifest, request, transcript);
    var versions =
        new VersionRestore(
            target,
            archive,
            catalog,
            places,
            request.overwrites(),
            tier,
            copies,
            cursor,
            sample,
            transcript);
    // A tier then supplies what the backup could not, and with it what was deleted in between.
    boolean followsFailedBackup =
        backup.isPresent()
            ? earlierProblemCount > 0
            : archive.isTier()
                && earlier.isUnfinished()
                && hold.received(Optional.empty()).isPresent();
    for (var saved : buckets) {
      var bucket = new BucketRestore(target, archive, saved, transcript);
      catalog.select(saved.bucket().id(), scope.prefix());
      var id = saved.bucket().id();
      if (isSameStore && !recreated.contains(id) && id.value() <= earlier.lastBucket()) {
        transcript.note("bucket %s: was deleted later".formatted(saved.bucket().name()));
        continue;
      }
      if (predatesBackup && !recreated.contains(id)) {
        // Only dates say that the bucket was deleted, so the operator has the last word.
        transcript.problem(
            "bucket %1$s: not restored, because the backup is newer than the tier and lacks it. If it was not deleted: ninebark restore s3://%1$s --from %2$s --tier %3$s. Then, or if it was: ninebark tier resume %3$s"
                .formatted(saved.bucket().name(), request.from(), request.tier().orElseThrow()));
        continue;
      }
      var bucketName = saved.bucket().name();
      if (isLiveTier && target.index().findBucket(bucketName.value()).isEmpty()) {
        reportOnlyInTier("bucket " + bucketName, " s3://" + bucketName);
        continue;
      }
      var prepared = bucket.prepare(request.overwrites());
      if (prepared.isPresent()) {
        long problemCount = transcript.problemCount();
        var order = bucket.order(prepared.get(), manifest, request);
        var here = prepared.get().id();
        leftovers.enter(here);
        // A tier may still have what was deleted before the restore point of the backup.
        if (backup.isEmpty()
            || (leftovers.hasSource(here)
                ? !order.isObsolete() && !order.isOfUnknownAge()
                : !predatesBackup && id.value() > earlier.lastBucket())) {
          leftovers.add(here, new Leftovers.Source(archive, request.tier(), manifest, id, isOwn));
        }
        if (order.isObsolete() && !request.overwrites()) {
          transcript.note("bucket %s: has nothing newer".formatted(saved.bucket().name()));
        } else {
          if (followsFailedBackup) {
            leftovers.mark(here);
          }
          long addedCount = versions.restoreInto(prepared.get(), order);
          if (addedCount > 0 && isLiveTier && !isChosen) {
            transcript.problem(
                "bucket %s: the tier has added %s. That is right if this server was set back to an earlier state. Otherwise your clients had deleted them, so look at the bucket, and then repeat the command"
                    .formatted(saved.bucket().name(), Amounts.count(addedCount, "version")));
          }
          // A tier that looks newer may have been written while the clock was ahead.
          if (addedCount > 0 && backup.isPresent() && order.isOfUnknownAge()) {
            leftovers.mark(here);
            transcript.problem(
                "bucket %s: the tier has added %s that the backup lacks, and that your clients had probably deleted if the tier is the older source. Only dates could show which is older, so look at the bucket before you resume"
                    .formatted(saved.bucket().name(), Amounts.count(addedCount, "version")));
          }
        }
        boolean isWhole = transcript.problemCount() == problemCount && manifest.hasAllChanges();
        // If the backup has lost a bucket's settings, an older tier may have a revoked policy.
        boolean mayBeRevoked =
            predatesBackup && prepared.get().documents().contains(BucketRestore.RESTORING);
        if (records.isIntact() && !mayBeRevoked) {
          bucket.finish(prepared.get(), request, order, isWhole);
        }
      } else {
        versions.skip();
      }
    }
    restoreKmsKeys(identities, versions.kmsKeys());
    cursor.finish();
    for (var key : target.identities().kmsKeys()) {
      if (key.deletion().isPresent()
          && (scope.bucket().isEmpty() || versions.kmsKeys().contains(key.arn()))) {
        transcript.note(
            "KMS key %1$s: is unusable, and will be destroyed at %2$s. To keep it and its objects: aws kms cancel-key-deletion --key-id %1$s, then enable-key"
                .formatted(key.id(), key.deletion().get()));
      }
    }
    transcript.note(versions.summary());
    tier.ifPresent(
        name -> transcript.note("The data of the tier " + name + " stays at its provider."));
    if (tier.isPresent() && !copies.verifies()) {
      transcript.note(
          "It was not read. To verify it: ninebark tier check %s --all".formatted(tier.get()));
    }
    boolean hasSucceeded = transcript.problemCount() == earlierProblemCount;
    if (own.isPresent()) {
      updateOwnBackup(manifest, !isOwn && earlier.covers(RestoreHold.Scope.DISKS) && hasSucceeded);
    }
    finishHold(settings, hasSucceeded);
  }

  /** Returns this store's last uploads to the archive, including the unconfirmed ones. */
  private BackupState.Sent sent() throws IOException {
    return archiveState().sent(BackupPlan.at(request.from()));
  }

  /**
   * Returns true if this store may have deleted what the tier's catalog has, and no hold knows
   * which of the two is newer. The operator can still ask for older data with --at or --overwrite.
   */
  private boolean isTakeOverByLiveStore() throws IOException {
    boolean hasWritten = ownHead().isPresent() || !sent().manifests().isEmpty();
    return request.takesOver()
        && request.mergesSources()
        && !request.overwrites()
        && (hasWritten ? !hold.state().covers(RestoreHold.Scope.DISKS) : hold.wasResumed());
  }

  /**
   * Takes over a tier whose catalog this index has written itself, for example to replace a lost
   * ownership record. Nothing is restored, because whatever only the catalog has was deleted later.
   */
  private void takeOverOwnTier(Manifest manifest, Leftovers leftovers, boolean hasSucceeded)
      throws IOException {
    var tier = request.tier().orElseThrow();
    placeHold();
    takeOver(tier, manifest);
    hold.setTierRestored(tier, hasSucceeded);
    if (backup.isEmpty()) {
      leftovers.skip();
    }
    transcript.note(
        "This store has written the tier's catalog itself, so it has nothing to restore from it.");
  }

  /**
   * Records the restore point in the hold, and returns true if the store has also received another
   * restore point of this archive.
   */
  private boolean recordReceived(Manifest manifest, Leftovers leftovers) throws IOException {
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
        (isMixed ? SEVERAL : manifest.digest()) + (wasChosen || isChosen ? CHOSEN : ""));
    return isMixed;
  }

  /**
   * Names the identities of a catalog that an intact index does not know. That index may be from an
   * old copy of the server, but the catalog may also be an upload that an intruder has held back.
   */
  private void reportMissingIdentities(Map<String, String> saved) throws IOException {
    var here = target.identities().export();
    for (var name : new TreeSet<>(saved.keySet())) {
      if (!here.containsKey(name)) {
        reportOnlyInTier(name, "");
      }
    }
  }

  /**
   * @param scope the argument that limits a restore to it, after a space; empty for the whole store
   */
  private void reportOnlyInTier(String name, String scope) {
    transcript.problem(
        "%1$s: is only in the tier, and is not restored. If you need it: ninebark restore%2$s --from %3$s --tier %4$s. Then, or if you had deleted it: ninebark tier resume %4$s"
            .formatted(name, scope, request.from(), request.tier().orElseThrow()));
  }

  private void reportLeftoverIdentities(Map<String, String> saved) throws IOException {
    for (var name : new TreeSet<>(target.identities().export().keySet())) {
      if (!saved.containsKey(name)) {
        transcript.problem(Leftovers.describe(name));
      }
    }
  }

  /**
   * Reports a tier that does not belong to the store of the backup. Nothing shows which of the two
   * stores came first, and the catalog of the earlier store would bring back what was deleted
   * since.
   */
  private boolean isOfAnotherStore(Manifest ofTier) {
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
                "tier %1$s: its catalog of %2$s is not restored, because the store of the backup (%3$s) did not write it. If it is from a later store: ninebark restore --from %4$s --tier %1$s --take-over. If it is from an earlier store: ninebark tier resume %1$s"
                    .formatted(request.tier().orElseThrow(), ofTier.time(), id, request.from())));
    return other.isPresent();
  }

  /**
   * Passes on to the status what the restore has learned about this store's own archive.
   *
   * @param hasCaughtUp true if a recovered index has received all that the archive has beyond it
   */
  private void updateOwnBackup(Manifest manifest, boolean hasCaughtUp) throws IOException {
    var state = archiveState();
    var plan = BackupPlan.at(request.from());
    if (archive.firstDamage().isPresent()) {
      var damage = archive.firstDamage().get();
      state.reportDamage(plan, damage.description(), Optional.of(damage.pack()));
    }
    // The backup then goes on from here, unless another writer has continued it meanwhile.
    if (hasCaughtUp && request.tier().isEmpty() && request.scope().bucket().isEmpty()) {
      // The key file of this restore may be older than the store's own root key.
      var withOwnKey = new Archive(archive.provider(), target.cipher());
      new OwnChain(withOwnKey, state, plan, manifest.store()).recordRecovered(manifest);
    }
  }

  /**
   * Sets the restore points that the operator has chosen for the archives of a recovery. They count
   * only where the search asks or fails.
   */
  void setChoices(List<RestorePointId> chosen) {
    choices = chosen;
  }

  /** Returns true if this restore has read the restore point. */
  boolean hasUsed(RestorePointId restorePoint) {
    return usedRestorePoints.contains(restorePoint);
  }

  private Manifest find(RestoreScope scope, Consumer<String> notes, Consumer<String> problems)
      throws IOException {
    Manifest found;
    try {
      found = scope.find(archive, ownHead(), notes, problems);
      isChosen = scope.restorePoint().isPresent();
    } catch (IOException undecided) {
      isChosen = true;
      found =
          scope
              .withRestorePoint(choiceFor(scope, undecided))
              .find(archive, ownHead(), notes, problems);
    }
    RestorePointId.of(found.link()).ifPresent(usedRestorePoints::add);
    return found;
  }

  /**
   * Returns the operator's choice for a search that has asked or failed. That may be a restore
   * point which was not offered, because the holder of a replaced root key can keep the real one
   * off the list.
   */
  private RestorePointId choiceFor(RestoreScope scope, IOException undecided) throws IOException {
    if (undecided instanceof AmbiguousRestorePointException question) {
      for (var id : choices) {
        if (question.candidates().stream().anyMatch(candidate -> candidate.id().equals(id))) {
          return id;
        }
      }
    }
    for (var id : choices) {
      if (scope.moment().stream().noneMatch(id.time()::isAfter)) {
        try {
          var _ = RestorePointSearch.readChosen(archive, id);
          return id;
        } catch (IOException notHere) {
          // The choice may be meant for another archive.
          undecided.addSuppressed(notHere);
        }
      }
    }
    throw undecided;
  }

  /** Records what later sources and the release of the hold must know about this restore. */
  private void finishHold(StoreSettings settings, boolean hasSucceeded) throws IOException {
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

  private void adoptRootKey() throws IOException {
    if (target.identities().hasRootKey(savedKey)) {
      return;
    }
    if (!target.canExtendRootKey()) {
      throw new IOException(
          "this store's root key comes from NINEBARK_ROOT_KEY: append the lines of the saved key to it, and after them a new key of 64 hexadecimal digits, all separated by commas. Then restart the store, and repeat the command");
    }
    target.identities().adoptRootKey(savedKey);
    transcript.note(
        "This store's root key now includes the saved one. Save it: ninebark keys backup FILE");
  }

  private void restoreIdentities(Map<String, String> saved, boolean overwrites) throws IOException {
    var here = target.identities().export();
    var wanted = new ArrayList<String>();
    for (var name : new TreeSet<>(saved.keySet())) {
      if (overwrites || !here.containsKey(name)) {
        wanted.add(name);
      } else if (!here.get(name).equals(saved.get(name))) {
        // A new store creates the accounts of its configuration.
        Consumer<String> report =
            target.identities().isAccount(name) ? transcript::note : transcript::problem;
        report.accept(name + ": differs here, and stays; see --overwrite");
      }
    }
    transcript.note("users, policies and keys: " + add(saved, wanted) + " restored");
    here.keySet().stream()
        .filter(name -> !saved.containsKey(name))
        .forEach(name -> transcript.note(name + ": is not in the backup, and stays"));
  }

  /** An earlier restore point brings back the access keys that were replaced after a theft. */
  private void noteExposedSecrets(StoreSettings settings, Map<String, String> identities) {
    if (!identities.isEmpty() && archive.hasReplacedKey(settings.identities().getFirst().pack())) {
      transcript.note(
          "The users' secret keys in this restore point can be read with a root key that has since been replaced. If that key was stolen, give the users new access keys before clients can reach the store.");
    }
  }

  private void restoreKmsKeys(Map<String, String> saved, Set<String> arns) throws IOException {
    var missing = new TreeSet<>(arns);
    target.identities().kmsKeys().forEach(key -> missing.remove(key.arn()));
    for (var key : target.identities().kmsKeysIn(saved).entrySet()) {
      var arn = key.getValue().arn();
      if (missing.remove(arn) && add(saved, List.of(key.getKey())) > 0) {
        transcript.note("KMS key " + arn + ": restored");
      }
    }
    missing.forEach(
        arn ->
            transcript.problem(
                "KMS key " + arn + ": was destroyed or is lost, so its objects cannot be read"));
  }

  private int add(Map<String, String> saved, List<String> names) throws IOException {
    int count = 0;
    for (int at = 0; at < names.size(); at += IDENTITIES_PER_COMMIT) {
      var result =
          target
              .identities()
              .add(
                  names.stream()
                      .skip(at)
                      .limit(IDENTITIES_PER_COMMIT)
                      .collect(Collectors.toMap(name -> name, saved::get)));
      result
          .refused()
          .forEach(
              name ->
                  transcript.problem(name + ": is newer here, or another user has its access key"));
      count += result.count();
    }
    return count;
  }
}
