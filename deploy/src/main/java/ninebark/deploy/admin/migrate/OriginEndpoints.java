package ninebark.deploy.admin.migrate;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about the origins of buckets, from which they read what is missing here.
 * Threads: safe.
 *
 * <ul>
 *   <li>{@code POST /origins/set?bucket=}: sets the {@link Origins.Address} in the request body
 *   <li>{@code POST /origins/remove?bucket=}: finishes the migration of the bucket, so that it
 *       needs no origin
 * </ul>
 */
public record OriginEndpoints(Index index, Origins origins) {
  static final String SET = "/origins/set";
  static final String REMOVE = "/origins/remove";
  static final String BUCKET = "bucket";

  /**
   * The response.
   *
   * @param origin address of the bucket's origin; empty if it has none
   */
  record Reply(Optional<String> origin) {}

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        SET,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, this::set),
        REMOVE,
        AdminEndpoint.post(AdminAction.MANAGE_ORIGINS, this::remove));
  }

  private Response set(Request request) throws IOException {
    Origins.Address address;
    try {
      address = AdminJson.read(request.document(), Origins.Address.class);
    } catch (JacksonException invalid) {
      // The cause may quote the secret.
      return Response.error(400, "the request body is not valid");
    }
    var bucket = bucket(request);
    if (bucket.isEmpty()) {
      return Response.error(404, "there is no such bucket");
    }
    requireRights(request);
    try {
      origins.set(bucket.get(), address);
    } catch (S3Exception refused) {
      return Response.error(409, "bucket %s: %s".formatted(bucket.get().name(), refused.message()));
    }
    return reply(bucket.get());
  }

  private Response remove(Request request) throws IOException {
    var bucket = bucket(request);
    if (bucket.isEmpty()) {
      return Response.error(404, "there is no such bucket");
    }
    requireRights(request);
    origins.remove(bucket.get().id());
    return reply(bucket.get());
  }

  /** An origin adds objects to its bucket, and learns the names of those that clients request. */
  private static void requireRights(Request request) throws IOException {
    var bucket = request.parameter(BUCKET).orElseThrow();
    request.require("s3:PutObject", bucket, "*");
    request.require("s3:ListBucket", bucket, "");
  }

  private Response reply(Bucket bucket) throws IOException {
    return Response.json(new Reply(origins.address(bucket.id())));
  }

  private Optional<Bucket> bucket(Request request) throws IOException {
    return index.findBucket(request.parameter(BUCKET).orElse(""));
  }
}
