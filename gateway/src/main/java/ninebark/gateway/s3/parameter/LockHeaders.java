package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.request.MigrationHeader;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Retention;
import ninebark.storagenode.text.Texts;

/**
 * The Object Lock headers of requests and responses.
 *
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lock.html">Locking
 *     objects with Object Lock</a>
 */
public final class LockHeaders {
  private static final String MODE = "x-amz-object-lock-mode";
  private static final String UNTIL = "x-amz-object-lock-retain-until-date";
  private static final String HOLD = "x-amz-object-lock-legal-hold";
  private static final String BYPASS = "x-amz-bypass-governance-retention";

  static final String BYPASS_ACTION = "s3:BypassGovernanceRetention";

  private LockHeaders() {}

  /** Returns the lock that a request sets on a new version, after authorizing it. */
  public static ObjectLock of(S3Request request, Backend backend) throws IOException {
    var headers = request.headers();
    var mode = headers.first(MODE);
    var until = headers.first(UNTIL);
    // MinIO's library for JavaScript sends the status in lower case.
    var legalHold = headers.first(HOLD).map(status -> Texts.upperCase(status));
    if (mode.isEmpty() && until.isEmpty() && legalHold.isEmpty()) {
      return ObjectLock.NONE;
    }
    if (mode.isPresent() != until.isPresent()) {
      throw S3Error.invalidArgument(
          "x-amz-object-lock-retain-until-date and x-amz-object-lock-mode must both be supplied",
          mode.isPresent() ? MODE : UNTIL,
          mode.or(() -> until).orElse(""));
    }
    var retention =
        mode.isPresent()
            ? Optional.of(
                new Retention(mode(mode.get()), retainUntilDate(until.get(), UNTIL, request)))
            : Optional.<Retention>empty();
    var lock = new ObjectLock(retention, legalHold.map(LockHeaders::isOn).orElse(false));
    if (request.bucket().lock().isEmpty()) {
      throw disabled();
    }
    if (retention.isPresent()) {
      backend.authorizer().authorize(request, S3Operation.PUT_OBJECT_RETENTION.action());
    }
    if (legalHold.isPresent()) {
      backend.authorizer().authorize(request, S3Operation.PUT_OBJECT_LEGAL_HOLD.action());
    }
    return lock;
  }

  public static ObjectLock ofVersion(S3Request request, Backend backend) throws IOException {
    if (request.bucket().lock().isEmpty()) {
      throw disabled();
    }
    return RequestedVersion.of(request).info(backend).lock();
  }

  /** Returns the error for a lock in a bucket without Object Lock. */
  public static S3Exception disabled() {
    return S3Error.INVALID_REQUEST.because("Bucket is missing Object Lock Configuration");
  }

  /** Returns the error for changing or deleting a locked version. */
  public static S3Exception locked() {
    return S3Error.ACCESS_DENIED.because("Access Denied because object protected by object lock.");
  }

  /** Returns the request with a retention in its headers, where policies test it. */
  public static S3Request withRetention(S3Request request, String mode, String until) {
    var headers = Headers.builder().add(MODE, mode).add(UNTIL, until).build();
    return request.withHeaders(headers.and(request.headers()));
  }

  /** Returns the request with a legal hold in its headers, where policies test it. */
  public static S3Request withLegalHold(S3Request request, String status) {
    var headers = Headers.builder().add(HOLD, status).build();
    return request.withHeaders(headers.and(request.headers()));
  }

  /** Returns true if the request bypasses governance retention, after authorizing that. */
  public static boolean bypassesGovernance(S3Request request, Backend backend) throws IOException {
    boolean bypass = requestsBypass(request);
    if (bypass) {
      backend.authorizer().authorize(request, BYPASS_ACTION);
    }
    return bypass;
  }

  /**
   * Returns true if the request asks to bypass governance retention. Programs that empty buckets
   * always ask, so the header is ignored in a bucket without Object Lock.
   */
  public static boolean requestsBypass(S3Request request) {
    return request.bucket().lock().isPresent()
        && request.headers().first(BYPASS).filter("true"::equalsIgnoreCase).isPresent();
  }

  private static Retention.Mode mode(String text) {
    return switch (text) {
      case "GOVERNANCE" -> Retention.Mode.GOVERNANCE;
      case "COMPLIANCE" -> Retention.Mode.COMPLIANCE;
      default -> throw S3Error.invalidArgument("Unknown wormMode directive.", MODE, text);
    };
  }

  private static boolean isOn(String text) {
    return switch (text) {
      case "ON" -> true;
      case "OFF" -> false;
      default ->
          throw S3Error.invalidArgument("Legal Hold must be either of 'ON' or 'OFF'", HOLD, text);
    };
  }

  /**
   * Parses a retain-until date, which must be in the future. A copy from another store may have any
   * date, because clocks that are ahead must not end its retention.
   */
  public static Instant retainUntilDate(String text, String argument, S3Request request) {
    var moment =
        HttpDates.parseXml(text)
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "The retain until date must be provided in ISO 8601 format", argument, text));
    boolean isCopy =
        ReplicationHeader.isFromSite(request.headers())
            || request.headers().has(MigrationHeader.NAME);
    if (!isCopy && !moment.isAfter(request.now())) {
      throw S3Error.invalidArgument("The retain until date must be in the future!", argument, text);
    }
    return moment;
  }

  public static void addTo(Headers.Builder response, ObjectLock lock) {
    lock.retention()
        .ifPresent(retention -> {
          response.add(MODE, retention.mode().name());
          response.add(UNTIL, HttpDates.xmlMillis(retention.until()));
        });
    if (lock.legalHold()) {
      response.add(HOLD, "ON");
    }
  }
}
