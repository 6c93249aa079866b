package ninebark.deploy.process;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.ClusterIndex;
import ninebark.deploy.membership.FirstMember;
import ninebark.deploy.membership.LinkSurvey;
import ninebark.deploy.membership.MapChanges;
import ninebark.deploy.membership.Member;
import ninebark.deploy.membership.MemberClasses;
import ninebark.deploy.membership.MemberMap;
import ninebark.deploy.membership.MemberSurvey;
import ninebark.deploy.membership.VoterSurvey;
import ninebark.deploy.membership.VoterUpkeep;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.ClusterTasks;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.StoreTooOldException;
import ninebark.metadata.Upgrade;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.DemandExchange;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.OldIndexCheck;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.revert.DrivePositions;
import ninebark.metadata.time.IndexPeers;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index and the disks of a cluster, as a member with a gateway or an index replica uses them.
 * It also runs the member's own replica and storage node, as far as the member has these roles.
 */
final class MemberBackend implements StoreBackend {
  private static final Logger LOG = LoggerFactory.getLogger(MemberBackend.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** The time for the running requests of other machines at a stop. They retry longer tasks. */
  private static final Duration PEER_DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(3);

  /** A majority that runs has elected a leader after this time. */
  private static final Duration ELECTION_TIME = Duration.ofSeconds(5);

  /** With fewer replicas, the index has fewer copies than on a single server. */
  private static final int ENOUGH_REPLICAS = 3;

  private final Store.Inputs inputs;
  private final Optional<SelfRepairingIndex> replica;
  private final Index index;
  private final Timekeeper time;
  final Member member;
  final Optional<LocalDisks> ownDisks;
  final Optional<MemberMirrors> mirrors;
  final StorageNodes nodes;
  final LinkSurvey links;
  final ClusterIndex replicas;

  /** The connection to the Raft group of the root partition. */
  final IndexVoters indexVoters;

  /** The disks in the cluster map, for which even a removed machine counts as a storage node. */
  private List<DiskLocation> disksInMap = List.of();

  private volatile Optional<CurrentClusterMap> clusterMap = Optional.empty();

  MemberBackend(
      Store.Inputs inputs,
      StorePlace.InCluster place,
      RocksMemory memory,
      Consumer<Throwable> panic)
      throws IOException {
    this.inputs = inputs;
    member = place.member();
    var resources = inputs.resources();
    var folder = place.folder();
    ownDisks = serveDisks(inputs, member, memory);
    // Only gateways follow the cluster map, so others may call a removed node for ever. That must
    // not keep the cluster awake.
    var ofNodes = member.self().has(ProcessRole.GATEWAY) ? resources.activity() : new Activity();
    nodes = resources.add(member.identity().connect(Set.of(), ofNodes, inputs.meters()));
    ownDisks.ifPresent(own -> nodes.readCachedFrom(own::disk));
    links = new LinkSurvey(member.file(), nodes);
    place.memberServer().answer(LinkSurvey.REQUEST, _ -> links.own());
    member.file().onList(_ -> Thread.startVirtualThread(this::connectNodes));
    mirrors =
        ownDisks
            .filter(_ -> member.self().has(ProcessRole.INDEX))
            .map(local -> mirrors(folder, local, memory));
    replica =
        member.self().has(ProcessRole.INDEX)
            ? Optional.of(openReplica(folder, memory, panic))
            : Optional.empty();
    replicas = member.identity().replicas();
    index =
        resources.add(
            replicas.index(replica, inputs.clock(), inputs.meters(), resources.activity()));
    indexVoters = resources.add(replicas.voters());
    VoterSurvey.answerWith(place.memberServer(), indexVoters);
    var peers =
        new IndexPeers(inputs.name(), indexVoters, () -> member.machines().replicas(), replica);
    time =
        resources.add(
            new Timekeeper(
                inputs.clock(), index, Optional.of(peers), inputs.config().timekeeping()),
            folder.index());
    awaitIndex(folder);
    var survey = new MemberSurvey(member.file());
    var demand =
        resources.add(
            new DemandExchange(
                index,
                indexVoters.client(),
                peers.listed(),
                inputs.name(),
                survey::announceDemand));
    MemberSurvey.answerWith(place.memberServer(), demand);
    demand.start();
    time.start();
    if (replica.isEmpty()) {
      // A replica checks this itself.
      var upgrade = index.upgrade();
      Upgrade.requireKnown("index", upgrade.levelInUse(), upgrade.newLevel());
    }
    FirstMember.unmark(folder.index());
    resources.add(member.listReader(index)).start(resources.activity());
    mirrors.map(resources::add).ifPresent(own -> own.start(resources.activity()));
  }

  private MemberMirrors mirrors(DataFolder folder, LocalDisks local, RocksMemory memory) {
    return new MemberMirrors(
        folder.pinnedIndex(),
        () -> SecretFiles.soundAmong(local, member.file().get().disks()),
        this::needsMirrors,
        () -> member.machines().members(ProcessRole.INDEX).size() == 1,
        folder::requestHold,
        memory,
        IndexLimits.DEFAULT.deviceTimeout().dividedBy(2).plus(inputs.config().disk().spinUpTime()));
  }

  /** A drain to fewer than three AZs brings the mirrors back before a replica leaves. */
  private boolean needsMirrors() throws IOException {
    var own = replica.orElseThrow();
    var voters = own.voters();
    boolean shrinks =
        clusterMap
            .map(CurrentClusterMap::get)
            .filter(map -> !map.draining().isEmpty())
            .filter(map ->
                map.remainingDisks().stream().map(DiskLocation::az).distinct().count()
                    < ENOUGH_REPLICAS)
            .isPresent();
    return voters.contains(inputs.name())
        && (voters.size() < ENOUGH_REPLICAS || shrinks)
        && own.bounds().next().isEmpty();
  }

  /** Returns the number of mirrors that the replica needs, and does not have yet. */
  int missingMirrorCount() {
    return mirrors.map(MemberMirrors::missingCount).orElse(0);
  }

  /** Opens and serves the disks of a member, if it has the role storage. */
  static Optional<LocalDisks> serveDisks(Store.Inputs inputs, Member member, RocksMemory memory)
      throws IOException {
    if (!member.self().has(ProcessRole.STORAGE)) {
      return Optional.empty();
    }
    var resources = inputs.resources();
    var disks = resources.add(member.openDisks(memory, inputs.meters(), resources.activity()));
    var traces =
        resources.add(
            TraceExport.start(inputs.config().traces(), inputs.name(), Version.ofBuild()));
    var server = resources.add(member.serve(disks, traces, inputs.meters()));
    resources.add(() -> server.drain(Deadline.after(PEER_DRAIN_TIMEOUT)));
    return Optional.of(disks);
  }

  private SelfRepairingIndex openReplica(
      DataFolder folder, RocksMemory memory, Consumer<Throwable> panic) throws IOException {

    var opened =
        SelfRepairingIndex.open(
            folder.pinnedIndex(),
            VoterUpkeep.awaitMode(member, folder, inputs.config(), memory),
            IndexLimits.DEFAULT,
            memory,
            inputs.clock(),
            inputs.meters(),
            panic,
            ownDisks.map(DrivePositions::on).orElseGet(DrivePositions::none),
            mirrors,
            inputs.resources().activity());
    member
        .file()
        .onList(
            VoterUpkeep.onMove(peer -> Thread.startVirtualThread(() -> opened.reconnect(peer))));
    return inputs.resources().add(opened, folder.index());
  }

  /**
   * Waits for the index without a limit, because after a power failure the machines return at
   * different times, and the others need this replica for their majority.
   */
  private void awaitIndex(DataFolder folder) throws IOException {
    while (true) {
      try {
        OldIndexCheck.check(index, folder.root());
        time.awaitTime(Deadline.after(ClusterIdentity.START_TIMEOUT));
        OldIndexCheck.remember(index);
        return;
      } catch (StoreTooOldException refused) {
        throw refused;
      } catch (IOException offline) {
        if (Thread.currentThread().isInterrupted()) {
          throw offline;
        }
        LOG.warn("waiting until most machines run: {}", Failures.describe(offline));
        LockSupport.parkNanos(RETRY_INTERVAL.toNanos());
      }
    }
  }

  /**
   * Returns the worker that makes the replica vote. It starts last, when no start can fail any
   * more.
   */
  Optional<VoterUpkeep> voter() {
    return replica.map(_ -> inputs.resources().add(new VoterUpkeep(member)));
  }

  /** Lets other machines lead the index, because this machine stops. */
  void resign() {
    replica.ifPresent(own -> own.resign(HANDOVER_TIMEOUT));
  }

  /** Keeps the rest of the stop short if the other machines stop too. */
  void beginClosing() {
    replica.ifPresent(
        own -> Thread.startVirtualThread(() -> own.refuseRequestsWithoutLeader(ELECTION_TIME)));
  }

  synchronized void follow(ClusterMap map) {
    disksInMap = map.disks();
    connectNodes();
  }

  private synchronized void connectNodes() {
    nodes.setNodes(MemberMap.nodes(disksInMap, member.machines()));
  }

  @Override
  public Index index() {
    return index;
  }

  @Override
  public Optional<SelfRepairingIndex> replica() {
    return replica;
  }

  @Override
  public Timekeeper time() {
    return time;
  }

  @Override
  public Shards openShards(Tiers tiers) throws IOException, ConfigException {
    var map = MapChanges.open(member, index, nodes, inputs.config()).map();
    follow(map.get());
    clusterMap = Optional.of(map);
    var classes = new MemberClasses(map, inputs.config());
    var disks = inputs.resources().add(nodes.disks(map));

    return new Shards(
        map,
        new StorageClasses(classes, tiers),
        classes::attainable,
        disks,
        ownDisks,
        here -> new ClusterTasks(nodes.tasks(map), here, inputs.meters()),
        JoiningDisks.OF_MEMBER);
  }
}
