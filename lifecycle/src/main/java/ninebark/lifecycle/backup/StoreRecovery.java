package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.Manifest;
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
 *       deleted. Data that is intact in a tier stays there.
 *   <li>The catalogs of the tiers add what is newer than the backup, or what it could not deliver.
 * </ol>
 *
 * <p>Each step is idempotent, so an interrupted recovery is simply repeated. Threads: one.
 */
final class StoreRecovery implements AutoCloseable {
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
        hold.state().covers(RestoreHold.Scope.DISKS)
            ? plan.map(BackupPlan::access)
            : Optional.<ProviderAccess>empty();
    var backup = request.backup().or(() -> ownBackup);
    if (backup.isEmpty() && request.tiers().isEmpty()) {
      transcript.note("Found no backup and no tier to recover from; see --from and --tier.");
      return;
    }
    if (backup.isEmpty() && plan.isEmpty()) {
      transcript.note("No backup is known. If the store had one, repeat the command with --from.");
    }
    var copies = new TierCopies(!request.skipsTierData());
    var leftovers = new Leftovers(target.index(), request.scope(), transcript);
    var shared = new SharedRestoreState(copies, leftovers, RestoreSample.all());
    var tiers = takeOverTiers(copies);
    Optional<Manifest> ofBackup = Optional.empty();
    if (backup.isPresent()) {
      transcript.note("The backup at " + backup.get() + ":");
      var restore = restore(backup.get(), Optional.empty());
      ofBackup = Optional.of(restore.run(shared, Optional.empty()));
      if (copies.damagedCount() > 0) {
        transcript.note(
            "Found %s damaged in a tier, and used the backup instead. Replace the access key of the tier's provider."
                .formatted(
                    Amounts.count(copies.damagedCount(), "object or part", "objects or parts")));
      }
    }
    // A backup has the whole state of an earlier moment, and a tier could only add later changes.
    if (backup.isEmpty() || request.moment().isEmpty()) {
      for (var tier : tiers.entrySet()) {
        transcript.note("The tier " + tier.getKey() + ":");
        tier.getValue().run(shared, ofBackup);
      }
    }
    leftovers.report();
    for (var id : request.restorePoints()) {
      if (restores.stream().noneMatch(restore -> restore.source().hasUsed(id))) {
        transcript.problem(
            "--restore-point %s: was not used, because the option only answers a question of the command. To recover an earlier state, use --at with a new store"
                .formatted(id));
      }
    }
    hold.setUnfinished(transcript.problemCount() > 0);
  }

  private Map<String, StoreRestore> takeOverTiers(TierCopies copies) throws IOException {
    var tiers = new LinkedHashMap<String, StoreRestore>();
    for (var tier : new TreeMap<>(request.tiers()).entrySet()) {
      var name = tier.getKey();
      try {
        var restore = restore(tier.getValue(), Optional.of(name));
        restore.takeOver(copies);
        tiers.put(name, restore);
      } catch (AmbiguousRestorePointException ambiguous) {
        transcript.note("The tier " + name + ":");
        throw ambiguous;
      } catch (IOException unusable) {
        var reason =
            "tier %s: cannot be taken over: %s".formatted(name, Failures.describe(unusable));
        // Without the class, the backup would restore its versions as STANDARD, for good.
        if (target.stripeKinds().apply(name).isEmpty()) {
          throw new IOException(reason + ". If the tier is lost, leave it out", unusable);
        }
        transcript.problem(reason);
      }
    }
    return tiers;
  }

  private StoreRestore restore(ProviderAccess from, Optional<String> tier) throws IOException {
    connections.add(providers.connect(from));
    var restore =
        new StoreRestore(
            target,
            request.restoreOf(from, tier),
            connections.getLast(),
            request.restorePoints(),
            transcript);
    restores.add(restore);
    return restore;
  }

  @Override
  public void close() {
    connections.forEach(Provider::close);
  }
}
