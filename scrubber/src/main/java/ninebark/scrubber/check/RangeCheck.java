package ninebark.scrubber.check;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.ShardSet;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.scrubber.state.StripeKey;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;

/**
 * Compares one page of the {@link Ledger} with the lists of its groups' disks, in both directions.
 *
 * <p>Both are sorted alike, so each list is read once. A shard that the page expects on its disk
 * needs no further look-up. Only the others, such as garbage and running uploads, are searched in
 * the reference counts of all partitions, and only those counts can have a shard erased.
 *
 * <p>Threads: safe for any number.
 */
record RangeCheck(
    ShardLookup lookup,
    Index index,
    ReferencedStripeCheck referencedStripes,
    StoredShardCheck storedShards,
    int pageCount) {
  /**
   * The findings of a page.
   *
   * @param last everything up to this stripe is checked
   */
  record Page(StripeKey last, CheckTally tally, Suspects suspects) {}

  /**
   * Checks the first page of a range of the ledger.
   *
   * @param settledMillis younger stripes may still be written
   */
  Page page(Optional<StripeKey> after, StripeKey until, long settledMillis)
      throws IOException, InterruptedException {
    var from = after.map(stripe -> new Ledger.Position(stripe.group(), stripe.stripe()));
    var stripes =
        index.query(new Query.ListStripes(from, pageCount)).stream()
            .takeWhile(stripe -> keyOf(stripe).compareTo(until) <= 0)
            .toList();
    var last = stripes.size() < pageCount ? until : keyOf(stripes.getLast());
    var page = new Page(last, new CheckTally(), new Suspects(pageCount));
    var lists = new ShardLists(stripes, after, page);
    for (var stripe : stripes) {
      referencedStripes.check(
          stripe,
          Optional.ofNullable(lists.groups.get(stripe.extent().group())),
          group -> lists.of(group, keyOf(stripe)),
          settledMillis,
          page.tally,
          page.suspects);
    }
    return page;
  }

  private static StripeKey keyOf(Ledger.Stripe stripe) {
    return new StripeKey(stripe.extent().group(), stripe.extent().stripe());
  }

  /** The shards that the disks hold of the stripes of a page. */
  private final class ShardLists {
    private final Map<GroupId, PlacementGroup> groups = new LinkedHashMap<>();
    private final Map<StripeKey, ShardSet> held = new HashMap<>();
    private final Set<DiskId> responded = new HashSet<>();
    private final Page page;

    ShardLists(List<Ledger.Stripe> stripes, Optional<StripeKey> after, Page page)
        throws IOException, InterruptedException {
      this.page = page;
      stripes.forEach(stripe -> held.put(keyOf(stripe), ShardSet.EMPTY));
      var disks = new LinkedHashSet<DiskId>();
      for (var group : lookup.map().get().groups()) {
        var end = StripeKey.endOf(group.id());
        if (after.filter(stripe -> stripe.compareTo(end) >= 0).isEmpty()
            && group.id().value() <= page.last.group().value()) {
          groups.put(group.id(), group);
          disks.addAll(group.allDisks());
        }
      }
      for (var id : disks) {
        var disk = lookup.disks().apply(id).filter(found -> found.state() != DiskState.OFFLINE);
        if (disk.isPresent() && list(disk.get(), after.map(StripeKey::lastShard))) {
          responded.add(id);
        }
      }
    }

    /** Reads the list of a disk up to the end of the page. Returns false if the disk fails. */
    private boolean list(ShardDisk disk, Optional<ShardKey> after)
        throws IOException, InterruptedException {
      // Usually one request suffices, although the disk also holds some garbage.
      int limit = pageCount + Math.ceilDiv(pageCount, 8);
      var from = after;
      while (true) {
        List<StoredShard> shards;
        try {
          shards =
              disk.list(from, limit).stream()
                  .takeWhile(shard -> StripeKey.of(shard.key()).compareTo(page.last) <= 0)
                  .toList();
        } catch (IOException offline) {
          return false;
        }
        storedShards.check(disk, unexpected(disk.id(), shards), page.tally);
        if (shards.size() < limit) {
          return true;
        }
        from = Optional.of(shards.getLast().key());
      }
    }

    /** Notes the shards that the page expects, and returns the others of the disk's own groups. */
    private List<StoredShard> unexpected(DiskId disk, List<StoredShard> shards) {
      var others = new ArrayList<StoredShard>();
      for (var shard : shards) {
        var key = shard.key();
        var group = groups.get(key.group());
        if (group == null) {
          continue;
        }
        var stripe = StripeKey.of(key);
        if (held.containsKey(stripe)
            && key.shard() < group.disks().size()
            && group.disksOf(key.shard()).contains(disk)) {
          held.put(stripe, held.get(stripe).with(key.shard()));
          page.tally.add(Count.STORED_SHARDS, 1).add(Count.STORED_BYTES, shard.shardBytes());
        } else if (group.uses(disk)) {
          others.add(shard);
        }
      }
      return others;
    }

    GroupWalk.Listed of(PlacementGroup group, StripeKey stripe) {
      var known = held.get(stripe);
      for (int shard = 0; shard < group.disks().size(); shard++) {
        // A shard that is being moved is missing only if both of its disks lack it.
        if (responded.containsAll(group.disksOf(shard))) {
          known = known.with(shard);
        }
      }
      return new GroupWalk.Listed(stripe, held.get(stripe), known);
    }
  }
}
