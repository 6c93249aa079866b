package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry;
import ninebark.lifecycle.archive.CatalogKey;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackRange;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.metadata.BucketId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;

/**
 * Finds the stripes of a backup in the tiers that were taken over, so that they can stay there.
 *
 * <p>A backup and a tier store the same bytes under the same id of their encryption. Their catalogs
 * have the same order, so each tier's catalog is read once, beside that of the backup, and only the
 * stripes of one key are in memory.
 *
 * <p>A tier has no Object Lock, so the provider's key can change its packs without changing their
 * lengths. Only reading a stripe shows that, and the backup then supplies it. Threads: one.
 */
final class TierCopies {
  private final Map<String, Cursor> tiers = new HashMap<>();
  private final boolean verifies;
  private long damagedCount;

  /**
   * @param verifies false if the stripes are not read, so that their packs only have to exist
   */
  TierCopies(boolean verifies) {
    this.verifies = verifies;
  }

  boolean verifies() {
    return verifies;
  }

  /** Returns the number of objects and parts whose copy in a tier was found to be damaged. */
  long damagedCount() {
    return damagedCount;
  }

  void add(String tier, Archive archive, Manifest manifest) throws IOException {
    // The backup replaces whatever is damaged here.
    var catalog = new Catalog(archive, manifest.runs(), _ -> {});
    tiers.put(tier, new Cursor(tier, archive, catalog, archive.packLengths((_, _) -> {})));
  }

  /**
   * Returns the copies that the tier of a storage class has of a key's stripes.
   *
   * @param key not before the key of the previous call
   */
  VersionImport.RemoteData of(CatalogKey key, String storageClass) throws IOException {
    var tier = tiers.get(storageClass);
    if (tier == null) {
      return VersionImport.RemoteData.NONE;
    }
    var copies = tier.copiesOf(key);
    return blobs -> {
      List<Extent> found =
          blobs.stream().flatMap(blob -> blob.stripe().map(copies::get).stream()).toList();
      if (found.size() < blobs.size()) {
        return Optional.empty();
      }
      if (!areIntact(tier.archive, found, blobs)) {
        damagedCount++;
        return Optional.empty();
      }
      return Optional.of(found);
    };
  }

  private boolean areIntact(Archive tier, List<Extent> copies, List<CatalogEntry.Blob> blobs)
      throws IOException {
    for (int at = 0; at < copies.size(); at++) {
      var range = PackRange.of(copies.get(at));
      if (!range.sha256().equals(blobs.get(at).range().sha256())) {
        return false;
      }
      if (verifies) {
        try {
          var _ = tier.read(range);
        } catch (DamagedObjectException | ReadRefusedException _) {
          return false;
        }
      }
    }
    return true;
  }

  private static final class Cursor {
    private final String tier;
    private final Archive archive;
    private final Catalog catalog;
    private final PackSizes packs;
    private Optional<CatalogKey> position = Optional.empty();
    private Map<StoredForm, Extent> copies = Map.of();

    Cursor(String tier, Archive archive, Catalog catalog, PackSizes packs) {
      this.archive = archive;
      this.tier = tier;
      this.catalog = catalog;
      this.packs = packs;
    }

    Map<StoredForm, Extent> copiesOf(CatalogKey key) throws IOException {
      if (!position.equals(Optional.of(key))) {
        position = Optional.of(key);
        copies = new HashMap<>();
        catalog.select(new BucketId(key.bucket()), key.key());
        for (var entry = next(key); entry.isPresent(); entry = next(key)) {
          entry.get().item().blobs().forEach(this::add);
        }
      }
      return copies;
    }

    private Optional<CatalogEntry> next(CatalogKey key) throws IOException {
      return catalog.nextIf(entry -> entry.key().equals(key));
    }

    private void add(CatalogEntry.Blob blob) {
      if (packs.find(blob.range().pack()).orElse(0) >= blob.range().end()) {
        blob.stripe().ifPresent(form -> copies.put(form, blob.in(tier)));
      }
    }
  }
}
