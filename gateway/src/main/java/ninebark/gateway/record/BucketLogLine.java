package ninebark.gateway.record;

import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.Target;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.protocol.request.RequestOrigin.Signature;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Bucket;
import ninebark.metadata.VersionId;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.ExecutedAction;
import ninebark.storagenode.text.Texts;
import ninebark.storagenode.wire.AddressText;

/**
 * One line of the server access log of a bucket. Numbers below zero are unknown.
 *
 * @param received when the request arrived
 * @param operation S3's name for logs, such as {@code REST.GET.OBJECT}
 * @param request method and target; empty for one key of a request for several
 * @param sentBytes length of the response body as far as it was sent
 * @param objectBytes length of the whole object
 * @param totalMillis time until the end of the response
 * @param firstByteMillis time from the end of the request to the beginning of its response
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/LogFormat.html">Log
 *     format</a>
 */
public record BucketLogLine(
    Bucket bucket,
    Instant received,
    Sender sender,
    String requestId,
    String operation,
    String key,
    String request,
    int status,
    String errorCode,
    long sentBytes,
    long objectBytes,
    long totalMillis,
    long firstByteMillis,
    String version) {
  /** The client that sent the request, with its connection and headers. */
  public record Sender(
      Optional<InetAddress> address,
      Principal principal,
      Optional<Signature> signature,
      Optional<String> tlsVersion,
      Headers headers) {}

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("'['dd/MMM/yyyy:HH:mm:ss Z']'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** S3's name for the requester of lifecycle actions. */
  private static final String LIFECYCLE = "AmazonS3";

  /** S3's abbreviations of storage classes. GLACIER has none. */
  private static final Map<String, String> TRANSITIONS =
      Map.of(
          "STANDARD_IA",
          "_SIA",
          "ONEZONE_IA",
          "_ZIA",
          "INTELLIGENT_TIERING",
          "_INT",
          "GLACIER_IR",
          "_GIR",
          "DEEP_ARCHIVE",
          "_GDA");

  /** Query parameters that give access to each reader of a log. */
  private static final Set<String> SECRETS =
      Set.of(
          "signature",
          "x-amz-security-token",
          "x-amz-server-side-encryption-customer-key",
          "x-amz-copy-source-server-side-encryption-customer-key",
          "x-amz-signature");

  /**
   * Returns the line of a request that has ended.
   *
   * @param nanos time until the end of the response
   */
  static BucketLogLine of(
      Bucket bucket, AccessRecord ended, Exchange exchange, Instant received, long nanos) {
    return new BucketLogLine(
        bucket,
        received,
        new Sender(
            exchange.clientAddress(),
            ended.principal,
            ended.signature,
            exchange.tlsVersion(),
            exchange.headers()),
        ended.requestId,
        ended
            .operation
            .map(BucketLogLine::nameOf)
            .map(name -> ended.isOfWebsite ? name.replace("REST.", "WEBSITE.") : name)
            .orElse(""),
        ended.key,
        requestLine(exchange.method(), exchange.target()),
        ended.status,
        ended.errorCode,
        exchange.bytesOut(),
        objectBytes(ended, exchange),
        TimeUnit.NANOSECONDS.toMillis(nanos),
        TimeUnit.NANOSECONDS.toMillis(exchange.firstByteNanos()),
        ended.responseHeaders.first("x-amz-version-id").orElse(""));
  }

  /** Returns the line of an action of a lifecycle rule; empty if S3 has none for it. */
  static Optional<BucketLogLine> of(ExecutedAction done) {
    var bucket = done.bucket();
    var store = new Principal.Service(LIFECYCLE, bucket.name().value(), bucket.owner());
    var version = done.marker().or(done::version).filter(id -> !id.equals(VersionId.NULL));
    return nameOf(done)
        .map(name ->
            new BucketLogLine(
                bucket,
                done.time(),
                new Sender(
                    Optional.empty(), store, Optional.empty(), Optional.empty(), Headers.EMPTY),
                RequestIds.next(),
                name,
                done.key().value(),
                "",
                -1,
                "",
                -1,
                done.version().isPresent() ? done.bytes() : -1,
                -1,
                -1,
                version.map(VersionId::text).orElse("")));
  }

  private static Optional<String> nameOf(ExecutedAction done) {
    return switch (done.action()) {
      case Action.ExpireCurrent _, Action.RemoveNoncurrent _, Action.RemoveDeleteMarker _ ->
          Optional.of(done.marker().isPresent() ? "S3.CREATE.DELETEMARKER" : "S3.EXPIRE.OBJECT");
      case Action.Transition(var storageClass, _) ->
          Optional.of("S3.TRANSITION" + TRANSITIONS.getOrDefault(storageClass, "") + ".OBJECT");
      case Action.AbortUpload _ -> Optional.of("S3.DELETE.UPLOAD");
      case Action.ChangeTier _ -> Optional.empty();
    };
  }

  private static long objectBytes(AccessRecord ended, Exchange exchange) {
    if (ended.operation.isEmpty() || ended.status / 100 != 2) {
      return -1;
    }
    return switch (ended.operation.get()) {
      case GET_OBJECT -> {
        var range = ended.responseHeaders.first("content-range");
        yield range
            .map(text -> Long.parseLong(text.substring(text.indexOf('/') + 1)))
            .orElse(ended.responseLength);
      }
      case HEAD_OBJECT ->
          ended.responseHeaders.first("content-length").map(Long::parseLong).orElse(-1L);
      case PUT_OBJECT, UPLOAD_PART ->
          exchange
              .headers()
              .first("x-amz-decoded-content-length")
              // Only the decoder of chunks checks this header, and other uploads may send it too.
              .filter(text -> Texts.isDigits(text, 18))
              .map(Long::parseLong)
              .orElse(exchange.bodyLength().orElse(-1));
      default -> -1;
    };
  }

  /** Returns S3's name of an operation in logs. */
  static String nameOf(S3Operation operation) {
    var verb = operation.method().name();
    return "REST."
        + switch (operation) {
          case GET_OBJECT, HEAD_OBJECT, PUT_OBJECT, DELETE_OBJECT, POST_OBJECT -> verb + ".OBJECT";
          case COPY_OBJECT -> "COPY.OBJECT";
          case UPLOAD_PART -> "PUT.PART";
          case UPLOAD_PART_COPY -> "COPY.PART";
          case CREATE_MULTIPART_UPLOAD, LIST_MULTIPART_UPLOADS -> verb + ".UPLOADS";
          case COMPLETE_MULTIPART_UPLOAD, ABORT_MULTIPART_UPLOAD, LIST_PARTS -> verb + ".UPLOAD";
          case DELETE_OBJECTS -> "POST.MULTI_OBJECT_DELETE";
          case CREATE_BUCKET, DELETE_BUCKET, HEAD_BUCKET, LIST_OBJECTS, LIST_OBJECTS_V2 ->
              verb + ".BUCKET";
          case LIST_OBJECT_VERSIONS -> "GET.BUCKETVERSIONS";
          case GET_BUCKET_POLICY, PUT_BUCKET_POLICY, DELETE_BUCKET_POLICY -> verb + ".BUCKETPOLICY";
          case GET_BUCKET_LOGGING, PUT_BUCKET_LOGGING -> verb + ".LOGGING_STATUS";
          // GetObjectTagging is GET.OBJECT_TAGGING, and GetBucketTagging is GET.TAGGING.
          default ->
              verb
                  + "."
                  + Texts.withoutPrefix(
                      "BUCKET_", operation.name().substring(operation.name().indexOf('_') + 1));
        };
  }

  /** Returns the line, without the end of line. */
  public String text() {
    var line = new StringBuilder(512);
    word(line, bucket.owner().value());
    word(line, bucket.name().value());
    line.append(TIME.format(received)).append(' ');
    word(line, sender.address().map(AddressText::of).orElse(""));
    word(line, requester());
    word(line, requestId);
    word(line, operation);
    word(line, PercentCoding.encodePath(key));
    quoted(line, request);
    number(line, status == 0 ? -1 : status);
    word(line, errorCode);
    number(line, sentBytes == 0 ? -1 : sentBytes);
    number(line, objectBytes);
    number(line, totalMillis);
    number(line, firstByteMillis);
    quoted(line, sender.headers().first("referer").orElse(""));
    quoted(line, sender.headers().first("user-agent").orElse(""));
    word(line, version);
    word(line, RequestIds.extended(requestId));
    word(line, sender.signature().map(each -> each.isLegacy() ? "SigV2" : "SigV4").orElse(""));
    // The cipher suite.
    line.append("- ");
    word(line, sender.signature().map(BucketLogLine::placeOf).orElse(""));
    word(line, sender.headers().first("host").orElse(""));
    word(line, sender.tlsVersion().map(version -> "TLSv" + version).orElse(""));
    // The access point, and whether an ACL was needed.
    return line.append("- -").toString();
  }

  private String requester() {
    return switch (sender.principal()) {
      case Principal.Anonymous() -> "";
      case Principal.Authenticated authenticated ->
          authenticated.caller().isRootUser()
              ? authenticated.account().value()
              : authenticated.caller().arn();
      case Principal.Service service -> service.name();
    };
  }

  private static String placeOf(Signature signature) {
    return switch (signature.place()) {
      case HEADER -> "AuthHeader";
      case QUERY -> "QueryString";
      case FORM -> "-";
    };
  }

  /** Returns a request line without the secrets in its query. */
  static String requestLine(String method, Target target) {
    var query =
        Arrays.stream(target.query().split("&", -1))
            .map(BucketLogLine::withoutSecret)
            .collect(Collectors.joining("&"));
    return method + " " + target.path() + (query.isEmpty() ? "" : "?" + query) + " HTTP/1.1";
  }

  private static String withoutSecret(String parameter) {
    int equals = parameter.indexOf('=');
    var name = PercentCoding.decodeQuery(parameter.substring(0, Math.max(equals, 0))).orElse("");
    return SECRETS.contains(Texts.lowerCase(name))
        ? parameter.substring(0, equals) + "=hidden"
        : parameter;
  }

  private static void number(StringBuilder line, long value) {
    if (value < 0) {
      line.append('-');
    } else {
      line.append(value);
    }
    line.append(' ');
  }

  private static void word(StringBuilder line, String text) {
    if (text.isEmpty()) {
      line.append('-');
    }
    escape(line, text, ' ');
    line.append(' ');
  }

  private static void quoted(StringBuilder line, String text) {
    line.append('"');
    if (text.isEmpty()) {
      line.append('-');
    }
    escape(line, text, '"');
    line.append("\" ");
  }

  /** Appends text from clients, in which no character may end the field or the line. */
  private static void escape(StringBuilder line, String text, char end) {
    for (byte each : text.getBytes(StandardCharsets.ISO_8859_1)) {
      if (each < ' ' || each == 0x7F || each == end) {
        line.append(String.format("%%%02X", each));
      } else {
        line.append((char) each);
      }
    }
  }
}
