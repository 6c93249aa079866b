package ninebark.gateway.s3.operation;

import com.google.re2j.Pattern;
import java.io.IOException;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.ByteRange;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.ContentReader;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.Upload;

/** PUT /bucket/key?partNumber=N&amp;uploadId=U with a copy source. */
record UploadPartCopy(Backend backend) implements Operation {
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{1,18})");
  private static final String RANGE_HEADER = "x-amz-copy-source-range";

  /** The range to copy, without the other extents of its object. */
  private record Source(
      CopySource.Found found, ObjectEncryption encryption, ByteRange range, ContentSlice slice) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    int number = RequestedUpload.partNumber(request);
    var upload = RequestedUpload.find(request, backend);
    var encryption = ObjectEncryption.ofPart(request, backend, upload.headers());
    var source = findSource(request);
    var range = source.range();
    BodyWriter.Stored stored;
    try (var bytes =
        new ContentReader.Source(
            ContentReader.open(
                source.encryption().apply(backend),
                source.slice(),
                range.first(),
                range.length()))) {
      stored =
          encryption
              .apply(backend)
              .bodies()
              .storeCopy(
                  bytes,
                  range.length(),
                  upload
                      .checksum()
                      .map(Upload.ChecksumChoice::algorithm)
                      .orElse(Algorithm.CRC64NVME),
                  upload.ownerOfPart(request.bucket().id(), number),
                  upload.storageClass(),
                  body -> UploadPart.recoveryRecord(request, upload, encryption, number, body));
    }
    var lastModified = UploadPart.commit(request, backend, upload, encryption, number, stored);
    var xml = XmlWriter.document("CopyPartResult", 512);
    xml.text("LastModified", HttpDates.xml(lastModified));
    xml.text("ETag", encryption.etag(stored.digests()).quoted());
    xml.text(Checksums.element(stored.checksum().algorithm()), stored.checksum().value());
    var headers = Headers.builder();
    encryption.addTo(headers);
    source
        .found()
        .visibleVersion()
        .ifPresent(text -> headers.add("x-amz-copy-source-version-id", text));
    return S3Response.xml(xml.close("CopyPartResult"), headers.build());
  }

  private Source findSource(S3Request request) throws IOException {
    var source =
        new KeyLog(backend, request, "REST.COPY.PART_GET", 200).open(CopySource.of(request));
    var sourceEncryption = ObjectEncryption.toCopy(request, backend, source.info().headers());
    var range = range(request, source.info().length());
    if (range.length() > backend.limits().maxPutBytes()) {
      throw S3Error.INVALID_REQUEST.because(
          "The specified copy source is larger than the maximum allowable size for a copy source: "
              + backend.limits().maxPutBytes());
    }

    var slice = ContentSlice.of(source.content(), range.first(), range.length());
    request.memory().reserveExtents(ContentReader.extentBytes(slice.content(), range.length()));
    return new Source(source.found(), sourceEncryption, range, slice);
  }

  /** Returns the range to copy, which must lie within the source; by default all of it. */
  private static ByteRange range(S3Request request, long size) {
    // S3 takes an empty header for none.
    var header = request.headers().first(RANGE_HEADER).filter(text -> !text.isEmpty());
    if (header.isEmpty()) {
      return new ByteRange(0, size);
    }
    var match = RANGE.matcher(header.get());
    if (!match.matches()) {
      throw S3Error.invalidArgument(
          "The x-amz-copy-source-range value must be of the form bytes=first-last where first and"
              + " last are the zero-based offsets of the first and last bytes to copy",
          RANGE_HEADER,
          header.get());
    }
    long first = Long.parseLong(match.group(1));
    long last = Long.parseLong(match.group(2));
    if (first > last || last >= size) {
      throw S3Error.invalidArgument(
          "Range specified is not valid for source object of size: " + size,
          RANGE_HEADER,
          header.get());
    }
    return new ByteRange(first, last - first + 1);
  }
}
