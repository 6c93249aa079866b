package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Writes a large upload directly as a pack with the long-term erasure code, to avoid re-encoding.
 *
 * <p>The result is the same as if the upload had written stripes and re-encoding had packed them:
 * each blob is as long as a stripe, is compressed and encrypted by itself, and has its owner in the
 * pack's table. So reads, repair, compaction, backups and tiers have no further case. A blob is
 * encrypted on a thread of its own while the next blob arrives.
 *
 * <p>Threads: one. The pack ends with either {@link #send} or {@link #discard}.
 */
final class UploadPack {
  /** Limits a buffer to half of the memory for packs, which allows double buffering. */
  private static final int MEMORY_DIVISOR = 2;

  /**
   * The upload that fills packs.
   *
   * @param kind that of the storage class for older data
   * @param stripeKind that of the upload's stripes, for a pack that cannot be stored
   * @param owner encrypted
   * @param serials those of the upload's writer
   */
  record Source(
      StripeStore store,
      DataCipher cipher,
      StripeKind kind,
      StripeKind stripeKind,
      StripeOwner owner,
      AtomicLong serials) {}

  /**
   * The blobs of a pack that is ready to be encoded.
   *
   * @param packBytes the length of blobs and table
   * @param checksums of the object's bytes, and of all {@code packBytes}
   */
  record Contents(
      List<PackTableFormat.Entry> entries,
      int blobBytes,
      int packBytes,
      DataCipher.Checksums checksums) {
    /** Returns the extents of the blobs, once the pack has its place. */
    List<Extent> extentsIn(Extent pack) {
      return PackTableFormat.blobs(pack, blobBytes, entries).stream()
          .map(Packs.Blob::extent)
          .toList();
    }
  }

  private final Source source;
  private final UploadPackPlan plan;
  private final PackBuffers.Buffer buffer;

  /** The blobs before the current one, which may still be being encrypted. */
  private final List<CompletableFuture<EncryptedPiece>> earlier = new ArrayList<>();

  /** The blob that is being filled. */
  private ByteBuffer current;

  private UploadPack(Source source, UploadPackPlan plan, PackBuffers.Buffer buffer) {
    this.source = source;
    this.plan = plan;
    this.buffer = buffer;
    current = nextBlob();
  }

  /**
   * Begins a pack; empty if memory is short, or if the pack would lack shards.
   *
   * @param leftBytes the rest of the upload; empty if it is unknown
   * @param blobLength the object's bytes in a full stripe
   * @param mayWait as for {@link PackBuffers#acquire}
   */
  static Optional<UploadPack> open(
      Source source, OptionalLong leftBytes, int blobLength, boolean mayWait) throws IOException {
    var store = source.store;
    var scheme = source.kind.scheme();
    long limitBytes = store.packBuffers.limitBytes();
    var groups = store.disks.groups(source.kind);
    if (limitBytes == 0
        || groups.stream().noneMatch(group -> store.disks.takesPack(group, false))) {
      return Optional.empty();
    }
    int fullLength =
        EncryptedLength.plain((int) store.packs().capacity(Packs.Target.of(groups, false)));
    int maxLength =
        (int) Math.min(fullLength, limitBytes / MEMORY_DIVISOR / scheme.n() * scheme.k());
    // Even cuts give each pack more than half of this length. Compaction would merge shorter ones.
    if (maxLength < blobLength || maxLength < Math.min(fullLength, 2 * Packs.SMALL_BYTES)) {
      return Optional.empty();
    }
    var plan = UploadPackPlan.of(scheme, leftBytes, maxLength, blobLength);
    return store
        .packBuffers
        .acquire(plan.bufferBytes(source.owner.key().length()), mayWait)
        .map(buffer -> new UploadPack(source, plan, buffer));
  }

  /** Returns the object's bytes so far. */
  int length() {
    return earlier.size() * plan.blobLength() + current.position();
  }

  boolean isFull() {
    return length() == plan.length();
  }

  /** See {@link PackBuffers.Buffer#isWanted}. */
  boolean isWanted() {
    return buffer.isWanted();
  }

  /** Takes as many of the remaining bytes as fit. */
  void fill(ByteBuffer bytes) {
    while (bytes.hasRemaining() && !isFull()) {
      // A full blob is encrypted only when more data follows. So the id of the last blob has
      // the time at which the upload ended, by which a recovery orders the uploads.
      if (!current.hasRemaining()) {
        encryptInBackground();
        current = nextBlob();
      }
      int count = Math.min(bytes.remaining(), current.remaining());
      current.put(bytes.slice(bytes.position(), count));
      bytes.position(bytes.position() + count);
    }
  }

  /** Removes the last byte, and returns it. */
  byte removeLast() {
    current.position(current.position() - 1);
    return current.get(current.position());
  }

  private ByteBuffer nextBlob() {
    int length = Math.min(plan.blobLength(), plan.length() - earlier.size() * plan.blobLength());
    return buffer.memory().asSlice(plan.offsetOf(earlier.size()), length).asByteBuffer();
  }

  private void encryptInBackground() {
    int blob = earlier.size();
    int length = current.position();
    var id = nextId();
    var result = new CompletableFuture<EncryptedPiece>();
    earlier.add(result);
    Thread.ofVirtual()
        .name("encrypt-blob")
        .start(
            Trace.carry(() -> {
              try {
                result.complete(encrypt(blob, length, id));
              } catch (IOException | RuntimeException | Error failure) {
                result.completeExceptionally(failure);
              }
            }));
  }

  private StripeId nextId() {
    return source.store.newStripe(source.serials.getAndIncrement());
  }

  private EncryptedPiece encrypt(int blob, int length, StripeId id) throws IOException {
    long began = System.nanoTime();
    var memory = buffer.memory().asSlice(plan.offsetOf(blob), EncryptedLength.of(length));
    var piece =
        EncryptedPiece.of(memory, length, id, source.kind, source.store.compressor, source.cipher);
    Trace.current().add(StepKind.ENCODING, id, began);
    return piece;
  }

  /**
   * Starts to write the pack, which must not be empty. Its buffer is released afterwards, also if
   * this fails.
   *
   * @param offset the position of the pack's first byte in its object or part
   * @param record encrypted; it goes with the last blob
   */
  StripeWrite send(long offset, RecoveryRecord record) throws IOException {
    Contents contents;
    try {
      contents = assemble(encryptAll(), offset, record);
    } catch (IOException | RuntimeException failure) {
      discard();
      throw failure;
    }
    var scheme = source.kind.scheme();
    buffer.awaitTurn((long) contents.packBytes / scheme.k() * scheme.n());
    return StripeWrite.upload(source, contents, buffer);
  }

  private List<EncryptedPiece> encryptAll() throws IOException {
    var last =
        current.position() > 0
            ? Optional.of(encrypt(earlier.size(), current.position(), nextId()))
            : Optional.<EncryptedPiece>empty();
    var pieces = new ArrayList<EncryptedPiece>();
    try {
      earlier.forEach(blob -> pieces.add(blob.join()));
    } catch (CompletionException failure) {
      throw new IOException(Failures.describe(failure.getCause()), failure.getCause());
    }
    last.ifPresent(pieces::add);
    return pieces;
  }

  /** Closes the gaps that compression has left between the blobs, and appends their table. */
  private Contents assemble(List<EncryptedPiece> pieces, long offset, RecoveryRecord record) {
    var memory = buffer.memory();
    var owner = source.owner;
    var entries = new ArrayList<PackTableFormat.Entry>();
    int blobBytes = 0;
    long nextOffset = offset;
    long crc64 = 0;
    long crc32c = 0;
    for (var piece : pieces) {
      var form = piece.form();
      long from = plan.offsetOf(entries.size());
      if (from != blobBytes) {
        MemorySegment.copy(memory, from, memory, blobBytes, form.storedLength());
      }
      var ownRecord = entries.size() == pieces.size() - 1 ? record : RecoveryRecord.NONE;
      entries.add(
          new PackTableFormat.Entry(
              form.encryptionId(),
              form.length(),
              form.plainLength(),
              new StripeOwner(
                  owner.bucket(), owner.key(), owner.content(), nextOffset, ownRecord)));
      blobBytes += form.storedLength();
      nextOffset += form.length();
      crc64 = Crc.CRC64NVME.combine(crc64, piece.checksums().plain(), form.length());
      crc32c = Crc.CRC32C.combine(crc32c, piece.checksums().encrypted(), form.storedLength());
    }
    var table = MemorySegment.ofArray(PackTableFormat.encode(entries, blobBytes));
    memory.asSlice(blobBytes).copyFrom(table);
    crc32c = Crc.CRC32C.combine(crc32c, Crc.CRC32C.of(table), table.byteSize());
    return new Contents(
        entries,
        blobBytes,
        blobBytes + (int) table.byteSize(),
        new DataCipher.Checksums(crc64, crc32c));
  }

  /** Releases the buffer without writing the pack, as soon as no blob is being encrypted. */
  void discard() {
    earlier.forEach(blob -> blob.handle((_, _) -> true).join());
    buffer.release();
  }
}
