package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.StripeId;

/** Collects bytes in packs, and uploads each full pack. Threads: one. */
final class PackWriter {
  static final int MAX_BYTES = 64 << 20;

  /** Longer records are split, so that each read is short. */
  static final int PIECE_BYTES = 4 << 20;

  /** A pack is held in memory until it is uploaded. */
  private static final int FULL_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 24, PIECE_BYTES, MAX_BYTES);

  /** Short blobs are joined, because the HTTP client takes a buffer for each array. */
  private static final int CHUNK_BYTES = 128 << 10;

  private final Archive archive;
  private final Optional<Instant> lockedUntil;
  private final List<byte[]> chunks = new ArrayList<>();
  private final ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
  private final Map<StripeId, Long> written = new HashMap<>();

  /** Begins at random, because two gateways may write in the same millisecond. */
  private int nextNumber = (int) UUID.randomUUID().getLeastSignificantBits();

  private StripeId pack;
  private Optional<StripeId> mirror;
  private int length;

  /**
   * @param time of the manifest that will reference the packs
   * @param copyCount 2 to give each pack a mirror, otherwise 1
   */
  PackWriter(Archive archive, Instant time, Optional<Instant> lockedUntil, int copyCount) {
    this.archive = archive;
    this.lockedUntil = lockedUntil;
    pack = newId(time.toEpochMilli());
    mirror = copyCount > 1 ? Optional.of(newId(time.toEpochMilli())) : Optional.empty();
  }

  /** Returns an id that the provider cannot predict. */
  private StripeId newId(long millis) {
    return archive.names().pack(millis, nextNumber++);
  }

  PackRange add(byte[] bytes) throws IOException {
    if (length + bytes.length > FULL_BYTES) {
      upload();
    }
    var range = new PackRange(pack, length, bytes.length, Sha256.hex(bytes), mirror);
    for (int at = 0; at < bytes.length; ) {
      int count = Math.min(chunk.remaining(), bytes.length - at);
      chunk.put(bytes, at, count);
      at += count;
      if (!chunk.hasRemaining()) {
        endChunk();
      }
    }
    length += bytes.length;
    return range;
  }

  <T> List<PackRange> add(ArchiveFormat<T> format, T value) throws IOException {
    return addPieces(format.seal(archive.cipher(), value));
  }

  List<PackRange> addTable(List<Manifest.PageReference> pages, PackSizes ends) throws IOException {
    return addPieces(
        ArchiveFormat.TABLE.sealStream(
            archive.cipher(), out -> RunTableFormat.write(out, pages, ends)));
  }

  private List<PackRange> addPieces(byte[] sealed) throws IOException {
    var ranges = new ArrayList<PackRange>();
    for (int at = 0; at < sealed.length; at += PIECE_BYTES) {
      ranges.add(add(Arrays.copyOfRange(sealed, at, Math.min(sealed.length, at + PIECE_BYTES))));
    }
    return ranges;
  }

  private void endChunk() {
    var bytes = new byte[chunk.flip().limit()];
    chunk.get(bytes).clear();
    if (bytes.length > 0) {
      chunks.add(bytes);
    }
  }

  /** Uploads the open pack, so that all ranges can be read. */
  void upload() throws IOException {
    if (length == 0) {
      return;
    }
    endChunk();
    uploadAs(pack);
    if (mirror.isPresent()) {
      uploadAs(mirror.get());
    }
    chunks.clear();
    length = 0;
    pack = newId(pack.createdMillis());
    mirror = mirror.map(last -> newId(last.createdMillis()));
  }

  private void uploadAs(StripeId id) throws IOException {
    var digest = ArchiveFormat.startDigest(id);
    chunks.forEach(digest::update);
    var content = new ArrayList<>(chunks);
    content.add(ArchiveFormat.trailerKey(archive.cipher()).encrypt(digest.digest()));
    archive.provider().create(ArchiveFormat.name(id), content, lockedUntil);
    written.put(id, (long) length + ArchiveFormat.TRAILER_BYTES);
  }

  /** Uploads the rest, and returns the lengths of all packs. */
  Map<StripeId, Long> finish() throws IOException {
    upload();
    return written;
  }
}
