package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import ninebark.storagenode.ReadAhead;

/**
 * A disk in memory that can lose power, fill up, fail and return damaged data.
 *
 * <p>A crash may lose any unsynced change: single sectors of 512 bytes of each write, single pages
 * of each hole and single file names, in any order. The changes of a failed fsync never become
 * durable.
 */
public final class SimulatedFiles implements DiskFiles {
  private static final int SECTOR_BYTES = 512;
  private static final int PAGE_BYTES = 4096;

  /** A change of a file that is not fsynced yet. */
  private sealed interface Unsynced {
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Write(int offset, byte[] bytes) implements Unsynced {}

    record Length(int length) implements Unsynced {}

    record Hole(int page) implements Unsynced {
      byte[] punch(byte[] bytes, BitSet holes) {
        if ((page + 1) * PAGE_BYTES <= bytes.length) {
          Arrays.fill(bytes, page * PAGE_BYTES, (page + 1) * PAGE_BYTES, (byte) 0);
          holes.set(page);
        }
        return bytes;
      }
    }
  }

  private static final class Inode {
    byte[] now = new byte[0];
    byte[] durable = new byte[0];
    final List<Unsynced> unsynced = new ArrayList<>();
    final BitSet holes = new BitSet();
    final BitSet durableHoles = new BitSet();

    /** The pages that the drive cannot read until they are written again. */
    final BitSet badPages = new BitSet();

    boolean failsFsync;

    /** True while the page cache has bytes that a failed fsync has given up. */
    boolean hasUnstoredBytes;

    void requireReadable(long from, long to) throws IOException {
      int bad = badPages.nextSetBit((int) (from / PAGE_BYTES));
      if (from < to && bad >= 0 && (long) bad * PAGE_BYTES < to) {
        throw new IOException("Input/output error");
      }
    }

    /** As in Linux, the write of a part of a page must first read the rest. */
    void rewrite(long from, long to) throws IOException {
      requireReadable(from / PAGE_BYTES * PAGE_BYTES, from);
      requireReadable(to, Math.min(now.length, Math.ceilDiv(to, PAGE_BYTES) * PAGE_BYTES));
      badPages.clear((int) (from / PAGE_BYTES), (int) Math.ceilDiv(to, PAGE_BYTES));
    }

    long usedBytes() {
      return now.length - (long) PAGE_BYTES * holes.get(0, now.length / PAGE_BYTES).cardinality();
    }

    void discard() {
      now = new byte[0];
      durable = now;
      unsynced.clear();
    }
  }

  private final Map<String, Inode> names;
  private final Map<String, Inode> durableNames;
  private final Random random;
  private boolean dead;
  private boolean locked;

  /** The number of changes so far, which determines the moment of a crash. */
  private int operations;

  private int crashAt = Integer.MAX_VALUE;
  private int failingFsyncs;
  private boolean refusesTruncation;
  private int failingWrites;
  private int failingPunches;
  private boolean punchesHoles = true;
  private long spaceBytes = Long.MAX_VALUE / 4;
  private int fsyncs;
  private int openCount;
  private boolean isGone;
  private boolean isFailing;
  private boolean isReadOnly;
  private boolean isLockedReadOnly;
  private boolean keepsSpaceOfHoles;

  public SimulatedFiles(Random random) {
    this(new TreeMap<>(), random);
  }

  private SimulatedFiles(Map<String, Inode> names, Random random) {
    this.names = new TreeMap<>(names);
    this.durableNames = new TreeMap<>(names);
    this.random = random;
  }

  /** Loses power in the {@code operation}th change from now. */
  public synchronized void crashAfter(int operation) {
    crashAt = operations + operation;
  }

  public synchronized int operations() {
    return operations;
  }

  /** Returns how many existing files were opened, apart from those finished by their writer. */
  public synchronized int openCount() {
    return openCount;
  }

  public synchronized int fsyncs() {
    return fsyncs;
  }

  public synchronized boolean isDead() {
    return dead;
  }

  public synchronized void failFsyncs(int count) {
    failingFsyncs = count;
  }

  /** Lets the next fsync of one file fail that has a write to store. */
  public synchronized void failFsyncOf(String name) {
    names.get(name).failsFsync = true;
  }

  /** Lets the truncation of a file fail after its fsync has failed. */
  public synchronized void setRefusesTruncation(boolean refuses) {
    refusesTruncation = refuses;
  }

  public synchronized void failWrites(int count) {
    failingWrites = count;
  }

  public synchronized void failPunches(int count) {
    failingPunches = count;
  }

  public synchronized void setPunchesHoles(boolean punches) {
    punchesHoles = punches;
  }

  /** Returns the length of a file without its holes. */
  public synchronized long allocatedBytes(String name) {
    return names.get(name).usedBytes();
  }

  public synchronized void setSpace(long bytes) {
    spaceBytes = bytes;
  }

  /** Cuts the power; returns the disk as it is found afterwards. */
  public synchronized SimulatedFiles crash() {
    dead = true;
    var after = new TreeMap<String, Inode>();
    var all = new TreeMap<>(durableNames);
    all.putAll(names);
    for (var name : all.keySet()) {
      var before = durableNames.get(name);
      var since = names.get(name);
      var chosen = before == since || random.nextBoolean() ? since : before;
      if (chosen != null) {
        after.put(name, afterCrash(chosen));
      }
    }
    var found = new SimulatedFiles(after, random);
    found.punchesHoles = punchesHoles;
    return found;
  }

  /** Kills the process but not the machine; returns the disk with all changes. */
  public synchronized SimulatedFiles kill() {
    dead = true;
    var after = new SimulatedFiles(new TreeMap<>(), random);
    after.punchesHoles = punchesHoles;
    after.names.putAll(names);
    after.durableNames.putAll(durableNames);
    return after;
  }

  /** Frees the memory of all files, which nothing may use any more. */
  public synchronized void discard() {
    dead = true;
    names.values().forEach(Inode::discard);
    durableNames.values().forEach(Inode::discard);
  }

  private Inode afterCrash(Inode inode) {
    var after = new Inode();
    byte[] bytes = inode.durable.clone();
    for (var change : inode.unsynced) {
      switch (change) {
        case Unsynced.Hole hole -> {
          if (random.nextBoolean()) {
            bytes = hole.punch(bytes, after.holes);
          }
        }
        case Unsynced.Length(var length) -> {
          if (random.nextBoolean()) {
            bytes = Arrays.copyOf(bytes, length);
          }
        }
        case Unsynced.Write(var offset, var written) -> {
          int fate = random.nextInt(3);
          int at = 0;
          while (at < written.length) {
            int end =
                Math.min(
                    written.length, ((offset + at) / SECTOR_BYTES + 1) * SECTOR_BYTES - offset);
            if (fate == 0 || (fate == 1 && random.nextBoolean())) {
              bytes = put(bytes, offset + at, Arrays.copyOfRange(written, at, end));
            }
            at = end;
          }
        }
      }
    }
    after.badPages.or(inode.badPages);
    after.holes.or(inode.durableHoles);
    after.durableHoles.or(after.holes);
    after.now = bytes;
    after.durable = bytes.clone();
    return after;
  }

  /** Makes the page with this offset unreadable until it is overwritten or punched out. */
  public synchronized void breakSector(String name, int offset) {
    var inode = names.get(name);
    if (!inode.holes.get(offset / PAGE_BYTES)) {
      inode.badPages.set(offset / PAGE_BYTES);
    }
  }

  /** Makes all pages readable again, as a drive does that succeeds with a later attempt. */
  public synchronized void recoverSectors() {
    names.values().forEach(inode -> inode.badPages.clear());
  }

  /** Returns the number of unreadable pages in all files. */
  public synchronized int badSectorCount() {
    return names.values().stream().mapToInt(inode -> inode.badPages.cardinality()).sum();
  }

  /** Makes every read, write and fsync fail, as those of a dead drive do, or work again. */
  public synchronized void setFailing(boolean failing) {
    isFailing = failing;
  }

  /** Flips bits of a file, as damage would. */
  public synchronized void flip(String name, int offset, int bits) {
    var inode = names.get(name);
    inode.now[offset] ^= (byte) bits;
    if (offset < inode.durable.length) {
      inode.durable[offset] ^= (byte) bits;
    }
  }

  public synchronized int length(String name) {
    return names.get(name).now.length;
  }

  public synchronized byte[] content(String name) {
    return names.get(name).now.clone();
  }

  public synchronized void truncate(String name, int length) {
    var inode = names.get(name);
    inode.now = Arrays.copyOf(inode.now, length);
    inode.durable = Arrays.copyOf(inode.durable, length);
    inode.unsynced.clear();
  }

  private static byte[] put(byte[] into, int offset, byte[] bytes) {
    var target =
        into.length < offset + bytes.length ? Arrays.copyOf(into, offset + bytes.length) : into;
    System.arraycopy(bytes, 0, target, offset, bytes.length);
    return target;
  }

  private void countChange() throws IOException {
    checkPower();
    operations++;
    if (operations >= crashAt) {
      dead = true;
      throw new IOException("the power is off");
    }
  }

  private void checkPower() throws IOException {
    if (dead) {
      throw new IOException("the power is off");
    }
  }

  /** The ranges that were read ahead, in any file. */
  public final Queue<ReadAhead> readAheads = new ConcurrentLinkedQueue<>();

  /** The ranges that were evicted from the page cache, in any file. */
  public final Queue<ReadAhead> evictions = new ConcurrentLinkedQueue<>();

  private volatile Drive drive = Drive.UNKNOWN;

  public void setDeviceClass(DeviceClass deviceClass) {
    drive = new Drive("", "", "", "", deviceClass, 0);
  }

  @Override
  public Drive drive() {
    return drive;
  }

  @Override
  public String description() {
    return "simulated";
  }

  @Override
  public synchronized DiskFile open(String name) throws IOException {
    checkPower();
    var inode = names.get(name);
    if (inode == null) {
      throw new FileNotFoundException(name);
    }
    openCount++;
    return new SimulatedFile(inode);
  }

  @Override
  public synchronized DiskFile finished(String name) throws IOException {
    var file = open(name);
    openCount--;
    return file;
  }

  @Override
  public synchronized DiskFile create(String name) throws IOException {
    countChange();
    if (names.containsKey(name)) {
      throw new FileAlreadyExistsException(name);
    }
    var inode = new Inode();
    names.put(name, inode);
    return new SimulatedFile(inode);
  }

  @Override
  public synchronized boolean exists(String name) {
    return names.containsKey(name);
  }

  @Override
  public synchronized Object inode(String name) throws IOException {
    checkPower();
    if (isGone) {
      throw new FileNotFoundException(name);
    }
    return Optional.<Object>ofNullable(names.get(name)).orElse(name);
  }

  @Override
  public synchronized void checkWritable() throws IOException {
    if (isReadOnly) {
      throw new IOException("Read-only file system");
    }
  }

  /** Loses the folder's mount: names cannot be resolved any more, open files still work. */
  public synchronized void loseMount() {
    isGone = true;
  }

  /** Lets the holes that exist count as taking their space, and refuses new ones. */
  public synchronized void behaveLikeBtrfs() {
    keepsSpaceOfHoles = true;
    setPunchesHoles(false);
  }

  @Override
  public synchronized boolean keepsSpaceOfHoles() {
    return keepsSpaceOfHoles;
  }

  @Override
  public synchronized boolean isLockedReadOnly() {
    return isLockedReadOnly;
  }

  public synchronized void makeReadOnly(boolean readOnly) {
    isReadOnly = readOnly;
  }

  @Override
  public synchronized List<String> list(String folder) throws IOException {
    checkPower();
    return names.keySet().stream()
        .filter(name -> name.startsWith(folder + "/"))
        .map(name -> name.substring(folder.length() + 1))
        .toList();
  }

  @Override
  public void makeFolder(String folder) {}

  @Override
  public synchronized void delete(String name) throws IOException {
    countChange();
    names.remove(name);
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    countChange();
    names.put(to, names.remove(from));
  }

  @Override
  public synchronized void fsyncFolder(String folder) throws IOException {
    countChange();
    var prefix = folder.isEmpty() ? "" : folder + "/";
    durableNames.keySet().removeIf(name -> inFolder(name, prefix) && !names.containsKey(name));
    names.forEach((name, inode) -> {
      if (inFolder(name, prefix)) {
        durableNames.put(name, inode);
      }
    });
  }

  private static boolean inFolder(String name, String prefix) {
    return name.startsWith(prefix) && name.indexOf('/', prefix.length()) < 0;
  }

  @Override
  public synchronized Closeable lock(String name) throws IOException {
    if (locked) {
      throw new IOException("in use");
    }
    locked = true;
    isLockedReadOnly = isReadOnly;
    return () -> {
      synchronized (this) {
        locked = false;
      }
    };
  }

  @Override
  public DeviceClass deviceClass() {
    return DeviceClass.FLASH;
  }

  @Override
  public long capacityBytes() {
    return spaceBytes;
  }

  @Override
  public synchronized long usableBytes() {
    return Math.max(0, spaceBytes - usedBytes());
  }

  private long usedBytes() {
    return names.values().stream().mapToLong(Inode::usedBytes).sum();
  }

  private final class SimulatedFile implements DiskFile {
    private final Inode inode;
    private boolean closed;

    SimulatedFile(Inode inode) {
      this.inode = inode;
    }

    @Override
    public int read(ByteBuffer into, long position) throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        int bytes = (int) Math.max(0, Math.min(into.remaining(), inode.now.length - position));
        inode.requireReadable(position, position + bytes);
        into.put(inode.now, (int) Math.min(position, inode.now.length), bytes);
        return bytes;
      }
    }

    @Override
    public void readAhead(long from, long to) {
      readAheads.add(new ReadAhead((int) from, (int) to));
    }

    @Override
    public void evict(long from, long to) {
      evictions.add(new ReadAhead((int) from, (int) to));
      synchronized (SimulatedFiles.this) {
        if (inode.hasUnstoredBytes && inode.unsynced.isEmpty()) {
          inode.now = Arrays.copyOf(inode.durable, inode.now.length);
          inode.hasUnstoredBytes = false;
        }
      }
    }

    @Override
    public boolean readCached(MemorySegment into, long position) {
      synchronized (SimulatedFiles.this) {
        if (dead || closed || position > inode.now.length - into.byteSize()) {
          return false;
        }
        if (isFailing || !inode.badPages.isEmpty()) {
          return false;
        }
        int bytes = (int) into.byteSize();
        MemorySegment.copy(inode.now, (int) position, into, ValueLayout.JAVA_BYTE, 0, bytes);
        return true;
      }
    }

    @Override
    public void write(List<ByteBuffer> from, long position) throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        if (failingWrites > 0) {
          failingWrites--;
          throw new IOException("Input/output error");
        }
        int length = from.stream().mapToInt(ByteBuffer::remaining).sum();
        var bytes = ByteBuffer.allocate(length);
        from.forEach(bytes::put);
        long more = Math.max(0, position + length - inode.now.length);
        if (usedBytes() + more > spaceBytes) {
          throw new IOException("No space left on device");
        }
        inode.rewrite(position, position + length);
        // The write counts as begun: a crash may keep a part of it.
        inode.now = put(inode.now, (int) position, bytes.array());
        inode.unsynced.add(new Unsynced.Write((int) position, bytes.array()));
        countChange();
      }
    }

    @Override
    public void preallocate(long length) throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        countChange();
        if (length > inode.now.length) {
          if (usedBytes() + length - inode.now.length > spaceBytes) {
            throw new IOException("No space left on device");
          }
          truncate(length);
        }
      }
    }

    @Override
    public boolean punchHole(long from, long to) throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        if (failingPunches > 0) {
          failingPunches--;
          throw new IOException("No space left on device");
        }
        if (from % PAGE_BYTES != 0 || to % PAGE_BYTES != 0) {
          throw new AssertionError("a hole must consist of whole pages");
        }
        for (long at = from; punchesHoles && at < to; at += PAGE_BYTES) {
          var hole = new Unsynced.Hole((int) (at / PAGE_BYTES));
          inode.now = hole.punch(inode.now, inode.holes);
          inode.unsynced.add(hole);
          inode.badPages.clear(hole.page());
        }
        countChange();
        return punchesHoles;
      }
    }

    @Override
    public void force() throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        countChange();
        fsyncs++;
        if (inode.failsFsync
            && inode.unsynced.stream().anyMatch(Unsynced.Write.class::isInstance)) {
          inode.failsFsync = false;
          failingFsyncs++;
        }
        if (failingFsyncs > 0) {
          failingFsyncs--;
          inode.unsynced.clear();
          inode.hasUnstoredBytes = true;
          throw new IOException("Input/output error");
        }
        for (var change : inode.unsynced) {
          inode.durable =
              switch (change) {
                case Unsynced.Hole hole -> hole.punch(inode.durable, inode.durableHoles);
                case Unsynced.Length(var length) -> Arrays.copyOf(inode.durable, length);
                case Unsynced.Write(var offset, var bytes) -> put(inode.durable, offset, bytes);
              };
        }
        inode.unsynced.clear();
      }
    }

    @Override
    public long length() throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        return inode.now.length;
      }
    }

    @Override
    public void truncate(long length) throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        if (refusesTruncation && inode.hasUnstoredBytes) {
          throw new IOException("Input/output error");
        }
        inode.now = Arrays.copyOf(inode.now, (int) length);
        inode.unsynced.add(new Unsynced.Length((int) length));
        inode.badPages.clear((int) Math.ceilDiv(length, PAGE_BYTES), Integer.MAX_VALUE);
        countChange();
      }
    }

    @Override
    public void finishWriting() throws IOException {
      synchronized (SimulatedFiles.this) {
        open();
        if (inode.unsynced.stream().anyMatch(Unsynced.Write.class::isInstance)) {
          throw new IllegalStateException("a file with unsynced bytes was marked complete");
        }
      }
    }

    private void open() throws IOException {
      checkPower();
      if (closed) {
        throw new ClosedChannelException();
      }
      if (isFailing) {
        throw new IOException("Input/output error");
      }
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
