package ninebark.gateway;

import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.operation.Operation;
import ninebark.gateway.s3.operation.Operations;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.parameter.LeadingSlashes;
import ninebark.gateway.s3.past.PastIndex;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.Requester;
import ninebark.storagenode.wire.AddressText;

/**
 * Finds the handlers of operations, and runs them. Threads: safe.
 *
 * @param backend for handlers of requests that concern the past
 * @param readingThrough the handlers for requests that concern buckets with an origin
 */
record Handlers(
    Backend backend,
    Operations operations,
    Operations readingThrough,
    RequestAuthorizer authorizer) {
  private static final String SELECT_HINT =
      " Please query the object with an engine that reads S3, such as DuckDB:"
          + " SELECT * FROM 's3://bucket/key.csv'";

  /** Returns the handler of an operation, or refuses it if there is none. */
  Operation of(S3Operation operation, Optional<Bucket> bucket, Headers headers) {
    // The source of a copy may be in another bucket, which has an origin.
    boolean readsThrough =
        bucket.map(Bucket::hasOrigin).orElse(false) || headers.has("x-amz-copy-source");
    return (readsThrough ? readingThrough : operations)
        .of(operation)
        .orElseThrow(() ->
            S3Error.NOT_IMPLEMENTED
                .because(
                    "The operation "
                        + operation.label()
                        + " is not implemented."
                        + (operation == S3Operation.SELECT_OBJECT_CONTENT ? SELECT_HINT : ""))
                .with("Operation", operation.label()));
  }

  /**
   * Returns the handler that reads a bucket as it was at a moment.
   *
   * @param prefix the key of the request, or the prefix of its listing
   * @param now the current time
   */
  Operation ofPast(S3Operation operation, Bucket bucket, String prefix, Instant moment, Instant now)
      throws IOException {
    var past = PastIndex.of(backend, bucket, prefix, moment, now);
    var handler =
        new Operations(backend.with(past), Optional.empty(), Map.of()).of(operation).orElseThrow();
    return request -> {
      if (request.objectKey().isEmpty() || request.query().has("versionId")) {
        return handler.handle(request);
      }
      // Conditions and ACLs concern the version that is read, so it is requested by its id.
      var version = past.version(bucket.id(), request.key()).orElseThrow(request::noSuchKey);
      var direct = request.withQuery(request.query().and("versionId", version.text()));
      var _ = authorizer.authorize(direct, Access.toTarget(direct));
      return handler.handle(direct);
    };
  }

  /**
   * Runs a handler on behalf of the client, so that it waits for stripe buffers and for the index
   * in the client's turn. Who may not list a bucket gets AccessDenied instead of NoSuchKey.
   */
  S3Response run(Operation handler, S3Request request) throws IOException {
    try (var _ = request.memory()) {
      boolean isCopy = request.headers().has(ReplicationHeader.NAME);
      // An operation on a bucket authorizes the sender for each key in its body.
      if ((isCopy && request.objectKey().isPresent())
          || new LeadingSlashes(backend).areKeptForMigration(request)) {
        authorizer.authorizeSender(request, ImportHeaders.ACTION);
      }
      // The bucket may get a feed while a copy arrives, which must not look like a local change.
      boolean needsRequester =
          isCopy || request.existingBucket().map(Bucket::hasConsumers).orElse(false);
      return Responses.asClient(
          request.principal().client(),
          () ->
              needsRequester
                  ? ScopedValue.where(Requester.CURRENT, requester(request))
                      .call(() -> handler.handle(request))
                  : handler.handle(request));
    } catch (S3Exception refused) {
      throw mayLearn(request, refused) ? refused : S3Error.ACCESS_DENIED.exception();
    }
  }

  /** Returns the request as notifications name it. */
  private static Requester requester(S3Request request) {
    return new Requester(
        switch (request.principal()) {
          case Principal.Anonymous _ -> "Anonymous";
          case Principal.Service service -> service.name();
          case Principal.Authenticated authenticated -> authenticated.holder().id();
        },
        request.origin().client().map(AddressText::of).orElse(""),
        request.requestId(),
        switch (request.operation()) {
          case POST_OBJECT -> Change.Kind.POST;
          case COPY_OBJECT, RESTORE_VERSIONS -> Change.Kind.COPY;
          default -> Change.Kind.PUT;
        },
        ReplicationHeader.isFromSite(request.headers()));
  }

  private boolean mayLearn(S3Request request, S3Exception refused) throws IOException {
    return refused.error() != S3Error.NO_SUCH_KEY
        || !request.operation().isRead()
        || authorizer.mayList(request, request.bucket());
  }
}
