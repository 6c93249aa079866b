package ninebark.gateway.s3.watch;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import ninebark.gateway.events.notification.EventRecord;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.document.NotificationDocument.Rule;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response.Body;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.ChangePosition;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairShares;
import ninebark.storagenode.Interruptibly;

/**
 * Clients that watch the changes of buckets. Each has a thread, which reads the change feed.
 *
 * <p>The client is authorized again after each batch of changes is read, and before any of it is
 * sent. So it never learns of a change that happened after its right had ended.
 *
 * <p>Threads: safe.
 */
public final class ChangeWatches implements AutoCloseable {
  private static final int MAX_WATCHES_PER_ACCOUNT = 200;
  private static final int BATCH_COUNT = 200;
  private static final long INTERVAL_MILLIS = 250;

  /** Interval of lines that keep the connection alive. */
  private static final long IDLE_NANOS = Duration.ofSeconds(10).toNanos();

  /**
   * Time after which the client must send its request again, which keeps the feed of the bucket for
   * another day.
   */
  private static final long MAX_NANOS = Duration.ofHours(1).toNanos();

  private final Index index;
  private final FairShares watches = new FairShares(MAX_WATCHES_PER_ACCOUNT);
  private final CountDownLatch closed = new CountDownLatch(1);

  public ChangeWatches(Index index) {
    this.index = index;
  }

  /**
   * The place in the changes of a bucket after which a client goes on. The id of the bucket
   * excludes a later one with the same name.
   */
  private record Position(BucketId bucket, ChangePosition changes) {
    private static final String SEPARATOR = "-";

    /** Between the numbers of a partition and a change. */
    private static final char OF = '.';

    static Position parse(String text) {
      try {
        int start = Math.max(0, text.indexOf(SEPARATOR));
        var bucket = new BucketId(Long.parseLong(text, 0, start, 16));
        var sequences = new TreeMap<Long, Long>();
        for (var field : text.substring(start + 1).split(SEPARATOR, -1)) {
          int end = field.indexOf(OF);
          sequences.put(
              end < 0 ? 0 : Long.parseLong(field, 0, end, 16),
              Long.parseLong(field, end + 1, field.length(), 16));
        }
        return new Position(bucket, new ChangePosition(sequences));
      } catch (NumberFormatException invalid) {
        throw S3Error.INVALID_ARGUMENT
            .because("after: expected the Position of an earlier line")
            .with("ArgumentName", "after")
            .with("ArgumentValue", text);
      }
    }

    String text() {
      var text = new StringBuilder(Long.toHexString(bucket.value()));
      changes
          .sequences()
          .forEach((partition, sequence) -> {
            text.append(SEPARATOR);
            // Most stores have one partition.
            if (partition > 0) {
              text.append(Long.toHexString(partition)).append(OF);
            }
            text.append(Long.toHexString(sequence));
          });
      return text.toString();
    }
  }

  /** The right of a client to see the metadata of objects, which watching does not include. */
  public interface MetadataAccess {
    boolean mayShow(ObjectKey key, List<Header> headers) throws IOException;
  }

  /**
   * Returns a body with the changes of a bucket from now on, a line for each.
   *
   * @param after the position of an earlier line, after which the changes continue
   */
  public Body.Live open(
      S3Request request, Rule rule, Optional<String> after, MetadataAccess metadata)
      throws IOException {
    var bucket = request.bucket();
    var start = after.map(Position::parse);
    if (!(index.submit(new Command.WatchChanges(bucket.id()))
        instanceof Reply.ChangeBucket.Changed(var watched))) {
      throw S3Error.NO_SUCH_BUCKET.with("BucketName", bucket.name().value());
    }
    var feeds = index.query(new Query.FindFeeds(bucket.id()));
    // The client's account, so that strangers cannot use up the share of a public bucket's owner.
    var account = ClientId.current().account();
    if (!watches.tryTake(account, 1)) {
      throw S3Error.SLOW_DOWN.because("too many clients of this account watch buckets");
    }
    return new Body.Live(
        out -> {
          try {
            new Watch(request, watched, rule, metadata, out, ChangePosition.end(feeds))
                .run(feeds, start);
          } catch (InterruptedException stopping) {
            throw Interruptibly.failure("the server is stopping");
          }
        },
        () -> watches.release(account, 1));
  }

  /** Ends all responses. Their clients continue at another gateway. */
  @Override
  public void close() {
    closed.countDown();
  }

  /** One client. Threads: one. */
  private final class Watch {
    private final S3Request request;
    private final MetadataAccess metadata;
    private final Bucket bucket;
    private final Rule rule;
    private final Body.LiveOutput out;
    private ChangePosition position;
    private long sentNanos = System.nanoTime();

    Watch(
        S3Request request,
        Bucket bucket,
        Rule rule,
        MetadataAccess metadata,
        Body.LiveOutput out,
        ChangePosition position) {
      this.request = request;
      this.metadata = metadata;
      this.bucket = bucket;
      this.rule = rule;
      this.out = out;
      this.position = position;
    }

    void run(List<ChangeFeed> feeds, Optional<Position> start)
        throws IOException, InterruptedException {
      if (start.isPresent()) {
        var known = start.get().changes().in(feeds);
        boolean isSame = start.get().bucket().equals(bucket.id());
        for (var feed : feeds) {
          long last = known.of(feed);
          if (isSame && last >= feed.removed() && last <= feed.last()) {
            position = position.at(feed, last);
          } else {
            missed(feed, feed.removed());
          }
        }
      }
      // The client learns where it begins, also if nothing changes before it is disconnected.
      idle();
      long began = System.nanoTime();
      try {
        do {
          sendChanges();
          // A watch of a quiet bucket ends with its right too, and frees its place.
          var _ = request.recentlyAuthorized();
          if (System.nanoTime() - sentNanos > IDLE_NANOS) {
            idle();
          }
        } while (System.nanoTime() - began < MAX_NANOS
            && !closed.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
      } catch (S3Exception _) {
        // The response cannot carry an error any more. The client gets it when it connects again,
        // or goes on from this position if it has new credentials.
        idle();
      }
    }

    private void sendChanges() throws IOException {
      var feeds = index.query(new Query.FindFeeds(bucket.id()));
      position = position.in(feeds);
      for (var feed : feeds) {
        while (closed.getCount() > 0 && position.of(feed) < feed.last()) {
          sendNext(feed);
        }
      }
    }

    private void sendNext(ChangeFeed feed) throws IOException {
      long after = position.of(feed);
      var changes =
          index.query(new Query.ListChanges(feed.partition(), bucket.id(), after, BATCH_COUNT));
      request.authorizeAgain();
      long next = changes.isEmpty() ? Long.MAX_VALUE : changes.getFirst().sequence();
      if (next > after + 1) {
        missed(feed, Math.min(next - 1, feed.last()));
      }
      for (var change : changes) {
        if (change.sequence() > feed.last()) {
          return;
        }
        position = position.at(feed, change.sequence());
        if (feed.has(change.key()) && rule.selects(change)) {
          send(EventRecord.line(bucket, rule, visible(change), position()));
        }
      }
    }

    private Change visible(Change change) throws IOException {
      boolean isHidden =
          change.detail().orElse(null) instanceof Change.Detail.Described(var headers)
              && !metadata.mayShow(change.key(), headers);
      return isHidden ? change.withoutDetail() : change;
    }

    /** Reports that changes of a feed up to this number are no longer kept. */
    private void missed(ChangeFeed feed, long last) throws IOException {
      position = position.at(feed, last);
      send(EventRecord.missedLine(position()));
    }

    private void idle() throws IOException {
      send(EventRecord.idleLine(position()));
    }

    private String position() {
      return new Position(bucket.id(), position).text();
    }

    private void send(byte[] line) throws IOException {
      out.send(line);
      sentNanos = System.nanoTime();
    }
  }
}
