package ninebark.deploy.admin.explain;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.deploy.admin.explain.ObjectView.Shard;
import ninebark.deploy.admin.explain.ObjectView.State;
import ninebark.deploy.admin.explain.ObjectView.Stripe;
import ninebark.deploy.admin.lifecycle.NextAction;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Restore;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.placement.StripeSpread;

/**
 * Reads an object's entry in the index, and the state of its shards on the disks. Threads: safe.
 */
record ObjectExplainer(
    Index index,
    Supplier<ClusterMap> map,
    Function<DiskId, Optional<ShardDisk>> disks,
    boolean hasLocalDisks,
    NextAction next) {
  /** Only the first stripes of larger objects are examined. */
  static final int MAX_STRIPES = 2_000;

  sealed interface Result {
    record Found(ObjectView object) implements Result {}

    record NotFound(String reason) implements Result {}
  }

  /**
   * @param limit the most extents to examine, from the beginning of the object
   */
  Result explain(BucketName bucket, ObjectKey key, VersionSelector version, int limit)
      throws IOException {
    var found = index.query(new Query.FindBucket(bucket));
    if (found.isEmpty()) {
      return new Result.NotFound("there is no bucket " + bucket.value());
    }
    return switch (index.query(new Query.ReadObject(found.get().id(), key, version))) {
      case Query.Lookup.Hit<Query.StoredObject>(var object) ->
          new Result.Found(explain(found.get(), object, limit));
      case Query.Lookup.DeleteMarker<Query.StoredObject>(var marker, var since) ->
          new Result.NotFound("version " + marker.text() + " is a delete marker of " + since);
      case Query.Lookup.NoSuchKey<Query.StoredObject>() ->
          new Result.NotFound("there is no such key");
      case Query.Lookup.NoSuchVersion<Query.StoredObject>() ->
          new Result.NotFound("there is no such version");
    };
  }

  /**
   * The location of the first bytes of an object.
   *
   * @param length the number of these bytes; those that no extent has are stored in the index
   */
  private record Beginning(List<Extent> extents, long length) {}

  private Beginning beginning(Query.StoredObject object, int limit) throws IOException {
    var extents = new ArrayList<Extent>();
    long offset = 0;
    while (offset < object.info().length() && extents.size() < limit) {
      long rest = object.info().length() - offset;
      var slice =
          object.content() instanceof Content.Parts parts
              ? index
                  .query(new Query.ReadSlice(parts, offset, rest, limit - extents.size()))
                  .orElseThrow(() -> new IOException("the object was replaced in the meantime"))
              : new ContentSlice(0, object.content()).narrow(offset, rest, limit);
      if (slice.end() <= offset) {
        throw new IOException("the index has no location for byte " + offset + " of the object");
      }
      if (slice.content() instanceof Content.Striped(var more)) {
        extents.addAll(more);
      }
      offset = slice.end();
    }
    return new Beginning(extents, offset);
  }

  private ObjectView explain(Bucket bucket, Query.StoredObject found, int limit)
      throws IOException {
    var content = beginning(found, limit);
    Map<Integer, PlacementGroup> groups = new HashMap<>();
    map.get().groups().forEach(group -> groups.put(group.id().value(), group));
    Map<DiskId, DiskLocation> locations = new HashMap<>();
    map.get().disks().forEach(disk -> locations.put(disk.disk(), disk));
    List<Stripe> stripes = new ArrayList<>();
    var local = new ArrayList<Extent>();
    var bytesByTier = new HashMap<String, Long>();
    for (var extent : content.extents()) {
      switch (extent.location()) {
        case Extent.OwnStripe _, Extent.InPack _ -> local.add(extent);
        case Extent.Remote remote ->
            bytesByTier.merge(remote.tier(), (long) extent.length(), Long::sum);
      }
    }
    // The members of a pack have the same shards, so their labels are read only once.
    var shardsByStripe = new HashMap<Extent, List<Shard>>();
    for (var extent : local) {
      var group = groups.get(extent.group().value());
      if (group == null) {
        throw new IOException(extent.group() + ": not found in the cluster map");
      }
      var whole = extent.wholeStripe();
      if (!shardsByStripe.containsKey(whole)) {
        shardsByStripe.put(whole, shards(extent, group, locations));
      }
      stripes.add(stripe(extent, group, shardsByStripe.get(whole)));
    }
    var info = found.info();
    return new ObjectView(
        bucket.name().value(),
        info.key().value(),
        info.version().text(),
        info.length(),
        info.storageClass(),
        hasLocalDisks,
        info.restore().map(Restore::ready),
        info.restore().map(Restore::expires),
        next.of(bucket, info.key(), info.version()),
        content.length() - Extent.length(content.extents()),
        bytesByTier,
        local.size(),
        ObjectView.LostWith.of(stripes),
        stripes,
        remainingDrives(stripes, map.get().domains().with(List.copyOf(locations.values()))),
        Optional.of(content.length()).filter(examined -> examined < info.length()));
  }

  private static Optional<Integer> remainingDrives(List<Stripe> stripes, FailureDomains tree) {
    return stripes.stream()
        .filter(_ -> tree.hasSharedDrives())
        .map(stripe ->
            StripeSpread.of(
                stripe.shards().stream()
                    .filter(shard -> shard.state() == ObjectView.State.STORED)
                    .map(shard -> tree.drive(DiskId.parse(shard.disk())))
                    .toList(),
                stripe.remainingRedundancy()))
        .map(StripeSpread::survivedDrives)
        .min(Comparator.naturalOrder());
  }

  private List<Shard> shards(
      Extent extent, PlacementGroup group, Map<DiskId, DiskLocation> locations) throws IOException {
    List<Shard> shards = new ArrayList<>();
    int stored = extent.storedDataShardCount();
    for (int shard = 0; shard < group.scheme().n(); shard++) {
      var disk = group.disks().get(shard);
      var key = new ShardKey(group.id(), extent.stripe(), shard);
      var state = shard >= stored && shard < group.scheme().k() ? State.IMPLICIT : state(disk, key);
      // While a shard is migrated or on a handoff disk, it is on another disk than the assigned
      // one.
      for (var other : group.disksOf(shard).subList(1, group.disksOf(shard).size())) {
        boolean isAbsent = state == State.MISSING || state == State.OFFLINE;
        if (isAbsent && state(other, key) == State.STORED) {
          disk = other;
          state = State.STORED;
        }
      }
      var location = locations.get(disk);
      if (location == null) {
        throw new IOException("disk " + disk + ": not found in the cluster map");
      }
      shards.add(
          new Shard(
              shard,
              disk.toString(),
              location.node(),
              location.az(),
              state,
              Optional.of(location.drive().folder()).filter(it -> !it.isEmpty())));
    }
    return shards;
  }

  private static Stripe stripe(Extent extent, PlacementGroup group, List<Shard> shards) {
    int readable =
        (int)
            shards.stream()
                .filter(shard -> shard.state() == State.STORED || shard.state() == State.IMPLICIT)
                .count();
    return new Stripe(
        extent.stripe().toString(),
        group.id().toString(),
        group.scheme().toString(),
        extent.length(),
        extent.compressedLength(),
        extent.shardBytes(),
        readable - group.scheme().k(),
        shards);
  }

  private State state(DiskId id, ShardKey key) {
    var disk = disks.apply(id);
    if (disk.isEmpty()) {
      return State.OFFLINE;
    }
    try {
      disk.get().label(key);
      return State.STORED;
    } catch (ShardMissingException _) {
      return State.MISSING;
    } catch (ShardDamagedException _) {
      return State.DAMAGED;
    } catch (IOException offline) {
      return State.OFFLINE;
    }
  }
}
