package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.revert.CommitFile;
import ninebark.metadata.raft.revert.LogComparison;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's replica of a partition other than the root partition, from its start until it is
 * deleted.
 *
 * <p>As the leader, it gives the group the voters that {@link Partition#replicas} names. If its
 * files are damaged, it resyncs them like {@link SelfRepairingIndex}. It deletes itself when the
 * partition has moved to other servers, or was merged.
 *
 * <p>Threads: safe; only its own loop replaces the open replica. Invariant: files are deleted only
 * on the word of a leader, never because other replicas seem to be missing.
 */
final class PartitionReplica implements IndexInspector, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionReplica.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(3);

  /**
   * Rounds between two questions whether the replica is still needed; more than an election takes.
   */
  private static final int DOUBTFUL_ROUNDS = 4;

  /**
   * Time for which a partition that was merged away refers requests, as a multiple of that for one
   * request. Until then, retried entries get their replies, and each gateway has asked it again.
   */
  private static final int REFERRAL_FACTOR = 20;

  private enum State {
    HEALTHY,
    /** Its files must be deleted; it may be closed. */
    DAMAGED,
    /** Opened without its files. The leader may still believe that it has them. */
    EMPTIED,
    /** It receives the rows, and does not vote. */
    RESYNCING,
    DELETED
  }

  private final UUID group;
  private final Path path;
  private final PartitionFolders folders;
  private final IndexServer server;
  private final BackgroundLoop loop;

  /** Held while the replica is opened, inspected or closed. */
  private final ReentrantLock lock = new ReentrantLock();

  private volatile Optional<RaftIndex> index = Optional.empty();
  private volatile State state = State.HEALTHY;

  private boolean isClosed;

  /** Rounds in a row in which the replica seemed to be outside of its group. */
  private int doubtfulRounds;

  /** Time at which it found that its predecessor has absorbed it. */
  private OptionalLong mergedNanos = OptionalLong.empty();

  private PartitionReplica(UUID group, PartitionFolders folders, IndexServer server) {
    this.group = group;
    this.path = folders.of(group);
    this.folders = folders;
    this.server = server;
    loop =
        new BackgroundLoop("index replica in " + path, Cost.PER_CHANGE, RETRY_INTERVAL, this::run);
  }

  /** Starts the replica in a folder. A damaged one starts when the others can repair it. */
  static PartitionReplica start(UUID group, PartitionFolders folders, IndexServer server)
      throws IOException {
    var replica = new PartitionReplica(group, folders, server);
    if (ReplicaResync.isPending(replica.path)) {
      replica.state = State.DAMAGED;
    } else {
      replica.openUnlessDamaged();
    }
    replica.loop.start(server.options().activity());
    return replica;
  }

  private void openUnlessDamaged() throws IOException {
    try {
      open(false);
    } catch (IOException failure) {
      if (!SelfRepairingIndex.isDamage(failure)) {
        throw failure;
      }
      LOG.error("index replica in {}: damaged", path, failure);
      state = State.DAMAGED;
    }
  }

  /**
   * Marks a replica for a resync if its damage ends the process, because the same damage would end
   * it again. Returns a failure that does not blame the root partition.
   */
  static Throwable recordDamage(Path path, Throwable failure) {
    if (!SelfRepairingIndex.isDamage(failure)) {
      return failure;
    }
    var reported =
        new IllegalStateException(
            "index replica in " + path + ": damaged, the next start resyncs it");
    reported.addSuppressed(failure);
    try {
      ReplicaResync.begin(path);
    } catch (IOException e) {
      reported.addSuppressed(e);
    }
    return reported;
  }

  private void open(boolean resync) throws IOException {
    lock.lock();
    try {
      stop();
      index = Optional.of(server.start(path, group, resync));
    } finally {
      lock.unlock();
    }
  }

  private void stop() throws IOException {
    lock.lock();
    try {
      if (isClosed) {
        throw new InterruptedIOException("the index is closed");
      }
      closeIndex();
    } finally {
      lock.unlock();
    }
  }

  private void closeIndex() throws IOException {
    var open = index;
    index = Optional.empty();
    if (open.isPresent()) {
      open.get().close();
    }
  }

  /** Returns the replica if it runs and is healthy. */
  Optional<RaftIndex> running() {
    return state == State.HEALTHY ? index : Optional.empty();
  }

  boolean isDeleted() {
    return state == State.DELETED;
  }

  private Duration run() throws IOException {
    if (state == State.DELETED) {
      return INTERVAL;
    }
    doubtfulRounds = seemsOutside() ? doubtfulRounds + 1 : 0;
    if (doubtfulRounds > 0) {
      loop.wake();
    }
    if (doubtfulRounds > DOUBTFUL_ROUNDS) {
      doubtfulRounds = 0;
      deleteIfUnused();
    }

    switch (state) {
      case HEALTHY -> {
        if (index.isEmpty() || index.get().hasStopped()) {
          openUnlessDamaged();
        } else if (index.get().hasEntriesThatGroupLost()) {
          index.get().markDamaged();
          state = State.DAMAGED;
        } else if (index.get().isLeader() && !index.get().bounds().hasEnded()) {
          lead(index.get());
        }
      }
      case DAMAGED -> empty();
      case EMPTIED -> {
        index.orElseThrow().restartElection();
        state = State.RESYNCING;
      }
      case RESYNCING -> finishResync(index.orElseThrow());
      case DELETED -> {}
    }
    return INTERVAL;
  }

  /** Takes the next step towards the voters that the partition should have. */
  private void lead(RaftIndex leader) throws IOException {
    var partition = leader.bounds().own().orElseThrow();
    var voters = leader.groupVoters();
    if (!voters.isComplete()) {
      loop.wake();
    }
    var wanted = IndexGroup.of(partition).peers();
    for (var peer : wanted) {
      if (!voters.responsive().contains(peer.id()) || !voters.all().contains(peer.id())) {
        server.invite(peer, partition);
      }
    }
    if (voters.all().equals(partition.replicaIds())) {
      return;
    }
    // Clients would wait for an election if the leader removed itself.
    if (partition.replicaIds().contains(server.id()) || !handOver(leader)) {
      leader.voters().changeTo(leader.peers(), wanted);
      server.options().observer().completed(Partitions.Step.JOINED);
      LOG.info(
          "partition {}: has the replicas {}",
          partition.number(),
          new TreeSet<>(leader.groupVoters().all()));
    }
  }

  /** Lets a voter lead that stays in the group; returns false if none is up to date. */
  private boolean handOver(RaftIndex leader) throws IOException {
    var staying = leader.bounds().own().orElseThrow().replicas();
    return leader.handOver(staying.stream().map(Partition.Replica::id).toList());
  }

  /** Opens the replica without its files, if the others can do without them. */
  private void empty() throws IOException {
    // Its repair may need a new voter, which only a healthy leader can add.
    if (index.filter(RaftIndex::isLeader).isPresent()) {
      handOver(index.get());
    }
    boolean isVoter;
    var standing = Optional.<IndexVoters.Standing>empty();
    try (var voters = server.connect(group)) {
      isVoter = voters.list().stream().anyMatch(each -> each.id().equals(server.id()));
      if (isVoter) {
        SelfRepairingIndex.requireHealthyMajority(voters, server.id());
      }
      keepIfLost(voters);
      if (index.isEmpty() && (!IndexFolder.hasLog(path) || IndexFolder.hasLostVote(path))) {
        // It may have lost its hard state, too.
        standing = Optional.of(voters.standing(server.id()));
      }
    } catch (IOException failure) {
      throw new IOException(
          "cannot resync this replica yet: %s. Start the other replicas of its partition; if they are lost, run 'ninebark recover index'"
              .formatted(Failures.describe(failure)),
          failure);
    }
    ReplicaResync.begin(path);
    if (standing.isPresent()) {
      try (var folder = IndexFolder.open(path, server.id(), group)) {
        ReplicaResync.join(folder, standing.get());
      }
    }
    LOG.warn("index replica in {}: resyncing from the other replicas", path);
    open(true);
    state = isVoter ? State.EMPTIED : State.RESYNCING;
  }

  private void keepIfLost(IndexVoters voters) throws IOException {
    if (LogComparison.isLost(CommitFile.read(path), voters, server.id())) {
      server.root().kept().begin(group);
    }
  }

  private void finishResync(RaftIndex resyncing) throws IOException {
    if (!isVoter(resyncing)) {
      return;
    }
    resyncing.awaitCaughtUp();
    // Earlier entries may have named it, too. A leader gives up a new voter that closes.
    if (isVoter(resyncing)) {
      stop();
      ReplicaResync.end(path);
      state = State.HEALTHY;
      open(false);
      LOG.info("index replica in {}: resynced", path);
    }
  }

  /** A removed replica never receives the end of its removal, so previous voters do not count. */
  private boolean isVoter(RaftIndex replica) {
    return replica.peers().stream().anyMatch(peer -> peer.getId().toString().equals(server.id()));
  }

  private boolean seemsOutside() {
    return running()
        .filter(each ->
            !each.hasStopped()
                && each.leader().isPresent()
                && isVoter(each)
                && !each.bounds().hasEnded())
        .isEmpty();
  }

  private void deleteIfUnused() throws IOException {
    if (mergedNanos.isPresent()) {
      var referralTime = server.options().limits().submitTimeout().multipliedBy(REFERRAL_FACTOR);
      if (mayBeOfLostSplit()) {
        server.root().kept().begin(group);
        delete("is unknown to the index");
      } else if (System.nanoTime() - mergedNanos.getAsLong() > referralTime.toNanos()) {
        delete("was merged");
      }
      return;
    }
    var voters = currentVoters();
    if (voters.isEmpty()) {
      mergedNanos = OptionalLong.of(System.nanoTime());
    } else if (isWithoutThis(voters.get())) {
      // The group may take it again at any moment, until it does not respond any more.
      stop();
      state = state == State.HEALTHY ? state : State.DAMAGED;
      if (currentVoters().filter(this::isWithoutThis).isPresent()) {
        try (var others = server.connect(group)) {
          keepIfLost(others);
        }
        delete("has moved to other servers");
      }
    }
  }

  /** A partition that the index does not know was merged, unless the index has lost its split. */
  private boolean mayBeOfLostSplit() throws IOException {
    return index.filter(own -> own.bounds().hasEnded()).isEmpty()
        && !new RestoreHold(server.root()).state().lostWrites().isEmpty();
  }

  private boolean isWithoutThis(PartitionUse.Voters voters) {
    return voters.isSettled() && !voters.all().contains(server.id());
  }

  /** Asks the partition's leader; empty if its predecessor has absorbed it. */
  private Optional<PartitionUse.Voters> currentVoters() throws IOException {
    try (var all = server.connect()) {
      for (var partition : all.partitions()) {
        var own = partition.query(new Query.ReadPartitionBounds()).own();
        if (own.map(Partition::group).equals(Optional.of(group))) {
          return Optional.of(partition.query(new Query.MeasurePartition()).voters());
        }
      }
      return Optional.empty();
    }
  }

  private void delete(String reason) throws IOException {
    stop();
    server.root().kept().finish(path, server.id(), group);
    folders.delete(group);
    server.options().drives().forget(group);
    state = State.DELETED;
    LOG.info("index replica in {}: removed, because its partition {}", path, reason);
  }

  @Override
  public boolean hasFoundDamage() {
    return running().filter(RaftIndex::hasFoundDamage).isPresent();
  }

  /** Inspects the files. If two inspections in a row find damage, the replica is resynced. */
  @Override
  public Inspection inspect() throws IOException {
    lock.lock();
    try {
      var healthy = running();
      if (healthy.isEmpty()) {
        return new Inspection(0, List.of());
      }
      var found = healthy.get().inspect();
      var again = found.damage().isEmpty() ? found : healthy.get().inspect();
      if (!again.damage().isEmpty()) {
        healthy.get().markDamaged();
        state = State.DAMAGED;
        loop.wake();
      }
      return again;
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() throws IOException {
    // From now on, the interrupt of the loop cannot hit a replica that is being opened or closed.
    lock.lock();
    try {
      isClosed = true;
    } finally {
      lock.unlock();
    }
    loop.close();
    closeIndex();
  }
}
