package ninebark.lifecycle.tier;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.TierOptions;
import ninebark.lifecycle.backup.PartialBackup;
import ninebark.lifecycle.backup.RestoreTarget;
import ninebark.metadata.AccessTier;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.units.Amounts;

/**
 * Adds, drains and removes tiers. Each command is idempotent. Threads: safe.
 *
 * @param localKeyId the access key in the data folder
 */
public record TierCommands(Tiers tiers, UUID store, String localKeyId)
    implements TierAdmin, RestoreTarget.TakeOver {
  private static final int MAX_TIERS = 8;
  private static final Pattern NAME = Pattern.compile("[A-Z0-9][A-Z0-9_-]{0,63}");
  private static final Pattern PRICE = Pattern.compile("[0-9]{1,9}(\\.[0-9]{1,6})?");
  private static final Set<String> LOCAL_CLASSES =
      Set.of(ClassOrder.STANDARD, "REDUCED_REDUNDANCY", AccessTier.STORAGE_CLASS);
  private static final Set<String> OFFLINE_CLASSES = Set.of("GLACIER", "DEEP_ARCHIVE");
  private static final Duration MAX_MINIMUM_AGE = Duration.ofDays(36_500);

  /** The worker removes an unused tier within this time. */
  private static final Duration REMOVAL_WAIT = Duration.ofSeconds(5);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private static void validate(Settings settings) throws IOException {
    require(
        NAME.matcher(settings.name()).matches(),
        "name of the tier: expected up to 64 capital letters, digits, - and _, such as COLD");
    require(
        !LOCAL_CLASSES.contains(settings.name()),
        settings.name() + ": stays on the disks; choose another name, such as COLD");
    require(
        !settings.accessKeyId().isEmpty() && !settings.secret().isEmpty(),
        "expected a permanent access key of the provider");
    validateOptions(settings);
    try {
      require(
          new URI(settings.url()).getUserInfo() == null,
          "address: found a user in it, expected https://HOST/BUCKET[/FOLDER]");
    } catch (URISyntaxException _) {
      throw new IOException("address: expected https://HOST/BUCKET[/FOLDER]");
    }
  }

  private static void validateOptions(Settings settings) throws IOException {
    require(
        settings.providerClass().stream()
            .allMatch(name -> NAME.matcher(name).matches() && !OFFLINE_CLASSES.contains(name)),
        "storage class at the provider: expected one that is read without a restore, such as GLACIER_IR");
    require(
        settings.price().stream().allMatch(PRICE::matches),
        "price: expected a number, such as 6.5");
    require(
        settings.minimumAgeSeconds().stream()
            .allMatch(age -> age >= 0 && age <= MAX_MINIMUM_AGE.toSeconds()),
        "minimum age: expected 0 to 100 years");
  }

  private static void require(boolean holds, String refusal) throws IOException {
    if (!holds) {
      throw new IOException(refusal);
    }
  }

  @Override
  public void add(Settings settings, String callerKeyId) throws IOException {
    validate(settings);
    tiers.refresh();
    boolean isLocal = callerKeyId.equals(localKeyId);
    // A thief could otherwise move locked versions to a provider, and delete them there.
    require(
        isLocal || settings.takesLocked().isEmpty(),
        "--take-locked: no access key may set this; run the command on the server's machine");
    var old = tiers.find(settings.name());
    if (old.isPresent()) {
      change(notRemoving(old.get()), settings, isLocal);
      return;
    }
    requireRoom(tiers.all());
    try (var provider = tiers.providers.connect(Tier.access(settings))) {
      provider.createBucket();
      int epoch = FolderClaim.newestEpoch(provider);
      if (epoch == 0) {
        var archive = new Archive(provider, tiers.cipher);
        require(
            archive.manifests().list().isEmpty() && archive.packLengths((_, _) -> {}).count() == 0,
            settings.url() + ": has a backup; choose another folder");
        new FolderClaim(store, settings.name(), ++epoch).write(provider, tiers.cipher);
      }
      require(
          isClaimed(provider, settings.name(), epoch),
          "%s: belongs to another tier or store. Choose another folder; or, if that store is lost, run 'ninebark recover store --key FILE --tier NAME=%s', and name its backup with --from"
              .formatted(settings.url(), settings.url()));

      // A folder that the index has forgotten may have the only copy of versions.
      boolean isNew = new Archive(provider, tiers.cipher).manifests().list().isEmpty();
      var now = tiers.clock.instant();
      var added = isNew ? Tier.empty(settings, epoch, now) : Tier.paused(settings, epoch, now);
      tiers.update(stored -> {
        require(stored.find(added.name()).isEmpty(), changedMeanwhile(added.name()));
        requireRoom(stored.all());
        stored.deleteProgress(added.name());
        stored.save(added);
      });
    }
  }

  private static void requireRoom(List<Tier> all) throws IOException {
    require(
        all.size() < MAX_TIERS,
        "found " + MAX_TIERS + " tiers, which is the limit; see 'ninebark lifecycle tier remove'");
  }

  private static String changedMeanwhile(String name) {
    return "tier %s: another command has changed it meanwhile; see 'ninebark lifecycle tier list', and try again"
        .formatted(name);
  }

  /** Returns the stored tier, if it still has the folder that a command has examined. */
  private static Tier inSameFolder(Tiers.Stored stored, Tier examined) throws IOException {
    var now = notRemoving(stored.require(examined.name()));
    require(
        now.epoch() == examined.epoch() && now.settings().url().equals(examined.settings().url()),
        changedMeanwhile(now.name()));
    return now;
  }

  private void change(Tier old, Settings settings, boolean isLocal) throws IOException {
    var exists = "tier %s: exists at %s".formatted(old.name(), old.access());
    require(isLocal || settings.url().equals(old.settings().url()), exists);
    try (var provider = tiers.providers.connect(Tier.access(settings))) {
      require(
          isClaimed(provider, old.name(), old.epoch()),
          exists + ", and " + settings.url() + " does not have its data");
    }
    tiers.update(stored -> {
      var now = inSameFolder(stored, old);
      stored.save(now.withSettings(settings.or(now.settings()), tiers.clock.instant()));
    });
  }

  private boolean isClaimed(Provider provider, String name, int epoch) throws IOException {
    return FolderClaim.read(provider, tiers.cipher, epoch)
        .equals(Optional.of(new FolderClaim(store, name, epoch)));
  }

  private static Tier notRemoving(Tier tier) throws IOException {
    require(
        tier.stage() != Tier.Stage.REMOVING,
        "tier "
            + tier.name()
            + ": is being removed; see 'ninebark lifecycle tier list'. To end that at once: ninebark lifecycle tier remove "
            + tier.name()
            + " --keep-folder");
    return tier;
  }

  @Override
  public void takeOver(String name, ProviderAccess access, Provider provider) throws IOException {
    tiers.refresh();
    requireAbsentOrAt(tiers.find(name), access);
    int epoch = FolderClaim.newestEpoch(provider);
    if (!isClaimed(provider, name, epoch)) {
      new FolderClaim(store, name, ++epoch).write(provider, tiers.cipher);
    }
    var settings = Settings.of(name, access.url(), access.accessKeyId(), access.secret());
    int claimed = epoch;
    tiers.update(stored -> {
      var old = stored.find(name);
      requireAbsentOrAt(old, access);
      stored.save(
          Tier.paused(
              old.map(Tier::settings).map(settings::or).orElse(settings),
              claimed,
              tiers.clock.instant()));
    });
  }

  private static void requireAbsentOrAt(Optional<Tier> tier, ProviderAccess access)
      throws IOException {
    if (tier.isPresent()) {
      require(
          notRemoving(tier.get()).settings().url().equals(access.url()),
          "tier %s: exists here at %s".formatted(tier.get().name(), tier.get().access()));
    }
  }

  @Override
  public void addOptions(String name, TierOptions saved) throws IOException {
    tiers.update(stored -> {
      var tier = stored.require(name);
      var settings = saved.addTo(tier.settings());
      if (!settings.equals(tier.settings())) {
        validateOptions(settings);
        stored.save(tier.withSettings(settings, tiers.clock.instant()));
      }
    });
  }

  @Override
  public boolean takesLocked(String name) {
    return tiers.takesLocked(name);
  }

  public boolean isPaused(String name) throws IOException {
    return tiers.require(name).isPaused();
  }

  /** Returns the addresses and access keys of the tiers, by their names. */
  public Map<String, ProviderAccess> accesses() throws IOException {
    return list().stream().collect(Collectors.toMap(Settings::name, Tier::access));
  }

  /** Resumes the tiers whose catalogs were restored completely, and releases the hold. */
  public void releaseHold() throws IOException {
    var hold = new RestoreHold(tiers.index);
    tiers.refresh();
    for (var name : hold.state().restoredTiers()) {
      if (tiers.find(name).filter(tier -> tier.stage() == Tier.Stage.ACTIVE).isPresent()) {
        resume(name);
      }
    }
    hold.release();
  }

  @Override
  public List<Settings> list() throws IOException {
    tiers.refresh();
    return tiers.all().stream()
        .filter(tier -> tier.stage() != Tier.Stage.REMOVING)
        .map(Tier::settings)
        .toList();
  }

  @Override
  public Map<String, Usage> usage() throws IOException {
    return TierUsage.count(tiers.index, list().stream().map(Settings::name).toList());
  }

  @Override
  public void verify(String name) throws IOException {
    var tier = tiers.require(name);
    try (var provider = tiers.providers.connect(tier.access())) {
      FolderClaim.requireNewest(provider, tier);
      require(isClaimed(provider, name, tier.epoch()), tier.access() + ": no longer has the tier");
    }
  }

  /** Sends no more data to a tier. Re-encoding then brings its data back. */
  public void drain(String name) throws IOException {
    tiers.update(stored ->
        stored.save(
            notRemoving(stored.require(name))
                .withStage(Tier.Stage.DRAINING, tiers.clock.instant())));
  }

  /** Ends a drain or a pause. The provider will lose the versions that this store lacks. */
  public void resume(String name) throws IOException {
    verify(name);
    var tier = notRemoving(tiers.require(name));
    PartialBackup.requestTakeOver(tiers.index, tiers.cipher, name, tier.access());
    try (var provider = tiers.providers.connect(tier.access())) {
      var newest = TierFolder.newestTime(new Archive(provider, tiers.cipher, Optional.of(name)));
      tiers.update(stored ->
          stored.save(
              inSameFolder(stored, tier)
                  .withStage(Tier.Stage.ACTIVE, tiers.clock.instant())
                  .confirm(newest)));
    }
  }

  @Override
  public void remove(String name, boolean keepsFolder) throws IOException {
    tiers.refresh();
    var found = tiers.find(name);
    if (found.isEmpty()) {
      return;
    }
    long bytes = TierUsage.count(tiers.index, List.of(name)).get(name).remoteBytes();
    require(
        bytes == 0,
        "tier %s: has the only copy of %s. Delete those objects, or run 'ninebark lifecycle tier drain %s'"
            .formatted(name, Amounts.bytes(bytes), name));
    tiers.update(stored -> {
      var tier = stored.find(name);
      if (tier.isPresent()) {
        var removing = tier.get().withStage(Tier.Stage.REMOVING, tiers.clock.instant());
        stored.save(keepsFolder ? removing.pause() : removing);
      }
    });
    try {
      for (var deadline = Deadline.after(REMOVAL_WAIT);
          tiers.find(name).isPresent() && deadline.left().isPositive();
          tiers.refresh()) {
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
