package ninebark.deploy.process;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.member.FirstMember;
import ninebark.deploy.setup.member.JoinOptions;
import ninebark.deploy.setup.member.Machine;
import ninebark.deploy.setup.member.Machines;
import ninebark.deploy.setup.member.MemberMap;
import ninebark.deploy.setup.member.MemberReply;
import ninebark.deploy.setup.member.Membership;
import ninebark.deploy.setup.member.MembershipFile;
import ninebark.deploy.setup.member.NotAdmittedException;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.plan.ClusterMapUpdate;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DeviceClasses;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.ListedDisks;
import ninebark.deploy.setup.traces.TraceExport;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.Credentials;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.wire.StorageNodes;
import ninebark.storagenode.wire.WireServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of a {@link Store} that makes it one of several equal machines, as far as that needs no
 * running index: its certificate, its copy of the list of members, and its storage node.
 *
 * <p>Its worker renews the certificate and follows the list. The list normally comes from the
 * index. A machine that was offline may not know the present leader of the index, and so would not
 * trust it. It then asks the members that it knows.
 */
final class Member implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(5);
  private static final int ATTEMPTS_PER_WARNING = 12;

  /** The disks of a machine that has one folder. Three such machines can hold twelve shards. */
  private static final LocalDisks.Layout IN_ONE_FOLDER = new LocalDisks.Layout("az-1", "node-1", 4);

  private final DataFolder folder;
  private final NinebarkConfig config;
  private final Consumer<Throwable> panic;
  private final Credentials credentials;
  private final BackgroundLoop loop;
  private volatile Optional<Index> index = Optional.empty();
  private volatile Runnable listener = () -> {};

  final MembershipFile file;
  final ClusterIdentity identity;

  /**
   * @param panic ends the process when the machine is removed
   */
  Member(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      MembershipFile file,
      Consumer<Throwable> panic)
      throws IOException {
    this.folder = folder;
    this.config = config;
    this.file = file;
    this.panic = panic;
    var self = file.get().self();
    if (options.address().filter(one -> !one.equals(self.address())).isPresent()
        || options.az().filter(one -> !one.equals(self.az())).isPresent()) {
      throw new IOException(
          "this machine is the member %s at %s in %s; its address and its AZ cannot change"
              .formatted(self.name(), HostPort.format(self.address()), self.az()));
    }
    askOthers();
    requireMember();
    credentials =
        file.get()
            .keys()
            .credentials(
                certificates(),
                self.name(),
                Instant.now(),
                key -> file.get().machines().isMember(key));
    identity =
        new ClusterIdentity(
            folder.cluster(),
            self.name(),
            credentials.name().roles(),
            new ClusterSecurity.MutualTls(credentials));
    loop = new BackgroundLoop("list of members", Cost.CONSTANT, INTERVAL, this::run);
    loop.start();
  }

  private Path certificates() {
    return folder.root().resolve(Membership.CERTIFICATES);
  }

  /** Returns the configuration with the present members. */
  NinebarkConfig config() {
    var own = file.get();
    return own.machines().configure(config, own.self(), folder.root());
  }

  /** Makes the worker read the list from the index, and run the listener afterwards. */
  void follow(Index running, Runnable onList) {
    listener = onList;
    index = Optional.of(running);
  }

  private Duration run() throws IOException {
    file.get().keys().renewIfDue(certificates(), credentials, Instant.now());
    try {
      if (index.isPresent()) {
        var _ = readList(index.get());
      } else {
        askOthers();
      }
    } catch (IOException offline) {
      LOG.debug("the list of members cannot be read from the index", offline);
      askOthers();
    }
    listener.run();
    try {
      requireMember();
    } catch (IOException removed) {
      panic.accept(removed);
    }
    return INTERVAL;
  }

  /**
   * Merges the list of the index with this machine's copy, and returns the result. The index lacks
   * the founders of a cluster, and after its recovery from a snapshot also the latest changes.
   */
  Machines readList(Index running) throws IOException {
    var stored = Machines.read(running);
    file.learn(stored);
    var merged = file.get().machines();
    for (var machine : merged.all()) {
      if (!stored.all().contains(machine)) {
        Machines.save(running, machine);
      }
    }
    return merged;
  }

  private void askOthers() throws IOException {
    var own = file.get();
    var replies = new LinkedHashMap<Machine, Machines>();
    for (var other : own.machines().members()) {
      if (!other.equals(own.self())) {
        var peer = new MemberPort.Peer.WithKey(other.key());
        try {
          MemberReply.ask(other.address(), own.keys(), peer, "")
              .machines()
              .ifPresent(known -> replies.put(other, known));
        } catch (IOException offline) {
          LOG.debug("{} does not respond", other.name(), offline);
        }
      }
    }
    file.update(now -> now.with(now.machines().mergeReplies(replies)));
  }

  private void requireMember() throws IOException {
    var self = file.get().self();
    if (self.isRemoved()) {
      throw new NotAdmittedException(
          ("this machine, %s, was removed from its cluster. To use it again, erase its folders and"
                  + " join with a new token")
              .formatted(self.name()));
    }
  }

  /** Opens the disks of this machine, creates those that are new, and serves all of them. */
  LocalDisks serveDisks(Store.Inputs inputs, RocksMemory memory) throws IOException {
    var known = file.get().disks();
    var layout =
        !config.disks().isEmpty()
            ? DiskFolders.layout(config)
            : known.isEmpty() ? List.of(IN_ONE_FOLDER) : List.<LocalDisks.Layout>of();
    var added = new ListedDisks(folder, config, layout).createNew(known);
    file.update(
        now ->
            now.withDisks(
                Stream.concat(now.disks().stream(), added.stream()).toList(),
                Stream.concat(now.newDisks().stream(), added.stream().map(DiskLocation::disk))
                    .collect(Collectors.toSet())));
    var own = file.get();
    var resources = inputs.resources();
    var disks =
        resources.add(
            LocalDisks.openForServing(
                folder.root(),
                folder.cluster(),
                own.disks(),
                config.disk(),
                memory,
                inputs.meters()));
    resources.add(
        WireServer.start(
            new WireServer.Node(folder.cluster(), identity.node(), own.announcedDisks()),
            disks,
            own.self().address(),
            identity.security(),
            resources.add(TraceExport.start(config.traces(), identity.node(), Version.ofBuild())),
            inputs.meters()));
    return disks;
  }

  /** Returns the replicas that the present members may have. */
  ClusterIndex replicas() {
    return ClusterIndex.of(identity, config().cluster()).orElseThrow();
  }

  /**
   * Waits for a leader of the index if this machine's replica has no files, and so cannot help to
   * elect one. Meanwhile the disks are served, which {@code ninebark recover index} needs.
   */
  void awaitOthersIfEmpty() throws IOException {
    if (IndexFolder.hasLog(folder.index()) || FirstMember.isMarked(folder.index())) {
      return;
    }
    for (int attempt = 0; !FirstMember.isMarked(folder.index()); attempt++) {
      try (var others = replicas().members()) {
        if (others.list(LEADER_TIMEOUT).stream()
            .noneMatch(one -> one.isLeader() && one.id().equals(identity.node()))) {
          return;
        }
        // That leader is the temporary replica of a recovery on this machine.
        Thread.sleep(INTERVAL);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the index");
      } catch (InterruptedIOException stopping) {
        throw stopping;
      } catch (IOException offline) {
        if (attempt % ATTEMPTS_PER_WARNING == 1) {
          LOG.warn(
              "this machine has no index, and waits until most of the others run: {}",
              Failures.describe(offline));
        }
      }
    }
  }

  /** Returns the way in which the replica of this machine belongs to the index. */
  ReplicaMembership replicaMembership() throws ConfigException {
    var cluster = config().cluster();
    var replicas = ClusterIndex.of(identity, cluster).orElseThrow();
    return FirstMember.isMarked(folder.index())
        ? replicas.singleMember(identity, cluster)
        : replicas.replicaMembership(identity, cluster);
  }

  /** Returns the cluster map with the disks of this machine, and with the best codes for all. */
  CurrentClusterMap openMap(Index running, StorageNodes nodes) throws IOException, ConfigException {
    FirstMember.unmark(folder.index());
    nodes.setJoinedNodes(
        readList(running).members().stream()
            .map(one -> new StorageNodes.Address(one.name(), one.address()))
            .toList());
    var stored = running.query(new Query.ReadClusterMap());
    var map =
        new CurrentClusterMap(running, stored.isPresent() ? stored.get() : first(running, nodes));
    var self = file.get().self();
    // Only the map of a single server has no codes.
    publish(
        running,
        map,
        now ->
            now.codes().isEmpty()
                ? ClusterPlan.ofFirstMember(now, config, self.name(), self.az())
                : now);
    updateDisks(running, map);
    updateCodes(running, map);
    return map;
  }

  /** Creates the first map of a cluster whose machines have founded it together. */
  private ClusterMap first(Index running, StorageNodes nodes) throws IOException, ConfigException {
    var members = config();
    if (file.get().machines().members().stream().map(Machine::az).distinct().count() == 1) {
      var classes = new LinkedHashMap<>(members.classes());
      classes.replaceAll((_, one) -> one.withoutAzDemand());
      members = members.withClasses(classes);
    }
    return new ClusterMapUpdate(running, members, folder, Optional.of(nodes)).read();
  }

  /** Adds this machine's new disks to the map, and gives up those of removed machines. */
  void updateDisks(Index running, CurrentClusterMap map) throws IOException, ConfigException {
    var own = file.get();
    var joining =
        DeviceClasses.label(
            own.announcedDisks().stream()
                .filter(disk -> own.newDisks().contains(disk.disk()))
                .toList(),
            config);
    publish(running, map, now -> MemberMap.follow(now, own.machines(), joining).orElse(now));
    var now = map.get();
    // A disk that an operator has removed from the map is no longer opened.
    var kept = own.disks().stream().filter(disk -> now.location(disk.disk()).isPresent()).toList();
    file.update(current -> current.withDisks(kept, Set.of()));
  }

  /** Chooses the codes for the present disks. */
  void updateCodes(Index running, CurrentClusterMap map) throws IOException, ConfigException {
    publish(running, map, now -> ClusterPlan.ofMembers(now, config()));
  }

  /** Returns the next map, or the same map. */
  private interface Change {
    ClusterMap of(ClusterMap map) throws IOException, ConfigException;
  }

  private static void publish(Index running, CurrentClusterMap map, Change change)
      throws IOException, ConfigException {
    while (true) {
      var before = map.refresh();
      var after = change.of(before);
      if (after.epoch() == before.epoch()) {
        return;
      }
      if (CurrentClusterMap.publish(running, Optional.of(before), after)
          instanceof Reply.PublishClusterMap.Published) {
        map.refresh();
        return;
      }
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
