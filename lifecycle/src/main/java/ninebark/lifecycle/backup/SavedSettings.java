package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.Chains;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackRange;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.DocumentName;
import ninebark.metadata.LockSettings;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Quota;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.storagenode.provider.DamagedObjectException;

/**
 * The buckets and identities of a restore point, as far as their records are intact.
 *
 * <p>A damaged record must cost only what is in it. The objects need just two things from these
 * records, which other restore points also have: the names of their buckets, and their KMS keys.
 * Users and the settings of buckets are never taken from another restore point, because that could
 * bring back a revoked access key or policy.
 *
 * @param isIntact false if the buckets are reconstructed, and their settings unknown
 * @param identities empty if they are lost
 * @param kmsKeySource documents of identities, from which only KMS keys may be taken
 */
record SavedSettings(
    StoreSettings settings,
    boolean isIntact,
    Optional<Map<String, String>> identities,
    Map<String, String> kmsKeySource) {
  /** The most different records of other restore points that are read. */
  private static final int MAX_OTHER_RECORDS = 16;

  private static final String DEFAULT_REGION = "us-east-1";

  static SavedSettings read(Archive archive, Manifest manifest, Consumer<String> problems)
      throws IOException {
    StoreSettings settings;
    try {
      settings = archive.settings(manifest);
    } catch (DamagedObjectException lost) {
      problems.accept(
          lost.getMessage()
              + ", so the users and the settings of all buckets are not restored. An earlier restore point may have them; see --at");
      var others = others(archive, manifest);
      return new SavedSettings(
          new StoreSettings(
              reconstruct(archive, manifest, others, problems), 0, List.of(), 0, Optional.empty()),
          false,
          Optional.empty(),
          documentsOf(archive, others));
    }
    try {
      var identities = archive.identities(settings);
      return new SavedSettings(settings, true, Optional.of(identities), identities);
    } catch (DamagedObjectException lost) {
      problems.accept(
          lost.getMessage()
              + ", so accounts, users, policies and access keys are not restored. An earlier restore point may have them; see --at");
      return new SavedSettings(
          settings, true, Optional.empty(), documentsOf(archive, others(archive, manifest)));
    }
  }

  /**
   * Returns intact settings of the store's other restore points, the newest first. The newest root
   * key or the given manifest must lead to them, because any others may be forged.
   */
  private static List<StoreSettings> others(Archive archive, Manifest manifest) throws IOException {
    var found = new ArrayList<StoreSettings>();
    var tried = new HashSet<List<PackRange>>(Set.of(manifest.settings()));
    var ownChains = new HashSet<Chains.Chain>();
    int newestKey = archive.cipher().newestVersion();
    var chains = new Chains(archive, archive.manifests().list(), (_, _) -> {});
    for (var step = chains.next(Instant.MIN);
        step.isPresent() && tried.size() <= MAX_OTHER_RECORDS;
        step = chains.next(Instant.MIN)) {
      var other = step.get().manifest();
      if (other.equals(manifest)) {
        ownChains.addAll(step.get().chains());
      }
      if (other.store().equals(manifest.store())
          && step.get().chains().stream()
              .filter(Chains.Chain::isVerified)
              .anyMatch(chain -> chain.tip().keyVersion() == newestKey || ownChains.contains(chain))
          && tried.add(other.settings())) {
        try {
          found.add(archive.settings(other));
        } catch (DamagedObjectException _) {
          // The next restore point may have another record.
        }
      }
    }
    return found;
  }

  private static Map<String, String> documentsOf(Archive archive, List<StoreSettings> all)
      throws IOException {
    var documents = new HashMap<String, String>();
    for (var settings : all) {
      try {
        archive.identities(settings).forEach(documents::putIfAbsent);
      } catch (DamagedObjectException _) {
        // The next restore point may have another record.
      }
    }
    return documents;
  }

  /** Describes each bucket of the manifest by what its versions and other restore points show. */
  private static List<StoreSettings.OfBucket> reconstruct(
      Archive archive, Manifest manifest, List<StoreSettings> others, Consumer<String> problems)
      throws IOException {
    var known = new HashMap<Long, Bucket>();
    others.stream()
        .flatMap(settings -> settings.buckets().stream())
        .forEach(each -> known.putIfAbsent(each.bucket().id().value(), each.bucket()));
    // The restore's own cursor reports damage in the catalog.
    var catalog = new Catalog(archive, manifest.runs(), _ -> {});
    var buckets = new ArrayList<StoreSettings.OfBucket>();
    for (long id : new TreeSet<>(manifest.progress().keySet())) {
      var elsewhere = Optional.ofNullable(known.get(id));
      var bucket = describe(new BucketId(id), elsewhere, catalog, manifest.time());
      if (bucket.isPresent()) {
        if (elsewhere.isEmpty()) {
          problems.accept(
              "the name of a bucket is lost, so it is called %s".formatted(bucket.get().name()));
        }
        // A lost block of public access is replaced by the strictest block.
        buckets.add(
            new StoreSettings.OfBucket(
                bucket.get(), Map.of(DocumentName.PUBLIC_ACCESS_BLOCK, List.of()), Set.of()));
      }
    }
    return buckets;
  }

  /** Returns empty for a bucket that has neither a known name nor an object. */
  private static Optional<Bucket> describe(
      BucketId id, Optional<Bucket> known, Catalog catalog, Instant time) throws IOException {
    Optional<AccountId> owner = known.map(Bucket::owner);
    boolean hasIds = false;
    boolean hasLocks = false;
    catalog.select(id, "");
    for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
      var item = entry.get().item();
      hasIds |= item.beginningOf().filter(each -> !each.equals(VersionId.NULL)).isPresent();
      if (item instanceof Item.Version(var info, _)) {
        owner = owner.or(() -> Optional.of(info.owner()));
        hasLocks |= !info.lock().equals(ObjectLock.NONE);
      }
    }
    if (owner.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new Bucket(
            id,
            known.map(Bucket::name).orElse(new BucketName("recovered-" + id.value())),
            owner.get(),
            known.map(Bucket::region).orElse(DEFAULT_REGION),
            known.map(Bucket::created).orElse(time),
            0,
            hasIds || hasLocks ? Versioning.ENABLED : Versioning.OFF,
            hasLocks ? Optional.of(new LockSettings(Optional.empty())) : Optional.empty(),
            Quota.NONE,
            Set.of()));
  }
}
