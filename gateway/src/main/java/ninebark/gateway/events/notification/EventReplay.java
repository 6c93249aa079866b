package ninebark.gateway.events.notification;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;

/** Sends events of existing objects again, for destinations that have lost them. Threads: safe. */
public record EventReplay(Index index, Destinations destinations) {
  private static final int PAGE = 500;

  /**
   * A part of a replay.
   *
   * @param next the next part continues after this key; empty if there is none
   */
  public record Part(long sent, Optional<String> next) {}

  /**
   * Sends an event for each object of a page that was written since a time and that a rule selects.
   *
   * @param arn the destination
   * @param after continues after this key; empty for the beginning
   */
  public Part send(Bucket bucket, String arn, Instant from, String after)
      throws IOException, InterruptedException {
    var feed =
        index.query(new Query.FindFeeds(bucket.id())).stream()
            .filter(found -> found.positions().containsKey(arn))
            .findFirst()
            .orElseThrow(
                () -> new IOException("bucket " + bucket.name() + " has no rule for " + arn));
    var rules = NotificationDocument.KIND.parser().apply(feed.notifications());
    var destination =
        destinations
            .find(arn)
            .orElseThrow(() -> new IOException("the destination is no longer declared"));
    var page = index.query(new Query.ListObjects(bucket.id(), "", "", after, PAGE));
    long sent = 0;
    for (var entry : page.entries()) {
      if (entry instanceof Listing.Entry.Key object && !object.lastModified().isBefore(from)) {
        var change = change(bucket, object);
        var rule = change.flatMap(found -> rules.ruleFor(arn, found));
        if (rule.isPresent()) {
          var version = change.get().version().text() + "/" + object.key();
          var id =
              "%x-%s-replay"
                  .formatted(
                      bucket.id().value(),
                      Sha256.hex(version.getBytes(StandardCharsets.UTF_8)).substring(0, 32));
          var _ =
              destination.send(id, object.key(), EventRecord.of(bucket, rule.get(), change.get()));
          sent++;
        }
      }
    }
    return new Part(sent, page.resumeAfter());
  }

  /**
   * Returns the change that created an object; empty if it was deleted since the listing. Its
   * number is greater than that of all earlier changes of the object, less than that of later ones.
   */
  private Optional<Change> change(Bucket bucket, Listing.Entry.Key object) throws IOException {
    var key = new ObjectKey(object.key());
    long sequence =
        index.query(new Query.FindFeed(bucket.id(), key)).map(ChangeFeed::last).orElse(0L);
    return index
        .query(new Query.HeadObject(bucket.id(), key))
        .hit()
        .map(info ->
            new Change(
                sequence,
                info.partCount() > 0 ? Change.Kind.COMPLETE_UPLOAD : Change.Kind.PUT,
                key,
                info.version(),
                Optional.of(info.etag()),
                info.length(),
                info.lastModified(),
                Optional.empty(),
                Change.Detail.Described.of(info.headers())));
  }
}
