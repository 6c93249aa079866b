package ninebark.storagenode.planner;

import java.util.Map;
import java.util.stream.Stream;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;

/** The data in each placement group, without parity. */
public record GroupBytes(Map<GroupId, Long> byGroup) {
  public static final GroupBytes NONE = new GroupBytes(Map.of());

  public long total() {
    return byGroup.values().stream().mapToLong(Long::longValue).sum();
  }

  public long in(Stream<PlacementGroup> groups) {
    return groups.mapToLong(group -> byGroup.getOrDefault(group.id(), 0L)).sum();
  }
}
