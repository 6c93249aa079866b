package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.units.Amounts;

/**
 * Recovers a whole store from its backup and its remote tiers, in the one order that is exact.
 *
 * <ol>
 *   <li>The tiers are taken over, so that their storage classes exist and no other store prunes
 *       them. Their versions are not restored yet.
 *   <li>The backup is restored. It alone knows all versions of a key, their order, and what was
 *       deleted. It supplies the users and settings. Data that is intact in a tier stays there.
 *   <li>The catalogs of the tiers add what is newer than the backup, or what it could not deliver.
 *       The newest tier comes first, so that it is the {@link PrimaryArchive} if there is no
 *       backup.
 * </ol>
 *
 * <p>Each step is idempotent, so an interrupted recovery is simply repeated. Threads: one.
 */
final class StoreRecovery implements AutoCloseable {
  /** The epoch of the identities counts first, because no wrong clock can affect it. */
  private static final Comparator<PrimaryArchive> NEWEST_FIRST =
      Comparator.<PrimaryArchive>comparingLong(tier -> tier.settings().identityEpoch())
          .thenComparing(tier -> tier.manifest().time())
          .reversed();

  private final RestoreTarget target;
  private final Provider.Connector providers;
  private final RecoveryRequest request;
  private final Transcript transcript;
  private final List<Provider> connections = new ArrayList<>();
  private final List<StoreRestore> restores = new ArrayList<>();

  StoreRecovery(
      RestoreTarget target,
      Provider.Connector providers,
      RecoveryRequest request,
      Transcript transcript) {
    this.target = target;
    this.providers = providers;
    this.request = request;
    this.transcript = transcript;
  }

  void run() throws IOException, InterruptedException {
    restoreAll();
    var lost = LostVersions.of(target);
    if (lost.isPresent()) {
      lost.get().report(transcript);
    }
  }

  private void restoreAll() throws IOException, InterruptedException {
    var hold = new RestoreHold(target.index());
    var plan = new BackupState(target.index(), target.cipher()).plan();
    // A recovered index still knows the address and the access key of its backup.
    var ownBackup =
        hold.state().covers(RestoreHold.Scope.DISKS) && !request.hasNoBackup()
            ? plan.map(BackupPlan::access)
            : Optional.<ProviderAccess>empty();
    var backup = request.backup().or(() -> ownBackup);
    if (backup.isEmpty() && request.tiers().isEmpty()) {
      transcript.note("Found no backup and no tier to recover from; see --from and --tier.");
      return;
    }
    if (backup.isPresent()) {
      open(backup.get(), Optional.empty());
    }
    for (var tier : new TreeMap<>(request.tiers()).entrySet()) {
      open(tier.getValue(), Optional.of(tier.getKey()));
    }
    var attempt =
        new RestoreAttempt(
            target, restores.stream().map(StoreRestore::source).toList(), request.hasNoBackup());
    if (backup.isEmpty() && plan.isEmpty() && !request.hasNoBackup()) {
      transcript.note("No backup is known. If the store had one, repeat the command with --from.");
    }
    var copies = new TierCopies(!request.skipsTierData());
    var shared = new SharedRestoreState(copies, attempt, RestoreSample.all());
    var tiers = takeOverTiers(copies, backup.isEmpty() && attempt.fillsNewStore());
    Optional<PrimaryArchive> primary = Optional.empty();
    if (backup.isPresent()) {
      transcript.note("The backup at " + backup.get() + ":");
      primary = restores.getFirst().run(shared, primary);
      if (copies.damagedCount() > 0) {
        transcript.note(
            "Found %s damaged in a tier, and used the backup instead. Replace the access key of the tier's provider."
                .formatted(
                    Amounts.count(copies.damagedCount(), "object or part", "objects or parts")));
      }
    }
    // A backup has the whole state of an earlier moment, and a tier could only add later changes.
    if (backup.isEmpty() || request.moment().isEmpty()) {
      for (var tier : tiers) {
        transcript.note("The tier " + tier.source().request().tier().orElseThrow() + ":");
        primary = tier.run(shared, primary);
      }
    }
    for (var id : request.restorePoints()) {
      if (restores.stream().noneMatch(restore -> restore.source().hasUsed(id))) {
        transcript.problem(
            "--restore-point %s: was not used, because the option only answers a question of the command. To recover an earlier state, use --at with a new store"
                .formatted(id));
      }
    }
    attempt.finish(transcript);
  }

  /**
   * Returns the tiers that were taken over, the newest first.
   *
   * @param needsAll true if any of them may be the primary archive
   */
  private List<StoreRestore> takeOverTiers(TierCopies copies, boolean needsAll) throws IOException {
    var tiers = new LinkedHashMap<StoreRestore, PrimaryArchive>();
    for (var restore :
        restores.stream().filter(each -> each.source().archive().isTier()).toList()) {
      var name = restore.source().request().tier().orElseThrow();
      try {
        tiers.put(restore, restore.takeOver(copies));
      } catch (AmbiguousRestorePointException ambiguous) {
        transcript.note("The tier " + name + ":");
        throw ambiguous;
      } catch (IOException unusable) {
        var reason =
            "tier %s: cannot be taken over: %s".formatted(name, Failures.describe(unusable));
        // Without the class, the backup would restore its versions as STANDARD, for good.
        if (needsAll || target.stripeKinds().apply(name).isEmpty()) {
          throw new IOException(reason + ". If the tier is lost, leave it out", unusable);
        }
        transcript.problem(reason);
      }
    }
    return tiers.keySet().stream().sorted(Comparator.comparing(tiers::get, NEWEST_FIRST)).toList();
  }

  private void open(ProviderAccess from, Optional<String> tier) throws IOException {
    connections.add(providers.connect(from));
    var restore =
        new StoreRestore(
            target,
            request.restoreOf(from, tier),
            connections.getLast(),
            request.restorePoints(),
            transcript);
    restores.add(restore);
  }

  @Override
  public void close() {
    connections.forEach(Provider::close);
  }
}
