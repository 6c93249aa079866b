package ninebark.gateway.record.audit;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.Exchange;
import ninebark.storagenode.wire.AddressText;

/**
 * An event in the audit log. Empty texts are left out there.
 *
 * @param principal ARN of the principal, or {@code anonymous}; empty if the signature was refused
 * @param accessKeyId with which the request was signed; only claimed if the signature was refused
 * @param source IP address of the client
 * @param action with its service, such as {@code iam:CreateUser}
 * @param resource ARN of a bucket or an object
 * @param parameters names and ids in the request, never secrets
 * @param status of the HTTP response
 * @param error code of the error
 */
public record AuditEvent(
    Instant time,
    String requestId,
    String principal,
    String accessKeyId,
    String source,
    String action,
    String resource,
    Map<String, String> parameters,
    Decision decision,
    int status,
    String error) {
  /** The outcome of a request. */
  public enum Decision {
    ALLOWED,
    DENIED,
    /** Allowed, but ended with an error of the server: the change may have happened or not. */
    FAILED
  }

  /** The principal of requests without a signature. */
  public static final String ANONYMOUS = "anonymous";

  private static final Pattern CLAIMED_KEY = Pattern.compile("Credential=([^/,\\s]{1,128})/");

  public AuditEvent {
    parameters = Collections.unmodifiableMap(new LinkedHashMap<>(parameters));
  }

  /** Creates the event of a request that ends now. */
  public static AuditEvent of(
      Exchange exchange,
      String requestId,
      Principal principal,
      String action,
      String resource,
      Map<String, String> parameters,
      Decision decision,
      int status,
      String error) {
    var authenticated =
        principal instanceof Principal.Authenticated known
            ? Optional.of(known)
            : Optional.<Principal.Authenticated>empty();
    var claimed = claimedKey(exchange);
    return new AuditEvent(
        Instant.now(),
        requestId,
        authenticated.map(known -> known.caller().arn()).orElse(claimed.isEmpty() ? ANONYMOUS : ""),
        authenticated.map(Principal.Authenticated::accessKeyId).or(() -> claimed).orElse(""),
        exchange.clientAddress().map(AddressText::of).orElse(""),
        action,
        resource,
        parameters,
        decision,
        status,
        error);
  }

  /** Returns the access key that a request names, with or without a valid signature. */
  private static Optional<String> claimedKey(Exchange exchange) {
    return exchange
        .headers()
        .first("authorization")
        .map(CLAIMED_KEY::matcher)
        .filter(Matcher::find)
        .map(found -> found.group(1));
  }
}
