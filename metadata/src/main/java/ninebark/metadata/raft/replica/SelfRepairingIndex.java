package ninebark.metadata.raft.replica;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upgrade;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.revert.CommitFile;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.raft.revert.LogComparison;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An index replica that resyncs itself from the other replicas if its own files are damaged. Damage
 * is found at the start, by {@link #inspect}, or when an entry cannot be applied. The other
 * replicas keep working, and callers here wait for a moment.
 *
 * <p>A voter passes through these states in a circle:
 *
 * <ol>
 *   <li>{@code HEALTHY} ends when two inspections in a row find damage, or when the group has
 *       continued without entries that this replica has committed.
 *   <li>{@code DAMAGED} lasts until a majority is healthy without this replica. Then the resync is
 *       recorded in the folder, and the replica is opened again without its rows and log. These are
 *       deleted, unless they have entries that the others lack ({@link KeptReplicas}).
 *   <li>{@code EMPTIED} forces an election, because the leader still believes that this replica has
 *       its entries. A start that finds damage or a recorded resync begins here.
 *   <li>{@code RESYNCING} lasts until the replica has applied all that is committed. Then the
 *       record is removed, and the replica is opened again as a healthy voter.
 * </ol>
 *
 * <p>A damaged standalone replica does not start; its message contains the steps for the operator.
 * Threads: safe for any number. Invariant: files are deleted only while a majority of the group has
 * all committed entries without this replica.
 */
public final class SelfRepairingIndex
    implements PartitionedIndex.LocalReplica, IndexSnapshots.Source {
  private static final Logger LOG = LoggerFactory.getLogger(SelfRepairingIndex.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  /** Maximum number of entries that a healthy replica may lag behind; they are in transfer. */
  private static final long MAX_LAG_ENTRIES = 1000;

  private static final Duration MAX_SILENCE = Duration.ofSeconds(5);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(10);

  /** Time that a damaged replica waits for the others when it starts. */
  private static final Duration OTHERS_TIMEOUT = Duration.ofMinutes(1);

  private final Opening opening;
  private final Consumer<Throwable> panic;
  private final BackgroundLoop repairLoop;

  /** Read: the replica is in use. Write: it is closed and opened again. */
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  private volatile RaftIndex replica;
  private volatile State state;

  /** Limits the restarts of a replica that stops again after each of them. */
  private Deadline nextRestart = Deadline.after(Duration.ZERO);

  private volatile boolean isClosed;

  /** The states of the replica. Only {@link #run} leaves a state other than the first. */
  private enum State {
    HEALTHY,
    DAMAGED,
    /** Opened without its damaged files. */
    EMPTIED,
    /** An election was forced, so that the new leader sends this replica the whole log. */
    RESYNCING
  }

  private record Opening(Path path, ReplicaMode replicaMode, ReplicaOptions options) {
    RaftIndex open(boolean resync) throws IOException {
      return RaftIndex.open(path, replicaMode, resync, options);
    }

    /** Marks the replica for a resync, which keeps its files if the others lack its entries. */
    void beginResync() throws IOException {
      try (var voters = voters(replicaMode)) {
        if (LogComparison.isLost(CommitFile.read(path), voters, replicaMode.replicaId())) {
          new KeptReplicas(path).begin(replicaMode.groupId());
        }
      }
      ReplicaResync.begin(path);
      LOG.warn("index replica in {}: resyncing from the other replicas", path);
    }
  }

  private SelfRepairingIndex(Opening opening, Consumer<Throwable> panic) throws IOException {
    this.opening = opening;
    this.panic = panic;
    replica = openReplica(opening);
    state = ReplicaResync.isPending(opening.path) ? State.EMPTIED : State.HEALTHY;
    repairLoop =
        new BackgroundLoop(
            "resync of the index replica", Cost.PER_CHANGE, POLL_INTERVAL, this::run);
  }

  /**
   * Opens the replica as {@link RaftIndex#open} does. A damaged voter of a group is resynced.
   *
   * @throws DamagedIndexException if it is damaged and no other replicas have the lost data
   */
  public static SelfRepairingIndex open(
      Path path,
      ReplicaMode replicaMode,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic)
      throws IOException {
    return open(path, replicaMode, config, memory, clock, registry, panic, DrivePositions.none());
  }

  /** Opens the replica of a process that also has disks. */
  public static SelfRepairingIndex open(
      Path path,
      ReplicaMode replicaMode,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic,
      DrivePositions drives)
      throws IOException {
    return open(
        path,
        replicaMode,
        config,
        memory,
        clock,
        registry,
        panic,
        drives,
        Optional.empty(),
        Activity.constant());
  }

  /** Opens the replica of a server, whose workers learn of each change through the activity. */
  public static SelfRepairingIndex open(
      Path path,
      ReplicaMode replicaMode,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic,
      DrivePositions drives,
      Optional<MemberMirrors> mirrors,
      Activity activity)
      throws IOException {
    Consumer<Throwable> recordingPanic =
        failure -> {
          var cause = asBadSector(path, failure).<Throwable>map(damage -> damage).orElse(failure);
          recordDamage(path, replicaMode, cause);
          panic.accept(cause);
        };
    var opening =
        new Opening(
            path,
            replicaMode,
            new ReplicaOptions(config, memory, clock, registry, recordingPanic, drives)
                .with(mirrors, activity));
    var index = new SelfRepairingIndex(opening, panic);
    if (!(replicaMode instanceof ReplicaMode.Standalone)) {
      index.repairLoop.start(activity);
    }
    return index;
  }

  /**
   * Marks the replica for a resync, or for a restoration from its mirror, if damage ends the
   * process, because the same damage would end it again.
   */
  private static void recordDamage(Path path, ReplicaMode replicaMode, Throwable failure) {
    if (isDamage(failure)) {
      try {
        if (!(replicaMode instanceof ReplicaMode.Standalone(var mirrors))) {
          ReplicaResync.begin(path);
        } else if (mirrors.isPresent()) {
          mirrors.get().replaceReplica();
        }
      } catch (IOException e) {
        LOG.error("cannot mark the damaged replica for its repair", e);
      }
    }
  }

  /** Returns the damage if a bad sector of the replica explains a failure of its drive. */
  private static Optional<IOException> asBadSector(Path path, Throwable failure) {
    if (isDamage(failure) || IoError.of(failure) != IoError.DEVICE) {
      return Optional.empty();
    }
    try {
      return IndexFolder.findBadSector(path).map(what -> new DamagedIndexException(what, failure));
    } catch (IOException wholeDrive) {
      failure.addSuppressed(wholeDrive);
      return Optional.empty();
    }
  }

  /** Returns true if a failure shows that the files of a replica are damaged. */
  public static boolean isDamage(Throwable failure) {
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof DamagedIndexException) {
        return true;
      }
    }
    return false;
  }

  private static RaftIndex openReplica(Opening opening) throws IOException {
    var mode = opening.replicaMode;
    boolean isNew = mode instanceof ReplicaMode.JoiningVoter && !IndexFolder.hasLog(opening.path);
    if (isNew
        || (!(mode instanceof ReplicaMode.Standalone) && IndexFolder.hasLostVote(opening.path))) {
      var standing = awaitStanding(mode, isNew ? "has no files" : "cannot read its vote");
      try (var folder = IndexFolder.open(opening.path, mode.replicaId(), mode.groupId())) {
        ReplicaResync.join(folder, standing);
      }
    }
    if (!(opening.replicaMode instanceof ReplicaMode.Standalone)) {
      opening.options.drives().load(PinnedFolder.createDirectories(opening.path));
    }
    if (!ReplicaResync.isPending(opening.path)) {
      try {
        return opening.open(false);
      } catch (IOException refusal) {
        var failure = asBadSector(opening.path, refusal).orElse(refusal);
        var mirrors = opening.replicaMode.indexMirrors();
        if (isDamage(failure) && mirrors.filter(IndexMirrors::hasMirrors).isPresent()) {
          mirrors.get().restore(Failures.describe(failure));
          return opening.open(false);
        }
        if (!(failure instanceof DamagedIndexException damage)) {
          throw failure;
        }
        if (opening.replicaMode instanceof ReplicaMode.Standalone) {
          throw withAdvice(opening.path, damage);
        }
        LOG.error("this replica of the index is damaged", damage);
        awaitResync(opening, damage);
      }
    } else {
      awaitResync(opening, new DamagedIndexException("the replica was found damaged before"));
    }

    return opening.open(true);
  }

  private static IndexVoters.Standing awaitStanding(ReplicaMode mode, String reason)
      throws IOException {
    var deadline = Deadline.after(OTHERS_TIMEOUT);
    try (var voters = voters(mode)) {
      while (true) {
        try {
          return voters.standing(mode.replicaId());
        } catch (IOException failure) {
          if (deadline.left().isZero()) {
            throw new IOException(
                "index replica %s: %s, and joins only a running index. Start the other replicas first (%s)"
                    .formatted(mode.replicaId(), reason, Failures.describe(failure)),
                failure);
          }
        }
        pause();
      }
    }
  }

  private static DamagedIndexException withAdvice(Path path, DamagedIndexException damage) {
    return new DamagedIndexException(
        Failures.describe(damage)
            + ". This is the only replica: move "
            + path
            + " away, and restore a backup of the folder or run 'ninebark recover index', which"
            + " restores the index from its newest snapshot on the disks and from newer shards",
        damage);
  }

  /** Begins the resync as soon as the other replicas allow it. */
  private static void awaitResync(Opening opening, DamagedIndexException damage)
      throws IOException {
    long deadline = System.nanoTime() + OTHERS_TIMEOUT.toNanos();
    while (true) {
      try {
        requireHealthyMajority(opening.replicaMode);
        opening.beginResync();
        return;
      } catch (IOException failure) {
        if (System.nanoTime() - deadline > 0) {
          throw new DamagedIndexException(
              Failures.describe(damage)
                  + ". It is resynced as soon as a majority of healthy replicas is up to"
                  + " date, but "
                  + Failures.describe(failure),
              damage);
        }
      }
      pause();
    }
  }

  private static void pause() throws IOException {
    try {
      Thread.sleep(POLL_INTERVAL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for other replicas");
    }
  }

  /**
   * Requires that a majority of the group is healthy without this replica. The leader only
   * remembers how far each replica was, even if that replica has deleted its files since. So each
   * one is queried itself.
   */
  static void requireHealthyMajority(ReplicaMode replicaMode) throws IOException {
    try (var voters = voters(replicaMode)) {
      requireHealthyMajority(voters, replicaMode.replicaId());
    }
  }

  static void requireHealthyMajority(IndexVoters voters, String self) throws IOException {
    var all = voters.list();
    long committed = all.stream().mapToLong(IndexVoters.Voter::committedIndex).max().orElse(-1);
    var healthy =
        all.stream()
            .filter(voter -> !voter.id().equals(self))
            .filter(voter -> voter.committedIndex() >= committed - MAX_LAG_ENTRIES)
            .filter(voter -> voter.sinceLastResponse().compareTo(MAX_SILENCE) < 0)
            .map(IndexVoters.Voter::id)
            .filter(voters::isHealthy)
            .toList();
    if (healthy.size() <= all.size() / 2) {
      throw new IOException(
          "found " + all.size() + " replicas, of which only these are healthy: " + healthy);
    }
  }

  private static IndexVoters voters(ReplicaMode replicaMode) throws IOException {
    return IndexVoters.connect(replicaMode.group(), replicaMode.transport());
  }

  private Duration run() throws IOException {
    opening.options.drives().save();
    if (state != State.HEALTHY
        || replica.hasStopped()
        || repairLoop.status().failure().isPresent()) {
      activity().noteDemand();
    } else if (activity().isIdle()) {
      // A revert wakes the process, so its folder need not be searched now.
      return POLL_INTERVAL;
    }
    if (state == State.HEALTHY && replica.hasStopped() && !nextRestart.left().isPositive()) {
      // The others may still need its vote.
      nextRestart = Deadline.after(RETRY_INTERVAL);

      reopen(false);
    }
    if (state == State.HEALTHY && replica.hasEntriesThatGroupLost()) {
      replica.markDamaged();
      state = State.DAMAGED;
    }
    if (state == State.DAMAGED) {
      try {
        requireHealthyMajority(opening.replicaMode);
      } catch (IOException failure) {
        LOG.error(
            "index replica in {}: damaged. It keeps its files until a majority of healthy replicas"
                + " is available, but {}",
            opening.path,
            failure.getMessage());
        return RETRY_INTERVAL;
      }
      opening.beginResync();
      reopen(true);
      state = State.EMPTIED;
    }
    // Only this thread replaces the replica.
    replica.kept().report(replica, opening.replicaMode.replicaId(), opening.options.clock());
    if (state == State.EMPTIED) {
      replica.restartElection();
      state = State.RESYNCING;
    }
    if (state == State.RESYNCING) {
      replica.awaitCaughtUp();
      reopen(false);
      state = State.HEALTHY;
      LOG.info("index replica in {}: resynced", opening.path);
    }
    if (!replica.isReverted()) {
      opening.options.drives().reportRevert(opening.path, replica);
    }
    return POLL_INTERVAL;
  }

  private void reopen(boolean resync) throws IOException {
    lock.writeLock().lock();
    try {
      if (isClosed) {
        return;
      }
      replica.close();
      if (state == State.RESYNCING) {
        ReplicaResync.end(opening.path);
      }
      boolean keepsReserve = reserve().isKept();
      replica = opening.open(resync);
      if (keepsReserve) {
        reserve().keep();
      }
    } catch (IOException | RuntimeException failure) {
      // The next start continues the resync.
      panic.accept(failure);
      throw failure;
    } finally {
      lock.writeLock().unlock();
    }
  }

  private interface ReplicaAction<R, E extends Exception> {
    R with(RaftIndex replica) throws E;
  }

  private <R, E extends Exception> R withReplica(ReplicaAction<R, E> action) throws E {
    lock.readLock().lock();
    try {
      return action.with(replica);
    } finally {
      lock.readLock().unlock();
    }
  }

  @Override
  public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
      throws IOException {
    return withReplica(index -> index.submitHere(commands));
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    return withReplica(index -> index.query(query));
  }

  @Override
  public Activity activity() {
    return opening.options.activity();
  }

  @Override
  public Upgrade upgrade() throws IOException {
    return withReplica(RaftIndex::upgrade);
  }

  @Override
  public Upgrade finishUpgrade() throws IOException {
    return withReplica(RaftIndex::finishUpgrade);
  }

  @Override
  public Optional<String> fullReason() {
    return withReplica(RaftIndex::fullReason);
  }

  @Override
  public boolean hasFoundDamage() {
    return withReplica(index ->
        index.hasFoundDamage()
            || index.otherPartitions().filter(Partitions::hasFoundDamage).isPresent());
  }

  @Override
  public boolean isLeader() {
    return withReplica(RaftIndex::isLeader);
  }

  @Override
  public PartitionBounds bounds() {
    return withReplica(RaftIndex::bounds);
  }

  @Override
  public List<IndexSnapshots.Source> others() {
    return withReplica(RaftIndex::others);
  }

  /**
   * Replaces Ratis' connection to a server that has {@linkplain MovedReplicas moved}. A connection
   * to a vanished address gets no reset, so it would seem open for a quarter of an hour.
   */
  public void reconnect(String peer) {
    replica.reconnect(peer);
  }

  /** Lets any of these servers lead the partitions that this server leads. */
  public void handOver(List<String> successors) throws IOException {
    for (var partition : ledPartitions()) {
      var _ = partition.handOver(successors);
    }
  }

  private List<RaftIndex> ledPartitions() {
    var root = replica;
    return Stream.concat(root.dataPartitions().stream(), Stream.of(root))
        .filter(RaftIndex::isLeader)
        .toList();
  }

  /**
   * Prepares a planned stop: hands over all partitions that this server leads, and stays away from
   * then on. The replicas still follow and vote. A partition without a successor keeps its leader.
   *
   * @param limit the longest time that this call takes
   */
  public void resign(Duration limit) {
    var deadline = Deadline.after(limit);
    replica.health().announceStop();
    var handOvers =
        ledPartitions().stream().map(each -> Thread.startVirtualThread(each::resign)).toList();
    try {
      for (var each : handOvers) {
        var _ = each.join(deadline.left());
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Watches the stop of this server, and returns when the index is closed. If the index has no
   * leader for this long, all requests fail at once. Otherwise each worker of the last machine of a
   * cluster would wait for its own timeout.
   */
  public void refuseRequestsWithoutLeader(Duration patience) {
    try {
      while (!replica.isClosed()) {
        // This query also waits while other requests keep the index from being closed.
        var probe = new FutureTask<>(() -> query(new Query.ReadClock()));
        if (!Thread.startVirtualThread(probe).join(patience) && !replica.isClosed()) {
          replica.refuseRequests();
          replica.dataPartitions().forEach(RaftIndex::refuseRequests);
          return;
        }
        Thread.sleep(patience.dividedBy(10));
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns why this server avoids leading, also for a while after the fault. Does not block. */
  public Optional<String> staysAway() {
    return replica.health().staysAway();
  }

  /**
   * Returns the fault of each server that is much worse off than a majority, by its id. Does not
   * block.
   */
  public Map<String, String> impairedServers() {
    return replica.health().impaired();
  }

  /** Returns the ids of the voters that this replica knows. Does not block. */
  public List<String> voters() {
    return peers().stream().map(peer -> peer.getId().toString()).toList();
  }

  @Override
  public List<RaftPeer> peers() {
    return replica.peers();
  }

  @Override
  public void copyRows(Path into) throws IOException {
    var _ =
        withReplica(index -> {
          index.copyRows(into);
          return into;
        });
  }

  @Override
  public boolean hasShrunkFrom(long tableBytes) throws IOException {
    return withReplica(index -> index.hasShrunkFrom(tableBytes));
  }

  @Override
  public Optional<IndexSnapshots.Changes> changeCount() throws IOException {
    return withReplica(RaftIndex::changeCount);
  }

  /**
   * Inspects the files of all replicas in this process. If two inspections in a row find damage,
   * the replica is resynced from the others. Without others, the next start restores it from a
   * mirror.
   */
  @Override
  public Inspection inspect() throws IOException {
    var found = inspectFirst();
    var others = withReplica(RaftIndex::otherPartitions);
    return others.isEmpty() ? found : found.plus(others.get().inspect());
  }

  private Inspection inspectFirst() throws IOException {
    var found = withReplica(RaftIndex::inspect);
    if (found.damage().isEmpty() || state != State.HEALTHY) {
      return found;
    }
    return withReplica(index -> {
      var again = index.inspect();
      if (again.damage().isEmpty()) {
        return again;
      }
      if (opening.replicaMode instanceof ReplicaMode.Standalone(var mirrors)) {
        if (mirrors.isPresent()) {
          mirrors.get().replaceReplica();
        }
      } else {
        // Before the others are queried: of two replicas damaged at the same time, at least one
        // then learns of the other.
        index.markDamaged();
        state = State.DAMAGED;
        repairLoop.wake();
      }
      return again;
    });
  }

  /**
   * Returns a digest of this replica's state; it is equal on all replicas that applied the same
   * commands.
   */
  String stateHash() throws IOException {
    return withReplica(RaftIndex::stateHash);
  }

  /** Returns the reserve of the root partition's replica. */
  public Reserve reserve() {
    return replica.reserve();
  }

  /** Fails all commands at once, because the replica has failed and will be closed. */
  public void abandon() {
    lock.readLock().lock();
    try {
      replica.abandon();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Returns true while the replica is damaged, reverted or being resynced. */
  boolean isBeingRepaired() {
    return state != State.HEALTHY || replica.isReverted();
  }

  @Override
  public void close() throws IOException {
    // From now on, the interrupt of the loop cannot hit a replica that is being opened.
    lock.readLock().lock();
    try {
      isClosed = true;
    } finally {
      lock.readLock().unlock();
    }
    repairLoop.close();
    lock.writeLock().lock();
    try {
      replica.close();
      opening.options.drives().finish(Deadline.after(MAX_SILENCE));
    } finally {
      lock.writeLock().unlock();
    }
  }
}
