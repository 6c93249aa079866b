package ninebark.lifecycle.backup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogKey;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionState;

/**
 * Names the buckets and versions that an earlier restore may have left in this store, although the
 * restore points of the present command lack them.
 *
 * <p>A restore removes nothing. So if one attempt has fallen back to older data, or has used
 * another restore point, the next attempt would succeed and keep what was deleted in between. Each
 * bucket that may have such data therefore gets a mark, which outlives the hold. At its end, a
 * command compares the marked buckets with its catalogs, and removes the marks of those that agree.
 *
 * <p>One object serves all archives of a command. Threads: one.
 */
final class Leftovers {
  /** The mark. It holds the start of the hold, because later versions were written by clients. */
  private static final DocumentName MARK = DocumentName.of("ninebark-leftovers");

  private static final int PAGE = 1_000;

  private final Index index;
  private final RestoreScope scope;
  private final Transcript transcript;

  /** By the ids that the buckets have in this store. */
  private final Map<BucketId, List<Source>> sources = new HashMap<>();

  private Optional<BucketId> current = Optional.empty();
  private boolean hasFallenBack;
  private boolean hasSkippedCatalog;

  /**
   * An archive whose versions belong in a bucket.
   *
   * @param tier empty for a backup
   * @param bucket the id of the bucket in the archive
   * @param isOwn true if this store has written the manifest, and so also all later versions
   */
  record Source(
      Archive archive, Optional<String> tier, Manifest manifest, BucketId bucket, boolean isOwn) {}

  Leftovers(Index index, RestoreScope scope, Transcript transcript) {
    this.index = index;
    this.scope = scope;
    this.transcript = transcript;
  }

  /** Returns the problem for something that is in this store, but not in the restore point. */
  static String describe(String name) {
    return name
        + ": is here, but not in the restore point, so an earlier restore may have brought it back. Delete it if so, or recover into a new store";
  }

  /** Returns true if an earlier restore may have left older or incomplete data in the bucket. */
  static boolean isMarked(Bucket bucket) {
    return bucket.documents().contains(MARK);
  }

  /** Marks the buckets that the restores of this hold have created. */
  void markRecreated() throws IOException {
    var hold = new RestoreHold(index);
    for (var bucket : hold.buckets()) {
      if (hold.find(bucket.id()).filter(held -> held.origin().isPresent()).isPresent()) {
        mark(bucket.id());
      }
    }
  }

  /** Notes that the versions of a bucket are restored next. */
  void enter(BucketId bucket) throws IOException {
    current = Optional.of(bucket);
    if (hasFallenBack) {
      mark(bucket);
    }
  }

  /**
   * Notes that the command restores older data from now on. The mark is stored before that data,
   * because the command may be interrupted.
   *
   * @throws UncheckedIOException if the index fails, so that a catalog's callback can call this
   */
  void fallBack() {
    hasFallenBack = true;
    try {
      if (current.isPresent()) {
        mark(current.get());
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /**
   * Notes that the command does not read one of the catalogs. A bucket without a source is then not
   * reported, because that catalog may have it.
   */
  void skip() {
    hasSkippedCatalog = true;
  }

  /** Marks a held bucket. */
  void mark(BucketId bucket) throws IOException {
    var held = new RestoreHold(index).find(bucket);
    if (held.isPresent()) {
      // A later hold has a later time, and its restore may have added versions up to that time.
      var _ = index.submit(new Command.PutDocument(bucket, MARK, held.get().since().toString()));
    }
  }

  void add(BucketId bucket, Source source) {
    sources.computeIfAbsent(bucket, _ -> new ArrayList<>()).add(source);
  }

  boolean hasSource(BucketId bucket) {
    return sources.containsKey(bucket);
  }

  /** Compares the marked buckets of the command's scope with their sources. */
  void report() throws IOException {
    if (hasFallenBack) {
      // This command has reported damage itself, so its catalogs are no basis for a comparison.
      return;
    }
    boolean hasMore = true;
    Optional<BucketId> after = Optional.empty();
    while (hasMore) {
      var page = index.query(new Query.ListBucketsWithDocument(MARK, after, PAGE));
      for (var bucket : page) {
        if (hasSource(bucket.id())) {
          compare(bucket, sources.get(bucket.id()));
        } else if (scope.bucket().isEmpty() && !hasSkippedCatalog) {
          transcript.problem(describe("bucket " + bucket.name()));
        }
        after = Optional.of(bucket.id());
      }
      hasMore = page.size() == PAGE;
    }
  }

  private void compare(Bucket bucket, List<Source> from) throws IOException {
    var since = index.query(new Query.ReadDocument(bucket.id(), MARK)).map(Instant::parse);
    var now = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis());
    var ofClientsSince =
        from.stream()
            .filter(Source::isOwn)
            .map(source -> source.manifest.time())
            .reduce(since.orElse(now), (one, other) -> one.isBefore(other) ? one : other);
    boolean hasBackup = from.stream().anyMatch(source -> source.tier.isEmpty());
    var cursors = from.stream().map(Cursor::new).toList();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      transcript.setProgress("comparing bucket " + bucket.name() + " with the restore point");
      var page = index.query(new Query.ListVersionStates(bucket.id(), after, PAGE));
      for (var version : page.versions()) {
        var time = version.lastModified();
        if (version.key().value().startsWith(scope.prefix())
            && (time.isBefore(ofClientsSince) || time.isAfter(now))
            && (hasBackup || isOfTier(version, from))
            && !isArchived(version, cursors)) {
          transcript.problem(
              describe(
                  "%s/%s (version %s)"
                      .formatted(bucket.name(), version.key(), version.id().text())));
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    if (hasBackup && scope.prefix().isEmpty() && transcript.problemCount() == 0) {
      var _ = index.submit(new Command.DeleteDocument(bucket.id(), MARK));
    }
  }

  /** A tier's catalog has only the objects of its class, and all delete markers. */
  private static boolean isOfTier(VersionState version, List<Source> tiers) {
    return version.object().stream()
        .map(info -> Optional.of(info.encodingClass()))
        .allMatch(name -> tiers.stream().anyMatch(source -> source.tier.equals(name)));
  }

  private static boolean isArchived(VersionState version, List<Cursor> cursors) throws IOException {
    for (var cursor : cursors) {
      if (cursor.has(version)) {
        return true;
      }
    }
    return false;
  }

  /** Reads a catalog beside the bucket, and holds the ids of one key's versions. */
  private final class Cursor {
    private final Source source;
    private final Catalog catalog;
    private final Set<VersionId> ids = new HashSet<>();
    private Optional<CatalogKey> position = Optional.empty();

    Cursor(Source source) {
      this.source = source;
      catalog = new Catalog(source.archive, source.manifest.runs(), transcript::problem);
    }

    boolean has(VersionState version) throws IOException {
      var key = new CatalogKey(source.bucket.value(), version.key().value());
      if (!position.equals(Optional.of(key))) {
        position = Optional.of(key);
        ids.clear();
        catalog.select(key, key);
        for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
          VersionRestore.idOf(entry.get().item()).ifPresent(ids::add);
        }
      }
      return ids.contains(version.id());
    }
  }
}
