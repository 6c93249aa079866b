package ninebark.deploy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.admin.recover.HoldDialog;
import ninebark.deploy.admin.recover.LostWritesReport;
import ninebark.deploy.admin.recover.RecoverView;
import ninebark.deploy.admin.recover.RecoveryNodes;
import ninebark.deploy.admin.recover.RecoverySources;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.membership.FirstMember;
import ninebark.deploy.membership.LastMember;
import ninebark.deploy.membership.Survivor;
import ninebark.deploy.process.OpenResources;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.Declarations;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.access.identities.RootKeyUpdates;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.RecoveryRequest;
import ninebark.metadata.StoreTooOldException;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.revert.KeptReplicas;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.metadata.recovery.RecoveryResult;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Disks;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Recovers a lost store or index, and releases the hold that follows each restore. */
@Command(
    name = "recover",
    description = "Recover a lost store or index, and resume background work after a restore.",
    synopsisSubcommandLabel = "WHAT")
final class RecoverCommand extends CommandGroup {
  private static final Logger LOG = LoggerFactory.getLogger(RecoverCommand.class);

  private final Map<String, String> environment;

  RecoverCommand() {
    this(System.getenv());
  }

  /**
   * @param environment the variables that may contain the access keys of providers, and the root
   *     keys of the store
   */
  RecoverCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Command(
      name = "store",
      description = {
        "Recover a store from all that is left of it: its disks, its backup and its remote tiers.",
        "",
        "If the index is lost, it is recovered from the disks, and the store's own backup and"
            + " tiers add what is newer. If everything is lost, name the backup, the tiers and the"
            + " saved root key. The server need not run. If the command stops, repeat it.",
        "",
        "Afterwards the store serves clients, but deletes and sends nothing until"
            + " 'ninebark recover resume'.",
        "",
        "Example:",
        "  ninebark recover store --config ninebark.yaml --key root.key \\",
        "    --from https://s3.example.org/backup --from-profile backup \\",
        "    --tier COLD=https://s3.example.org/cold --tier-profile COLD=cold",
        ""
      })
  int store(
      @Mixin ServerOptions server,
      @Mixin RecoverySources sources,
      @Option(
              names = "--alone",
              description =
                  "All other machines of the cluster are lost for good. This stopped machine becomes a single server, with its replica of the index and all drives that its configuration lists.")
          boolean isAlone,
      @Option(
              names = "--yes",
              description =
                  "Give up missing drives, or with --alone the other machines, without a question.")
          boolean isConfirmed)
      throws Exception {
    var request = sources.request(environment);
    try {
      var config = server.config();
      if (isAlone && !leaveCluster(config, isConfirmed)) {
        return CommandLine.ExitCode.SOFTWARE;
      }
      var running =
          LocalServer.find(Optional.of(config.data()).filter(_ -> server.isPresent()), environment);
      if (running.isPresent()) {
        return dialog(running.get()).recover(request);
      }
      if (isMember(config)) {
        throw new IOException(
            "found no running gateway on this machine. In a cluster, run 'ninebark recover index' if"
                + " the index is lost, start all processes, and repeat this command beside a gateway. If all other machines are lost, add --alone");
      }
      if (!recoverIndexIfLost(config, isConfirmed) && !sources.isPresent()) {
        throw new IOException(
            config.data() + ": found no store, so expected --from with its backup, or --tier");
      }
      return recoverWithOwnServer(config, request);
    } catch (ConfigException unusable) {
      report("ninebark: " + unusable.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
  }

  /**
   * Makes a single server of a member, unless that was done before. Returns false without consent.
   */
  private boolean leaveCluster(NinebarkConfig config, boolean isConfirmed)
      throws IOException, ConfigException {
    if (!DiskFolders.hasMembership(config)) {
      return true;
    }
    Survivor.requireOneIdentity(config);
    try (var data = DiskFolders.open(config)) {
      if (ClusterIdentity.existsIn(data.root())) {
        try (var survivor = new Survivor(data, config)) {
          if (!survivor.leave(text -> confirms(text, isConfirmed))) {
            return false;
          }
        }
      }
      LastMember.convert(data, config);
      return true;
    }
  }

  /** Lets a single server continue with its index, although its disks know of a newer one. */
  private int keepOwnIndex(NinebarkConfig config, boolean isConfirmed)
      throws IOException, ConfigException {
    var mirror = recoverFromMirror(config, true);
    if (mirror.isPresent()) {
      throw new IOException("a mirror is newer than the index; leave out --from-replica");
    }
    try (var data = DiskFolders.open(config);
        var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      if (!IndexRecovery.hasData(
          data.index(), new ReplicaMode.Standalone(), memory, IndexLimits.DEFAULT)) {
        throw new IOException(data.index() + ": found no index; leave out --from-replica");
      }
      if (!confirms(
          "The server will continue with the index in %s. If that is an older copy, the objects that were written since are missing."
              .formatted(data.index()),
          isConfirmed)) {
        return CommandLine.ExitCode.SOFTWARE;
      }
      Folders.write(data.pendingHold(), "");
      IndexMirrors.supersede(
          data.index(), LocalDisks.findDisks(data.root(), data.cluster()), memory, false);
      print("Start the server, check your data, and run 'ninebark recover resume'.\n");
      return CommandLine.ExitCode.OK;
    }
  }

  private int foundIndex(NinebarkConfig config, boolean isConfirmed)
      throws IOException, ConfigException {
    if (!DiskFolders.hasMembership(config)) {
      return keepOwnIndex(config, isConfirmed);
    }
    Survivor.requireOneIdentity(config);
    try (var data = DiskFolders.open(config);
        var survivor = new Survivor(data, config)) {
      if (!survivor.foundIndex(text -> confirms(text, isConfirmed))) {
        return CommandLine.ExitCode.SOFTWARE;
      }
      print(
          "Move the folder 'index' away on all other machines that have one. Then start all machines, and run 'ninebark recover resume'.\n");
      return CommandLine.ExitCode.OK;
    }
  }

  private boolean confirms(String consequences, boolean isConfirmed) {
    print(consequences + "\n");
    if (isConfirmed || Terminal.confirms("Continue?")) {
      return true;
    }
    report("Nothing was changed: add --yes to continue.");
    return false;
  }

  /** Returns false if the disks have never had a store. */
  private boolean recoverIndexIfLost(NinebarkConfig config, boolean isConfirmed)
      throws IOException, ConfigException {
    if (config.disks().isEmpty() && Files.notExists(config.data().resolve("FORMAT"))) {
      return false;
    }
    var mirror = recoverWithoutSnapshot(config, false, isConfirmed);
    if (mirror.isPresent()) {
      print(mirror.get() + "\n");
      return true;
    }
    try (var data = DiskFolders.open(config);
        var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      if (IndexRecovery.hasData(
          data.index(), new ReplicaMode.Standalone(), memory, IndexLimits.DEFAULT)) {
        return true;
      }
      if (!LocalDisks.wereUsed(data.root())) {
        return false;
      }
    }
    print(new RecoverView(true, recover(config, Set.of(), false, false)).textOfFirstStep() + "\n");
    return true;
  }

  /** Runs the store in this process until the recovery ends, out of the reach of clients. */
  private int recoverWithOwnServer(NinebarkConfig config, RecoveryRequest request)
      throws IOException, ConfigException, InterruptedException {
    var variables = Declarations.without(MinioVariables.read(environment).environment());
    try (var store =
        Store.start(
            AvailableMemory.fit(config).forRestore(),
            variables,
            failure -> {
              LOG.error("the index has failed; repeat the command", failure);
              Runtime.getRuntime().halt(CommandLine.ExitCode.SOFTWARE);
            })) {
      int exitCode =
          dialog(LocalServer.read(store.data().root().resolve(LocalServer.FILE))).recover(request);
      print("The server is not running. Start it, and check your data before you resume.\n");
      return exitCode;
    }
  }

  private HoldDialog dialog(LocalServer server) {
    return dialog(new AdminClient(server.admin(), Optional.empty(), server::key));
  }

  private HoldDialog dialog(AdminClient server) {
    return new HoldDialog(server, line -> print(line + "\n"));
  }

  @Command(
      name = "preview",
      description =
          "Show what background work would delete or send if it resumed after a restore. Nothing is changed.")
  int preview(@Mixin AdminOptions server) throws IOException, InterruptedException {
    var dialog = dialog(server.client());
    if (server.json()) {
      print(dialog.previewJson());
    } else {
      dialog.preview();
    }
    return CommandLine.ExitCode.OK;
  }

  @Command(
      name = "resume",
      description = {
        "End the hold after a restore, so that lifecycle rules, notifications, replication, tiers,"
            + " the backup and garbage collection work again.",
        "",
        "It first shows what they will do, and asks. Run it on the server's machine.",
        ""
      })
  int resume(
      @Option(names = "--yes", description = "Resume without a question.") boolean isConfirmed,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return dialog(server.client()).resume(isConfirmed);
  }

  @Command(
      name = "writes",
      description = {
        "Name the writes that a cluster has lost because a machine was reverted to a snapshot or"
            + " cloned, and save their objects as files.",
        "",
        "Run it while the cluster runs, on the machine that 'ninebark status' names. It compares the"
            + " index with the old replica that this machine has kept, and changes nothing in the"
            + " store. It exits with 1 if it cannot save an object.",
        ""
      })
  int writes(
      @Mixin ServerOptions server,
      @Option(
              names = "--to",
              paramLabel = "DIR",
              description = "Save the objects in this folder, as BUCKET/KEY or BUCKET/KEY~VERSION.")
          Optional<Path> folder,
      @Option(
              names = "--without",
              paramLabel = "NODE",
              description = "A storage node that is offline. May be repeated.")
          List<String> offline)
      throws IOException, ConfigException {
    var config = server.config();
    var kept = new KeptReplicas(config.data().resolve(DataFolder.INDEX)).list();
    if (kept.isEmpty() || !isMember(config)) {
      throw new IOException(
          config.data()
              + ": found no kept replica of a cluster's index. If writes were lost, 'ninebark status' names the machine that has them");
    }
    try (var resources = new OpenResources()) {
      var meters = new SimpleMeterRegistry();
      var identity = resources.add(ClusterIdentity.read(config.data()));
      var data = resources.add(DataFolder.openForRecovery(config.data(), identity.cluster()));
      var index = resources.add(identity.replicas().index(Optional.empty(), meters));
      var target = Optional.<LostWritesReport.Target>empty();
      if (folder.isPresent()) {
        var without = offline == null ? Set.<String>of() : Set.copyOf(offline);
        var nodes =
            RecoveryNodes.await(
                resources.add(identity.connect(without, Activity.constant(), meters)),
                without::contains,
                ClusterIdentity.START_TIMEOUT);
        var disks = resources.add(nodes.all());

        var cipher = new DataCipher(data.rootKey(config, environment).require(() -> {}));
        target =
            Optional.of(
                new LostWritesReport.Target(
                    folder.get(),
                    cipher,
                    map -> resources.add(stripes(config, cipher, map, disks, meters))));
      }
      var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
      return new LostWritesReport(index, target, line -> print(line + "\n")).print(kept, memory)
          ? CommandLine.ExitCode.OK
          : CommandLine.ExitCode.SOFTWARE;
    }
  }

  @Command(
      name = "index",
      description = {
        "Recover the index after the loss of all its replicas: from its newest snapshot on the"
            + " disks and from the recovery records in newer shards. This is the first step of"
            + " 'ninebark recover store'.",
        "",
        "It also lets a single server continue that waits for drives which are lost for good.",
        "",
        "The server must be stopped. An existing index is never changed, unless it is" + " empty.",
        "",
        "In a cluster, prefer --from-replica, which loses less. Otherwise move the folder 'index' away on all machines that have one, start all machines, and run this command with --data on one that has the role index. They continue by themselves.",
        ""
      })
  int index(
      @Mixin ServerOptions server,
      @Option(
              names = "--without",
              paramLabel = "NODE",
              description =
                  "A storage node that is lost for good. The recovery goes on without its shards. May be repeated.")
          List<String> lost,
      @Option(
              names = "--from-replica",
              description =
                  "In a cluster whose index has lost its majority: continue from the replica or the mirrors of this machine, instead of a snapshot. Stop all machines first. On a single server: continue with an index that counts as outdated.")
          boolean isFromReplica,
      @Option(
              names = "--yes",
              description = "Give up missing drives, other replicas or mirrors without a question.")
          boolean isConfirmed,
      @Option(names = "--dry-run", description = "Only print what would be recovered.") boolean dry,
      @Option(names = "--list", description = "Print each object that is newer than the snapshot.")
          boolean list,
      @Option(names = "--json", description = "Print JSON.") boolean json)
      throws Exception {
    NinebarkConfig config;
    try {
      config = server.config();
      if (isFromReplica) {
        if (dry || json) {
          throw new ConfigException(
              "command line", List.of("--from-replica has neither a dry run nor JSON"));
        }
        return foundIndex(config, isConfirmed);
      }
      if (!isMember(config)) {
        var mirror = recoverWithoutSnapshot(config, dry, isConfirmed);
        if (mirror.isPresent()) {
          report(mirror.get());
          return CommandLine.ExitCode.OK;
        }
      }
      var view =
          new RecoverView(
              !dry, recover(config, lost == null ? Set.of() : Set.copyOf(lost), dry, isConfirmed));
      print(json ? AdminJson.write(view) : view.text(list));
      if (!dry && isMember(config)) {
        // The server of this machine waits for the mark, and the others for that server.
        FirstMember.mark(config.data().resolve(DataFolder.INDEX));
      }
      return CommandLine.ExitCode.OK;
    } catch (ConfigException unusable) {
      report("ninebark: " + unusable.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
  }

  /** Returns what was done for a single server; empty unless that has made its index usable. */
  private Optional<String> recoverWithoutSnapshot(
      NinebarkConfig config, boolean dry, boolean isConfirmed) throws IOException, ConfigException {
    if (config.disks().isEmpty() && Files.notExists(config.data().resolve("FORMAT"))) {
      return Optional.empty();
    }
    var done = continueWithPresentDrives(config, dry, isConfirmed);
    if (dry) {
      return done;
    }
    Path index;
    RootKey place;
    try (var data = DiskFolders.open(config)) {
      index = data.index();
      place = data.rootKey(config, environment);
    }
    var key = new SetAsideKeys(place, config.disks()).restore(keys -> tryKeys(keys, index, config));
    key.ifPresent(file -> report("The root key did not fit, and was replaced by " + file + "."));
    boolean hasIndex = key.isPresent() && hasIndex(index, config);
    return done.or(() -> key.filter(_ -> hasIndex).map(_ -> "The index needs no recovery."));
  }

  /** Fails unless the keys fit the index or, if that is lost, its snapshot. */
  private void tryKeys(RootKeys keys, Path index, NinebarkConfig config)
      throws IOException, ConfigException {
    if (!hasIndex(index, config)) {
      var _ = recover(config, Set.of(), true, false, Optional.of(keys));
      return;
    }
    try (var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config));
        var opened =
            IndexRecovery.open(
                index,
                new ReplicaMode.Standalone(),
                memory,
                IndexLimits.DEFAULT,
                InstantSource.system())) {
      new RootKeyUpdates(opened, keys).read();
    }
  }

  private static boolean hasIndex(Path index, NinebarkConfig config) throws IOException {
    try (var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      return IndexRecovery.hasData(
          index, new ReplicaMode.Standalone(), memory, IndexLimits.DEFAULT);
    }
  }

  /**
   * Lets a single server continue with its index or a mirror. If a start would wait for drives, it
   * asks first. Returns what was done; empty if there was no need or no copy.
   */
  private Optional<String> continueWithPresentDrives(
      NinebarkConfig config, boolean dry, boolean isConfirmed) throws IOException, ConfigException {
    Optional<String> missing;
    try (var data = DiskFolders.open(config)) {
      missing =
          IndexMirrors.givenUpByRecovery(
              data.index(), LocalDisks.findDisks(data.root(), data.cluster()));
      if (missing.isPresent()) {
        report(
            "The server will continue without the drives of %s. If it has run with those drives since it last ran with the present ones, all changes of that time are LOST: new objects are missing, and deleted ones return. Otherwise nothing is lost. Never start a server with only those drives."
                .formatted(missing.get()));
        if (!dry) {
          if (!isConfirmed && !Terminal.confirms("Continue?")) {
            throw new IOException("nothing was changed: add --yes to continue");
          }
          data.requestHold();
        }
      }
    }
    var restored = recoverFromMirror(config, dry);
    if (restored.isPresent() || missing.isEmpty()) {
      return restored;
    }
    try (var data = DiskFolders.open(config)) {
      return Optional.of(
              dry
                  ? "Dry run, nothing was changed: the server can continue with its own index."
                  : "The server continues with its own index. Start it, check your data, and run 'ninebark recover resume'.")
          .filter(_ -> IndexFolder.hasLog(data.index()));
    }
  }

  /**
   * Restores the index of a server from a mirror, if a disk has one, and returns what was done, or
   * what would be done without {@code dry}.
   */
  private static Optional<String> recoverFromMirror(NinebarkConfig config, boolean dry)
      throws IOException, ConfigException {
    if (config.disks().isEmpty() && Files.notExists(config.data().resolve("FORMAT"))) {
      return Optional.empty();
    }
    try (var data = DiskFolders.open(config);
        var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      var disks = LocalDisks.findDisks(data.root(), data.cluster());
      // The mirror may be outdated. The file comes first, so that no crash leaves it without a
      // hold.
      boolean addsHold = !dry && Files.notExists(data.pendingHold());
      if (addsHold) {
        Folders.write(data.pendingHold(), "");
      }
      var found =
          dry
              ? IndexMirrors.rehearse(data.index(), disks, memory)
              : IndexMirrors.recover(data.index(), disks, memory);
      if (addsHold && found.isEmpty()) {
        Files.delete(data.pendingHold());
      }
      return found.map(mirror ->
          ("%s from its mirror on %s. Its newest change is of %s. It is complete, unless this"
                  + " disk was missing when the store ran last.")
              .formatted(
                  dry
                      ? "Dry run, nothing was changed: the index can be restored"
                      : "The index is restored",
                  mirror.disk().drive(),
                  mirror.newest()));
    }
  }

  private RecoveryResult recover(
      NinebarkConfig config, Set<String> lost, boolean dry, boolean isConfirmed)
      throws IOException, ConfigException {
    return recover(config, lost, dry, isConfirmed, Optional.empty());
  }

  private RecoveryResult recover(
      NinebarkConfig config,
      Set<String> lost,
      boolean dry,
      boolean isConfirmed,
      Optional<RootKeys> otherKeys)
      throws IOException, ConfigException {
    requireDataFolder(config);
    try (var resources = new OpenResources()) {
      var membership =
          !isMember(config)
              ? Optional.<ClusterIdentity>empty()
              : Optional.of(resources.add(ClusterIdentity.read(config.data())));
      var replicaMode = replicaMode(membership);
      var data =
          resources.add(
              membership.isPresent()
                  ? DataFolder.openForRecovery(config.data(), membership.get().cluster())
                  : DiskFolders.open(config));
      var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
      if (IndexRecovery.hasData(data.index(), replicaMode, memory, IndexLimits.DEFAULT)) {
        throw new IOException(
            "the index in "
                + data.index()
                + " exists and is not empty: there is nothing to recover");
      }
      var meters = new SimpleMeterRegistry();
      IndexRecovery.DiskAccess connect;
      Disks disks;
      if (membership.isPresent()) {
        Survivor.requireNoSubstitute(data, config);
        Survivor.requireNoMirror(data, memory);
        confirmLossOfMirrors(membership.get(), lost, dry || isConfirmed);
        var nodes = resources.add(membership.get().connect(lost, Activity.constant(), meters));
        var givenUp = new HashSet<>(lost);
        membership.get().machines().removed().forEach(one -> givenUp.add(one.name()));
        var connected =
            RecoveryNodes.await(nodes, givenUp::contains, ClusterIdentity.START_TIMEOUT);
        disks = resources.add(connected.all());
        connect = connected;
      } else {
        var locations = LocalDisks.findDisks(data.root(), data.cluster());
        disks =
            resources.add(
                LocalDisks.open(
                    data.root(), data.cluster(), locations, config.disk(), memory, meters));
        connect = new RecoveryNodes(disks, locations, _ -> true);
      }
      var keys = otherKeys.isPresent() ? otherKeys.get() : ownKeys(data, config);
      var cipher = new DataCipher(keys);
      var recovery =
          new IndexRecovery(
              data.indexRecovery(),
              replicaMode,
              data.cluster(),
              connect,
              cipher,
              map -> resources.add(stripes(config, cipher, map, disks, meters)),
              memory,
              IndexLimits.DEFAULT,
              this::report);
      if (dry) {
        return recovery.dryRun();
      }
      var result = recovery.recover(data.index());
      IndexMirrors.supersede(
          data.index(), LocalDisks.findDisks(data.root(), data.cluster()), memory, false);
      return result;
    }
  }

  private RootKeys ownKeys(DataFolder data, NinebarkConfig config) throws IOException {
    return data.rootKey(config, environment).require(() -> {});
  }

  /**
   * Refuses a folder in which a recovery would found a new store. The disks of a single server are
   * enough, because its data folder is found on any of them, or made again from them.
   */
  private static void requireDataFolder(NinebarkConfig config) throws IOException {
    boolean hasStore =
        DiskFolders.hasMembership(config)
            ? DataFolder.exists(config.data())
            : !DiskFolders.present(config).isEmpty();
    if (!hasStore) {
      throw new IOException(
          config.data() + ": found no file FORMAT, expected the data folder of a Ninebark server");
    }
  }

  private void confirmLossOfMirrors(ClusterIdentity identity, Set<String> lost, boolean isConfirmed)
      throws IOException {
    var warning = Survivor.warningOfOtherMirrors(identity, lost);
    warning.ifPresent(this::report);
    if (warning.isPresent() && !isConfirmed && !Terminal.confirms("Continue?")) {
      throw new IOException("nothing was changed: add --yes to continue");
    }
  }

  private static boolean isMember(NinebarkConfig config) throws IOException {
    boolean isMember = ClusterIdentity.existsIn(config.data());
    if (!isMember && config.cluster().internal().describeProcess()) {
      throw new StoreTooOldException(config.data());
    }
    return isMember;
  }

  /** Returns the membership of the recovered replica: the first member of a new group. */
  private static ReplicaMode replicaMode(Optional<ClusterIdentity> identity) throws IOException {
    if (identity.isEmpty()) {
      return new ReplicaMode.Standalone();
    }
    var self = identity.get().self();
    if (!self.has(ProcessRole.INDEX)) {
      throw new IOException(
          "this machine lacks the role index; run the command on one that has it, or first start this gateway with that role too");
    }
    return identity.get().replicas().singleVoter(self.name());
  }

  /** Returns a store that only reads. */
  private static StripeStore stripes(
      NinebarkConfig config,
      DataCipher cipher,
      ClusterMap map,
      Disks disks,
      SimpleMeterRegistry meters) {
    return new StripeStore(
        config.stripes(),
        cipher,
        () -> map,
        disks::disk,
        InstantSource.system(),
        ThreadLocalRandom::current,
        (extent, shard, disk, finding) ->
            LOG.debug("shard {} of {} on {}: {}", shard, extent, disk, finding),
        new ClientTraffic(),
        StripeStore.ClientServices.NONE,
        meters);
  }
}
