package ninebark.storagenode.file;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;

/**
 * The language of the C library's error messages.
 *
 * <p>Java and RocksDB report no error numbers, so {@link IoError} and {@link Shortage} recognize
 * errors by their English messages. But the JVM adopts the locale of its host, in which the C
 * library translates them. A bad sector would then never be repaired.
 */
public final class SystemMessages {
  private static final int LC_MESSAGES = 5;

  private SystemMessages() {}

  /** Turns the translation off. Call it before other threads start. */
  public static void useEnglish() {
    var setlocale = LinuxCall.find("setlocale", FunctionDescriptor.of(ADDRESS, JAVA_INT, ADDRESS));
    if (setlocale.isPresent()) {
      try (var arena = Arena.ofConfined()) {
        var _ = (MemorySegment) setlocale.get().invoke(LC_MESSAGES, arena.allocateFrom("C"));
      } catch (Throwable bug) {
        throw new AssertionError("setlocale: linked with a wrong signature", bug);
      }
    }
  }
}
