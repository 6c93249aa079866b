package ninebark.bench.coder;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Unreadable pages of memory beside a coder's buffers. A read beyond a buffer changes no result, so
 * only the crash at such a page reveals it.
 */
@SuppressWarnings("restricted") // both functions are those of POSIX
final class GuardPages {
  static final int PAGE_BYTES = pageBytes();

  private static final int NO_ACCESS = 0;
  private static final int READ_AND_WRITE = 3;
  private static final MethodHandle MPROTECT =
      link("mprotect", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT));

  private GuardPages() {}

  /** Rounds a number of bytes up to whole pages. */
  static long roundUp(long bytes) {
    return Math.ceilDiv(bytes, PAGE_BYTES) * PAGE_BYTES;
  }

  /** Allocates a buffer that ends at an unreadable page. It is never freed. */
  static MemorySegment allocate(long bytes) {
    long end = roundUp(bytes);
    var memory = Arena.global().allocate(end + PAGE_BYTES, PAGE_BYTES);
    protect(memory.asSlice(end), NO_ACCESS);
    return memory.asSlice(end - bytes, bytes);
  }

  /** Makes a call while these pages are unreadable. */
  static boolean during(List<MemorySegment> pages, BooleanSupplier call) {
    try {
      pages.forEach(page -> protect(page, NO_ACCESS));
      return call.getAsBoolean();
    } finally {
      pages.forEach(page -> protect(page, READ_AND_WRITE));
    }
  }

  private static void protect(MemorySegment page, int access) {
    int result;
    try {
      result = (int) MPROTECT.invokeExact(page, page.byteSize(), access);
    } catch (Throwable failed) {
      throw new IllegalStateException("cannot call mprotect", failed);
    }
    if (result != 0) {
      throw new IllegalStateException(
          "the system refuses a guard page; on Linux, raise vm.max_map_count");
    }
  }

  private static int pageBytes() {
    try {
      return (int) link("getpagesize", FunctionDescriptor.of(JAVA_INT)).invokeExact();
    } catch (Throwable failed) {
      throw new IllegalStateException("cannot call getpagesize", failed);
    }
  }

  private static MethodHandle link(String name, FunctionDescriptor signature) {
    var linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), signature);
  }
}
