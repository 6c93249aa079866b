package ninebark.deploy.simulation.consensus;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import ninebark.deploy.simulation.Scheduler;
import ninebark.deploy.simulation.Violation;
import ninebark.deploy.simulation.consensus.Nemesis.Fault;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.transport.IndexTransport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One history of an index with three to five servers, in which a seed decides everything.
 *
 * <p>It may begin with a single fault, which the clients must hardly notice. Three phases follow.
 * First, clients and an operator work amid faults. Then only a majority is healthy, which must
 * serve the clients. In the end all machines are healthy, and each voter must catch up. The {@link
 * Invariants} hold throughout.
 */
final class Schedule {
  static final IndexTransport TRANSPORT = new IndexTransport.PlaintextOnLoopback();
  static final UUID ROOT = new UUID(1, 1);
  static final UUID PARTITION = new UUID(1, 2);
  static final Duration SETTLING_TIME = Duration.ofSeconds(8);

  private static final Logger LOG = LoggerFactory.getLogger(Schedule.class);
  private static final int MAX_SERVERS = 7;
  private static final int OPENING_PERIOD = 100;
  private static final int FIRST_IDLE_OPENING = 20;
  private static final int FIRST_RESTARTING_OPENING = 35;
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);
  private static final Duration TICK = Duration.ofMillis(250);

  /** The faults that a minority may have for any time. */
  private static final List<Fault> LASTING_FAULTS =
      List.of(
          Fault.POWER_CUT,
          Fault.ISOLATION,
          Fault.CUT_LINK,
          Fault.ONE_WAY,
          Fault.FIREWALL,
          Fault.SLOW_LINK,
          Fault.CRAWLING_DRIVE,
          Fault.HUNG_DRIVE,
          Fault.FULL_DRIVE);

  /** So long after a single fault, each request at the other machines must be quick again. */
  private static final Duration RECOVERY_TIME = Duration.ofSeconds(3);

  private static final Duration QUICK = Duration.ofSeconds(1);

  final Random random;
  final Scheduler scheduler;
  final boolean isSplit;
  final IndexLimits limits;

  /** A small limit has the effect of large entries. */
  final int entriesPerRequest;

  final List<Machine> servers = new ArrayList<>();
  final Machine gateway;
  final IndexGroup founders;
  final IndexGroup everyServer;
  final GrpcNetwork network = new GrpcNetwork(this);
  final Amnesia amnesia = new Amnesia(this);
  final Preemptions preemptions;
  final Nemesis faults;
  final Load load;
  final Operator operator;
  private final Map<UUID, Invariants> invariants = new TreeMap<>();
  private final Map<String, Long> counts;
  private final long seed;

  /**
   * @param counts receives how often each kind of event happened
   */
  Schedule(long seed, Path folder, Map<String, Long> counts) {
    this.counts = counts;
    this.seed = seed;
    random = new Random(new SplittableRandom(seed).nextLong());
    scheduler = new Scheduler(random);
    isSplit = random.nextInt(3) == 0;
    entriesPerRequest = hasOpening() ? 1000 : any(List.of(1, 2, 1000));
    int founderCount = any(isSplit ? List.of(4, 4, 5) : List.of(3, 3, 3, 4, 5));
    // On slow drives, frequent snapshots would use up the short timeout of each write.
    limits =
        opening() == LASTING_FAULTS.size()
            ? IndexLimits.DEFAULT.withSnapshots(1000, 1 << 20, 10, 8192)
            : IndexLimits.DEFAULT
                .withSnapshots(
                    any(List.of(2, 4, 10, 1000)),
                    1 << 20,
                    any(List.of(0, 0, 2, 10)),
                    any(List.of(1024, 8192)))
                .withSubmitTimeout(Duration.ofSeconds(5));
    for (int number = 0; number < (isSplit ? founderCount : MAX_SERVERS); number++) {
      var server = new Machine(this, number, folder);
      server.isFounder = number < founderCount;
      server.isWanted = server.isFounder;
      servers.add(server);
    }
    gateway = new Machine(this, 'z' - 'a', folder);
    everyServer = new IndexGroup(ROOT, servers.stream().map(each -> each.peer).toList());
    founders = new IndexGroup(ROOT, everyServer.peers().subList(0, founderCount));
    addGroup(ROOT, founderCount);
    if (isSplit) {
      addGroup(PARTITION, splitReplicaCount());
    }
    preemptions = new Preemptions(this);
    faults = new Nemesis(this);
    load = new Load(this);
    operator = new Operator(this);
  }

  /**
   * Returns the number of servers on which the new partition begins. Each majority that can commit
   * the split must contain a majority of them. The store ensures that by taking all servers, but
   * three of four suffice too, and leave a server to which the partition can move at once.
   */
  int splitReplicaCount() {
    return founders.peers().size() == 4 ? 3 : founders.peers().size();
  }

  private void addGroup(UUID group, int voterCount) {
    var ids = servers.stream().limit(voterCount).map(each -> each.id).toList();
    invariants.put(group, new Invariants(this, group, new TreeSet<>(ids)));
  }

  /** Runs the schedule, and returns its first finding. */
  Optional<Throwable> run() {
    SimulatedCalls.enter(this);
    Thread.setDefaultUncaughtExceptionHandler(this::uncaught);
    try {
      servers.forEach(Machine::start);
      gateway.boot();
      gateway.process.start("operator", operator::run);
      open();
      if (hasIdlePeriod()) {
        load.requireLinearizable();
        return scheduler.failure();
      }
      operator.beginChanges();
      if (isSplit && operator.changesVoters && random.nextBoolean()) {
        // The partition moves meanwhile, so that former voters return amid the faults.
        scheduler.run(Duration.ofSeconds(10));
      }
      preemptions.start();
      faults.start();
      scheduler.run(Duration.ofSeconds(5 + random.nextInt(20)));
      // The lasting faults begin at a critical moment too.
      faults.awaitMoment();
      operator.stop();
      preemptions.end();
      faults.repairAll();
      serveWithMajority();
      faults.repairAll();
      recover();
      load.requireLinearizable();
    } catch (Violation found) {
      scheduler.fail(found);
    } finally {
      Thread.setDefaultUncaughtExceptionHandler(null);
      servers.forEach(Machine::kill);
      scheduler.close();
    }
    return scheduler.failure();
  }

  /** A thread of Ratis may end by an exception. What counts is whether the group goes on. */
  private void uncaught(Thread thread, Throwable failure) {
    log("thread {} failed", thread.getName(), failure);
    if (failure instanceof Error || thread.getName().matches(".*/(main|client|operator|stop)")) {
      scheduler.fail(failure);
    }
  }

  /** The openings take turns, so that the first seeds have each of them. */
  private int opening() {
    return Math.floorMod(seed - 1, OPENING_PERIOD);
  }

  boolean hasOpening() {
    return opening() <= LASTING_FAULTS.size() + 1
        || hasIdlePeriod()
        || faultOfOpening(FIRST_RESTARTING_OPENING).isPresent();
  }

  /**
   * Returns true if the schedule consists of an idle period, and of a single fault that begins in
   * it.
   */
  boolean hasIdlePeriod() {
    return faultOfOpening(FIRST_IDLE_OPENING).isPresent();
  }

  /** Returns this schedule's fault, if its opening is among those that begin with {@code first}. */
  private Optional<Fault> faultOfOpening(int first) {
    int position = opening() - first;
    return position >= 0 && position < LASTING_FAULTS.size()
        ? Optional.of(LASTING_FAULTS.get(position))
        : Optional.empty();
  }

  private void open() {
    int faultCount = LASTING_FAULTS.size();
    int opening = opening();
    if (!hasOpening()) {
      if (random.nextInt(3) > 0) {
        await("no start without faults", operator::isReady);
      }
      return;
    }
    await("no start without faults", operator::isReady);
    long begun = load.now();
    await("no progress without faults", () -> load.hasProgressedSince(begun));
    var leader = leader().orElseThrow(() -> fail("no leader without faults"));
    if (opening < faultCount || hasIdlePeriod()) {
      serveDespite(
          LASTING_FAULTS.get(opening % FIRST_IDLE_OPENING),
          seed / OPENING_PERIOD % 2 == 0 ? leader : any(wanted()));
    } else if (opening == faultCount) {
      serveWithSlowDrives();
    } else if (opening == faultCount + 1) {
      resign(leader);
    } else {
      serveAfterRestarts(faultOfOpening(FIRST_RESTARTING_OPENING).orElseThrow(), leader);
    }
  }

  /** Restarts so many followers that no majority has ever probed the leader without its fault. */
  private void serveAfterRestarts(Fault fault, Machine leader) {
    var _ = faults.cause(fault, leader);
    wanted().stream()
        .filter(each -> !each.equals(leader))
        .limit((wanted().size() - 1) / 2)
        .forEach(this::restart);
    count("faults with restarts");
    // A leader that nobody reaches still serves the clients on its own machine.
    load.hasClients = each -> !each.equals(leader);
    long begun = load.now();
    await(
        "no progress after %s at %s".formatted(fault, leader),
        () -> load.hasProgressedSince(begun));
    load.hasClients = _ -> true;
    faults.repairAll();
  }

  /** Each commit takes longer than the usual timeout of a request. */
  private void serveWithSlowDrives() {
    wanted().forEach(each -> faults.cause(Fault.CRAWLING_DRIVE, each));
    count("slow clusters");
    long begun = load.now();
    await("no write of the gateway with slow drives", () -> load.gatewayWrittenAt > begun);
    faults.repairAll();
  }

  private void resign(Machine leaver) {
    leaver.process.start("stop", () -> leaver.index.orElseThrow().resign(QUICK));
    count("resignations");
    scheduler.run(QUICK);
    if (leader().orElse(leaver).equals(leaver) || leaver.info(ROOT).orElseThrow().isLeader()) {
      throw fail(leaver + " has not handed over" + describe());
    }
  }

  private void serveDespite(Fault fault, Machine victim) {
    if (hasIdlePeriod()) {
      causeWhileIdle(fault, victim);
    } else {
      var _ = faults.cause(fault, victim);
    }
    count("single faults");
    scheduler.run(RECOVERY_TIME);
    for (long tick = 0; tick < RECOVERY_TIME.dividedBy(TICK); tick++) {
      for (var request : load.unserved) {
        if (!request.machine().equals(victim)
            && request.called().plus(QUICK).compareTo(scheduler.elapsed()) < 0) {
          throw fail(
              "%s is late or has failed after %s at %s%s"
                  .formatted(request, fault, victim, describe()));
        }
      }
      scheduler.run(TICK);
    }
    faults.repairAll();
  }

  /**
   * Returns when the first request is sent. Only the gateway has clients, so it must wake the
   * servers.
   */
  private void causeWhileIdle(Fault fault, Machine victim) {
    load.hasClients = _ -> false;
    await("no idle period without clients", () -> load.idle.size() > wanted().size());
    // The last measurements become outdated.
    scheduler.run(RECOVERY_TIME);
    var _ = faults.cause(fault, victim);
    count("faults while idle");
    scheduler.run(upTo(Duration.ofSeconds(15)));
    long quiet = load.eventCount;
    load.hasClients = gateway::equals;
    await("no request after the rest", () -> load.eventCount > quiet);
  }

  private void serveWithMajority() {
    var healthy = new ArrayList<>(wanted());
    var candidates = new ArrayList<>(healthy);
    Collections.shuffle(candidates, random);
    leader().filter(_ -> random.nextInt(4) > 0).ifPresent(candidates::addFirst);
    for (var machine : candidates) {
      if (healthy.remove(machine)) {
        if (isMajority(healthy)) {
          var fault = any(LASTING_FAULTS);
          // The index takes no more data while one replica is full and a second has failed.
          var _ =
              faults.cause(
                  fault == Fault.FULL_DRIVE && wanted().size() > 3 ? Fault.HUNG_DRIVE : fault,
                  machine);
        } else {
          healthy.add(machine);
        }
      }
    }
    if (random.nextInt(3) == 0) {
      wanted().stream().filter(_ -> random.nextBoolean()).forEach(this::restart);
    }
    load.hasClients = each -> healthy.contains(each) || each.equals(gateway);
    long begun = load.now();
    // A change of voters that was under way may still take the majority away.
    await(
        "no progress with the majority " + healthy,
        () -> load.hasProgressedSince(begun) || !isMajority(healthy));
    load.hasClients = _ -> true;
  }

  /** The new process has never seen the other machines without their present faults. */
  private void restart(Machine machine) {
    if (machine.process.isAlive()) {
      log("{} is killed", machine);
      machine.kill();
      machine.start();
    }
  }

  private boolean isMajority(List<Machine> machines) {
    return groups().stream()
        .allMatch(group -> {
          var voting =
              machines.stream()
                  .filter(each -> !lacksVote(each, group))
                  .map(each -> each.id)
                  .toList();
          return invariants(group).quorums().stream()
              .allMatch(
                  voters -> voters.stream().filter(voting::contains).count() > voters.size() / 2);
        });
  }

  /**
   * Returns true for the voters that PARTITIONS.md excuses from voting: one that has forgotten
   * entries, and one that has missed the beginning of its group.
   */
  boolean lacksVote(Machine machine, UUID group) {
    return amnesia.victim().filter(machine::equals).isPresent()
        || invariants(group).hasMissedFounding(machine);
  }

  private void recover() {
    long begun = load.now();
    await("no progress with all machines", () -> load.hasProgressedSince(begun));
    for (var group : groups()) {
      long committed = invariants(group).commitIndex();
      await(
          "a voter does not catch up",
          () ->
              servers.stream()
                  .filter(each -> invariants(group).voters().contains(each.id))
                  .allMatch(each ->
                      each.index.isPresent()
                          && each.appliedIndex(group) >= committed
                          && !each.isResyncing(group)));
    }
    for (var server : servers) {
      if (Files.exists(server.folder.resolve("kept"))) {
        throw fail(server + " reports lost writes");
      }
    }
  }

  private void await(String finding, BooleanSupplier condition) {
    log("waiting, to rule out: {}", finding);
    var end = scheduler.elapsed().plus(MAX_WAIT);
    while (scheduler.failure().isEmpty() && !condition.getAsBoolean()) {
      if (scheduler.elapsed().compareTo(end) > 0) {
        throw fail(finding + describe());
      }
      scheduler.run(TICK);
    }
  }

  private String describe() {
    var text = new StringBuilder();
    invariants.forEach((group, its) -> {
      text.append("\n  ")
          .append(nameOf(group))
          .append(' ')
          .append(its.quorums().stream().distinct().toList());
      wanted().forEach(each -> text.append("\n    ").append(each.describe(group)));
    });
    return text.toString();
  }

  static String nameOf(UUID group) {
    return group.equals(ROOT) ? "the root partition" : "the data partition";
  }

  List<UUID> groups() {
    return List.copyOf(invariants.keySet());
  }

  Invariants invariants(UUID group) {
    return invariants.get(group);
  }

  /** Returns the invariants that a request concerns, if it is one of Raft. */
  Optional<Invariants> invariantsOf(Object request) {
    Optional<RaftRpcRequestProto> header =
        switch (request) {
          case AppendEntriesRequestProto append -> Optional.of(append.getServerRequest());
          case RequestVoteRequestProto vote -> Optional.of(vote.getServerRequest());
          case InstallSnapshotRequestProto chunk -> Optional.of(chunk.getServerRequest());
          default -> Optional.empty();
        };
    return header.map(
        each -> invariants(RaftGroupId.valueOf(each.getRaftGroupId().getId()).getUuid()));
  }

  /** Returns the servers that were started at some time. */
  List<Machine> wanted() {
    return servers.stream().filter(each -> each.isWanted).toList();
  }

  /** Returns a server that believes that it leads the last partition. */
  Optional<Machine> leader() {
    return servers.stream()
        .filter(each -> each.info(groups().getLast()).filter(DivisionInfo::isLeader).isPresent())
        .findFirst();
  }

  /** Returns the machine of the running thread. */
  Machine machine() {
    for (var server : servers) {
      if (server.process.equals(scheduler.current())) {
        return server;
      }
    }
    return gateway;
  }

  Machine machineAt(int port) {
    return servers.get(port - Machine.FIRST_PORT);
  }

  <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a time between a thousandth of the limit and the limit, of any order of magnitude. */
  Duration upTo(Duration limit) {
    return Duration.ofNanos((long) (limit.toNanos() / StrictMath.pow(1000, random.nextDouble())));
  }

  /** Runs an action later, outside of any process. It must not wait. */
  void after(Duration delay, Runnable action) {
    var _ = scheduler.after(delay, action);
  }

  /** Runs a task later on a thread of the running process. */
  void later(Duration delay, Runnable task) {
    var process = scheduler.current();
    after(delay, () -> process.start("timer", task));
  }

  /** Stops the running thread, whether it is interrupted or not. */
  void sleep(Duration time) {
    var woken = new CompletableFuture<Void>();
    after(time, () -> woken.complete(null));
    woken.join();
  }

  void count(String events) {
    counts.merge(events, 1L, Long::sum);
  }

  void log(String format, Object... arguments) {
    LOG.warn(format, arguments);
  }

  /** Ends the schedule with a finding, which the caller may also throw. */
  Violation fail(String finding) {
    var violation = new Violation(finding);
    log("finding: {}", finding);
    scheduler.fail(violation);
    return violation;
  }
}
