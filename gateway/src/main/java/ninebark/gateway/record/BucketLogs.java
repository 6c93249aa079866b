package ninebark.gateway.record;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import ninebark.gateway.protocol.document.LoggingDocument;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.lifecycle.ExecutedAction;
import ninebark.storagenode.FairShares;

/**
 * The server access logs of buckets, until they are stored in their target buckets. Their memory is
 * bounded: lines that exceed the share of the bucket's account are dropped. Threads: safe.
 */
public final class BucketLogs {
  private static final int MAX_BYTES_PER_ACCOUNT = 16 << 20;
  private static final int BATCH_BYTES = 1 << 20;

  private final IntConsumer onLoss;
  private final DeliveryProblems report;
  private final Map<Key, Collected> collected = new HashMap<>();
  private final FairShares memory = new FairShares(MAX_BYTES_PER_ACCOUNT);

  private record Key(BucketId bucket, LocalDate day) {}

  private static final class Collected {
    private final Instant since;
    private final StringBuilder lines = new StringBuilder();
    private Bucket bucket;

    private Collected(Bucket bucket, Instant since) {
      this.bucket = bucket;
      this.since = since;
    }
  }

  /**
   * The log of one bucket, with requests of one day.
   *
   * @param since time of the first request
   */
  public record Batch(Bucket bucket, LocalDate day, Instant since, String lines) {
    /** Returns the lines as they are stored. */
    public byte[] body() {
      return lines.getBytes(StandardCharsets.US_ASCII);
    }
  }

  /**
   * @param onLoss gets the number of lost lines
   * @param report gets the buckets whose lines are dropped
   */
  public BucketLogs(IntConsumer onLoss, DeliveryProblems report) {
    this.report = report;
    this.onLoss = onLoss;
  }

  /** Returns true if the requests to a bucket are logged. */
  public static boolean areKeptFor(Bucket bucket) {
    return bucket.documents().contains(LoggingDocument.KIND.name());
  }

  /** Adds a request to the log of its bucket. */
  public void add(BucketLogLine line) {
    add(line.bucket(), line.received(), line.text() + "\n");
  }

  /** Adds an action of a lifecycle rule to the log of its bucket, if that has one. */
  public void add(ExecutedAction action) {
    if (areKeptFor(action.bucket())) {
      BucketLogLine.of(action).ifPresent(this::add);
    }
  }

  /** Adds a batch again that could not be stored. */
  public void putBack(Batch batch) {
    add(batch.bucket(), batch.since(), batch.lines());
  }

  /** Counts the lines of a batch that its target bucket refused. */
  public void lose(Batch batch) {
    countLoss(batch.lines());
  }

  private void countLoss(String lines) {
    onLoss.accept((int) lines.chars().filter(each -> each == '\n').count());
  }

  private synchronized void add(Bucket bucket, Instant received, String lines) {
    if (!memory.tryTake(bucket.owner().value(), lines.length())) {
      report.dropped(bucket.name().value());
      countLoss(lines);
      return;
    }
    var key = new Key(bucket.id(), LocalDate.ofInstant(received, ZoneOffset.UTC));
    var log = collected.computeIfAbsent(key, _ -> new Collected(bucket, received));
    log.bucket = bucket;
    log.lines.append(lines);
  }

  /** Removes and returns all logs that are long, or began at this time ago or earlier. */
  public List<Batch> take(Instant now, Duration age) {
    return take(log -> log.lines.length() >= BATCH_BYTES || !log.since.isAfter(now.minus(age)));
  }

  /** Returns the time of the oldest request that waits for its delivery. */
  public synchronized Optional<Instant> oldest() {
    return collected.values().stream().map(log -> log.since).min(Instant::compareTo);
  }

  private synchronized List<Batch> take(Predicate<Collected> isDue) {
    var due = new ArrayList<Batch>();
    for (var logs = collected.entrySet().iterator(); logs.hasNext(); ) {
      var next = logs.next();
      var log = next.getValue();
      if (isDue.test(log)) {
        due.add(new Batch(log.bucket, next.getKey().day(), log.since, log.lines.toString()));
        memory.release(log.bucket.owner().value(), log.lines.length());
        logs.remove();
      }
    }
    return due;
  }
}
