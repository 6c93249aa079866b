package ninebark.deploy.simulation;

import static ninebark.deploy.simulation.ServerOwner.note;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import ninebark.storagenode.failure.ConfigException;

/**
 * One simulated single server, of which a seed decides the settings, the clients and the faults.
 *
 * <p>The scenario consists of rounds. In each, clients work amid {@link ServerFaults}. Then the
 * server must become OK, finish a scrub, and serve every acknowledged write, also without the
 * drives that may fail according to its status.
 */
final class ServerScenario {
  private static final int CLIENT_COUNT = 3;
  private static final Duration CLIENT_PAUSE = Duration.ofSeconds(2);
  private static final int ROUNDS = 2;
  private static final int BULK_COUNT = 6;

  /** Each step has a deadline of its own, so only a thread that hangs exceeds this. */
  private static final Duration LONGEST_LIFE = Duration.ofHours(6);

  private final Scheduler scheduler;
  private final Network.Host users;
  private final SimulatedServer server;
  private final Clients clients;
  private final ServerOwner owner;
  private final ServerFaults faults;
  private final Optional<ServerCopies> copies;
  private final List<SimulatedServer> servers = new ArrayList<>();
  private boolean hasEnded;

  ServerScenario(long seed, Path folder)
      throws IOException, ConfigException, ReflectiveOperationException {
    // The first numbers of neighbouring seeds are similar.
    var random = new Random(new SplittableRandom(seed).nextLong());
    scheduler = new Scheduler(random);
    var network = new Network(scheduler);
    SimulatedSockets.use(network);
    users = network.add("users");
    server = new SimulatedServer(network, folder.resolve("server"), ServerSettings.choose(random));
    servers.add(server);
    var address = List.of(server.address());
    clients = new Clients(scheduler, address, address, false, true, () -> false);
    owner = new ServerOwner(scheduler, server, clients);
    var kinds = EnumSet.allOf(ServerCopies.Kind.class);
    kinds.removeIf(_ -> random.nextInt(4) == 0);
    if (random.nextInt(3) > 0 || kinds.isEmpty()) {
      copies = Optional.empty();
    } else {
      servers.add(new SimulatedServer(network, folder.resolve("remote"), ServerSettings.PLAIN));
      copies = Optional.of(new ServerCopies(kinds, server, servers.getLast(), clients, owner));
    }
    faults = new ServerFaults(random, server, copies.map(ServerCopies::remote), owner);
  }

  /** Runs the scenario, and returns the guarantee that was broken, if any. */
  Optional<Throwable> run() throws IOException {
    users.boot();
    users.run("owner", this::live);
    while (!hasEnded && scheduler.failure().isEmpty()) {
      scheduler.run(Duration.ofSeconds(1));
      if (scheduler.elapsed().compareTo(LONGEST_LIFE) > 0) {
        scheduler.fail(new Violation("the scenario does not end:" + users.waitingThreads()));
      }
    }
    users.kill();
    for (var one : servers) {
      one.machine.close();
    }
    scheduler.close();
    return scheduler.failure();
  }

  private void live() throws IOException, InterruptedException {
    note("%s", server.settings);
    begin();
    for (int round = 0; round < ROUNDS; round++) {
      var before = owner.awaitOk();
      startClients();
      faults.runRound(before.drivesThatMayFail());
      stopClients();
      if (before.announcesRecoveryAfter(faults.lostVoteCount())) {
        owner.recoverUnlessStarted();
      }
      owner.restartIfLockedOut();
      // No object is read yet, because that would repair the bad sectors before the scrub.
      clients.check();
      var _ = owner.awaitOk();
      owner.scrub();
      var status = owner.awaitOk();
      if (scheduler.random().nextBoolean()) {
        owner.takeAtItsWord(faults.hasDamagedContainers() ? owner.awaitCheckAfterStart() : status);
      } else {
        owner.readAll("objects are unreadable although the server is OK");
      }
    }
    var _ = owner.awaitOk();
    end();
    hasEnded = true;
  }

  private Set<ServerCopies.Kind> kindsOfCopies() {
    return copies.map(ServerCopies::kinds).orElse(Set.of());
  }

  private void end() throws IOException, InterruptedException {
    if (copies.isPresent()) {
      copies.get().awaitReplica();
    }
    if (kindsOfCopies().contains(ServerCopies.Kind.BACKUP)) {
      copies.orElseThrow().recoverFromBackup();
    } else if (scheduler.random().nextInt(3) == 0) {
      owner.recoverFromSnapshot();
    }
  }

  private void begin() throws IOException, InterruptedException {
    server.start();
    owner.insist("the new server does not start", owner::saveRootKey);
    clients.createBuckets();
    owner.setQuota(LimitedBucket.QUOTA);
    if (copies.isPresent()) {
      copies.get().start();
    }
    clients.createSources();
  }

  private void startClients() {
    clients.resume();
    for (int number = 0; number < CLIENT_COUNT; number++) {
      users.run("client", () -> clients.run(CLIENT_PAUSE));
    }
    users.run(
        "bulk",
        server.settings.isSmall()
            ? () -> clients.overwriteBulk(bulkCountToFill(), CLIENT_PAUSE.dividedBy(8))
            : () -> clients.overwriteBulk(BULK_COUNT, CLIENT_PAUSE.multipliedBy(2)));
  }

  /** Returns a number of objects that take about half of the small disks, without garbage. */
  private int bulkCountToFill() {
    int diskCount = server.settings.driveCount() == 0 ? 4 : server.settings.driveCount();
    return diskCount * ServerSettings.SMALL_DISK_BYTES / Clients.BULK_BYTES / 2;
  }

  private void stopClients() throws InterruptedException {
    clients.stop();
    owner.await(
        "requests do not end",
        () -> Optional.of(users).filter(_ -> !clients.areIdle()).map(Network.Host::waitingThreads));
  }

  /** Returns a digest of all decisions of the scheduler. */
  long hash() {
    return scheduler.hash();
  }

  @Override
  public String toString() {
    return "%d drives, %s, %s, %d requests and %d failed ones in %d simulated minutes"
        .formatted(
            server.settings.driveCount(),
            faults.kinds,
            kindsOfCopies(),
            clients.acknowledged(),
            clients.failed(),
            scheduler.elapsed().toMinutes());
  }
}
