package ninebark.storagenode.task;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.Packs;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StripeCopy;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.background.ParallelKeys;
import ninebark.storagenode.stripe.PackNodes;
import ninebark.storagenode.stripe.PackOrder;

/**
 * Spreads the writing of packs evenly over the storage nodes that are online. Each node gets at
 * most {@link Packs#PACKS_PER_WRITER} orders at a time, whichever workers they come from, so a slow
 * node gets fewer.
 *
 * <p>Threads: safe for any number.
 */
public final class NodePacks implements PackNodes {
  /** A node that fails at once would otherwise be the least busy, and get every order. */
  private static final Duration AVOIDED_TIME = Duration.ofSeconds(30);

  private final DiskTasks tasks;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Condition released = lock.newCondition();

  /** By the name of the node. Guarded by the lock, as are the fields of the values. */
  private final Map<String, Use> uses = new HashMap<>();

  private long orderCount;

  private static final class Use {
    int runningCount;
    long lastOrder;
    Deadline avoided = Deadline.after(Duration.ZERO);
  }

  public NodePacks(
      DiskTasks tasks, Supplier<ClusterMap> map, Function<DiskId, Optional<ShardDisk>> disks) {
    this.tasks = tasks;
    this.map = map;
    this.disks = disks;
  }

  @Override
  public int count() {
    return tasks.runOnNodes() ? online().size() : 0;
  }

  /** Returns the nodes that are online, each with a disk by which tasks reach it. */
  private Map<String, DiskId> online() {
    var nodes = new LinkedHashMap<String, DiskId>();
    for (var place : map.get().disks()) {
      if (!nodes.containsKey(place.node()) && disks.apply(place.disk()).isPresent()) {
        nodes.put(place.node(), place.disk());
      }
    }
    return nodes;
  }

  @Override
  public Reservation reserve() throws IOException {
    lock.lock();
    try {
      while (true) {
        var nodes = online();
        var node = leastBusy(nodes.keySet());
        var use = uses.get(node);
        if (use.runningCount < Packs.PACKS_PER_WRITER) {
          use.runningCount++;
          use.lastOrder = ++orderCount;
          return new Turn(node, nodes.get(node), use);
        }
        released.await();
      }
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while waiting for a storage node");
    } finally {
      lock.unlock();
    }
  }

  private String leastBusy(Set<String> nodes) throws UnwritableException {
    nodes.forEach(node -> uses.computeIfAbsent(node, _ -> new Use()));
    return nodes.stream()
        .min(
            Comparator.comparing(
                uses::get,
                Comparator.<Use, Boolean>comparing(use -> !use.avoided.left().isZero())
                    .thenComparingInt(use -> use.runningCount)
                    .thenComparingLong(use -> use.lastOrder)))
        .orElseThrow(() -> new UnwritableException("no storage node is online"));
  }

  @Override
  public Set<Extent> verify(StripeCopy pack) throws IOException {
    return new CopyCheck(tasks, map, disks).verify(pack);
  }

  /** Lets the disks of a new pack take its shards from another node. */
  private void announce(PackOrder order) throws IOException {
    try (var requests = new ParallelKeys(order.holders().size())) {
      for (int shard = 0; shard < order.holders().size(); shard++) {
        var holder = order.holders().get(shard);
        var task = new DiskTask.ExpectShard(order.key(shard));
        requests.start(() -> {
          var _ = tasks.run(holder, task);
        });
      }
      requests.finish();
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while announcing a pack");
    }
  }

  private final class Turn implements Reservation {
    private final String node;
    private final DiskId disk;
    private final Use use;
    private boolean hasFailed;

    Turn(String node, DiskId disk, Use use) {
      this.node = node;
      this.disk = disk;
      this.use = use;
    }

    @Override
    public PackOrder.Outcome write(PackOrder order) throws IOException {
      announce(order);
      return tasks.run(disk, new DiskTask.WritePack(order)).outcome();
    }

    @Override
    public void fail() {
      hasFailed = true;
    }

    @Override
    public String node() {
      return node;
    }

    @Override
    public void close() {
      lock.lock();
      try {
        use.runningCount--;
        if (hasFailed) {
          use.avoided = Deadline.after(AVOIDED_TIME);
        }
        released.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
