package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectInfo;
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

  /** Further blobs of one key are uploaded again. */
  private static final long MAX_KNOWN = Runtime.getRuntime().maxMemory() / 4096;

  private final ArchiveSource source;
  private final Catalog archived;
  private final Instant archivedUntil;
  private final Set<StripeId> retired;
  private final PackWriter packs;
  private final RunWriter run;
  private final LargeUploads uploads;

  /**
   * The archived blobs of the current key: stripes by their encryption id, short bodies by their
   * digest.
   */
  private final Map<String, PackRange> known = new HashMap<>();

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
   * @param archivedUntil newer versions are not looked up in the catalog
   * @param retired packs that new entries must not reference
   */
  KeyArchiver(
      ArchiveSource source,
      Catalog archived,
      Instant archivedUntil,
      Set<StripeId> retired,
      PackWriter packs,
      RunWriter run,
      LargeUploads uploads) {
    this.uploads = uploads;
    this.source = source;
    this.archived = archived;
    this.archivedUntil = archivedUntil;
    this.retired = retired;
    this.packs = packs;
    this.run = run;
  }

  /** Archives a key behind the last one. */
  Result add(CatalogKey key) throws IOException {
    known.clear();
    archived.select(key, key);
    var large = new ArrayList<VersionId>();
    var versions = versions(key, large);
    for (var version : large.reversed()) {
      if (!uploadLarge(key, version)) {
        return Result.WAITING;
      }
    }
    long before = run.entryCount();
    boolean isComplete = true;
    for (var version : versions.reversed()) {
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
    readKnown(info);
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
      if (!some.stream().allMatch(extent -> find(extent).filter(this::isUsable).isPresent())) {
        if (!pieces.mayUpload()) {
          return false;
        }
        long began = System.nanoTime();
        var blobs = new ArrayList<Blob>();
        for (var extent : some) {
          blobs.add(blobOf(extent));
        }
        pieces.add(part, first, blobs, System.nanoTime() - began);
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

  /** Returns the ids of a key's versions, newest first, and adds the large ones to a list. */
  private SequencedSet<VersionId> versions(CatalogKey key, List<VersionId> large)
      throws IOException {
    var ids = new LinkedHashSet<VersionId>();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      var page =
          source
              .index()
              .query(
                  new Query.ListVersions(
                      new BucketId(key.bucket()),
                      key.key(),
                      "",
                      after,
                      Math.min(PAGE, 2 + 8 * ids.size())));
      for (var entry : page.entries()) {
        if (entry instanceof VersionListing.Entry.Version it && it.key().equals(key.key())) {
          ids.add(it.id());
          if (uploads.isLarge(it.length())) {
            large.add(it.id());
          }
        } else if (entry instanceof VersionListing.Entry.DeleteMarker it
            && it.key().equals(key.key())) {
          ids.add(it.id());
        } else {
          return ids;
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return ids;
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
    readKnown(object.info());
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

  private void readKnown(ObjectInfo version) throws IOException {
    if (version.lastModified().isAfter(archivedUntil)) {
      return;
    }
    while (known.size() < MAX_KNOWN && archived.peek().isPresent()) {
      for (var blob : archived.next().orElseThrow().item().blobs()) {
        var range = blob.range();
        known.put(
            blob.stripe().map(form -> form.encryptionId().toString()).orElse(range.sha256()),
            range);
      }
    }
  }

  private List<Blob> blobs(Content content, Optional<LargeUploads.Pieces> pieces, int part)
      throws IOException {
    var blobs = new ArrayList<Blob>();
    switch (content) {
      case Content.Inline(var bytes) -> {
        var range = known.isEmpty() ? null : known.get(Sha256.hex(bytes));
        blobs.add(
            new Blob(
                range == null || retired.contains(range.pack()) ? packs.add(bytes) : range,
                Optional.empty()));
      }
      case Content.Striped(var extents) -> {
        for (int at = 0; at < extents.size(); at++) {
          if (at % LargeUploads.PIECE_EXTENTS == 0) {
            usePiece(pieces.isPresent() ? pieces.get().find(part, at) : List.of());
          }
          blobs.add(blobOf(extents.get(at)));
        }
      }
      case Content.Parts _ -> {}
    }
    return blobs;
  }

  private Optional<PackRange> find(Extent extent) {
    return Optional.ofNullable(piece.get(extent.encryptionId()))
        .or(() -> Optional.ofNullable(known.get(extent.encryptionId().toString())))
        .or(() -> source.find(extent));
  }

  /** Uploads an extent, unless the archive has it. */
  private Blob blobOf(Extent extent) throws IOException {
    var found = find(extent);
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
        return archived.archive().read(copy);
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
