package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.pack.GroupEvacuation;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.placement.Relocation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The placement groups that no storage class uses any more, because machines have joined or left.
 * Their objects may not survive the loss of a machine. So every gateway counts them for its status,
 * and the background leader re-encodes them at once and not only after a day.
 *
 * <p>The empty groups then leave the cluster map. Otherwise a wide code, such as that of the
 * sixteen folders on which a server begins, would keep small machines from replacing that server.
 *
 * <p>A single server does this only for codes that hold up a drain, or that are weaker than those
 * of its uploads. If it began on one folder and has got drives, it first empties the groups of the
 * {@linkplain DiskLocation#RETIRING retiring} disks in that folder, which then leave the map
 * together with their groups.
 *
 * <p>Threads: one of its own re-encodes, and another measures and opens groups; any may read the
 * result.
 */
public final class EarlierCodes implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(EarlierCodes.class);
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  /** More uncommitted shards of one group on one disk are left to the consistency check. */
  private static final int MAX_ORPHANS = 1000;

  private final Index index;
  private final CurrentClusterMap current;
  private final Disks disks;
  private final StorageClasses classes;
  private final BooleanSupplier mayWork;
  private final GroupEvacuation evacuation;
  private final Supplier<Instant> abandonedBefore;
  private final BackgroundLoop loop;

  /**
   * The schemes that the map had when this process started, or that it has used since. Any other
   * belongs to a machine with a newer configuration, and must be left alone.
   */
  private final Set<Scheme> knownSchemes = ConcurrentHashMap.newKeySet();

  /** The used groups when this process last opened all groups. See {@link #keepUsedGroupsOpen}. */
  private Set<GroupId> opened = Set.of();

  private volatile Measured measured = new Measured(Set.of(), 0);

  /**
   * @param empty the unused groups in which the ledger had no stripe
   * @param bytes the data in the other unused groups
   */
  private record Measured(Set<GroupId> empty, long bytes) {}

  /**
   * @param abandonedBefore returns the time before which uncommitted stripes are not waited for
   */
  public EarlierCodes(
      Index index,
      CurrentClusterMap current,
      Disks disks,
      StorageClasses classes,
      GroupEvacuation evacuation,
      Supplier<Instant> abandonedBefore,
      BooleanSupplier isBackgroundLeader) {
    this.abandonedBefore = abandonedBefore;
    this.index = index;
    this.current = current;
    this.disks = disks;
    this.classes = classes;
    this.evacuation = evacuation;
    mayWork = new RestoreHold(index).unlessHeld(RestoreHold.Scope.DISKS, isBackgroundLeader);
    current.get().groups().forEach(group -> knownSchemes.add(group.scheme()));
    if (current.get().domains().isSingleServer()) {
      // Its start has opened them.
      opened = usedGroups(current.get());
    }
    loop = new BackgroundLoop("leaving earlier codes", Cost.PER_PASS, INTERVAL, this::run);
  }

  public void start() {
    loop.start(index.activity());
  }

  private List<PlacementGroup> unusedGroups() {
    // The map is read first, so that groups of codes that are just being chosen are not in it.
    var map = current.get();
    if (!map.retiringDisks().isEmpty()) {
      return map.groups().stream().filter(group -> map.isRetiring(group.id())).toList();
    }
    var used = usedGroups(map);
    var unused = map.activeGroups().stream().filter(group -> !used.contains(group.id())).toList();
    if (!map.domains().isSingleServer()) {
      return unused;
    }
    var inTheWay =
        unused.stream()
            .filter(group ->
                !Collections.disjoint(map.draining(), group.disks())
                    || map.isWeakerThanUploads(group.scheme(), classes.uploadSchemes()))
            .map(PlacementGroup::scheme)
            .collect(Collectors.toSet());
    return unused.stream().filter(group -> inTheWay.contains(group.scheme())).toList();
  }

  private Set<GroupId> usedGroups(ClusterMap map) {
    var kinds = new HashSet<StripeKind>();
    for (var one : classes.configured().values()) {
      if (one instanceof StorageClasses.StorageClass.Available(var upload, var longTerm, _)) {
        kinds.addAll(List.of(upload, longTerm));
      }
    }
    var used = new HashSet<GroupId>();
    for (var kind : kinds) {
      knownSchemes.add(kind.scheme());
      map.groups(kind).forEach(group -> used.add(group.id()));
    }
    return used;
  }

  /**
   * Opens the groups again if this process has become the leader, or the codes have changed. The
   * removal of some groups may have been interrupted, and their code may now be chosen again.
   */
  void keepUsedGroupsOpen(boolean isLeader) throws IOException {
    var used = isLeader ? usedGroups(current.get()) : Set.<GroupId>of();
    if (isLeader && !used.equals(opened)) {
      current.reopenGroups();
    }
    opened = used;
  }

  /** Returns the unused groups that hold objects, or that were not measured yet. */
  private List<PlacementGroup> withObjects() {
    var empty = measured.empty;
    return unusedGroups().stream().filter(group -> !empty.contains(group.id())).toList();
  }

  /** Returns the earlier codes that may hold objects. */
  public List<StripeKind> kinds() {
    return withObjects().stream().map(group -> StripeKind.of(group.scheme())).distinct().toList();
  }

  /** Returns the data in earlier codes, as last measured. */
  long bytes() {
    return measured.bytes;
  }

  /** Returns the unused groups that hold no object. */
  Set<GroupId> emptyGroups() {
    var empty = ids(unusedGroups());
    empty.retainAll(measured.empty);
    return empty;
  }

  /** Reads the totals of the ledger. */
  void measure() throws IOException {
    var unused = ids(unusedGroups());
    var empty = new HashSet<GroupId>();
    long bytes = 0;
    if (!unused.isEmpty()) {
      empty.addAll(unused);
      for (var total : index.query(new Query.ReadLedgerTotals()).groups()) {
        if (unused.contains(total.group()) && total.stripeCount() > 0) {
          empty.remove(total.group());
          bytes += total.shardBytes() * total.dataShardCount();
        }
      }
    }
    measured = new Measured(Set.copyOf(empty), bytes);
  }

  private Duration run() throws IOException {
    if (current.get().domains().isSingleServer()) {
      keepUsedGroupsOpen(true);
    }
    if (unusedGroups().isEmpty() || !mayWork.getAsBoolean()) {
      return INTERVAL;
    }
    loop.wake();
    measure();
    var left = ids(withObjects().stream().filter(this::isKnown).toList());
    if (!left.isEmpty() && evacuation.mayWalk()) {
      var _ = evacuation.walk(left);
    }
    var map = current.refresh();
    if (!left.isEmpty() || !map.retiringDisks().isEmpty()) {
      loop.wake();
    }
    if (map.retiringDisks().isEmpty()) {
      removeEmptyCode(map);
    } else {
      removeRetiringDisks(map);
    }
    return INTERVAL;
  }

  /**
   * Disks retire before the first writer of their server starts. So no upload to their groups can
   * be running, and the groups need not be closed.
   */
  private void removeRetiringDisks(ClusterMap map) throws IOException {
    if (withObjects().isEmpty()
        && !mayBeNeeded(map, unusedGroups(), Instant.MAX)
        && current.change(Relocation::removeRetiring) instanceof Relocation.Result.Planned) {
      LOG.info("all objects are on the drives; the disks in the data folder have left the store");
    }
  }

  private void removeEmptyCode(ClusterMap map) throws IOException {
    var limit = abandonedBefore.get();
    var empty = emptyGroups();
    var byScheme = map.groups().stream().collect(Collectors.groupingBy(PlacementGroup::scheme));
    for (var groups : byScheme.values()) {
      // The group with the highest number stays, because a new group would get its number.
      // Groups with recent shards are not closed, so that a running upload can still be committed.
      if (isKnown(groups.getFirst())
          && empty.containsAll(ids(groups))
          && !ids(groups).contains(new GroupId(map.nextGroupNumber() - 1))
          && !mayBeNeeded(map, groups, limit)) {
        if (current.removeGroups(
            map, ids(groups), () -> !mayBeNeeded(map, groups, limit) && mayWork.getAsBoolean())) {
          LOG.info("nothing is stored with {} any more", groups.getFirst().scheme());
          eraseOrphans(groups);
        } else if (map.domains().isSingleServer()) {
          // No other thread would open them if the drain were cancelled during the next walk.
          current.reopenGroups();
        }
        break;
      }
    }
  }

  private boolean isKnown(PlacementGroup group) {
    return knownSchemes.contains(group.scheme());
  }

  /**
   * Returns false if the disks have only orphans in these groups. The ledger alone would overlook
   * deleted data that a snapshot of the index still needs, and slow uploads that are not committed
   * yet. Orphans do not count, because a single interrupted upload would otherwise delay a drain by
   * a day.
   *
   * @param limit the time after which an uncommitted stripe may belong to a running upload
   */
  private boolean mayBeNeeded(ClusterMap map, List<PlacementGroup> groups, Instant limit)
      throws IOException {
    for (var group : groups) {
      for (var id : group.allDisks()) {
        var disk = disks.disk(id);
        if (disk.isEmpty()) {
          if (!map.failed().contains(id)) {
            return true;
          }
          continue;
        }
        var stripes = shards(disk.get(), group).stream().map(ShardKey::stripe).toList();
        if (stripes.stream().anyMatch(stripe -> stripe.created().isAfter(limit))) {
          // Only the time ends this wait, and no change announces that.
          loop.wake();
          return true;
        }
        if (stripes.size() == MAX_ORPHANS
            || !Query.FindKnownStripes.inPages(index, stripes).isEmpty()) {
          return true;
        }
      }
    }
    return false;
  }

  /** Only the removal of their group makes it certain that these stripes are never committed. */
  private void eraseOrphans(List<PlacementGroup> removed) throws IOException {
    for (var group : removed) {
      for (var disk : group.allDisks().stream().flatMap(id -> disks.disk(id).stream()).toList()) {
        var orphans = shards(disk, group);
        if (!orphans.isEmpty()) {
          disk.erase(orphans);
        }
      }
    }
  }

  private static List<ShardKey> shards(ShardDisk disk, PlacementGroup group) throws IOException {
    var first = Optional.of(new ShardKey(group.id(), new StripeId(0, 0), 0));
    Predicate<StoredShard> isOwn = found -> found.key().group().equals(group.id());
    return disk.list(first, 1).stream().noneMatch(isOwn)
        ? List.of()
        : disk.list(first, MAX_ORPHANS).stream().filter(isOwn).map(StoredShard::key).toList();
  }

  private static Set<GroupId> ids(List<PlacementGroup> groups) {
    return groups.stream().map(PlacementGroup::id).collect(Collectors.toCollection(HashSet::new));
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
