package ninebark.metadata;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeId;

/**
 * A pack and the part of it that is still needed.
 *
 * @param pack the whole stripe
 * @param blobBytes the stored length of all blobs
 * @param referencedBytes the stored length of the blobs in objects and in the garbage queue, once
 *     for each row that references them
 */
public record PackUse(Extent pack, int blobBytes, long referencedBytes) {
  private static final int PAGE = 1_000;

  /** Visits all packs of an index, oldest first. */
  public static void forEach(Index index, Consumer<PackUse> visitor) throws IOException {
    var page = index.query(new Query.ListPacks(Optional.empty(), PAGE));
    while (!page.isEmpty()) {
      page.forEach(visitor);
      page = index.query(new Query.ListPacks(Optional.of(page.getLast().id()), PAGE));
    }
  }

  public StripeId id() {
    return pack.stripe();
  }

  public long deletedBytes() {
    return Math.max(0, blobBytes - referencedBytes);
  }

  /** Adds the references that another partition has to the same pack. */
  public PackUse plus(PackUse other) {
    return new PackUse(pack, blobBytes, referencedBytes + other.referencedBytes);
  }
}
