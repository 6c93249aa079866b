package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;

/** Reads ranges of a compressed stripe; decompresses only the frames that contain them. */
final class CompressedStripe implements StripeRanges {
  private final StripeStore store;
  private final Extent extent;
  private final EncryptedStripe compressed;

  /** Read together with the first range. */
  private Optional<FrameTable> table = Optional.empty();

  CompressedStripe(StripeStore store, DataCipher cipher, Extent extent, ReadAhead ahead) {
    this.store = store;
    this.extent = extent;
    compressed = new EncryptedStripe(store, cipher, extent, ahead);
  }

  @Override
  public int mostBytes(int from) {
    return (int)
            (store.pieceBuffers.bufferBytes() / FrameTable.FRAME_BYTES * FrameTable.FRAME_BYTES)
        - offsetInBuffer(from);
  }

  @Override
  public int bufferBytes(int from, int length) {
    int start = from - offsetInBuffer(from);
    return Math.min(
        extent.length() - start, FrameTable.count(from + length - start) * FrameTable.FRAME_BYTES);
  }

  @Override
  public int offsetInBuffer(int from) {
    return from % FrameTable.FRAME_BYTES;
  }

  @Override
  public SharedBuffer fetch(int from, int length, SharedBuffer into) throws IOException {
    try {
      var frames = table();
      int first = from / FrameTable.FRAME_BYTES;
      int last = (from + length - 1) / FrameTable.FRAME_BYTES;
      int start = frames.start(first);
      var packed = readCompressed(start, frames.end(last) - start);
      long skip = compressed.offsetInBuffer(start);
      try (var zstd = Compressor.decompressor()) {
        for (int frame = first; frame <= last; frame++) {
          Compressor.decompress(
              zstd,
              packed
                  .segment()
                  .asSlice(
                      skip + frames.start(frame) - start, frames.end(frame) - frames.start(frame)),
              into.segment()
                  .asSlice(
                      (frame - first) * (long) FrameTable.FRAME_BYTES,
                      FrameTable.frameLength(extent.length(), frame)));
        }
      } finally {
        packed.release();
      }
      return into;
    } catch (IOException | RuntimeException failure) {
      into.release();
      throw failure;
    }
  }

  private FrameTable table() throws IOException {
    if (table.isEmpty()) {
      int bytes = FrameTable.bytes(extent.length());
      int end = extent.plainLength();
      if (bytes == 0) {
        table = Optional.of(FrameTable.read(MemorySegment.NULL, extent.length(), end));
      } else {
        var read = readCompressed(end - bytes, bytes);
        try {
          var last = read.segment().asSlice(compressed.offsetInBuffer(end - bytes), bytes);
          table = Optional.of(FrameTable.read(last, extent.length(), end));
        } finally {
          read.release();
        }
      }
    }
    return table.get();
  }

  /**
   * Reads compressed bytes. The holder of such a buffer waits for disks only, so other readers are
   * sure to get one.
   */
  private SharedBuffer readCompressed(int from, int length) throws IOException {
    return compressed.fetch(from, length, SharedBuffer.from(store.compressedPieceBuffers(extent)));
  }
}
