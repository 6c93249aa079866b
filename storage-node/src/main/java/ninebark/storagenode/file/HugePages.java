package ninebark.storagenode.file;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Allocates memory in pages of 2 MiB, where Linux provides them. A disk then receives one segment
 * instead of hundreds, which doubles its speed here. The first access causes one page fault instead
 * of 512.
 */
public final class HugePages {
  private static final long HUGE_BYTES = 2 << 20;

  /** The largest ordinary page of any processor. */
  private static final long LARGEST_SMALL_BYTES = 64 << 10;

  private static final int MADV_DONTNEED = 4;
  private static final int MADV_HUGEPAGE = 14;
  private static final Optional<MethodHandle> MADVISE =
      LinuxCall.find(
          "madvise",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.ADDRESS,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));

  private HugePages() {}

  /** Allocates memory. Short buffers are only aligned to an ordinary page. */
  public static MemorySegment allocate(Arena arena, long bytes) {
    if (bytes < HUGE_BYTES || MADVISE.isEmpty()) {
      return arena.allocate(bytes, DiskFile.PAGE_BYTES);
    }
    var memory = arena.allocate(bytes, HUGE_BYTES);
    // Only a hint: the memory is usable even if the calls fail. Java has already filled it with
    // zeros in small pages. The second call releases those, and Linux provides zeroed huge pages
    // on the next access.
    // Linux rounds the length up to whole pages, which would clear the memory behind this buffer.
    var whole = memory.asSlice(0, bytes / HUGE_BYTES * HUGE_BYTES);
    if (advise(whole, MADV_HUGEPAGE)) {
      discard(whole);
    }
    return memory;
  }

  /** Returns a direct buffer of which only the pages that are used take memory. */
  public static ByteBuffer untouched(int bytes) {
    var buffer = ByteBuffer.allocateDirect(bytes);
    discard(MemorySegment.ofBuffer(buffer));
    return buffer;
  }

  /** Returns the pages of a buffer to the system. It stays usable, but its content is lost. */
  public static void discard(MemorySegment memory) {
    long skipped = Math.floorMod(-memory.address(), LARGEST_SMALL_BYTES);
    long whole = (memory.byteSize() - skipped) / LARGEST_SMALL_BYTES * LARGEST_SMALL_BYTES;
    if (whole > 0 && MADVISE.isPresent()) {
      var _ = advise(memory.asSlice(skipped, whole), MADV_DONTNEED);
    }
  }

  private static boolean advise(MemorySegment pages, int advice) {
    try {
      return (int) MADVISE.orElseThrow().invokeExact(pages, pages.byteSize(), advice) == 0;
    } catch (Throwable bug) {
      throw new AssertionError("madvise: linked with a wrong signature", bug);
    }
  }
}
