package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Gatherers;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.ManifestListing;
import ninebark.lifecycle.archive.Manifests;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.metadata.Query;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.units.Amounts;

/**
 * Deletes the manifests and packs of an archive that no kept restore point needs. {@link
 * BackupCheck} decides whether that is safe. Threads: one.
 */
final class Pruning {
  private static final int INDEX_PAGE = 500;

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final Transcript transcript;
  private final Instant now;

  Pruning(Archive archive, BackupState state, BackupPlan plan, Transcript transcript, Instant now) {
    this.archive = archive;
    this.state = state;
    this.plan = plan;
    this.transcript = transcript;
    this.now = now;
  }

  /**
   * @param packs all listed packs; this method uses the table up
   */
  void run(Manifest head, KeptManifests kept, ManifestListing manifests, PackSizes packs)
      throws IOException {
    // Newer packs may belong to a manifest that is being written.
    for (var pack : packs) {
      if (kept.packs().contains(pack) || !pack.created().isBefore(head.time())) {
        packs.remove(pack);
      }
    }
    var expired = new TreeSet<>(manifests.entries().headMap(kept.oldest()).keySet());
    expired.addAll(manifests.foreign().headMap(kept.oldest()).keySet());
    try (var deleted = new PackSizes()) {
      prune(expired, packs, deleted);
    }
  }

  private void prune(Set<Instant> manifests, PackSizes packs, PackSizes deleted)
      throws IOException {
    // The index points into the packs of a tier.
    for (var pages = packs.stream().gather(Gatherers.windowFixed(INDEX_PAGE)).iterator();
        pages.hasNext(); ) {
      Query.FindKnownStripes.inPages(state.index(), pages.next()).forEach(packs::remove);
    }
    int all = manifests.size() + packs.count();
    var deletedManifests = ConcurrentHashMap.<Instant>newKeySet();
    try (var requests = new ParallelRequests(ParallelRequests.SMALL)) {
      // Manifests go first, so that none is left without its packs.
      if (!manifests.isEmpty()) {
        archive
            .manifests()
            .forEach(Optional.empty(), new OldestFirst(manifests, deletedManifests, requests));
        requests.await();
      }
      archive.forEachPending(
          packs,
          (pack, object) -> delete(requests, pack.created(), object, () -> deleted.put(pack, 0)));
      requests.await();
    }
    int deletedCount = deletedManifests.size() + deleted.count();
    if (all > 0) {
      transcript.note(
          "Pruned %d of %s.%s"
              .formatted(
                  deletedCount,
                  Amounts.count(all, "unneeded object"),
                  deletedCount < all
                      ? " The others are locked, or the access key may not delete."
                      : ""));
    }
  }

  /**
   * Deletes manifests one after the other, so that those which remain have no gap, at which a
   * restore would have to ask. After the retention was shortened, the locks of newer manifests end
   * first, and these manifests then wait for the older ones.
   */
  private final class OldestFirst implements Manifests.Visitor {
    private final Set<Instant> expired;
    private final Set<Instant> deleted;
    private final ParallelRequests requests;
    private boolean isWaiting;
    private boolean hasGap;

    OldestFirst(Set<Instant> expired, Set<Instant> deleted, ParallelRequests requests) {
      this.expired = expired;
      this.deleted = deleted;
      this.requests = requests;
    }

    @Override
    public void visit(Instant time, Provider.Listed object) throws IOException {
      if (isWaiting || !expired.contains(time) || isLocked(time)) {
        return;
      }
      if (hasGap || !archive.manifests().isAuthentic(time, object.name())) {
        delete(requests, time, object, () -> deleted.add(time));
      } else if (archive.provider().delete(object)) {
        deleted.add(time);
      } else {
        // An intruder's lock may never end, so it must not stop the pruning.
        isWaiting = state.longerLocksEnd(plan).isAfter(now);
        hasGap = !isWaiting;
      }
    }
  }

  private boolean isLocked(Instant created) {
    return plan.lockedUntil(created).filter(now::isBefore).isPresent();
  }

  /**
   * @param afterwards runs if the version was deleted, in one thread at a time
   */
  private void delete(
      ParallelRequests requests, Instant created, Provider.Listed object, Runnable afterwards)
      throws IOException {
    if (!isLocked(created)) {
      requests.start(() -> {
        if (archive.provider().delete(object)) {
          synchronized (this) {
            afterwards.run();
          }
        }
      });
    }
  }
}
