package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import ninebark.deploy.process.SimulatedGateway;
import ninebark.gateway.http.message.Headers;

/**
 * Checks progress on simulated time while one of three equal machines half works. Clients of the
 * others must see no error, and normal latency after three seconds. What they write meanwhile must
 * survive the loss of a healthy machine.
 *
 * <p>The victim does not lead the index, because the {@link ReplicatedLog} is only a model of
 * leadership. So this class tests the path of shards.
 */
final class SickMachine {
  enum Fault {
    SLOW_DRIVE,
    SLOW_DRIVES,
    HUNG_DRIVE,
    HUNG_DRIVES,
    FULL_DRIVES,
    SLOW_LINK,
    /** The victim receives nothing from the other machines. */
    DEAF,
    /** The other follower receives nothing from the victim. */
    ONE_WAY_CUT
  }

  private static final String BUCKET = "/progress";
  private static final Duration WARM_UP = Duration.ofSeconds(3);
  private static final Duration FAULT_TIME = Duration.ofSeconds(20);
  private static final Duration GRACE = Duration.ofSeconds(3);
  private static final Duration LATE = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration STEP_LIMIT = Duration.ofMinutes(5);

  /** An object has a shard on every disk, and the objects that are read exceed the cache. */
  private static final int OBJECT_BYTES = 120_000;

  private static final int READ_OBJECTS = 24;

  private final World world;
  private final Site site;
  private final List<String> problems = new ArrayList<>();
  private final List<Integer> acknowledged = new ArrayList<>();
  private int nextObject = READ_OBJECTS;
  private int runningCount;
  private long faultNanos;

  SickMachine(World world) {
    this.world = world;
    site = world.sites.getFirst();
  }

  /** Causes each fault in turn. */
  void check() {
    world.clients().stop();
    world.await(
        "the objects to read are stored",
        STEP_LIMIT,
        () -> {
          var host = site.hosts().getFirst();
          var _ = send(host, "PUT", BUCKET, new byte[0]);
          IntStream.range(0, READ_OBJECTS).forEach(object -> request(host, "PUT", object));
        });
    var failed = new ArrayList<Fault>();
    for (var fault : Fault.values()) {
      check(fault);
      System.out.printf(
          "%s until %s: %d problems %s%n",
          fault, world.scheduler.elapsed(), problems.size(), problems.stream().limit(8).toList());
      if (!problems.isEmpty()) {
        failed.add(fault);
      }
      problems.clear();
    }
    if (!failed.isEmpty()) {
      throw new Violation("clients of healthy machines have suffered from " + failed);
    }
  }

  private void check(Fault fault) {
    // New processes have not excluded the previous victim, which would hide the next fault.
    world.emptyCaches();
    var leader = site.index.first().leader().host;
    var followers = site.hosts().stream().filter(host -> host != leader).toList();
    var victim = followers.getFirst();
    var healthy = List.of(leader, followers.getLast());
    faultNanos = world.scheduler.nanoTime() + WARM_UP.toNanos();
    load(healthy, WARM_UP);
    acknowledged.clear();
    cause(fault, victim, healthy);
    load(healthy, FAULT_TIME);
    while (runningCount > 0) {
      world.run(INTERVAL);
    }
    world.faults().heal();
    site.stop(healthy.getLast(), true);
    // The victim may have given up its drives, which a restart brings back at once.
    site.stop(victim, false);
    site.start(victim);
    world.run(TIMEOUT);
    world.await(
        "the objects are read without a healthy machine",
        STEP_LIMIT,
        () -> acknowledged.forEach(object -> request(victim, "GET", object)));
    site.start(healthy.getLast());
  }

  private void cause(Fault fault, Network.Host victim, List<Network.Host> healthy) {
    var drives = site.nodes.stream().filter(node -> node.host() == victim).toList();
    switch (fault) {
      case SLOW_DRIVE -> drives.getFirst().device().setDelay(LATE);
      case SLOW_DRIVES -> drives.forEach(node -> node.device().setDelay(LATE));
      case HUNG_DRIVE -> drives.getFirst().device().setDelay(STEP_LIMIT);
      case HUNG_DRIVES -> drives.forEach(node -> node.device().setDelay(STEP_LIMIT));
      case FULL_DRIVES -> drives.forEach(node -> node.disk().setFull(true));
      case SLOW_LINK -> world.network.slowDown(victim);
      case DEAF -> healthy.forEach(host -> world.network.interrupt(host, victim));
      case ONE_WAY_CUT -> world.network.interrupt(victim, healthy.getLast());
    }
  }

  /** Sends writes and reads on time, whether or not the earlier ones have ended. */
  private void load(List<Network.Host> hosts, Duration time) {
    for (int turn = 0; turn < time.dividedBy(INTERVAL); turn++) {
      for (var host : hosts) {
        start(host, "PUT", nextObject++);
        start(host, "GET", turn % READ_OBJECTS);
      }
      world.run(INTERVAL);
    }
  }

  private void start(Network.Host host, String method, int object) {
    runningCount++;
    world.clientHost.run(
        "request",
        () -> {
          var began = sinceFault();
          request(host, method, object);
          var took = sinceFault().minus(began);
          if (took.compareTo(LATE) > 0 && began.plus(took).compareTo(GRACE.plus(LATE)) > 0) {
            problems.add(
                "%s at %s, sent at %d ms, took %d ms"
                    .formatted(method, host, began.toMillis(), took.toMillis()));
          }
          runningCount--;
        });
  }

  private Duration sinceFault() {
    return Duration.ofNanos(world.scheduler.nanoTime() - faultNanos);
  }

  private void request(Network.Host host, String method, int object) {
    var body = new byte[OBJECT_BYTES];
    new Random(object).nextBytes(body);
    boolean isPut = method.equals("PUT");
    try {
      var received = send(host, method, BUCKET + "/" + object, isPut ? body : new byte[0]);
      if (isPut) {
        acknowledged.add(object);
      } else if (!Arrays.equals(received, body)) {
        throw new Violation("wrong bytes in object " + object);
      }
    } catch (IOException failure) {
      problems.add(
          "%s at %s failed at %d ms: %s".formatted(method, host, sinceFault().toMillis(), failure));
    }
  }

  private byte[] send(Network.Host host, String method, String path, byte[] body)
      throws IOException {
    var address = new InetSocketAddress(host.address, SimulatedGateway.PORT);
    try (var client = new S3Client(world.scheduler, address, Clients.SIGNER)) {
      var response = client.send(method, path, "", Headers.EMPTY, body, TIMEOUT);
      if (response.status() != 200) {
        throw new IOException(response.status() + " " + response.element("Code").orElse(""));
      }
      return response.body();
    }
  }
}
