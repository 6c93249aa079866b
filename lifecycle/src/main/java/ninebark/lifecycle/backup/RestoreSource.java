package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.lifecycle.archive.TierOptions;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ReadRefusedException;

/**
 * The archive that a restore reads: its root key, the search for its restore point, and what this
 * store knows of it. Threads: one.
 */
final class RestoreSource {
  private final RestoreTarget target;
  private final RestoreRequest request;
  private final List<RestorePointId> choices;
  private final Transcript transcript;
  private final List<RootKeys.Version> savedKey;
  private final Archive archive;
  private final Set<RestorePointId> usedRestorePoints = new HashSet<>();
  private boolean hasNotedMissingOptions;

  /**
   * A restore point that was found.
   *
   * @param isChosen true if the operator has chosen it by hand
   * @param ownHead the newest manifest that this store had written to the archive before the search
   */
  record Point(Manifest manifest, boolean isChosen, Optional<Manifest.Link> ownHead) {
    /** Returns true if this store has written this restore point or a later one. */
    boolean isOwn() {
      return ownHead.filter(head -> !head.time().isBefore(manifest.time())).isPresent();
    }
  }

  /**
   * @param choices the restore points that the operator has chosen for the archives of a recovery.
   *     They count only where the search asks or fails, or where they continue an earlier attempt
   */
  RestoreSource(
      RestoreTarget target,
      RestoreRequest request,
      Provider provider,
      List<RestorePointId> choices,
      Transcript transcript)
      throws IOException {
    this.target = target;
    this.request = request;
    this.choices = choices;
    this.transcript = transcript;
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

  RestoreRequest request() {
    return request;
  }

  Archive archive() {
    return archive;
  }

  /** Returns what this store's index has recorded about the backup or tier that is restored. */
  BackupState state() {
    return new BackupState(target.index(), target.cipher(), request.tier());
  }

  /** Returns this store's last uploads to the archive, including the unconfirmed ones. */
  BackupState.Sent sent() throws IOException {
    return state().sent(BackupPlan.at(request.from()));
  }

  /** Returns the newest manifest that this store has itself written to the archive. */
  private Optional<Manifest.Link> ownHead() throws IOException {
    return state().head(BackupPlan.at(request.from()));
  }

  RestoreDecision.Uploads uploads() throws IOException {
    if (ownHead().isPresent()) {
      return RestoreDecision.Uploads.CONFIRMED;
    }
    return sent().manifests().isEmpty()
        ? RestoreDecision.Uploads.NONE
        : RestoreDecision.Uploads.UNCONFIRMED;
  }

  Point find(RestoreScope wanted, Consumer<String> notes, Consumer<String> problems)
      throws IOException {
    var earlier = RestoreAttempt.earlierPoint(target.index(), request);
    var scope =
        choices.stream()
            .filter(id -> earlier.equals(Optional.of(id.toString())))
            .findFirst()
            .map(wanted::withRestorePoint)
            .orElse(wanted);
    var own = ownHead();
    Point found;
    try {
      found =
          new Point(
              scope.find(archive, own, notes, problems), scope.restorePoint().isPresent(), own);
    } catch (IOException undecided) {
      var chosen = scope.withRestorePoint(choiceFor(scope, undecided));
      found = new Point(chosen.find(archive, ownHead(), notes, problems), true, own);
    }
    RestorePointId.of(found.manifest.link()).ifPresent(usedRestorePoints::add);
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

  /** Returns true if this restore has read the restore point. */
  boolean hasUsed(RestorePointId restorePoint) {
    return usedRestorePoints.contains(restorePoint);
  }

  void adoptRootKey() throws IOException {
    if (target.identities().hasRootKey(savedKey)) {
      return;
    }
    if (!target.canExtendRootKey()) {
      throw new IOException(
          "this store's root key comes from NINEBARK_ROOT_KEY: append the lines of the saved key to it, and after them a new key of 64 hexadecimal digits, all separated by commas. Then restart the store, and repeat the command");
    }
    target.identities().adoptRootKey(savedKey);
    transcript.note(
        "This store's root key now includes the saved one. Save it: ninebark keys root backup FILE");
  }

  void takeOver(String tier, Manifest manifest) throws IOException {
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
          "tier %s: its catalog does not show its --storage-class, --minimum-age and --price. If it had any, set them with 'ninebark lifecycle tier add'"
              .formatted(tier));
    }
  }

  /**
   * Passes on to the status what the restore has learned about this store's own archive.
   *
   * @param hasCaughtUp true if a recovered index has received all that the archive has beyond it
   */
  void updateOwnBackup(Manifest manifest, boolean hasCaughtUp) throws IOException {
    var state = state();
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
}
