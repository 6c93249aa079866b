package ninebark.metadata.raft.replica;

import java.io.File;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.OutcomeFormat;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.raft.GroupVoters;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.client.LeaderRouter;
import ninebark.metadata.raft.health.FollowerLag;
import ninebark.metadata.raft.health.GroupHealth;
import ninebark.metadata.raft.health.HealthMonitor;
import ninebark.metadata.raft.health.ProbeReply;
import ninebark.metadata.raft.health.Succession;
import ninebark.metadata.raft.storage.LogPurge;
import ninebark.metadata.raft.transport.AcceptedPeers;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.metadata.raft.transport.MovedReplicas;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.metadata.ratis.ElectionTimeouts;
import ninebark.metadata.ratis.FsyncedGrpc;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.metadata.ratis.LogOpening;
import ninebark.metadata.ratis.NoNetwork;
import ninebark.metadata.ratis.RatisInternals;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Reserve;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one replica of one partition in Apache Ratis. This class configures Ratis, proposes entries,
 * answers other processes and decides when the log is shortened. It treats entries as bytes: {@link
 * RaftIndex} above it knows commands and queries, and {@link RatisStateMachine} below it applies
 * them.
 *
 * <p>A process has one Ratis server. The replica of the root partition creates it in {@link #start}
 * and closes it, and those of data partitions join it with {@link #startBeside}.
 *
 * <h2>States</h2>
 *
 * Ratis keeps the state, and this class observes it and triggers some of its changes.
 *
 * <ul>
 *   <li><b>Joining.</b> A new replica starts with an empty group, and receives the log once {@link
 *       IndexVoters} has asked the leader to add it. It then becomes a follower.
 *   <li><b>Follower.</b> It appends the leader's entries, and becomes a candidate if no leader is
 *       heard for an election timeout. It does not wait for that timeout if the leader hands over
 *       to it, if {@link Succession} finds the leader impaired, or if it is to be the first leader
 *       of a new partition ({@link #standFirst}).
 *   <li><b>Candidate.</b> After a timeout it asks for pre-votes first, so that a replica that was
 *       cut off cannot depose a working leader. It leads if a majority elects it, and otherwise
 *       follows again.
 *   <li><b>Leader.</b> Only once it has applied all that was committed before is {@link #isLeader}
 *       true, and it takes the entries of other processes. It follows again if it learns of a later
 *       term, loses its majority, or {@linkplain #handOver hands over}. A standalone replica elects
 *       itself before {@link #start} returns.
 *   <li><b>Stopped.</b> Either {@link #close} or Ratis has ended it, as Ratis does with a leader
 *       that was removed ({@link #hasStopped}). This state is final, so the owner must open a new
 *       replica.
 * </ul>
 *
 * <h2>Requests</h2>
 *
 * The votes, appends and snapshots of other replicas are served from {@link #startGuard} on,
 * through the corrections in {@link ninebark.metadata.ratis}. The same port serves these further
 * kinds:
 *
 * <ul>
 *   <li>{@code ENTRY} proposes an entry. Only the leader accepts it, and a retry joins the attempt
 *       that still waits.
 *   <li>{@code TERM} returns the term, for a {@link LeaderCheck}. With a body, it is a probe of
 *       health or a comparison of logs.
 *   <li>{@code SETTINGS} returns the newest change in the root partition's {@link SettingsLog}.
 *   <li>{@code FORWARD} passes a request on to the leader, for a client that cannot reach it.
 *   <li>{@code QUERY}, {@code LOOKUPS} and {@code INVITATION} have handlers that {@link RaftIndex}
 *       sets with {@link #serve}.
 * </ul>
 *
 * <h2>The log</h2>
 *
 * An entry is appended, committed, applied to the rows in memory, flushed with the rows, and at
 * last purged. Until the flush, the log holds its only durable copy on this replica. {@link
 * #snapshotIfDue} starts the last two steps, with at most one such flush at a time.
 *
 * <p>Threads: safe.
 */
final class RaftReplica implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftReplica.class);

  /**
   * Time without a leader after which a follower starts an election. A failed leader is replaced
   * within some 1.5 s, while a garbage collection pause or a slow fsync does not cause an election.
   */
  private static final Duration ELECTION_TIMEOUT_MIN = Duration.ofMillis(500);

  private static final Duration ELECTION_TIMEOUT_MAX = Duration.ofSeconds(1);

  /** Longest wait for entries to be applied before the replica is closed. */
  private static final Duration UPDATER_TIMEOUT = Duration.ofSeconds(5);

  /** A replica whose log has failed never finishes closing, but it applies nothing any more. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

  /** Writes wait during a hand-over, so it is given up after this time. */
  private static final Duration HAND_OVER_TIMEOUT = Duration.ofMillis(1500);

  /** More than the fields that Ratis adds to an entry. */
  private static final int ENTRY_FIELD_BYTES = 4096;

  private static final long SNAPSHOT_SECONDS = 60;
  private static final int SNAPSHOT_CHUNK_BYTES = 8 << 20;
  private static final int SNAPSHOT_CHUNKS_IN_FLIGHT = 2;
  private static final Duration SNAPSHOT_CHUNK_TIMEOUT = Duration.ofSeconds(4);

  /**
   * The rows are flushed in this interval, if there were at least {@link #FLUSH_ENTRIES}. After a
   * crash, the start replays the entries since then, a millisecond each until their code is
   * compiled.
   */
  private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(5);

  private static final long FLUSH_ENTRIES = 200;

  static {
    // Otherwise Ratis publishes its metrics by JMX, which takes a tenth of the start.
    MetricRegistries.global().addReporterRegistration(_ -> {}, _ -> {});
  }

  private final IndexLimits config;
  private final RatisStateMachine stateMachine;
  private final RaftServer server;
  private final HostedGroups groups;
  private final HealthMonitor health;
  private final boolean isRoot;

  /** The log of the root partition. */
  private final SettingsLog settings;

  private final RaftClientAsynchronousProtocol direct;

  /**
   * True if the newest log segment was allocated from the reserve, which has room for only a few.
   */
  private volatile boolean livesOnReserve;

  private final RaftServer.Division division;
  private final ReplicaService service;
  private final LogPurge logPurge;
  private final Reserve reserve;
  private final AwaitToRun cacheEviction;
  private final FollowerLag lag = new FollowerLag(System::nanoTime);
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private final AtomicBoolean isFlushing = new AtomicBoolean();

  /** The entries of other processes that wait for their outcome, so that a retry can join them. */
  private final Map<ByteString, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();

  /** Start of the last flush. Threads: the updater's. */
  private long flushNanos = System.nanoTime();

  private RaftReplica(
      IndexLimits config,
      IndexFolder folder,
      RatisStateMachine stateMachine,
      RaftServer server,
      HostedGroups groups,
      HealthMonitor health,
      boolean isRoot,
      SettingsLog settings,
      RaftServer.Division division,
      ReplicaService service) {
    this.groups = groups;
    this.health = health;
    this.isRoot = isRoot;
    this.settings = settings;
    this.config = config;
    this.stateMachine = stateMachine;
    this.server = server;
    this.division = division;
    this.service = service;
    this.logPurge = new LogPurge(config, folder, division, stateMachine.isStandalone());
    this.reserve = folder.reserve();
    this.cacheEviction = RatisInternals.cacheEviction(division.getRaftLog());
    RatisInternals.keepSignals(division);
    // The division accepts requests directly, without a hop through the server's thread pool.
    this.direct = division instanceof RaftClientAsynchronousProtocol takes ? takes : server;
  }

  /**
   * Starts the replica. When this returns, a standalone replica is ready; a voter of a group may
   * still wait for a leader.
   */
  static RaftReplica start(
      IndexLimits config,
      IndexFolder folder,
      ReplicaMode replicaMode,
      HardState hardState,
      RatisStateMachine stateMachine)
      throws IOException {
    PinnedFolder.createDirectories(folder.log());
    var groupId = RaftGroupId.valueOf(folder.group());
    var properties = properties(config, folder);
    var peerId = RaftPeerId.valueOf(replicaMode.replicaId());
    var service = new ReplicaService();
    var health = new HealthMonitor(folder);
    var groups = new HostedGroups(health);
    stateMachine.addTo(groups, groupId);
    RaftGroup group;
    Parameters parameters;
    switch (replicaMode) {
      case ReplicaMode.Standalone _ -> {
        configureStandalone(properties);
        var peer = RaftPeer.newBuilder().setId(peerId).setAddress("no-network:0").build();
        group = RaftGroup.valueOf(groupId, peer);
        parameters = new Parameters();
      }
      case ReplicaMode.InitialVoter(var founders, var self, var transport) -> {
        transport.check(founders.peers());
        configureNetwork(properties, founders.peer(self));
        group = founders.raftGroup();
        parameters = parameters(transport, groups, service);
      }
      case ReplicaMode.JoiningVoter(var known, var self, var transport) -> {
        transport.check(known.peers());
        configureNetwork(properties, known.peer(self));
        group = RaftGroup.valueOf(groupId);
        parameters = parameters(transport, groups, service);
      }
    }

    requireSafe(properties);
    var server =
        RaftServer.newBuilder()
            .setServerId(peerId)
            .setGroup(group)
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachineRegistry(groups)
            .setProperties(properties)
            .setParameters(parameters)
            .build();
    try {
      if (!(replicaMode instanceof ReplicaMode.Standalone)) {

        // A leader reads this again, to retry requests that were lost.
        RaftServerConfigKeys.Rpc.setRequestTimeout(
            properties, millis(ELECTION_TIMEOUT_MAX.toMillis()));
      }
      LogOpening.run(server, folder, server::start);
      var division = server.getDivision(groupId);
      var replica =
          new RaftReplica(
              config,
              folder,
              stateMachine,
              server,
              groups,
              health,
              true,
              SettingsLog.of(division, hardState.mayVote()),
              division,
              service);
      replica.finishStart(folder);
      return replica;
    } catch (IOException | RuntimeException e) {
      service.refuseConnections();
      server.close();
      if (e instanceof CompletionException) {
        throw new IOException(
            "cannot open the log of the index: " + Failures.describe(e.getCause()), e);
      }
      throw e;
    }
  }

  private static Parameters parameters(
      IndexTransport transport, HostedGroups groups, ReplicaService service) {
    var parameters = transport.parameters();
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) ->
            service.customize(builder, types).intercept(new AcceptedPeers(transport)));
    FsyncedGrpc.setGroups(parameters, groups);
    return parameters;
  }

  /** Fsyncs the folders themselves, which are new at the first start. */
  private static void fsyncNew(IndexFolder folder) throws IOException {
    Folders.fsync(folder.segments());
    Folders.fsync(folder.segments().getParent());
    Folders.fsync(folder.log());
  }

  /** Starts a replica of another partition in the same Ratis server. */
  RaftReplica startBeside(IndexFolder folder, ReplicaMode mode, RatisStateMachine stateMachine)
      throws IOException {
    PinnedFolder.createDirectories(folder.log());
    var id = RaftGroupId.valueOf(mode.groupId());
    var group =
        mode instanceof ReplicaMode.InitialVoter(var founders, var _, var _)
            ? founders.raftGroup()
            : RaftGroup.valueOf(id);
    stateMachine.addTo(groups, id);
    synchronized (server) {
      // Ratis reads these properties when it starts the new group.
      setSegmentSize(server.getProperties(), config.dataSegmentBytes());
      var add =
          GroupManagementRequest.newAdd(
              clientId, server.getId(), calls.incrementAndGet(), group, false);
      LogOpening.run(
          server,
          folder,
          () -> {
            var reply = server.groupManagement(add);
            if (!reply.isSuccess()) {
              throw new IOException("cannot start the replica of a partition: " + reply);
            }
          });
    }
    var replica =
        new RaftReplica(
            config,
            folder,
            stateMachine,
            server,
            groups,
            health,
            false,
            settings,
            server.getDivision(id),
            service);
    replica.finishStart(folder);
    return replica;
  }

  private static void setElectionTimeouts(RaftProperties properties) {
    var min = millis(ELECTION_TIMEOUT_MIN.toMillis());
    var max = millis(ELECTION_TIMEOUT_MAX.toMillis());
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, min);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, max);
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, min);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, max);
  }

  /**
   * Stands for the first election of a new partition as soon as a majority of its replicas runs.
   * Otherwise its clients would wait for a timeout.
   */
  void standFirst(ReplicaConnections connections) throws IOException {
    var others = new MajorityPoll(division, connections, Kind.TERM);
    var deadline = Deadline.after(ELECTION_TIMEOUT_MAX);
    while (division.getInfo().getCurrentTerm() == PartitionFolders.FIRST_TERM
        && !deadline.left().isZero()) {
      if (others.ask().handle((_, failure) -> failure == null).join()) {
        var self = server.getId().toByteString();
        var request =
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(self)
                .setReplyId(self)
                .setRaftGroupId(
                    RaftGroupIdProto.newBuilder()
                        .setId(division.getMemberId().getGroupId().toByteString()));
        // Ratis refuses this if a later term has begun.
        var lastEntry = TermIndexProto.newBuilder().setTerm(PartitionFolders.FIRST_TERM);
        server.startLeaderElection(
            StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(request)
                .setLeaderLastEntry(lastEntry)
                .build());
        return;
      }
      pause(Duration.ofMillis(10));
    }
  }

  private static void configureStandalone(RaftProperties properties) {
    RaftConfigKeys.Rpc.setType(properties, new NoNetwork());
    // A standalone replica need not wait for other candidates.
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(5));
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(10));
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, millis(100));
    // A leader looks for its majority at this interval.
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.ONE_MINUTE);
  }

  private static void configureNetwork(RaftProperties properties, IndexPeer self) {
    RaftConfigKeys.Rpc.setType(properties, new FsyncedGrpc());
    var present = IndexPeer.at(self.id(), MovedReplicas.locate(self.address()), self.az());
    GrpcConfigKeys.Server.setHost(properties, present.host());
    GrpcConfigKeys.Server.setPort(properties, present.port());
    configureSnapshotTransfers(properties);
    setElectionTimeouts(properties);
    // The server reads this once, for votes.
    RaftServerConfigKeys.Rpc.setRequestTimeout(properties, ElectionTimeouts.LONGEST);
    RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
    // By default, replicas that got no processor for 300 ms neither lead nor stand for election. On
    // an overloaded machine that may be all of them.
    RaftServerConfigKeys.setSleepDeviationThreshold(properties, TimeDuration.ONE_DAY);
    // A leader that stood still for a moment may be the only replica with all committed entries. By
    // default it would wait ten seconds for another leader.
    RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(
        properties, millis(2 * ELECTION_TIMEOUT_MAX.toMillis()));
    // Voters change one at a time, so a majority of the old voters includes voters of the new
    // group.
    RaftServerConfigKeys.LeaderElection.setMemberMajorityAdd(properties, false);
    RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, true);
    // CorrectedReplica appends one request after the other. Ratis' own queue would wait for ever
    // for entries that a snapshot has replaced.
    RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    // By default a leader waits five seconds before it contacts a replica again that was offline.
    // Until then that replica has no leader, starts elections that it cannot win, and lacks the
    // entries that it needs to take over.
    RaftServerConfigKeys.Log.Appender.setRetryPolicy(
        properties, "1ms,10, 100ms," + Integer.MAX_VALUE);
  }

  /**
   * A transfer begins again unless the chunks in flight are acknowledged within the sum of their
   * timeouts. That sum must be short, because a leader waits as long for a replica that went
   * offline. With Ratis' default of 128 MiB in flight, a slow or busy replica would never get its
   * snapshot.
   */
  private static void configureSnapshotTransfers(RaftProperties properties) {
    RaftServerConfigKeys.Log.Appender.setSnapshotChunkSizeMax(
        properties, SizeInBytes.valueOf(SNAPSHOT_CHUNK_BYTES));
    GrpcConfigKeys.Server.setInstallSnapshotRequestElementLimit(
        properties, SNAPSHOT_CHUNKS_IN_FLIGHT);
    GrpcConfigKeys.Server.setInstallSnapshotRequestTimeout(
        properties, millis(SNAPSHOT_CHUNK_TIMEOUT.toMillis()));
  }

  /**
   * Refuses Ratis settings that could lose an acknowledged change or allow outdated reads.
   *
   * @throws IllegalStateException naming the setting
   */
  static void requireSafe(RaftProperties properties) {
    require(
        RaftServerConfigKeys.Read.option(properties)
            == RaftServerConfigKeys.Read.Option.LINEARIZABLE,
        "reads are not linearizable");
    require(
        !RaftServerConfigKeys.Read.leaderLeaseEnabled(properties),
        "leader leases depend on clocks");
    require(
        !RaftServerConfigKeys.Log.unsafeFlushEnabled(properties),
        "entries would be acknowledged before they are fsynced");
    require(
        !RaftServerConfigKeys.Log.asyncFlushEnabled(properties), "a failed fsync would be ignored");
    require(
        !RaftServerConfigKeys.Log.useMemory(properties), "the log would not be stored on a disk");
    require(
        RaftServerConfigKeys.Log.corruptionPolicy(properties)
            == RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
        "damage in the log would be ignored");
    require(
        !RaftServerConfigKeys.LeaderElection.memberMajorityAdd(properties),
        "a majority could be replaced at once");
  }

  private static void require(boolean isSafe, String risk) {
    if (!isSafe) {
      throw new IllegalStateException("unsafe Raft settings of the index: " + risk);
    }
  }

  private static RaftProperties properties(IndexLimits config, IndexFolder folder) {
    var properties = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(properties, List.of(folder.log().toFile()));
    RaftServerConfigKeys.setRemovedGroupsDir(
        properties, new File(folder.log().toFile(), "removed-groups"));

    // A process that was paused continues afterwards; by default Ratis would close the replica.
    RaftServerConfigKeys.setCloseThreshold(properties, TimeDuration.valueOf(1, TimeUnit.DAYS));

    RaftServerConfigKeys.Log.setUseMemory(properties, false);
    RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
    RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
    // It would cost one more entry and fsync for each commit, only to send followers what they
    // learn anyway.
    RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
    RaftServerConfigKeys.Log.setCorruptionPolicy(
        properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
    setSegmentSize(properties, config.logSegmentBytes());
    RaftServerConfigKeys.Log.setWriteBufferSize(
        properties, SizeInBytes.valueOf(entryLimit(config) + 64));
    RaftServerConfigKeys.Log.Appender.setBufferByteLimit(
        properties, SizeInBytes.valueOf(entryLimit(config)));

    // {@link #snapshotIfDue} applies our own thresholds in bytes and entries.
    RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
    RaftServerConfigKeys.Snapshot.setCreationGap(properties, 1);
    RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, config.logTailEntries());
    RaftServerConfigKeys.Log.setPurgeGap(properties, 1);

    RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
    RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, false);
    // The state machine answers retried entries; Ratis' retry cache would hold replies in memory
    // for long.
    RaftServerConfigKeys.RetryCache.setExpiryTime(properties, millis(1000));
    return properties;
  }

  private static void setSegmentSize(RaftProperties properties, int bytes) {
    RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(bytes));
    RaftServerConfigKeys.Log.setPreallocatedSize(
        properties, SizeInBytes.valueOf(Math.min(bytes, 4 << 20)));
    // Applied entries are not read again, so two segments in memory are enough.
    RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 1);
    RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf(bytes));
  }

  /** Returns the maximum size of an entry for Ratis, which adds its own fields. */
  private static int entryLimit(IndexLimits config) {
    return Math.max(config.maxEntryBytes(), config.maxCommandBytes()) + ENTRY_FIELD_BYTES;
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }

  /**
   * Returns true if this replica believes that it leads and has applied everything committed
   * before.
   */
  boolean isLeader() {
    return division.getInfo().isLeaderReady();
  }

  long term() {
    return division.getInfo().getCurrentTerm();
  }

  /** Returns the replica that leads this partition, as far as this replica knows. */
  Optional<String> leader() {
    return Optional.ofNullable(division.getInfo().getLeaderId()).map(RaftPeerId::toString);
  }

  /**
   * Returns the group as this replica knows it; only a leader knows who responds.
   *
   * @param wanted ids of the replicas that it should have; empty for any
   */
  PartitionUse.Voters voters(Optional<Set<String>> wanted) {
    var configuration = division.getRaftConf();
    var all = new HashSet<String>();
    configuration.getCurrentPeers().forEach(peer -> all.add(peer.getId().toString()));
    boolean isSettled =
        configuration.getPreviousPeers().isEmpty()
            && configuration.getLogEntryIndex() <= division.getRaftLog().getLastCommittedIndex()
            && wanted.orElse(all).equals(all);
    configuration.getPreviousPeers().forEach(peer -> all.add(peer.getId().toString()));
    var responsive = new HashSet<>(Set.of(division.getId().toString()));
    for (var each : division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList()) {
      if (each.getLastRpcElapsedTimeMs() < IndexVoters.MAX_SILENCE.toMillis()) {
        responsive.add(RaftPeerId.valueOf(each.getId().getId()).toString());
      }
    }
    return new PartitionUse.Voters(
        leader().orElse(""), all, responsive, lagging(responsive), isSettled);
  }

  private Set<String> lagging(Set<String> responsive) {
    var commitIndexes = new HashMap<String, Long>();
    for (var each : division.getCommitInfos()) {
      commitIndexes.put(
          RaftPeerId.valueOf(each.getServer().getId()).toString(), each.getCommitIndex());
    }
    commitIndexes.keySet().retainAll(responsive);
    return lag.observe(commitIndexes);
  }

  /** Returns the voters of the group with their addresses. */
  List<RaftPeer> peers() {
    return List.copyOf(division.getRaftConf().getCurrentPeers());
  }

  /** Returns true if Ratis has stopped this replica, as it does with a leader that was removed. */
  boolean hasStopped() {
    return !division.getInfo().isAlive();
  }

  /**
   * @param ofRoot asks the replicas of the root partition; empty if this is one
   */
  LeaderCheck leaderCheck(ReplicaConnections connections, Optional<MajorityPoll> ofRoot) {
    return new LeaderCheck(
        division, connections, ofRoot.map(poll -> new LeaderCheck.Settings(settings, poll)));
  }

  MajorityPoll settingsPoll(ReplicaConnections connections) {
    return new MajorityPoll(division, connections, Kind.SETTINGS);
  }

  /** Returns the log with the settings, for a data partition. */
  Optional<SettingsLog> settings() {
    return isRoot ? Optional.empty() : Optional.of(settings);
  }

  /** Sets the handler of requests that other processes send to this replica. */
  void serve(Kind kind, ReplicaService.Handler handler) {
    service.serve(division.getMemberId().getGroupId().getUuid(), kind, handler);
  }

  private void serveOthers() {
    // The log may be locked while a disk is slow.
    ReplicaService.Handler withSettings =
        _ ->
            CompletableFuture.supplyAsync(
                () -> LeaderCheck.response(division, Optional.of(settings)),
                Thread::startVirtualThread);
    if (isRoot) {
      serveTerm(
          _ -> CompletableFuture.completedFuture(LeaderCheck.response(division, Optional.empty())));
      serve(Kind.SETTINGS, withSettings);
    } else {
      serveTerm(withSettings);
    }
    serve(Kind.ENTRY, this::proposeForClient);
  }

  /** A request for the term that has a body is a probe or a {@code LogComparison}. */
  private void serveTerm(ReplicaService.Handler term) {
    serve(
        Kind.TERM,
        body ->
            body.length == 0
                ? term.respond(body)
                : ProbeReply.isProbe(body)
                    ? CompletableFuture.completedFuture(health.reply(division).encode())
                    : CompletableFuture.supplyAsync(
                        () -> stateMachine.guard().respond(body), Thread::startVirtualThread));
  }

  /** Begins to serve the other voters; see {@code RevertGuard.start}. */
  void startGuard(IndexVoters voters, long lastIndex, Activity activity) throws IOException {
    stateMachine.guard().start(division, voters, lastIndex);
    groups.serve(division.getMemberId().getGroupId());
    var connections = voters.client().connections();
    serve(
        Kind.FORWARD,
        request ->
            GroupVoters.leaderOf(division)
                .map(leader -> LeaderRouter.forward(connections, leader.getAddress(), request))
                .orElseGet(() -> CompletableFuture.failedFuture(LeaderCheck.notLeader(division))));
    health.add(division.getMemberId().getGroupId().getUuid(), new Succession(division, groups));
    if (isRoot) {
      health.start(division, connections, activity);
    }
  }

  /** Returns the monitor that all replicas of this server share. */
  HealthMonitor health() {
    return health;
  }

  GroupHealth groupHealth() {
    return health.of(division);
  }

  /** Ends the probes and the succession, before the connections to the others are closed. */
  void stopMonitoring() {
    health.remove(division.getMemberId().getGroupId().getUuid());
    if (isRoot) {
      health.close();
    }
  }

  /** Lets another voter lead instead of this replica. */
  void handOver(String successor) throws IOException {
    var reply =
        server.transferLeadership(
            new TransferLeadershipRequest(
                clientId,
                server.getId(),
                division.getMemberId().getGroupId(),
                calls.incrementAndGet(),
                RaftPeerId.valueOf(successor),
                HAND_OVER_TIMEOUT.toMillis()));
    if (!reply.isSuccess() && division.getInfo().isLeader()) {
      throw new IOException("replica " + successor + " did not take over: " + reply);
    }
  }

  private CompletableFuture<byte[]> proposeForClient(byte[] entry) {
    if (!isLeader()) {
      return CompletableFuture.failedFuture(LeaderCheck.notLeader(division));
    }
    // A hung drive may block all virtual threads, and must be noticed nevertheless.
    health.noteWrite();
    var key = UnsafeByteOperations.unsafeWrap(entry);
    var outcome =
        pending.computeIfAbsent(
            key,
            _ ->
                CompletableFuture.completedFuture(entry)
                    .thenComposeAsync(this::propose, Thread::startVirtualThread)
                    .thenApply(OutcomeFormat::encode));
    return outcome.whenComplete((_, _) -> pending.remove(key, outcome));
  }

  private void finishStart(IndexFolder folder) throws IOException {
    try {
      serveOthers();
      if (stateMachine.isStandalone()) {
        awaitLeadership();
        RatisInternals.stopPauseMonitor(server);
      }
      fsyncNew(folder);
    } catch (IOException | RuntimeException failure) {
      // Entries are being applied already, so closing only Ratis's server might never end.
      close();
      throw failure;
    }
  }

  private void awaitLeadership() throws IOException {
    long deadline = System.nanoTime() + config.submitTimeout().toNanos();
    while (!isLeader()) {
      if (stateMachine.hasFailed()) {
        throw new IOException("the index replica has failed during its start");
      }
      if (System.nanoTime() > deadline) {
        throw new IOException("the index replica was not ready within " + config.submitTimeout());
      }
      pause(Duration.ofMillis(2));
    }
  }

  private static void pause(Duration duration) throws IOException {
    Interruptibly.sleep(duration, "interrupted while the index started or closed");
  }

  /**
   * Proposes an entry. The future completes on a thread of Ratis once the entry is durable and
   * applied. It fails if it is not known whether the entry will be applied.
   */
  CompletableFuture<EntryOutcome> propose(byte[] entry) {
    health.noteWrite();
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(server.getId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(calls.incrementAndGet())
            .setMessage(Message.valueOf(UnsafeByteOperations.unsafeWrap(entry)))
            .setType(RaftClientRequest.writeRequestType())
            .build();
    Reserve.Loan loan = mayBeginSegment(entry) ? lendForSegment() : () -> {};
    try {
      return direct
          .submitClientRequestAsync(request)
          .whenComplete((_, _) -> loan.close())
          .thenApply(RaftReplica::outcomeOf);
    } catch (IOException e) {
      loan.close();
      return CompletableFuture.failedFuture(e);
    }
  }

  private Reserve.Loan lendForSegment() {
    livesOnReserve = logPurge.livesOnReserve();
    return reserve.lendIfShort();
  }

  /** Each file of the log is preallocated, so only the entry that begins one needs free space. */
  private boolean mayBeginSegment(byte[] entry) {
    return RatisInternals.openSegmentBytes(division.getRaftLog()) + entry.length + ENTRY_FIELD_BYTES
        >= (isRoot ? config.logSegmentBytes() : config.dataSegmentBytes());
  }

  private static EntryOutcome outcomeOf(RaftClientReply reply) {
    if (reply.isSuccess()
        && reply.getMessage() instanceof RatisStateMachine.OutcomeMessage replies) {
      return replies.outcome();
    }
    throw new CompletionException(
        reply.getException() == null
            ? new IOException("the index did not respond: " + reply)
            : reply.getException());
  }

  /**
   * Flushes the rows when a restart would have to replay many entries, and requests a snapshot,
   * which shortens the log, when it would have to read a long log. Threads: the updater's.
   */
  void snapshotIfDue() {
    long applied = stateMachine.getLastAppliedTermIndex().getIndex();
    boolean isLogLong =
        applied - stateMachine.snapshotIndex() >= config.snapshotEntries()
            || stateMachine.bytesSinceSnapshot() >= config.snapshotBytes()
            || (livesOnReserve
                && stateMachine.bytesSinceSnapshot() >= 2L * config.logSegmentBytes());
    boolean isReplayLong =
        applied - stateMachine.flushedIndex() >= FLUSH_ENTRIES
            && System.nanoTime() - flushNanos >= FLUSH_INTERVAL.toNanos()
            // A quicker start is not worth the reserve.
            && reserve.shortage().isEmpty();
    if ((isLogLong || isReplayLong) && isFlushing.compareAndSet(false, true)) {
      flushNanos = System.nanoTime();
      // In a group, other replicas may still need the log.
      boolean shortensLog = isLogLong || stateMachine.isStandalone();
      // Neither the flush nor Ratis, which may hold its own lock for a while, may delay the thread
      // that applies entries. It is a platform thread because RocksDB pins a virtual thread to its
      // carrier.
      Thread.ofPlatform().daemon().name("index-snapshot").start(() -> flush(shortensLog));
    }
  }

  private void flush(boolean shortensLog) {
    try {
      if (shortensLog) {
        stateMachine.flushAhead();
        var _ = snapshot().whenComplete((_, _) -> finishFlush());
      } else {
        stateMachine.flushRows();
        finishFlush();
      }
    } catch (IOException failure) {
      // The next write gets the failure from RocksDB too, and stops the replica.
      LOG.error("cannot flush the rows of the index", failure);
      isFlushing.set(false);
    }
  }

  /** Purges the log, also without a new snapshot: a follower may have caught up since the last. */
  private void finishFlush() {
    try {
      logPurge.purgeUnneeded(stateMachine.snapshotIndex(), stateMachine.awaitsNewPartition());
    } catch (RuntimeException failure) {
      // A replica that is being closed has no log any more.
      if (!hasStopped()) {
        LOG.warn("cannot purge the log of the index", failure);
      }
    } finally {
      isFlushing.set(false);
    }
  }

  /** Purges the log entries that this replica does not need, even if a follower needs them. */
  void shrinkLog() throws IOException {
    stateMachine.flushAhead();
    try {
      snapshot().get(SNAPSHOT_SECONDS, TimeUnit.SECONDS);
      logPurge.purgeBefore(stateMachine.snapshotIndex());
    } catch (InterruptedException e) {
      throw Interruptibly.failure("interrupted while the log of the index was purged");
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("cannot purge the log of the index: " + Failures.describe(e), e);
    }
  }

  private CompletableFuture<RaftClientReply> snapshot() {
    var request =
        SnapshotManagementRequest.newCreate(
            clientId,
            server.getId(),
            division.getMemberId().getGroupId(),
            calls.incrementAndGet(),
            SNAPSHOT_SECONDS * 1000,
            1);
    return server.snapshotManagementAsync(request);
  }

  /** See {@link SelfRepairingIndex#reconnect}. */
  void reconnect(String peer) {
    server
        .getServerRpc()
        .handleException(RaftPeerId.valueOf(peer), new IOException(peer + " has moved"), true);
  }

  /** Closes all connections of the Ratis server. */
  void disconnect() throws IOException {
    service.refuseConnections();
    server.getServerRpc().close();
  }

  /**
   * Waits until the known entries are applied, or one has failed. If an entry fails after Ratis has
   * begun to close, its updater spins and the close never ends (Ratis 3.3.0, StateMachineUpdater).
   */
  private void awaitUpdater() {
    var deadline = Deadline.after(UPDATER_TIMEOUT);
    try {
      long last = lastToApply();
      while (division.getInfo().isAlive()
          && division.getInfo().getLastAppliedIndex() < last
          && deadline.left().isPositive()) {
        Thread.sleep(1);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private long lastToApply() {
    var log = division.getRaftLog();
    try {
      // A single replica commits all that it has appended.
      if (stateMachine.isStandalone() && !stateMachine.hasFailed()) {
        return log.getNextIndex() - 1;
      }
    } catch (IllegalStateException closed) {
      LOG.debug("the log has closed itself after a failed write", closed);
    }
    return log.getLastCommittedIndex();
  }

  /** Ratis does not wait for a replica that is closing itself, and may still apply entries. */
  private void awaitClosed() throws IOException {
    var deadline = Deadline.after(CLOSE_TIMEOUT);
    while (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING
        && deadline.left().isPositive()) {
      pause(Duration.ofMillis(10));
    }
  }

  @Override
  public void close() throws IOException {
    stopMonitoring();
    if (division.getInfo().isAlive()) {
      awaitUpdater();
      // Ratis would wait for this thread while it holds a lock that the thread needs (Ratis 3.3.0,
      // SegmentedRaftLog).
      cacheEviction.close();
    }
    if (isRoot) {
      service.refuseConnections();
      server.close();
      awaitClosed();
    } else {
      groups.refuse(division.getMemberId().getGroupId());
      var remove =
          GroupManagementRequest.newRemove(
              clientId,
              server.getId(),
              calls.incrementAndGet(),
              division.getMemberId().getGroupId(),
              false,
              false);
      var reply = server.groupManagement(remove);
      if (!reply.isSuccess()) {
        throw new IOException("cannot stop the replica of a partition: " + reply);
      }
      groups.remove(division.getMemberId().getGroupId());
      service.end(division.getMemberId().getGroupId().getUuid());
    }
  }
}
