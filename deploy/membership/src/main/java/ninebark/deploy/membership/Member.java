package ninebark.deploy.membership;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.deploy.setup.plan.DiskFolders;
import ninebark.deploy.setup.plan.ListedDisks;
import ninebark.deploy.status.MemberStatus;
import ninebark.metadata.Index;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.trace.Tracer;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.WireServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This process as a member of a cluster, whatever its roles: its identity, and its copy of the list
 * of members. The list comes from the index, or else from the other members ({@link ListExchange}).
 *
 * <p>A machine that only stores takes no part in the exchange of demand. It wakes when its disks
 * are used, and when a gateway asks for its list, as each does after a change of that list.
 *
 * <p>Threads: two of its own, because a read of the index may wait for half a minute.
 */
public final class Member implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Member.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

  /** In a large cluster, all storage nodes together ask for the list twenty times a second. */
  private static final Duration INTERVAL_PER_MEMBER = Duration.ofMillis(50);

  /** The interval while the start waits for new disks to be added. */
  private static final Duration JOIN_INTERVAL = Duration.ofSeconds(1);

  private static final Duration READY_POLL_INTERVAL = Duration.ofMillis(100);

  /** The disks that are in use must not be kept from a restart for longer by further ones. */
  private static final Duration FURTHER_DISKS_TIMEOUT = Duration.ofMinutes(1);

  private final DataFolder folder;
  private final NinebarkConfig config;
  private final MembershipFile file;
  private final ListExchange exchange;
  private final ListSurvey survey;
  private final ClusterIdentity identity;
  private final Ends ends;
  private final Activity activity;
  private final boolean findsAddress;
  private final BackgroundLoop loop;

  /** The end of the trust in the last list from the index; empty until a further read begins. */
  private volatile Optional<Deadline> listExpiry = Optional.of(Deadline.after(Duration.ZERO));

  private volatile boolean mustReportDisks;

  /** Empty until the start has come to {@link #awaitDisks}. */
  private volatile Optional<Deadline> furtherDisksDeadline = Optional.empty();

  private boolean isRestarting;
  private volatile Map<String, Integer> waitingDiskCounts = Map.of();
  private Deadline nextProbe = Deadline.after(Duration.ZERO);

  /**
   * The ways in which a member ends its process.
   *
   * @param restart stops the server and starts it again, without waiting for that
   * @param panic ends the process at once
   */
  public record Ends(Runnable restart, Consumer<Throwable> panic) {}

  /** Takes the remaining steps into the cluster, and opens the member's port. */
  public Member(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      Membership saved,
      MemberServer server,
      Ends ends,
      Activity activity)
      throws IOException {
    this.activity = activity;
    this.folder = folder;
    this.config = config;
    this.ends = ends;
    findsAddress = options.address().isEmpty();
    file = new MembershipFile(folder, config, saved);
    FirstMember.convert(folder, config, file);
    exchange = new ListExchange(file, MemberClient.OVER_NETWORK, options.peers());
    survey = new ListSurvey(file, exchange);
    new OwnEntry(file, options, exchange, server).update();
    identity = new ClusterIdentity(file::get);
    loop = new BackgroundLoop("contact with members", Cost.CONSTANT, INTERVAL, this::run);
    file.onList(_ -> activity.noteDemand());
    if (!self().holdsKeys()) {
      server.onSurvey(activity::noteDemand);
    }
    loop.start(activity);
  }

  Activity activity() {
    return activity;
  }

  public MembershipFile file() {
    return file;
  }

  public ClusterIdentity identity() {
    return identity;
  }

  public Machine self() {
    return identity.self();
  }

  public Machines machines() {
    return identity.machines();
  }

  /** Returns the problems with other members that only this class notices. */
  public MemberStatus.Peers peers() {
    var differences = new HashMap<String, String>();
    survey.differences().forEach(copy -> differences.put(copy.machine(), copy.difference()));
    var silent = new HashSet<>(survey.silentGateways());
    // A removal takes effect here before the next survey.
    differences.keySet().removeIf(name -> machines().member(name).isEmpty());
    silent.removeIf(name -> machines().member(name).isEmpty());
    return new MemberStatus.Peers(silent, differences, waitingDiskCounts);
  }

  /** Returns the members, after asking each of them for its copy of the list. */
  public MembersView view() throws IOException {
    return new MembersView(machines().members(), isIndexRead() ? survey.askAll() : List.of());
  }

  private boolean isIndexRead() {
    return listExpiry.filter(end -> end.left().isZero()).isEmpty();
  }

  /** Returns the worker that reads the list from the index. The caller starts and closes it. */
  public BackgroundLoop listReader(Index index) {
    return new BackgroundLoop(
        "list of members",
        Cost.CONSTANT,
        INTERVAL,
        () -> {
          try {
            listExpiry = listExpiry.or(() -> Optional.of(Deadline.after(INTERVAL.multipliedBy(2))));
            var list = file.syncWith(index);
            listExpiry = Optional.empty();
            waitingDiskCounts = WaitingDisks.countWaiting(index, list);
          } catch (IOException offline) {
            LOG.debug("the list of members cannot be read from the index", offline);
            activity.noteDemand();
          }
          return INTERVAL;
        });
  }

  private Duration run() throws IOException {
    exchange.announce();
    if (!isIndexRead()) {
      exchange.poll();
    }
    checkOwnEntry();
    if (self().has(ProcessRole.GATEWAY)
        && (nextProbe.left().isZero()
            || survey.hasNewList()
            || !survey.silentGateways().isEmpty())) {
      survey.update(isIndexRead(), activity.isIdle());
      nextProbe = Deadline.after(PROBE_INTERVAL);
    }
    if (mustReportDisks) {
      mustReportDisks = !exchange.reportDisks(presentNewDisks());
    }
    if (mustReportDisks || !survey.silentGateways().isEmpty()) {
      activity.noteDemand();
    }
    if (mustReportDisks && !exchange.wereDisksRefused() && reasonNotReady().isPresent()) {
      return JOIN_INTERVAL;
    }
    loop.dueIn(Activity.PEER_INTERVAL);
    return INTERVAL.plus(INTERVAL_PER_MEMBER.multipliedBy(machines().members().size()));
  }

  /**
   * Returns a reason while the cluster does not use the new disks of this machine. A machine that
   * already has disks in use waits for further ones only briefly, and not for the owner's consent.
   */
  public Optional<String> reasonNotReady() {
    var own = file.get();
    boolean isInUse = own.newDisks().size() < own.disks().size();
    boolean waits =
        !own.newDisks().isEmpty()
            && !(isInUse
                && (exchange.wereDisksRefused()
                    || furtherDisksDeadline.filter(end -> end.left().isZero()).isPresent()));
    return Optional.of("the cluster does not use the new drives of this machine yet")
        .filter(_ -> waits);
  }

  /** Returns when there is no {@link #reasonNotReady}. */
  public void awaitDisks() throws IOException {
    if (reasonNotReady().isPresent()) {
      LOG.info("waiting until the cluster uses the new drives of this machine");
    }
    furtherDisksDeadline = Optional.of(Deadline.after(FURTHER_DISKS_TIMEOUT));
    while (reasonNotReady().isPresent()) {
      Interruptibly.sleep(READY_POLL_INTERVAL, "interrupted while waiting for the new drives");
    }
  }

  /** The owner withdraws a disk that waits for consent by no longer listing its folder. */
  private List<DiskLocation> presentNewDisks() throws IOException {
    var joining = file.get().joiningDisks();
    if (joining.isEmpty()) {
      return joining;
    }
    var present =
        LocalDisks.findDisks(folder.root(), folder.cluster()).stream()
            .map(DiskLocation::disk)
            .toList();
    return joining.stream().filter(disk -> present.contains(disk.disk())).toList();
  }

  private void checkOwnEntry() throws IOException {
    var listed = file.get().self();
    try {
      OwnEntry.requireMember(listed);
      if (!listed.address().equals(self().address())) {
        throw new IOException(
            "the list of members now has this machine at %s, so a clone of it may run there"
                .formatted(HostPort.format(listed.address())));
      }
    } catch (IOException displaced) {
      ends.panic.accept(displaced);
    }
    if (findsAddress
        && !isRestarting
        && OwnEntry.hasLostAddress(listed)
        && !exchange.findAny().isEmpty()) {
      LOG.warn(
          "this machine no longer has its address {}, and starts again with its new one",
          listed.host());
      isRestarting = true;
      ends.restart.run();
    }
  }

  /** Opens the disks of this machine, and creates those that are new. */
  public LocalDisks openDisks(RocksMemory memory, MeterRegistry meters, Activity activity)
      throws IOException {
    var known = file.get().disks();
    var inOneFolder = new LocalDisks.Layout("az-1", "node-1", config.cluster().diskCount());
    var layout =
        !config.disks().isEmpty()
            ? DiskFolders.layout(config)
            : known.isEmpty() ? List.of(inOneFolder) : List.<LocalDisks.Layout>of();
    var added = new ListedDisks(folder, config, layout).createNew(known);
    file.update(now ->
        now.withDisks(
            Stream.concat(now.disks().stream(), added.stream()).toList(),
            Stream.concat(now.newDisks().stream(), added.stream().map(DiskLocation::disk))
                .collect(Collectors.toSet())));
    return LocalDisks.openForServing(
        folder.root(),
        folder.cluster(),
        file.get().disks(),
        config.disk(),
        memory,
        meters,
        activity);
  }

  /** Serves the disks to the other members. A gateway then adds the new ones to the cluster map. */
  public WireServer serve(LocalDisks disks, Tracer traces, MeterRegistry meters)
      throws IOException {
    var node = new WireServer.Node(folder.cluster(), self().name(), file.get().announcedDisks());
    var server =
        WireServer.start(node, disks, self().address(), identity.security(), traces, meters);
    mustReportDisks = !self().has(ProcessRole.GATEWAY);
    if (!self().holdsKeys()) {
      server.reportTo(activity);
    }
    return server;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
    identity.close();
  }
}
