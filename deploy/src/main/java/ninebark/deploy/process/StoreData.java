package ninebark.deploy.process;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.setup.config.AccountConfig;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.ClusterConfig;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.config.ReplicaConfig;
import ninebark.deploy.setup.config.StorageClassConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.member.Admission;
import ninebark.deploy.setup.member.MemberClasses;
import ninebark.deploy.setup.member.MemberMap;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.ClusterMapUpdate;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.IndexBootstrapGuard;
import ninebark.deploy.setup.plan.IndexDrives;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.deploy.setup.plan.NewDisks;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Provider;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.AccountId;
import ninebark.metadata.ClusterTasks;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.Upgrade;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.DrivePositions;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMembers;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.metadata.recovery.RecoveredHold;
import ninebark.metadata.time.IndexPeers;
import ninebark.metadata.time.ProcessClock;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The first part of a {@link Store}: data folder, keys, index and disks. */
final class StoreData {
  /**
   * Canonical id of the root account. It is the same in every store, so that a restored data folder
   * keeps its owner.
   */
  static final AccountId ROOT =
      new AccountId("0788a0563363868e1522f8338cbb3826fa1395f441b5b5b75448f5093cef7275");

  private static final Logger LOG = LoggerFactory.getLogger(StoreData.class);

  private final NinebarkConfig config;
  private final ProcessClock clock;
  private final PrometheusMeterRegistry meters;
  private final OpenResources resources;
  private final DrivePositions drivePositions;

  final DataFolder folder;

  /** Present if this process is one of several equal machines. */
  final Optional<Member> member;

  /** Present if this process has all roles, so that other machines can join it. */
  final Optional<Admission> admission;

  private final Optional<MemberClasses> memberClasses;

  final IndexDrives indexDrives;
  final RootCredentials credentials;
  final ClientKey localKey;
  final RootKey rootKey;
  final RootKeys rootKeys;
  final DataCipher cipher;
  final Accounts accounts;

  /** Mirrors of the index on other disks; empty in a cluster. */
  final Optional<IndexMirrors> mirrors;

  /** The index replicas of a cluster; empty in a single server. */
  final Optional<ClusterIndex> replicas;

  /** The connection to the Raft group of those replicas. */
  final Optional<IndexMembers> indexMembers;

  /** The index replica in this process, if there is one. */
  final Optional<SelfRepairingIndex> replica;

  /** Connections to the storage nodes; empty if the disks are in this process. */
  final Optional<StorageNodes> nodes;

  final Index index;
  final Timekeeper time;
  final RestoreHold hold;
  final CurrentClusterMap map;
  final Tiers tiers;
  final StorageClasses classes;
  final Disks disks;

  /** Runs background work on shards where their disks are. */
  final DiskTasks tasks;

  final JoiningDisks joiningDisks;
  final StripeClock creationTimes;

  /** The disks of this machine; empty for a gateway of a cluster with separate roles. */
  private final Optional<LocalDisks> ownDisks;

  private volatile Optional<SecretFiles> secrets = Optional.empty();

  StoreData(Store.Inputs inputs, StorePlace place, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    config = inputs.config();
    clock = inputs.clock();
    meters = inputs.meters();
    resources = inputs.resources();
    var environment = inputs.environment();
    var membership = place.identity();
    folder = place.folder();
    member = place.member();
    admission = place.admission();
    // The nodes of a member come from its list, because configured ones could never be removed.
    var configured = member.isPresent() ? ClusterConfig.DEFAULT : config.cluster();
    nodes = membership.map(own -> resources.add(own.connect(configured, meters)));
    rootKey = folder.rootKey(config, environment);
    var ownKeys = keysBeforeIndex();
    credentials =
        Profile.of(environment) == Profile.MINIO
            ? RootCredentials.find(environment, credentialsFile()).orElse(RootCredentials.OF_MINIO)
            : RootCredentials.obtain(environment, credentialsFile());
    localKey = LocalServer.key(folder.root());
    admission.ifPresent(
        port ->
            port.setStoreKeys(
                new Admission.StoreKeys(rootKey, ownKeys.orElseThrow(), credentials)));
    accounts = accounts(credentials, localKey, config.accounts());
    var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
    Optional<LocalDisks> served =
        member.isPresent()
            ? Optional.of(member.get().serveDisks(inputs, memory))
            : Optional.empty();
    drivePositions = served.map(DrivePositions::on).orElseGet(DrivePositions::none);
    replicas = membership.flatMap(own -> ClusterIndex.of(own, cluster()));
    mirrors =
        membership.isPresent()
            ? Optional.empty()
            : Optional.of(
                IndexMirrors.open(
                    folder.index(), LocalDisks.findDisks(folder.root(), folder.cluster()), memory));
    mirrors.ifPresent(present -> present.allowSpinUp(config.disk().spinUpTime()));
    replica =
        member.isPresent()
            ? Optional.of(replicaOfMember(memory, panic))
            : replica(membership, memory, panic);
    index =
        replicas.isPresent()
            ? resources.add(replicas.get().index(replica, clock, meters))
            : replica.orElseThrow();
    hold = new RestoreHold(index);
    indexMembers =
        replicas.isPresent()
            ? Optional.of(resources.add(replicas.get().members()))
            : Optional.empty();
    time = resources.add(timekeeper(inputs.name()), folder.index());
    awaitIndex();
    time.start();
    if (replica.isEmpty()) {
      // A replica checks this itself.
      var upgrade = index.upgrade();
      Upgrade.requireKnown("index", upgrade.levelInUse(), upgrade.newLevel());
    }
    rootKeys =
        ownKeys.isPresent()
            ? ownKeys.get()
            : keys(index.query(new Query.ReadClusterMap()).isPresent());
    cipher = new DataCipher(rootKeys);
    if (Files.exists(folder.pendingHold())) {
      var lastChange = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis());
      RecoveredHold.place(index, lastChange, clock.instant());
      Files.delete(folder.pendingHold());
    }
    map =
        member.isPresent()
            ? member.get().openMap(index, nodes.orElseThrow())
            : new CurrentClusterMap(
                index, new ClusterMapUpdate(index, config, folder, nodes).read());
    // A new store has got its feature level with its first map.
    time.awaitTime(Deadline.after(ClusterIdentity.START_TIMEOUT));
    tiers = resources.add(new Tiers(index, cipher, S3Provider::new, clock, meters));
    memberClasses = member.map(own -> new MemberClasses(map, own::config));
    classes =
        memberClasses.isPresent()
            ? new StorageClasses(memberClasses.get(), tiers)
            : new StorageClasses(ClusterPlan.classes(map.get(), config).configured(), tiers);
    connectJoinedNodes(map.get());
    if (member.isPresent()) {
      member.get().follow(index, () -> connectJoinedNodes(map.get()));
      // Its worker must end before the index and the connections to the nodes do.
      resources.add(() -> member.get().close());
    }
    indexDrives = IndexDrives.of(config);
    var newDisks = openDisks(memory);
    disks = newDisks.disks();
    ownDisks = disks instanceof LocalDisks local ? Optional.of(local) : served;
    var here = new TaskRunner(disks::disk);
    tasks =
        nodes.isPresent() ? new ClusterTasks(index, nodes.get().tasks(map), here, meters) : here;
    joiningDisks = NewDisks.labelled(newDisks.joining(), config);
    creationTimes = new StripeClock(clock);
    creationTimes.setGcWatermark(index.query(new Query.ReadGcWatermark()));
  }

  /**
   * Returns the root key; empty for a gateway that must ask the index whether it may create one.
   */
  private Optional<RootKeys> keysBeforeIndex() throws IOException {
    if (nodes.isPresent() && member.isEmpty() && Files.notExists(rootKey.file())) {
      return Optional.empty();
    }
    return Optional.of(
        keys(
            member.isPresent()
                || Files.exists(folder.index())
                || LocalDisks.wereUsed(folder.root())));
  }

  /** Only a new store creates a root key, because a new key could not read existing data. */
  private RootKeys keys(boolean storeExists) throws IOException {
    return storeExists ? rootKey.require(this::repairSecrets) : rootKey.obtain(this::repairSecrets);
  }

  /** Begins to maintain the secret files and their shares, once the root key is verified. */
  void protectSecrets() throws IOException {
    if (ownDisks.isPresent()) {
      secrets = Optional.of(new SecretFiles(this, ownDisks.get(), config.disk().sleep()));
      repairSecrets();
      DiskFolders.deleteSubstitutes(folder, config);
    }
  }

  /** Returns the secret files; empty before {@link #protectSecrets}, and without own disks. */
  Optional<SecretFiles> secrets() {
    return secrets;
  }

  private void repairSecrets() {
    secrets.ifPresent(SecretFiles::repairIfDue);
  }

  /** Makes the keys and the index independent of disks that have just left the cluster map. */
  void forgetRemovedDisks() throws IOException {
    repairSecrets();
    if (mirrors.isPresent()) {
      mirrors.get().recountDevices();
    }
  }

  private Timekeeper timekeeper(String name) {
    Supplier<List<IndexPeer>> listed =
        () -> cluster().indexReplicas().stream().map(ReplicaConfig::peer).toList();
    Optional<Timekeeper.Peers> peers =
        indexMembers.map(group -> new IndexPeers(name, group, listed, replica));
    return new Timekeeper(clock, index, peers, config.timekeeping());
  }

  void connectJoinedNodes(ClusterMap current) {
    nodes.ifPresent(
        all ->
            all.setJoinedNodes(
                member
                    .map(own -> MemberMap.nodes(current, own.file.get().machines()))
                    .orElseGet(() -> NewDisks.joinedNodes(current))));
  }

  /** Returns the settings of the cluster: those of the file, or those of a member's list. */
  ClusterConfig cluster() {
    return member.map(Member::config).orElse(config).cluster();
  }

  /** Returns the settings that a storage class has now. */
  StorageClassConfig settingsOfClass(String name) {
    return memberClasses.map(MemberClasses::attainable).orElse(config).classes().get(name);
  }

  /**
   * Waits for the index. A member waits without a limit, because after a power failure the machines
   * return at different times, and the others need its replica for their majority.
   */
  private void awaitIndex() throws IOException {
    while (true) {
      try {
        var deadline = Deadline.after(ClusterIdentity.START_TIMEOUT);
        ClusterIndex.awaitResponse(index, deadline);
        time.awaitTime(deadline);
        return;
      } catch (IOException offline) {
        if (member.isEmpty() || Thread.currentThread().isInterrupted()) {
          throw offline;
        }
        LOG.warn("waiting until most machines run: {}", Failures.describe(offline));
      }
    }
  }

  /** Opens the replica of a member. One without files waits until the others run. */
  private SelfRepairingIndex replicaOfMember(RocksMemory memory, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    var own = member.orElseThrow();
    own.awaitOthersIfEmpty();
    return replica(own.replicaMembership(), memory, panic);
  }

  private Optional<SelfRepairingIndex> replica(
      Optional<ClusterIdentity> member, RocksMemory memory, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    boolean holds = member.isEmpty() || member.get().roles().contains(ProcessRole.INDEX);
    if (replicas.isPresent() && holds) {
      if (!config.cluster().indexJoins()) {
        IndexBootstrapGuard.check(
            folder.index(), nodes.orElseThrow(), ClusterIdentity.START_TIMEOUT);
      }
      return Optional.of(
          replica(
              replicas.get().replicaMembership(member.orElseThrow(), config.cluster()),
              memory,
              panic));
    }
    if (holds) {
      return Optional.of(replica(new ReplicaMembership.Standalone(mirrors), memory, panic));
    }
    if (replicas.isEmpty()) {
      throw new ConfigException(
          "configuration of the cluster",
          List.of("cluster.index-replicas: missing, a gateway without the role index needs them"));
    }
    return Optional.empty();
  }

  private SelfRepairingIndex replica(
      ReplicaMembership replicaMembership, RocksMemory memory, Consumer<Throwable> panic)
      throws IOException {
    return resources.add(
        SelfRepairingIndex.open(
            folder.index(),
            replicaMembership,
            IndexLimits.DEFAULT,
            memory,
            clock,
            meters,
            panic,
            drivePositions),
        folder.index());
  }

  /** The disks, and the source of new ones. */
  private record OpenDisks(Disks disks, JoiningDisks joining) {}

  private OpenDisks openDisks(RocksMemory memory) throws IOException {
    if (nodes.isPresent()) {
      return new OpenDisks(
          resources.add(nodes.get().disks(map)),
          NewDisks.of(nodes.get(), ClusterIdentity.START_TIMEOUT));
    }
    var local =
        resources.add(
            LocalDisks.openForServing(
                folder.root(), folder.cluster(), map.get().disks(), config.disk(), memory, meters));
    resources.add(mirrors.orElseThrow()).start(() -> soundDisks(local), this::isPreferredForMirror);
    return new OpenDisks(local, NewDisks.ofServer(local, folder));
  }

  /** A disk that was removed stays open until the next start, but nothing may rely on it. */
  List<DiskLocation> soundDisks(LocalDisks local) {
    return local.sound().stream()
        .filter(disk -> map.get().location(disk.disk()).isPresent())
        .toList();
  }

  /** Any other drive is better than a draining drive, so a drain moves the mirror too. */
  private boolean isPreferredForMirror(Drive drive) {
    var now = map.get();
    boolean isDraining =
        now.draining().stream()
            .flatMap(disk -> now.location(disk).stream())
            .anyMatch(disk -> disk.drive().folder().equals(drive.folder()));
    return !isDraining
        && (indexDrives.isPreferred(drive)
            || mirrors.orElseThrow().disks().stream().anyMatch(now.draining()::contains));
  }

  private static Accounts accounts(
      RootCredentials root, ClientKey local, List<AccountConfig> others) throws ConfigException {
    var accounts = new ArrayList<Account>();
    accounts.add(
        new Account(
            ROOT,
            "root",
            Map.of(root.accessKey(), root.secretKey(), local.accessKeyId(), local.secret())));
    for (var other : others) {
      var keys = new HashMap<String, String>();
      other.keys().forEach(key -> keys.put(key.accessKey(), key.secretKey()));
      accounts.add(new Account(new AccountId(other.id()), other.displayName(), keys));
    }
    try {
      return new Accounts(accounts);
    } catch (IllegalArgumentException invalid) {
      throw new ConfigException("accounts", List.of(Failures.describe(invalid)));
    }
  }

  Path credentialsFile() {
    return config.cluster().credentials().orElse(folder.credentials());
  }

  boolean isRootKeySaved() {
    try {
      return rootKey.hasBackup();
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Returns the states of the storage nodes; none if the disks are in this process. */
  List<StorageNodes.NodeState> nodes() {
    return nodes.map(StorageNodes::states).orElse(List.of());
  }

  /** Returns the devices of the disks in this process. */
  List<String> devices() {
    return map.get().disks().stream()
        .filter(location -> !location.isRetiring())
        .map(location -> location.drive().device())
        .distinct()
        .toList();
  }
}
