package ninebark.metadata.raft.client;

import java.io.IOException;
import java.nio.file.FileStore;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import ninebark.metadata.Command;
import ninebark.metadata.IndexFullException;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Reserve;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses commands that make the index grow while its devices have too little free space. So the
 * replicas can still start, read and delete. The disks keep their own, larger minimum against
 * shards.
 *
 * <p>Of three or more replicas, one may be full while all others have room, because each partition
 * then has a majority without it. That replica {@linkplain GroupHealth#dropsBehind drops behind}.
 *
 * <p>Threads: safe; one of its own polls the other replicas.
 */
public final class FreeSpaceGuard implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FreeSpaceGuard.class);

  /** Highest rate at which a device fills up. A replica with much free space is polled rarely. */
  private static final long FILL_BYTES_PER_SECOND = 200L << 20;

  private static final Duration MIN_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_INTERVAL = Duration.ofSeconds(20);

  /** With at least this free space, no device fills up within {@link #REMEMBERED_NANOS}. */
  private static final long AMPLE_BYTES = 1L << 30;

  private static final long REMEMBERED_NANOS = Duration.ofMillis(100).toNanos();

  /** Below this free space the replica here shrinks its files, before the minimum is reached. */
  private static final long SHRINK_BELOW_BYTES = 32L << 20;

  /** Pause after shrinking, as a multiple of the time that shrinking took. */
  private static final int PAUSE_FACTOR = 5;

  private static final Duration MIN_PAUSE = Duration.ofSeconds(5);

  /** Shrinks the files of the local replica. */
  public interface Shrinker {
    /**
     * @param spareBytes how much additional space it may use meanwhile
     */
    void run(long spareBytes) throws IOException;
  }

  /** The regular garbage collection of the local replica's files. */
  public interface Collector {
    /** Returns true if it should be called again soon. */
    boolean run(long spareBytes) throws IOException;
  }

  private final Optional<FileStore> device;
  private final Reserve reserve;
  private final Optional<IndexVoters> voters;
  private final Shrinker shrinker;
  private final Collector collector;
  private final BackgroundLoop loop;

  /** True if the index can do without one replica, so that only the poll of all decides. */
  private volatile boolean isRedundant;

  /** Reason why the replicas take no more data; empty if enough of them have space. */
  private volatile Optional<String> fullReplica = Optional.empty();

  /** The time until which the last reading of {@link #AMPLE_BYTES} or more is valid. */
  private volatile long ampleUntil = System.nanoTime();

  /**
   * @param folder the replica in this process, if there is one
   * @param voters all replicas, if there are several
   */
  public FreeSpaceGuard(
      Optional<IndexFolder> folder,
      Optional<IndexVoters> voters,
      Shrinker shrinker,
      Collector collector)
      throws IOException {
    this.shrinker = shrinker;
    this.collector = collector;
    this.device =
        folder.isPresent() ? Optional.of(Folders.fileSystem(folder.get().log())) : Optional.empty();
    reserve = folder.map(IndexFolder::reserve).orElse(Reserve.NONE);
    this.voters = voters;
    isRedundant = voters.isPresent();
    loop =
        new BackgroundLoop(
            "free space of the index's replicas", Cost.CONSTANT, MAX_INTERVAL, this::run);
  }

  public void start(Activity activity) {
    loop.start(activity);
  }

  /**
   * Returns the bytes that may still be written here before the minimum free space is reached;
   * negative below it, and during any shortage.
   */
  public long freeBytes() {
    return reserve.shortage().isPresent() ? -IndexFolder.MIN_FREE_BYTES : deviceFreeBytes();
  }

  private long deviceFreeBytes() {
    if (device.isEmpty()) {
      return Long.MAX_VALUE;
    }
    try {
      return device.get().getUsableSpace() - IndexFolder.MIN_FREE_BYTES;
    } catch (IOException failure) {
      // Writing to a failed device reports the failure.
      LOG.debug("free space of the index's device is unknown", failure);
      return Long.MAX_VALUE;
    }
  }

  /** Returns true if the device here is full. Small uploads would spend 2 % of their time on it. */
  private boolean isFull() {
    long now = System.nanoTime();
    if (now - ampleUntil < 0) {
      return false;
    }
    long free = freeBytes();
    if (free >= AMPLE_BYTES) {
      ampleUntil = now + REMEMBERED_NANOS;
    }
    return free <= 0;
  }

  /** Returns the reason why the index takes no more data; empty while it does. */
  public Optional<String> fullReason() {
    return !isRedundant && isFull()
        ? Optional.of(
            reserve
                .shortage()
                .map(shortage -> "the index cannot grow, because " + shortage.description())
                .orElse(
                    "the index's device has reached its minimum free space of "
                        + (IndexFolder.MIN_FREE_BYTES >> 20)
                        + " MiB"))
        : fullReplica;
  }

  /**
   * Returns if there is space for what the command adds.
   *
   * @throws IndexFullException if there is not
   */
  public static void require(Command<?> command, Supplier<Optional<String>> fullReason)
      throws IndexFullException {
    if (command.has(Command.Trait.GROWS_INDEX)) {
      var reason = fullReason.get();
      if (reason.isPresent()) {
        throw new IndexFullException(reason.get());
      }
    }
  }

  private Duration run() throws IOException {
    reserve.maintain();
    long free = deviceFreeBytes();
    if (free < SHRINK_BELOW_BYTES) {
      long start = System.nanoTime();
      var _ =
          inRocksDb(() -> {
            shrinker.run(Math.max(0, free + IndexFolder.MIN_FREE_BYTES) / 2);
            return true;
          });
      var pause = Duration.ofNanos(System.nanoTime() - start).multipliedBy(PAUSE_FACTOR);
      queryReplicas();
      return loop.dueIn(pause.compareTo(MIN_PAUSE) > 0 ? pause : MIN_PAUSE);
    }
    boolean isCollecting = freeBytes() > 0 && inRocksDb(() -> collector.run(free / 2));
    long least = Math.min(freeBytes(), queryReplicas());
    if (isCollecting || least <= 0) {
      return loop.dueIn(MIN_INTERVAL);
    }
    var untilFull = Duration.ofSeconds(Math.max(0, least) / FILL_BYTES_PER_SECOND);
    return untilFull.compareTo(MAX_INTERVAL) > 0
        ? MAX_INTERVAL
        : untilFull.compareTo(MIN_INTERVAL) < 0 ? MIN_INTERVAL : untilFull;
  }

  /** Runs on a platform thread, because RocksDB pins a virtual thread to its carrier. */
  private static boolean inRocksDb(Callable<Boolean> work) throws IOException {
    var task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().name("index-shrinking").start(task);
    try {
      return task.get();
    } catch (InterruptedException closing) {
      throw Interruptibly.failure("interrupted while shrinking the index");
    } catch (ExecutionException failure) {
      throw new IOException("cannot shrink the index", failure.getCause());
    }
  }

  /**
   * Queries the free space of all replicas.
   *
   * @return the lowest
   */
  private long queryReplicas() throws IOException {
    if (voters.isEmpty()) {
      return Long.MAX_VALUE;
    }
    var all = voters.get().list();
    var addresses = all.stream().map(IndexVoters.Voter::address).toList();
    var free = voters.get().client().queryEach(addresses, new Query.ReadReplicaFreeSpace());
    isRedundant = canSpareOne(all.size());
    var found =
        all.stream()
            .filter(voter -> free.containsKey(voter.address()) && free.get(voter.address()) <= 0)
            .findFirst()
            .filter(_ -> !hasRoom(all.size(), free.values()))
            .map(voter ->
                "the device of the index replica %s has reached its minimum free space of %s MiB"
                    .formatted(voter.id(), IndexFolder.MIN_FREE_BYTES >> 20));
    if (found.isPresent() && fullReplica.isEmpty()) {
      LOG.warn("{}: the index takes no more data until space is freed", found.get());
    }
    fullReplica = found;
    return free.values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
  }

  private static boolean canSpareOne(int replicaCount) {
    return replicaCount >= 3;
  }

  /**
   * Returns true if each partition certainly has a majority with room.
   *
   * @param freeBytes of the replicas that have responded
   */
  public static boolean hasRoom(int replicaCount, Collection<Long> freeBytes) {
    return freeBytes.stream().filter(bytes -> bytes > 0).count()
        >= replicaCount - (canSpareOne(replicaCount) ? 1 : 0);
  }

  @Override
  public void close() {
    loop.close();
  }
}
