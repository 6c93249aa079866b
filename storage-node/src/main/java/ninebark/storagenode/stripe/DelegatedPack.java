package ninebark.storagenode.stripe;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StripeCopy;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.HandoffDisks;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's part in writing one pack on a storage node: it makes the {@link PackOrder}, has the
 * result verified, and derives the new extents. It reads the pack's table, but no byte of a blob
 * passes through this process.
 *
 * <p>The leader chooses the id and the disks of the pack, and believes nothing that the node
 * reports. So a faulty or compromised node can make an order fail, but it cannot make a wrong pack
 * replace its blobs, nor have other data erased.
 *
 * <p>If an order fails, the pack is erased and another node gets a new order. Shards that a node
 * writes after that are orphans, which the consistency check erases.
 *
 * <p>Threads: one.
 */
final class DelegatedPack {
  private static final Logger LOG = LoggerFactory.getLogger(DelegatedPack.class);

  private static final int MAX_ATTEMPTS = 3;

  private final StripeStore store;
  private final PackStore packs;
  private final PackNodes nodes;

  /** The blobs, without those that an earlier attempt could not confirm. */
  private final List<Extent> blobs;

  private final Set<GroupId> triedGroups = new HashSet<>();

  DelegatedPack(StripeStore store, PackStore packs, PackNodes nodes, List<Extent> blobs) {
    this.store = store;
    this.packs = packs;
    this.nodes = nodes;
    this.blobs = new ArrayList<>(blobs);
  }

  /**
   * @param writable returns the groups of the target that accept all shards now
   * @return as {@link Packs#write}
   */
  Map<Extent, Extent> write(Packs.Target target, Supplier<List<PlacementGroup>> writable)
      throws IOException {
    for (int attempt = 1; !blobs.isEmpty(); attempt++) {
      try (var node = nodes.reserve()) {
        // The order is made after the wait for a node, so that its groups and its time are current.
        return carryOut(order(chooseGroup(writable.get()), target.freesSpace()), node);
      } catch (InterruptedIOException stopped) {
        throw stopped;
      } catch (IOException failure) {
        if (attempt == MAX_ATTEMPTS) {
          throw failure instanceof DiskFullException
              ? failure
              : new UnwritableException(Failures.describe(failure), failure);
        }
      }
    }
    return Map.of();
  }

  private PlacementGroup chooseGroup(List<PlacementGroup> writable) throws UnwritableException {
    if (writable.isEmpty()) {
      throw new UnwritableException("a pack would lack shards, because disks are offline");
    }
    var untried = preferring(writable, group -> !triedGroups.contains(group.id()));
    var intact = preferring(untried, group -> group.isStable() && group.missing().isEmpty());
    var chosen = store.disks.choose(intact, store.random());
    triedGroups.add(chosen.id());
    return chosen;
  }

  private static List<PlacementGroup> preferring(
      List<PlacementGroup> groups, Predicate<PlacementGroup> isBetter) {
    var better = groups.stream().filter(isBetter).toList();
    return better.isEmpty() ? groups : better;
  }

  private PackOrder order(PlacementGroup target, boolean freesSpace) throws UnwritableException {
    // The node must come to the same choice, and it does not know which disks were slow lately.
    Predicate<DiskId> takesWrites =
        disk ->
            store.disks.hasState(disk, DiskState.UP)
                || (freesSpace && store.disks.hasState(disk, DiskState.FULL));
    var holders =
        IntStream.range(0, target.scheme().n())
            .mapToObj(shard ->
                HandoffDisks.writeTarget(target, shard, takesWrites)
                    .orElse(target.disks().get(shard)))
            .toList();
    if (!store.disks.isSafe(target, holders.stream().map(Optional::of).toList())) {
      throw new UnwritableException(
          "a pack would not survive the loss of a machine, because disks are offline");
    }
    var groups = new LinkedHashMap<GroupId, PlacementGroup>();
    groups.put(target.id(), target);
    for (var blob : blobs) {
      store.disks.find(blob.group()).ifPresent(group -> groups.putIfAbsent(group.id(), group));
    }
    return new PackOrder(
        blobs,
        store.newStripe(store.random().nextLong()),
        Packs.Target.of(List.of(target), freesSpace),
        holders,
        List.copyOf(groups.values()),
        groups.values().stream()
            .flatMap(group -> group.allDisks().stream())
            .filter(disk -> store.disks.disk(disk).isEmpty())
            .collect(Collectors.toCollection(LinkedHashSet::new)),
        store.config.stripeBytes());
  }

  private Map<Extent, Extent> carryOut(PackOrder order, PackNodes.Reservation node)
      throws IOException {
    try {
      var outcome = node.write(order);
      report(outcome.damage());
      return switch (outcome.result()) {
        case PackOrder.Result.Empty() -> Map.of();
        case PackOrder.Result.Full(var reason) -> throw new DiskFullException(reason);
        case PackOrder.Result.Failed(var reason) -> throw new UnwritableException(reason);
        case PackOrder.Result.Written written -> verified(order, written);
      };
    } catch (InterruptedIOException stopped) {
      throw stopped;
    } catch (IOException failure) {
      LOG.warn("a pack of {} is discarded: {}", node.node(), Failures.describe(failure));
      node.fail();
      erase(order);
      throw failure;
    }
  }

  /** Passes on the reports that concern shards of the blobs. Repair checks them itself. */
  private void report(List<PackOrder.Damage> damage) throws IOException {
    var stripes = blobs.stream().map(Extent::wholeStripe).collect(Collectors.toSet());
    for (var each : damage) {
      if (stripes.contains(each.extent().wholeStripe())
          && each.shard() >= 0
          && each.shard() < store.disks.group(each.extent().group()).scheme().n()) {
        store.listener.found(each.extent(), each.shard(), each.disk(), each.finding());
      }
    }
  }

  private Map<Extent, Extent> verified(PackOrder order, PackOrder.Result.Written written)
      throws IOException {
    var leftOut = new HashSet<>(written.leftOut());
    var copied =
        IntStream.range(0, blobs.size())
            .filter(at -> !leftOut.contains(at))
            .mapToObj(blobs::get)
            .toList();
    int blobBytes = copied.stream().mapToInt(Extent::storedLength).sum();
    var label = label(order, blobBytes, written.packBytes());
    var pack = label.extent();
    var moved = new LinkedHashMap<Extent, Extent>();
    int offset = 0;
    for (var blob : copied) {
      moved.put(blob, blob.packedInto(pack, offset, blobBytes));
      offset += blob.storedLength();
    }

    var table = packs.table(pack, blobBytes);
    var entries = PackTableFormat.decode(table, pack.stripe());
    if (entries.size() != copied.size()
        || !IntStream.range(0, copied.size())
            .allMatch(at -> entries.get(at).describes(copied.get(at)))) {
      throw new IOException("pack " + pack.stripe() + ": its table does not list its blobs");
    }
    var unconfirmed =
        nodes.verify(new StripeCopy(label, order.holders(), copied, ByteBuffer.wrap(table)));
    if (!unconfirmed.isEmpty()) {
      blobs.removeAll(unconfirmed);
      throw new IOException(
          "the stripes %s are not packed, because their shards contradict each other or are gone"
              .formatted(unconfirmed.stream().map(Extent::stripe).distinct().limit(10).toList()));
    }
    requireSameDisks(order);
    return moved;
  }

  /** Returns the label that the first shard of the pack must have. */
  private ShardLabel label(PackOrder order, int blobBytes, int packBytes) throws IOException {
    if (blobBytes == 0
        || packBytes <= blobBytes
        || packBytes > blobBytes + PackStore.mostTableBytes(blobs)
        || EncryptedLength.of(EncryptedLength.plain(packBytes)) != packBytes) {
      throw new IOException(
          "pack %s: found the impossible length %d for blobs of %d bytes"
              .formatted(order.pack(), packBytes, blobBytes));
    }
    var scheme = order.groups().getFirst().scheme();
    int shardBytes = StripeShape.of(scheme, packBytes).shardBytes();
    return new ShardLabel(
        order.key(0), scheme, packBytes, shardBytes, StripeOwner.ofPack(blobBytes));
  }

  /**
   * Refuses a pack if a position of its group has left a disk since the order was made. The node
   * did not know that, and may have written a shard where the cluster map no longer looks for it.
   */
  private void requireSameDisks(PackOrder order) throws IOException {
    var then = order.groups().getFirst();
    var positions = IntStream.range(0, then.disks().size()).boxed().toList();
    var written =
        positions.stream().collect(Collectors.toMap(shard -> shard, order.holders()::get));
    boolean isMisplaced = !store.disks.misplaced(then, written).isEmpty();
    var now = store.disks.group(then.id());
    if (isMisplaced
        || !positions.stream().allMatch(shard -> now.disksOf(shard).equals(then.disksOf(shard)))) {
      throw new UnwritableException(now.id() + " got other disks while a pack was written");
    }
  }

  private void erase(PackOrder order) {
    var byDisk = new HashMap<DiskId, Set<ShardKey>>();
    for (int shard = 0; shard < order.holders().size(); shard++) {
      byDisk
          .computeIfAbsent(order.holders().get(shard), _ -> new HashSet<>())
          .add(order.key(shard));
    }
    store.eraseShards(byDisk);
  }
}
