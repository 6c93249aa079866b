package ninebark.bench.codec;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import ninebark.bench.coder.CoderSource;
import ninebark.bench.coder.Granularity;
import ninebark.bench.coder.Shape;

/**
 * The choices of one run.
 *
 * @param coldBytes size of the stripes that all threads together walk through with a cold cache
 * @param iterations per case and fork
 * @param warmUp per fork, rounded up to whole rounds through all cases
 * @param timeout for one call of a coder
 */
record CodecPlan(
    List<Entrant> coders,
    List<Shape> schemes,
    List<TimedOperation> operations,
    long rangeBytes,
    List<Cache> caches,
    long coldBytes,
    List<Integer> threadCounts,
    int forks,
    int iterations,
    Duration iterationTime,
    Duration warmUp,
    Duration timeout,
    CoderCheck.Options check) {

  enum Cache {
    hot,
    cold
  }

  /** A coder with its name in the results. */
  record Entrant(String name, String description, CoderSource source) {}

  List<Long> shardSizes() {
    return check.shardSizes();
  }

  /** Returns the cases for a coder, without sizes that are below its shortest shard. */
  List<Case> cases(CoderProperties found, int threads, Batching batching) {
    var cases = new ArrayList<Case>();
    for (var each : cases(found.operations(), found.granularity(), threads, batching)) {
      if (each.operation() != TimedOperation.REPAIR || found.losses().isEmpty()) {
        cases.add(each);
        continue;
      }
      for (var chosen : found.losses()) {
        if (chosen.loss().equals(new Loss.Any(1))) {
          cases.add(each);
        } else if (!chosen.timed().isEmpty()) {
          cases.add(each.repairing(chosen));
        }
      }
    }
    return cases;
  }

  private List<Case> cases(
      Set<TimedOperation> supported, Granularity granularity, int threads, Batching batching) {
    var cases = new ArrayList<Case>();
    for (var cache : caches) {
      long cold = cache == Cache.cold ? coldBytes / threads : 0;
      for (var operation : operations.stream().filter(supported::contains).toList()) {
        for (long size : operation == TimedOperation.RANGE ? List.of(rangeBytes) : shardSizes()) {
          if (size >= granularity.unitBytes()) {
            cases.add(new Case(operation, size, cold, batching, granularity));
          }
        }
      }
    }
    return cases;
  }

  /** Returns the most bytes that one fork has in shards. */
  long memoryBytes() {
    long most = 0;
    for (var shape : schemes) {
      most =
          Math.max(
              most,
              CoderCheck.STRIPE_COPIES * shape.n() * CoderCheck.longestShard(shape, shardSizes()));
      for (int threads : threadCounts) {
        for (var each : cases(Set.copyOf(operations), Granularity.BYTES, threads, Batching.NONE)) {
          most = Math.max(most, each.layout(shape).stride() * shape.n() * threads);
        }
      }
    }
    return most;
  }

  /** Returns the plan for the memory copy that is shown beside the coders. */
  CodecPlan ofMemoryCopy() {
    return new CodecPlan(
        coders,
        schemes,
        List.of(TimedOperation.ENCODE),
        rangeBytes,
        caches,
        coldBytes,
        threadCounts,
        forks,
        iterations,
        iterationTime,
        warmUp,
        timeout,
        check);
  }
}
