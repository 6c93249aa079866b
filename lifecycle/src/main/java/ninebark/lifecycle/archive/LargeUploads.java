package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.ObjectInfo;

/**
 * The uploads of large versions during one round.
 *
 * <p>A version of a terabyte takes hours, and other changes must not wait for it. So each round
 * uploads only a slice of it, and records the <i>pieces</i> that it has uploaded in the catalog,
 * behind all buckets. There they survive a restart, and pruning and lock extension treat their
 * packs like any others. Meanwhile the version's key {@linkplain BucketProgress#waiting waits}: it
 * keeps its earlier state in the catalog, and the manifest names it. When all pieces are there, the
 * key is archived as usual, without a further upload. A merge drops the pieces of keys that no
 * longer wait.
 *
 * <p>Threads: one.
 */
final class LargeUploads {
  /** The pieces have this number instead of a bucket's. No cursor sees them unless it asks. */
  static final long BUCKET = Long.MAX_VALUE;

  /** A piece has so many consecutive extents of an object or part. */
  static final int PIECE_EXTENTS = 4;

  /** The time for which one round uploads large versions, which a restart can lose. */
  private static final Duration SLICE_TIME = Duration.ofSeconds(15);

  private static final int KEY_DIGITS = 32;

  private final WriterLimits limits;
  private final Supplier<Catalog> catalogs;
  private final Set<String> begun;
  private final Map<String, Integer> earlierParts;
  private final Map<String, Integer> parts = new HashMap<>();
  private final NavigableMap<CatalogKey, List<Blob>> added = new TreeMap<>();
  private long uploadedBytes;
  private long uploadNanos;

  /**
   * @param catalogs returns a new cursor over the runs of the last manifest
   * @param progress of the last manifest
   * @param earlierParts the {@link #parts} of the last round; empty after a restart
   */
  LargeUploads(
      WriterLimits limits,
      Supplier<Catalog> catalogs,
      Map<Long, BucketProgress> progress,
      Map<String, Integer> earlierParts) {
    this.limits = limits;
    this.catalogs = catalogs;
    this.earlierParts = earlierParts;
    begun = begunKeys(progress);
  }

  private static Set<String> begunKeys(Map<Long, BucketProgress> progress) {
    var digests = new HashSet<String>();
    progress.forEach(
        (bucket, each) -> each.retried().forEach(key -> digests.add(digest(bucket + "/" + key))));
    return digests;
  }

  private static String digest(String text) {
    return Sha256.hex(text.getBytes(StandardCharsets.UTF_8)).substring(0, KEY_DIGITS);
  }

  /** Copies the pieces that the keys of this progress still need into a merged run. */
  static void keep(Catalog from, Map<Long, BucketProgress> progress, RunWriter to)
      throws IOException {
    var needed = begunKeys(progress);
    from.select(new CatalogKey(BUCKET, ""), new CatalogKey(BUCKET, "g"));
    for (var entry = from.next(); entry.isPresent(); entry = from.next()) {
      if (needed.contains(entry.get().key().key().substring(0, KEY_DIGITS))) {
        to.add(entry.get());
      }
    }
  }

  WriterLimits limits() {
    return limits;
  }

  boolean isLarge(long length) {
    return length > limits.largeBytes();
  }

  /**
   * Returns the part at which each unfinished version continues. This only saves the next round
   * from looking at the earlier parts again, so it need not be stored.
   */
  Map<String, Integer> parts() {
    return parts;
  }

  /** Adds the pieces of this round to the end of its run. */
  void finish(RunWriter run) throws IOException {
    for (var piece : added.entrySet()) {
      run.add(new CatalogEntry(piece.getKey(), new Item.Piece(piece.getValue())));
    }
  }

  Pieces piecesOf(CatalogKey key, ObjectInfo version) {
    return new Pieces(key, version);
  }

  /** A forward cursor over the pieces of one version. */
  final class Pieces {
    private final String prefix;
    private final Optional<Catalog> earlier;
    private final long beganBytes = uploadedBytes;
    private final long beganNanos = uploadNanos;

    private Pieces(CatalogKey key, ObjectInfo version) {
      var ofKey = digest(key.bucket() + "/" + key.key());
      prefix = ofKey + digest(version.version().text() + version.lastModified() + version.etag());
      earlier = begun.contains(ofKey) ? Optional.of(catalogs.get()) : Optional.empty();
    }

    private CatalogKey keyOf(int part, int firstExtent) {
      return new CatalogKey(
          BUCKET,
          prefix + HexFormat.of().toHexDigits(part) + HexFormat.of().toHexDigits(firstExtent));
    }

    /** Returns the blobs of a piece; none if it was not uploaded. */
    List<Blob> find(int part, int firstExtent) throws IOException {
      var key = keyOf(part, firstExtent);
      if (added.containsKey(key) || earlier.isEmpty()) {
        return added.getOrDefault(key, List.of());
      }
      earlier.get().select(key, key);
      return earlier.get().next().map(entry -> entry.item().blobs()).orElse(List.of());
    }

    /** Each version gets its share of the round, and at least one piece, so that none starves. */
    boolean mayUpload() {
      int shareCount = begun.size() + 1;
      return uploadedBytes == beganBytes
          || (uploadedBytes
                  < Math.min(limits.sliceBytes(), beganBytes + limits.sliceBytes() / shareCount)
              && uploadNanos
                  < Math.min(SLICE_TIME.toNanos(), beganNanos + SLICE_TIME.toNanos() / shareCount));
    }

    /**
     * @param nanos the time that the upload took
     */
    void add(int part, int firstExtent, List<Blob> blobs, long nanos) {
      added.put(keyOf(part, firstExtent), blobs);
      uploadedBytes += blobs.stream().mapToLong(blob -> blob.range().length()).sum();
      uploadNanos += nanos;
    }

    /** Returns the number of the last part that earlier rounds have finished; 0 if unknown. */
    int finishedPart() {
      return earlierParts.getOrDefault(prefix, 0);
    }

    void setFinishedPart(int number) {
      parts.put(prefix, number);
    }
  }
}
