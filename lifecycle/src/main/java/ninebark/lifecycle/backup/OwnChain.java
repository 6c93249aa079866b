package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Chains;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestSummary;
import ninebark.lifecycle.archive.StoredManifest;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ReadRefusedException;

/**
 * Compares the manifests at the provider with those that this store has sent.
 *
 * <p>A copy of the server has the same id and the same keys as the original, so its manifests look
 * the same. Only the index can distinguish them: the store records the digest of each manifest
 * before it uploads the manifest. After a crash it therefore recognizes its own upload, and any
 * other manifest is from a second writer.
 *
 * <p>Threads: one.
 */
record OwnChain(Archive archive, BackupState state, BackupPlan plan, UUID store) {
  /** The maximum number of manifests that are remembered, and that are read per comparison. */
  private static final int MAX_MANIFESTS = 16;

  /**
   * The manifests of other writers that are newer than this store's head.
   *
   * @param newest the time of the newest such manifest
   * @param successors those that continue the archive from this store's head or a later manifest
   * @param hasForeignNames true if there are names that this root key cannot authenticate
   */
  record Others(
      Optional<Instant> newest, List<StoredManifest> successors, boolean hasForeignNames) {}

  /**
   * Returns the newest manifest that this store has sent and the provider returns. It may be newer
   * than the recorded head, if the response to its upload was lost.
   */
  Optional<StoredManifest> findHead(Optional<Instant> recorded, Instant now) throws IOException {
    var sent = state.sent(plan);
    for (var link : sent.manifests().reversed()) {
      if (recorded.stream().allMatch(link.time()::isAfter)) {
        var found = findOwn(archive, link);
        if (found.isPresent()) {
          archive.manifests().complete(found.get(), plan.lockedUntil(now));
          return found;
        }
      }
    }
    return recorded.isEmpty()
        ? Optional.empty()
        : findOwn(archive, sent.linkTo(recorded.get()))
            .filter(found -> found.manifest().store().equals(store));
  }

  /**
   * Reads a manifest that the index names; empty if the provider does not return it for certain.
   * Release 0.1.0 records only the time of a manifest. That does not identify the manifest once its
   * root key is replaced, because a person who knew the key can write another for the same time.
   */
  static Optional<StoredManifest> findOwn(Archive archive, Manifest.Link link) throws IOException {
    return archive
        .manifests()
        .find(link)
        .filter(found ->
            !link.digest().isEmpty() || found.keyVersion() == archive.cipher().newestVersion());
  }

  /**
   * Lists what others have written after a manifest of this store.
   *
   * @param keyVersion of that manifest. Manifests under older versions of the root key may be
   *     forged, so they are reported, but never count as successors
   */
  Others after(Optional<Instant> head, int keyVersion) throws IOException {
    var listing = archive.manifests().list(head, Instant.MAX);
    // After the listing, so that it has what another gateway of this store has sent meanwhile.
    var sent = state.sent(plan);
    Optional<Instant> newest = Optional.empty();
    var successors = new ArrayList<StoredManifest>();
    int readCount = 0;
    for (var entry : listing.entries().descendingMap().entrySet()) {
      var time = entry.getKey();
      var found =
          entry.getValue().keyVersion() >= keyVersion && readCount++ < MAX_MANIFESTS
              ? read(time, entry.getValue().keyVersion())
              : Optional.<StoredManifest>empty();
      boolean isOwn =
          found.isPresent()
              ? sent.has(found.get().manifest().link())
              : sent.manifests().stream().anyMatch(link -> link.time().equals(time));
      if (!isOwn && !sent.abandoned().contains(time)) {
        newest = newest.or(() -> Optional.of(time));
        // Forged manifests may be very large, and one of them is enough to stop the writer.
        found
            .filter(other -> continues(other.manifest(), head))
            .filter(other ->
                !hasReplacedKey(other) || successors.stream().noneMatch(this::hasReplacedKey))
            .ifPresent(successors::add);
      }
    }
    return new Others(newest, successors, !listing.foreign().isEmpty());
  }

  private boolean hasReplacedKey(StoredManifest stored) {
    return stored.keyVersion() < archive.cipher().newestVersion();
  }

  private Optional<StoredManifest> read(Instant time, int keyVersion) throws IOException {
    try {
      return Optional.of(archive.manifests().read(time, keyVersion));
    } catch (DamagedObjectException | ReadRefusedException _) {
      // The name still counts as another writer's, but a planted object must not end the backup.
      return Optional.empty();
    }
  }

  /** Returns false for a manifest that branches off before the head: its writer is behind. */
  private boolean continues(Manifest other, Optional<Instant> head) {
    return other.store().equals(store)
        && (head.isEmpty()
            || other.previous().filter(time -> !time.isBefore(head.get())).isPresent()
            || other.abandoned().contains(head.get()));
  }

  /** Returns the times of the uploads after a head, which may still arrive at the provider. */
  List<Instant> unconfirmed(Optional<Instant> head) throws IOException {
    return state.sent(plan).manifests().stream()
        .map(Manifest.Link::time)
        .filter(time -> head.stream().allMatch(time::isAfter))
        .toList();
  }

  /** Returns the newest manifests of the chains that are not abandoned, the newest first. */
  List<ManifestSummary> tips() throws IOException {
    var chains = new Chains(archive, archive.manifests().list(), (_, _) -> {});
    boolean hasMore = true;
    while (hasMore && !chains.hasFoundAll()) {
      hasMore = chains.next(Instant.MIN).isPresent();
    }
    return chains.found().stream()
        .filter(chain -> !chain.isAbandoned())
        .map(Chains.Chain::tip)
        .toList();
  }

  /**
   * Records a manifest that this store has written before it lost its index, so that the backup
   * goes on without a take-over. A manifest that a replaced root key may have forged, or that was
   * copied here, is not recorded: the store then stops as if it had met a second writer, and the
   * rules of a take-over decide what it continues.
   */
  void recordRecovered(Manifest restored) throws IOException {
    int newestKey = archive.cipher().newestVersion();
    if (restored.folder().stream().allMatch(archive.provider().address()::equals)
        && findOwn(archive, restored.link())
            .filter(found -> found.keyVersion() == newestKey)
            .isPresent()) {
      record(restored, List.of());
    }
  }

  /**
   * Records a manifest that is about to be uploaded.
   *
   * @param abandoned the tips that it gives up
   */
  void record(Manifest next, List<Instant> abandoned) throws IOException {
    state.update(current ->
        current.save(plan, added(current.sent(plan), current.head(plan), next, abandoned)));
  }

  private static BackupState.Sent added(
      BackupState.Sent sent, Optional<Manifest.Link> head, Manifest next, List<Instant> abandoned) {
    var links = new ArrayList<>(last(sent.manifests()));
    // The recorded head and the predecessor stay, however many uploads fail.
    head.filter(sent.manifests()::contains)
        .filter(link -> !links.contains(link))
        .ifPresent(links::add);
    next.previousLink()
        .map(link -> link.digest().isEmpty() ? sent.linkTo(link.time()) : link)
        .filter(link -> !links.contains(link))
        .ifPresent(links::add);
    links.add(next.link());
    links.sort(Comparator.comparing(Manifest.Link::time));
    var tips = Stream.concat(sent.abandoned().stream(), abandoned.stream()).distinct().toList();
    return new BackupState.Sent(links, sent.role(), sent.rival(), last(tips));
  }

  private static <T> List<T> last(List<T> all) {
    return List.copyOf(all.subList(Math.max(0, all.size() - MAX_MANIFESTS), all.size()));
  }
}
