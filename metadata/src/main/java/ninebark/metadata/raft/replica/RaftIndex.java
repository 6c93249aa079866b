package ninebark.metadata.raft.replica;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import ninebark.metadata.Command;
import ninebark.metadata.Divergence;
import ninebark.metadata.Listing;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.ReadScope;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.Upgrade;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.message.QueryBatchFormat;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.metadata.raft.client.CommandBatcher;
import ninebark.metadata.raft.client.DemandExchange;
import ninebark.metadata.raft.client.FeatureLevelGate;
import ninebark.metadata.raft.client.FreeSpaceGuard;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.client.LeaderRetry;
import ninebark.metadata.raft.client.PartitionClient;
import ninebark.metadata.raft.client.QueryBatcher;
import ninebark.metadata.raft.health.GroupHealth;
import ninebark.metadata.raft.health.HealthMonitor;
import ninebark.metadata.raft.replica.FollowerReads.Answer;
import ninebark.metadata.raft.replica.ReplicaRole.DataPartition;
import ninebark.metadata.raft.replica.ReplicaRole.Peers;
import ninebark.metadata.raft.replica.ReplicaRole.RootPartition;
import ninebark.metadata.raft.replica.ReplicaRole.Standalone;
import ninebark.metadata.raft.replica.ReplicaRole.Voter;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.revert.RevertGuard;
import ninebark.metadata.raft.storage.Checkpoints;
import ninebark.metadata.raft.storage.LogInspector;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.raft.transport.NotLeaderException;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.rocks.TableFiles;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index replica in this process, standalone or voter of a group.
 *
 * <p>A standalone replica reads its rows directly: a change is acknowledged after it was applied,
 * so a later query sees it. In a group, a leader first confirms that it still leads, and a follower
 * that it has caught up with the leader ({@link FollowerReads}).
 *
 * <p>A command passes the {@link FreeSpaceGuard} and the {@link FeatureLevelGate}, and the {@link
 * CommandBatcher} packs it into an entry. A leader proposes that entry to its own {@link
 * RaftReplica}, and any other replica sends it to the leader.
 *
 * <p>The {@link ReplicaRole} is fixed when the replica is opened. These states change:
 *
 * <ul>
 *   <li><b>Trusted.</b> This is the usual state, in which the other replicas may count on this one.
 *   <li><b>Reverted.</b> The {@link RevertGuard} has found that the replica lacks entries that it
 *       once had. That ends when it has caught up.
 *   <li><b>Untrusted.</b> The replica was opened for a resync, or {@linkplain #markDamaged found
 *       damaged}. That lasts until its owner closes it and opens a new one. In this state and the
 *       previous one, a follower passes its queries to the leader, and the replica does not report
 *       itself as healthy, so no other replica deletes its own files in reliance on it.
 *   <li><b>Refusing.</b> The process is stopping, and the index has no leader. Its own requests
 *       {@linkplain #refuseRequests fail at once}, but the replica still follows and votes.
 *   <li><b>Closed.</b> The queued commands were completed, the rows flushed, and the folder
 *       unlocked.
 * </ul>
 *
 * <p>Threads: safe for any number.
 */
public final class RaftIndex implements PartitionClient, IndexSnapshots.Source {
  private static final Logger LOG = LoggerFactory.getLogger(RaftIndex.class);

  /** Time after which the queries of a batch probably read from the disk. */
  private static final long QUICK_NANOS = 1_000_000;

  private final ReplicaOptions options;
  private final IndexFolder folder;
  private final ReplicaRows rows;
  private final HardState hardState;
  private final RaftReplica replica;
  private final ReplicaRole role;
  private final CommandBatcher batcher;
  private final FeatureLevelGate featureGate;

  private final FreeSpaceGuard freeSpace;
  private final DivergenceCheck divergence;
  private final FollowerReads followerReads;
  private final Optional<RevertGuard> guard;
  private final IndexMetrics metrics;

  /** True unless the replica is damaged or being resynced. */
  private volatile boolean isTrusted;

  private volatile boolean closed;
  private volatile boolean refusesRequests;

  /** The number of changes when the files were last shrunk. */
  private volatile long shrunkChangeCount;

  private RaftIndex(
      ReplicaOptions options,
      IndexFolder folder,
      ReplicaRows rows,
      HardState hardState,
      RaftReplica replica,
      ReplicaRole role,
      Optional<RevertGuard> guard,
      IndexMetrics metrics)
      throws IOException {
    this.guard = guard;
    this.options = options;
    this.folder = folder;
    this.rows = rows;
    this.hardState = hardState;
    this.replica = replica;
    this.role = role;
    this.metrics = metrics;
    // A partition may move to any server.
    Optional<IndexVoters> servers =
        switch (role) {
          case Standalone _ -> Optional.empty();
          case RootPartition root -> Optional.of(root.peers().voters());
          case DataPartition data -> Optional.of(data.root().voters());
        };
    this.featureGate = new FeatureLevelGate(this, servers, options.features());
    this.freeSpace =
        new FreeSpaceGuard(
            Optional.of(folder),
            servers.filter(_ -> role instanceof RootPartition),
            this::shrink,
            rows::collectGarbage);
    this.divergence = new DivergenceCheck(this, rows);
    this.followerReads = new FollowerReads(rows);
    this.batcher =
        new CommandBatcher(
            options.limits(),
            options.clock(),
            System::nanoTime,
            UUID.randomUUID(),
            this::propose,
            metrics);
    metrics.gauge(
        "queue.commands", "Changes that wait for a Raft entry", this, i -> i.batcher.queued());
    metrics.gauge(
        "applied.entry",
        "Number of the last applied Raft entry",
        this,
        i -> i.rows.applied().index());
    metrics.gauge(
        "flushed.entry",
        "Number of the last Raft entry that is stored in tables",
        this,
        i -> i.rows.flushed().index());
    metrics.gauge(
        "failed.commands",
        "Commands that had no effect because of a bug, in the partitions of this replica",
        this,
        RaftIndex::failedCount);
    metrics.gauge("leader", "1 if this replica leads", this, i -> i.isLeader() ? 1 : 0);
  }

  /**
   * Opens the index in its folder, or creates an empty one, and returns when it accepts commands.
   *
   * @param path folder of the log and the rows
   * @param memory shared with the other RocksDBs of the process; is not closed
   * @param clock timestamps of the log entries
   * @param panic called when continuing could lose or falsify data; must end the process
   * @throws IOException if the folder is in use, damaged, of a newer version, or belongs to another
   *     index
   */
  public static RaftIndex open(
      Path path,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic)
      throws IOException {
    return open(path, new ReplicaMode.Standalone(), config, memory, clock, registry, panic);
  }

  /**
   * Opens a replica of any mode. A voter of a group returns when it has started. It accepts
   * commands as soon as a majority is available; until then they wait.
   */
  public static RaftIndex open(
      Path path,
      ReplicaMode replicaMode,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic)
      throws IOException {
    return open(
        path,
        replicaMode,
        false,
        new ReplicaOptions(config, memory, clock, registry, panic, DrivePositions.none()));
  }

  /**
   * Opens a standalone replica, or one of the root partition with this server's data partitions.
   *
   * @param resync true to delete the rows and log and resync them from the other replicas: see
   *     {@link ReplicaResync}
   */
  static RaftIndex open(Path path, ReplicaMode mode, boolean resync, ReplicaOptions options)
      throws IOException {
    return open(path, mode, resync, options, Optional.empty());
  }

  /** Opens a replica of a data partition beside this replica of the root partition. */
  RaftIndex openDataPartition(Path path, ReplicaMode mode, boolean resync) throws IOException {
    return open(path, mode, resync, options.forDataPartition(path), Optional.of(this));
  }

  private static RaftIndex open(
      Path path,
      ReplicaMode configured,
      boolean resync,
      ReplicaOptions options,
      Optional<RaftIndex> root)
      throws IOException {
    var reserve = root.map(RaftIndex::reserve).orElseGet(() -> IndexFolder.reserve(path));
    var folder = IndexFolder.open(path, configured.replicaId(), configured.groupId(), reserve);
    try {
      requireGroup(path, folder, configured);
      var hardState = new HardState(folder, !resync);
      if (!resync && !(configured instanceof ReplicaMode.Standalone)) {
        hardState.requireLog();
      }
      if (hardState.wasLostUnused()) {
        HardState.join(folder, ReplicaResync.joinTerm(folder));
      }
      hardState.check();
      var kept = root.map(RaftIndex::kept).orElse(new KeptReplicas(path));
      if (resync) {
        ReplicaResync.deleteData(folder, kept);
        options.drives().forget(folder.group());
      } else if (hardState.exists() && ReplicaRows.areMissing(folder)) {
        LogInspector.requireBeginning(folder.segments());
      }
      var rows = ReplicaRows.open(folder, options.memory());
      try {
        Upgrade.requireKnown(
            "index folder " + path,
            rows.query(new Query.ReadFeatureLevel()),
            options.features().level());
        var partitions =
            root.isPresent() ? root.get().otherPartitions() : partitions(path, configured, options);
        var mode = configured;
        if (root.isPresent()) {
          mode = partitions.orElseThrow().begin(folder, rows, configured);
          hardState.check();
        }
        long last =
            LogInspector.inspect(folder.segments(), rows.applied(), folder.installedPosition());
        if (partitions.isPresent()) {
          partitions.get().complete(rows);
        }
        return startReplica(
            new Opened(rows, hardState, last, kept), mode, partitions, options, root);
      } catch (IOException | RuntimeException e) {
        configured.indexMirrors().ifPresent(IndexMirrors::end);
        options.mirrors().ifPresent(MemberMirrors::end);
        rows.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      folder.close();
      throw e;
    }
  }

  /** The checked files of a replica, with the index of its last entry. */
  private record Opened(ReplicaRows rows, HardState hardState, long last, KeptReplicas kept) {}

  private static RaftIndex startReplica(
      Opened files,
      ReplicaMode mode,
      Optional<Partitions> partitions,
      ReplicaOptions options,
      Optional<RaftIndex> root)
      throws IOException {
    var rows = files.rows;
    var folder = rows.folder();
    var hardState = files.hardState;
    var mirrors = mode.indexMirrors();
    var onlyMirrored =
        mirrors.isPresent()
            ? mirrors
                .get()
                .begin(rows, files.last, options.limits().deviceTimeout(), options.panic())
            : Optional.<byte[]>empty();
    var guard =
        mode instanceof ReplicaMode.Standalone
            ? Optional.<RevertGuard>empty()
            : Optional.of(
                new RevertGuard(
                    rows,
                    hardState,
                    files.kept,
                    options.drives(),
                    options.activity(),
                    options.panic()));
    try {
      var stateMachine =
          new RatisStateMachine(
              rows,
              new Checkpoints(folder),
              hardState,
              mode,
              partitions,
              guard,
              options.features(),
              options.panic());
      stateMachine.beginMirrors(options.mirrors(), files.last);
      var replica =
          root.isPresent()
              ? root.get().replica.startBeside(folder, mode, stateMachine)
              : RaftReplica.start(options.limits(), folder, mode, hardState, stateMachine);
      try {
        var _ = onlyMirrored.map(entry -> replica.propose(entry).join());
        var metrics = new IndexMetrics(options.registry());
        var role = role(mode, replica, partitions, root, metrics);
        if (role instanceof Voter voter) {
          replica.startGuard(voter.peers().voters(), files.last, options.activity());
        }
        var index = new RaftIndex(options, folder, rows, hardState, replica, role, guard, metrics);
        index.isTrusted = hardState.mayVote();
        index.start(stateMachine, mode);
        return index;
      } catch (IOException | RuntimeException e) {
        replica.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      guard.ifPresent(RevertGuard::close);
      throw e;
    }
  }

  private static Optional<Partitions> partitions(
      Path path, ReplicaMode voter, ReplicaOptions options) throws IOException {
    if (voter instanceof ReplicaMode.Standalone) {
      return Optional.empty();
    }
    var folders = new PartitionFolders(path, voter.replicaId(), options.observer());
    folders.clean();
    return Optional.of(new Partitions(folders, options.observer()));
  }

  private static ReplicaRole role(
      ReplicaMode mode,
      RaftReplica replica,
      Optional<Partitions> partitions,
      Optional<RaftIndex> root,
      IndexMetrics metrics)
      throws IOException {
    if (mode instanceof ReplicaMode.Standalone(var mirrors)) {
      return new Standalone(mirrors);
    }
    var voters = IndexVoters.connect(mode.group(), mode.transport());
    var connections = voters.client().connections();
    var queries = new QueryBatcher(voters.client(), metrics);
    if (root.isPresent() && root.get().role instanceof RootPartition ofRoot) {
      voters.client().setServers(root.get()::peers);
      var check = replica.leaderCheck(connections, Optional.of(ofRoot.settingsPoll()));
      return new DataPartition(new Peers(voters, check, queries), root.get());
    }
    return new RootPartition(
        new Peers(voters, replica.leaderCheck(connections, Optional.empty()), queries),
        partitions.orElseThrow(),
        replica.settingsPoll(connections));
  }

  /** Starts to serve other processes, the background work, and the data partitions. */
  private void start(RatisStateMachine stateMachine, ReplicaMode mode) throws IOException {
    rows.changeCounter().reportTo(activity());
    stateMachine.setQueryHandler(this::respond);
    replica.serve(Kind.QUERY, this::respond);
    replica.serve(Kind.LOOKUPS, this::respond);
    stateMachine.setOnApplied(replica::snapshotIfDue);
    // Otherwise each command would wait for its timeout, and so delay the stop or the new start.
    stateMachine.setOnFailed(() -> batcher.close(Duration.ZERO));
    featureGate.start();
    freeSpace.start(activity());
    divergence.start();
    if (role instanceof RootPartition(var _, var partitions, var _)) {
      try {
        partitions.startAll(new IndexServer(mode, this, options));
      } catch (IOException | RuntimeException e) {
        // The caller closes the replica and the rows, which nothing may use afterwards.
        closed = true;
        metrics.close();
        stopWork();
        throw e;
      }
      replica.serve(Kind.INVITATION, partitions::accept);
    }
  }

  private static void requireGroup(Path path, IndexFolder folder, ReplicaMode replicaMode)
      throws IOException {
    if (!(replicaMode instanceof ReplicaMode.Standalone)
        && !folder.group().equals(replicaMode.groupId())) {
      throw new IOException(
          "index folder %s: belongs to the group %s, expected %s"
              .formatted(path, folder.group(), replicaMode.groupId()));
    }
  }

  @Override
  public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
      throws IOException {
    for (var command : commands) {
      FreeSpaceGuard.require(command, this::fullReason);
      if (command instanceof Command.SplitPartition && role instanceof Standalone) {
        throw new IOException("the index of a single server is not split: it has only one machine");
      }
    }
    for (var command : commands) {
      featureGate.require(command);
    }
    ReadScope.forget();
    return batcher.submitAll(commands);
  }

  private CompletableFuture<EntryOutcome> propose(byte[] entry) {
    return role instanceof Voter voter && !replica.isLeader()
        ? voter.peers().voters().client().propose(entry)
        : replica.propose(entry);
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    if (closed || refusesRequests) {
      throw new IOException("the index is closed");
    }
    long start = System.nanoTime();
    R result = execute(query);
    if (result instanceof Listing listing) {
      metrics.listed(listing.rowsRead());
    }
    metrics.queries(query).record(System.nanoTime() - start, TimeUnit.NANOSECONDS);
    return result;
  }

  private <R> R execute(Query<R> query) throws IOException {
    if (!(role instanceof Voter voter)) {
      return rows.query(query);
    }
    var emulated = featureGate.emulate(query);
    if (emulated.isPresent()) {
      return emulated.get();
    }
    featureGate.require(query);
    long deadline = System.nanoTime() + options.limits().submitTimeout().toNanos();
    var leader =
        new Query.Lookups<IOException>() {
          @Override
          public <T> T query(Query<T> sent) throws IOException {
            return LeaderRetry.until(
                () -> refusesRequests || System.nanoTime() - deadline > 0,
                sent,
                voter.peers().queries());
          }
        };
    var answer = answerHere(query, deadline, leader);
    // A split index confirms each query, because another partition may give the same request
    // settings that are newer than the rows of this replica.
    if (answer.filter(Answer::isOwn).isPresent() && bounds().equals(PartitionBounds.ALL)) {
      ReadScope.confirm(this);
    } else {
      ReadScope.forget();
    }
    return answer.isPresent() ? answer.get().result() : leader.query(query);
  }

  /** Answers a query linearizably; the result is empty if this replica cannot do that now. */
  private <R> Optional<Answer<R>> answerHere(
      Query<R> query, long deadlineNanos, Query.Lookups<IOException> leader) throws IOException {
    boolean mayFollow = role instanceof RootPartition && FollowerReads.canAnswer(query);
    if (mayFollow && ReadScope.hasConfirmed(this)) {
      return followerReads.read(query);
    }
    if (replica.isLeader()) {
      try {
        return Optional.of(
            new Answer<>(
                asLeader(List.of(query), deadlineNanos, hasSettings -> read(query, hasSettings)),
                true));
      } catch (NotLeaderException _) {
        // Another replica may lead now.
      }
    }
    return mayFollow && isSound()
        ? followerReads.ask(query, replica.term(), leader)
        : Optional.empty();
  }

  /** Returns true unless this replica may have forgotten something, or has a sick drive or link. */
  private boolean isSound() {
    return isTrusted
        && !isReverted()
        && !hasEntriesThatGroupLost()
        && !hasFoundDamage()
        && !health().impaired().containsKey(folder.replica());
  }

  private interface Read<T> {
    /**
     * @param hasSettings true if the settings in this process are the newest
     */
    T run(boolean hasSettings) throws IOException;
  }

  /**
   * Reads the rows while a majority confirms that this replica leads, and that this process has the
   * newest settings. The result includes everything that was acknowledged before this call.
   */
  private <T> T asLeader(List<? extends Query<?>> queries, long deadlineNanos, Read<T> read)
      throws IOException {
    long known = role instanceof DataPartition data ? data.root().rows.applied().index() : 0;
    var claim = voter().peers().leaderCheck().begin(queries);
    rows.awaitApplied(claim.committedIndex(), deadlineNanos);
    T result;
    long newestOfOthers;
    try {
      result = read.run(true);
    } finally {
      newestOfOthers = claim.await();
    }
    var settings = replica.settings();
    return settings.isEmpty() || settings.get().isCurrent(known, newestOfOthers)
        ? result
        : read.run(false);
  }

  /** Reads the rows, and in a data partition also the settings. */
  private <R> R read(Query<R> query, boolean hasSettings) throws IOException {
    if (query instanceof Query.OfFollower wrapped) {
      return typed(
          query,
          followerReads.hasCaughtUp(wrapped)
              ? Optional.empty()
              : Optional.of(responseTo(QueryFormat.decode(wrapped.query()), hasSettings)));
    }
    if (query instanceof Query.MeasurePartition measure) {
      return typed(query, rows.query(measure).withVoters(groupVoters()));
    }
    if (role instanceof DataPartition data && query instanceof Query.ReadAccessState access) {
      return typed(
          query, access.withObject(data.root().settings(access, hasSettings), rows::query));
    }
    return rows.query(query);
  }

  private Query.AccessState settings(Query.ReadAccessState access, boolean hasSettings)
      throws MovedException {
    if (hasSettings) {
      try {
        return rows.read(access.withoutObject());
      } catch (IOException _) {
        // This replica is damaged or being closed. The data partition goes on without it.
      }
    }
    throw new MovedException(Optional.empty());
  }

  /** The result has the type that the query declares. */
  @SuppressWarnings({"unchecked", "unused"})
  private static <R> R typed(Query<R> query, Object result) {
    return (R) result;
  }

  /** Handles queries of another process on a thread that may block. */
  private CompletableFuture<byte[]> respond(byte[] message) {
    var result = new CompletableFuture<byte[]>();
    Thread.ofVirtual()
        .start(() -> {
          try {
            result.complete(
                QueryBatchFormat.isBatch(message)
                    ? respondToBatch(QueryBatchFormat.decode(message))
                    : respondToOne(QueryFormat.decode(message)));
          } catch (IOException | RuntimeException e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  private byte[] respondToOne(Query<?> query) throws IOException {
    return switch (query) {
      case Query.ReadReplicaFreeSpace own ->
          QueryResponseFormat.encode(own, new Response.Success<>(freeSpace.freeBytes()));
      case Query.ReadReplicaRoom own ->
          QueryResponseFormat.encode(
              own, new Response.Success<>(otherPartitions().map(Partitions::room).orElse(0L)));
      case Query.ReadReplicaAz own ->
          QueryResponseFormat.encode(
              own, new Response.Success<>(voters().configuredAz(folder.replica())));
      case Query.ReadReplicaClock own ->
          QueryResponseFormat.encode(
              own, new Response.Success<>(StoreClock.of(options.clock()).machine().millis()));
      case Query.ReadReplicaDigest own ->
          QueryResponseFormat.encode(own, new Response.Success<>(rows.digest().at(own.logIndex())));
      case Query.ShareDemand own ->
          QueryResponseFormat.encode(
              own, new Response.Success<>(DemandExchange.follow(activity(), own.awakeMillis())));
      case Query.ReadReplicaFeatureLevel own -> respondWithLevel(own);
      case Query.OfRoot<?> _,
          Query.OfKey<?> _,
          Query.OfRange<?> _,
          Query.OfAllPartitions<?> _,
          Query.OfFollower _ ->
          asLeader(
              List.of(query), responseDeadline(), hasSettings -> responseTo(query, hasSettings));
    };
  }

  private static long responseDeadline() {
    return System.nanoTime() + LeaderRetry.RESPONSE_TIMEOUT.toNanos();
  }

  /** Reports the feature level only while the other replicas may count on this replica. */
  private byte[] respondWithLevel(Query.ReadReplicaFeatureLevel query) {
    return QueryResponseFormat.encode(
        query,
        isTrusted && !isReverted()
            ? new Response.Success<>((long) options.features().level())
            : new Response.Failure<>("this replica is damaged or being resynced"));
  }

  /** Executes queries of one message; the leader confirms its leadership once for all of them. */
  private byte[] respondToBatch(List<byte[]> messages) throws IOException {
    var queries = new ArrayList<Query<?>>(messages.size());
    for (var message : messages) {
      queries.add(QueryFormat.decode(message));
    }
    return QueryBatchFormat.encode(
        asLeader(queries, responseDeadline(), hasSettings -> responsesTo(queries, hasSettings)));
  }

  /** Executes queries one after the other while they are quick, and the rest in parallel. */
  private List<byte[]> responsesTo(List<Query<?>> queries, boolean hasSettings) throws IOException {
    var responses = new ArrayList<byte[]>(queries.size());
    long start = System.nanoTime();
    while (responses.size() < queries.size() && System.nanoTime() - start < QUICK_NANOS) {
      responses.add(responseTo(queries.get(responses.size()), hasSettings));
    }
    var slow = queries.subList(responses.size(), queries.size());
    if (!slow.isEmpty()) {
      responses.addAll(inParallel(slow, hasSettings));
    }
    return responses;
  }

  /** Executes queries so that their reads from the disk overlap. */
  private List<byte[]> inParallel(List<Query<?>> queries, boolean hasSettings) throws IOException {
    var work = new ArrayList<Callable<byte[]>>(queries.size());
    for (var query : queries) {
      work.add(() -> responseTo(query, hasSettings));
    }
    var responses = new ArrayList<byte[]>(queries.size());
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var result : threads.invokeAll(work)) {
        responses.add(result.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while executing queries for other processes");
    } catch (ExecutionException e) {
      throw new IOException(Failures.describe(e.getCause()), e.getCause());
    }
    return responses;
  }

  private <R> byte[] responseTo(Query<R> query, boolean hasSettings) {
    try {
      return QueryResponseFormat.encode(query, new Response.Success<>(read(query, hasSettings)));
    } catch (MovedException e) {
      return QueryResponseFormat.encode(query, new Response.Moved<>(e.next()));
    } catch (RenamingException e) {
      return QueryResponseFormat.encode(query, new Response.Renaming<>(e.transfers()));
    } catch (IOException | RuntimeException e) {
      return QueryResponseFormat.encode(query, new Response.Failure<>(Failures.describe(e)));
    }
  }

  /** Returns true while this replica lacks entries that it had; see {@link RevertGuard}. */
  boolean isReverted() {
    return guard.filter(RevertGuard::isReverted).isPresent();
  }

  /** Returns true if the group has continued without entries that this replica has committed. */
  boolean hasEntriesThatGroupLost() {
    return guard.filter(RevertGuard::hasDiverged).isPresent();
  }

  /** Returns the kept replicas of this server; only the root partition has them. */
  KeptReplicas kept() {
    return new KeptReplicas(folder.path());
  }

  /** Lets the status of each machine show that this replica differs from its peers. */
  void reportDivergence(boolean isOutvoted) throws IOException {
    new Divergence(folder.replica(), options.clock().instant(), isOutvoted)
        .save(role instanceof DataPartition data ? data.root() : this);
  }

  /** Stops reporting this replica as healthy to the others. */
  void markDamaged() {
    isTrusted = false;
  }

  /** Forces an election, so that the leader no longer relies on what it knew of this replica. */
  void restartElection() throws IOException {
    voters().restartElection();
  }

  /**
   * Lets the first of these voters that is healthy and up to date lead; returns false if none is.
   */
  boolean handOver(List<String> successors) throws IOException {
    var group = groupVoters();
    for (var id : replica.groupHealth().successors(successors)) {
      if (!id.equals(folder.replica()) && group.keepsUp(id)) {
        replica.handOver(id);
        return true;
      }
    }
    return false;
  }

  /** Hands the leadership over if this replica has it, trying each other voter once. */
  void resign() {
    var others = new ArrayList<>(new TreeSet<>(groupVoters().all()));
    Collections.rotate(others, group().hashCode());
    for (var id : replica.groupHealth().successors(others)) {
      try {
        if (!isLeader() || handOver(List.of(id))) {
          return;
        }
      } catch (IOException failure) {
        LOG.debug("cannot hand the index over to {}", id, failure);
      }
    }
  }

  /**
   * Fails the waiting and all further requests of this process. The replica still follows and
   * votes.
   */
  void refuseRequests() {
    refusesRequests = true;
    batcher.close(Duration.ZERO);
  }

  boolean isClosed() {
    return closed;
  }

  HealthMonitor health() {
    return replica.health();
  }

  /** Returns the replica that leads this partition, as far as this replica knows. */
  Optional<String> leader() {
    return replica.leader();
  }

  /** Lets one replica of a new partition stand for election at once. */
  void standIfFirstCandidate(RaftIndex root) throws IOException {
    var group = IndexGroup.of(bounds().own().orElseThrow());
    var candidate = root.leader().flatMap(group::firstCandidate);
    if (candidate.orElse(folder.replica()).equals(folder.replica())) {
      replica.standFirst(voters().client().connections());
    }
  }

  /** Returns the Raft group as this replica knows it. */
  PartitionUse.Voters groupVoters() {
    return replica.voters(bounds().own().map(Partition::replicaIds));
  }

  /** Returns the voters of the Raft group with their addresses. */
  List<RaftPeer> peers() {
    return replica.peers();
  }

  void reconnect(String peer) {
    replica.reconnect(peer);
  }

  /** Returns the client that changes the Raft group. */
  IndexVoters voters() {
    return voter().peers().voters();
  }

  private Voter voter() {
    if (role instanceof Voter voter) {
      return voter;
    }
    throw new IllegalStateException("a standalone replica has no group");
  }

  /** Returns true if Ratis has stopped this replica, as it does with a leader that was removed. */
  boolean hasStopped() {
    return replica.hasStopped();
  }

  /** Returns the replicas of data partitions in this process; only the root partition has them. */
  Optional<Partitions> otherPartitions() {
    return role instanceof RootPartition root ? Optional.of(root.partitions()) : Optional.empty();
  }

  List<RaftIndex> dataPartitions() {
    return otherPartitions().map(Partitions::running).orElse(List.of());
  }

  /**
   * Returns when this replica has applied everything that the group had committed before this call.
   */
  void awaitCaughtUp() throws IOException {
    long now = System.nanoTime();
    rows.awaitApplied(voters().commitNoOp(), now + options.limits().submitTimeout().toNanos());
  }

  @Override
  public Activity activity() {
    return options.activity();
  }

  @Override
  public Upgrade upgrade() throws IOException {
    return featureGate.state();
  }

  @Override
  public Upgrade finishUpgrade() throws IOException {
    return featureGate.finish();
  }

  @Override
  public Optional<String> fullReason() {
    return role instanceof DataPartition data ? data.root().fullReason() : freeSpace.fullReason();
  }

  /** Shrinks the replica's files as far as possible. */
  private void shrink(long spareBytes) throws IOException {
    if (role instanceof Voter && spareBytes < GroupHealth.MIN_FREE_BYTES / 2) {
      // A failed flush would restart the member, while the replica can wait for room.
      return;
    }
    var changes = rows.changeCounter().get();
    long changeCount = changes.ofData() + changes.ofSnapshots();
    if (changeCount == shrunkChangeCount && reserve().shortage().isPresent()) {
      // Nothing was deleted, and another program might take what the reserve lends.
      return;
    }
    shrunkChangeCount = changeCount;
    rows.shrink(spareBytes);
    replica.shrinkLog();
  }

  Reserve reserve() {
    return folder.reserve();
  }

  /** Returns the range of this partition; the same object until it changes. */
  @Override
  public PartitionBounds bounds() {
    return rows.bounds();
  }

  @Override
  public List<IndexSnapshots.Source> others() {
    return List.copyOf(dataPartitions());
  }

  /** Returns false while a new replica waits for its first entry or snapshot. */
  boolean hasRows() {
    return rows.applied().index() >= 0;
  }

  /** Returns true for a data partition that has applied no entry of a leader since its split. */
  boolean hasOnlyRowsOfSplit() {
    return rows.applied().term() == PartitionFolders.FIRST_TERM;
  }

  /** Returns the Raft group of this partition. */
  UUID group() {
    return folder.group();
  }

  /** Returns the digests of all partitions of which this process has a replica. */
  String stateHashes() {
    var others = dataPartitions();
    return stateHash() + others.stream().map(RaftIndex::stateHash).sorted().toList();
  }

  /** Returns true if this replica believes that it leads. */
  @Override
  public boolean isLeader() {
    return replica.isLeader();
  }

  /**
   * Copies the rows by hard links, as they are at some moment after this call.
   *
   * @param into a folder on the same file system that does not exist yet
   */
  @Override
  public void copyRows(Path into) throws IOException {
    rows.copy(into);
  }

  @Override
  public boolean hasShrunkFrom(long tableBytes) throws IOException {
    return TableFiles.isMostlyGarbage(tableBytes, rows.tableBytes().orElse(tableBytes));
  }

  @Override
  public Optional<IndexSnapshots.Changes> changeCount() {
    return Optional.of(rows.changeCounter().get());
  }

  @Override
  public boolean hasFoundDamage() {
    return rows.hasFoundDamage() || divergence.hasDiverged();
  }

  private long failedCount() {
    var others = dataPartitions();
    return divergence.failedCount()
        + others.stream().mapToLong(other -> other.divergence.failedCount()).sum();
  }

  @Override
  public Inspection inspect() throws IOException {
    folder.scrubIdentity();
    hardState.scrub();
    var badSector = IndexFolder.findBadSector(folder.path());
    if (badSector.isPresent()) {
      return new Inspection(0, List.of(badSector.get()));
    }
    var damage = new ArrayList<String>();
    long bytes = LogInspector.scrub(folder.segments(), rows.applied(), damage);
    bytes += rows.inspect(damage);
    if (divergence.hasDiverged()) {
      damage.add(
          "index replica %s: has applied other changes than its peers, which may run another build"
              .formatted(folder.replica()));
    }
    return new Inspection(bytes, damage);
  }

  /**
   * Returns a digest of this replica's state; it is equal on all replicas that applied the same
   * commands.
   */
  public String stateHash() {
    return rows.stateHash();
  }

  private Optional<IndexMirrors> mirrors() {
    return role instanceof Standalone(var mirrors) ? mirrors : Optional.empty();
  }

  /**
   * Cuts all replicas of this server off the network. Nothing that they do afterwards reaches
   * others, so tests can take their files as those of a crash.
   */
  void disconnect() throws IOException {
    replica.disconnect();
  }

  /** Fails all commands at once, because the replica can commit none any more. */
  void abandon() {
    mirrors().ifPresent(IndexMirrors::abandon);
    batcher.close(Duration.ZERO);
  }

  /** Ends the background work, the queue of commands, and the data partitions. */
  private void stopWork() throws IOException {
    featureGate.close();
    divergence.close();
    rows.stopShrinking();
    freeSpace.close();
    batcher.close();
    replica.stopMonitoring();
    guard.ifPresent(RevertGuard::stop);
    if (role instanceof Voter voter) {
      voter.peers().voters().close();
    }
    if (role instanceof RootPartition root) {
      root.partitions().close();
    }
  }

  /** Completes the queued commands, flushes the rows and unlocks the folder. */
  @Override
  public void close() throws IOException {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    // A failed device must not keep the other parts open.
    try (replica) {
      stopWork();
    } finally {
      mirrors().ifPresent(IndexMirrors::end);
      options.mirrors().ifPresent(MemberMirrors::end);
      guard.ifPresent(RevertGuard::close);
      metrics.close();
      try {
        rows.close(options.limits().drainTimeout());
      } finally {
        folder.close();
      }
    }
  }
}
