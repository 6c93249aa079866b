package ninebark.deploy.admin.events;

import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import ninebark.deploy.alerts.TestMessages;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.events.destination.Destinations;
import ninebark.gateway.events.feed.ChangeFeeds;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.events.feed.ConsumerState;
import ninebark.gateway.events.notification.EventRecord;
import ninebark.gateway.events.notification.EventReplay;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about notifications. Threads: safe.
 *
 * <ul>
 *   <li>{@code GET /events?bucket=}: all destinations, and how far they are behind
 *   <li>{@code POST /events/add?name=}: declares the {@link DestinationConfig} in the request body
 *   <li>{@code POST /events/remove?name=}: removes it
 *   <li>{@code POST /events/test?arn=}: sends a test event
 *   <li>{@code POST /events/replay?bucket=&arn=&from=&after=}: sends events again
 * </ul>
 *
 * @param failures returns the destinations that fail
 */
public record EventEndpoints(
    Index index,
    Destinations destinations,
    Supplier<List<ChangeSender.Failure>> failures,
    TestMessages tests,
    InstantSource clock) {
  static final String STATE = "/events";
  static final String ADD = "/events/add";
  static final String REMOVE = "/events/remove";
  static final String TEST = "/events/test";
  static final String REPLAY = "/events/replay";
  static final String NAME = "name";
  static final String ARN = "arn";
  static final String BUCKET = "bucket";
  static final String FROM = "from";
  static final String AFTER = "after";

  /** An endpoint that can fail for a reason that concerns its user. */
  private interface Action {
    Response run(Request request) throws IOException, InterruptedException;
  }

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        STATE,
        AdminEndpoint.get(AdminAction.GET_STATUS, request -> Response.json(state(request))),
        ADD,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, request -> run(this::add, request)),
        REMOVE,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, request -> run(this::remove, request)),
        TEST,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, request -> run(this::test, request)),
        REPLAY,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, request -> run(this::replay, request)));
  }

  private static Response run(Action action, Request request) throws IOException {
    try {
      return action.run(request);
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("the server is stopping");
    } catch (IOException | IllegalArgumentException failed) {
      return Response.error(409, Failures.describe(failed));
    }
  }

  private EventsView state(Request request) throws IOException {
    var rows = new ArrayList<EventsView.Row>();
    var bucket = request.parameter(BUCKET);
    if (bucket.isPresent()) {
      var found = index.findBucket(bucket.get());
      if (found.isPresent()) {
        rows.addAll(rows(found.get()));
      }
    } else {
      // A bucket has a feed in each of its partitions.
      var buckets = new LinkedHashMap<BucketId, Bucket>();
      ChangeFeeds.all(index)
          .forEach(feed -> buckets.putIfAbsent(feed.bucket().id(), feed.bucket()));
      for (var each : buckets.values()) {
        rows.addAll(rows(each));
      }
    }
    var all =
        destinations.all().stream()
            .map(each ->
                new EventsView.Destination(each.arn(), each.config().address(), each.isStored()))
            .toList();
    return new EventsView(all, rows);
  }

  private List<EventsView.Row> rows(Bucket bucket) throws IOException {
    return ConsumerState.of(
            bucket,
            consumer -> !ChangeFeed.isReplication(consumer),
            failures.get(),
            index,
            clock.instant())
        .stream()
        .map(state -> new EventsView.Row(bucket.name().value(), state))
        .toList();
  }

  private Response add(Request request) throws IOException {
    // A new address for a destination redirects the events of each bucket that notifies it.
    for (var bucket : users(request.parameter(NAME).orElse(""))) {
      request.require("s3:PutBucketNotification", bucket, "");
    }
    try {
      var config = AdminJson.read(request.document(), DestinationConfig.class);
      if (config.authority().isPresent()
          && index.query(new Query.ReadFeatureLevel()) < AuthorityTrust.TEXT_LEVEL) {
        return Response.error(409, AuthorityTrust.TEXT_TOO_EARLY);
      }
      return Response.json(
          new EventsView.Reply(destinations.add(request.parameter(NAME).orElse(""), config)));
    } catch (JacksonException invalid) {
      // The whole message may quote the password.
      return Response.error(
          400,
          invalid.getCause() instanceof IllegalArgumentException reason
              ? Failures.describe(reason)
              : "the request body is not valid");
    }
  }

  private Response remove(Request request) throws IOException {
    var name = request.parameter(NAME).orElse("");
    var users = users(name);
    if (!users.isEmpty()) {
      return Response.error(
          409,
          "destination %s: is used by the rules of %s; change them first"
              .formatted(name, String.join(", ", users)));
    }
    destinations.remove(name);
    return Response.json(new EventsView.Reply(name));
  }

  /** Returns the names of the buckets that notify a destination. */
  private Set<String> users(String name) throws IOException {
    var names = new TreeSet<String>();
    for (var feed : ChangeFeeds.all(index)) {
      var bucket = feed.bucket();
      // The rules of a deleted bucket cannot be changed.
      if (feed.positions().keySet().stream()
              .anyMatch(arn -> Destinations.nameIn(arn).equals(Optional.of(name)))
          && index
              .findBucket(bucket.name().value())
              .filter(now -> now.id().equals(bucket.id()))
              .isPresent()) {
        names.add(bucket.name().value());
      }
    }
    return names;
  }

  private Response test(Request request) throws IOException, InterruptedException {
    var arn = request.parameter(ARN).orElse("");
    var destination =
        destinations
            .find(arn)
            .orElseThrow(() -> new IOException("no destination '" + arn + "' is declared"));
    if (!tests.tryTake(Destinations.nameIn(arn).orElse(arn))) {
      return Response.error(409, arn + ": " + TestMessages.REFUSAL);
    }
    var id = "test-" + clock.millis();
    return Response.json(
        new EventsView.Reply(
            destination.send(id, "", EventRecord.test("ninebark", id, clock.instant()))));
  }

  private Response replay(Request request) throws IOException, InterruptedException {
    var bucket =
        index
            .findBucket(request.parameter(BUCKET).orElse(""))
            .orElseThrow(() -> new IOException("there is no such bucket"));
    request.require("s3:ListBucket", bucket.name().value(), "");
    return Response.json(
        new EventReplay(index, destinations)
            .send(
                bucket,
                request.parameter(ARN).orElse(""),
                request.time(FROM),
                request.parameter(AFTER).orElse("")));
  }
}
