package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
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
 * have the same order, so each tier's catalog is read once, beside that of the backup, and only a
 * window of the stripes of one key is in memory. If the tier lacks a stripe of a key that is larger
 * than the window, the search passes the later stripes of that key, and the backup supplies them.
 *
 * <p>A tier has no Object Lock, so the provider's key can change its packs without changing their
 * lengths. Only reading a stripe shows that, and the backup then supplies it. Threads: one.
 */
final class TierCopies {
  /** The stripes that are kept before the current part. They take about 10 MB. */
  private static final int WINDOW = 20_000;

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
    tier.select(key);
    return blobs -> {
      var found = tier.copiesOf(blobs);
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
    private final SequencedMap<StoredForm, Extent> window = new LinkedHashMap<>();

    Cursor(String tier, Archive archive, Catalog catalog, PackSizes packs) {
      this.archive = archive;
      this.tier = tier;
      this.catalog = catalog;
      this.packs = packs;
    }

    void select(CatalogKey key) throws IOException {
      if (!position.equals(Optional.of(key))) {
        position = Optional.of(key);
        window.clear();
        catalog.select(new BucketId(key.bucket()), key.key());
      }
    }

    /** Returns the copies of those blobs that the tier has in complete packs. */
    List<Extent> copiesOf(List<CatalogEntry.Blob> blobs) throws IOException {
      var copies = new ArrayList<Extent>();
      for (var blob : blobs) {
        if (blob.stripe().isPresent()) {
          find(blob.stripe().get())
              .filter(copy -> packs.find(copy.stripe()).orElse(0) >= PackRange.of(copy).end())
              .ifPresent(copies::add);
        }
      }
      return copies;
    }

    private Optional<Extent> find(StoredForm stripe) throws IOException {
      while (!window.containsKey(stripe)) {
        var entry = catalog.nextIf(next -> next.key().equals(position.orElseThrow()));
        if (entry.isEmpty()) {
          return Optional.empty();
        }
        while (window.size() > WINDOW) {
          window.pollFirstEntry();
        }
        for (var blob : entry.get().item().blobs()) {
          blob.stripe().ifPresent(form -> window.put(form, blob.in(tier)));
        }
      }
      return Optional.of(window.get(stripe));
    }
  }
}
