package ninebark.storagenode.file;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.NoSuchElementException;
import java.util.Optional;

/**
 * The part of a file that is in Linux' page cache. Reading it with {@code preadv2} never waits for
 * the disk, so any thread may do it.
 *
 * <p>Such a read would start to load missing pages, which costs a seek. So {@code mincore} is asked
 * first. It needs a mapping of the file, which is never accessed.
 *
 * <p>Threads: safe. Must not be closed while in use.
 */
final class CachedFile implements AutoCloseable {
  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int RWF_NOWAIT = 8;
  private static final int PROT_NONE = 0;
  private static final int MAP_SHARED = 1;
  private static final long MAP_FAILED = -1;
  private static final int POSIX_FADV_WILLNEED = 3;
  private static final int POSIX_FADV_DONTNEED = 4;

  /** The length of a full container. */
  private static final long MAPPED_BYTES = 256L << 20;

  /** Linux shortens longer advice to the device's read-ahead size, of which this is the default. */
  private static final int ADVICE_BYTES = 128 << 10;

  private static final StructLayout IOVEC = MemoryLayout.structLayout(ADDRESS, JAVA_LONG);
  private static final Optional<Calls> CALLS = link();

  private record Calls(
      MethodHandle open,
      MethodHandle getpagesize,
      MethodHandle mmap,
      MethodHandle mincore,
      MethodHandle preadv2,
      MethodHandle fadvise,
      MethodHandle munmap,
      MethodHandle close) {}

  private final Calls calls;
  private final int descriptor;
  private final long mapping;
  private final int pageBytes;

  /**
   * The end of the last read. One that continues there will hardly miss, so it saves the question.
   */
  private volatile long lastEnd;

  private CachedFile(Calls calls, int descriptor, long mapping, int pageBytes) {
    this.calls = calls;
    this.descriptor = descriptor;
    this.mapping = mapping;
    this.pageBytes = pageBytes;
  }

  /** Opens a file; empty if the system has no such reads or the file cannot be opened. */
  static Optional<CachedFile> open(Path path) {
    if (CALLS.isEmpty()) {
      return Optional.empty();
    }
    try (var arena = Arena.ofConfined()) {
      var calls = CALLS.get();
      int descriptor =
          (int) calls.open.invokeExact(arena.allocateFrom(path.toString()), O_RDONLY_CLOEXEC);
      if (descriptor < 0) {
        return Optional.empty();
      }
      long mapping =
          (long) calls.mmap.invokeExact(0L, MAPPED_BYTES, PROT_NONE, MAP_SHARED, descriptor, 0L);
      return Optional.of(
          new CachedFile(calls, descriptor, mapping, (int) calls.getpagesize.invokeExact()));
    } catch (Throwable bug) {
      throw new AssertionError("open or mmap: linked with a wrong signature", bug);
    }
  }

  /** Fills native memory. Returns false if some of the bytes are not in the page cache. */
  boolean read(MemorySegment into, long position) {
    try (var arena = Arena.ofConfined()) {
      if (position != lastEnd && lacksPages(position, position + into.byteSize(), arena)) {
        return false;
      }
      var vector = arena.allocate(IOVEC);
      vector.set(ADDRESS, 0, into);
      vector.set(JAVA_LONG, ADDRESS.byteSize(), into.byteSize());
      long read = (long) calls.preadv2.invokeExact(descriptor, vector, 1, position, RWF_NOWAIT);
      lastEnd = position + read;
      return read == into.byteSize();
    } catch (Throwable bug) {
      throw new AssertionError("mincore or preadv2: linked with a wrong signature", bug);
    }
  }

  /** Returns true if a page is known not to be cached. A service may be forbidden to ask. */
  private boolean lacksPages(long from, long to, Arena arena) throws Throwable {
    long start = from / pageBytes * pageBytes;
    var resident = arena.allocate(Math.ceilDiv(to - start, pageBytes));
    if (mapping == MAP_FAILED
        || to > MAPPED_BYTES
        || (int) calls.mincore.invokeExact(mapping + start, to - start, resident) != 0) {
      return false;
    }
    for (long page = 0; page < resident.byteSize(); page++) {
      if ((resident.get(JAVA_BYTE, page) & 1) == 0) {
        return true;
      }
    }
    return false;
  }

  /** Starts to load a range into the page cache. May wait for the disk. */
  void load(long from, long to) {
    for (long at = from / pageBytes * pageBytes; at < to; at += ADVICE_BYTES) {
      advise(at, Math.min(ADVICE_BYTES, to - at), POSIX_FADV_WILLNEED);
    }
  }

  /** Drops the whole pages of a range from the page cache. May wait for the disk. */
  void evict(long from, long to) {
    advise(from, to - from, POSIX_FADV_DONTNEED);
  }

  private void advise(long from, long length, int advice) {
    try {
      int _ = (int) calls.fadvise.invokeExact(descriptor, from, length, advice);
    } catch (Throwable bug) {
      throw new AssertionError("posix_fadvise: linked with a wrong signature", bug);
    }
  }

  @Override
  public void close() {
    try {
      if (mapping != MAP_FAILED) {
        int _ = (int) calls.munmap.invokeExact(mapping, MAPPED_BYTES);
      }
      int _ = (int) calls.close.invokeExact(descriptor);
    } catch (Throwable bug) {
      throw new AssertionError("munmap or close: linked with a wrong signature", bug);
    }
  }

  private static Optional<Calls> link() {
    try {
      return Optional.of(
          new Calls(
              LinuxCall.find(
                      "open",
                      FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
                      Linker.Option.firstVariadicArg(2))
                  .orElseThrow(),
              link("getpagesize", JAVA_INT),
              link(
                  "mmap", JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG),
              link("mincore", JAVA_INT, JAVA_LONG, JAVA_LONG, ADDRESS),
              link("preadv2", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, JAVA_INT),
              link("posix_fadvise", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT),
              link("munmap", JAVA_INT, JAVA_LONG, JAVA_LONG),
              link("close", JAVA_INT, JAVA_INT)));
    } catch (NoSuchElementException otherSystem) {
      return Optional.empty();
    }
  }

  private static MethodHandle link(String name, MemoryLayout result, MemoryLayout... arguments) {
    return LinuxCall.find(name, FunctionDescriptor.of(result, arguments)).orElseThrow();
  }
}
