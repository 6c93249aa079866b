package ninebark.lifecycle.archive;

import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The facts of a manifest that a walk over chains remembers. A summary has a small, bounded size,
 * whereas a forged manifest can take a large part of the heap. See {@link Manifest} for the fields.
 *
 * @param link always has a digest
 * @param keyVersion the version of the root key that has written the manifest
 * @param folder empty at feature level 1
 */
public record ManifestSummary(
    Manifest.Link link,
    int keyVersion,
    UUID store,
    Optional<Manifest.Link> previousLink,
    Instant clock,
    Optional<String> folder,
    boolean hasNewPacks,
    boolean hasAllChanges) {

  public static ManifestSummary of(StoredManifest stored) {
    var manifest = stored.manifest();
    return new ManifestSummary(
        manifest.link(),
        stored.keyVersion(),
        manifest.store(),
        manifest.previousLink(),
        manifest.clock(),
        manifest.folder(),
        !manifest.newPacks().isEmpty(),
        manifest.hasAllChanges());
  }

  public Instant time() {
    return link.time();
  }

  public RestorePointId id() {
    return RestorePointId.of(link).orElseThrow();
  }

  Optional<Instant> previous() {
    return previousLink.map(Manifest.Link::time);
  }

  /** Returns false at feature level 1. */
  public boolean hasLineage() {
    return folder.isPresent();
  }
}
