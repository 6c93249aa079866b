package ninebark.deploy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Collection;
import java.util.EnumSet;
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
import ninebark.deploy.process.ClusterIndex;
import ninebark.deploy.process.OpenResources;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.AvailableMemory;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.Declarations;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.member.FirstMember;
import ninebark.deploy.setup.member.Membership;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.RecoveryRequest;
import ninebark.metadata.Query;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.KeptReplicas;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.metadata.recovery.RecoveryResult;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.ClientTraffic;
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

  private static final String JOINING =
      """

      Start this replica, then the gateways: it is the only one now. Add others soon: start each
      without its folder 'index' and with 'index-joins: true' under 'cluster', then run
      'ninebark index add NAME HOST:PORT AZ --config FILE'.
      """;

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
  int store(@Mixin ServerOptions server, @Mixin RecoverySources sources) throws Exception {
    var request = sources.request(environment);
    try {
      var config = server.config();
      var running =
          LocalServer.find(Optional.of(config.data()).filter(_ -> server.isPresent()), environment);
      if (running.isPresent()) {
        return dialog(running.get()).recover(request);
      }
      if (!config.cluster().nodes().isEmpty()) {
        throw new IOException(
            "found no running gateway on this machine. In a cluster, run 'ninebark recover index' if"
                + " the index is lost, start all processes, and repeat this command beside a gateway");
      }
      if (!recoverIndexIfLost(config) && !sources.isPresent()) {
        throw new IOException(
            config.data() + ": found no store, so expected --from with its backup, or --tier");
      }
      return recoverWithOwnServer(config, request);
    } catch (ConfigException unusable) {
      report("ninebark: " + unusable.getMessage());
      return CommandLine.ExitCode.USAGE;
    }
  }

  /** Returns false if the disks have never had a store. */
  private boolean recoverIndexIfLost(NinebarkConfig config) throws IOException, ConfigException {
    if (config.disks().isEmpty() && Files.notExists(config.data().resolve("FORMAT"))) {
      return false;
    }
    var mirror = recoverFromMirror(config, false);
    if (mirror.isPresent()) {
      print(mirror.get() + "\n");
      return true;
    }
    try (var data = DiskFolders.open(config);
        var memory = new RocksMemory(AvailableMemory.metadataCacheBytes(config))) {
      if (IndexRecovery.hasData(
          data.index(), new ReplicaMembership.Standalone(), memory, IndexLimits.DEFAULT)) {
        return true;
      }
      if (!LocalDisks.wereUsed(data.root())) {
        return false;
      }
    }
    print(new RecoverView(true, recover(config, Set.of(), false)).textOfFirstStep() + "\n");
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
    if (kept.isEmpty() || config.cluster().indexReplicas().isEmpty()) {
      throw new IOException(
          config.data()
              + ": found no kept replica of a cluster's index. If writes were lost, 'ninebark status' names the machine that has them");
    }
    try (var resources = new OpenResources()) {
      var meters = new SimpleMeterRegistry();
      var identity = ClusterIdentity.of(config.cluster(), EnumSet.of(ProcessRole.INDEX));
      var data = resources.add(DataFolder.openForRecovery(config.data(), identity.cluster()));
      var index =
          resources.add(
              ClusterIndex.of(identity, config.cluster())
                  .orElseThrow()
                  .index(Optional.empty(), meters));
      var target = Optional.<LostWritesReport.Target>empty();
      if (folder.isPresent()) {
        var without = offline == null ? Set.<String>of() : Set.copyOf(offline);
        var nodes =
            RecoveryNodes.await(
                identity.cluster(),
                resources.add(identity.connect(config.cluster(), without, meters)),
                without,
                ClusterIdentity.START_TIMEOUT);
        var disks = resources.add(nodes.all());
        var _ =
            nodes.connectJoined(index.query(new Query.ReadClusterMap()).orElseThrow().addresses());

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
        "The server must be stopped. An existing index is never changed, unless it is" + " empty.",
        "",
        "In a cluster: stop the gateways and the remaining replicas, keep the storage nodes"
            + " running, and list them in the configuration of one replica. A process with both roles runs"
            + " with '--roles storage' meanwhile. Nodes that joined by"
            + " 'node add' are found in the snapshot. The recovered replica is the only one;"
            + " others join it without their folders 'index'.",
        "",
        "With equal machines: move the folder 'index' away on all that are left, start them, and"
            + " run this command with --data on one of them. They continue by themselves.",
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
      @Option(names = "--dry-run", description = "Only print what would be recovered.") boolean dry,
      @Option(names = "--list", description = "Print each object that is newer than the snapshot.")
          boolean list,
      @Option(names = "--json", description = "Print JSON.") boolean json)
      throws Exception {
    NinebarkConfig config;
    try {
      config = server.config();
      if (config.cluster().nodes().isEmpty()) {
        var mirror = recoverFromMirror(config, dry);
        if (mirror.isPresent()) {
          report(mirror.get());
          return CommandLine.ExitCode.OK;
        }
      }
      var view =
          new RecoverView(!dry, recover(config, lost == null ? Set.of() : Set.copyOf(lost), dry));
      print(json ? AdminJson.write(view) : view.text(list));
      if (!dry && Membership.read(config.data()).isPresent()) {
        // The server of this machine waits for the mark, and the others for that server.
        FirstMember.mark(config.data().resolve(DataFolder.INDEX));
      } else if (!json && !dry && config.cluster().indexReplicas().size() > 1) {
        print(JOINING);
      }
      return CommandLine.ExitCode.OK;
    } catch (ConfigException unusable) {
      report("ninebark: " + unusable.getMessage());
      return CommandLine.ExitCode.USAGE;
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
      return found.map(
          mirror ->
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

  private RecoveryResult recover(NinebarkConfig config, Set<String> lost, boolean dry)
      throws IOException, ConfigException {
    // In a cluster, the configuration has the id of the cluster, so the whole folder may be
    // missing.
    if (config.cluster().nodes().isEmpty() && Files.notExists(config.data().resolve("FORMAT"))) {
      throw new IOException(
          config.data() + ": found no file FORMAT, expected the data folder of a Ninebark server");
    }
    try (var resources = new OpenResources()) {
      var membership =
          config.cluster().nodes().isEmpty()
              ? Optional.<ClusterIdentity>empty()
              : Optional.of(ClusterIdentity.of(config.cluster(), EnumSet.of(ProcessRole.INDEX)));
      var replicaMembership = replicaMembership(config, membership);
      var data =
          resources.add(
              membership.isPresent()
                  ? DataFolder.openForRecovery(config.data(), membership.get().cluster())
                  : DataFolder.open(config.data()));
      var memory = resources.add(new RocksMemory(AvailableMemory.metadataCacheBytes(config)));
      if (IndexRecovery.hasData(data.index(), replicaMembership, memory, IndexLimits.DEFAULT)) {
        throw new IOException(
            "the index in %s exists and is not empty: there is nothing to recover"
                .formatted(data.index()));
      }
      var meters = new SimpleMeterRegistry();
      IndexRecovery.DiskAccess connect;
      Disks disks;
      if (membership.isPresent()) {
        var nodes = resources.add(membership.get().connect(config.cluster(), lost, meters));
        var connected =
            RecoveryNodes.await(data.cluster(), nodes, lost, ClusterIdentity.START_TIMEOUT);
        disks = resources.add(connected.all());
        connect = connected;
      } else {
        var locations = LocalDisks.findDisks(data.root(), data.cluster());
        disks =
            resources.add(
                LocalDisks.open(
                    data.root(), data.cluster(), locations, config.disk(), memory, meters));
        connect = new OwnDisks(disks, locations);
      }
      var cipher = new DataCipher(data.rootKey(config, environment).require(() -> {}));
      var recovery =
          new IndexRecovery(
              data.indexRecovery(),
              replicaMembership,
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
      if (membership.isEmpty()) {
        IndexMirrors.supersede(
            data.index(), LocalDisks.findDisks(data.root(), data.cluster()), memory);
      }
      return result;
    }
  }

  /** Returns the membership of the recovered replica: the first member of a new group. */
  private static ReplicaMembership replicaMembership(
      NinebarkConfig config, Optional<ClusterIdentity> membership) throws ConfigException {
    if (membership.isEmpty()) {
      return new ReplicaMembership.Standalone();
    }
    var replicas = ClusterIndex.of(membership.get(), config.cluster());
    return replicas.isEmpty()
        ? new ReplicaMembership.Standalone()
        : replicas.get().singleMember(membership.get(), config.cluster());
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

  /** The disks of this machine, if there are no storage nodes. */
  private record OwnDisks(Disks all, List<DiskLocation> locations)
      implements IndexRecovery.DiskAccess {
    @Override
    public Collection<? extends ShardDisk> disks() {
      return all.all();
    }

    @Override
    public boolean connectJoined(Map<String, String> joined) {
      return false;
    }
  }
}
