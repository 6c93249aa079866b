package ninebark.gateway.record;

import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.RateLimiter;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.gateway.protocol.request.RequestOrigin.Signature;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.Bucket;

/** Facts about one request, collected while it is served, for the access log and the metrics. */
public final class AccessRecord {
  public final String requestId = RequestIds.next();
  public Optional<S3Operation> operation = Optional.empty();
  public String bucket = "";
  public String key = "";

  /** Only existing buckets have metrics, so that clients cannot invent names. */
  public Optional<Bucket> existingBucket = Optional.empty();

  /** True for a request to the website listener. */
  public boolean isOfWebsite;

  public String accessKeyId = "";
  public Optional<Signature> signature = Optional.empty();

  /** The client in whose turn the request waits for stripe buffers and for the index. */
  public Principal principal = new Principal.Anonymous();

  /** True if the request is in the audit log already, or does not belong there. */
  boolean isAudited;

  /** The action of another service than S3, such as {@code iam:CreateUser}. */
  Optional<String> otherAction = Optional.empty();

  /** The allowances that the bytes of the request reduce. */
  public final Set<RateLimiter.Allowance> allowances = new HashSet<>();

  public String errorCode = "";

  /** True if the response is an error that a client can bring about on a healthy store. */
  boolean isRefusal;

  public int status;
  public Headers responseHeaders = Headers.EMPTY;

  /** Length of the response's body; 0 if it has none. */
  public long responseLength;

  /** CORS headers of the response, whether it succeeds or fails. */
  public Headers corsHeaders = Headers.EMPTY;

  public String label() {
    return operation.map(S3Operation::label).orElse("None");
  }

  /** Returns the name of the request for people. Unlike {@link #label}, clients can invent some. */
  public String name() {
    return otherAction.orElseGet(this::label);
  }

  /** Returns {@code /bucket/key}, as in error documents. */
  public String resource() {
    return "/" + bucket + (key.isEmpty() ? "" : "/" + key);
  }

  /** Notes the error with which the request ends. */
  public void setError(S3Error error) {
    errorCode = error.code();
    isRefusal = !error.isFaultOfStore();
  }
}
