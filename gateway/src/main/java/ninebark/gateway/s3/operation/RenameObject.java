package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Predicate;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.LockedData;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.AccountId;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.LockSettings;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.FairShares;

/**
 * PUT /bucket/key?renameObject. S3 supports it for directory buckets, Ninebark for all buckets. The
 * index renames atomically.
 */
final class RenameObject implements Operation {
  private static final String SOURCE = "x-amz-rename-source";
  private static final String TOKEN = "x-amz-client-token";

  private final Backend backend;
  private final ClientTokens tokens = new ClientTokens();

  RenameObject(Backend backend) {
    this.backend = backend;
  }

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var bucket = request.bucket();
    var value = request.headers().first(SOURCE);
    if (value.isEmpty()) {
      throw S3Error.invalidArgument("The x-amz-rename-source header is missing", SOURCE, "");
    }
    var source = CopySource.parse(SOURCE, value.get());
    if (!source.bucket().equals(bucket.name().value())) {
      throw S3Error.invalidArgument("The source must be in the same bucket", SOURCE, value.get());
    }
    if (source.isVersioned()) {
      throw S3Error.invalidArgument("The source must not name a version", SOURCE, value.get());
    }
    var command =
        new Command.RenameObject(
            bucket.id(),
            request.key(),
            source.key(),
            precondition(request, "if-"),
            precondition(request, SOURCE + "-if-"));
    var _ = source.authorized(request, backend, S3Operation.RENAME_OBJECT);
    // A rename must not avoid what policies say about reading, deleting and writing objects.
    var _ = source.authorized(request, backend, S3Operation.GET_OBJECT);
    var _ = source.authorized(asDeletion(request), backend, S3Operation.DELETE_OBJECT);
    backend.authorizer().authorizeCondition(request, command.precondition());
    var token = request.headers().first(TOKEN).map(text -> ClientTokens.token(request, text));
    if (token.isPresent() && tokens.isRepeat(token.get(), command)) {
      return S3Response.ok();
    }
    authorizeWrite(request, source);
    var locked = new LockedData(backend);
    // The new name shares the data of the old name, and gets the bucket's default retention.
    boolean addsLock = LockedData.isLocked(bucket, ObjectLock.NONE);
    if (addsLock) {
      locked.recall(bucket.id(), source.key(), VersionSelector.CURRENT);
    }
    return switch (backend.submit(command)) {
      case Reply.RenameObject.Renamed() -> {
        if (addsLock) {
          locked.recall(bucket.id(), request.key(), VersionSelector.CURRENT);
        }
        token.ifPresent(each -> tokens.remember(each, command));
        new KeyLog(backend, request, "BATCH.DELETE.OBJECT", 204)
            .add(source.key().value(), Optional.empty(), Optional.empty());
        yield S3Response.ok();
      }
      case Reply.RenameObject.NoSuchSource() ->
          throw S3Error.NO_SUCH_KEY.with("Key", source.key().value());
      case Reply.RenameObject.NoSuchKey() -> throw request.noSuchKey();
      case Reply.RenameObject.PreconditionFailed(var condition, var isSource) ->
          throw S3Error.preconditionFailed(isSource ? SOURCE + "-" + condition : condition);
      case Reply.RenameObject.Locked() -> throw LockHeaders.locked();
      case Reply.RenameObject.NoSuchBucket() -> throw request.noSuchBucket();
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
    };
  }

  /** Returns the request as a deletion of the source, which the target's ETag does not guard. */
  private static S3Request asDeletion(S3Request request) {
    var headers = headersWithout(request, "if-match"::equals);
    request.headers().first(SOURCE + "-if-match").ifPresent(etag -> headers.add("if-match", etag));
    return request.withHeaders(headers.build());
  }

  /**
   * Authorizes the target as an upload with the attributes of the source. Those in the request have
   * no effect, so they must not satisfy a policy.
   */
  private void authorizeWrite(S3Request request, CopySource source) throws IOException {
    var found = source.head(request, backend);
    var info = found.info();
    var attributes =
        ConditionKey.attributesOfUpload(request.headers()).stream().map(Header::name).toList();
    var headers = headersWithout(request, attributes::contains);
    ObjectEncryption.addStoredTo(headers, info.headers());
    if (!info.storageClass().equals(StorageClasses.STANDARD)) {
      headers.add("x-amz-storage-class", info.storageClass());
    }
    info.headers().stream()
        .filter(header -> header.name().equals(ObjectMetadata.REDIRECT))
        .forEach(header -> headers.add(header.name(), header.value()));
    var lock = beyondDefault(info.lock(), request);
    LockHeaders.addTo(headers, lock);
    var grants = new AccessControlList(info.owner(), info.grants()).headers();
    var upload = ObjectTags.withTags(request.withHeaders(headers.build().and(grants)), info.tags());
    var access =
        Access.as(S3Operation.PUT_OBJECT, Optional.empty(), source.bucket(), request.key());
    var _ = backend.authorizer().authorize(upload, access);
    if (!info.tags().isEmpty()) {
      source.authorize(request, backend, S3Operation.GET_OBJECT_TAGGING, found);
      var tagging = access.withAction(S3Operation.PUT_OBJECT_TAGGING.action());
      var _ = backend.authorizer().authorize(upload, tagging);
    }
    if (info.annotationCount() > 0) {
      source.authorize(request, backend, S3Operation.GET_OBJECT_ANNOTATION, found);
      var annotating = access.withAction(S3Operation.PUT_OBJECT_ANNOTATION.action());
      var _ = backend.authorizer().authorize(upload, annotating);
    }
    if (!info.grants().isEmpty() && backend.documents().ownership(found.bucket()).allowsAcls()) {
      var granting = access.withAction(S3Operation.PUT_OBJECT_ACL.action());
      var _ = backend.authorizer().authorize(upload, granting);
    }
    if (lock.retention().isPresent()) {
      var retaining = access.withAction(S3Operation.PUT_OBJECT_RETENTION.action());
      var _ = backend.authorizer().authorize(upload, retaining);
    }
    if (lock.legalHold()) {
      var holding = access.withAction(S3Operation.PUT_OBJECT_LEGAL_HOLD.action());
      var _ = backend.authorizer().authorize(upload, holding);
    }
  }

  /** Returns a lock without a retention that has ended, or that any upload would get anyway. */
  private static ObjectLock beyondDefault(ObjectLock lock, S3Request request) {
    var byDefault = request.bucket().lock().flatMap(LockSettings::defaultRetention);
    return new ObjectLock(
        lock.retention()
            .filter(retention -> {
              int days =
                  byDefault
                      .filter(each -> each.mode() == retention.mode())
                      .map(each -> each.period().days())
                      .orElse(0);
              return retention.until().isAfter(request.now().plus(Duration.ofDays(days)));
            }),
        lock.legalHold());
  }

  private static Headers.Builder headersWithout(S3Request request, Predicate<String> isLeftOut) {
    var all = request.headers();
    var kept = Headers.builder();
    for (int i = 0; i < all.count(); i++) {
      if (!isLeftOut.test(all.name(i))) {
        kept.add(all.name(i), all.value(i));
      }
    }
    return kept;
  }

  /**
   * Returns the preconditions on the source or on the target. A date condition is ignored if the
   * ETag condition of the same kind is present (RFC 9110 13.2.2).
   */
  private static Precondition precondition(S3Request request, String prefix) {
    boolean isSource = !prefix.equals("if-");
    var preconditions = new ArrayList<Precondition>();
    var match = request.headers().first(prefix + "match");
    if (match.isPresent()) {
      preconditions.add(
          match.get().strip().equals("*")
              ? new Precondition.Present()
              : new Precondition.Matches(Conditions.etag(match.get().strip(), prefix + "match")));
    } else {
      time(request, prefix + "unmodified-since")
          .ifPresent(when -> preconditions.add(new Precondition.UnmodifiedSince(when)));
    }
    var noneMatch = request.headers().first(prefix + "none-match");
    if (noneMatch.isPresent()) {
      var text = noneMatch.get().strip();
      if (text.equals("*")) {
        preconditions.add(new Precondition.Absent());
      } else if (isSource) {
        preconditions.add(
            new Precondition.Differs(
                Conditions.etag(Conditions.withoutWeakMark(text), prefix + "none-match")));
      } else {
        throw S3Error.headerNotImplemented("If-None-Match");
      }
    } else {
      time(request, prefix + "modified-since")
          .ifPresent(when -> preconditions.add(new Precondition.ModifiedSince(when)));
    }
    return switch (preconditions.size()) {
      case 0 -> Precondition.NONE;
      case 1 -> preconditions.getFirst();
      default -> new Precondition.AllOf(List.copyOf(preconditions));
    };
  }

  private static Optional<Instant> time(S3Request request, String header) {
    return request
        .headers()
        .first(header)
        .map(text ->
            HttpDates.parse(text)
                .orElseThrow(() -> S3Error.invalidArgument("The date is not valid", header, text)));
  }

  /**
   * The client tokens of recent renames, which make retries idempotent. They are kept in this
   * process only: a retry at another gateway or after a restart is a new rename. Threads: safe.
   */
  private static final class ClientTokens {
    private static final int MAX_REMEMBERED_PER_ACCOUNT = 10_000;
    private static final int MAX_CHARS = 64;

    record Token(AccountId account, String text) {}

    private final FairShares room = new FairShares(MAX_REMEMBERED_PER_ACCOUNT);

    /** The tokens of each account, the oldest first. */
    private final Map<AccountId, SequencedMap<String, Command.RenameObject>> remembered =
        new HashMap<>();

    static Token token(S3Request request, String text) {
      if (text.isEmpty()
          || text.length() > MAX_CHARS
          || !text.chars().allMatch(c -> c >= '!' && c <= '~')) {
        throw S3Error.invalidArgument(
            "The client token must have 1 to 64 visible ASCII characters",
            "x-amz-client-token",
            text);
      }
      return new Token(request.principal().account(), text);
    }

    /**
     * Returns true if this token was used for the same rename.
     *
     * @throws ninebark.gateway.http.error.S3Exception if it was used for another rename
     */
    synchronized boolean isRepeat(Token token, Command.RenameObject command) {
      var previous = Optional.ofNullable(of(token.account()).get(token.text()));
      if (previous.isPresent() && !previous.get().equals(command)) {
        throw S3Error.IDEMPOTENCY_PARAMETER_MISMATCH.exception();
      }
      return previous.isPresent();
    }

    private SequencedMap<String, Command.RenameObject> of(AccountId account) {
      return remembered.computeIfAbsent(account, _ -> new LinkedHashMap<>());
    }

    /** Remembers a token; if there is no room, in place of the oldest one of the same account. */
    synchronized void remember(Token token, Command.RenameObject command) {
      var own = of(token.account());
      if (own.put(token.text(), command) == null && !room.tryTake(token.account().value(), 1)) {
        own.pollFirstEntry();
      }
    }
  }
}
