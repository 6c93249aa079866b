package ninebark.deploy.simulation;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The speed of the simulation for the largest clusters while clients and faults are at work, by
 * their load. Counts the CPU time of the simulating thread, without compilers and garbage
 * collection.
 */
final class Speeds {
  private record Sum(int clusters, Duration simulated, long requests, long cpuNanos) {
    Sum plus(Sum other) {
      return new Sum(
          clusters + other.clusters,
          simulated.plus(other.simulated),
          requests + other.requests,
          cpuNanos + other.cpuNanos);
    }

    @Override
    public String toString() {
      double minutes = simulated.toMillis() / 60_000.0;
      return "%d clusters of %d nodes with %.0f requests per minute: %.1f hours per minute of CPU time%n"
          .formatted(clusters, Site.MAX_NODES, requests / minutes, minutes / (cpuNanos / 1e9));
    }
  }

  private final Map<Integer, Sum> byCalmness = new TreeMap<>();

  /** Runs the busy time of a cluster. */
  void measure(World world, Runnable busyTime) {
    boolean isLargest = world.sites.getFirst().nodes.size() == Site.MAX_NODES;
    var threads = ManagementFactory.getThreadMXBean();
    long began = threads.getCurrentThreadCpuTime();
    busyTime.run();
    long cpuNanos = threads.getCurrentThreadCpuTime() - began;
    if (isLargest) {
      var sum = new Sum(1, world.scheduler.elapsed(), world.requestCount(), cpuNanos);
      byCalmness.merge(world.calmness, sum, Sum::plus);
    }
  }

  @Override
  public String toString() {
    return byCalmness.values().stream().map(Sum::toString).collect(Collectors.joining());
  }
}
