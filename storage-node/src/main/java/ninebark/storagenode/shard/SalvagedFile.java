package ninebark.storagenode.shard;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SortedSet;
import java.util.TreeSet;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.DiskFile;

/**
 * A container whose unreadable pages read as zeros.
 *
 * <p>Every record has checksums, so those who walk a container already cope with zeros in any
 * place. A bad sector thus costs them only the records that it touches.
 *
 * <p>Threads: one at a time.
 */
final class SalvagedFile {
  private final DiskFile file;
  private final int number;
  private final DeviceMonitor device;
  private final SortedSet<Long> unreadablePages = new TreeSet<>();

  SalvagedFile(DiskFile file, int number, DeviceMonitor device) {
    this.file = file;
    this.number = number;
    this.device = device;
  }

  /**
   * Reads until {@code into} is full or the file ends.
   *
   * @throws IOException if the whole drive has failed, or for any other cause than a bad sector
   */
  void read(ByteBuffer into, long position) throws IOException {
    long end = position + into.remaining();
    // A drive may take many seconds to give up on a sector, so a known one is not tried again.
    if (unreadablePages.subSet(pageOf(position), end).isEmpty()) {
      try {
        device.read(file, into, position);
        return;
      } catch (BadSectorException _) {
        // The pages are read one by one.
      }
    }
    end = Math.min(end, file.length());
    for (long at = position; at < end; at = pageOf(at) + PAGE_BYTES) {
      int bytes = (int) (Math.min(end, pageOf(at) + PAGE_BYTES) - at);
      readInPage(into.slice(into.position(), bytes), at);
      into.position(into.position() + bytes);
    }
  }

  private void readInPage(ByteBuffer into, long position) throws IOException {
    long page = pageOf(position);
    if (!unreadablePages.contains(page)) {
      try {
        device.readFromDrive(file, into, position);
      } catch (BadSectorException _) {
        unreadablePages.add(page);
        device.errors().noteDamage(ErrorHistory.Kind.READ, new LogPosition(number, page));
      }
    }
    into.put(new byte[into.remaining()]);
  }

  static long pageOf(long offset) {
    return offset / PAGE_BYTES * PAGE_BYTES;
  }

  long length() throws IOException {
    return file.length();
  }

  /** Returns the offsets of the unreadable pages that the reads have met so far. */
  SortedSet<Long> unreadablePages() {
    return unreadablePages;
  }
}
