package ninebark.metadata;

import java.util.List;
import java.util.Optional;
import ninebark.storagenode.Extent;

/**
 * Unreferenced extents, to be erased after the grace period.
 *
 * @param parts the id of the content whose part this is, as in {@link Content.Parts}
 * @param sharedPacks packs that this partition no longer needs, but that another may reference
 */
public record Garbage(
    GarbageId id, Optional<Long> parts, List<Extent> extents, List<Extent> sharedPacks) {
  public Garbage {
    extents = List.copyOf(extents);
    sharedPacks = List.copyOf(sharedPacks);
  }

  public Garbage(GarbageId id, Optional<Long> parts, List<Extent> extents) {
    this(id, parts, extents, List.of());
  }
}
