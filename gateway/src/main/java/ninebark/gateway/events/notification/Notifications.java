package ninebark.gateway.events.notification;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.events.destination.Destination;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.destination.EventMessage;
import ninebark.gateway.events.feed.Consumer;
import ninebark.gateway.events.feed.Consumers;
import ninebark.gateway.events.feed.ResyncSteps;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Requester;

/**
 * The consumers that send the changes of buckets to declared destinations.
 *
 * @param clock dates messages about changes that were not sent
 */
public record Notifications(Index index, Destinations destinations, InstantSource clock)
    implements Consumers {
  @Override
  public boolean include(String name) {
    return !ChangeFeed.isReplication(name);
  }

  @Override
  public Consumer find(ChangeFeed feed, String name, ResyncSteps steps) throws IOException {
    return new Notified(
        feed.bucket(),
        NotificationDocument.KIND.parser().apply(feed.notifications()),
        name,
        destinations
            .find(name)
            .orElseThrow(
                () -> new IOException("the configuration no longer declares this destination")),
        index.query(new Query.ReadDocument(feed.bucket().id(), DocumentName.SHARED)).isPresent(),
        clock);
  }

  @Override
  public void close() {
    destinations.close();
  }

  /**
   * A destination of one bucket.
   *
   * @param isShared true if another site has the same rules, and sends the events of its changes
   */
  private record Notified(
      Bucket bucket,
      NotificationDocument rules,
      String arn,
      Destination destination,
      boolean isShared,
      InstantSource clock)
      implements Consumer {
    @Override
    public int batchCount(Change change) {
      return destination.batchCount();
    }

    @Override
    public int receiveAll(List<Change> changes) throws IOException, InterruptedException {
      if (changes.size() == 1) {
        return receive(changes.getFirst()) ? 1 : 0;
      }
      if (destination.joinsRecords()) {
        return sendJoined(changes);
      }
      var messages = changes.stream().flatMap(change -> message(change).stream()).toList();
      if (!messages.isEmpty()) {
        destination.sendAll(messages);
      }
      return messages.size();
    }

    private int sendJoined(List<Change> changes) throws IOException, InterruptedException {
      var selected =
          changes.stream()
              .flatMap(change ->
                  ruleFor(change).stream().map(rule -> new EventRecord.Selected(rule, change)))
              .toList();
      if (!selected.isEmpty()) {
        var body = EventRecord.of(bucket, selected);
        // After a failure, other changes may be sent together.
        var id = id(selected.getFirst().change().sequence()) + "-" + Sha256.hex(body);
        var _ = destination.send(id, "", body);
      }
      return selected.size();
    }

    @Override
    public boolean receive(Change change) throws IOException, InterruptedException {
      var message = message(change);
      if (message.isPresent()) {
        var _ = destination.send(message.get().id(), message.get().key(), message.get().body());
      }
      return message.isPresent();
    }

    @Override
    public void receiveEach(Change first, Series series) throws IOException, InterruptedException {
      var message = firstMessage(Optional.of(first), series);
      if (message.isPresent()) {
        destination.sendEach(message.get(), () -> firstMessage(series.next(true), series));
      }
    }

    /** Returns the message about the first change that a rule selects, from this change on. */
    private Optional<EventMessage> firstMessage(Optional<Change> from, Series series) {
      for (var change = from; change.isPresent(); change = series.next(false)) {
        var message = message(change.get());
        if (message.isPresent()) {
          return message;
        }
      }
      return Optional.empty();
    }

    private Optional<NotificationDocument.Rule> ruleFor(Change change) {
      boolean isSentElsewhere =
          isShared && change.requester().filter(Requester::isReplication).isPresent();
      return isSentElsewhere ? Optional.empty() : rules.ruleFor(arn, change);
    }

    /** Returns the message about a change, if a rule selects it. */
    private Optional<EventMessage> message(Change change) {
      return ruleFor(change)
          .map(rule ->
              new EventMessage(
                  // The same for each attempt. The time distinguishes changes after a recovery,
                  // and the key those of several partitions.
                  String.join(
                      "-",
                      id(change.sequence()),
                      Long.toHexString(change.time().toEpochMilli()),
                      Integer.toHexString(change.key().value().hashCode())),
                  change.key().value(),
                  EventRecord.of(bucket, rule, change)));
    }

    private String id(long sequence) {
      return Long.toHexString(bucket.id().value()) + "-" + Long.toHexString(sequence);
    }

    @Override
    public void resync(List<Gap> gaps) throws IOException, InterruptedException {
      for (var gap : gaps) {
        long next = gap.next();
        long count = next - gap.first();
        var _ =
            destination.send(
                "%s-gap-%x".formatted(id(next), gap.partition()),
                "",
                EventRecord.gap(bucket.name().value(), next, count, clock.instant()));
      }
    }
  }
}
