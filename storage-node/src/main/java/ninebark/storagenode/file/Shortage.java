package ninebark.storagenode.file;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.text.Texts;

/**
 * The lack of a resource that files need. Unlike a fault, it says nothing about the drive, and it
 * ends when the resource is freed.
 */
public enum Shortage {
  BYTES("no space left", "its file system is full"),
  /** A failed call has the message of {@link #BYTES}, so only {@link #measure} tells them apart. */
  INODES("no space left", "its file system has no free inodes"),
  QUOTA("quota exceeded", "the quota of its file system is used up"),
  DESCRIPTORS("too many open files", "the process has too many open files");

  private static final int MAX_CAUSES = 20;

  private static final Optional<MethodHandle> STATVFS =
      LinuxCall.find(
          "statvfs",
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS));

  // The length of struct statvfs on 64-bit Linux, and the places of two fields, in longs.
  private static final int STATVFS_LENGTH = 32;
  private static final int ALL_INODES = 5;
  private static final int FREE_INODES = 7;

  /** Java and RocksDB report no error number, but only the C library's message for it. */
  private final String message;

  private final String description;

  Shortage(String message, String description) {
    this.message = message;
    this.description = description;
  }

  /** Returns a description for operators, which can follow the name of a folder. */
  public String description() {
    return description;
  }

  /** Returns the shortage that has caused a failure, if it was one. */
  public static Optional<Shortage> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .map(cause -> Texts.lowerCase(Failures.describe(cause)))
        .flatMap(text -> Stream.of(values()).filter(kind -> text.contains(kind.message)))
        .findFirst();
  }

  /**
   * Returns the resource (bytes or inodes) that the file system of a folder lacks. It writes
   * nothing. A folder that is missing has no shortage.
   */
  static Optional<Shortage> measure(Path folder, long neededBytes, int neededInodes) {
    var file = folder.toFile();
    if (file.getUsableSpace() < neededBytes && file.getTotalSpace() > 0) {
      return Optional.of(BYTES);
    }
    return Optional.of(INODES).filter(_ -> freeInodes(folder) < neededInodes);
  }

  private static long freeInodes(Path folder) {
    if (STATVFS.isEmpty()) {
      return Long.MAX_VALUE;
    }
    try (var arena = Arena.ofConfined()) {
      var fields = arena.allocate(ValueLayout.JAVA_LONG, STATVFS_LENGTH);
      int result = (int) STATVFS.get().invoke(arena.allocateFrom(folder.toString()), fields);
      long free = fields.getAtIndex(ValueLayout.JAVA_LONG, FREE_INODES);
      // Btrfs and exFAT have no limit, and report no inodes at all. Some others report -1.
      return result != 0 || free < 0 || fields.getAtIndex(ValueLayout.JAVA_LONG, ALL_INODES) <= 0
          ? Long.MAX_VALUE
          : free;
    } catch (Throwable bug) {
      throw new AssertionError("statvfs: linked with a wrong signature", bug);
    }
  }
}
