package ninebark.storagenode.file;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Exclusive locks on folders, by Linux' {@code flock}. Unlike the locks of Java, they need no file
 * that is open for writing, so they change nothing, and work on full, frozen and read-only drives.
 * A folder that cannot be locked at all, as on other systems, stays unlocked.
 *
 * <p>Threads: safe.
 */
public final class FolderLocks implements AutoCloseable {
  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int LOCK_EX_NB = 6;
  private static final int LOCK_UN = 8;
  private static final int EWOULDBLOCK = 11;

  private static final Optional<MethodHandle> OPEN =
      LinuxCall.find(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final Optional<MethodHandle> FLOCK =
      LinuxCall.find(
          "flock", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT), FileBlocks.WITH_ERRNO);
  private static final Optional<MethodHandle> CLOSE =
      LinuxCall.find("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private final List<Integer> descriptors = new ArrayList<>();
  private final Set<Object> inodes = new HashSet<>();

  /**
   * Locks a folder until this instance is closed.
   *
   * @throws FolderInUseException if another instance has locked it, in this or in another process
   */
  public synchronized void add(Path folder) throws FolderInUseException {
    if (FLOCK.isPresent() && isNew(folder) && lock(folder) == EWOULDBLOCK) {
      throw new FolderInUseException(folder);
    }
  }

  /** Links and bind mounts can give a folder several paths. */
  private boolean isNew(Path folder) {
    try {
      return inodes.add(Files.readAttributes(folder, BasicFileAttributes.class).fileKey());
    } catch (IOException unreadable) {
      return false;
    }
  }

  private int lock(Path folder) {
    try (var arena = Arena.ofConfined()) {
      var name = arena.allocateFrom(folder.toString());
      int descriptor = (int) OPEN.orElseThrow().invoke(name, O_RDONLY_CLOEXEC);
      if (descriptor < 0) {
        return 0;
      }
      descriptors.add(descriptor);
      return flock(descriptor, LOCK_EX_NB);
    } catch (Throwable bug) {
      throw new AssertionError("flock: linked with a wrong signature", bug);
    }
  }

  /** Returns the error number, or 0. */
  private static int flock(int descriptor, int operation) throws Throwable {
    try (var arena = Arena.ofConfined()) {
      var state = arena.allocate(Linker.Option.captureStateLayout());
      int result = (int) FLOCK.orElseThrow().invoke(state, descriptor, operation);
      return result == 0 ? 0 : (int) FileBlocks.ERRNO.get(state, 0L);
    }
  }

  /** Unlocks all folders. It may be called again. */
  @Override
  public synchronized void close() {
    inodes.clear();
    try {
      while (!descriptors.isEmpty()) {
        int descriptor = descriptors.removeLast();
        // A child process that is being started shares the descriptor, and would keep the lock.
        int _ = flock(descriptor, LOCK_UN);
        int _ = (int) CLOSE.orElseThrow().invoke(descriptor);
      }
    } catch (Throwable bug) {
      throw new AssertionError("flock: linked with a wrong signature", bug);
    }
  }
}
