package ninebark.metadata.raft;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import ninebark.metadata.Command;
import ninebark.metadata.Listing;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upgrade;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.message.QueryBatchFormat;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.ReplicaService.Kind;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.shard.RocksMemory;
import org.apache.ratis.protocol.RaftPeer;

/**
 * The index replica in this process, standalone or member of a group.
 *
 * <p>A standalone replica reads its rows directly: a change is acknowledged after it was applied,
 * so a later query sees it. In a group, a leader first confirms that it still leads, and a follower
 * queries the leader. Threads: safe for any number.
 */
public final class RaftIndex implements PartitionClient, IndexSnapshots.Source {
  /** Time after which the queries of a batch probably read from the disk. */
  private static final long QUICK_NANOS = 1_000_000;

  private final IndexLimits config;
  private final IndexFolder folder;
  private final ReplicaRows rows;
  private final RaftReplica replica;
  private final Optional<IndexMirrors> mirrors;
  private final Optional<Partitions> partitions;

  /**
   * The replica of the first partition in this process, which has the settings of buckets and
   * identities; empty if this is it.
   */
  private final Optional<RaftIndex> first;

  private final Optional<IndexMembers> members;

  /** Asks the replicas of the first partition; shared by all in this process. */
  private final Optional<MajorityPoll> settingsPoll;

  private final Optional<LeaderCheck> leaderCheck;
  private final Optional<LeaderClient> leaderClient;
  private final Optional<QueryBatcher> queryBatcher;
  private final CommandBatcher batcher;

  private final Features features;
  private final FeatureLevelGate featureGate;

  private final FreeSpaceGuard freeSpace;
  private final DivergenceCheck divergence;
  private final IndexMetrics metrics;
  private final InstantSource clock;

  /** True unless the replica is damaged or being re-synced. */
  private volatile boolean isTrusted;

  private volatile boolean closed;

  private RaftIndex(
      IndexLimits config,
      IndexFolder folder,
      ReplicaRows rows,
      RaftReplica replica,
      Optional<IndexMirrors> mirrors,
      boolean isTrusted,
      Optional<IndexMembers> members,
      Optional<Partitions> partitions,
      Optional<RaftIndex> first,
      Features features,
      InstantSource clock,
      MeterRegistry registry)
      throws IOException {
    this.partitions = partitions;
    this.first = first;
    this.config = config;
    this.folder = folder;
    this.rows = rows;
    this.replica = replica;
    this.mirrors = mirrors;
    this.isTrusted = isTrusted;
    this.leaderClient = members.map(IndexMembers::client);
    this.members = members;
    this.settingsPoll =
        first.isPresent()
            ? first.get().settingsPoll
            : leaderClient.map(client -> replica.settingsPoll(client.connections()));
    this.leaderCheck =
        leaderClient.map(
            client -> replica.leaderCheck(client.connections(), first.flatMap(_ -> settingsPoll)));
    first.ifPresent(ofFirst -> leaderClient.orElseThrow().setServers(ofFirst::peers));
    this.features = features;
    // A partition may move to any server.
    this.featureGate =
        new FeatureLevelGate(this, first.map(RaftIndex::members).or(() -> members), features);
    this.freeSpace =
        new FreeSpaceGuard(
            Optional.of(folder.log()), members.filter(_ -> first.isEmpty()), this::shrink);
    this.divergence = new DivergenceCheck(this, rows);
    this.clock = clock;
    this.metrics = new IndexMetrics(registry);
    this.queryBatcher = leaderClient.map(link -> new QueryBatcher(link, metrics));
    this.batcher = new CommandBatcher(config, clock, UUID.randomUUID(), this::propose, metrics);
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
    return open(path, new ReplicaMembership.Standalone(), config, memory, clock, registry, panic);
  }

  /**
   * Opens a replica of any membership. A member of a group returns when it has started. It accepts
   * commands as soon as a majority is available; until then they wait.
   */
  public static RaftIndex open(
      Path path,
      ReplicaMembership replicaMembership,
      IndexLimits config,
      RocksMemory memory,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic)
      throws IOException {
    return open(
        path,
        replicaMembership,
        false,
        config,
        memory,
        Features.OF_THIS_BUILD,
        clock,
        registry,
        panic);
  }

  /**
   * @param resync true to delete the rows and log and re-sync them from the other replicas: see
   *     {@link ReplicaResync}
   */
  static RaftIndex open(
      Path path,
      ReplicaMembership replicaMembership,
      boolean resync,
      IndexLimits config,
      RocksMemory memory,
      Features features,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic)
      throws IOException {
    return open(
        path,
        replicaMembership,
        resync,
        config,
        memory,
        features,
        clock,
        registry,
        panic,
        _ -> {},
        Optional.empty());
  }

  /**
   * @param splits receives the steps of splits on this replica
   * @param first the replica of the first partition in this process, for one of another partition
   */
  static RaftIndex open(
      Path path,
      ReplicaMembership replicaMembership,
      boolean resync,
      IndexLimits config,
      RocksMemory memory,
      Features features,
      InstantSource clock,
      MeterRegistry registry,
      Consumer<Throwable> panic,
      Partitions.Observer splits,
      Optional<RaftIndex> first)
      throws IOException {
    var folder = IndexFolder.open(path, replicaMembership.replicaId(), replicaMembership.groupId());
    try {
      requireGroup(path, folder, replicaMembership);
      var hardState = new HardState(folder, !resync);
      hardState.check();
      if (resync) {
        ReplicaResync.deleteData(folder);
      } else if (hardState.exists() && ReplicaRows.areMissing(folder)) {
        LogInspector.requireBeginning(folder.segments());
      }
      var rows = ReplicaRows.open(folder, memory);
      try {
        requireLevel(path, rows, features);
        var inGroup = replicaMembership;
        if (first.isPresent()) {
          inGroup = first.get().partitions.orElseThrow().begin(folder, rows, replicaMembership);
          hardState.check();
        }
        long last =
            LogInspector.inspect(folder.segments(), rows.applied(), folder.installedPosition());
        var partitions =
            first.isPresent()
                ? first.get().partitions
                : partitions(path, replicaMembership, splits);
        if (partitions.isPresent()) {
          partitions.get().complete(rows.store());
        }
        var stateMachine =
            new RatisStateMachine(
                rows, new Checkpoints(folder), hardState, replicaMembership, partitions, panic);
        if (replicaMembership.indexMirrors().isPresent()) {
          replicaMembership.indexMirrors().get().begin(rows, last, config.deviceTimeout(), panic);
        }
        var replica =
            first.isPresent()
                ? first.get().replica.startBeside(folder, inGroup, hardState, stateMachine)
                : RaftReplica.start(
                    config, folder, replicaMembership, !resync, hardState, stateMachine);
        try {
          var index =
              new RaftIndex(
                  config,
                  folder,
                  rows,
                  replica,
                  replicaMembership.indexMirrors(),
                  !resync,
                  members(inGroup),
                  partitions,
                  first,
                  features,
                  clock,
                  registry);
          stateMachine.setQueryHandler(index::respond);
          replica.serve(Kind.QUERY, index::respond);
          replica.serve(Kind.LOOKUPS, index::respond);
          stateMachine.setOnApplied(replica::snapshotIfDue);
          index.featureGate.start();
          index.freeSpace.start();
          index.divergence.start();
          if (partitions.isPresent() && first.isEmpty()) {
            IndexServer.Starter starter =
                (place, membership, again) ->
                    open(
                        place,
                        membership,
                        again,
                        config,
                        memory,
                        features,
                        clock,
                        new SimpleMeterRegistry(),
                        failure -> panic.accept(PartitionReplica.recordDamage(place, failure)),
                        _ -> {},
                        Optional.of(index));
            index.startPartitions(
                new IndexServer(
                    replicaMembership.replicaId(),
                    index,
                    group(replicaMembership),
                    replicaMembership.transport(),
                    config,
                    clock,
                    starter));
          }
          return index;
        } catch (IOException | RuntimeException e) {
          replica.close();
          throw e;
        }
      } catch (IOException | RuntimeException e) {
        replicaMembership.indexMirrors().ifPresent(IndexMirrors::end);
        rows.close();
        throw e;
      }
    } catch (IOException | RuntimeException e) {
      folder.close();
      throw e;
    }
  }

  private static Optional<Partitions> partitions(
      Path path, ReplicaMembership member, Partitions.Observer splits) throws IOException {
    if (member instanceof ReplicaMembership.Standalone) {
      return Optional.empty();
    }
    var folders = new PartitionFolders(path, member.replicaId(), splits);
    folders.clean();
    return Optional.of(new Partitions(folders, splits));
  }

  private void startPartitions(IndexServer server) throws IOException {
    try {
      partitions.orElseThrow().startAll(server);
    } catch (IOException | RuntimeException e) {
      partitions.orElseThrow().close();
      throw e;
    }
    replica.serve(Kind.INVITATION, partitions.orElseThrow()::accept);
  }

  private static IndexGroup group(ReplicaMembership replicaMembership) {
    return switch (replicaMembership) {
      case ReplicaMembership.Standalone _ ->
          throw new IllegalArgumentException("a standalone replica has no group");
      case ReplicaMembership.InitialMember(var group, var _, var _) -> group;
      case ReplicaMembership.JoiningMember(var group, var _, var _) -> group;
    };
  }

  /** Refuses a replica that uses features which this build does not know. */
  private static void requireLevel(Path path, ReplicaRows rows, Features features)
      throws IOException {
    long used = rows.query(new Query.ReadFeatureLevel());
    if (used > features.level()) {
      throw new IOException(
          ("index folder %s: uses feature level %d, but this release knows %d. The upgrade was"
                  + " finished: start the newer release again")
              .formatted(path, used, features.level()));
    }
  }

  private static void requireGroup(
      Path path, IndexFolder folder, ReplicaMembership replicaMembership) throws IOException {
    if (!(replicaMembership instanceof ReplicaMembership.Standalone)
        && !folder.group().equals(replicaMembership.groupId())) {
      throw new IOException(
          "index folder %s: belongs to the group %s, expected %s"
              .formatted(path, folder.group(), replicaMembership.groupId()));
    }
  }

  private static Optional<IndexMembers> members(ReplicaMembership replicaMembership)
      throws IOException {
    return switch (replicaMembership) {
      case ReplicaMembership.Standalone _ -> Optional.empty();
      case ReplicaMembership.InitialMember(var group, var self, var transport) ->
          Optional.of(IndexMembers.connect(group, transport));
      case ReplicaMembership.JoiningMember(var group, var self, var transport) ->
          Optional.of(IndexMembers.connect(group, transport));
    };
  }

  @Override
  public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
      throws IOException {
    for (var command : commands) {
      FreeSpaceGuard.require(command, freeSpace::fullReason);
      if (command instanceof Command.SplitPartition && partitions.isEmpty()) {
        throw new IOException("the index of a single server is not split: it has only one machine");
      }
    }
    for (var command : commands) {
      featureGate.require(command);
    }
    return batcher.submitAll(commands);
  }

  private CompletableFuture<EntryOutcome> propose(byte[] entry) {
    return leaderClient.isEmpty() || replica.isLeader()
        ? replica.propose(entry)
        : leaderClient.get().propose(entry);
  }

  @Override
  public <R> R query(Query<R> query) throws IOException {
    if (closed) {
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
    if (queryBatcher.isEmpty()) {
      return rows.query(query);
    }
    featureGate.require(query);
    long deadline = System.nanoTime() + config.submitTimeout().toNanos();
    if (replica.isLeader()) {
      try {
        return asLeader(deadline, hasSettings -> read(query, hasSettings));
      } catch (NotLeaderException e) {
        // Another replica may lead now.
      }
    }
    return LeaderRetry.until(deadline, query, queryBatcher.get());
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
  private <T> T asLeader(long deadlineNanos, Read<T> read) throws IOException {
    long known = first.map(ofFirst -> ofFirst.rows.applied().index()).orElse(0L);
    var claim = leaderCheck.orElseThrow().begin();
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

  /** Reads the rows, and for a request to another than the first partition also the settings. */
  private <R> R read(Query<R> query, boolean hasSettings) throws IOException {
    if (query instanceof Query.MeasurePartition measure) {
      return typed(query, rows.query(measure).withMembers(groupMembers()));
    }
    if (first.isEmpty() || !(query instanceof Query.ReadAccessState access)) {
      return rows.query(query);
    }
    return typed(query, access.withObject(settings(access, hasSettings), rows::query));
  }

  private Query.AccessState settings(Query.ReadAccessState access, boolean hasSettings)
      throws MovedException {
    if (hasSettings) {
      try {
        return first.orElseThrow().rows.read(access.withoutObject());
      } catch (IOException _) {
        // That replica is damaged or being closed, which concerns it alone.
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
        .start(
            () -> {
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
      case Query.ReadReplicaAz own ->
          QueryResponseFormat.encode(
              own, new Response.Success<>(members().configuredAz(folder.replica())));
      case Query.ReadReplicaFeatureLevel own -> respondWithLevel(own);
      default -> asLeader(responseDeadline(), hasSettings -> responseTo(query, hasSettings));
    };
  }

  private static long responseDeadline() {
    return System.nanoTime() + LeaderRetry.RESPONSE_TIMEOUT.toNanos();
  }

  /** Reports the feature level only while the other replicas may count on this one. */
  private byte[] respondWithLevel(Query.ReadReplicaFeatureLevel query) {
    return QueryResponseFormat.encode(
        query,
        isTrusted
            ? new Response.Success<>((long) features.level())
            : new Response.Failure<>("this replica is damaged or being re-synced"));
  }

  /** Executes queries of one message; the leader confirms its leadership once for all of them. */
  private byte[] respondToBatch(List<byte[]> queries) throws IOException {
    return QueryBatchFormat.encode(
        asLeader(responseDeadline(), hasSettings -> responsesTo(queries, hasSettings)));
  }

  /** Executes queries one after the other while they are quick, and the rest in parallel. */
  private List<byte[]> responsesTo(List<byte[]> queries, boolean hasSettings) throws IOException {
    var responses = new ArrayList<byte[]>(queries.size());
    long start = System.nanoTime();
    while (responses.size() < queries.size() && System.nanoTime() - start < QUICK_NANOS) {
      responses.add(responseTo(QueryFormat.decode(queries.get(responses.size())), hasSettings));
    }
    var slow = queries.subList(responses.size(), queries.size());
    if (!slow.isEmpty()) {
      responses.addAll(inParallel(slow, hasSettings));
    }
    return responses;
  }

  /** Executes queries so that their reads from the disk overlap. */
  private List<byte[]> inParallel(List<byte[]> queries, boolean hasSettings) throws IOException {
    var work = new ArrayList<Callable<byte[]>>(queries.size());
    for (var query : queries) {
      work.add(() -> responseTo(QueryFormat.decode(query), hasSettings));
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
      throw new IOException(e.getCause().getMessage(), e.getCause());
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
      return QueryResponseFormat.encode(query, new Response.Failure<>(e.toString()));
    }
  }

  /** Stops reporting this replica as healthy to the others. */
  void markDamaged() {
    isTrusted = false;
  }

  /** Forces an election, so that the leader no longer relies on what it knew of this replica. */
  void restartElection() throws IOException {
    members().restartElection();
  }

  /** Returns the replica that leads this partition, as far as this one knows. */
  Optional<String> leader() {
    return replica.leader();
  }

  /** Lets one replica of a new partition stand for election at once. */
  void standIfFirstCandidate() throws IOException {
    var group = IndexGroup.of(bounds().own().orElseThrow());
    var candidate = first.flatMap(RaftIndex::leader).flatMap(group::firstCandidate);
    if (candidate.orElse(folder.replica()).equals(folder.replica())) {
      replica.standFirst(leaderClient.orElseThrow().connections());
    }
  }

  /** Returns the Raft group as this replica knows it. */
  PartitionUse.Members groupMembers() {
    return replica.members(bounds().own().map(Partition::replicaIds));
  }

  /** Returns the members of the Raft group with their addresses. */
  List<RaftPeer> peers() {
    return replica.peers();
  }

  /** Returns the client that changes the Raft group. */
  IndexMembers members() {
    return members.orElseThrow();
  }

  /** Returns true if Ratis has stopped this replica, as it does with one that was removed. */
  boolean hasStopped() {
    return replica.hasStopped();
  }

  /** Returns the replicas of the partitions behind the first one in this process. */
  Optional<Partitions> otherPartitions() {
    return partitions;
  }

  /**
   * Returns when this replica has applied everything that the group had committed before this call.
   */
  void awaitCaughtUp() throws IOException {
    long now = System.nanoTime();
    rows.awaitApplied(members().commitNoOp(clock), now + config.submitTimeout().toNanos());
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
    return freeSpace.fullReason();
  }

  /** Shrinks the replica's files as far as possible. */
  private void shrink(long spareBytes) throws IOException {
    rows.shrink(spareBytes);
    replica.shrinkLog();
  }

  /** Returns the range of this partition; the same object until it changes. */
  @Override
  public PartitionBounds bounds() {
    return rows.bounds();
  }

  @Override
  public List<IndexSnapshots.Source> others() {
    return partitions
        .<List<IndexSnapshots.Source>>map(all -> List.copyOf(all.running()))
        .orElse(List.of());
  }

  /** Returns false while a new replica waits for its first entry or snapshot. */
  boolean hasRows() {
    return rows.applied().index() >= 0;
  }

  /** Returns the Raft group of this partition. */
  UUID group() {
    return folder.group();
  }

  /** Returns the digests of all partitions of which this process has a replica. */
  String stateHashes() {
    var others = partitions.map(Partitions::running).orElse(List.of());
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
  public boolean hasFoundDamage() {
    return rows.hasFoundDamage() || divergence.hasDiverged();
  }

  private long failedCount() {
    var others = partitions.map(Partitions::running).orElse(List.of());
    return divergence.failedCount()
        + others.stream().mapToLong(other -> other.divergence.failedCount()).sum();
  }

  @Override
  public Inspection inspect() throws IOException {
    var damage = new ArrayList<String>();
    long bytes = LogInspector.scrub(folder.segments(), rows.applied(), damage);
    bytes += rows.inspect(damage);
    if (divergence.hasDiverged()) {
      damage.add(
          "index replica %s: other commands failed than on the leader, which may run another build"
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

  /** Fails all commands at once, because the replica can commit none any more. */
  void abandon() {
    mirrors.ifPresent(IndexMirrors::abandon);
    batcher.close(Duration.ZERO);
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
    featureGate.close();
    divergence.close();
    rows.stopShrinking();
    freeSpace.close();
    batcher.close();
    if (leaderClient.isPresent()) {
      leaderClient.get().close();
    }
    // A failed device must not keep the other parts open.
    try {
      if (first.isEmpty() && partitions.isPresent()) {
        partitions.get().close();
      }
      replica.close();
    } finally {
      mirrors.ifPresent(IndexMirrors::end);
      metrics.close();
      try {
        rows.close(config.drainTimeout());
      } finally {
        folder.close();
      }
    }
  }
}
