package ninebark.metadata.recovery;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.pack.VersionExtents;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.metadata.recovery.Scratch.Table;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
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

  /** The newest place of each blob, by the id of its encryption. */
  private static final Table<Extent> PACKED = Table.of('m', Extent.class);

  /** The newest copy of each stripe that may have been moved, by its serial. */
  private static final Table<Extent> COPIES = Table.of('c', Extent.class);

  /** The blobs that the index references, by the id of their encryption. */
  private static final Table<Extent> REFERENCED = Table.of('r', Extent.class);

  private static final Table<Walk> WALK = Table.of('W', Walk.class);

  private final Index index;
  private final FoundStripes found;
  private final Scratch scratch;

  /**
   * The progress of the walk through all references of the index.
   *
   * @param next empty at the end
   * @param unreadableCount references to stripes that have too few shards, and were not moved
   */
  record Walk(
      Optional<ReferencePosition> next,
      long referenceCount,
      long movedCount,
      long unreadableCount) {
    private static final Walk START = new Walk(Optional.of(ReferencePosition.START), 0, 0, 0);
  }

  StripeRelocation(Index index, FoundStripes found) {
    this.index = index;
    this.found = found;
    scratch = found.scratch();
  }

  /** Makes the next walk start from its beginning, because the snapshot is restored again. */
  static void forgetWalk(Scratch scratch) {
    scratch.delete(WALK, Scratch.ONLY);
  }

  /**
   * Adds the groups that have shards on the disks and are missing in the snapshot.
   *
   * @param derived cluster map derived from the shards
   * @return the new cluster map
   */
  ClusterMap addGroups(ClusterMap snapshotMap, ClusterMap derived) throws IOException {
    Map<DiskId, DiskLocation> locations =
        derived.disks().stream().collect(Collectors.toMap(DiskLocation::disk, Function.identity()));
    var known = snapshotMap.groups().stream().map(PlacementGroup::id).collect(Collectors.toSet());
    var disks = new LinkedHashSet<>(snapshotMap.disks());
    var groups = new ArrayList<>(snapshotMap.groups());
    for (var partial : derived.groups()) {
      var group =
          partial.id().value() < snapshotMap.nextGroupNumber()
              ? partial
              : completed(partial, snapshotMap, locations);
      long diskCount =
          group.disks().stream()
              .filter(disk -> locations.containsKey(disk) || snapshotMap.location(disk).isPresent())
              .distinct()
              .count();
      if (!known.contains(group.id()) && diskCount == group.scheme().n()) {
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
    var refusal = ClusterMapChange.refusalOfRecovered(snapshotMap, extended);
    if (refusal.isPresent()) {
      LOG.warn("groups created after the snapshot of the index cannot be added: {}", refusal.get());
      return snapshotMap;
    }
    return CurrentClusterMap.publish(index, Optional.of(snapshotMap), extended)
            instanceof Reply.PublishClusterMap.Published
        ? extended
        : snapshotMap;
  }

  /**
   * Gives other disks the positions of which no shard was found, because their drive is missing or
   * the stripes are short. Repair then fills these positions.
   */
  private static PlacementGroup completed(
      PlacementGroup partial, ClusterMap snapshotMap, Map<DiskId, DiskLocation> found) {
    var group = partial;
    for (int shard = 0; shard < partial.disks().size(); shard++) {
      if (!found.containsKey(partial.disks().get(shard))) {
        var groupDisks = group.disks();
        var azs =
            groupDisks.stream()
                .flatMap(disk -> snapshotMap.location(disk).stream())
                .map(DiskLocation::az)
                .toList();
        var free =
            Stream.concat(
                    snapshotMap.disks().stream(),
                    found.values().stream()
                        .filter(disk -> snapshotMap.location(disk.disk()).isEmpty()))
                .filter(disk -> !groupDisks.contains(disk.disk()) && !disk.isRetiring())
                .min(Comparator.comparingInt(disk -> Collections.frequency(azs, disk.az())));
        group = free.isPresent() ? group.withReplacement(shard, free.get().disk()) : group;
      }
    }
    return group;
  }

  /**
   * Corrects the references to moved stripes, and counts those that cannot be read. A moved stripe
   * keeps its serial, and a packed stripe the id of its encryption. It continues an interrupted
   * walk.
   *
   * @param map stripes outside of its groups are ignored
   */
  Walk relocateStripes(ClusterMap map, ProgressReports progress) throws IOException {
    found.forEachByOwner(page -> notePlaces(map, page));
    var walk = scratch.get(WALK, Scratch.ONLY).orElse(Walk.START);
    while (walk.next.isPresent()) {
      walk = relocatePage(map, walk);
      scratch.put(WALK, Scratch.ONLY, walk);
      scratch.commit();
      long count = walk.referenceCount;
      progress.sometimes(() -> "compared " + count + " objects and parts with the disks so far");
    }
    return walk;
  }

  private void notePlaces(ClusterMap map, List<Stripe> page) throws IOException {
    for (var stripe : page) {
      var extent = stripe.extent();
      // Blobs are replayed from their newest place, which may also be the pack of their upload.
      if ((stripe.isCopy() || stripe.isBlob())
          && stripe.canBeRead()
          && map.group(extent.group()).isPresent()) {
        var table = stripe.isBlob() ? PACKED : COPIES;
        var key = stripe.isBlob() ? encryptionOf(extent) : serialOf(extent);
        if (scratch.get(table, key).filter(other -> isNewer(other, extent)).isEmpty()) {
          scratch.put(table, key, extent);
        }
      }
    }
    scratch.commit();
  }

  private Walk relocatePage(ClusterMap map, Walk walk) throws IOException {
    var page = index.query(new Query.ListReferences(walk.next.orElseThrow(), PAGE_SIZE));
    var moves = new ArrayList<Command.ExtentMove>();
    long unreadableCount = walk.unreadableCount;
    for (var referenced : page.references()) {
      for (var old : referenced.extents()) {
        boolean isLost = !(old.location() instanceof Extent.Remote) && !found.canBeRead(old);
        // The date of a copy is earlier if a clock was set back, so a lost stripe takes any copy.
        var moved = copyOf(old).filter(copy -> isLost || isBetter(map, copy, old));
        if (moved.isPresent()) {
          moves.add(
              new Command.ExtentMove(referenced.reference(), List.of(old), List.of(moved.get())));
        } else if (isLost) {
          unreadableCount++;
        }
      }
    }
    long movedCount = walk.movedCount;
    // No garbage is collected meanwhile, so the blobs of a pack need not move together.
    for (var some : moves.stream().gather(Gatherers.windowFixed(PAGE_SIZE)).toList()) {
      if (index.submit(new Command.MoveStripes(0, some))
          instanceof Reply.MoveStripes.Moved(var skipped)) {
        movedCount += some.size() - skipped.size();
      }
    }
    return new Walk(
        page.resumeFrom(),
        walk.referenceCount + page.references().size(),
        movedCount,
        unreadableCount);
  }

  private Optional<Extent> copyOf(Extent old) throws IOException {
    var blob = scratch.get(PACKED, encryptionOf(old));
    if (blob.isEmpty()) {
      return scratch
          .get(COPIES, serialOf(old))
          .filter(copy -> copy.encryptionId().equals(old.encryptionId()));
    }
    scratch.put(REFERENCED, encryptionOf(old), old);
    return blob;
  }

  /** Returns true for the newest place of a blob that the walk has not met in the index. */
  boolean isUnreferenced(Stripe blob) throws IOException {
    var key = encryptionOf(blob.extent());
    return scratch.get(REFERENCED, key).isEmpty()
        && scratch.get(PACKED, key).equals(Optional.of(blob.extent()));
  }

  /** A copy in another class has the same id of its encryption, and may have a weaker scheme. */
  private static boolean isBetter(ClusterMap map, Extent copy, Extent old) {
    var scheme = map.group(copy.group()).orElseThrow().scheme();
    return isNewer(copy, old)
        && map.group(old.group())
            .filter(group -> VersionExtents.isWeaker(scheme, group.scheme()))
            .isEmpty();
  }

  private static boolean isNewer(Extent one, Extent other) {
    return one.stripe().compareTo(other.stripe()) > 0;
  }

  private static byte[] encryptionOf(Extent extent) {
    return FoundStripes.key(extent.encryptionId(), GroupId.NONE);
  }

  private static byte[] serialOf(Extent extent) {
    return ByteBuffer.allocate(Long.BYTES).putLong(extent.stripe().serial()).array();
  }
}
