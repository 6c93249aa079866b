package ninebark.deploy.fuzz;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Compares this machine with the one for which limits of CPU time are meant. The same work takes up
 * to three times as much CPU time on a virtual machine with busy neighbours, and that factor
 * changes within seconds.
 */
final class MachineSpeed {
  /**
   * The CPU time of the sample that defines the reference machine, with the simple compiler. It is
   * a chosen value: two thirds of what an idle Xeon with 2 GHz has needed.
   */
  private static final Duration NOMINAL = Duration.ofMillis(8);

  private MachineSpeed() {}

  /** Returns how many times slower than the reference this machine is right now; at least 1. */
  static double slowness() {
    long least = IntStream.range(0, 3).mapToLong(_ -> sampleNanos()).min().orElseThrow();
    return Math.max(1, (double) least / NOMINAL.toNanos());
  }

  /** Builds, compares and allocates short texts, as the parsers of requests do. */
  private static long sampleNanos() {
    var threads = ManagementFactory.getThreadMXBean();
    long began = threads.getCurrentThreadCpuTime();
    var counts = new TreeMap<String, Integer>();
    for (int i = 0; i < 20_000; i++) {
      counts.merge("key-" + i * 7919 % 10_007, 1, Integer::sum);
    }
    return threads.getCurrentThreadCpuTime() - began;
  }
}
