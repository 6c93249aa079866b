package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartCursor;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes all versions of keys to a run, and uploads the bytes that the archive lacks. Threads: one.
 */
final class KeyArchiver {
  private static final Logger LOG = LoggerFactory.getLogger(KeyArchiver.class);
  private static final int PAGE = 1_000;

  private final ArchiveSource source;
  private final Archive archive;
  private final int maxHeapCount;
  private final Set<StripeId> retired;
  private final PackWriter packs;
  private final RunWriter run;
  private final LargeUploads uploads;

  private final ArchivedBlobs archived;

  /** A second cursor, because the large versions of a key are uploaded in a pass of their own. */
  private final ArchivedBlobs archivedLarge;

  /** The blobs of the current piece of a large version, by their encryption ids. */
  private final Map<StripeId, PackRange> piece = new HashMap<>();

  /** The result of archiving a key. */
  enum Result {
    ARCHIVED,
    /** The key is in the run, but the store could not read a version. */
    UNREADABLE,
    /** The key is not in the run, because a large version needs further rounds. */
    WAITING
  }

  /** The store cannot read a version, which must not delay others. */
  private static final class SourceException extends IOException {
    private static final long serialVersionUID = 1;

    SourceException(String reason) {
      super(reason);
    }
  }

  /**
   * @param catalogs returns a new cursor over the runs of the last manifest
   * @param archivedUntil newer versions are not looked up in the catalog
   * @param retired packs that new entries must not reference
   */
  KeyArchiver(
      ArchiveSource source,
      Supplier<Catalog> catalogs,
      Instant archivedUntil,
      Set<StripeId> retired,
      PackWriter packs,
      RunWriter run,
      LargeUploads uploads) {
    this.uploads = uploads;
    this.source = source;
    maxHeapCount = uploads.limits().keyEntryCount();
    var catalog = catalogs.get();
    archive = catalog.archive();
    archived = new ArchivedBlobs(catalog, archivedUntil, maxHeapCount);
    archivedLarge = new ArchivedBlobs(catalogs.get(), archivedUntil, maxHeapCount);
    this.retired = retired;
    this.packs = packs;
    this.run = run;
  }

  /** Archives a key behind the last one. */
  Result add(CatalogKey key) throws IOException {
    archived.beginKey(key);
    archivedLarge.beginKey(key);
    while (true) {
      try (var versions = new VersionIdStack(maxHeapCount);
          var large = new VersionIdStack(maxHeapCount)) {
        if (listVersions(key, versions, large)) {
          return addVersions(key, versions, large);
        }
      }
    }
  }

  private Result addVersions(CatalogKey key, VersionIdStack versions, VersionIdStack large)
      throws IOException {
    for (var next = large.pop(); next.isPresent(); next = large.pop()) {
      if (!uploadLarge(key, next.get())) {
        return Result.WAITING;
      }
    }
    long before = run.entryCount();
    boolean isComplete = true;
    for (var next = versions.pop(); next.isPresent(); next = versions.pop()) {
      var version = next.get();
      long written = run.entryCount();
      try {
        addVersion(key, version);
      } catch (SourceException unreadable) {
        LOG.debug("'{}': cannot be archived now", key.key(), unreadable);
        isComplete = false;
        if (run.entryCount() == written) {
          run.add(new CatalogEntry(key, new Item.Unreadable(version)));
        }
      }
    }
    if (run.entryCount() == before) {
      run.add(new CatalogEntry(key, new Item.Removed()));
    }
    return isComplete ? Result.ARCHIVED : Result.UNREADABLE;
  }

  /** Uploads the next pieces of a large version. Returns false if it needs further rounds. */
  private boolean uploadLarge(CatalogKey key, VersionId id) throws IOException {
    var object =
        source
            .index()
            .query(
                new Query.ReadObject(
                    new BucketId(key.bucket()),
                    new ObjectKey(key.key()),
                    new VersionSelector.Exactly(id)))
            .hit()
            .filter(found -> source.includes(VersionState.of(found.info())));
    if (object.isEmpty()) {
      return true;
    }
    var info = object.get().info();
    archivedLarge.beginVersion(info);
    try {
      var pieces = uploads.piecesOf(key, info);
      if (!(object.get().content() instanceof Content.Parts parts)) {
        return uploadPieces(pieces, 0, object.get().content());
      }
      // A pack of an earlier part may have been retired, so the last pass looks at all parts.
      int finished = pieces.finishedPart();
      return uploadParts(pieces, parts, finished)
          && (finished == 0 || uploadParts(uploads.piecesOf(key, info), parts, 0));
    } catch (SourceException _) {
      // Archiving the key meets the same failure, and records it.
      return true;
    }
  }

  private boolean uploadParts(LargeUploads.Pieces pieces, Content.Parts parts, int finished)
      throws IOException {
    var cursor = PartCursor.of(source.index(), parts);
    for (var next = cursor.nextAfter(finished); next.isPresent(); next = cursor.next()) {
      int number = next.get().number();
      if (!uploadPieces(pieces, number, contentOf(parts, next.get()))) {
        pieces.setFinishedPart(number - 1);
        return false;
      }
    }
    return true;
  }

  private boolean uploadPieces(LargeUploads.Pieces pieces, int part, Content content)
      throws IOException {
    var extents = content instanceof Content.Striped(var all) ? all : List.<Extent>of();
    for (int first = 0; first < extents.size(); first += LargeUploads.PIECE_EXTENTS) {
      var some =
          extents.subList(first, Math.min(extents.size(), first + LargeUploads.PIECE_EXTENTS));
      usePiece(pieces.find(part, first));
      if (!isArchived(some)) {
        if (!pieces.mayUpload()) {
          return false;
        }
        long began = System.nanoTime();
        var blobs = new ArrayList<Blob>();
        for (var extent : some) {
          blobs.add(blobOf(extent, archivedLarge));
        }
        pieces.add(part, first, blobs, System.nanoTime() - began);
      }
    }
    return true;
  }

  private boolean isArchived(List<Extent> extents) throws IOException {
    for (var extent : extents) {
      if (find(extent, archivedLarge).filter(this::isUsable).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private void usePiece(List<Blob> blobs) {
    piece.clear();
    blobs.stream()
        .filter(blob -> isUsable(blob.range()))
        .forEach(blob -> piece.put(blob.stripe().orElseThrow().encryptionId(), blob.range()));
  }

  private boolean isUsable(PackRange range) {
    return !retired.contains(range.pack());
  }

  /**
   * Pushes the ids of a key's versions, newest first. Returns false if the listing has gone back to
   * the newest versions, which it may do when a client removes the version at the end of a page.
   */
  private boolean listVersions(CatalogKey key, VersionIdStack all, VersionIdStack large)
      throws IOException {
    var newest = new HashSet<VersionId>();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      int limit = Math.min(PAGE, 2 + 8 * newest.size());
      var page =
          source
              .index()
              .query(
                  new Query.ListVersions(new BucketId(key.bucket()), key.key(), "", after, limit));
      for (var entry : page.entries()) {
        VersionId id;
        if (entry instanceof VersionListing.Entry.Version it && it.key().equals(key.key())) {
          id = it.id();
          if (uploads.isLarge(it.length())) {
            large.push(id);
          }
        } else if (entry instanceof VersionListing.Entry.DeleteMarker it
            && it.key().equals(key.key())) {
          id = it.id();
        } else {
          return true;
        }
        if (newest.contains(id)) {
          return false;
        }
        if (newest.size() < maxHeapCount) {
          newest.add(id);
        }
        all.push(id);
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return true;
  }

  private void addVersion(CatalogKey key, VersionId id) throws IOException {
    var bucket = new BucketId(key.bucket());
    var name = new ObjectKey(key.key());
    var selector = new VersionSelector.Exactly(id);
    var found = source.index().query(new Query.ReadObject(bucket, name, selector));
    var state = VersionState.of(name, found.map(Query.StoredObject::info));
    if (state.filter(source::includes).isEmpty()) {
      return;
    }
    if (found.hit().isEmpty()) {
      run.add(new CatalogEntry(key, new Item.Marker(id, state.get().lastModified())));
      return;
    }
    var object = found.hit().get();
    archived.beginVersion(object.info());
    var pieces =
        Optional.of(object.info())
            .filter(info -> uploads.isLarge(info.length()))
            .map(info -> uploads.piecesOf(key, info));
    run.add(
        new CatalogEntry(key, new Item.Version(object.info(), blobs(object.content(), pieces, 0))));
    if (object.content() instanceof Content.Parts parts) {
      addParts(key, id, parts, pieces);
    }
    for (var each : source.annotations(bucket, object.info())) {
      var annotation =
          source
              .index()
              .query(new Query.ReadAnnotation(bucket, name, selector, each.name()))
              .hit()
              .flatMap(it -> it)
              .orElseThrow(KeyArchiver::changed);
      run.add(
          new CatalogEntry(
              key,
              new Item.Annotation(
                  id, annotation.info(), blobs(annotation.content(), Optional.empty(), 0))));
    }
  }

  private void addParts(
      CatalogKey key, VersionId id, Content.Parts parts, Optional<LargeUploads.Pieces> pieces)
      throws IOException {
    var cursor = PartCursor.of(source.index(), parts);
    for (int count = 0; count < parts.count(); count++) {
      var info = cursor.next().orElseThrow(KeyArchiver::changed);
      var blobs = blobs(contentOf(parts, info), pieces, info.number());
      run.add(new CatalogEntry(key, new Item.Part(id, info, blobs)));
    }
  }

  private Content contentOf(Content.Parts parts, PartInfo part) throws IOException {
    return source
        .index()
        .query(new Query.ReadPart(parts, part.number()))
        .orElseThrow(KeyArchiver::changed)
        .content();
  }

  private static SourceException changed() {
    return new SourceException("it was changed while it was read");
  }

  private List<Blob> blobs(Content content, Optional<LargeUploads.Pieces> pieces, int part)
      throws IOException {
    var blobs = new ArrayList<Blob>();
    switch (content) {
      case Content.Inline(var bytes) -> {
        var range = archived.find(bytes).filter(this::isUsable);
        blobs.add(new Blob(range.isPresent() ? range.get() : packs.add(bytes), Optional.empty()));
      }
      case Content.Striped(var extents) -> {
        for (int at = 0; at < extents.size(); at++) {
          if (at % LargeUploads.PIECE_EXTENTS == 0) {
            usePiece(pieces.isPresent() ? pieces.get().find(part, at) : List.of());
          }
          blobs.add(blobOf(extents.get(at), archived));
        }
      }
      case Content.Parts _ -> {}
    }
    return blobs;
  }

  private Optional<PackRange> find(Extent extent, ArchivedBlobs earlier) throws IOException {
    return piece.containsKey(extent.encryptionId())
        ? Optional.of(piece.get(extent.encryptionId()))
        : earlier.find(extent).or(() -> source.find(extent));
  }

  /** Uploads an extent, unless the archive has it. */
  private Blob blobOf(Extent extent, ArchivedBlobs earlier) throws IOException {
    var found = find(extent, earlier);
    var range =
        found.isEmpty()
            ? packs.add(read(extent))
            : isUsable(found.get()) ? found.get() : packs.add(readEither(extent, found.get()));
    return new Blob(range, Optional.of(StoredForm.of(extent)));
  }

  /** Reads from the store, or else from a retired pack, which may have the last copy. */
  private byte[] readEither(Extent extent, PackRange copy) throws IOException {
    try {
      return read(extent);
    } catch (SourceException unreadable) {
      try {
        return archive.read(copy);
      } catch (DamagedObjectException lost) {
        unreadable.addSuppressed(lost);
        throw unreadable;
      }
    }
  }

  private byte[] read(Extent extent) throws IOException {
    try {
      return source.stripes().storedBytes(extent);
    } catch (IOException unreadable) {
      throw Thread.currentThread().isInterrupted()
          ? unreadable
          : new SourceException(Failures.describe(unreadable));
    }
  }
}
