package ninebark.scrubber.check;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.ShardSet;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.pack.VersionExtents;
import ninebark.metadata.snapshot.LostSnapshotFiles;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.state.CheckTally;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.scrubber.state.StripeKey;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.Extent;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.stripe.StoredSize;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches the disks for the stripes that the index references. Missing shards are reported for
 * repair.
 *
 * <p>Threads: safe for any number, each with a tally of its own.
 */
record ReferencedStripeCheck(
    ShardLookup lookup, Index index, RepairRequests repairs, InstantSource clock) {
  private static final Logger LOG = LoggerFactory.getLogger(ReferencedStripeCheck.class);

  /**
   * A referenced stripe with fewer shards than reading needs. It may be in the middle of its
   * deletion, so it is checked again before it is called lost.
   *
   * @param isCountedAsUnverified true if a disk did not respond when the stripe was first checked
   */
  record Suspect(ExtentReference reference, Extent extent, boolean isCountedAsUnverified) {
    StripeKey stripe() {
      return keyOf(extent);
    }
  }

  /**
   * The shards of a stripe.
   *
   * @param missing shards that no disk holds
   * @param unknown shards whose disk did not respond
   */
  private record Shards(ShardSet expected, ShardSet held, ShardSet missing, ShardSet unknown) {
    /** Returns true if the stripe can be read once all disks respond. */
    boolean areEnoughFor(Extent extent) {
      return expected.size() - missing.size() >= extent.storedDataShardCount();
    }

    /** Returns true if the disks that have responded hold enough shards to read the stripe. */
    boolean areKnownToBeEnoughFor(Extent extent) {
      return expected.minus(missing).minus(unknown).size() >= extent.storedDataShardCount();
    }
  }

  /**
   * The result of another look at the suspects.
   *
   * @param lost without the {@linkplain #named names} of packed objects
   * @param undecided the suspects that may still be lost, because a disk did not respond
   */
  record Verdict(List<LostStripe> lost, List<Suspect> undecided) {}

  /**
   * Checks a stripe of the ledger.
   *
   * @param group empty if the cluster map lacks the stripe's group
   * @param lists returns the shards of the stripe that the disks have listed
   * @param createdBeforeMillis younger stripes may still be written: they are only counted
   * @param suspects receives the stripes that may be lost
   */
  void check(
      Ledger.Stripe stripe,
      Optional<PlacementGroup> group,
      Function<PlacementGroup, GroupWalk.Listed> lists,
      long createdBeforeMillis,
      CheckTally tally,
      Suspects suspects)
      throws IOException {
    var extent = stripe.extent();
    boolean isUnverified = false;
    if (group.isPresent()) {
      tally.add(Count.REFERENCED_STRIPES, 1).add(Count.REFERENCED_BYTES, stripe.objectBytes());
      tally.add(Count.EXPECTED_BYTES, StoredSize.of(group.get().scheme(), extent).bytes());
      if (isRecent(extent, createdBeforeMillis)) {
        return;
      }
      var shards = shards(extent, group.get(), lists.apply(group.get()));
      if (check(extent, shards, tally)) {
        return;
      }
      isUnverified = !shards.unknown.isEmpty();
    }
    for (var found : index.query(new Query.FindReferences(List.of(stripe.position())))) {
      suspects.add(new Suspect(found.row(), found.extent(), isUnverified));
    }
  }

  private boolean isRecent(Extent extent, long sinceMillis) {
    return StoreTime.forScheduling(extent.stripe().created(), clock.instant()).toEpochMilli()
        >= sinceMillis;
  }

  private static StripeKey keyOf(Extent extent) {
    return new StripeKey(extent.group(), extent.stripe());
  }

  /** Returns false if the stripe may be lost. */
  private boolean check(Extent extent, Shards shards, CheckTally tally) throws IOException {
    if (!shards.missing.isEmpty() && !isReferenced(extent)) {
      // Deleted since the references were read.
      return true;
    }
    tally.add(Count.MISSING_SHARDS, shards.missing.size());
    tally.add(Count.UNVERIFIED_STRIPES, shards.unknown.isEmpty() ? 0 : 1);
    if (!shards.areEnoughFor(extent)) {
      return false;
    }
    if (!shards.missing.isEmpty()) {
      LOG.debug("stripe {}: shards {} are missing", keyOf(extent), shards.missing);
      repairs.report(
          new StripeLoss(keyOf(extent), shards.missing, ShardSet.EMPTY, clock.instant()));
    }
    return true;
  }

  private static ShardSet expected(PlacementGroup group, Extent extent) {
    var scheme = group.scheme();
    return ShardSet.range(0, Math.min(extent.storedDataShardCount(), scheme.k()))
        .plus(ShardSet.range(scheme.k(), scheme.n()));
  }

  private Shards shards(Extent extent, GroupWalk walk) {
    return shards(extent, walk.group(), walk.find(keyOf(extent)));
  }

  private Shards shards(Extent extent, PlacementGroup group, GroupWalk.Listed listed) {
    var expected = expected(group, extent);
    var missing = ShardSet.EMPTY;
    var unknown = expected.minus(listed.responded());
    for (int shard : expected.common(listed.absent()).stream().toArray()) {
      try {
        // It may have been written since its disk was listed.
        if (!lookup.isStored(group, keyOf(extent).shard(shard))) {
          missing = missing.with(shard);
        }
      } catch (IOException offline) {
        unknown = unknown.with(shard);
      }
    }
    return new Shards(expected, listed.held(), missing, unknown);
  }

  private boolean isReferenced(Extent extent) throws IOException {
    return !index.query(new Query.FindKnownStripes(List.of(extent.stripe()))).isEmpty();
  }

  /**
   * Deletes the files of index snapshots that can no longer be read, so that they are stored again.
   * Nothing is read unless there are suspects, or stripes with more damage than repair can undo.
   *
   * @return the suspects that belong to other objects
   */
  List<Suspect> withoutSnapshotFiles(List<Suspect> suspects) throws IOException {
    var map = lookup.map().get();
    var beyondRepair = new HashSet<StripeKey>();
    for (var loss : repairs.losses()) {
      var group = map.group(loss.stripe().group());
      if (group.isPresent() && loss.shards().size() > group.get().scheme().m()) {
        beyondRepair.add(loss.stripe());
      }
    }
    if (suspects.isEmpty() && beyondRepair.isEmpty()) {
      return suspects;
    }
    // The disks are asked again, because only the first suspects of a pass are in memory.
    var deleted =
        LostSnapshotFiles.delete(
            index,
            extent -> {
              var group = map.group(extent.group());
              return beyondRepair.contains(keyOf(extent))
                  || (group.isPresent()
                      && !shards(extent, lookup.walk(group.get())).areEnoughFor(extent));
            });
    return suspects.stream().filter(each -> !deleted.contains(each.extent.stripe())).toList();
  }

  /** Finds the suspects that the index still references and that still have too few shards. */
  Verdict judge(List<Suspect> suspects) throws IOException {
    var map = lookup.map().get();
    var lost = new ArrayList<LostStripe>();
    var checked = new HashSet<Extent>();
    var undecided = new ArrayList<Suspect>();
    for (var stripe : suspects) {
      if (!checked.add(stripe.extent) || !isReferenced(stripe.extent)) {
        continue;
      }
      var group = map.group(stripe.extent.group());
      var shards = group.map(known -> shards(stripe.extent, lookup.walk(known)));
      if (shards.filter(found -> found.areEnoughFor(stripe.extent)).isEmpty()) {
        var owner = shards.flatMap(found -> owner(group.get(), stripe, found.held));
        lost.add(
            new LostStripe(
                stripe.extent,
                stripe.reference,
                owner.filter(found -> !found.isPack()),
                Optional.empty()));
      } else if (!shards.get().areKnownToBeEnoughFor(stripe.extent)) {
        undecided.add(stripe);
      }
    }
    return new Verdict(lost, undecided);
  }

  /**
   * Adds the names of packed objects from the index, because a pack's table may be lost with it.
   */
  List<LostStripe> named(List<LostStripe> lost) throws IOException {
    var blobs =
        lost.stream()
            .map(LostStripe::extent)
            .filter(extent ->
                switch (extent.location()) {
                  case Extent.OwnStripe _, Extent.Remote _ -> false;
                  case Extent.InPack _ -> true;
                })
            .collect(Collectors.toSet());
    if (blobs.isEmpty()) {
      return lost;
    }
    var names = new HashMap<Extent, String>();
    for (var bucket : AllBuckets.byId(index::query)) {
      VersionExtents.forEach(
          index,
          bucket.id(),
          (version, _, row) -> {
            var own = row.extents().stream().filter(blobs::contains).toList();
            if (!own.isEmpty()) {
              var name = "s3://" + bucket.name().value() + "/" + version.key().value();
              own.forEach(blob -> names.put(blob, name));
              LOG.error(
                  "LOST: {} version {} is in a pack that has too few shards",
                  name,
                  version.id().text());
            }
          });
    }
    return lost.stream()
        .map(each ->
            new LostStripe(
                each.extent(),
                each.reference(),
                each.owner(),
                Optional.ofNullable(names.get(each.extent()))))
        .toList();
  }

  /** Returns the object that any remaining shard names. */
  private Optional<StripeOwner> owner(PlacementGroup group, Suspect stripe, ShardSet held) {
    for (int shard : held.stream().toArray()) {
      try {
        var label = lookup.label(group, stripe.stripe(), ShardSet.of(shard));
        if (label.isPresent()) {
          return Optional.of(label.get().owner());
        }
      } catch (IOException offline) {
        LOG.debug("stripe {}: the label of shard {} cannot be read", stripe, shard, offline);
      }
    }
    return Optional.empty();
  }
}
