package ninebark.metadata;

import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.GroupId;

/**
 * The placement groups in which no new stripe can be committed, because they have left the cluster
 * map or are about to leave it. Each partition of the index keeps a copy.
 *
 * <p>A slow writer, or a process with an outdated map, may write a stripe to a group just after
 * that group was found empty. The stripe could never be read once the group is gone. So a group is
 * first closed, then found empty, and then removed: see {@link CurrentClusterMap#removeGroups}.
 *
 * @param mapEpoch the epoch of the cluster map from which the groups were chosen
 */
public record ClosedGroups(long mapEpoch, List<GroupId> groups) {

  public static final ClosedGroups NONE = new ClosedGroups(0, List.of());

  public ClosedGroups {
    groups = List.copyOf(groups);
  }

  /** Returns the groups that have left this map, together with some that are about to leave. */
  public static ClosedGroups of(ClusterMap map, Collection<GroupId> leaving) {
    var removed =
        IntStream.range(0, map.nextGroupNumber())
            .mapToObj(GroupId::new)
            .filter(id -> map.group(id).isEmpty());
    return new ClosedGroups(map.epoch(), Stream.concat(removed, leaving.stream()).toList());
  }

  /**
   * Returns the groups that are closed after a request. Only a request that is based on a newer map
   * opens a group again, because by then an attempt to remove that group has succeeded or failed.
   */
  public ClosedGroups after(ClosedGroups requested) {
    if (requested.mapEpoch != mapEpoch) {
      return requested.mapEpoch > mapEpoch ? requested : this;
    }
    return new ClosedGroups(
        mapEpoch, Stream.concat(groups.stream(), requested.groups.stream()).distinct().toList());
  }
}
