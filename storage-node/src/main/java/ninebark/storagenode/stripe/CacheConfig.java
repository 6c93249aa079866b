package ninebark.storagenode.stripe;

import java.nio.file.Path;
import java.util.Optional;

/**
 * Sizes of a {@link StripeCache}.
 *
 * @param memoryBytes 0 for none
 * @param folder on flash; empty for a cache in memory only
 * @param folderBytes size of the file in that folder
 */
public record CacheConfig(long memoryBytes, Optional<Path> folder, long folderBytes) {
  public static final CacheConfig DEFAULT = new CacheConfig(32L << 20, Optional.empty(), 10L << 30);

  public CacheConfig {
    if (folderBytes < 1 << 20 || (memoryBytes != 0 && memoryBytes < 1 << 20)) {
      throw new IllegalArgumentException(
          "memory-bytes and folder-bytes: found %s and %s bytes, expected at least 1 MiB each, or no memory"
              .formatted(memoryBytes, folderBytes));
    }
  }
}
