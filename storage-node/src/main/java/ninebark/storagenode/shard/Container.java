package ninebark.storagenode.shard;

import java.io.IOException;
import ninebark.storagenode.file.DiskFile;

/**
 * The container that is open for appending.
 *
 * <p>Threads: any read; the disk's writer appends. Invariant: everything below {@link #end} is
 * fsynced.
 */
final class Container {
  final int number;
  final DiskFile file;
  private volatile long end;
  private volatile long preallocated;

  Container(int number, DiskFile file, long end, long preallocated) {
    this.number = number;
    this.file = file;
    this.end = end;
    this.preallocated = preallocated;
  }

  /** Returns the offset of the next record. Writer only. */
  long end() {
    return end;
  }

  void setEnd(long offset) {
    end = offset;
    preallocated = Math.max(preallocated, offset);
  }

  long preallocated() {
    return preallocated;
  }

  /** Returns the bytes that are allocated beyond the records. Any thread. */
  long unusedBytes() {
    return Math.max(0, preallocated - end);
  }

  /** Frees the blocks beyond the records. */
  void trim() throws IOException {
    file.truncate(end);
    preallocated = end;
  }

  void preallocate(long length) throws IOException {
    file.preallocate(length);
    preallocated = length;
  }
}
