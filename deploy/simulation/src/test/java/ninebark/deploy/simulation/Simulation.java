package ninebark.deploy.simulation;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;
import ninebark.erasure.Codecs;
import ninebark.erasure.checksum.Crc;

/** The program that runs simulated clusters, in a process with {@link SimulationAgent}. */
final class Simulation {
  /** Time with clients and faults in the busiest clusters. */
  private static final Duration BUSY_TIME = Duration.ofMinutes(10);

  /** One of so many clusters exists until old data must be gone. */
  private static final int AGED_PART = 4;

  private static final Duration SHORT_BUSY_TIME = Duration.ofMinutes(2);
  private static final Duration REPORT_INTERVAL = Duration.ofMinutes(5);
  private static final int CLIENT_COUNT = 5;
  private static final Duration CLIENT_PAUSE = Duration.ofSeconds(2);
  private static final Speeds SPEEDS = new Speeds();

  /** The commands that must give a seed the same history, whatever was simulated before it. */
  private static final Set<String> REPLAYABLE = Set.of("replay", "run", "count");

  private static final long SMALLEST_CLUSTER_SEED = 18;
  private static final int MAX_POLLS = 10_000;

  /** Maximum number of seeds to detect a planted bug. A time limit depends on the machine. */
  private static final int SEARCHED_CLUSTERS = 60;

  /** This cluster has frequent crashes and elections, so a bug in the log shows at once. */
  private static final long FIRST_SEARCHED_SEED = 26;

  /** If a real thread took part, a few of so many histories would differ. */
  private static final int MONITOR_HISTORIES = 30;

  private static final int MONITOR_USES = 5_000;

  /** The end of a simulated cluster. */
  private record Result(
      long hash,
      Duration simulated,
      int requestCount,
      String description,
      List<Faults.Kind> faults,
      Optional<Throwable> violation) {}

  private Simulation() {}

  /**
   * Usage: {@code replay SEED}, {@code short SEED}, {@code az SEED}, {@code sick SEED}, {@code
   * clocks SEED}, {@code repeat SEED}, {@code find FAULT}, {@code run SECONDS}, {@code count
   * CLUSTERS SEED}, {@code poll} or {@code monitors}. Exits with 1 if a guarantee was broken, or if
   * a planted bug was not found.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    // Before randomness is simulated: two processes would choose the same temporary file.
    loadLibraries();
    SimulatedRandom.install();
    Scheduler.stopUnblocker();
    if (arguments[0].equals("poll")) {
      Runtime.getRuntime().halt(endsPolling() ? 0 : 1);
    }
    if (arguments[0].equals("monitors")) {
      Runtime.getRuntime().halt(isMonitorOrderFixed() ? 0 : 1);
    }
    // Repairs wait until the fastest codec of this processor is known.
    var _ = Codecs.selectWithin(Duration.ofMinutes(1));
    // The first use of a class may need more steps, so it must not be part of a history.
    if (REPLAYABLE.contains(arguments[0])) {
      var _ = simulate(0, ReplicatedLog.Fault.NONE, Duration.ofSeconds(10));
    } else {
      var _ = busyHistory(SMALLEST_CLUSTER_SEED, Duration.ofSeconds(10));
    }
    boolean isGood =
        switch (arguments[0]) {
          case "replay" -> isGood(Long.parseLong(arguments[1]), BUSY_TIME);
          case "repeat" -> isRepeatable(Long.parseLong(arguments[1]));
          case "find" -> isFound(ReplicatedLog.Fault.valueOf(arguments[1]));
          case "short" -> isGood(Long.parseLong(arguments[1]), SHORT_BUSY_TIME);
          case "az" -> survivesDestroyedAz(Long.parseLong(arguments[1]));
          case "sick" -> progressesBesideSickMachine(Long.parseLong(arguments[1]));
          case "clocks" -> survivesWrongClocks(Long.parseLong(arguments[1]));
          case "run" -> runFor(Duration.ofSeconds(Long.parseLong(arguments[1])));
          case "count" ->
              run(Long.parseLong(arguments[2]), count -> count < Integer.parseInt(arguments[1]));
          default -> throw new IllegalArgumentException("unknown command " + arguments[0]);
        };
    System.out.flush();
    Runtime.getRuntime().halt(isGood ? 0 : 1);
  }

  /**
   * Loads the library that would be loaded by a thread of its own during the first simulation. Such
   * a thread competes with the simulated ones for locks of the JDK, and they may then wait forever.
   */
  static void loadLibraries() throws InterruptedException {
    var _ = Crc.CRC64NVME.start();
    for (var thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getName().equals("crc64-loader")) {
        thread.join();
      }
    }
  }

  /** Returns true if time passes for a thread that polls until a timer is due, as Netty does. */
  private static boolean endsPolling() {
    var scheduler = new Scheduler(new Random(1), true);
    var network = new Network(scheduler);
    SimulatedSockets.use(network);
    var host = network.add("host");
    host.boot();
    var hasEnded = new AtomicBoolean();
    host.run(
        "event loop",
        () -> {
          var selector = new SimulatedSockets().openSelector();
          long end = scheduler.nanoTime() + Duration.ofMillis(1).toNanos();
          for (int count = 0; count < MAX_POLLS && !hasEnded.get(); count++) {
            var _ = selector.selectNow();
            hasEnded.set(scheduler.nanoTime() >= end);
          }
        });
    scheduler.run(Duration.ofSeconds(1));
    return hasEnded.get();
  }

  /** Returns true if threads that wait for a monitor always continue at the same time. */
  private static boolean isMonitorOrderFixed() {
    return LongStream.generate(Simulation::useMonitor).limit(MONITOR_HISTORIES).distinct().count()
        == 1;
  }

  /** Returns the digest of a history in which threads often wait for the same monitor. */
  private static long useMonitor() {
    var scheduler = new Scheduler(new Random(1), true);
    var host = new Network(scheduler).add("host");
    host.boot();
    var monitor = new Object();
    for (var name : List.of("first", "second", "third")) {
      host.run(
          name,
          () -> {
            for (int count = 0; count < MONITOR_USES; count++) {
              synchronized (monitor) {
                Thread.yield();
              }
            }
          });
    }
    scheduler.run(Duration.ofMinutes(1));
    return scheduler.hash();
  }

  private static Result simulate(long seed, ReplicatedLog.Fault fault, Duration busyTime)
      throws IOException {
    return simulate(seed, fault, busyTime, Set.of());
  }

  private static Result simulate(
      long seed, ReplicatedLog.Fault fault, Duration busyTime, Set<Faults.Kind> without)
      throws IOException {
    boolean isAged = busyTime.equals(BUSY_TIME) && seed % AGED_PART == 0;
    return simulate(new World(seed, fault, without), busyTime, () -> {}, isAged);
  }

  private static Result simulate(World world, Duration busyTime, Runnable lastFault, boolean isAged)
      throws IOException {
    var violation = Optional.<Throwable>empty();
    try {
      SPEEDS.measure(world, () -> world.run(CLIENT_COUNT, CLIENT_PAUSE, busyTime));
      lastFault.run();
      world.finish(isAged);
    } catch (RuntimeException found) {
      violation = Optional.of(found);
    } finally {
      world.close();
    }
    return new Result(
        world.scheduler.hash(),
        world.scheduler.elapsed(),
        world.requestCount(),
        world.toString(),
        world.faults().kinds(),
        violation);
  }

  /** Repeats a failed simulation without faults that it does not need to fail. */
  private static Result shortened(long seed, Result failed) throws IOException {
    var without = EnumSet.noneOf(Faults.Kind.class);
    var shortest = failed;
    for (var kind : failed.faults) {
      without.add(kind);
      var result = simulate(seed, ReplicatedLog.Fault.NONE, BUSY_TIME, without);
      if (result.violation.isPresent()) {
        shortest = result;
      } else {
        without.remove(kind);
      }
    }
    return shortest;
  }

  private static boolean isGood(long seed, Duration busyTime) throws IOException {
    return isGood(seed, simulate(seed, ReplicatedLog.Fault.NONE, busyTime));
  }

  private static boolean isGood(long seed, Result result) {
    System.out.printf("seed %d: %s, history %x%n", seed, result.description, result.hash);
    result.violation.ifPresent(found -> found.printStackTrace(System.out));
    return result.violation.isEmpty();
  }

  /** Other faults stay out, because an AZ may be all that the simulated codes can lose. */
  private static boolean survivesDestroyedAz(long seed) throws IOException {
    return passesAlone(
        seed,
        world -> {
          world.destroyAz();
          world.finish(false);
        });
  }

  /** Runs a scenario in a cluster without random faults. */
  private static boolean passesAlone(long seed, Consumer<World> scenario) throws IOException {
    var world = new World(seed, ReplicatedLog.Fault.NONE, EnumSet.allOf(Faults.Kind.class));
    try {
      world.run(CLIENT_COUNT, CLIENT_PAUSE, Duration.ofSeconds(10));
      scenario.accept(world);
      System.out.printf("seed %d: %s%n", seed, world);
      return true;
    } catch (RuntimeException found) {
      found.printStackTrace(System.out);
      return false;
    } finally {
      world.close();
    }
  }

  private static boolean progressesBesideSickMachine(long seed) throws IOException {
    return passesAlone(seed, world -> new SickMachine(world).check());
  }

  /** The cluster exists until old data must be gone, so the rules must work again afterwards. */
  private static boolean survivesWrongClocks(long seed) throws IOException {
    var world = new World(seed, ReplicatedLog.Fault.NONE, Set.of());
    world.faults().choose(Duration.ofSeconds(5), Faults.Kind.CLOCK);
    return isGood(seed, simulate(world, SHORT_BUSY_TIME, world::jumpWithAllClocks, true));
  }

  private static boolean isRepeatable(long seed) throws IOException {
    long first = busyHistory(seed, Duration.ofMinutes(1));
    var _ = busyHistory(seed + 1, Duration.ofSeconds(10));
    long second = busyHistory(seed, Duration.ofMinutes(1));
    System.out.printf("seed %d: history %x, then %x%n", seed, first, second);
    return first == second;
  }

  /** Returns the digest of a history that ends with the last client and fault. */
  private static long busyHistory(long seed, Duration busyTime) throws IOException {
    var world = new World(seed, ReplicatedLog.Fault.NONE, Set.of());
    try {
      world.run(CLIENT_COUNT, CLIENT_PAUSE, busyTime);
      return world.scheduler.hash();
    } finally {
      world.close();
    }
  }

  private static boolean isFound(ReplicatedLog.Fault fault) throws IOException {
    for (long seed = FIRST_SEARCHED_SEED; seed < FIRST_SEARCHED_SEED + SEARCHED_CLUSTERS; seed++) {
      var result = simulate(seed, fault, SHORT_BUSY_TIME);
      System.out.printf(
          "seed %d: %s%n", seed, result.violation.map(Throwable::toString).orElse("nothing found"));
      if (result.violation.filter(Violation.class::isInstance).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** Simulates clusters with new seeds for so long. */
  private static boolean runFor(Duration length) throws IOException {
    long end = System.nanoTime() + length.toNanos();
    return run(System.nanoTime(), _ -> System.nanoTime() < end);
  }

  /**
   * Simulates one cluster after the other, and prints each broken guarantee at once.
   *
   * @param wantsMore decides by the number of finished clusters whether the run continues
   */
  private static boolean run(long firstSeed, IntPredicate wantsMore) throws IOException {
    long nextReport = System.nanoTime() + REPORT_INTERVAL.toNanos();
    var seeds = new SplittableRandom(firstSeed);
    int count = 0;
    long requests = 0;
    int broken = 0;
    var simulated = Duration.ZERO;
    while (wantsMore.test(count)) {
      long seed = seeds.nextLong(1L << 40);
      var result = simulate(seed, ReplicatedLog.Fault.NONE, BUSY_TIME);
      count++;
      simulated = simulated.plus(result.simulated);
      requests += result.requestCount;
      if (result.violation.isPresent()) {
        broken++;
        System.out.printf("seed %d: %s%n", seed, result.description);
        result.violation.get().printStackTrace(System.out);
        var shortest = shortened(seed, result);
        System.out.printf(
            "seed %d needs the faults %s: %s%n",
            seed, shortest.faults, shortest.violation.orElseThrow());
      }
      if (System.nanoTime() > nextReport) {
        report(count, simulated, requests, broken);
        nextReport = System.nanoTime() + REPORT_INTERVAL.toNanos();
      }
    }
    report(count, simulated, requests, broken);
    System.out.print(SPEEDS);
    return broken == 0;
  }

  private static void report(int count, Duration simulated, long requests, int broken) {
    // The heap then shows how much of ended clusters stays in memory.
    System.gc();
    System.out.printf(
        "%d clusters, %.1f simulated hours with %.1f requests per minute, %d s of CPU time,"
            + " %d MiB of heap, %d broken guarantees%n",
        count,
        simulated.toMillis() / 3_600_000.0,
        requests * 60_000.0 / Math.max(1, simulated.toMillis()),
        ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO).toSeconds(),
        (Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory()) >> 20,
        broken);
  }
}
