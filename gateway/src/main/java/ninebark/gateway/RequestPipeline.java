package ninebark.gateway;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import ninebark.gateway.access.RateLimiter;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.access.sigv2.LegacyVerifier;
import ninebark.gateway.access.sigv4.SignatureVerifier;
import ninebark.gateway.access.sigv4.VerifiedSignature;
import ninebark.gateway.http.ClientConnectionException;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.document.BucketDocuments;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.RequestMemory;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.Router;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.protocol.request.UnsupportedHeaders;
import ninebark.gateway.record.AccessLog;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.record.RequestRecorder;
import ninebark.gateway.s3.RunningAuthorization;
import ninebark.gateway.s3.RunningAuthorization.Decision;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.operation.Operation;
import ninebark.gateway.s3.parameter.CorsHeaders;
import ninebark.gateway.s3.parameter.LeadingSlashes;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.services.ServiceRequests;
import ninebark.gateway.services.minio.MinioApi;
import ninebark.metadata.Bucket;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Query.ObjectPart;
import ninebark.metadata.ReadScope;
import ninebark.storagenode.background.Cost;

/**
 * Entry point of all S3 requests. Each request is routed, authenticated and authorized here before
 * its handler runs, and only here do failures become S3 errors. A request that lasts long comes
 * back for a new decision, see {@link RunningAuthorization}.
 *
 * <p>A request passes these stages, and any of them may refuse it:
 *
 * <ol>
 *   <li><b>Routed.</b> {@link #serveS3} finds its bucket, key and operation. Requests to other
 *       services, such as IAM, and CORS preflights leave the pipeline here.
 *   <li><b>Authenticated</b> ({@link Received}). Its signature matches this gateway's copy of the
 *       identities, or it has none. A browser form has its signature in the body, so it continues
 *       in {@link #serveForm}.
 *   <li><b>Authorized</b> ({@link Authorized}). One query reads the bucket and the epoch of the
 *       identities, and the signature is verified again if they have changed. Then rate limits,
 *       policies and ACLs decide. {@link SmallUploads} save that query by using remembered
 *       settings, which their commit confirms.
 *   <li><b>Running.</b> The handler reads the body and returns the response, which {@link
 *       Responses} sends.
 *   <li><b>Recorded.</b> Whatever its outcome, it is counted in the logs and metrics.
 * </ol>
 *
 * <p>Threads: safe.
 */
final class RequestPipeline implements HttpService {

  /** No S3 operation has more than some dozens of query parameters. */
  private static final int MAX_QUERY_PARAMETERS = 1000;

  /**
   * The time for which an upload or a copy of one object may go on after its link, session or
   * access key has expired. A large upload on a slow network easily outlasts a link, and AWS lets
   * it finish. There is no such grace for a key that was revoked, or for a policy that denies the
   * request.
   */
  private static final Duration TRANSFER_GRACE = Duration.ofDays(1);

  private static final Set<S3Operation> LISTINGS =
      Set.of(
          S3Operation.LIST_OBJECTS,
          S3Operation.LIST_OBJECTS_V2,
          S3Operation.LIST_OBJECT_VERSIONS,
          S3Operation.LIST_MULTIPART_UPLOADS);

  private static final Optional<String> LOWEST_KEY = Optional.of(ObjectKey.LOWEST.value());

  private final GatewayConfig config;
  private final Identities identities;
  private final ServiceRequests services;
  private final Authentication authentication;
  private final FormUploads forms;
  private final RequestAuthorizer authorizer;
  private final Handlers handlers;
  private final BucketDocuments documents;
  private final InstantSource clock;
  private final RequestMemory memory = new RequestMemory();
  private final RateLimiter rates;
  private final RequestRecorder recorder;
  private final Responses responses;
  private final SlowOperationResponse slowOperationResponse;
  private final AnonymousRequests anonymous;
  private final SmallUploads smallUploads;
  private final AmbiguousHosts ambiguousHosts;
  private final LeadingSlashes slashes;
  private final boolean isLenient;

  RequestPipeline(
      GatewayConfig config,
      Identities identities,
      ServiceRequests services,
      RequestAuthorizer authorizer,
      Handlers handlers,
      BucketDocuments documents,
      InstantSource clock,
      RequestRecorder recorder) {
    this.config = config;
    this.identities = identities;
    this.services = services;
    this.isLenient = config.minioCompatibility().lenientRequests();
    var verifier = new SignatureVerifier(identities, config.onlyRegion(), isLenient);
    var legacy =
        config.signatureVersionTwo()
            ? Optional.of(new LegacyVerifier(identities))
            : Optional.<LegacyVerifier>empty();
    this.authentication = new Authentication(verifier, legacy, config.baseDomains());
    this.forms = new FormUploads(verifier, legacy, config.limits().maxPutBytes());
    this.authorizer = authorizer;
    this.handlers = handlers;
    this.documents = documents;
    this.clock = clock;
    this.rates = new RateLimiter(identities::rates, System::nanoTime);
    this.recorder = recorder;
    this.responses =
        new Responses(
            authorizer,
            recorder.runningReads(),
            new LongResponses(),
            new DownloadQueue(handlers.backend().stripes()::isCongested));
    this.anonymous = new AnonymousRequests(handlers, authorizer, rates, memory, responses);
    this.slashes = new LeadingSlashes(handlers.backend());
    this.smallUploads = new SmallUploads(authorizer);
    this.ambiguousHosts = new AmbiguousHosts(config.baseDomains(), authorizer);
    this.slowOperationResponse =
        new SlowOperationResponse(
            responses, recorder.failures(), config.limits().internal().slowResponseDelay());
  }

  Responses responses() {
    return responses;
  }

  AnonymousRequests anonymous() {
    return anonymous;
  }

  @Override
  @Cost.Declared(Cost.CONSTANT)
  public void serve(Exchange exchange) {
    serve(
        exchange,
        this::serveS3,
        (accessRecord, error) -> responses.sendError(exchange, accessRecord, error));
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    return responses.reject(rejection, message);
  }

  /** Handles one request. */
  interface Handler {
    void handle(Exchange exchange, AccessRecord accessRecord) throws IOException;
  }

  /** Sends an error response. */
  interface ErrorWriter {
    void write(AccessRecord accessRecord, S3Exception error);
  }

  /**
   * Serves a request of any listener: records it in log and metrics, and turns failures into error
   * responses.
   */
  void serve(Exchange exchange, Handler handler, ErrorWriter errorWriter) {
    var running = recorder.begin(exchange, isMonitoring(exchange));
    var accessRecord = running.accessRecord();
    try {
      identities.requireRootKey();
      running
          .trace()
          .call(() -> {
            handler.handle(exchange, accessRecord);
            return true;
          });
    } catch (S3Exception refused) {
      errorWriter.write(accessRecord, refused);
    } catch (ClientConnectionException failure) {
      responses.sendClientFailure(exchange, accessRecord, failure);
    } catch (IOException | RuntimeException | Error failure) {
      running.failed(failure);
      errorWriter.write(accessRecord, ErrorMapping.error(failure, accessRecord));
    } finally {
      rates.count(accessRecord.allowances, exchange.bytesIn() + exchange.bytesOut());
      running.end();
    }
  }

  /** Returns true for health checks, scrapes, and the probes and reports of another site. */
  private boolean isMonitoring(Exchange exchange) {
    var target = exchange.target();
    if (MinioApi.isMonitoring(target.path())) {
      // If the host names a bucket, this path is the key of an object.
      return services.serviceOf(exchange).isPresent();
    }
    return exchange.method().equals("POST")
        ? ComparisonFormat.QUERY.equals("?" + target.query())
        : target.query().equals("location") && target.path().equals("/" + AccessLog.HEALTH_BUCKET);
  }

  private void serveS3(Exchange exchange, AccessRecord accessRecord) throws IOException {
    var otherService = services.serviceOf(exchange);
    if (otherService.isPresent()) {
      admit(exchange, accessRecord, new Principal.Anonymous());
      var origin = Authentication.origin(exchange, Optional.empty());
      responses.send(
          exchange,
          accessRecord,
          services.handle(otherService.get(), exchange, accessRecord, origin));
      return;
    }
    var target = exchange.target();
    var query =
        QueryParameters.parse(target.query(), MAX_QUERY_PARAMETERS)
            .orElseThrow(S3Error.INVALID_URI::exception);
    var address = Address.of(target.path(), exchange.headers(), config.baseDomains());
    accessRecord.bucket = address.bucket().orElse("");
    accessRecord.key = address.key().orElse("");
    var routed = route(exchange, address, query);
    accessRecord.operation = routed.operation();

    var now = clock.instant();
    if (routed.operation().equals(Optional.of(S3Operation.PREFLIGHT))) {
      admit(exchange, accessRecord, new Principal.Anonymous());
      anonymous.sendPreflight(exchange, accessRecord, address, query, now);
      return;
    }
    long identityEpoch = identities.epoch();
    Optional<VerifiedSignature> verified;
    try {
      verified = authentication.verified(exchange, query, now);
    } catch (S3Exception notAuthentic) {
      admit(exchange, accessRecord, new Principal.Anonymous());
      accessRecord.corsHeaders = corsHeaders(exchange, address);
      // The access key may have been created at another gateway. A parallel request may be the one
      // that learns of it.
      var _ = identities.refresh();
      if (identities.epoch() == identityEpoch) {
        throw notAuthentic;
      }
      verified = authentication.verified(exchange, query, now);
    }
    admit(exchange, accessRecord, Authentication.principal(verified));
    accessRecord.corsHeaders = corsHeaders(exchange, address);
    ambiguousHosts.check(
        exchange.headers(), address, query, routed.operation(), Authentication.principal(verified));
    if (routed.error().isPresent()) {
      throw routed.error().get();
    }
    var operation = routed.operation().orElseThrow();
    if (operation == S3Operation.POST_OBJECT) {
      Authentication.refuseTwoSignatures(verified, exchange);
      serveForm(exchange, accessRecord, address, query);
      return;
    }
    if (verified.map(VerifiedSignature::legacy).orElse(false)) {
      Authentication.refuseUnsignedParameters(operation, exchange, address, query);
    }
    var headers = exchange.headers();
    if (verified.map(VerifiedSignature::presigned).orElse(false)) {
      headers = PayloadDecoder.withHoisted(headers, query, verified.orElseThrow().legacy());
      // With x-amz-copy-source in its query, the request is a copy, and not an empty upload.
      operation = Router.route(exchange.method(), address, query, headers);
      accessRecord.operation = Optional.of(operation);
    }
    authorizeAndRun(
        resolve(
            new Received(
                exchange,
                accessRecord,
                operation,
                address,
                query,
                query,
                headers,
                identityEpoch,
                now)),
        verified);
  }

  /** Returns a request as policies and handlers understand it, with the habits of MinIO applied. */
  private Received resolve(Received sent) throws IOException {
    var query = isLenient ? MinioSpelling.of(sent.query()) : sent.query();
    var headers = isLenient ? MinioSpelling.of(sent.headers()) : sent.headers();
    var address = slashes.resolve(sent.operation(), sent.address(), query, headers);
    sent.accessRecord().key = address.key().orElse("");
    return new Received(
        sent.exchange(),
        sent.accessRecord(),
        sent.operation(),
        address,
        query,
        sent.signedQuery(),
        slashes.resolve(headers),
        sent.identityEpoch(),
        sent.now());
  }

  private void authorizeAndRun(Received received, Optional<VerifiedSignature> signature)
      throws IOException {
    var exchange = received.exchange();
    var accessRecord = received.accessRecord();
    var operation = received.operation();
    var address = received.address();
    var query = received.query();
    if (SmallUploads.isSmallUpload(operation, exchange, received.headers())) {
      responses.send(
          exchange,
          accessRecord,
          smallUploads.run(
              address.bucket(),
              requestedObject(operation, address, query),
              received.identityEpoch(),
              (state, payload) -> authorize(received, signature, state, payload).run(handlers)));
      return;
    }
    if (LISTINGS.contains(operation)) {
      responses.send(
          exchange,
          accessRecord,
          ReadScope.call(() -> authorize(received, signature).run(handlers)));
      return;
    }
    if (operation.mayBeSlow()) {
      var authorized = authorize(received, signature);
      slowOperationResponse.serve(exchange, accessRecord, () -> authorized.run(handlers));
    } else {
      // No variable keeps the request during a download, because it has all extents of its object.
      responses.send(exchange, accessRecord, authorize(received, signature).run(handlers));
    }
  }

  /**
   * A request that was routed and authenticated.
   *
   * @param signedQuery the query as it was sent, with which the signature is verified again
   * @param identityEpoch epoch of the identities before it was authenticated
   */
  private record Received(
      Exchange exchange,
      AccessRecord accessRecord,
      S3Operation operation,
      Address address,
      QueryParameters query,
      QueryParameters signedQuery,
      Headers headers,
      long identityEpoch,
      Instant now) {}

  private record Authorized(Operation handler, S3Request request) {
    S3Response run(Handlers handlers) throws IOException {
      return handlers.run(handler, request);
    }
  }

  /** Decides with the newest settings whether a request may run. */
  private Authorized authorize(Received received, Optional<VerifiedSignature> signature)
      throws IOException {
    var operation = received.operation();
    var state =
        authorizer.accessState(
            operation.needsBucket() ? received.address().bucket() : Optional.empty(),
            requestedObject(operation, received.address(), received.query()));
    return authorize(received, signature, state, UnaryOperator.identity());
  }

  /**
   * Decides whether a request may run.
   *
   * @param state the settings on which that depends
   * @param payload may replace the payload
   */
  private Authorized authorize(
      Received received,
      Optional<VerifiedSignature> signature,
      Query.AccessState state,
      UnaryOperator<Payload> payload)
      throws IOException {
    var exchange = received.exchange();
    var accessRecord = received.accessRecord();
    var operation = received.operation();
    var address = received.address();
    var query = received.query();
    var headers = received.headers();
    var now = received.now();
    // The access key may have been revoked, or its permissions changed, before this request.
    var verified =
        signature.isPresent() && state.identityEpoch() > received.identityEpoch()
            ? authentication.verified(exchange, received.signedQuery(), now)
            : signature;
    var sender = Authentication.principal(verified);
    var sent = Authentication.origin(exchange, verified);
    accessRecord.accessKeyId = Authentication.accessKeyId(sender);
    accessRecord.signature = sent.signature();
    var bucket = state.bucket();
    accessRecord.existingBucket = bucket;
    accessRecord.allowances.addAll(rates.admit(sender));
    var decision = decide(received, sender, sent, bucket, now);
    var principal = decision.principal();
    // Only after the access was allowed, so that strangers cannot use up the rate of a bucket.
    if (bucket.isPresent()
        && (bucket.get().owner().equals(principal.account())
            || !isAuthorizedByHandler(operation, principal, bucket))) {
      accessRecord.allowances.addAll(rates.admit(bucket.get()));
    }
    var handler =
        address.moment().isPresent() && bucket.isPresent()
            ? handlers.ofPast(
                operation,
                bucket.get(),
                address.key().or(() -> query.first("prefix")).orElse(""),
                address.moment().get(),
                now)
            : handlers.of(operation, bucket, headers);
    UnsupportedHeaders.refuse(operation, headers);
    bucket.ifPresent(each -> MigrationHeader.check(operation, each, headers));
    var mfa = mfaCode(received);
    if (mfa.isPresent()) {
      // A code works once, so a request that is refused for another reason must not use it up.
      identities.confirm(principal, mfa.get(), now);
    }
    boolean isPresigned = verified.map(VerifiedSignature::presigned).orElse(false);
    var running =
        new RunningAuthorization(
            decision, clock, later -> decideAgain(received, isPresigned, bucket, later));
    var request =
        new S3Request(
            operation,
            accessRecord.requestId,
            principal,
            address.bucket(),
            bucket,
            address.key().map(ObjectKey::new),
            query,
            headers,
            running.guard(payload.apply(PayloadDecoder.of(exchange, verified, headers, isLenient))),
            memory.of(exchange),
            decision.origin(),
            now,
            state.object(),
            Optional.of(running));
    return new Authorized(handler, request);
  }

  /** Applies the policies to an authenticated request, and throws if they refuse it. */
  private Decision decide(
      Received received, Principal sender, RequestOrigin sent, Optional<Bucket> bucket, Instant now)
      throws IOException {
    var operation = received.operation();
    var address = received.address();
    var query = received.query();
    var headers = received.headers();
    var principal = authorizer.actingPrincipal(sender, bucket, headers, sent, now);
    if (operation.needsBucket() && bucket.isEmpty()) {
      throw ambiguousHosts.noSuchBucket(headers, address.bucket().orElse(""));
    }
    // The code itself is checked once, before the handler runs.
    var origin = mfaCode(received).isPresent() ? sent.withMfa() : sent;
    var source =
        new ConditionSource(
            received.accessRecord().requestId,
            operation,
            principal,
            bucket,
            query.first("versionId"),
            query,
            headers,
            origin,
            now);
    if (!isAuthorizedByHandler(operation, principal, bucket)) {
      authorizer.authorize(
          source,
          query.has("versionId") ? operation.versionAction() : operation.action(),
          address.bucket(),
          address.key());
    }
    if (address.moment().isPresent()) {
      authorizer.authorize(source, operation.pastAction(), address.bucket(), address.key());
    }
    checkExpectedOwner(bucket, headers);
    return new Decision(principal, bucket, origin, now);
  }

  /** Without policies, access is decided before the body is read. */
  private boolean isAuthorizedByHandler(
      S3Operation operation, Principal principal, Optional<Bucket> bucket) {
    return operation.isAuthorizedByHandler()
        && (bucket.map(this::hasPolicies).orElse(false)
            || (hasPolicies(principal)
                && bucket.map(each -> each.owner().equals(principal.account())).orElse(true)));
  }

  private static Optional<String> mfaCode(Received received) {
    return received
        .headers()
        .first(UnsupportedHeaders.MFA)
        .filter(_ -> UnsupportedHeaders.WITH_MFA.contains(received.operation()));
  }

  /** Authenticates and authorizes a request that is still running. */
  private Decision decideAgain(
      Received received, boolean isPresigned, Optional<Bucket> bucket, Instant now)
      throws IOException {
    // A watch may last for days, so each of its checks gets the budget of a new request.
    RequestBudget.current().allowMatching(Long.MAX_VALUE);
    var current = currentState(bucket);
    var validAt = validityTime(received.operation(), received.headers(), received.now(), now);
    // A signature in the header does not expire; it only had to be recent when it arrived.
    var verified =
        authentication
            .with(identities.keysValidAt(validAt))
            .verified(
                received.exchange(),
                received.signedQuery(),
                isPresigned ? validAt : received.now());
    var sent =
        Authentication.origin(received.exchange(), verified)
            .withSignatureYounger(Duration.between(validAt, now));
    var decision = decide(received, Authentication.principal(verified), sent, current, now);
    // A handler checks a new setting against those that the bucket had when the request arrived,
    // such as MFA delete and the public access block. A client must not get past newer ones.
    if (received.operation().sendsSetting()
        && !current.map(Bucket::epoch).equals(bucket.map(Bucket::epoch))) {
      throw S3Error.OPERATION_ABORTED.because(
          "The settings of the bucket have changed while this request was being sent. Please try"
              + " again.");
    }
    return decision;
  }

  /** Brings the identities up to date, and returns the bucket as it is now. */
  private Optional<Bucket> currentState(Optional<Bucket> bucket) throws IOException {
    var name = bucket.map(old -> old.name().value());
    var current = authorizer.accessState(name, Optional.empty()).bucket();
    // The policy of a new bucket with the same name says nothing about the old one.
    if (!current.map(Bucket::id).equals(bucket.map(Bucket::id))) {
      throw RequestAuthorizer.noSuchBucket(name.orElseThrow());
    }
    return current;
  }

  /**
   * Returns the time at which the link, session or access key of a running request must be valid.
   */
  private static Instant validityTime(
      S3Operation operation, Headers headers, Instant arrival, Instant now) {
    return operation.transfersOneObject() && !headers.has(ObjectMetadata.EXTRACT)
        ? Collections.max(List.of(arrival, now.minus(TRANSFER_GRACE)))
        : now;
  }

  /**
   * Returns the object that a request concerns, with the part that a plain GET or HEAD reads. For a
   * listing, it is where its prefix begins.
   */
  private static Optional<Query.RequestedObject> requestedObject(
      S3Operation operation, Address address, QueryParameters query) {
    boolean isPlain =
        !query.has("versionId") && !query.has("partNumber") && address.moment().isEmpty();
    var part =
        switch (operation) {
          case GET_OBJECT -> isPlain ? ObjectPart.CONTENT : ObjectPart.NOTHING;
          case HEAD_OBJECT -> isPlain ? ObjectPart.METADATA : ObjectPart.NOTHING;
          default -> ObjectPart.NOTHING;
        };
    var key =
        LISTINGS.contains(operation)
            ? query.first("prefix").filter(prefix -> !prefix.isEmpty()).or(() -> LOWEST_KEY)
            : address.key();
    return key.filter(each -> !Address.isTooLong(each))
        .map(each -> new Query.RequestedObject(new ObjectKey(each), part));
  }

  private static void checkExpectedOwner(Optional<Bucket> bucket, Headers headers) {
    var expected = headers.first("x-amz-expected-bucket-owner");
    if (expected.isPresent()
        && bucket.isPresent()
        && !bucket.get().owner().isNamed(expected.get())) {
      throw S3Error.ACCESS_DENIED.exception();
    }
  }

  private Headers corsHeaders(Exchange exchange, Address address) throws IOException {
    if (!exchange.headers().has(CorsHeaders.ORIGIN) || exchange.method().equals("OPTIONS")) {
      return Headers.EMPTY;
    }
    var bucket = authorizer.lookUpBucket(address);
    var own =
        bucket.isPresent()
            ? documents.find(bucket.get(), CorsDocument.KIND)
            : Optional.<CorsDocument>empty();
    var origin = exchange.headers().first(CorsHeaders.ORIGIN).orElseThrow();
    return CorsHeaders.of(
        own.or(() -> CorsDocument.byDefault(config.minioCompatibility().corsOrigins(), origin)),
        exchange.method(),
        exchange.headers());
  }

  private void serveForm(
      Exchange exchange, AccessRecord accessRecord, Address address, QueryParameters query)
      throws IOException {
    var name = address.bucket().orElseThrow();
    accessRecord.existingBucket = Optional.of(authorizer.findBucket(name));
    var fields = FormUploads.read(exchange);
    // The client decides how long the fields take, so everything is decided after them.
    var bucket = authorizer.findBucket(name);
    accessRecord.existingBucket = Optional.of(bucket);
    var now = clock.instant();
    var sent = forms.open(fields, exchange, name, now);
    var form = sent.withKey(slashes.resolve(bucket, sent.key()));
    accessRecord.key = form.key();
    identify(exchange, accessRecord, form.principal());
    accessRecord.accessKeyId = Authentication.accessKeyId(form.principal());
    accessRecord.signature = form.signature();
    accessRecord.allowances.addAll(rates.admit(form.principal()));
    if (Address.isTooLong(form.key())) {
      throw Address.keyTooLong();
    }
    var origin =
        new RequestOrigin(
                exchange.clientAddress(),
                exchange.isEncrypted(),
                form.signature(),
                RequestOrigin.UNSIGNED_PAYLOAD)
            .withTlsVersion(exchange.tlsVersion());
    var decision = new Decision(form.principal(), Optional.of(bucket), origin, now);
    authorizeForm(decision, form, accessRecord.requestId, query);
    checkExpectedOwner(Optional.of(bucket), form.headers());
    accessRecord.allowances.addAll(rates.admit(bucket));
    UnsupportedHeaders.refuse(S3Operation.PUT_OBJECT, form.headers());
    MigrationHeader.check(S3Operation.POST_OBJECT, bucket, form.headers());
    var running =
        new RunningAuthorization(
            decision,
            clock,
            later -> {
              var current = currentState(Optional.of(bucket));
              var validAt = validityTime(S3Operation.POST_OBJECT, Headers.EMPTY, now, later);
              var sender =
                  forms.with(identities.keysValidAt(validAt)).verifyAgain(fields, name, validAt);
              var renewed =
                  new Decision(
                      sender,
                      current,
                      origin.withSignatureYounger(Duration.between(validAt, later)),
                      later);
              authorizeForm(renewed, form, accessRecord.requestId, query);
              return renewed;
            });
    var request =
        new S3Request(
            S3Operation.POST_OBJECT,
            accessRecord.requestId,
            form.principal(),
            address.bucket(),
            Optional.of(bucket),
            Optional.of(new ObjectKey(form.key())),
            query,
            form.headers(),
            running.guard(form.payload()),
            memory.of(exchange),
            origin,
            now,
            Optional.empty(),
            Optional.of(running));
    responses.send(
        exchange,
        accessRecord,
        handlers.run(
            handlers.of(S3Operation.POST_OBJECT, Optional.of(bucket), Headers.EMPTY), request));
  }

  private void authorizeForm(
      Decision state, FormUploads.Upload form, String requestId, QueryParameters query)
      throws IOException {
    authorizer.authorize(
        new ConditionSource(
            requestId,
            S3Operation.POST_OBJECT,
            state.principal(),
            state.bucket(),
            Optional.empty(),
            query,
            form.headers(),
            state.origin(),
            state.time()),
        S3Operation.POST_OBJECT.action(),
        state.bucket().map(bucket -> bucket.name().value()),
        Optional.of(form.key()));
  }

  private static boolean hasPolicies(Principal principal) {
    return principal instanceof Principal.Authenticated authenticated
        && (authenticated.holder().permissions().isPresent()
            || !authenticated.holder().controls().ofUsers().isEmpty());
  }

  private boolean hasPolicies(Bucket bucket) {
    return bucket.documents().contains(Policy.KIND.name())
        || !identities.accounts().controls(bucket.owner().value()).ofResources().isEmpty();
  }

  /**
   * The operation of a request, or the routing error. The error is returned only to authenticated
   * clients.
   */
  private record Routed(Optional<S3Operation> operation, Optional<S3Exception> error) {}

  private static Routed route(Exchange exchange, Address address, QueryParameters query) {
    try {
      var operation = Router.route(exchange.method(), address, query, exchange.headers());
      if (address.key().map(Address::isTooLong).orElse(false)) {
        return new Routed(Optional.of(operation), Optional.of(Address.keyTooLong()));
      }
      if (address.moment().isPresent() && !operation.canReadPast()) {
        return new Routed(
            Optional.of(operation),
            Optional.of(
                S3Error.METHOD_NOT_ALLOWED.because(
                    "The past of a bucket can only be read: its objects, their tags, and lists.")));
      }
      return new Routed(Optional.of(operation), Optional.empty());
    } catch (S3Exception refused) {
      return new Routed(Optional.empty(), Optional.of(refused));
    }
  }

  /** Reserves the memory that every request needs. */
  void admit(Exchange exchange, AccessRecord accessRecord, Principal principal) {
    identify(exchange, accessRecord, principal);
    if (!exchange.admit()) {
      throw S3Error.SLOW_DOWN.exception();
    }
  }

  private static void identify(Exchange exchange, AccessRecord accessRecord, Principal principal) {
    accessRecord.principal = principal;
    switch (principal) {
      case Principal.Anonymous _, Principal.Service _ -> exchange.chargeToAddress();
      case Principal.Authenticated _ ->
          exchange.chargeToUser(principal.client().account(), principal.client().user());
    }
  }
}
