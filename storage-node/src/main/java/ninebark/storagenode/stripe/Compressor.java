package ninebark.storagenode.stripe;

import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.function.Supplier;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.failure.Failures;

/**
 * Compresses stripes in place, and decompresses their frames.
 *
 * <p>Threads: safe; as many work in parallel as there are buffers, the others wait. The holder of a
 * buffer waits for nothing else.
 */
final class Compressor {
  /** Higher levels save little more space and take much more time. */
  private static final int LEVEL = 3;

  /** A stripe is compressed if its first frame shrinks by at least this fraction. */
  private static final int MIN_SAVING_DIVISOR = 8;

  private static final int BUFFER_COUNT = 8;

  /** Each buffer holds one frame, even one that zstd enlarges. */
  private final BufferPool buffers;

  Compressor(Arena arena) {
    // zstd's upper bound, computed here so that a store works without its library.
    long maxFrameBytes = FrameTable.FRAME_BYTES + (FrameTable.FRAME_BYTES >> 8) + 64;
    buffers = new BufferPool(arena, maxFrameBytes, BUFFER_COUNT * maxFrameBytes);
  }

  /**
   * Compresses the first {@code length} bytes in place and returns their new length. If the first
   * frame is hardly compressible, the stripe stays unchanged.
   */
  int compress(MemorySegment stripe, int length) throws IOException {
    var buffer = buffers.acquire();
    try (var zstd = compressor()) {
      var into = buffer.asByteBuffer();
      var from = stripe.asByteBuffer();
      var stored = new int[FrameTable.count(length)];
      int end = 0;
      for (int frame = 0; frame < stored.length; frame++) {
        int at = frame * FrameTable.FRAME_BYTES;
        int plain = FrameTable.frameLength(length, frame);
        int packed = zstd.compressDirectByteBuffer(into, 0, into.capacity(), from, at, plain);
        if (frame == 0 && !isCompressible(packed, plain)) {
          return length;
        }
        // The compressed frames never reach the bytes that are still to be read, because each frame
        // takes at most its original length.
        if (packed < plain) {
          MemorySegment.copy(buffer, 0, stripe, end, packed);
        } else {
          MemorySegment.copy(stripe, at, stripe, end, plain);
        }
        stored[frame] = Math.min(packed, plain);
        end += stored[frame];
        yieldToRequests();
      }
      FrameTable.write(stored, stripe, end);
      return end + FrameTable.bytes(length);
    } finally {
      buffers.release(buffer);
    }
  }

  /** Returns true if a stripe that begins with these bytes would be compressed. */
  boolean isCompressible(MemorySegment first) throws IOException {
    var buffer = buffers.acquire();
    try (var zstd = compressor()) {
      int plain = (int) first.byteSize();
      var into = buffer.asByteBuffer();
      int packed =
          zstd.compressDirectByteBuffer(into, 0, into.capacity(), first.asByteBuffer(), 0, plain);
      return isCompressible(packed, plain);
    } finally {
      buffers.release(buffer);
    }
  }

  private static boolean isCompressible(int packed, int plain) {
    return packed < plain - plain / MIN_SAVING_DIVISOR;
  }

  private static ZstdCompressCtx compressor() throws IOException {
    return load(ZstdCompressCtx::new).setLevel(LEVEL).setChecksum(true);
  }

  /**
   * Returns the CRC64NVME of the object's bytes as a reader gets them from this compressed stripe.
   *
   * @param length the number of the object's bytes
   */
  long crc64(MemorySegment stripe, int length, int compressedLength) throws IOException {
    var crc = Crc.CRC64NVME.start();
    var buffer = buffers.acquire();
    try (var zstd = decompressor()) {
      int tableBytes = FrameTable.bytes(length);
      var table =
          FrameTable.read(
              stripe.asSlice(compressedLength - tableBytes, tableBytes), length, compressedLength);
      for (int frame = 0; frame < FrameTable.count(length); frame++) {
        int plain = FrameTable.frameLength(length, frame);
        int start = table.start(frame);
        decompress(zstd, stripe.asSlice(start, table.end(frame) - start), buffer.asSlice(0, plain));
        crc.update(buffer, 0, plain);
        yieldToRequests();
      }
      return crc.value();
    } finally {
      buffers.release(buffer);
    }
  }

  static ZstdDecompressCtx decompressor() throws IOException {
    return load(ZstdDecompressCtx::new);
  }

  /** Decompresses one frame into memory of its exact length. Fails if the frame is damaged. */
  static void decompress(ZstdDecompressCtx zstd, MemorySegment frame, MemorySegment into)
      throws IOException {
    int plain = (int) into.byteSize();
    if (frame.byteSize() == plain) {
      MemorySegment.copy(frame, 0, into, 0, plain);
      return;
    }
    int found;
    try {
      found =
          zstd.decompressDirectByteBuffer(
              into.asByteBuffer(), 0, plain, frame.asByteBuffer(), 0, (int) frame.byteSize());
    } catch (ZstdException refused) {
      throw new IOException(
          "frame: cannot be decompressed: " + Failures.describe(refused), refused);
    }
    if (found != plain) {
      throw new IOException("frame: found " + found + " decompressed bytes, expected " + plain);
    }
  }

  /**
   * Compressing a stripe takes ten milliseconds. Virtual threads are never preempted, so this
   * thread yields to let requests use the processor.
   */
  @SuppressWarnings("ThreadPriorityCheck")
  private static void yieldToRequests() {
    Thread.yield();
  }

  private static <T> T load(Supplier<T> made) throws IOException {
    try {
      // Unlike the initialization of the library's classes, this call can be repeated if it fails.
      Native.load();
      return made.get();
    } catch (LinkageError missing) {
      throw new IOException(
          "cannot load zstd's library; java.io.tmpdir must allow executable files", missing);
    }
  }
}
