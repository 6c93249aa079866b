package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectHeaders;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Checksum;
import ninebark.metadata.Content;
import ninebark.metadata.PartCursor;
import ninebark.metadata.Query;

/** GET /bucket/key?attributes. */
record GetObjectAttributes(Backend backend) implements Operation {
  private static final String HEADER = "x-amz-object-attributes";
  private static final String MAX_PARTS = "x-amz-max-parts";
  private static final String MARKER = "x-amz-part-number-marker";

  private static final Set<String> ATTRIBUTES =
      Set.of("ETag", "Checksum", "ObjectParts", "StorageClass", "ObjectSize");

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var bucket = request.bucket();
    var read = S3Operation.GET_OBJECT;
    var access =
        Access.as(read, request.query().first("versionId"), bucket.name().value(), request.key());
    var _ = backend.authorizer().authorize(request, access);
    var attributes = attributes(request.headers());
    int limit =
        NumberParameter.pageSize(
            request.headers().first(MAX_PARTS), MAX_PARTS, Limits.MAX_PAGE_ENTRIES);
    int after =
        NumberParameter.number(request.headers().first(MARKER), MARKER, 0, Integer.MAX_VALUE)
            .orElse(0);
    var version = RequestedVersion.of(request);
    var found =
        version.found(
            backend.query(new Query.ReadObject(bucket.id(), request.key(), version.selector())));
    var info = found.info();
    backend.authorizer().authorize(request, access, bucket, info);
    ObjectHeaders.checkConditions(request, info);
    ObjectEncryption.checkCustomerKey(request, info.headers());

    var headers = Headers.builder().add("last-modified", HttpDates.http(info.lastModified()));
    RequestedVersion.addTo(headers, bucket, info.version());
    var xml = XmlWriter.document("GetObjectAttributesResponse", 1024);
    if (attributes.contains("ETag")) {
      xml.text("ETag", info.etag().value());
    }
    if (attributes.contains("Checksum") && !info.checksums().isEmpty()) {
      xml.open("Checksum");
      write(xml, info.checksums());
      xml.text("ChecksumType", info.checksums().getFirst().kind().name()).close("Checksum");
    }
    if (attributes.contains("ObjectParts") && found.content() instanceof Content.Parts content) {
      writeParts(xml, content, after, limit);
    }
    if (attributes.contains("StorageClass")) {
      xml.text("StorageClass", info.storageClass());
    }
    if (attributes.contains("ObjectSize")) {
      xml.text("ObjectSize", info.length());
    }
    return S3Response.xml(xml.close("GetObjectAttributesResponse"), headers.build());
  }

  private static Set<String> attributes(Headers headers) {
    var attributes = new HashSet<String>();
    for (var value : headers.all(HEADER)) {
      for (var name : value.split(",", -1)) {
        if (!ATTRIBUTES.contains(name.strip())) {
          throw S3Error.invalidArgument("Invalid attribute name specified.", HEADER, name.strip());
        }
        attributes.add(name.strip());
      }
    }
    if (attributes.isEmpty()) {
      throw S3Error.INVALID_REQUEST.because(
          "The x-amz-object-attributes header specifying the attributes to be retrieved is either"
              + " missing or empty");
    }
    return attributes;
  }

  private void writeParts(XmlWriter xml, Content.Parts content, int after, int limit)
      throws IOException {
    var listed = PartCursor.of(backend.index(), content).page(after, limit);
    var page = listed.parts();
    xml.open("ObjectParts")
        .text("PartsCount", content.count())
        .text("PartNumberMarker", after)
        .text("NextPartNumberMarker", page.isEmpty() ? after : page.getLast().number())
        .text("MaxParts", limit)
        .text("IsTruncated", listed.isTruncated());
    for (var part : page) {
      xml.open("Part").text("PartNumber", part.number()).text("Size", part.length());
      write(xml, part.checksums());
      xml.close("Part");
    }
    xml.close("ObjectParts");
  }

  /** Writes checksums without the {@code -N} suffix, the part count of a composite checksum. */
  private static void write(XmlWriter xml, List<Checksum> checksums) {
    for (var checksum : checksums) {
      int suffix = checksum.value().indexOf('-');
      xml.text(
          Checksums.element(checksum.algorithm()),
          suffix < 0 ? checksum.value() : checksum.value().substring(0, suffix));
    }
  }
}
