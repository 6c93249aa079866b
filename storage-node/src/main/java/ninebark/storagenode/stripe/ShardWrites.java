package ninebark.storagenode.stripe;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trace.Trace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The appends of one attempt to store a stripe. Each has a virtual thread, so that a disk with a
 * full queue delays no other disk.
 *
 * <p>Threads: one starts the appends and waits for their results; any may wait for their end.
 */
final class ShardWrites {
  private static final Logger LOG = LoggerFactory.getLogger(ShardWrites.class);

  private final DiskHealth health;
  private final StripeShape shape;
  private final Deadline deadline;
  private final long beganNanos = System.nanoTime();
  private final List<Append> appends = new ArrayList<>();
  private final Semaphore answers = new Semaphore(0);

  private record Answer(Optional<IOException> failure, long nanos) {}

  private record Append(
      int position, DiskHealth.Request request, CompletableFuture<Answer> answer) {
    DiskId disk() {
      return request.disk;
    }

    boolean isDurable() {
      return answer.isDone() && answer.join().failure.isEmpty();
    }
  }

  /**
   * The state of the shards at one moment.
   *
   * @param holders the disk of each shard that is not implied; empty if the shard is not durable
   * @param written the disk of each durable shard, by position
   * @param missing the positions of the shards that are not durable
   */
  record Result(
      List<Optional<DiskId>> holders,
      Map<Integer, DiskId> written,
      ShardSet missing,
      SequencedMap<DiskId, IOException> failures) {
    Optional<IOException> firstFailure() {
      return failures.values().stream().findFirst();
    }
  }

  ShardWrites(DiskHealth health, StripeShape shape, Deadline deadline) {
    this.health = health;
    this.shape = shape;
    this.deadline = deadline;
  }

  void start(ShardDisk disk, ShardLabel label, MemorySegment bytes, WriteBatch batch) {
    var append =
        new Append(
            label.key().shard(),
            new DiskHealth.Request(disk.id(), bytes.byteSize()),
            new CompletableFuture<>());
    Thread.ofVirtual()
        .name("shard-write")
        .start(Trace.carry(() -> run(append, () -> disk.append(label, bytes, batch, deadline))));
    appends.add(append);
  }

  private interface Sending {
    ShardAppend send() throws IOException;
  }

  private void run(Append append, Sending sending) {
    Optional<ShardAppend> sent = Optional.empty();
    Optional<IOException> failure = Optional.empty();
    try {
      sent = Optional.of(sending.send());
      sent.get().awaitDurable(deadline);
      health.reportSuccess(append.disk(), append.request.bytes, append.request.beganNanos);
    } catch (DiskFullException full) {
      failure = Optional.of(full);
    } catch (IOException failed) {
      failure = Optional.of(failed);
      health.reportFailure(append.disk());
      LOG.warn("disk {} did not store a shard: {}", append.disk(), Failures.describe(failed));
    } catch (InterruptedException | RuntimeException | Error bug) {
      failure = Optional.of(new IOException("internal error while writing a shard", bug));
      LOG.error("disk {} did not store a shard", append.disk(), bug);
    }
    append.answer.complete(new Answer(failure, System.nanoTime() - beganNanos));
    answers.release();
    sent.ifPresent(ShardWrites::awaitReleased);
    append.request.end();
  }

  private static void awaitReleased(ShardAppend append) {
    var _ =
        Uninterruptibly.await(() -> {
          append.awaitReleased();
          return true;
        });
  }

  /**
   * Waits until all disks have answered, or until only outliers are left.
   *
   * @param mayGiveUp returns true if the stripe can do without the outliers
   */
  Result await(Predicate<Result> mayGiveUp) throws InterruptedException {
    while (!answers.tryAcquire(
        appends.size(), DiskHealth.WATCH_INTERVAL.toNanos(), TimeUnit.NANOSECONDS)) {
      var pending = appends.stream().filter(append -> !append.answer.isDone()).toList();
      var peerNanos =
          appends.stream()
              .filter(Append::isDurable)
              .mapToLong(append -> append.answer.join().nanos)
              .max();
      if (peerNanos.isPresent() && health.isMinority(disks(pending), disks(appends))) {
        pending.forEach(append -> health.watchWrite(append.request, peerNanos.getAsLong()));
      }
      if (disks(pending).stream().allMatch(health::isSlow) && mayGiveUp.test(result())) {
        break;
      }
    }
    return result();
  }

  private static List<DiskId> disks(List<Append> some) {
    return some.stream().map(Append::disk).toList();
  }

  private Result result() {
    var written = new HashMap<Integer, DiskId>();
    var failures = new LinkedHashMap<DiskId, IOException>();
    for (var append : appends) {
      if (append.answer.isDone()) {
        append
            .answer
            .join()
            .failure
            .ifPresentOrElse(
                failure -> failures.put(append.disk(), failure),
                () -> written.put(append.position, append.disk()));
      }
    }
    return new Result(
        shape.positions().mapToObj(position -> Optional.ofNullable(written.get(position))).toList(),
        written,
        ShardSet.of(shape.positions().filter(position -> !written.containsKey(position)).toArray()),
        failures);
  }

  boolean areDurable() {
    return appends.stream().allMatch(Append::isDurable);
  }

  /** Waits until each disk has answered or has missed the deadline. */
  void awaitAnswers() {
    appends.forEach(append -> append.answer.join());
  }

  /** Waits until no disk uses the shards any more. A stalled disk may take long. */
  void awaitEnd() {
    appends.forEach(append -> append.request.awaitEnd());
  }
}
