package ninebark.metadata.mirror;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.shard.RocksMemory;

/**
 * The {@link IndexMirrors} of a replica in a Raft group that has too few replicas of its own. So
 * the index does not lose its three copies between a single server and three machines.
 *
 * <p>An entry reaches these mirrors only when it is committed, because a leader may replace any
 * other entry. The leader acknowledges an entry after it has applied it, so its mirrors have all
 * acknowledged entries. Those of a follower may lack the last entries.
 *
 * <p>Threads: Ratis adds entries, one at a time; one of its own maintains the mirrors.
 */
public final class MemberMirrors implements Worker.Owner, AutoCloseable {
  private final Path home;
  private final Supplier<List<DiskLocation>> disks;
  private final Demand demand;
  private final BooleanSupplier isOnlyReplica;
  private final IndexMirrors.BeforeKeeping beforeKeeping;
  private final RocksMemory memory;
  private final Duration timeout;
  private final BackgroundLoop loop;
  private volatile Optional<Followed> followed = Optional.empty();

  private volatile boolean isWanted;

  /** Decides whether the replica should have mirrors now. */
  public interface Demand {
    boolean needsMirrors() throws IOException;
  }

  private record Followed(IndexMirrors mirrors, MirroredRows rows) {}

  /**
   * @param home the folder of the replica
   * @param disks returns the disks of this machine that accept writes
   * @param isOnlyReplica true while no other machine keeps the history in order, so that a change
   *     of the mirrors needs a quorum of the drives
   * @param timeout a mirror whose device does not respond for this long is dropped
   */
  public MemberMirrors(
      Path home,
      Supplier<List<DiskLocation>> disks,
      Demand demand,
      BooleanSupplier isOnlyReplica,
      IndexMirrors.BeforeKeeping beforeKeeping,
      RocksMemory memory,
      Duration timeout) {
    this.home = home;
    this.disks = disks;
    this.demand = demand;
    this.isOnlyReplica = isOnlyReplica;
    this.beforeKeeping = beforeKeeping;
    this.memory = memory;
    this.timeout = timeout;
    loop =
        new BackgroundLoop("index mirrors", Cost.PER_CHANGE, IndexMirrors.POLL_INTERVAL, this::run);
  }

  public void start(Activity activity) {
    loop.start(activity);
  }

  /**
   * Continues the mirrors for rows that were just opened, or replaced by a snapshot. Mirrors that
   * do not fit these rows are created again, so the caller must know that they are not the only
   * copy of any entry; see {@link IndexMirrors#mayBeAheadOf}.
   *
   * @param lastOwn index of the last entry in the replica's log
   */
  public synchronized void begin(MirroredRows rows, long lastOwn) throws IOException {
    end();
    var mirrors = IndexMirrors.ofMember(home, disks.get(), memory);
    mirrors.beforeKeeping(beforeKeeping);
    followed = Optional.of(new Followed(mirrors, rows));
    mirrors.beginInGroup(disks, isOnlyReplica, rows.applied().index(), lastOwn, timeout);
  }

  /** Returns when every mirror has fsynced a committed entry. */
  public void require(long index, ByteBuffer content) throws IOException {

    var now = followed;
    if (now.isPresent()) {
      now.get().mirrors.require(index, content);
    }
  }

  private Duration run() throws IOException {
    isWanted = demand.needsMirrors();
    synchronized (this) {
      var now = followed.filter(one -> isWanted || !one.mirrors.isIdle());
      return now.isPresent()
          ? now.get().mirrors.maintain(now.get().rows, isWanted, loop)
          : IndexMirrors.POLL_INTERVAL;
    }
  }

  /** Returns the number of mirrors that the replica needs, and does not have yet. */
  public int missingCount() {
    return current().filter(_ -> isWanted).map(all -> all.state().missingCount()).orElse(0);
  }

  /** Returns the mirrors while the replica is open. */
  public Optional<IndexMirrors> current() {
    return followed.map(Followed::mirrors);
  }

  /** Ends writing, after the replica was closed. */
  public synchronized void end() {
    current().ifPresent(IndexMirrors::end);

    followed = Optional.empty();
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stops to maintain the mirrors. They still receive entries. */
  @Override
  public void close() {
    current().ifPresent(IndexMirrors::close);
    loop.close();
  }
}
