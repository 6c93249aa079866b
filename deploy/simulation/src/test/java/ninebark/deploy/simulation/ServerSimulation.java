package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Stream;
import ninebark.erasure.Codecs;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.stripe.StripeStore;

/** The program that simulates single servers, in a process with {@link ServerAgent}. */
final class ServerSimulation {
  static final String REPLAY = "./ninebark test 'ServerSimulationTest#chosen*' -Dninebark.seed=";

  /** A scenario takes seconds, so after this real time the thread of the scheduler is stuck. */
  private static final Duration HANG_TIME = Duration.ofMinutes(20);

  private final Map<RareBranch, Integer> livesByBranch = new EnumMap<>(RareBranch.class);
  private int lifeCount;
  private int brokenCount;

  private ServerSimulation() {
    Stream.of(RareBranch.values()).forEach(branch -> livesByBranch.put(branch, 0));
  }

  /**
   * Usage: {@code SECONDS MAX_FINDINGS SEED...}. No scenario begins after that real time or that
   * number of broken guarantees. Exits with 1 if a guarantee was broken.
   */
  public static void main(String[] arguments) {
    try {
      long end = System.nanoTime() + Duration.ofSeconds(Long.parseLong(arguments[0])).toNanos();
      int maxFindings = Integer.parseInt(arguments[1]);
      // Before randomness is simulated: two processes would choose the same temporary file.
      Simulation.loadLibraries();
      new RocksMemory(1 << 20).close();
      StripeStore.loadLibrary();
      SimulatedRandom.install();
      Scheduler.stopUnblocker();
      var _ = Codecs.selectWithin(Duration.ZERO);

      var all = new ServerSimulation();
      for (int at = 2; at < arguments.length; at++) {
        if (all.brokenCount < maxFindings && System.nanoTime() < end) {
          all.simulate(Long.parseLong(arguments[at]));
        }
      }
      System.out.printf(
          "%d servers, %d s of CPU time, %d broken guarantees; scenarios that reached each branch: %s%n",
          all.lifeCount, cpuTime().toSeconds(), all.brokenCount, all.livesByBranch);
      Runtime.getRuntime().halt(all.brokenCount == 0 ? 0 : 1);
    } catch (Throwable failure) {
      failure.printStackTrace(System.out);
      Runtime.getRuntime().halt(2);
    }
  }

  private static Duration cpuTime() {
    return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /**
   * The paths of its drives are part of a server's state, and so of its history. That is why a seed
   * always gets the same folder, and why other runs of that seed must wait.
   */
  private void simulate(long seed)
      throws IOException, ConfigException, ReflectiveOperationException {
    var folder = Path.of(System.getProperty("java.io.tmpdir"), "ninebark-server-" + seed);
    var lock = folder.resolveSibling("ninebark-servers.lock");
    try (var channel = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var _ = channel.lock(seed & Long.MAX_VALUE >> 1, 1, false)) {
      Folders.delete(folder);
      var watchdog = Thread.ofPlatform().daemon().start(() -> watch(seed));
      simulate(seed, Files.createDirectory(folder));
      watchdog.interrupt();
      Folders.delete(folder);
    }
  }

  private static void watch(long seed) {
    try {
      Thread.sleep(HANG_TIME);
      System.out.printf("seed %d hangs. Replay: %s%d%n", seed, REPLAY, seed);
      Runtime.getRuntime().halt(2);
    } catch (InterruptedException _) {
      // The scenario has ended.
    }
  }

  private void simulate(long seed, Path folder)
      throws IOException, ConfigException, ReflectiveOperationException {
    var before = cpuTime();
    var scenario = new ServerScenario(seed, folder);
    var violation = scenario.run();
    var reached = RareBranch.takeCounts();
    lifeCount++;
    reached.keySet().forEach(branch -> livesByBranch.merge(branch, 1, Integer::sum));
    System.out.printf(
        "seed %d: %s, %d ms of CPU time, history %x, reached %s%n",
        seed, scenario, cpuTime().minus(before).toMillis(), scenario.hash(), reached);
    if (violation.isPresent()) {
      brokenCount++;
      violation.get().printStackTrace(System.out);
      System.out.printf("seed %d has failed. Replay: %s%d%n", seed, REPLAY, seed);
    }
  }
}
