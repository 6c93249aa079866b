package ninebark.storagenode.file;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file with two channels: one through the page cache, one for direct writes.
 *
 * <p>Copying new data into the page cache costs more than a CPU second per gigabyte on virtual
 * machines, several times the cost of sending it to the disk. The two channels never write to the
 * same page, and the kernel drops cached pages that are written directly.
 */
final class RealDiskFile implements DiskFile {
  private static final Logger LOG = LoggerFactory.getLogger(RealDiskFile.class);

  /** The most bytes of one direct read. */
  private static final int DIRECT_READ_BYTES = 1 << 20;

  private final Path path;
  private final OpenFiles.OpenFile file;

  /** The files of the disk that their writers keep open, because they are not complete yet. */
  private final Set<DiskFile> unfinished;

  /** Opened for the first long buffer. Writer only. */
  private Optional<FileChannel> direct = Optional.empty();

  private boolean directRefused = PageCache.bypass().isEmpty();
  private boolean hasWrittenDirectly;

  RealDiskFile(Path path, OpenFiles.OpenFile file, Set<DiskFile> unfinished) {
    this.path = path;
    this.file = file;
    this.unfinished = unfinished;
  }

  @Override
  public int read(ByteBuffer into, long position) throws IOException {
    return file.use(channel -> {
      // The head of a file is read once, at the start of the store, which must not wait for
      // more.
      if (position > 0) {
        file.openForCachedReads();
      }
      return read(channel, into, position);
    });
  }

  @Override
  public int readFromDrive(ByteBuffer into, long position) throws IOException {
    if (PageCache.bypass().isPresent()) {
      try {
        int bytes = file.use(_ -> readDirect(into.duplicate(), position));
        into.position(into.position() + bytes);
        return bytes;
      } catch (IOException | UnsupportedOperationException refusal) {
        if (refusal instanceof IOException failure && IoError.of(failure) == IoError.DEVICE) {
          throw failure;
        }
        LOG.trace("{}: read through the page cache: {}", path, refusal.getMessage());
      }
    }
    evict(position / PAGE_BYTES * PAGE_BYTES, endOfPage(position + into.remaining()));
    return read(into, position);
  }

  private static long endOfPage(long offset) {
    return Math.ceilDiv(offset, PAGE_BYTES) * PAGE_BYTES;
  }

  /** Direct I/O reads only whole pages into aligned memory, so the bytes are copied from there. */
  private int readDirect(ByteBuffer into, long position) throws IOException {
    long end = position + into.remaining();
    long first = position / PAGE_BYTES * PAGE_BYTES;
    try (var channel =
            FileChannel.open(path, StandardOpenOption.READ, PageCache.bypass().orElseThrow());
        var arena = Arena.ofConfined()) {
      long stepBytes = Math.min(DIRECT_READ_BYTES, endOfPage(end) - first);
      var pages = arena.allocate(stepBytes, PAGE_BYTES).asByteBuffer();
      long done = position;
      for (long at = first; done < end && done >= at; at += stepBytes) {
        pages.clear().limit((int) Math.min(stepBytes, endOfPage(end) - at));
        long until = Math.min(end, at + channel.read(pages, at));
        if (until > done) {
          into.put(pages.limit((int) (until - at)).position((int) (done - at)));
          done = until;
        }
      }
      return (int) (done - position);
    }
  }

  @Override
  public boolean readCached(MemorySegment into, long position) {
    return file.readCached(into, position);
  }

  @Override
  public void readAhead(long from, long to) throws IOException {
    file.use(channel -> {
      file.readAhead(from, to);
      return channel;
    });
  }

  @Override
  public void evict(long from, long to) throws IOException {
    file.use(channel -> {
      file.evict(from, to);
      return channel;
    });
  }

  private static int read(FileChannel channel, ByteBuffer into, long position) throws IOException {
    int start = into.position();
    while (into.hasRemaining()) {
      if (channel.read(into, position + into.position() - start) < 0) {
        break;
      }
    }
    return into.position() - start;
  }

  @Override
  public void write(List<ByteBuffer> from, long position) throws IOException {
    file.use(channel -> {
      write(channel, from, position);
      return from;
    });
  }

  private void write(FileChannel channel, List<ByteBuffer> from, long position) throws IOException {
    List<ByteBuffer> batch = new ArrayList<>(from.size());
    long start = position;
    long end = position;
    for (var buffer : from) {
      int length = buffer.remaining();
      if (isPageAligned(buffer, end) && openDirect()) {
        writeAll(channel, batch, start);
        batch.clear();
        int pages = length / PAGE_BYTES * PAGE_BYTES;
        int written = writeDirect(buffer.slice(buffer.position(), pages), end) ? pages : 0;
        buffer.position(buffer.position() + written);
        start = end + written;
      }
      batch.add(buffer);
      end += length;
    }
    writeAll(channel, batch, start);
  }

  private static void writeAll(FileChannel channel, List<ByteBuffer> from, long position)
      throws IOException {
    long left = 0;
    for (var buffer : from) {
      left += buffer.remaining();
    }
    var buffers = from.toArray(ByteBuffer[]::new);
    channel.position(position);
    int first = 0;
    while (left > 0) {
      while (!buffers[first].hasRemaining()) {
        first++;
      }
      left -= channel.write(buffers, first, buffers.length - first);
    }
  }

  private static boolean isPageAligned(ByteBuffer buffer, long position) {
    return buffer.remaining() >= DIRECT_WRITE_BYTES
        && position % PAGE_BYTES == 0
        && buffer.isDirect()
        && buffer.alignmentOffset(buffer.position(), PAGE_BYTES) == 0;
  }

  /**
   * Opens the direct channel; not every file system supports it, and some require larger blocks.
   */
  private boolean openDirect() {
    if (direct.isEmpty() && !directRefused) {
      try {
        long block = Files.getFileStore(path).getBlockSize();
        if (PAGE_BYTES % block != 0) {
          throw new UnsupportedOperationException("its blocks have " + block + " bytes");
        }
        direct =
            Optional.of(
                FileChannel.open(path, StandardOpenOption.WRITE, PageCache.bypass().orElseThrow()));
      } catch (IOException | UnsupportedOperationException refusal) {
        LOG.debug("{}: written through the page cache: {}", path, refusal.getMessage());
        directRefused = true;
      }
    }
    return direct.isPresent();
  }

  /**
   * Returns false if the bytes must be written through the page cache instead. Some file systems,
   * such as mergerfs, open a file for direct writes and then refuse them. If the drive is at fault,
   * the second write or its fsync reports that.
   */
  private boolean writeDirect(ByteBuffer from, long position) throws IOException {
    try {
      for (long at = position; from.hasRemaining(); ) {
        at += direct.orElseThrow().write(from, at);
      }
      hasWrittenDirectly = true;
      return true;
    } catch (IOException refusal) {
      if (hasWrittenDirectly || refusal instanceof ClosedChannelException) {
        throw refusal;
      }
      LOG.debug("{}: written through the page cache: {}", path, refusal.getMessage());
      directRefused = true;
      closeDirect();
      return false;
    }
  }

  @Override
  public void preallocate(long length) throws IOException {
    long now = length();
    // Btrfs would keep the unused end of an extent even after the file has been shortened.
    if (now < length && !Btrfs.holds(path)) {
      FileBlocks.allocate(path, now, length);
    }
  }

  @Override
  public boolean punchHole(long from, long to) throws IOException {
    return FileBlocks.punchHole(path, from, to);
  }

  @Override
  public void force() throws IOException {
    file.use(channel -> {
      channel.force(false);
      return channel;
    });
  }

  @Override
  public long length() throws IOException {
    return file.use(FileChannel::size);
  }

  @Override
  public void truncate(long length) throws IOException {
    file.use(channel -> channel.truncate(length));
  }

  @Override
  public void finishWriting() throws IOException {
    if (unfinished.remove(this)) {
      file.release();
    }
    closeDirect();
  }

  private void closeDirect() throws IOException {
    if (direct.isPresent()) {
      direct.get().close();
      direct = Optional.empty();
    }
  }

  @Override
  public void close() throws IOException {
    try {
      file.close();
    } finally {
      finishWriting();
    }
  }
}
