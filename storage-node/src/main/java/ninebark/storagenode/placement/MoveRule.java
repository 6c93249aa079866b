package ninebark.storagenode.placement;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.StripeKind;

/**
 * Decides whether a move leaves a group spread well enough. The group must normally survive as much
 * as before. When a store shrinks, the remaining disks may not allow that. A position may then
 * leave a draining disk if its code was chosen for the remaining disks, and if the group stays as
 * good as a new group on them. So no step is weaker than both the start and the end of the drain.
 *
 * <p>Threads: one.
 */
final class MoveRule {
  private final ClusterMap map;
  private final Map<Scheme, GroupSpread> least = new HashMap<>();
  private final Map<Scheme, Optional<GroupSpread>> afterDrain = new HashMap<>();

  MoveRule(ClusterMap map) {
    this.map = map;
  }

  boolean allows(Scheme scheme, DiskId from, GroupSpread before, GroupSpread after) {
    var weakest = least.computeIfAbsent(scheme, this::leastSpread);
    return after.mayFollow(before, weakest)
        || (map.draining().contains(from)
            && afterDrain
                .computeIfAbsent(scheme, this::spreadAfterDrain)
                .filter(end -> after.mayFollow(before.worst(end), weakest))
                .isPresent());
  }

  /** Returns the worst value of each measure among the groups of a scheme. */
  private GroupSpread leastSpread(Scheme scheme) {
    return map.groups(StripeKind.of(scheme)).stream()
        .map(group -> GroupSpread.of(map, group))
        .reduce(GroupSpread::worst)
        .orElse(new GroupSpread(0, 0, 0, 0, 0, 0));
  }

  /** Failed disks count, so that a failure during a drain does not lower the demand. */
  private Optional<GroupSpread> spreadAfterDrain(Scheme scheme) {
    return map.codes()
        .filter(codes -> codes.contains(scheme))
        .flatMap(_ -> GroupSpread.ofNewGroup(map, map.remainingDisks(), scheme));
  }
}
