package ninebark.storagenode.file;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Allocates and frees the blocks of a file with Linux' {@code fallocate}, which Java does not
 * provide. Other systems and some file systems lack it, so the callers must work without it.
 */
public final class FileBlocks {
  private static final int O_RDWR_CLOEXEC = 0x80002;
  private static final int PUNCH_HOLE_KEEP_SIZE = 3;
  private static final int SEEK_HOLE = 4;
  private static final int AT_FDCWD = -100;
  private static final int AT_EMPTY_PATH = 0x1000;
  private static final int STATX_SIZE_AND_BLOCKS = 0x600;

  // The length of struct statx, and the places of two fields, in longs.
  private static final int STATX_LENGTH = 32;
  private static final int SIZE = 5;
  private static final int SECTOR_COUNT = 6;

  private static final int EOPNOTSUPP = 95;

  /** Sandboxes and some file systems answer with EPERM, EINVAL or ENOSYS instead. */
  private static final Set<Integer> UNSUPPORTED = Set.of(EOPNOTSUPP, 1, 22, 38);

  /** The messages by which {@link Shortage} recognizes ENOSPC and EDQUOT. */
  private static final Map<Integer, String> NO_SPACE =
      Map.of(28, "No space left on device", 122, "Disk quota exceeded");

  static final Linker.Option WITH_ERRNO = Linker.Option.captureCallState("errno");
  static final VarHandle ERRNO =
      Linker.Option.captureStateLayout().varHandle(MemoryLayout.PathElement.groupElement("errno"));

  private static final Optional<MethodHandle> OPEN =
      LinuxCall.find(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2),
          WITH_ERRNO);
  private static final Optional<MethodHandle> FALLOCATE =
      LinuxCall.find(
          "fallocate",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG),
          WITH_ERRNO);
  private static final Optional<MethodHandle> STATX =
      LinuxCall.find(
          "statx", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT, ADDRESS));
  private static final Optional<MethodHandle> LSEEK =
      LinuxCall.find("lseek", FunctionDescriptor.of(JAVA_LONG, JAVA_INT, JAVA_LONG, JAVA_INT));
  private static final Optional<MethodHandle> CLOSE =
      LinuxCall.find("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private FileBlocks() {}

  /**
   * Allocates a range in advance, so that an fsync neither searches for space nor updates the
   * file's length. Only a lack of space is a failure, because appends can also extend the file.
   */
  static void allocate(Path path, long from, long to) throws IOException {
    int error = fallocate(path, 0, from, to);
    if (NO_SPACE.containsKey(error)) {
      throw new IOException(NO_SPACE.get(error) + ": " + path);
    }
  }

  /** See {@link DiskFile#punchHole}. */
  public static boolean punchHole(Path path, long from, long to) throws IOException {
    if (Btrfs.holds(path)) {
      return false;
    }
    int error = fallocate(path, PUNCH_HOLE_KEEP_SIZE, from, to);
    if (error != 0 && !UNSUPPORTED.contains(error)) {
      throw new IOException(
          path + ": cannot punch a hole: " + NO_SPACE.getOrDefault(error, "errno " + error));
    }
    return error == 0;
  }

  /**
   * Returns the bytes that a file occupies, as {@code du} does, or its length if they are unknown.
   */
  public static long allocatedBytes(Path path) {
    try (var arena = Arena.ofConfined()) {
      var fields = arena.allocate(JAVA_LONG, STATX_LENGTH);
      var name = arena.allocateFrom(path.toString());
      return STATX.isPresent()
              && (int) STATX.get().invoke(AT_FDCWD, name, 0, STATX_SIZE_AND_BLOCKS, fields) == 0
          ? fields.getAtIndex(JAVA_LONG, SECTOR_COUNT) * DiskFile.SECTOR_BYTES
          : path.toFile().length();
    } catch (Throwable bug) {
      throw new AssertionError("statx: linked with a wrong signature", bug);
    }
  }

  /** Returns the number of the error, or 0. */
  private static int fallocate(Path path, int mode, long from, long to) {
    if (FALLOCATE.isEmpty()) {
      return EOPNOTSUPP;
    }
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(Linker.Option.captureStateLayout());
      var name = arena.allocateFrom(path.toString());
      int descriptor = (int) OPEN.orElseThrow().invoke(state, name, O_RDWR_CLOEXEC);
      if (descriptor < 0) {
        return (int) ERRNO.get(state, 0L);
      }
      try {
        if ((int) FALLOCATE.get().invoke(state, descriptor, mode, from, to - from) != 0) {
          return (int) ERRNO.get(state, 0L);
        }
        return mode == 0 || showsHole(descriptor, from, to, arena) ? 0 : EOPNOTSUPP;
      } finally {
        int _ = (int) CLOSE.orElseThrow().invoke(descriptor);
      }
    } catch (Throwable bug) {
      throw new AssertionError("fallocate: linked with a wrong signature", bug);
    }
  }

  /**
   * Returns false if a file system has only pretended to punch a hole. Either of two signs is
   * enough, because FUSE may not pass on the search for holes, and ZFS counts its blocks late.
   */
  private static boolean showsHole(int descriptor, long from, long to, Arena arena)
      throws Throwable {
    var fields = arena.allocate(JAVA_LONG, STATX_LENGTH);
    var noName = arena.allocateFrom("");
    if (STATX.isPresent()
        && (int)
                STATX.get().invoke(descriptor, noName, AT_EMPTY_PATH, STATX_SIZE_AND_BLOCKS, fields)
            == 0
        && fields.getAtIndex(JAVA_LONG, SECTOR_COUNT) * DiskFile.SECTOR_BYTES
            < fields.getAtIndex(JAVA_LONG, SIZE)) {
      return true;
    }
    long hole = (long) LSEEK.orElseThrow().invoke(descriptor, from, SEEK_HOLE);
    return hole >= from && hole < to;
  }
}
