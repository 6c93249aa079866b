package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogKey;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Bucket;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.metadata.Versioning;

/**
 * Gives each restored version its place among the versions of its key.
 *
 * <p>The catalog has the versions of a key in the order in which the store wrote them. Their times
 * may have another order, because a clock can be wrong. So each version goes directly above the
 * version that precedes it in the catalog.
 *
 * <p>The bucket may also have versions that the archive lacks. Usually they were written after the
 * restore point, and stay above the restored versions. They can also be older, because a tier has
 * only the versions of its class, or because an earlier restore point was restored before. Such a
 * version counts as older only if the number in its id and its time agree on that, so that a doubt
 * never hides what a client has written.
 *
 * <p>Threads: one. It holds the ids of one key's versions.
 */
final class VersionOrder {
  private static final int PAGE = 1_000;

  private final Index index;

  /** Reads ahead of the restore, and only for keys that the bucket already has. */
  private final Catalog catalog;

  private final boolean isOwn;
  private final boolean isTier;
  private final Instant now;

  private Optional<CatalogKey> key = Optional.empty();

  /** The versions that the bucket had at the start of the key, oldest first. */
  private List<Existing> existing = List.of();

  private final Map<VersionId, Integer> positions = new HashMap<>();

  /** The number of existing versions that are older than the next restored version. */
  private int passedCount;

  /** The versions that are older than the next restored version, the newest first. */
  private final Deque<Existing> older = new ArrayDeque<>();

  private Optional<Set<VersionId>> archived = Optional.empty();

  private record Existing(VersionId id, Instant time) {}

  /**
   * @param isOwn true if the store into which the manifest is restored has written it
   */
  VersionOrder(Index index, Archive archive, Manifest manifest, boolean isOwn) throws IOException {
    this.index = index;
    this.isOwn = isOwn;
    isTier = archive.isTier();
    // The restore's own cursor reports the damage.
    catalog = new Catalog(archive, manifest.runs(), _ -> {});
    now = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis());
  }

  /**
   * Returns the identity with which the next version of the catalog is added to a bucket.
   *
   * @param twin the same upload under another id, whose place the version takes
   * @param isQueued true for a version of this key that is restored, but not yet committed
   */
  ImportedVersion next(
      Bucket bucket,
      CatalogKey savedKey,
      VersionState saved,
      Optional<VersionId> twin,
      Predicate<VersionId> isQueued)
      throws IOException {
    var byTime = new ImportedVersion(saved.id(), saved.lastModified(), true);
    if (bucket.versioning() == Versioning.OFF) {
      return byTime;
    }
    if (!key.equals(Optional.of(savedKey))) {
      begin(bucket, savedKey);
    }
    var version = new Existing(saved.id(), saved.lastModified());
    var position = Optional.ofNullable(positions.get(saved.id()));
    if (position.filter(at -> existing.get(at).equals(version)).isPresent()) {
      while (passedCount <= position.get()) {
        older.push(existing.get(passedCount++));
      }
      return byTime;
    }
    int twinPosition = twin.map(positions::get).orElse(-1);
    while (passedCount < existing.size()
        && (passedCount <= twinPosition || precedes(existing.get(passedCount), version))) {
      older.push(existing.get(passedCount++));
    }
    // A version is absent if it could not be restored, or is the null version that is replaced.
    while (!older.isEmpty()
        && (older.peek().id.equals(saved.id())
            || !(isQueued.test(older.peek().id) || exists(bucket, saved, older.peek().id)))) {
      older.pop();
    }
    // A twin is removed now, unless it is locked. Then it stays, and the next version goes above
    // it.
    var below = older.stream().filter(each -> !twin.equals(Optional.of(each.id))).findFirst();
    older.push(version);
    // Both sites of a replicated bucket order versions by their times, and must go on agreeing.
    if (bucket.isReplicated()) {
      return byTime;
    }
    return new ImportedVersion(
        saved.id(),
        saved.lastModified(),
        true,
        Optional.of(new ImportedVersion.Place(below.map(Existing::id))));
  }

  /** Returns true if the bucket has a version that is newer than the last restored version. */
  boolean isCovered() {
    return passedCount < existing.size();
  }

  private boolean exists(Bucket bucket, VersionState saved, VersionId id) throws IOException {
    var selector = new VersionSelector.Exactly(id);
    var found = index.query(new Query.HeadObject(bucket.id(), saved.key(), selector));
    return VersionState.of(saved.key(), found).isPresent();
  }

  /** Returns true if a version in the bucket is older than a missing version of the archive. */
  private boolean precedes(Existing here, Existing missing) throws IOException {
    if (here.id.equals(missing.id)) {
      return true;
    }
    // An archived version that the restore has not reached yet is newer, whatever its time says.
    return seemsOlder(here, missing) && !archived().contains(here.id);
  }

  /**
   * Weighs numbers and times. A time in the future is known to be wrong, and counts for nothing.
   */
  private boolean seemsOlder(Existing here, Existing missing) {
    boolean isMissingFromFuture = missing.time.isAfter(now);
    if (here.id instanceof VersionId.Numbered(_, long hereNumber)
        && missing.id instanceof VersionId.Numbered(_, long missingNumber)) {
      boolean timesAgree = !here.time.isAfter(missing.time) && (isOwn || !isMissingFromFuture);
      return hereNumber < missingNumber && (timesAgree || here.time.isAfter(now));
    }
    // A store's own backup has all versions of its time, so any other version was written later.
    return (isTier || !isOwn) && !isMissingFromFuture && here.time.isBefore(missing.time);
  }

  private Set<VersionId> archived() throws IOException {
    if (archived.isEmpty()) {
      var ids = new HashSet<VersionId>();
      catalog.select(key.orElseThrow(), key.orElseThrow());
      for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
        entry.get().item().beginningOf().ifPresent(ids::add);
      }
      archived = Optional.of(ids);
    }
    return archived.get();
  }

  private void begin(Bucket bucket, CatalogKey savedKey) throws IOException {
    key = Optional.of(savedKey);
    existing = list(bucket, savedKey.key()).reversed();
    positions.clear();
    existing.forEach(version -> positions.put(version.id, positions.size()));
    passedCount = 0;
    older.clear();
    archived = Optional.empty();
  }

  /** Returns the versions of a key in the bucket, the newest first. */
  private List<Existing> list(Bucket bucket, String name) throws IOException {
    var all = new ArrayList<Existing>();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      int limit = Math.min(PAGE, 2 + 8 * all.size());
      var page = index.query(new Query.ListVersions(bucket.id(), name, "", after, limit));
      for (var entry : page.entries()) {
        if (entry instanceof VersionListing.Entry.Version it && it.key().equals(name)) {
          all.add(new Existing(it.id(), it.lastModified()));
        } else if (entry instanceof VersionListing.Entry.DeleteMarker it && it.key().equals(name)) {
          all.add(new Existing(it.id(), it.lastModified()));
        } else {
          return all;
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return all;
  }
}
