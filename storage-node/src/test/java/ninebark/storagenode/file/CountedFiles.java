package ninebark.storagenode.file;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;

import java.io.Closeable;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A file system that counts pages, and stores only short buffers, such as headers. So it holds
 * gigabytes of shards in little memory, but their bodies must be zeros.
 */
public final class CountedFiles implements DiskFiles {
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(PAGE_BYTES);

  /** Counts each page that a write touches as a whole. */
  public final AtomicLong writtenBytes = new AtomicLong();

  public final AtomicLong readCount = new AtomicLong();

  private final Map<String, CountedFile> files = new ConcurrentHashMap<>();
  private final long capacityBytes;
  private final boolean punchesHoles;

  public CountedFiles(long capacityBytes, boolean punchesHoles) {
    this.capacityBytes = capacityBytes;
    this.punchesHoles = punchesHoles;
  }

  public long allocatedBytes() {
    return files.values().stream().mapToLong(CountedFile::allocatedBytes).sum();
  }

  @Override
  public String description() {
    return "counted";
  }

  @Override
  public DiskFile open(String name) {
    return files.get(name);
  }

  @Override
  public DiskFile finished(String name) {
    return open(name);
  }

  @Override
  public DiskFile create(String name) {
    return files.computeIfAbsent(name, _ -> new CountedFile());
  }

  @Override
  public boolean exists(String name) {
    return files.containsKey(name);
  }

  @Override
  public Object inode(String name) {
    return name;
  }

  @Override
  public void checkWritable() {}

  @Override
  public List<String> list(String folder) {
    return files.keySet().stream()
        .filter(name -> name.startsWith(folder + "/"))
        .map(name -> name.substring(folder.length() + 1))
        .toList();
  }

  @Override
  public void makeFolder(String folder) {}

  @Override
  public void delete(String name) {
    files.remove(name);
  }

  @Override
  public void rename(String from, String to) {
    files.put(to, files.remove(from));
  }

  @Override
  public void fsyncFolder(String folder) {}

  @Override
  public Closeable lock(String name) {
    return () -> {};
  }

  @Override
  public DeviceClass deviceClass() {
    return DeviceClass.FLASH;
  }

  @Override
  public long capacityBytes() {
    return capacityBytes;
  }

  @Override
  public long usableBytes() {
    return capacityBytes - allocatedBytes();
  }

  private final class CountedFile implements DiskFile {
    private final TreeMap<Long, byte[]> pages = new TreeMap<>();
    private final BitSet holes = new BitSet();
    private long holeCount;
    private long length;

    synchronized long allocatedBytes() {
      return (Math.ceilDiv(length, PAGE_BYTES) - holeCount) * PAGE_BYTES;
    }

    @Override
    public synchronized int read(ByteBuffer into, long position) {
      readCount.incrementAndGet();
      long at = position;
      while (into.hasRemaining() && at < length) {
        int offset = (int) (at % PAGE_BYTES);
        int bytes = (int) Math.min(Math.min(into.remaining(), PAGE_BYTES - offset), length - at);
        into.put(pages.getOrDefault(at / PAGE_BYTES, ZEROS.array()), offset, bytes);
        at += bytes;
      }
      return (int) (at - position);
    }

    @Override
    public boolean readCached(MemorySegment into, long position) {
      return false;
    }

    @Override
    public synchronized void write(List<ByteBuffer> from, long position) {
      long at = position;
      for (var buffer : from) {
        // A body is appended, so its zeros replace nothing.
        boolean isBody = buffer.remaining() > 2 * PAGE_BYTES;
        while (!isBody && buffer.hasRemaining()) {
          int offset = (int) (at % PAGE_BYTES);
          int bytes = Math.min(buffer.remaining(), PAGE_BYTES - offset);
          buffer.get(
              pages.computeIfAbsent(at / PAGE_BYTES, _ -> new byte[PAGE_BYTES]), offset, bytes);
          at += bytes;
        }
        at += buffer.remaining();
      }
      length = Math.max(length, at);
      writtenBytes.addAndGet((Math.ceilDiv(at, PAGE_BYTES) - position / PAGE_BYTES) * PAGE_BYTES);
    }

    @Override
    public synchronized boolean punchHole(long from, long to) {
      if (punchesHoles) {
        int first = (int) (from / PAGE_BYTES);
        int end = (int) (to / PAGE_BYTES);
        pages.subMap((long) first, (long) end).clear();
        holeCount += end - first - holes.get(first, end).cardinality();
        holes.set(first, end);
      }
      return punchesHoles;
    }

    @Override
    public synchronized void preallocate(long newLength) {
      length = Math.max(length, newLength);
    }

    @Override
    public void force() {}

    @Override
    public synchronized long length() {
      return length;
    }

    @Override
    public synchronized void truncate(long newLength) {
      length = newLength;
    }

    @Override
    public void finishWriting() {}

    @Override
    public void close() {}
  }
}
