package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;

/** An open file. Threads: any may read; one writes. */
public interface DiskFile extends Closeable {
  /**
   * From this length on, a buffer is written directly to the disk, without a copy in the page
   * cache. It must begin at a multiple of {@link #PAGE_BYTES} both in memory and in the file. The
   * padding for that is less than one percent of this length.
   */
  int DIRECT_WRITE_BYTES = 640 << 10;

  int PAGE_BYTES = 4096;

  /** The most bytes that every drive writes either completely or not at all. */
  int SECTOR_BYTES = 512;

  /** Reads until {@code into} is full or the file ends; returns the number of bytes read. */
  int read(ByteBuffer into, long position) throws IOException;

  /**
   * Reads like {@link #read}, but from the drive even if the page cache has the bytes. It fails
   * only for a bad sector in the pages of this range, whereas Linux fills its cache in larger
   * units.
   */
  default int readFromDrive(ByteBuffer into, long position) throws IOException {
    return read(into, position);
  }

  /**
   * Reads bytes that are in the page cache, without waiting for the disk. Returns false if some are
   * not.
   *
   * @param into native memory; its content is undefined when the read fails
   */
  boolean readCached(MemorySegment into, long position);

  /**
   * Starts to read exactly this range into the page cache, with one seek. May wait for the disk.
   */
  default void readAhead(long from, long to) throws IOException {}

  /** Drops a range from the page cache. May wait for the disk. */
  default void evict(long from, long to) throws IOException {}

  /** Writes the remaining bytes of all buffers, one after the other, from {@code position}. */
  void write(List<ByteBuffer> from, long position) throws IOException;

  /** Allocates blocks up to this length, if the file is shorter; new bytes are zero. */
  void preallocate(long length) throws IOException;

  /**
   * Frees the blocks of a range, whose content is undefined afterwards. The file keeps its length.
   * Returns false if the file system cannot do that, or might keep the blocks. May be called beside
   * the writer.
   */
  boolean punchHole(long from, long to) throws IOException;

  /** Fsyncs the file. After a failure, the state of all unsynced bytes is unknown. */
  void force() throws IOException;

  long length() throws IOException;

  void truncate(long length) throws IOException;

  /**
   * Announces that the file is complete, so that it may be closed between uses. All methods still
   * work afterwards.
   */
  void finishWriting() throws IOException;

  @Override
  void close() throws IOException;
}
