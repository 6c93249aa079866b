package ninebark.deploy.admin.replicate;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.gateway.client.StoreAddress;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.gateway.events.feed.ConsumerState;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.remote.replication.IdentityReplication;
import ninebark.gateway.remote.replication.MissingVersions;
import ninebark.gateway.remote.replication.ReplicatedBuckets;
import ninebark.gateway.remote.replication.ReplicationReports;
import ninebark.gateway.remote.replication.SettingsReplication;
import ninebark.gateway.remote.replication.TargetStore;
import ninebark.gateway.remote.replication.Verification;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.sites.Arrival;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Versioning;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.failure.Failures;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about the replication of buckets to other stores. Threads: safe.
 *
 * <ul>
 *   <li>{@code GET /replication}: all buckets, with the state of their replication
 *   <li>{@code GET /replication/setup}: all buckets, with their versioning and targets
 *   <li>{@code POST /replication/start?bucket=}: replicates a bucket to the {@link TargetStore} in
 *       the request body
 *   <li>{@code POST /replication/stop?bucket=}: ends that
 *   <li>{@code GET /replication/missing?bucket=&after=}: a {@link MissingVersions} page
 *   <li>{@code POST /replication/forget}: removes the reports of this site's sources
 * </ul>
 *
 * @param buckets enables and disables replication
 * @param identities replicates users and their rights
 */
public record ReplicateEndpoints(
    Index index, ReplicatedBuckets buckets, IdentityReplication identities, InstantSource clock) {
  static final String STATE = "/replication";
  static final String SETUP = "/replication/setup";
  static final String START = "/replication/start";
  static final String STOP = "/replication/stop";
  static final String MISSING = "/replication/missing";
  static final String FORGET = "/replication/forget";
  private static final String REPLICATE = "s3:PutReplicationConfiguration";
  static final String AFTER = "after";
  static final String BUCKET = "bucket";
  static final String ENDPOINT = "endpoint";

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        STATE,
        AdminEndpoint.get(AdminAction.GET_STATUS, _ -> Response.json(state())),
        SETUP,
        AdminEndpoint.get(AdminAction.GET_STATUS, _ -> Response.json(setup())),
        START,
        // The target gets all secret keys.
        AdminEndpoint.post(AdminAction.EXPORT_IDENTITIES, this::start),
        STOP,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, this::stop),
        MISSING,
        AdminEndpoint.walk(AdminAction.INSPECT_OBJECTS, this::missing),
        FORGET,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, _ -> forget()));
  }

  private Response missing(Request request) throws IOException {
    if (request.parameter(BUCKET).isEmpty()) {
      return Response.json(MissingVersions.reported(index));
    }
    var bucket = bucket(request);
    return bucket.isEmpty()
        ? Response.error(404, "there is no such bucket")
        : Response.json(
            MissingVersions.read(index, bucket.get(), request.parameter(AFTER).orElse("")));
  }

  private Response forget() throws IOException {
    var before = state();
    for (var arrival : Arrival.all(index)) {
      Arrival.forget(index, arrival.site());
    }
    return Response.json(before);
  }

  private ReplicationView state() throws IOException {
    var rows = new ArrayList<ReplicationView.Row>();
    var state = ReplicationReports.read(index);
    var verified = verifications();
    for (var bucket : allBuckets()) {
      rows.addAll(rows(bucket, state, verified));
    }
    return new ReplicationView(rows, userRows(state.users()), arrivals(), List.of());
  }

  private List<ReplicationView.Arrival> arrivals() throws IOException {
    return Arrival.all(index).stream()
        .map(each ->
            new ReplicationView.Arrival(
                each.address(),
                each.state().complete(),
                each.state().complete().map(this::ageSeconds).orElse(0L),
                each.state().equalAt().map(this::ageSeconds),
                each.state().missingCount()))
        .toList();
  }

  private long ageSeconds(Instant time) {
    return Math.max(0, Duration.between(time, clock.instant()).toSeconds());
  }

  /** Returns the comparisons by their ids. */
  private Map<String, Verification> verifications() throws IOException {
    return Verification.all(index).stream()
        .collect(Collectors.toMap(Verification::id, each -> each));
  }

  private List<ReplicationView.Row> rows(
      Bucket bucket, ReplicationReports.State state, Map<String, Verification> verified)
      throws IOException {
    var name = bucket.name().value();
    var rows = new ArrayList<ReplicationView.Row>();
    if (bucket.isReplicated()) {
      for (var copy :
          ConsumerState.of(
              bucket, ChangeFeed::isReplication, state.failures(), index, clock.instant())) {
        var settings = SettingsReplication.missing(index, bucket, copy.consumer());
        var id = ReplicationReports.key(bucket.id(), copy.consumer());
        var verification = Optional.ofNullable(verified.get(id));
        rows.add(
            new ReplicationView.Row(
                name,
                Optional.of(copy.consumer()),
                copy.waiting().map(objects -> objects + settings.waiting()),
                copy.delaySeconds(),
                verification
                    .map(each -> each.missingCount(state.refused()))
                    .orElse(state.refused().getOrDefault(id, 0L)),
                copy.failure().or(settings::refused),
                verification.isPresent(),
                verification.flatMap(Verification::equalAt).map(this::ageSeconds)));
      }
    }
    var running = rows.stream().flatMap(row -> row.target().stream()).toList();
    var refusal =
        state.failures().stream()
            .filter(each -> each.bucket().equals(name) && !running.contains(each.consumer()))
            .map(ChangeSender.Failure::reason)
            .findFirst();
    if (rows.isEmpty() || refusal.isPresent()) {
      rows.add(
          new ReplicationView.Row(
              name, Optional.empty(), Optional.of(0L), 0, 0, refusal, false, Optional.empty()));
    }
    return rows;
  }

  private List<ReplicationView.Row> userRows(List<IdentityReplication.State> states)
      throws IOException {
    long newest = identities.newestEpoch();
    return states.stream()
        .map(state ->
            new ReplicationView.Row(
                "",
                Optional.of(state.arn()),
                state.epoch() == 0
                    ? Optional.empty()
                    : Optional.of(Math.max(0, newest - state.epoch())),
                state
                    .failure()
                    .map(each -> Duration.between(each.since(), clock.instant()).toSeconds())
                    .orElse(0L),
                0,
                state.failure().map(ChangeSender.Failure::reason).or(state::difference),
                false,
                Optional.empty()))
        .toList();
  }

  private SetupView setup() throws IOException {
    var sources = new ArrayList<SetupView.Source>();
    for (var bucket : allBuckets()) {
      sources.add(
          new SetupView.Source(
              bucket.name().value(),
              bucket.versioning() == Versioning.ENABLED,
              buckets.targetsOf(bucket).stream().map(SetupView.Target::of).toList()));
    }
    return new SetupView(sources);
  }

  private List<Bucket> allBuckets() throws IOException {
    var all = new ArrayList<>(AllBuckets.byId(index::query));
    all.removeIf(bucket -> bucket.name().equals(SnapshotNames.BUCKET));
    return all;
  }

  private Response start(Request request) throws IOException {
    TargetStore other;
    try {
      other = AdminJson.read(request.document(), TargetStore.class);
    } catch (JacksonException invalid) {
      // The cause may quote the secret.
      return Response.error(400, "the request body is not valid");
    }
    var bucket = bucket(request);
    if (bucket.isEmpty()) {
      return Response.error(404, "there is no such bucket");
    }
    request.require(REPLICATE, bucket.get().name().value(), "");
    try {
      // The command has checked the address, but the console has not.
      var _ = StoreAddress.endpoint("address", other.address().endpoint());
      var omitted = buckets.start(bucket.get(), other.target(bucket.get().name().value()));
      return Response.json(
          new ReplicationView(
              rows(bucket(request).orElseThrow(), ReplicationReports.read(index), verifications()),
              List.of(),
              List.of(),
              omitted));
    } catch (S3Exception refused) {
      return refused(bucket.get(), refused.message());
    } catch (IOException failed) {
      return refused(bucket.get(), Failures.describe(failed));
    }
  }

  private static Response refused(Bucket bucket, String reason) {
    return Response.error(409, "bucket %s: %s".formatted(bucket.name(), reason));
  }

  private Response stop(Request request) throws IOException {
    var bucket = bucket(request);
    if (bucket.isEmpty()) {
      return Response.error(404, "there is no such bucket");
    }
    request.require(REPLICATE, bucket.get().name().value(), "");
    buckets.stop(bucket.get(), request.parameter(ENDPOINT).orElse(""));
    return Response.json(
        new ReplicationView(
            rows(bucket(request).orElseThrow(), ReplicationReports.read(index), verifications()),
            List.of(),
            List.of(),
            List.of()));
  }

  private Optional<Bucket> bucket(Request request) throws IOException {
    return index.findBucket(request.parameter(BUCKET).orElse(""));
  }
}
