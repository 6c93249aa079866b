package ninebark.storagenode.file;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.Optional;

/**
 * Limits the open files of a disk. Only the files in use and the most recently used stay open. A
 * disk of 16 TB has sixty thousand containers, most of them read once a month, which exceeds the
 * limit for open files of a process.
 *
 * <p>Threads: safe. Invariant: only {@link OpenFile#close} closes a channel that is in use.
 */
final class OpenFiles {
  /** The C library's message for EROFS. */
  private static final String READ_ONLY = "Read-only file system";

  private final int maxIdle;

  /**
   * Open files without users, the least recently used first. Its monitor guards the state of all
   * files.
   */
  private final LinkedHashSet<OpenFile> idle = new LinkedHashSet<>();

  /** Held while the requests of one range are queued, so that no other range comes between them. */
  private final Object readAheadLock = new Object();

  OpenFiles(int maxIdle) {
    this.maxIdle = maxIdle;
  }

  interface Work<T> {
    T apply(FileChannel channel) throws IOException;
  }

  /** Opens an existing file. The caller uses it until {@link OpenFile#release}. */
  OpenFile open(Path path) throws IOException {
    var file = new OpenFile(path);
    file.openChannel();
    file.users = 1;
    return file;
  }

  /** Creates a file. The caller uses it until {@link OpenFile#release}. */
  OpenFile create(Path path) throws IOException {
    var file = new OpenFile(path);
    file.channel =
        Optional.of(
            FileChannel.open(
                path,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.CREATE_NEW));
    file.users = 1;
    return file;
  }

  /** Returns a file that is opened when it is used. */
  OpenFile closed(Path path) {
    return new OpenFile(path);
  }

  private void closeLeastRecentlyUsed() {
    while (idle.size() > maxIdle) {
      idle.removeFirst().closeUntilUsed();
    }
  }

  /** A file that is reopened when it is used again. */
  final class OpenFile {
    private final Path path;
    private Optional<FileChannel> channel = Optional.empty();
    private int users;
    private boolean closed;

    /** Such a channel is not kept while it is idle, because writes may become possible again. */
    private boolean isReadOnly;

    /** Opened by the first ordinary read, because opening a file may wait for the disk. */
    private volatile Optional<CachedFile> cached = Optional.empty();

    private OpenFile(Path path) {
      this.path = path;
    }

    /**
     * @throws ClosedChannelException after {@link #close}
     */
    <T> T use(Work<T> work) throws IOException {
      var open = acquire();
      try {
        return work.apply(open);
      } catch (NonWritableChannelException _) {
        throw new FileSystemException(path.toString(), null, READ_ONLY);
      } finally {
        release();
      }
    }

    private FileChannel acquire() throws IOException {
      synchronized (idle) {
        if (closed) {
          throw new ClosedChannelException();
        }
        if (channel.filter(FileChannel::isOpen).isEmpty()) {
          openChannel();
        }
        idle.remove(this);
        users++;
        return channel.get();
      }
    }

    private void openChannel() throws IOException {
      try {
        channel =
            Optional.of(FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE));
        isReadOnly = false;
      } catch (IOException refused) {
        if (IoError.of(refused) != IoError.READ_ONLY) {
          throw refused;
        }
        channel = Optional.of(FileChannel.open(path, StandardOpenOption.READ));
        isReadOnly = true;
      }
    }

    void release() {
      synchronized (idle) {
        users--;
        if (users == 0) {
          if (closed) {
            closeCached();
          } else if (isReadOnly) {
            closeUntilUsed();
          } else {
            idle.add(this);
            closeLeastRecentlyUsed();
          }
        }
      }
    }

    /** Allows {@link #readCached}. Called within {@link #use}, because it may wait for the disk. */
    void openForCachedReads() {
      if (cached.isEmpty()) {
        var opened = CachedFile.open(path);
        synchronized (idle) {
          if (cached.isEmpty()) {
            cached = opened;
            return;
          }
        }
        opened.ifPresent(CachedFile::close);
      }
    }

    /** Starts to load a range into the page cache. Called within {@link #use}. */
    void readAhead(long from, long to) {
      openForCachedReads();
      synchronized (readAheadLock) {
        cached.ifPresent(file -> file.load(from, to));
      }
    }

    /** Drops a range from the page cache. Called within {@link #use}. */
    void evict(long from, long to) {
      openForCachedReads();
      cached.ifPresent(file -> file.evict(from, to));
    }

    /** Reads bytes that are in the page cache; returns false if some are not. */
    boolean readCached(MemorySegment into, long position) {
      CachedFile file;
      synchronized (idle) {
        if (cached.isEmpty() || closed) {
          return false;
        }
        file = cached.get();
        idle.remove(this);
        users++;
      }
      try {
        return file.read(into, position);
      } finally {
        release();
      }
    }

    private void closeUntilUsed() {
      closeCached();
      Closing.closeOrLog(this::closeChannel, path.toString());
    }

    private void closeCached() {
      cached.ifPresent(CachedFile::close);
      cached = Optional.empty();
    }

    void close() throws IOException {
      synchronized (idle) {
        closed = true;
        idle.remove(this);
        if (users == 0) {
          closeCached();
        }
        closeChannel();
      }
    }

    private void closeChannel() throws IOException {
      if (channel.isPresent()) {
        channel.get().close();
      }
    }
  }
}
