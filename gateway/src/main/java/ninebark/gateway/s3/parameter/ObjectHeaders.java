package ninebark.gateway.s3.parameter;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.HeaderText;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.Checksum;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Restore;
import ninebark.storagenode.text.Texts;

/** Response headers shared by GET and HEAD of an object. Pure. */
public final class ObjectHeaders {
  private static final String OVERRIDE = "response-";
  private static final Set<String> OVERRIDABLE =
      Set.of(
          "content-type",
          "content-language",
          "expires",
          "cache-control",
          "content-disposition",
          "content-encoding");

  private ObjectHeaders() {}

  /** Evaluates the request's conditions; throws the error response if they do not hold. */
  public static void checkConditions(S3Request request, ObjectInfo info) {
    switch (Conditions.evaluateRead(
        request.headers(), info.etag(), info.lastModified(), request.now())) {
      case Conditions.Decision.Proceed() -> {}
      case Conditions.Decision.Failed(var condition) -> throw S3Error.preconditionFailed(condition);
      case Conditions.Decision.NotModified() -> {
        var notModified =
            S3Error.NOT_MODIFIED
                .exception()
                .withHeader("etag", info.etag().quoted())
                .withHeader("last-modified", HttpDates.http(info.lastModified()));
        for (var header : info.headers()) {
          if (header.name().equals("cache-control") || header.name().equals("expires")) {
            notModified = notModified.withHeader(header.name(), header.value());
          }
        }
        var version = RequestedVersion.visible(request.bucket(), info.version());
        if (version.isPresent()) {
          notModified = notModified.withHeader("x-amz-version-id", version.get());
        }
        throw notModified;
      }
    }
  }

  /**
   * Returns the headers that describe an object.
   *
   * @param isUtf8 true to send all text as plain UTF-8, as MinIO does
   */
  public static Headers.Builder headers(S3Request request, ObjectInfo info, boolean isUtf8) {
    var response = Headers.builder();
    response.add("last-modified", HttpDates.http(info.lastModified()));
    response.add("accept-ranges", "bytes");
    response.add("etag", info.etag().quoted());
    ObjectMetadata.addTo(response, overridden(request, info.headers(), isUtf8), isUtf8);
    ObjectEncryption.addDefaultTo(response, info.headers());
    if (!info.storageClass().equals(StorageClasses.STANDARD)) {
      response.add("x-amz-storage-class", info.storageClass());
    }
    StorageClasses.archiveTier(info, request.now())
        .ifPresent(tier -> response.add("x-amz-archive-status", tier.name()));
    addRestore(response, info, request.now());
    if (!info.tags().isEmpty()) {
      response.add("x-amz-tagging-count", Integer.toString(info.tags().size()));
    }
    LockHeaders.addTo(response, info.lock());
    return response;
  }

  /** Adds the state of a restore that is pending or readable. */
  private static void addRestore(Headers.Builder response, ObjectInfo info, Instant now) {
    if (info.restore().isPresent()) {
      var restore = info.restore().get();
      if (restore.isPending(now)) {
        response.add("x-amz-restore", "ongoing-request=\"true\"");
      } else if (restore.expires().equals(Restore.PERMANENT)) {
        response.add("x-amz-restore", "ongoing-request=\"false\"");
      } else if (restore.isReadable(now)) {
        response.add(
            "x-amz-restore",
            "ongoing-request=\"false\", expiry-date=\"" + HttpDates.http(restore.expires()) + "\"");
      }
    }
  }

  /**
   * Applies {@code response-content-type} and similar parameters, which only signed requests may
   * use.
   */
  private static List<Header> overridden(S3Request request, List<Header> stored, boolean isUtf8) {
    var query = request.query();
    boolean hasOverride = query.all().stream().anyMatch(each -> each.name().startsWith(OVERRIDE));
    if (!hasOverride) {
      return stored;
    }
    if (request.principal() instanceof Principal.Anonymous) {
      throw S3Error.INVALID_REQUEST.because(
          "Request specific response headers cannot be used for anonymous GET requests.");
    }
    for (var each : query.all()) {
      var name = each.name();
      if (name.startsWith(OVERRIDE) && !OVERRIDABLE.contains(name.substring(OVERRIDE.length()))) {
        throw S3Error.invalidArgument(
            name + " is not in the set of overridable response headers.", name, each.value());
      }
    }
    var result = new ArrayList<Header>();
    for (var header : stored) {
      if (!query.has(OVERRIDE + header.name())) {
        result.add(header);
      }
    }
    for (var name : OVERRIDABLE) {
      var text = query.first(OVERRIDE + name);
      if (text.isPresent()) {
        var value = HeaderText.toValue(OVERRIDE + name, text.get());
        // S3 sends Latin-1, and refuses all other text.
        result.add(new Header(name, isUtf8 || !Headers.isLatin(text.get()) ? value : text.get()));
      }
    }
    return result;
  }

  /** Returns true if the client asks for checksums. */
  public static boolean wantsChecksums(S3Request request) {
    return request
        .headers()
        .first("x-amz-checksum-mode")
        .map(mode -> Texts.upperCase(mode).equals("ENABLED"))
        .orElse(false);
  }

  /**
   * Adds the checksums if the client requested them.
   *
   * @param checksums empty unless the response contains the whole object or part
   */
  public static void addChecksums(
      Headers.Builder response, S3Request request, List<Checksum> checksums) {
    if (wantsChecksums(request)) {
      for (var checksum : checksums) {
        response.add(Checksums.header(checksum.algorithm()), checksum.value());
      }
      checksums.stream()
          .findFirst()
          .ifPresent(first -> response.add("x-amz-checksum-type", first.kind().name()));
    }
  }
}
