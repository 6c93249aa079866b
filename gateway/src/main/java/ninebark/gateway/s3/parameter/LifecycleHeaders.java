package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Tag;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.LifecycleEvaluator;

/**
 * Response headers about lifecycle rules that apply to an object or upload. Created before anything
 * is stored, so that unreadable rules refuse the request instead of breaking its response.
 */
public record LifecycleHeaders(
    Optional<LifecycleEvaluator> evaluator, DayLength day, ObjectKey key) {
  /** Returns the headers for the requested key. Without lifecycle rules this needs no lookup. */
  public static LifecycleHeaders of(S3Request request, Backend backend) throws IOException {
    return new LifecycleHeaders(
        backend.documents().find(request.bucket(), LifecycleDocument.KIND),
        backend.lifecycleDay(),
        request.key());
  }

  /** Adds {@code x-amz-expiration} if a rule will expire this current object. */
  public void addExpiration(
      Headers.Builder response, Instant created, long length, List<Tag> tags) {
    evaluator
        .flatMap(rules -> rules.expiration(key, created, length, tags, day))
        .ifPresent(due ->
            response.add(
                "x-amz-expiration",
                "expiry-date=\""
                    + HttpDates.http(due.at())
                    + "\", rule-id=\""
                    + PercentCoding.encode(due.rule())
                    + "\""));
  }

  /** Adds the time at which an incomplete upload is aborted, and the rule. */
  public void addAbort(Headers.Builder response, Instant initiated) {
    evaluator
        .flatMap(rules -> rules.abort(key, initiated, day))
        .ifPresent(due -> {
          response.add("x-amz-abort-date", HttpDates.http(due.at()));
          response.add("x-amz-abort-rule-id", PercentCoding.encode(due.rule()));
        });
  }
}
