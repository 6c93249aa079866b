package ninebark.metadata.raft.health;

import java.io.IOException;
import java.nio.file.FileStore;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.GroupVoters;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.ratis.ServerFitness;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Probation;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.file.StalledDevices;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes the index drive of this server and its links to the other servers, once for all
 * partitions. The replies carry the measurements of the others, so each server can compute the
 * {@link GroupHealth}, on which each replica's {@link Succession} acts.
 *
 * <p>The measurements only decide who stands for election, and who refuses entries. Raft tolerates
 * both at any time, so a wrong measurement cannot falsify a read or lose a write.
 *
 * <p>In an idle cluster, the links are probed rarely, and the drive only after an entry. All
 * servers wake with the first request, so a fault that began while they were idle is found as fast
 * as one that begins with that request. An impaired server keeps the cluster awake.
 *
 * <p>Threads: safe. Only a thread of its own touches the drive, so no method waits for the drive.
 */
public final class HealthMonitor implements ServerFitness, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);
  public static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration MAX_REPORT_AGE = Duration.ofSeconds(1);
  private static final Duration FIRST_PROBATION = Duration.ofSeconds(10);
  private static final int ROUNDS_PER_IDLE_FSYNC = 10;
  private static final int BUSY_ROUNDS = 75;
  private static final Duration USUAL_LATENESS = Duration.ofMillis(10);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private final IndexFolder folder;
  private final FileStore device;
  private final String process = UUID.randomUUID().toString();
  private final ProbeDelay drive = new ProbeDelay();
  private final Map<String, Link> links = new ConcurrentHashMap<>();
  private final Map<UUID, Succession> successions = new ConcurrentHashMap<>();
  private final Probation probation =
      new Probation(FIRST_PROBATION, FIRST_PROBATION.multipliedBy(32));
  private final BackgroundLoop loop =
      new BackgroundLoop("index health monitor", Cost.CONSTANT, INTERVAL, this::run);

  /** A platform thread, because a hung drive would pin a virtual thread to its carrier. */
  private final ExecutorService driveThread =
      Executors.newFixedThreadPool(1, Thread.ofPlatform().daemon().name("index-probe").factory());

  /** Without entries the drive is fsynced rarely, but a hang may also be why there are none. */
  private volatile boolean needsFsync;

  private long roundCount;
  private long roundNanos;
  private boolean wasAwake;

  /** The sum of the times by which the recent rounds were late. */
  private volatile long busyNanos;

  private volatile long freeBytes = Long.MAX_VALUE;
  private volatile boolean isStopping;
  private volatile Optional<String> recentFault = Optional.empty();
  private volatile Map<String, String> impaired = Map.of();

  /** These three are set before the loop starts. */
  private RaftServer.Division root;

  private ReplicaConnections connections;
  private Activity activity;

  /** The link to another server, with that server's last report. */
  private static final class Link {
    final ProbeDelay delay = new ProbeDelay();
    volatile Optional<GroupHealth.Server> report = Optional.empty();
    volatile long reportNanos;
    volatile String address = "";

    void finish(ProbeReply reply, Throwable failure) {
      if (failure != null) {
        delay.fail();
        return;
      }
      var next = reply.server();
      long now = System.nanoTime();
      delay.succeed(now);
      if (report.filter(last -> last.process().equals(next.process())).isEmpty()) {
        delay.reset();
      }
      report = Optional.of(next);
      reportNanos = now;
    }
  }

  /**
   * @param folder that of the root partition
   */
  public HealthMonitor(IndexFolder folder) throws IOException {
    this.folder = folder;
    device = Folders.fileSystem(folder.log());
  }

  /** Starts to probe the voters of the root partition, which are all servers of the index. */
  public void start(RaftServer.Division ofRoot, ReplicaConnections toOthers, Activity process) {
    activity = process;
    root = ofRoot;
    connections = toOthers;
    loop.start(activity);
  }

  public void add(UUID group, Succession succession) {
    successions.put(group, succession);
  }

  public void remove(UUID group) {
    successions.remove(group);
  }

  private Duration run() {
    measureLoad();
    wasAwake = !activity.isIdle();
    evaluate();
    if (!impaired.isEmpty()
        || recentFault.isPresent()
        || drive.read(System.nanoTime()).meanMillis() >= Activity.PEER_INTERVAL.toMillis()) {
      activity.noteDemand();
    }
    successions.values().forEach(each -> each.check(of(each.replica())));
    if (wasAwake && ++roundCount % ROUNDS_PER_IDLE_FSYNC == 0) {
      needsFsync = true;
    }
    boolean isStalled = false;
    for (var each : successions.values()) {
      isStalled |= each.checkStall();
    }
    if ((wasAwake || needsFsync) && drive.begin(System.nanoTime())) {
      driveThread.execute(isStalled ? drive::fail : this::probeDrive);
    }
    probeLinks();
    // Without any probe, a firewall might forget the connections.
    loop.dueIn(Activity.PEER_INTERVAL);
    return INTERVAL;
  }

  /** A leader stays among the probed servers while it removes itself, because it may hang then. */
  private void probeLinks() {
    var probed = new HashSet<String>();
    successions.values().forEach(each -> each.leader().ifPresent(id -> probed.add(id.toString())));
    for (var peer : root.getRaftConf().getAllPeers()) {
      if (!peer.getId().equals(root.getId())) {
        var id = peer.getId().toString();
        probed.add(id);
        links.computeIfAbsent(id, _ -> new Link()).address = peer.getAddress();
      }
    }
    links.keySet().retainAll(probed);
    links.values().forEach(this::probe);
  }

  private void measureLoad() {
    long now = System.nanoTime();
    long late = now - roundNanos - INTERVAL.toNanos() - USUAL_LATENESS.toNanos();
    roundNanos = now;
    long faded = busyNanos - busyNanos / BUSY_ROUNDS;
    // Limited, because one pause of the process is no overload.
    busyNanos = wasAwake ? faded + Math.clamp(late, 0, INTERVAL.toNanos() / 2) : 0;
  }

  private void probe(Link link) {
    if (link.delay.begin(System.nanoTime())) {
      var _ =
          ProbeReply.request(connections, link.address)
              .whenComplete((reply, failure) -> {
                link.finish(reply, failure);
                if (failure != null) {
                  // The time until the next answer counts as a delay.
                  loop.wake();
                } else if (link.delay.isSuspect() && links.containsValue(link)) {
                  probe(link);
                }
              });
    }
  }

  private void probeDrive() {
    try {
      freeBytes =
          folder.reserve().shortage().filter(found -> found != Shortage.BYTES).isPresent()
              ? 0
              : device.getUsableSpace();
      if (needsFsync && freeBytes >= GroupHealth.MIN_FREE_BYTES) {
        needsFsync = false;
        StalledDevices.probe(folder.path());
      }
      drive.succeed(System.nanoTime());
    } catch (IOException failure) {
      LOG.debug("cannot probe the drive of the index", failure);
      needsFsync = true;
      drive.fail();
    }
  }

  private void evaluate() {
    var health = of(root);
    var found = new TreeMap<String, String>();
    for (var id : health.servers().keySet()) {
      health.impairment(id).ifPresent(kind -> found.put(id, kind.description));
    }
    impaired = Collections.unmodifiableMap(found);
    var own = Optional.ofNullable(found.get(folder.replica()));
    if (own.isPresent()) {
      if (recentFault.isEmpty()) {
        LOG.info("index replica {}: avoids leading, because {}", folder.replica(), own.get());
      }
      recentFault = own;
      probation.restart(System.nanoTime());
    } else if (recentFault.isPresent() && !probation.isRunning(System.nanoTime())) {
      LOG.info("index replica {}: has recovered, and may lead again", folder.replica());
      recentFault = Optional.empty();
    }
  }

  /** Returns the health of a replica's group, as far as this server knows it. */
  public GroupHealth of(RaftServer.Division replica) {
    var voters = replica.getRaftConf().getCurrentPeers();
    var servers = new HashMap<String, GroupHealth.Server>();
    var current = new HashSet<String>();
    for (var voter : voters) {
      var id = voter.getId().toString();
      var link = links.get(id);
      if (id.equals(folder.replica())) {
        servers.put(id, report());
        current.add(id);
      } else if (link != null) {
        link.report.ifPresent(report -> servers.put(id, report));
        if (servers.containsKey(id)
            && System.nanoTime() - link.reportNanos < MAX_REPORT_AGE.toNanos()) {
          current.add(id);
        }
      }
    }
    Optional.ofNullable(successions.get(replica.getMemberId().getGroupId().getUuid()))
        .flatMap(Succession::leader)
        .map(RaftPeerId::toString)
        .ifPresent(id ->
            Optional.ofNullable(links.get(id))
                .flatMap(link -> link.report)
                .ifPresent(report -> servers.put(id, report)));
    return new GroupHealth(voters.size(), servers, current);
  }

  private GroupHealth.Server report() {
    long now = System.nanoTime();
    var delays = new HashMap<String, ProbeDelay.Reading>();
    links.forEach((id, link) -> {
      var delay = link.delay.read(now);
      delays.put(id, delay);
      link.report.ifPresent(other -> delays.put(other.process(), delay));
    });
    return new GroupHealth.Server(
        process,
        drive.read(now),
        freeBytes,
        delays,
        staysAway().isPresent(),
        TimeUnit.NANOSECONDS.toMillis(busyNanos));
  }

  /** Answers a probe of one of this server's replicas. */
  public ProbeReply reply(RaftServer.Division replica) {
    long term = replica.getInfo().getCurrentTerm();
    var leader = GroupVoters.leaderOf(replica);
    boolean isReached =
        leader
            .map(peer -> links.get(peer.getId().toString()))
            .filter(link -> link.delay.isPrompt(System.nanoTime()))
            .isPresent();
    return new ProbeReply(term, leader.map(RaftPeer::getAddress), isReached, report());
  }

  /** Has the drive probed, because a replica is about to write. */
  public void noteWrite() {
    needsFsync = true;
    loop.wake();
  }

  @Override
  public boolean admitWrite(RaftServer.Division replica) {
    noteWrite();
    return freeBytes > IndexFolder.MIN_FREE_BYTES || !of(replica).dropsBehind(freeBytes);
  }

  @Override
  public Optional<String> staysAway() {
    return isStopping ? Optional.of("it is about to stop") : recentFault;
  }

  /** Keeps this server away from leading until it ends. */
  public void announceStop() {
    isStopping = true;
  }

  /** Returns the present fault of each impaired server, by its id. */
  public Map<String, String> impaired() {
    return impaired;
  }

  @Override
  public void close() {
    loop.close();
    links.clear();
    driveThread.shutdown();
    try {
      var _ = driveThread.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    // The rest of the stop may hang on the drive while this server leads. A probe that never ends
    // lets the followers replace it then.
    var _ = drive.begin(System.nanoTime());
  }
}
