package ninebark.storagenode.planner;

import java.util.Map;
import java.util.stream.Stream;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;

/**
 * The data in each placement group, without parity.
 *
 * @param isKnown false while the ledger is being built
 */
public record GroupBytes(Map<GroupId, Long> byGroup, boolean isKnown) {
  public static final GroupBytes UNKNOWN = new GroupBytes(Map.of(), false);
  public static final GroupBytes NONE = new GroupBytes(Map.of(), true);

  public long in(Stream<PlacementGroup> groups) {
    return groups.mapToLong(group -> byGroup.getOrDefault(group.id(), 0L)).sum();
  }
}
