package ninebark.storagenode.stripe;

import io.micrometer.core.instrument.Counter;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.RealDiskFiles;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file of a {@link StripeCache}. It lasts as long as the process, so it has no format. A
 * failure is a miss. Threads: safe.
 */
final class CacheFile implements CacheSlots.Medium, Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(CacheFile.class);
  private static final String NAME = "stripes.cache";

  private final Path path;
  private final Closeable lock;
  private final Counter failures;
  private final AtomicBoolean wasLogged = new AtomicBoolean();

  /** Unlike other channels it survives interrupts, and a slow device holds no carrier thread. */
  private final AsynchronousFileChannel file;

  CacheFile(Path folder, long bytes, Counter failures) throws IOException {
    this.failures = failures;
    path = folder.resolve(NAME);
    var files = new RealDiskFiles(Files.createDirectories(folder));
    lock = files.lock(NAME + ".lock");
    try {
      Files.deleteIfExists(path);
      if (files.usableBytes() < bytes) {
        throw new IOException(
            "%s: found %s free, expected the %s of stripes.cache.folder-bytes"
                .formatted(folder, Amounts.bytes(files.usableBytes()), Amounts.bytes(bytes)));
      }
      file =
          AsynchronousFileChannel.open(
              path,
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE);
    } catch (IOException failure) {
      lock.close();
      throw failure;
    }
  }

  @Override
  public boolean read(long position, MemorySegment tag, MemorySegment block) {
    var slot = slotFor(block);
    if (!isComplete(file.read(slot, position), slot)) {
      return false;
    }
    var bytes = MemorySegment.ofBuffer(slot.clear());
    tag.copyFrom(bytes.asSlice(0, tag.byteSize()));
    block.copyFrom(bytes.asSlice(tag.byteSize(), block.byteSize()));
    return true;
  }

  @Override
  public boolean write(long position, MemorySegment tag, MemorySegment block) {
    var slot = slotFor(block).put(tag.asByteBuffer()).put(block.asByteBuffer()).clear();
    return isComplete(file.write(slot, position), slot);
  }

  /** Returns whole pages, which the system writes without reading them first. */
  private static ByteBuffer slotFor(MemorySegment block) {
    return ByteBuffer.allocate(
        Math.ceilDiv(EncryptedLength.TAG_BYTES + (int) block.byteSize(), DiskFile.PAGE_BYTES)
            * DiskFile.PAGE_BYTES);
  }

  private boolean isComplete(Future<Integer> transfer, ByteBuffer slot) {
    try {
      return transfer.get() == slot.capacity();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException failure) {
      failures.increment();
      if (!wasLogged.getAndSet(true)) {
        LOG.warn(
            "{}: {}; further failures are only counted",
            path,
            Failures.describe(failure.getCause()));
      }
    }
    return false;
  }

  @Override
  public void close() throws IOException {
    try (lock;
        file) {
      Files.deleteIfExists(path);
    }
  }
}
