package ninebark.bench.load;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The state shared by all workers of a workload: the number of prepared objects, and the numbers of
 * the next ones to create and to delete.
 */
record WorkloadState(
    LoadObjects objects,
    S3Steps steps,
    long seed,
    int workers,
    long keys,
    AtomicLong nextNew,
    AtomicLong nextDeleted,
    long partBytes,
    long rangeBytes,
    int maxKeys,
    int deleteBatch,
    Mix mix) {
  LoadObject newObject() {
    return objects.get(nextNew.getAndIncrement());
  }

  LoadObject anyObject(SplittableRandom random) {
    return objects.get(random.nextLong(keys));
  }
}
