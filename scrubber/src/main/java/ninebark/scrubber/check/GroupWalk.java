package ninebark.scrubber.check;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;

/**
 * Merges the shard lists of a placement group's disks into its stripes, oldest first.
 *
 * <p>From the moment a disk does not respond, its shards are unknown rather than missing.
 *
 * <p>Threads: one.
 */
final class GroupWalk {
  /**
   * A disk's list does not stop at the end of a group. So the pages begin short and grow, because
   * the walk of a small group would otherwise list mostly the shards of other groups.
   */
  private static final int FIRST_PAGE = 4;

  private static final int PAGE_GROWTH = 4;
  private static final int MAX_PAGE = 256;

  /**
   * The listed shards of a stripe.
   *
   * @param held shards that their disks list
   * @param responded shards whose disks responded
   * @param holders the disk that lists each held shard; empty if they were not noted
   * @param shardBytes the length of the shards of the holders
   */
  record Listed(
      StripeKey stripe,
      ShardSet held,
      ShardSet responded,
      Map<Integer, DiskId> holders,
      int shardBytes) {
    Listed(StripeKey stripe, ShardSet held, ShardSet responded) {
      this(stripe, held, responded, Map.of(), 0);
    }

    ShardSet absent() {
      return responded.minus(held);
    }
  }

  /** The group's shards on one disk, listed page by page. */
  private final class Cursor {
    final int position;
    final ShardDisk disk;
    final ArrayDeque<StoredShard> page = new ArrayDeque<>();
    ShardKey after = new ShardKey(group.id(), new StripeId(0, 0), 0);
    int pageSize = FIRST_PAGE;
    boolean atEnd;
    boolean failed;

    Cursor(int position, ShardDisk disk) {
      this.position = position;
      this.disk = disk;
    }

    Optional<StripeKey> peek() {
      while (page.isEmpty() && !atEnd && !failed) {
        fill();
      }
      return Optional.ofNullable(page.peekFirst()).map(StoredShard::key).map(StripeKey::of);
    }

    /** Leaves out everything before a stripe, without listing what lies between. */
    void skipTo(StripeKey stripe) {
      while (!page.isEmpty() && StripeKey.of(page.getFirst().key()).compareTo(stripe) < 0) {
        page.removeFirst();
      }
      if (page.isEmpty() && after.compareTo(before(stripe)) < 0) {
        after = before(stripe);
      }
    }

    private void fill() {
      try {
        var shards = disk.list(Optional.of(after), pageSize);
        atEnd = shards.size() < pageSize;
        pageSize = Math.min(MAX_PAGE, pageSize * PAGE_GROWTH);
        for (var shard : shards) {
          var key = shard.key();
          if (key.group().value() > group.id().value()) {
            atEnd = true;
            break;
          }
          after = key;
          // A shard of another position does not belong on this disk.
          if (key.shard() == position) {
            page.add(shard);
          }
        }
      } catch (IOException offline) {
        failed = true;
      }
    }
  }

  private final PlacementGroup group;
  private final List<Cursor> cursors = new ArrayList<>();
  private ShardSet complete = ShardSet.EMPTY;

  GroupWalk(PlacementGroup group, Function<DiskId, Optional<ShardDisk>> disks) {
    this.group = group;
    for (int shard = 0; shard < group.disks().size(); shard++) {
      int position = shard;
      var places =
          group.disksOf(shard).stream()
              .flatMap(id -> disks.apply(id).stream())
              .filter(disk -> disk.state() != DiskState.OFFLINE)
              .toList();
      // A shard that is being moved may be on either disk: only both together can say that it is
      // missing.
      if (places.size() == group.disksOf(shard).size()) {
        complete = complete.with(position);
      }
      places.forEach(disk -> cursors.add(new Cursor(position, disk)));
    }
  }

  /** Returns a key that sorts before all shards of the stripe and after those of older stripes. */
  private static ShardKey before(StripeKey stripe) {
    var id = stripe.stripe();
    return new ShardKey(
        stripe.group(),
        id.serial() == 0
            ? new StripeId(id.createdMillis() - 1, -1)
            : new StripeId(id.createdMillis(), id.serial() - 1),
        Scheme.MAX_SHARDS - 1);
  }

  PlacementGroup group() {
    return group;
  }

  /** Returns the positions all of whose disks have responded until now. */
  ShardSet responding() {
    var all = complete;
    for (var cursor : cursors) {
      if (cursor.failed) {
        all = all.without(cursor.position);
      }
    }
    return all;
  }

  /** Returns the next stripe that a disk holds a shard of, empty at the end. */
  Optional<Listed> next() {
    return cursors.stream()
        .flatMap(cursor -> cursor.peek().stream())
        .min(StripeKey::compareTo)
        .map(this::take);
  }

  /** Returns what the disks hold of a stripe; each call needs a younger stripe than the last. */
  Listed find(StripeKey stripe) {
    cursors.forEach(cursor -> cursor.skipTo(stripe));
    return take(stripe);
  }

  private Listed take(StripeKey stripe) {
    var held = ShardSet.EMPTY;
    var holders = new HashMap<Integer, DiskId>();
    int shardBytes = 0;
    for (var cursor : cursors) {
      if (cursor.peek().filter(stripe::equals).isPresent()) {
        held = held.with(cursor.position);
        holders.putIfAbsent(cursor.position, cursor.disk.id());
        shardBytes = cursor.page.removeFirst().shardBytes();
      }
    }
    return new Listed(stripe, held, responding().plus(held), holders, shardBytes);
  }
}
