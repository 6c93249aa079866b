package ninebark.gateway.protocol.request;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.metadata.ETag;
import ninebark.metadata.Precondition;

/** Evaluates conditional headers according to RFC 9110 13.2.2 and S3. Pure. */
public final class Conditions {
  private Conditions() {}

  /** Result of evaluating the conditions of a read. */
  public sealed interface Decision {
    record Proceed() implements Decision {}

    record NotModified() implements Decision {}

    /**
     * A precondition failed.
     *
     * @param condition the name of the header
     */
    record Failed(String condition) implements Decision {}
  }

  public static Decision evaluateRead(
      Headers headers, ETag etag, Instant lastModified, Instant now) {
    return evaluate(
        headers,
        etag,
        lastModified,
        now,
        "if-match",
        "if-unmodified-since",
        "if-none-match",
        "if-modified-since");
  }

  /**
   * Evaluates the conditions on a copy source. They are the same as for reads, but each failure has
   * status 412.
   */
  public static void checkCopySource(
      Headers headers, ETag etag, Instant lastModified, Instant now) {
    var decision =
        evaluate(
            headers,
            etag,
            lastModified,
            now,
            "x-amz-copy-source-if-match",
            "x-amz-copy-source-if-unmodified-since",
            "x-amz-copy-source-if-none-match",
            "x-amz-copy-source-if-modified-since");
    switch (decision) {
      case Decision.Proceed() -> {}
      case Decision.Failed(var condition) -> throw S3Error.preconditionFailed(condition);
      case Decision.NotModified() ->
          throw S3Error.preconditionFailed(
              headers.has("x-amz-copy-source-if-none-match")
                  ? "x-amz-copy-source-If-None-Match"
                  : "x-amz-copy-source-If-Modified-Since");
    }
  }

  private static Decision evaluate(
      Headers headers,
      ETag etag,
      Instant lastModified,
      Instant now,
      String ifMatchHeader,
      String ifUnmodifiedSinceHeader,
      String ifNoneMatchHeader,
      String ifModifiedSinceHeader) {
    // HTTP dates have whole seconds, so the fraction of the stored time is ignored.
    var modified = lastModified.truncatedTo(ChronoUnit.SECONDS);
    var match = headers.first(ifMatchHeader);
    if (match.isPresent()) {
      if (!matches(match.get(), etag)) {
        return new Decision.Failed(displayName(ifMatchHeader));
      }
    } else {
      var unmodifiedSince = headers.first(ifUnmodifiedSinceHeader).flatMap(HttpDates::parse);
      if (unmodifiedSince.isPresent() && modified.isAfter(unmodifiedSince.get())) {
        return new Decision.Failed(displayName(ifUnmodifiedSinceHeader));
      }
    }
    var noneMatch = headers.first(ifNoneMatchHeader);
    if (noneMatch.isPresent()) {
      if (matches(withoutWeakMark(noneMatch.get()), etag)) {
        return new Decision.NotModified();
      }
    } else {
      // S3 ignores a date in the future. The object's own may be one, by the clock of another
      // server.
      var modifiedSince =
          headers
              .first(ifModifiedSinceHeader)
              .flatMap(HttpDates::parse)
              .filter(date -> !date.isAfter(now) || !date.isAfter(modified));
      if (modifiedSince.isPresent() && !modified.isAfter(modifiedSince.get())) {
        return new Decision.NotModified();
      }
    }
    return new Decision.Proceed();
  }

  /** Returns true if {@code Range} applies in spite of {@code If-Range} (RFC 9110 13.1.5). */
  public static boolean rangeApplies(Headers headers, ETag etag, Instant lastModified) {
    var ifRange = headers.first("if-range");
    if (ifRange.isEmpty()) {
      return true;
    }
    if (ifRange.get().startsWith("\"") || ifRange.get().startsWith("W/")) {
      return ifRange.get().equals(etag.quoted());
    }
    return HttpDates.parse(ifRange.get())
        .map(date -> date.equals(lastModified.truncatedTo(ChronoUnit.SECONDS)))
        .orElse(ifRange.get().equals(etag.value()));
  }

  /**
   * Returns the precondition of PutObject, CopyObject or a multipart upload, which the index
   * evaluates at commit. Conditions that S3 does not support there are refused, not ignored.
   */
  public static Precondition writePrecondition(Headers headers) {
    var match = headers.first("if-match");
    var noneMatch = headers.first("if-none-match");
    if (match.isPresent() && noneMatch.isPresent()) {
      throw S3Error.headerNotImplemented("If-None-Match");
    }
    if (noneMatch.isPresent()) {
      if (!noneMatch.get().strip().equals("*")) {
        throw S3Error.headerNotImplemented("If-None-Match");
      }
      return new Precondition.Absent();
    }
    return match.map(Conditions::ifMatch).orElse(Precondition.NONE);
  }

  public static Precondition deletePrecondition(Headers headers) {
    return deletePrecondition(
        headers.first("if-match"),
        headers.first("x-amz-if-match-last-modified-time"),
        headers.first("x-amz-if-match-size"));
  }

  /**
   * Returns the precondition of a delete, from headers or from an entry of DeleteObjects. S3
   * supports size and time for directory buckets only, Ninebark for all buckets.
   */
  public static Precondition deletePrecondition(
      Optional<String> etag, Optional<String> lastModified, Optional<String> size) {
    var parts = new ArrayList<Precondition>();
    etag.ifPresent(value -> parts.add(ifMatch(value)));
    lastModified.ifPresent(value -> parts.add(new Precondition.ModifiedAt(time(value))));
    size.ifPresent(value -> parts.add(new Precondition.HasLength(length(value))));
    return switch (parts.size()) {
      case 0 -> Precondition.NONE;
      case 1 -> parts.getFirst();
      default -> new Precondition.AllOf(parts);
    };
  }

  /** Returns true if the result of a condition reveals more about an object than its existence. */
  public static boolean revealsObject(Precondition precondition) {
    return switch (precondition) {
      case Precondition.None _, Precondition.Absent _, Precondition.Present _ -> false;
      case Precondition.Matches _,
          Precondition.Differs _,
          Precondition.ModifiedSince _,
          Precondition.UnmodifiedSince _,
          Precondition.ModifiedAt _,
          Precondition.HasLength _ ->
          true;
      case Precondition.AllOf(var parts) -> parts.stream().anyMatch(Conditions::revealsObject);
    };
  }

  private static Instant time(String value) {
    return HttpDates.parse(value)
        .or(() -> HttpDates.parseXml(value))
        .orElseThrow(() ->
            S3Error.invalidArgument(
                "x-amz-if-match-last-modified-time must be a date",
                "x-amz-if-match-last-modified-time",
                value));
  }

  private static long length(String value) {
    try {
      return Long.parseLong(value.strip());
    } catch (NumberFormatException notANumber) {
      throw S3Error.invalidArgument(
          "x-amz-if-match-size must be a number", "x-amz-if-match-size", value);
    }
  }

  private static Precondition ifMatch(String value) {
    var text = value.strip();
    if (text.equals("*")) {
      return new Precondition.Present();
    }
    return new Precondition.Matches(etag(text, "If-Match"));
  }

  /** Parses one entity tag, with or without quotes. */
  public static ETag etag(String text, String header) {
    var bare =
        text.length() >= 2 && text.startsWith("\"") && text.endsWith("\"")
            ? text.substring(1, text.length() - 1)
            : text;
    if (bare.isEmpty() || bare.indexOf('"') >= 0 || bare.indexOf(',') >= 0) {
      throw S3Error.headerNotImplemented(header);
    }
    return new ETag(bare);
  }

  /**
   * Evaluates the precondition of a write before the client sends its body. The index evaluates it
   * again at commit.
   *
   * @param current the object's ETag, empty if there is no object
   */
  public static void checkEarly(Precondition precondition, Optional<ETag> current) {
    switch (precondition) {
      case Precondition.None() -> {}
      case Precondition.Absent() -> {
        if (current.isPresent()) {
          throw S3Error.preconditionFailed("If-None-Match");
        }
      }
      case Precondition.Present() -> {
        if (current.isEmpty()) {
          throw S3Error.NO_SUCH_KEY.exception();
        }
      }
      case Precondition.Matches(var etag) -> {
        if (!current.orElseThrow(S3Error.NO_SUCH_KEY::exception).equals(etag)) {
          throw S3Error.preconditionFailed("If-Match");
        }
      }
      // Only the commit evaluates these.
      case Precondition.Differs differs -> {}
      case Precondition.ModifiedSince since -> {}
      case Precondition.UnmodifiedSince since -> {}
      case Precondition.ModifiedAt at -> {}
      case Precondition.HasLength length -> {}
      case Precondition.AllOf(var parts) -> parts.forEach(part -> checkEarly(part, current));
    }
  }

  /**
   * Returns entity tags for the weak comparison of {@code If-None-Match} (RFC 9110 13.1.2). Proxies
   * that compress responses mark their ETags as weak.
   */
  public static String withoutWeakMark(String tags) {
    return tags.replace("W/\"", "\"");
  }

  private static boolean matches(String header, ETag etag) {
    for (var piece : header.split(",", -1)) {
      var tag = piece.strip();
      if (tag.equals("*") || tag.equals(etag.quoted()) || tag.equals(etag.value())) {
        return true;
      }
    }
    return false;
  }

  /** Returns the header's name as S3 writes it in {@code <Condition>}. */
  private static String displayName(String header) {
    var prefix = "x-amz-copy-source-";
    var bare = header.startsWith(prefix) ? header.substring(prefix.length()) : header;
    var name = new StringBuilder();
    for (var word : bare.split("-", -1)) {
      name.append(name.isEmpty() ? "" : "-")
          .append(Character.toUpperCase(word.charAt(0)))
          .append(word, 1, word.length());
    }
    return header.startsWith(prefix) ? prefix + name : name.toString();
  }
}
