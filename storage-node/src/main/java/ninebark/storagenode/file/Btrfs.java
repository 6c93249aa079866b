package ninebark.storagenode.file;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Recognizes Btrfs, which frees space differently from other file systems.
 *
 * <p>It keeps a whole extent, of up to 128 MiB, for as long as a file uses any part of it. A hole
 * in such an extent frees nothing, although the file's block count and its map of extents both show
 * the hole. Only root can ask which extents a file keeps, so the store relies on no hole there.
 *
 * <p>The free space that Btrfs reports follows writes and deletions only after its next
 * transaction, up to half a minute later.
 */
final class Btrfs {
  private static final int MAGIC = 0x9123683E;

  /** The length of struct statfs, in longs. It begins with the type of the file system. */
  private static final int STATFS_LENGTH = 32;

  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final long IOC_START_SYNC = 0x80089418L;
  private static final long IOC_WAIT_SYNC = 0x40089416L;

  private static final Optional<MethodHandle> STATFS =
      LinuxCall.find("statfs", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS));
  private static final Optional<MethodHandle> OPEN =
      LinuxCall.find(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final Optional<MethodHandle> IOCTL =
      LinuxCall.find(
          "ioctl",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS),
          Linker.Option.firstVariadicArg(2));
  private static final Optional<MethodHandle> CLOSE =
      LinuxCall.find("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private Btrfs() {}

  /** Returns true if a file or folder lies on Btrfs. */
  static boolean holds(Path path) {
    try (var arena = Arena.ofConfined()) {
      var fields = arena.allocate(JAVA_LONG, STATFS_LENGTH);
      return STATFS.isPresent()
          && (int) STATFS.get().invoke(arena.allocateFrom(path.toString()), fields) == 0
          && (int) fields.getAtIndex(JAVA_LONG, 0) == MAGIC;
    } catch (Throwable bug) {
      throw new AssertionError("statfs: linked with a wrong signature", bug);
    }
  }

  /**
   * Commits the running transaction of the Btrfs that holds a folder. Unlike {@code syncfs}, this
   * does not write the cached data of other programs. A failure is ignored, because Btrfs commits
   * by itself within half a minute.
   */
  static void commit(Path folder) {
    try (var arena = Arena.ofConfined()) {
      var name = arena.allocateFrom(folder.toString());
      int descriptor = (int) OPEN.orElseThrow().invoke(name, O_RDONLY_CLOEXEC);
      if (descriptor >= 0) {
        var transaction = arena.allocate(JAVA_LONG);
        if ((int) IOCTL.orElseThrow().invoke(descriptor, IOC_START_SYNC, transaction) == 0) {
          int _ = (int) IOCTL.orElseThrow().invoke(descriptor, IOC_WAIT_SYNC, transaction);
        }
        int _ = (int) CLOSE.orElseThrow().invoke(descriptor);
      }
    } catch (Throwable bug) {
      throw new AssertionError("ioctl: linked with a wrong signature", bug);
    }
  }
}
