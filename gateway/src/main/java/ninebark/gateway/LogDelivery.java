package ninebark.gateway;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.LoggingDocument;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.record.DeliveryProblems;
import ninebark.gateway.s3.operation.BucketLogging;
import ninebark.metadata.Bucket;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the server access logs of buckets in their target buckets, by requests like those of
 * clients. What the target refuses is lost, as at S3. Threads: safe.
 */
final class LogDelivery implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogDelivery.class);

  /** Time between two searches for long logs. */
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd-HH-mm-ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final DateTimeFormatter FOLDERS =
      DateTimeFormatter.ofPattern("yyyy/MM/dd", Locale.ROOT);

  private final BucketLogs logs;
  private final BucketDocuments documents;
  private final ServiceWrites writes;
  private final DeliveryProblems refusals;
  private final InstantSource clock;
  private final BackgroundLoop loop;

  /**
   * @param delay the longest time until a request is in the target bucket
   */
  LogDelivery(
      BucketLogs logs,
      BucketDocuments documents,
      ServiceWrites writes,
      DeliveryProblems refusals,
      InstantSource clock,
      Duration delay) {
    this.logs = logs;
    this.documents = documents;
    this.writes = writes;
    this.refusals = refusals;
    this.clock = clock;
    loop =
        new BackgroundLoop(
            "access log delivery",
            Cost.PER_CHANGE,
            INTERVAL,
            () -> {
              deliver(delay);
              return INTERVAL;
            });
    loop.start(writes.index().activity());
  }

  private void deliver(Duration age) throws IOException {
    var due = logs.take(clock.instant(), age);
    logs.oldest()
        .ifPresent(since -> loop.dueIn(Duration.between(clock.instant(), since.plus(age))));
    for (int i = 0; i < due.size(); i++) {
      try {
        deliver(due.get(i));
      } catch (IOException unavailable) {
        due.subList(i, due.size()).forEach(logs::putBack);
        throw unavailable;
      } catch (RuntimeException bug) {
        // It must not cost the logs of other buckets.
        logs.lose(due.get(i));
        LOG.error("the access log of bucket {}: internal error", due.get(i).bucket().name(), bug);
      }
    }
  }

  private void deliver(BucketLogs.Batch batch) throws IOException {
    var source = writes.index().findBucket(batch.bucket().name().value());
    if (source.isEmpty() || !source.get().id().equals(batch.bucket().id())) {
      return;
    }
    var target =
        documents.find(source.get(), LoggingDocument.KIND).flatMap(LoggingDocument::target);
    if (target.isEmpty()) {
      return;
    }
    var now = clock.instant();
    var body = batch.body();
    var name = "the access log of bucket " + source.get().name().value();
    try {
      writes.put(
          BucketLogging.service(source.get()),
          new ServiceWrites.Target(target.get().bucket(), source.get().owner().value()),
          key(target.get(), source.get(), batch.day(), now),
          Headers.builder().add("content-type", "text/plain").build(),
          ByteSource.of(body),
          body.length,
          now);
      refusals.stored(name);
    } catch (S3Exception refused) {
      refusals.refused(name, target.get().bucket(), refused.message());
      logs.lose(batch);
      LOG.warn(
          "{}: not stored, its requests since {} are lost: {}",
          name,
          batch.since(),
          refused.message());
    }
  }

  /** Returns the name of a log. Its end is unique, because several gateways store logs. */
  static String key(LoggingDocument.Target target, Bucket source, LocalDate day, Instant now) {
    var delivered = LocalDate.ofInstant(now, ZoneOffset.UTC);
    var folders =
        "%s/%s/%s/".formatted(source.owner().number(), source.region(), source.name().value());
    return target.prefix()
        + switch (target.format()) {
          case SIMPLE -> TIME.format(now);
          case BY_DAY_OF_REQUEST ->
              folders + FOLDERS.format(day) + "/" + TIME.format(day.atStartOfDay(ZoneOffset.UTC));
          case BY_TIME_OF_DELIVERY -> folders + FOLDERS.format(delivered) + "/" + TIME.format(now);
        }
        + "-"
        + RequestIds.next();
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stores all logs. */
  @Override
  public void close() {
    loop.close();
    try {
      deliver(Duration.ZERO);
    } catch (IOException unavailable) {
      LOG.warn("access logs of buckets: the last ones were not stored: {}", unavailable.toString());
    }
  }
}
