package ninebark.storagenode;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.storagenode.record.Since;

/**
 * The disks of a cluster and the placement groups made of them, at one epoch.
 *
 * @param cluster the cluster's id, also in every disk's identity file
 * @param epoch increases with every change; a plan for an older epoch is refused
 * @param draining disks that give their positions to others and get no new ones
 * @param balancing true while positions are moved until every disk has its share
 * @param failed disks whose data is given up; other disks take their positions
 * @param addresses addresses, by name, of nodes that joined after the start; gateways know the
 *     other nodes from their configuration
 * @param codes empty for a cluster below feature level 2, and for a single server below level 3
 */
public record ClusterMap(
    UUID cluster,
    long epoch,
    List<DiskLocation> disks,
    List<PlacementGroup> groups,
    Set<DiskId> draining,
    boolean balancing,
    Set<DiskId> failed,
    Map<String, String> addresses,
    @Since(2) Optional<ChosenCodes> codes) {
  public ClusterMap {
    disks = List.copyOf(disks);
    groups = new IndexedGroups(groups, disks);
    draining = Collections.unmodifiableSet(new LinkedHashSet<>(draining));
    failed = Collections.unmodifiableSet(new LinkedHashSet<>(failed));
    addresses = Collections.unmodifiableMap(new TreeMap<>(addresses));
  }

  /** Creates a map without draining, failed or rebalancing disks. */
  public ClusterMap(
      UUID cluster, long epoch, List<DiskLocation> disks, List<PlacementGroup> groups) {
    this(cluster, epoch, disks, groups, Set.of(), false, Set.of(), Map.of(), Optional.empty());
  }

  /** Returns the tree of what fails together. A map without codes is that of a single server. */
  public FailureDomains domains() {
    return ((IndexedGroups) groups).domains(codes);
  }

  /** Returns the tree without the retiring disks. */
  public FailureDomains activeDomains() {
    return domains().only(disk -> !disk.isRetiring());
  }

  public Optional<DiskLocation> location(DiskId disk) {
    return ((IndexedGroups) groups).location(disk);
  }

  /**
   * Returns true if the disk can be read and still has the store that this map records: it was
   * neither replaced nor emptied since.
   */
  public boolean isIntact(ShardDisk disk) {
    return disk.state() != DiskState.OFFLINE
        && location(disk.id())
            .filter(location -> location.incarnation().equals(disk.incarnation()))
            .isPresent();
  }

  public Optional<PlacementGroup> group(GroupId id) {
    return ((IndexedGroups) groups).find(id);
  }

  /** Returns the groups that stripes of a kind are written to. */
  public List<PlacementGroup> groups(StripeKind kind) {
    return ((IndexedGroups) groups).find(kind);
  }

  /** Returns the disks that are not draining. */
  public List<DiskLocation> remainingDisks() {
    return disks.stream().filter(disk -> !draining.contains(disk.disk())).toList();
  }

  /** Returns the disks whose data is re-encoded onto others: see {@link DiskLocation#RETIRING}. */
  public List<DiskLocation> retiringDisks() {
    return disks.stream().filter(DiskLocation::isRetiring).toList();
  }

  /** Returns true if a group lies on retiring disks, so that nothing new may be written to it. */
  public boolean isRetiring(GroupId id) {
    return group(id).filter(((IndexedGroups) groups)::isRetiring).isPresent();
  }

  /** Returns true if a group has left the map. One with a higher number may be too new for it. */
  public boolean wasRemoved(GroupId id) {
    return group(id).isEmpty() && id.value() < nextGroupNumber();
  }

  /** Returns the groups that are not retiring. */
  public List<PlacementGroup> activeGroups() {
    return groups.stream().filter(group -> !((IndexedGroups) groups).isRetiring(group)).toList();
  }

  /**
   * Returns the number for the next new group. The numbers of removed groups are not used again.
   */
  public int nextGroupNumber() {
    return groups.stream().mapToInt(group -> group.id().value() + 1).max().orElse(0);
  }

  /** Returns the groups that may have shards on a disk: see {@link PlacementGroup#uses}. */
  public List<PlacementGroup> groupsUsing(DiskId disk) {
    return ((IndexedGroups) groups).using(disk);
  }

  /** Returns the number of parity shards of a storage class, if the owner has chosen it. */
  public Optional<Integer> chosenParity(String storageClass) {
    return codes.flatMap(chosen -> chosen.parity(storageClass));
  }

  /** Returns true if groups should survive the loss of an AZ and one more disk. */
  public boolean keepsSpare() {
    return codes.filter(ChosenCodes::keepsSpare).isPresent();
  }

  /**
   * Returns true if a single server with several drives gives all uploads more parity than a scheme
   * has, as after a cancelled drain.
   *
   * @param uploads the schemes of the storage classes. They differ from the chosen codes if the
   *     configuration names a scheme
   */
  public boolean isWeakerThanUploads(Scheme scheme, List<Scheme> uploads) {
    return uploads.stream().mapToInt(Scheme::m).min().orElse(0) > scheme.m()
        && domains().isSingleServer()
        && domains().drives().size() > 1;
  }

  /** Returns the number of groups with a moving position. */
  public int movingCount() {
    return (int) groups.stream().filter(group -> group.moving().isPresent()).count();
  }

  /** Returns all moves that are still to be done. */
  public Set<PlacementGroup.ShardMove> shardMoves() {
    var shardMoves = new LinkedHashSet<PlacementGroup.ShardMove>();
    groups.forEach(group -> shardMoves.addAll(group.shardMoves()));
    return shardMoves;
  }

  /**
   * Returns the next map, in which these moves are complete: nothing is left on their source disks.
   */
  public ClusterMap withCompleted(Collection<PlacementGroup.ShardMove> completed) {
    var after = new ArrayList<PlacementGroup>();
    for (var group : groups) {
      var now = group;
      for (var move : group.shardMoves()) {
        now = completed.contains(move) ? now.withCompleted(move) : now;
      }
      after.add(now);
    }
    return withGroups(after);
  }

  /** Returns the next map with other groups. */
  public ClusterMap withGroups(List<PlacementGroup> newGroups) {
    return next(disks, newGroups, draining, balancing, failed);
  }

  /** Returns the next map, one epoch later. */
  public ClusterMap next(
      List<DiskLocation> disks,
      List<PlacementGroup> groups,
      Set<DiskId> draining,
      boolean balancing,
      Set<DiskId> failed) {
    return new ClusterMap(
        cluster, epoch + 1, disks, groups, draining, balancing, failed, addresses, codes);
  }

  /** Returns this map with other properties of the same disks. */
  public ClusterMap withDisks(List<DiskLocation> newDisks) {
    return new ClusterMap(
        cluster, epoch, newDisks, groups, draining, balancing, failed, addresses, codes);
  }

  /** Returns this map with other addresses. */
  public ClusterMap withAddresses(Map<String, String> newAddresses) {
    return new ClusterMap(
        cluster, epoch, disks, groups, draining, balancing, failed, newAddresses, codes);
  }

  /** Returns this map with other codes. */
  public ClusterMap withCodes(Optional<ChosenCodes> newCodes) {
    return new ClusterMap(
        cluster, epoch, disks, groups, draining, balancing, failed, addresses, newCodes);
  }
}
