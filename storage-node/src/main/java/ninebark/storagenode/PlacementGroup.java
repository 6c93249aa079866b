package ninebark.storagenode;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;

/**
 * An ordered list of k+m disks for a scheme; shard i is stored on disk i. Stripes refer to a group,
 * never to disks.
 *
 * <p>While a position moves to another disk, new shards are written to the new disk, and older ones
 * may still be on the previous disk. Only one position moves at a time, so a failed move costs a
 * stripe one shard at most.
 *
 * <p>While a disk accepts no writes, a handoff disk may take its new shards; they are moved back
 * when the disk returns. The handoff disk may be a disk of the same group, if there is no other.
 *
 * @param moving the position that is being moved, if any
 * @param handoffDisks handoff disks by position
 * @param missing the shards that stripes of this group may lack
 */
public record PlacementGroup(
    GroupId id,
    Scheme scheme,
    List<DiskId> disks,
    Optional<PositionMove> moving,
    Map<Integer, DiskId> handoffDisks,
    MissingShards missing) {
  /** A shard is on its own disk, on the previous disk of a move, or on a handoff disk. */
  public static final int MAX_DISKS_OF_SHARD = 3;

  /** A position that moves from a disk to another, which is already in the group's list. */
  public record PositionMove(int shard, DiskId from) {}

  /**
   * The shards of one position that must be moved from the previous or the handoff disk to its own.
   */
  public record ShardMove(GroupId group, int shard, DiskId from, DiskId to) {}

  public PlacementGroup {
    disks = List.copyOf(disks);
    handoffDisks = Collections.unmodifiableMap(new TreeMap<>(handoffDisks));
    if (disks.size() != scheme.n()) {
      throw new IllegalArgumentException(
          id + " for " + scheme + ": expected " + scheme.n() + " disks, found " + disks.size());
    }
    if (moving.isPresent()) {
      int shard = moving.get().shard();
      if (shard < 0 || shard >= disks.size() || disks.contains(moving.get().from())) {
        throw new IllegalArgumentException(
            id
                + ": cannot move position "
                + shard
                + ": there is no such position, or the group already uses its previous disk");
      }
    }
    for (var entry : handoffDisks.entrySet()) {
      int shard = entry.getKey();
      if (shard < 0 || shard >= disks.size() || disks.get(shard).equals(entry.getValue())) {
        throw new IllegalArgumentException(
            id + ": no position " + shard + ", or its handoff disk is its own disk");
      }
    }
  }

  /** Creates a group without moves, handoff disks or missing shards. */
  public PlacementGroup(GroupId id, Scheme scheme, List<DiskId> disks) {
    this(id, scheme, disks, Optional.empty(), Map.of(), MissingShards.NONE);
  }

  /** Returns the disk that may still hold a shard of a moving position. */
  public Optional<DiskId> previousDisk(int shard) {
    return moving.filter(move -> move.shard() == shard).map(PositionMove::from);
  }

  /** Returns the disk that takes new shards while the position's own disk accepts none. */
  public Optional<DiskId> handoffDisk(int shard) {
    return Optional.ofNullable(handoffDisks.get(shard));
  }

  /** Returns all disks that may hold a shard, the position's own disk first. */
  public List<DiskId> disksOf(int shard) {
    var ownDisk = disks.get(shard);
    if (moving.isEmpty() && handoffDisks.isEmpty()) {
      return List.of(ownDisk);
    }
    var possible = new LinkedHashSet<DiskId>();
    possible.add(ownDisk);
    previousDisk(shard).ifPresent(possible::add);
    handoffDisk(shard).ifPresent(possible::add);
    return List.copyOf(possible);
  }

  /** Returns the disks that may hold any shard of this group. */
  public Set<DiskId> allDisks() {
    var all = new LinkedHashSet<>(disks);
    moving.ifPresent(move -> all.add(move.from()));
    all.addAll(handoffDisks.values());
    return all;
  }

  /** Returns true if no shard is expected on another disk than its own. */
  public boolean isStable() {
    return moving.isEmpty() && handoffDisks.isEmpty();
  }

  /** Returns true if the disk may hold a shard of this group. */
  public boolean uses(DiskId disk) {
    return disks.contains(disk)
        || handoffDisks.containsValue(disk)
        || moving.filter(move -> move.from().equals(disk)).isPresent();
  }

  /** Returns this group while position {@code shard} moves to another disk. */
  public PlacementGroup withMove(int shard, DiskId to) {
    var holders = new ArrayList<>(disks);
    var from = holders.set(shard, to);
    var newHandoffDisks = new TreeMap<>(handoffDisks);
    newHandoffDisks.remove(shard, to);
    return new PlacementGroup(
        id, scheme, holders, Optional.of(new PositionMove(shard, from)), newHandoffDisks, missing);
  }

  /**
   * Returns this group with another disk in the place of a failed one. Nothing can be copied from
   * the failed disk, so the position is unverified until its shards are repaired.
   */
  public PlacementGroup withReplacement(int shard, DiskId to) {
    var holders = new ArrayList<>(disks);
    holders.set(shard, to);
    var newHandoffDisks = new TreeMap<>(handoffDisks);
    newHandoffDisks.remove(shard, to);
    return new PlacementGroup(
        id,
        scheme,
        holders,
        moving.filter(move -> move.shard() != shard),
        newHandoffDisks,
        missing.withUnverified(ShardSet.of(shard)));
  }

  /** Returns this group after its move: the previous disk holds none of its shards any more. */
  public PlacementGroup withoutMove() {
    return new PlacementGroup(id, scheme, disks, Optional.empty(), handoffDisks, missing);
  }

  public PlacementGroup withHandoffDisks(Map<Integer, DiskId> updated) {
    return new PlacementGroup(id, scheme, disks, moving, updated, missing);
  }

  public PlacementGroup withMissing(MissingShards updated) {
    return new PlacementGroup(id, scheme, disks, moving, handoffDisks, updated);
  }

  /** Returns the positions whose shards may be on this disk. */
  public ShardSet positions(DiskId disk) {
    var positions = ShardSet.EMPTY;
    for (int shard = 0; shard < disks.size(); shard++) {
      if (disksOf(shard).contains(disk)) {
        positions = positions.with(shard);
      }
    }
    return positions;
  }

  /** Returns the moves that are still to be done. */
  public List<ShardMove> shardMoves() {
    if (isStable()) {
      return List.of();
    }
    var shardMoves = new ArrayList<ShardMove>();
    for (int shard = 0; shard < disks.size(); shard++) {
      for (var from : disksOf(shard)) {
        if (!from.equals(disks.get(shard))) {
          shardMoves.add(new ShardMove(id, shard, from, disks.get(shard)));
        }
      }
    }
    return List.copyOf(shardMoves);
  }

  /** Returns this group after a move: the source disk holds none of its shards any more. */
  public PlacementGroup withCompleted(ShardMove move) {
    var remaining =
        handoffDisk(move.shard).equals(Optional.of(move.from))
            ? withoutHandoffDisk(move.shard)
            : this;
    return previousDisk(move.shard).equals(Optional.of(move.from))
        ? remaining.withoutMove()
        : remaining;
  }

  /** Returns this group without a handoff disk for a position. */
  public PlacementGroup withoutHandoffDisk(int shard) {
    var newHandoffDisks = new TreeMap<>(handoffDisks);
    newHandoffDisks.remove(shard);
    return withHandoffDisks(newHandoffDisks);
  }
}
