package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.VersionId;
import ninebark.storagenode.Extent;

/**
 * Finds the blobs that the archive already has of a key, so that they are not uploaded again.
 *
 * <p>A key is always archived in the same order, from its oldest version on. So the catalog is read
 * only as far as each lookup needs, and a window of the last blobs is enough for a key of any size.
 * Threads: one.
 */
final class ArchivedBlobs {
  private final Catalog catalog;
  private final Instant archivedUntil;
  private final int maxCount;

  /** Stripes by their encryption id, and short bodies by their digest. */
  private final SequencedMap<String, PackRange> window = new LinkedHashMap<>();

  /** The version whose entries a lookup may read; empty if the catalog cannot have it. */
  private Optional<VersionId> wanted = Optional.empty();

  /** The version to which the last entry that was read belongs. */
  private Optional<VersionId> reached = Optional.empty();

  /**
   * @param archivedUntil newer versions are not looked up in the catalog
   * @param maxCount the number of blobs in the window
   */
  ArchivedBlobs(Catalog catalog, Instant archivedUntil, int maxCount) {
    this.catalog = catalog;
    this.archivedUntil = archivedUntil;
    this.maxCount = maxCount;
  }

  /** Moves on to a key behind the last one. */
  void beginKey(CatalogKey key) {
    catalog.select(key, key);
    window.clear();
    reached = Optional.empty();
  }

  /** Moves on to a later version of the key. */
  void beginVersion(ObjectInfo version) {
    wanted =
        Optional.of(version.version()).filter(_ -> !version.lastModified().isAfter(archivedUntil));
  }

  Optional<PackRange> find(Extent extent) throws IOException {
    return find(extent.encryptionId().toString());
  }

  Optional<PackRange> find(byte[] shortBody) throws IOException {
    return wanted.isEmpty() && window.isEmpty() ? Optional.empty() : find(Sha256.hex(shortBody));
  }

  private Optional<PackRange> find(String name) throws IOException {
    while (!window.containsKey(name) && hasNextEntry()) {
      while (window.size() > maxCount) {
        window.pollFirstEntry();
      }
      var item = catalog.next().orElseThrow().item();
      reached = item.beginningOf().or(() -> reached);
      for (var blob : item.blobs()) {
        window.putLast(
            blob.stripe().map(form -> form.encryptionId().toString()).orElse(blob.range().sha256()),
            blob.range());
      }
    }
    return Optional.ofNullable(window.get(name));
  }

  /** Stops behind the wanted version, so that a new blob does not use up the later versions. */
  private boolean hasNextEntry() throws IOException {
    return wanted.isPresent()
        && catalog
            .peek()
            .filter(next -> !reached.equals(wanted) || next.item().beginningOf().isEmpty())
            .isPresent();
  }
}
