package ninebark.storagenode.stripe;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DamageListener;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.failure.Failures;

/**
 * Carries out {@link PackOrder}s on a storage node. It runs the same {@link PackStore} as a single
 * server does, in a stripe store that has no key and knows only the groups of the order.
 *
 * <p>Threads: safe for any number; orders wait for the memory of a pack.
 */
public final class PackOrderRunner {
  /** The scrub finds the rest. */
  private static final int MAX_DAMAGE_REPORTS = 200;

  /** A pack and the buffers of its reads take about 80 MiB beside the heap. */
  private static final long HEAP_BYTES_PER_PACK = 256L << 20;

  private final Semaphore turns =
      new Semaphore(
          Math.clamp(
              Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_PACK, 1, Packs.PACKS_PER_WRITER),
          true);

  /**
   * @param disks returns a disk of this node or of a peer; empty if it is offline
   */
  public PackOrder.Outcome write(PackOrder order, Function<DiskId, Optional<ShardDisk>> disks)
      throws InterruptedIOException, InterruptedException {

    var map = new ClusterMap(new UUID(0, 0), 0, List.of(), order.groups());

    var damage = new ArrayBlockingQueue<PackOrder.Damage>(MAX_DAMAGE_REPORTS);
    DamageListener listener =
        (extent, shard, disk, finding) -> {
          var _ = damage.offer(new PackOrder.Damage(extent, shard, disk, finding));
        };
    PackOrder.Result result;
    turns.acquire();
    try (var store =
        new StripeStore(
            StripeConfig.forPackOrder(order.stripeBytes()),
            DataCipher.withoutKey(),
            () -> map,
            disks,
            InstantSource.fixed(order.pack().created()),
            ThreadLocalRandom::current,
            listener,
            new ClientTraffic(),
            StripeStore.ClientServices.NONE,
            new SimpleMeterRegistry())) {
      store.dedicateTo(order.pack());
      result = write(order, store.packs());
    } finally {
      turns.release();
    }
    // A pack that lacks shards is erased, and needs no repair.
    return new PackOrder.Outcome(
        result,
        damage.stream().filter(each -> !each.extent().stripe().equals(order.pack())).toList());
  }

  private static PackOrder.Result write(PackOrder order, Packs packs)
      throws InterruptedIOException {
    try {
      var moved = packs.write(order.blobs(), order.target(), Packs.Throttle.NONE);
      if (moved.isEmpty()) {
        return new PackOrder.Result.Empty();
      }
      return new PackOrder.Result.Written(
          moved.values().iterator().next().wholeStripe().storedLength(),
          IntStream.range(0, order.blobs().size())
              .filter(at -> !moved.containsKey(order.blobs().get(at)))
              .boxed()
              .toList());
    } catch (InterruptedIOException stopped) {
      throw stopped;
    } catch (DiskFullException full) {
      return new PackOrder.Result.Full(Failures.describe(full));
    } catch (IOException failure) {
      return new PackOrder.Result.Failed(Failures.describe(failure));
    }
  }
}
