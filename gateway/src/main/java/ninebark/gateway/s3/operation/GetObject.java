package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.request.ByteRange;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.ResumingReader;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.origin.ObjectFetcher;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.ListedMetadata;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectHeaders;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.BucketId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;

/**
 * GET and HEAD /bucket/key. HEAD returns no body.
 *
 * @param fetcher for buckets with an origin, which may have the object
 */
record GetObject(Backend backend, Optional<ObjectFetcher> fetcher, boolean includesBody)
    implements Operation {
  private record SelectedRange(
      int status,
      long first,
      long length,
      Optional<String> contentRange,
      List<Checksum> checksums) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var requested = RequestedVersion.of(request);
    var found = requested.found(find(request, requested.selector()));
    var info = found.info();
    backend.authorizer().authorize(request, Access.toTarget(request), request.bucket(), info);
    ObjectHeaders.checkConditions(request, info);
    if (includesBody && backend.storageClasses().isArchived(info, request.now())) {
      var error = S3Error.INVALID_OBJECT_STATE.with("StorageClass", info.storageClass());
      var tier = StorageClasses.archiveTier(info, request.now());
      throw tier.isPresent() ? error.with("AccessTier", tier.get().name()) : error;
    }
    ObjectEncryption.checkCustomerKey(request, info.headers());
    var range = range(request, found);

    var response =
        ObjectHeaders.headers(request, info, backend.minioCompatibility().lenientRequests());
    RequestedVersion.addTo(response, request.bucket(), info.version());
    if (requested.selector() instanceof VersionSelector.Current) {
      LifecycleHeaders.of(request, backend)
          .addExpiration(response, info.lastModified(), info.length(), info.tags());
    }
    range.contentRange().ifPresent(rangeHeader -> response.add("content-range", rangeHeader));
    if (request.query().has("partNumber") && info.partCount() > 0) {
      response.add("x-amz-mp-parts-count", Integer.toString(info.partCount()));
    }
    ListedMetadata.tagsOfRead(request, backend, info)
        .ifPresent(tags -> response.add(ObjectTags.HEADER, tags));
    ObjectHeaders.addChecksums(response, request, range.checksums());
    ReplicationStatus.of(backend, request.bucket(), info)
        .ifPresent(status -> response.add(ReplicationStatus.HEADER, status));
    if (!includesBody) {
      response.add("content-length", Long.toString(range.length()));
      return S3Response.of(range.status(), response.build());
    }
    if (found.remote().isPresent()) {
      return new S3Response(
          range.status(), response.build(), body(found.remote().get().content(), range));
    }
    backend.readListener().onRead(request.bucket().id(), info);
    var keyed = ObjectEncryption.toRead(request, backend, info.headers()).apply(backend);
    return new S3Response(
        range.status(),
        response.build(),
        body(
            keyed,
            request.bucket().id(),
            new Query.StoredObject(found.info, found.content.orElseThrow()),
            range));
  }

  /**
   * An object and its content, which is empty for a plain HEAD, as that needs a cheaper lookup.
   *
   * @param remote an object of the bucket's origin; it has no content here
   */
  private record Found(
      ObjectInfo info, Optional<Content> content, Optional<ObjectFetcher.RemoteObject> remote) {}

  private Query.Lookup<Found> find(S3Request request, VersionSelector selector) throws IOException {
    boolean needsParts =
        request.query().has("partNumber")
            || (request.headers().has("range") && ObjectHeaders.wantsChecksums(request));
    if (fetcher.isEmpty() && request.found().isPresent() && (includesBody || !needsParts)) {
      return request
          .found()
          .get()
          .map(found -> new Found(found.info(), found.content(), Optional.empty()));
    }
    var bucket = request.bucket().id();
    if (includesBody || needsParts) {
      if (fetcher.isPresent() && selector instanceof VersionSelector.Current) {
        var remote = fetcher.get().open(bucket, request.key());
        if (remote.isPresent()) {
          return new Query.Lookup.Hit<>(new Found(remote.get().info(), Optional.empty(), remote));
        }
      }
      return backend
          .query(new Query.ReadObject(bucket, request.key(), selector))
          .map(found -> new Found(found.info(), Optional.of(found.content()), Optional.empty()));
    }
    return backend
        .query(new Query.HeadObject(bucket, request.key(), selector))
        .map(info -> new Found(info, Optional.empty(), Optional.empty()));
  }

  private static S3Response.Body body(S3Response.Body.RangeReader content, SelectedRange range) {
    return range.length() == 0
        ? new S3Response.Body.Buffered(new byte[0])
        : new S3Response.Body.Streamed(
            range.length(),
            (offset, length) -> content.read(range.first() + offset, length),
            Optional.empty());
  }

  private static S3Response.Body body(
      Backend backend, BucketId bucket, Query.StoredObject object, SelectedRange range)
      throws IOException {
    var content = object.content();
    if (range.length() == 0) {
      return new S3Response.Body.Buffered(new byte[0]);
    }
    if (content instanceof Content.Inline(var encrypted)) {
      var bytes = backend.cipher().decrypt(encrypted);
      boolean all = range.length() == bytes.length;
      int first = (int) range.first();
      return new S3Response.Body.Buffered(
          all ? bytes : Arrays.copyOfRange(bytes, first, first + (int) range.length()));
    }
    // The response must not keep the object, which has the extents outside the range too.
    var info = object.info();
    var slice = ContentSlice.of(content, range.first(), range.length());
    return new S3Response.Body.Streamed(
        range.length(),
        (offset, length) ->
            new ResumingReader(backend, bucket, info, slice, range.first() + offset, length),
        Optional.of(slice.content()));
  }

  private SelectedRange range(S3Request request, Found found) throws IOException {
    var info = found.info();
    var rangeHeader = request.headers().first("range");
    var partNumber = NumberParameter.number(request.query(), "partNumber", 1, PartInfo.MAX_NUMBER);
    if (partNumber.isPresent()) {
      if (rangeHeader.isPresent()) {
        throw S3Error.INVALID_REQUEST.because(
            "Cannot specify both Range header and partNumber query parameter");
      }
      return part(info, found.content(), partNumber.getAsInt());
    }
    if (rangeHeader.isPresent()
        && Conditions.rangeApplies(request.headers(), info.etag(), info.lastModified())) {
      var parsed = ByteRange.parse(rangeHeader.get(), info.length());
      if (parsed.isPresent()) {
        var bytes = parsed.get();
        return new SelectedRange(
            206,
            bytes.first(),
            bytes.length(),
            Optional.of(bytes.contentRange(info.length())),
            ObjectHeaders.wantsChecksums(request) ? checksums(found, bytes) : List.of());
      }
    }
    return new SelectedRange(200, 0, info.length(), Optional.empty(), info.checksums());
  }

  /**
   * Returns the checksums of a range that is exactly one part, or else the whole object. Download
   * managers read by ranges, and could verify nothing without them. Other ranges have none.
   */
  private List<Checksum> checksums(Found found, ByteRange range) throws IOException {
    if (found.content().orElse(null) instanceof Content.Parts parts) {
      for (var part : backend.query(new Query.ReadParts(parts, range.first(), 1))) {
        if (part.offset() == range.first() && part.info().length() == range.length()) {
          return part.info().checksums();
        }
      }
    }
    return range.length() == found.info().length() ? found.info().checksums() : List.of();
  }

  private SelectedRange part(ObjectInfo info, Optional<Content> content, int number)
      throws IOException {
    if (content.orElse(null) instanceof Content.Parts parts) {
      var part =
          backend
              .query(new Query.ReadPart(parts, number))
              .orElseThrow(() -> noSuchPart(number, info));
      return part(info, part.offset(), part.info().length(), part.info().checksums());
    }
    if (number != 1) {
      throw noSuchPart(number, info);
    }
    return part(info, 0, info.length(), info.checksums());
  }

  /**
   * Returns the range of a part. An empty part has status 200, because a 206 needs a Content-Range,
   * which cannot express an empty range (RFC 9110 15.3.7).
   */
  private static SelectedRange part(
      ObjectInfo info, long first, long length, List<Checksum> checksums) {
    return length == 0
        ? new SelectedRange(200, first, 0, Optional.empty(), checksums)
        : new SelectedRange(
            206,
            first,
            length,
            Optional.of(new ByteRange(first, length).contentRange(info.length())),
            checksums);
  }

  private static RuntimeException noSuchPart(int number, ObjectInfo info) {
    return S3Error.INVALID_PART_NUMBER
        .with("PartNumberRequested", number)
        .with("ActualPartCount", Integer.toString(Math.max(1, info.partCount())));
  }
}
