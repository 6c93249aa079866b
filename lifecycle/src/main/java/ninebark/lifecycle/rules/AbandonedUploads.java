package ninebark.lifecycle.rules;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Index;
import ninebark.metadata.PartCursor;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.Upload;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the multipart uploads that their clients have abandoned, and aborts them if the operator
 * has asked for that. Their parts take space, although no listing of objects shows them.
 *
 * <p>An upload counts as abandoned when it has received no part for a day. Unlike a lifecycle rule,
 * which counts from the creation of an upload, this never aborts a slow upload that still makes
 * progress. An hourly pass reads only the rows of open uploads, and {@code status} shows its
 * result.
 *
 * <p>Threads: one of its own, started by {@link #start}; the other methods are safe for any.
 */
public final class AbandonedUploads implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AbandonedUploads.class);
  private static final int PASSES_PER_DAY = 24;
  private static final int PAGE = 1_000;

  /** The most uploads that a listing names. */
  private static final int MAX_LISTED = 1_000;

  /**
   * One abandoned upload.
   *
   * @param lastActive the time of its newest part, or of its creation if it has none
   * @param bytes the length of its parts
   */
  public record Abandoned(
      String bucket, String key, String uploadId, Instant lastActive, int partCount, long bytes) {}

  /**
   * The abandoned uploads of all buckets.
   *
   * @param total their number, and the length of their parts
   * @param largest at most a thousand of them, the largest first
   */
  public record Listing(Query.Count total, List<Abandoned> largest) {}

  private final Index index;
  private final Duration abandonedAfter;
  private final Optional<Duration> abortedAfter;
  private final Duration interval;
  private final StoreClock clock;
  private final BackgroundLoop loop;

  /** Set before the worker thread starts. */
  private BooleanSupplier mayDelete = () -> false;

  private volatile Optional<Query.Count> total = Optional.empty();

  /**
   * @param day the length of a day, which tests shorten
   * @param abortedAfter the time without a new part after which an upload is aborted; empty for
   *     never
   */
  public AbandonedUploads(
      Index index, Duration day, Optional<Duration> abortedAfter, StoreClock clock) {
    this.index = index;
    this.abortedAfter = abortedAfter;
    this.clock = clock;
    abandonedAfter = abortedAfter.filter(time -> time.compareTo(day) < 0).orElse(day);
    interval = Duration.ofSeconds(Math.max(1, abandonedAfter.toSeconds() / PASSES_PER_DAY));
    loop = new BackgroundLoop("abandoned uploads", Cost.PER_PASS, interval, this::runOnce);
  }

  /**
   * @param mayDelete returns true while this process may abort uploads; every process counts them
   */
  public void start(BooleanSupplier mayDelete) {
    this.mayDelete = mayDelete;
    loop.start(index.activity());
  }

  /** Returns the number and size of the abandoned uploads at the last pass; empty before it. */
  public Optional<Query.Count> total() {
    return total;
  }

  /** Reads all open uploads, and returns those that are abandoned now. */
  public Listing list() throws IOException {
    return pass(() -> false);
  }

  private Duration runOnce() throws IOException {
    var _ = pass(mayDelete);
    return loop.dueIn(interval);
  }

  /**
   * Aborts the uploads that are due while that is allowed, and returns the other abandoned ones.
   */
  Listing pass(BooleanSupplier mayAbort) throws IOException {
    var now = clock.instant();
    var sum = new Query.Count(0, 0);
    var bySize = Comparator.comparingLong(Abandoned::bytes);
    var largest = new PriorityQueue<>(bySize);
    var buckets = index.query(new Query.ListAllBuckets(new BucketId(0), PAGE));
    while (!buckets.isEmpty()) {
      for (var bucket : buckets) {
        var walk = new BucketWalk.Uploads(index, bucket.id(), List.of(""), Optional.empty(), PAGE);
        for (var page = walk.next(); !page.isEmpty(); page = walk.next()) {
          for (var upload : page) {
            var found = examine(bucket, upload, now);
            if (found.isPresent() && !abortIfDue(bucket, upload, found.get(), mayAbort)) {
              sum = sum.plus(new Query.Count(1, found.get().bytes));
              largest.add(found.get());
              if (largest.size() > MAX_LISTED) {
                largest.remove();
              }
            }
          }
        }
      }
      var next = new BucketId(buckets.getLast().id().value() + 1);
      buckets = index.query(new Query.ListAllBuckets(next, PAGE));
    }
    total = Optional.of(sum);
    return new Listing(sum, largest.stream().sorted(bySize.reversed()).toList());
  }

  /** Returns the upload with its size if it is abandoned. */
  private Optional<Abandoned> examine(Bucket bucket, Upload upload, Instant now)
      throws IOException {
    var limit = now.minus(abandonedAfter);
    var lastActive = upload.initiated();
    int partCount = 0;
    long bytes = 0;
    var parts = PartCursor.of(index, bucket.id(), upload);
    while (!lastActive.isAfter(limit)) {
      var next = parts.next();
      if (next.isEmpty()) {
        return Optional.of(
            new Abandoned(
                bucket.name().value(),
                upload.key().value(),
                upload.id().value(),
                lastActive,
                partCount,
                bytes));
      }
      var part = next.get();
      lastActive = part.lastModified().isAfter(lastActive) ? part.lastModified() : lastActive;
      partCount++;
      bytes += part.length();
    }
    return Optional.empty();
  }

  /** Returns true if the upload was aborted. */
  private boolean abortIfDue(
      Bucket bucket, Upload upload, Abandoned found, BooleanSupplier mayAbort) throws IOException {
    var now = clock.time().earliestFor(found.lastActive);
    boolean isDue =
        abortedAfter.filter(age -> !found.lastActive.plus(age).isAfter(now)).isPresent();
    if (!isDue || bucket.isHeld() || !mayAbort.getAsBoolean()) {
      return false;
    }
    var target = new LifecycleTarget.OpenUpload(upload.id());
    var reply = index.submit(new Command.Expire(bucket.id(), upload.key(), bucket.epoch(), target));
    if (!(reply instanceof Reply.Expire.Removed)) {
      return false;
    }
    LOG.info(
        "s3://{}/{}: aborted upload {} of {} bytes, which has received no part since {}",
        found.bucket,
        found.key,
        found.uploadId,
        found.bytes,
        found.lastActive);
    return true;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
