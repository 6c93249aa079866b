package ninebark.deploy.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.membership.Admission;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.Member;
import ninebark.deploy.membership.MemberServer;
import ninebark.deploy.setup.config.AccountConfig;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.deploy.status.Links;
import ninebark.deploy.status.OwnFolders;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.client.S3Provider;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.lifecycle.tier.Tiers;
import ninebark.metadata.AccountId;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreClock;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.mirror.MemberMirrors;
import ninebark.metadata.recovery.RecoveredHold;
import ninebark.metadata.time.Timekeeper;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.planner.StorageClassConfig;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.stripe.StripeClock;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.TaskRunner;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The first part of a {@link Store}: data folder, keys, index and disks. */
final class StoreData {
  private static final Logger LOG = LoggerFactory.getLogger(StoreData.class);

  /**
   * Canonical id of the root account. It is the same in every store, so that a restored data folder
   * keeps its owner.
   */
  static final AccountId ROOT =
      new AccountId("0788a0563363868e1522f8338cbb3826fa1395f441b5b5b75448f5093cef7275");

  private final NinebarkConfig config;
  private final StoreClock clock;
  private final KeptFolderList kept = new KeptFolderList(this::ownFolders);
  private final StoreBackend.Shards shards;
  private volatile Optional<SecretFiles> secrets = Optional.empty();

  final DataFolder folder;

  /** Completes when the scrub has found damage in the index that a new start would repair. */
  final CompletableFuture<Void> restorationDue = new CompletableFuture<>();

  /** True if this start has created the store. */
  final boolean isNew;

  final MemberServer memberServer;
  final Admission.StoreKeys keys;
  final StoreBackend backend;
  final RootCredentials credentials;
  final ClientKey localKey;
  final RootKey rootKey;
  final RootKeys rootKeys;
  final DataCipher cipher;
  final Accounts accounts;
  final WatchedIndex index;
  final Timekeeper time;
  final RestoreHold hold;
  final CurrentClusterMap map;
  final Tiers tiers;
  final StorageClasses classes;
  final Disks disks;
  final DiskTasks tasks;
  final JoiningDisks joiningDisks;
  final StripeClock creationTimes;

  StoreData(Store.Inputs inputs, StorePlace place, Consumer<Throwable> panic)
      throws IOException, ConfigException {
    config = inputs.config();
    clock = inputs.clock();
    var resources = inputs.resources();
    folder = place.folder();
    memberServer = place.memberServer();
    rootKey = folder.rootKey(config, inputs.environment());
    // Only a new store creates a root key, because a new key could not read existing data.
    boolean exists =
        place instanceof StorePlace.InCluster
            || Files.exists(folder.index())
            || LocalDisks.wereUsed(folder.root());
    isNew = !exists;
    if (isNew) {
      LOG.info("found no store in {}, so this start creates a new, empty store", folder.root());
    }
    rootKeys = exists ? rootKey.require(this::repairSecrets) : rootKey.obtain(this::repairSecrets);
    cipher = new DataCipher(rootKeys);
    credentials = obtainCredentials(inputs.environment(), credentialsFile());
    keys = new Admission.StoreKeys(rootKey, rootKeys, Optional.of(credentials));
    memberServer.admitWith(new Admission(keys, Optional.empty()));
    localKey = LocalServer.key(folder.root());
    accounts = accounts(credentials, localKey, config.accounts());

    var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
    backend =
        switch (place) {
          case StorePlace.SingleServer _ -> new ServerBackend(inputs, folder, memory, panic);
          case StorePlace.InCluster inCluster ->
              new MemberBackend(inputs, inCluster, memory, panic);
        };
    index = new WatchedIndex(backend.index(), config.disk().spinUpTime(), System::nanoTime);
    time = backend.time();
    hold = new RestoreHold(index);
    placePendingHold();
    tiers = resources.add(new Tiers(index, cipher, S3Provider::new, clock, inputs.meters()));
    shards = backend.openShards(tiers);
    // A new store has got its feature level with its first map.
    time.awaitTime(Deadline.after(ClusterIdentity.START_TIMEOUT));
    map = shards.map();
    classes = shards.classes();
    disks = shards.disks();
    tasks = shards.tasks().apply(new TaskRunner(disks::disk));
    joiningDisks = shards.joining();
    creationTimes = new StripeClock(clock);
    creationTimes.setGcWatermark(index.query(new Query.ReadGcWatermark()));
  }

  /** Puts the store on hold after a recovery, or after another history was found on a drive. */
  void placePendingHold() throws IOException {
    if (Files.exists(folder.pendingHold())) {
      var lastChange = Instant.ofEpochMilli(index.query(new Query.ReadClock()).millis());
      RecoveredHold.place(index, lastChange, clock.instant());
      Files.deleteIfExists(PinnedFolder.locate(folder.pendingHold()));
      kept.forget();
    }
  }

  private Set<Path> ownFolders() {
    var all = new HashSet<>(Set.of(folder.root()));
    shards.own().stream()
        .flatMap(local -> local.sound().stream())
        .forEach(disk -> all.add(Path.of(disk.drive().folder())));
    return all;
  }

  OwnFolders folderStatus() {
    return new OwnFolders(
        Optional.of(config.data())
            .filter(named -> !named.equals(folder.root()) && !DiskFolders.hasDataOnDisk(config)),
        mirrors()
            .or(() -> cluster().flatMap(own -> own.mirrors).flatMap(MemberMirrors::current))
            .flatMap(IndexMirrors::awaitedDrives),
        kept.get());
  }

  static RootCredentials obtainCredentials(Map<String, String> environment, Path file)
      throws IOException, ConfigException {
    return Profile.of(environment) == Profile.MINIO
        ? RootCredentials.find(environment, file).orElse(RootCredentials.OF_MINIO)
        : RootCredentials.obtain(environment, file);
  }

  /** Returns the backend if this is a single server. */
  Optional<ServerBackend> server() {
    return backend instanceof ServerBackend server ? Optional.of(server) : Optional.empty();
  }

  /** Returns the backend if this is a member of a cluster. */
  Optional<MemberBackend> cluster() {
    return backend instanceof MemberBackend cluster ? Optional.of(cluster) : Optional.empty();
  }

  Optional<Member> member() {
    return cluster().map(cluster -> cluster.member);
  }

  Optional<LocalDisks> ownDisks() {
    return shards.own();
  }

  Optional<IndexMirrors> mirrors() {
    return server().map(server -> server.mirrors);
  }

  /** Begins to maintain the secret files and their shares, once the root key is verified. */
  void protectSecrets() throws IOException {
    if (shards.own().isPresent()) {
      var file = member().map(Member::file);
      Supplier<List<DiskLocation>> listed =
          () -> map.get().disks().stream().filter(this::isOwn).toList();
      secrets =
          Optional.of(
              new SecretFiles(
                  folder,
                  Optional.of(keys),
                  file,
                  shards.own().get(),
                  listed,
                  config.disk().sleep()));
      repairSecrets();
      DiskFolders.settle(folder, config);
      kept.forget();
      placePendingHold();
    }
  }

  private boolean isOwn(DiskLocation disk) {
    return member().map(own -> own.self().name().equals(disk.node())).orElse(true);
  }

  /** Returns the secret files; empty before {@link #protectSecrets}, and without own disks. */
  Optional<SecretFiles> secrets() {
    return secrets;
  }

  private void repairSecrets() {
    secrets.ifPresent(SecretFiles::repairIfDue);
  }

  /** Makes the keys and the index independent of disks that have just left the cluster map. */
  void forgetRemovedDisks(List<DiskId> removed) throws IOException {
    if (mirrors().isPresent()) {
      mirrors().get().recountDevices();
    }
    if (disks instanceof LocalDisks local) {
      for (var disk : removed) {
        local.remove(disk);
      }
    }
    repairSecrets();
  }

  /** Returns the settings that a storage class has now. */
  StorageClassConfig settingsOfClass(String name) {
    return shards.settings().get().classes().get(name);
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
      return rootKey.hasBackup(rootKeys);
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Returns the states of the storage nodes; none if the disks are in this process. */
  List<StorageNodes.NodeState> nodes() {
    return cluster().map(cluster -> cluster.nodes.states()).orElse(List.of());
  }

  /** Asks the other members for their connections. */
  Links links() {
    return cluster().map(cluster -> cluster.links.all()).orElse(Links.NONE);
  }

  /** Returns true if only other machines reach the node of a disk. */
  boolean isBehindBrokenLink(DiskId disk) {
    return map.get()
        .location(disk)
        .map(DiskLocation::node)
        .filter(name ->
            nodes().stream()
                .anyMatch(one -> one.node().equals(name) && one.offlineReason().isPresent()))
        .filter(name -> links().reaches(name))
        .isPresent();
  }
}
