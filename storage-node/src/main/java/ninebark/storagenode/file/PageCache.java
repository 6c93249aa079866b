package ninebark.storagenode.file;

import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.Optional;

/** Control over the kernel's page cache. */
public final class PageCache {
  private static final Optional<OpenOption> BYPASS = find();

  private PageCache() {}

  /**
   * Returns the option to open a file for direct I/O, without the page cache. Buffers, positions
   * and lengths must then be multiples of the file system's block size. Empty if the JDK does not
   * provide it.
   */
  public static Optional<OpenOption> bypass() {
    return BYPASS;
  }

  /** Drops a file from the page cache, so that the next read asks the drive. Linux only. */
  public static void evict(Path file) {
    CachedFile.open(file)
        .ifPresent(cached -> {
          try (cached) {
            // The length 0 means the whole file.
            cached.evict(0, 0);
          }
        });
  }

  /** Found by name at run time, because the option belongs to the JDK and not to the Java API. */
  private static Optional<OpenOption> find() {
    try {
      for (var option : Class.forName("com.sun.nio.file.ExtendedOpenOption").getEnumConstants()) {
        if (option.toString().equals("DIRECT")) {
          return Optional.of((OpenOption) option);
        }
      }
    } catch (ClassNotFoundException otherJdk) {
      return Optional.empty();
    }
    return Optional.empty();
  }
}
