package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import ninebark.metadata.Command;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Query;
import ninebark.metadata.Upgrade;
import ninebark.metadata.message.OutcomeFormat;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.revert.RevertGuard;
import ninebark.metadata.raft.storage.Checkpoints;
import ninebark.metadata.raft.storage.LogHistory;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.metadata.ratis.IncomingSnapshots;
import ninebark.metadata.ratis.TermStorage;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.IndexStateMachine;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries with the {@link IndexStateMachine} and writes the changed rows. A
 * snapshot consists of the flushed rows, and in a group also of a checkpoint for other replicas.
 *
 * <p>Threads: Ratis' one updater thread applies entries and takes snapshots. Invariant: an entry is
 * never skipped. If the disk or the memory fails, or rows are damaged, the replica stops.
 */
final class RatisStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);
  private static final ByteString MIRRORED = ByteString.copyFromUtf8("m");

  private final ReplicaRows rows;
  private final Checkpoints checkpoints;
  private final HardState hardState;
  private final boolean isStandalone;
  private final boolean hadStoredVoters;
  private final Optional<IndexMirrors> mirrors;
  private final Optional<Partitions> partitions;
  private final Optional<RevertGuard> guard;
  private final Features features;
  private final Consumer<Throwable> panic;
  private final AtomicLong bytesSinceSnapshot = new AtomicLong();
  private volatile Optional<MemberMirrors> memberMirrors = Optional.empty();
  private volatile AppliedPosition snapshot = AppliedPosition.NONE;

  /** Refuses queries until the replica has started. */
  private volatile Function<byte[], CompletableFuture<byte[]>> queryHandler =
      query -> CompletableFuture.failedFuture(new IOException("the replica is starting"));

  /**
   * @param mode a standalone replica needs no checkpoints; its mirrors must have an entry before it
   *     is applied
   * @param partitions creates those that are split from this partition
   * @param guard present in a group
   */
  RatisStateMachine(
      ReplicaRows rows,
      Checkpoints checkpoints,
      HardState hardState,
      ReplicaMode mode,
      Optional<Partitions> partitions,
      Optional<RevertGuard> guard,
      Features features,
      Consumer<Throwable> panic)
      throws IOException {
    this.guard = guard;
    this.features = features;
    this.partitions = partitions;
    this.rows = rows;
    this.checkpoints = checkpoints;
    this.hardState = hardState;
    this.isStandalone = mode instanceof ReplicaMode.Standalone;
    this.hadStoredVoters = !isStandalone && storedVoters().hasConfigurationEntry();
    this.mirrors = mode.indexMirrors();
    this.panic = panic.andThen(_ -> hasFailed = true).andThen(_ -> onFailed.run());
  }

  /** Both are set before Ratis starts the replica. */
  private HostedGroups groups;

  private RaftServer.Division replica;

  /** Registers this state machine with the server that is about to start it. */
  void addTo(HostedGroups hosted, RaftGroupId id) {
    groups = hosted;
    hosted.add(id, this);
  }

  /** Called after each entry; must be quick. */
  private volatile Runnable onApplied = () -> {};

  /** Sets the action that follows each applied entry. Threads: the updater's. */
  void setOnApplied(Runnable action) {
    onApplied = action;
  }

  private volatile boolean hasFailed;
  private volatile Runnable onFailed = () -> {};

  /** Sets the action that follows a failure after which no entry is applied any more. */
  void setOnFailed(Runnable action) {
    onFailed = action;
  }

  /** Sets the handler of queries that arrive through Ratis. */
  void setQueryHandler(Function<byte[], CompletableFuture<byte[]>> handler) {
    queryHandler = handler;
  }

  /** The outcome of one entry; it is encoded only for a submitter in another process. */
  static final class OutcomeMessage implements Message {
    private final EntryOutcome outcome;

    OutcomeMessage(EntryOutcome outcome) {
      this.outcome = outcome;
    }

    EntryOutcome outcome() {
      return outcome;
    }

    @Override
    public ByteString getContent() {
      return UnsafeByteOperations.unsafeWrap(OutcomeFormat.encode(outcome));
    }
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    replica = server.getDivision(groupId);
    if (guard.isPresent()) {
      requireStoredVoters();
      groups.correct(
          replica,
          hardState,
          guard.get(),
          new IncomingSnapshots(rows.folder().incoming(), this::keepSnapshot));
    }
    getLifeCycle().startAndTransition(() -> {}, IOException.class);
    publishSnapshot();
    loadHistory();
    setLastAppliedTermIndex(termIndex(rows.applied()));
    new TermStorage(replica, storage, rows.reserve(), panic).install();
  }

  /** Returns true after a failure from which the replica cannot continue. */
  boolean hasFailed() {
    return hasFailed;
  }

  /** Returns the guard of a voter of a group. */
  RevertGuard guard() {
    return guard.orElseThrow();
  }

  private void loadHistory() throws IOException {
    rows.digest().load(rows.store().live(), rows.applied().index());
    if (guard.isPresent()) {
      guard.get().history().load();
    }
  }

  /** Writes the changes of an entry; returns true if it split this partition. */
  private boolean writeRows(LogEntryProto entry, List<Command<?>> commands, Draft changes)
      throws IOException {
    // A standalone replica may become a voter, whose log another voter applies from its start.
    rows.digest().add(entry.getIndex(), changes);
    if (guard.isPresent()) {
      guard.get().history().add(LogHistory.EntryId.of(entry), commands, changes);
    }
    return rows.write(changes, new AppliedPosition(entry.getTerm(), entry.getIndex()));
  }

  private static TermIndex termIndex(AppliedPosition position) {
    return TermIndex.valueOf(position.term(), position.index());
  }

  @Override
  public StateMachineStorage getStateMachineStorage() {
    return checkpoints;
  }

  /**
   * Notes when the leader received an entry. Adds a mark to mirrored ones, because Ratis passes
   * only entries with such data to {@link #write}.
   */
  @Override
  public TransactionContext startTransaction(RaftClientRequest request) throws IOException {
    var transaction =
        mirrors.isEmpty()
            ? super.startTransaction(request)
            : TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setStateMachineData(MIRRORED)
                .build();
    return transaction.setStateMachineContext(System.nanoTime());
  }

  /** Starts to write an entry to the mirrors while Ratis writes it to its log. */
  @Override
  public CompletableFuture<?> write(LogEntryProto entry, TransactionContext transaction) {
    mirrors.ifPresent(all ->
        all.add(
            entry.getIndex(), entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer()));
    return CompletableFuture.completedFuture(null);
  }

  /** Passes all further entries to the mirrors of a member, whose log ends at this index. */
  void beginMirrors(Optional<MemberMirrors> ofMember, long lastIndex) throws IOException {
    memberMirrors = ofMember;
    if (ofMember.isPresent()) {
      ofMember.get().begin(rows, lastIndex);
    }
  }

  private void requireMirrored(long index, byte[] entry) throws IOException {
    if (memberMirrors.isPresent()) {
      memberMirrors.get().require(index, ByteBuffer.wrap(entry));
    }
    if (mirrors.isPresent()) {
      mirrors.get().require(index, ByteBuffer.wrap(entry));
    }
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    var position = new AppliedPosition(entry.getTerm(), entry.getIndex());
    long began = System.nanoTime();
    // Followers did not receive the entry from its submitter, and their outcome is discarded.
    long received =
        transaction.getStateMachineContext() instanceof Long nanos ? nanos.longValue() : began;
    try {
      var bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
      bytesSinceSnapshot.addAndGet(bytes.length);
      requireMirrored(entry.getIndex(), bytes);
      var store = rows.store();
      var decoded = EntryFormat.decode(bytes);
      for (var command : decoded.commands()) {
        // The check at the start sees only flushed rows, so it misses an upgrade in the log.
        if (command instanceof Command.RaiseFeatureLevel(long level)) {
          Upgrade.requireKnown("index", level, features.level());
        }
      }
      rows.countLoad(decoded.commands());
      var before = rows.bounds();
      var outcome =
          switch (IndexStateMachine.evaluate(decoded, store.live())) {
            case IndexStateMachine.Outcome.Evaluated(var replies, var changes, var failures) -> {
              failures.forEach(failure -> log(failure, position));
              if (writeRows(entry, decoded.commands(), changes)) {
                var _ = partitions.orElseThrow().create(rows).exceptionally(this::cannotSplit);
              } else if (!rows.bounds().equals(before)) {
                partitions.orElseThrow().changed(before, rows.bounds());
              }
              rows.changeCounter().add(decoded.commands(), changes, rows.store().live());
              yield new EntryOutcome.Replies(replies, began - received, System.nanoTime() - began);
            }
            case IndexStateMachine.Outcome.RepliesExpired() -> {
              writeRows(entry, List.of(), new Draft(store.live()));
              yield new EntryOutcome.RepliesExpired();
            }
          };
      updateLastAppliedTermIndex(position.term(), position.index());
      rows.signalApplied();
      onApplied.run();
      return CompletableFuture.completedFuture(new OutcomeMessage(outcome));
    } catch (IOException | RuntimeException | Error e) {
      var failure =
          new IllegalStateException(
              "cannot apply entry " + position.index() + " of the index's log", e);
      panic.accept(failure);
      throw failure;
    }
  }

  private static void log(IndexStateMachine.Failure failure, AppliedPosition position) {
    LOG.error(
        "index: {} of entry {} failed and had no effect. This is a bug in Ninebark; please report"
            + " it with the file of 'ninebark diagnose'",
        failure.step(),
        position.index(),
        failure.cause());
  }

  private Void cannotSplit(Throwable cause) {
    panic.accept(new IllegalStateException("cannot copy the rows for a new partition", cause));
    return null;
  }

  /**
   * Makes sure that Ratis has stored the voters, because it only logs a failed write. Once their
   * entry is flushed or purged, a restart would otherwise use older voters and a wrong majority.
   */
  @Override
  public void notifyConfigurationChanged(long term, long index, RaftConfigurationProto voters) {
    if (isStandalone) {
      return;
    }
    var file = votersFile();
    try {
      var stored = storedVoters();
      if (stored.getIndex() != index || !stored.getConfigurationEntry().equals(voters)) {
        // Only a write of our own shows whether the reason is a shortage.
        try (var _ = rows.reserve().lendIfShort()) {
          var entry =
              LogEntryProto.newBuilder()
                  .setTerm(term)
                  .setIndex(index)
                  .setConfigurationEntry(voters);
          var draft = file.resolveSibling(file.getFileName() + ".tmp");
          Folders.fsync(Files.write(draft, entry.build().toByteArray()));
          Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        }
      }
      Folders.fsync(file.getParent());
    } catch (IOException e) {
      var failure = new IllegalStateException("cannot store the voters of the index", e);
      panic.accept(failure);
      throw failure;
    }
  }

  /** Ratis also only logs a failed read of the voters, and would start with the founders. */
  private void requireStoredVoters() throws IOException {
    if (replica.getRaftConf().getLogEntryIndex() < 0 && hadStoredVoters) {
      throw new IOException(votersFile() + ": a read has failed; start the server again");
    }
  }

  private Path votersFile() {
    return rows.folder().segments().resolve("raft-meta.conf");
  }

  /** Returns the entry with the voters that a start would use; an empty one if there is none. */
  private LogEntryProto storedVoters() throws IOException {
    try {
      return LogEntryProto.parseFrom(Files.readAllBytes(votersFile()));
    } catch (NoSuchFileException _) {
      return LogEntryProto.getDefaultInstance();
    } catch (InvalidProtocolBufferException unreadable) {
      throw new DamagedIndexException(votersFile() + ": the list of voters is damaged", unreadable);
    }
  }

  /** Returns true while this server's replicas must keep the entries of their splits. */
  boolean awaitsNewPartition() {
    return partitions.filter(Partitions::awaitsFirstLeader).isPresent();
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    // An internal entry of Raft changes no rows, but the applied position must have no gap.
    try {
      requireMirrored(index, new byte[0]);
      var entry = LogEntryProto.newBuilder().setTerm(term).setIndex(index).build();
      writeRows(entry, List.of(), new Draft(rows.store().live()));
      updateLastAppliedTermIndex(term, index);
      rows.signalApplied();
      rows.changeCounter().noteGroupChange();
    } catch (IOException | RuntimeException e) {
      var failure =
          new IllegalStateException("cannot write position " + index + " of the index", e);
      panic.accept(failure);
      throw failure;
    }
  }

  /**
   * Saves this replica's vote for itself. Ratis calls this before a new leader writes or sends
   * anything.
   */
  @Override
  public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
    if (self.getPeerId().equals(leader)) {
      try {
        // If a later term is saved already, this replica will give no vote in its own one.
        var _ = hardState.saveVote(replica.getInfo().getCurrentTerm(), leader.toString());
      } catch (IOException e) {
        panic.accept(new IllegalStateException("cannot save this replica's own vote", e));
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto entry) {
    panic.accept(new IllegalStateException("cannot write the log of the index", cause));
  }

  @Override
  public CompletableFuture<Message> query(Message query) {
    return queryHandler
        .apply(query.getContent().toByteArray())
        .thenApply(response -> Message.valueOf(UnsafeByteOperations.unsafeWrap(response)));
  }

  /**
   * Flushes the applied rows while further entries are applied, because a flush takes a tenth of a
   * second or longer. Threads: any but the updater's.
   */
  void flushAhead() throws IOException {
    bytesSinceSnapshot.set(0);
    rows.flush();
  }

  void flushRows() throws IOException {
    rows.flush();
  }

  boolean isStandalone() {
    return isStandalone;
  }

  long snapshotIndex() {
    return snapshot.index();
  }

  @Override
  public long takeSnapshot() throws IOException {
    if (!isStandalone) {
      // A checkpoint needs one exact position; few rows have changed since the earlier flush.
      rows.store().flush();
    }
    publishSnapshot();
    // Ratis would purge the log up to the returned index. LogPurge does that instead.
    return RaftLog.INVALID_LOG_INDEX;
  }

  /** In a group, a flushed position counts as a snapshot only once its checkpoint exists. */
  private void publishSnapshot() throws IOException {
    if (!isStandalone) {
      checkpoints.create(rows.store());
    }
    snapshot = rows.flushed();
  }

  @Override
  public SnapshotInfo getLatestSnapshot() {
    var newest = snapshot;
    // Ratis means "none" by null.
    return newest.index() < 0 ? null : checkpoints.at(newest);
  }

  @Override
  public void pause() {
    getLifeCycle().transition(LifeCycle.State.PAUSING);
    getLifeCycle().transition(LifeCycle.State.PAUSED);
  }

  private void keepSnapshot(Path received, TermIndex last) throws IOException {
    rows.keep(Checkpoints.in(received, new AppliedPosition(last.getTerm(), last.getIndex())));
  }

  /** Replaces the rows by a snapshot that was received from the leader. */
  @Override
  public void reinitialize() throws IOException {
    try {
      memberMirrors.ifPresent(MemberMirrors::end);
      rows.replace();
      beginMirrors(memberMirrors, rows.applied().index());
      Upgrade.requireKnown("index", rows.read(new Query.ReadFeatureLevel()), features.level());
      publishSnapshot();
      loadHistory();
      setLastAppliedTermIndex(termIndex(rows.applied()));
      rows.changeCounter().addSnapshot();
      bytesSinceSnapshot.set(0);
      if (partitions.isPresent()) {
        partitions.get().received(rows);
      }
      getLifeCycle().startAndTransition(() -> {}, IOException.class);
    } catch (IOException | RuntimeException e) {
      panic.accept(new IllegalStateException("cannot install a snapshot of the index", e));
      throw e;
    }
  }

  /** Returns the index of the last entry that a restart need not replay. */
  long flushedIndex() {
    return rows.flushed().index();
  }

  /** Returns the bytes of log entries that a restart would replay now. */
  long bytesSinceSnapshot() {
    return bytesSinceSnapshot.get();
  }
}
