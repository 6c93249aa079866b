package ninebark.metadata.recovery;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.pack.VersionExtents;
import ninebark.metadata.recovery.ShardInventory.Stripe;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.placement.ClusterMapChange;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates an index that was restored from a snapshot: adds newer placement groups, and corrects
 * references to stripes that were moved since. Threads: one.
 */
final class StripeRelocation {
  private static final Logger LOG = LoggerFactory.getLogger(StripeRelocation.class);
  private static final int PAGE_SIZE = 500;

  private final Index index;
  private final Set<StripeId> referencedMembers = new HashSet<>();

  StripeRelocation(Index index) {
    this.index = index;
  }

  /**
   * Adds the groups that have shards on the disks and are missing in the snapshot.
   *
   * @param found cluster map derived from the shards
   * @return the new cluster map
   */
  ClusterMap addGroups(ClusterMap snapshotMap, ClusterMap found) throws IOException {
    Map<DiskId, DiskLocation> locations =
        found.disks().stream().collect(Collectors.toMap(DiskLocation::disk, Function.identity()));
    var known = snapshotMap.groups().stream().map(PlacementGroup::id).collect(Collectors.toSet());
    var disks = new LinkedHashSet<>(snapshotMap.disks());
    var groups = new ArrayList<>(snapshotMap.groups());
    for (var group : found.groups()) {
      if (!known.contains(group.id()) && locations.keySet().containsAll(group.disks())) {
        groups.add(group);
        group.disks().stream()
            .filter(disk -> snapshotMap.location(disk).isEmpty())
            .map(locations::get)
            .forEach(disks::add);
      }
    }
    if (groups.size() == snapshotMap.groups().size()) {
      return snapshotMap;
    }
    var extended =
        snapshotMap.next(
            new ArrayList<>(disks),
            groups,
            snapshotMap.draining(),
            snapshotMap.balancing(),
            snapshotMap.failed());
    var refusal = ClusterMapChange.refusal(snapshotMap, extended);
    if (refusal.isPresent()) {
      LOG.warn("groups created after the snapshot of the index cannot be added: {}", refusal.get());
      return snapshotMap;
    }
    return index.submit(new Command.PublishClusterMap(extended))
            instanceof Reply.PublishClusterMap.Published
        ? extended
        : snapshotMap;
  }

  /**
   * Corrects the references to moved stripes. A moved stripe keeps its serial, and a packed one the
   * id of its encryption.
   *
   * @param map stripes outside of its groups are ignored
   * @param members those of the packs that may be newer than the snapshot
   * @return the number of corrected references
   */
  long relocateStripes(ClusterMap map, Collection<Stripe> found, List<Stripe> members)
      throws IOException {
    var copies = newest(map, found, extent -> extent.stripe().serial());
    var readable = newest(map, found, Extent::stripe).keySet();
    var packed = newest(map, members, Extent::encryptionId);
    long count = 0;
    var from = Optional.of(ReferencePosition.START);
    do {
      var page = index.query(new Query.ListReferences(from.get(), PAGE_SIZE));
      var moves = new ArrayList<Command.ExtentMove>();
      for (var referenced : page.references()) {
        for (var old : referenced.extents()) {
          var member = Optional.ofNullable(packed.get(old.encryptionId()));
          member.ifPresent(_ -> referencedMembers.add(old.encryptionId()));
          member
              .or(() -> Optional.ofNullable(copies.get(old.stripe().serial())))
              .filter(moved -> moved.stripe().compareTo(old.stripe()) > 0)
              // A copy in another class has the same id of its encryption.
              .filter(moved -> !readable.contains(old.stripe()) || !isWeaker(map, moved, old))
              .ifPresent(
                  moved ->
                      moves.add(
                          new Command.ExtentMove(
                              referenced.reference(), List.of(old), List.of(moved))));
        }
      }
      // No garbage is collected meanwhile, so the members of a pack need not move together.
      for (var some : moves.stream().gather(Gatherers.windowFixed(PAGE_SIZE)).toList()) {
        if (index.submit(new Command.MoveStripes(0, some))
            instanceof Reply.MoveStripes.Moved(var skipped)) {
          count += some.size() - skipped.size();
        }
      }
      from = page.resumeFrom();
    } while (from.isPresent());
    return count;
  }

  /**
   * Returns the newest place of each member that {@link #relocateStripes} has not met in the index.
   */
  List<Stripe> unreferenced(ClusterMap map, List<Stripe> members) {
    var packed = newest(map, members, Extent::encryptionId);
    return members.stream()
        .filter(
            member ->
                !referencedMembers.contains(member.uploadId())
                    && member.extent().equals(packed.get(member.uploadId())))
        .toList();
  }

  private static boolean isWeaker(ClusterMap map, Extent one, Extent other) {
    return VersionExtents.isWeaker(
        map.group(one.group()).orElseThrow().scheme(),
        map.group(other.group()).orElseThrow().scheme());
  }

  private static <K> Map<K, Extent> newest(
      ClusterMap map, Collection<Stripe> found, Function<Extent, K> key) {
    return found.stream()
        .filter(stripe -> stripe.canBeRead() && map.group(stripe.extent().group()).isPresent())
        .map(Stripe::extent)
        .collect(
            Collectors.toMap(
                key,
                Function.identity(),
                BinaryOperator.maxBy(Comparator.comparing(Extent::stripe))));
  }
}
