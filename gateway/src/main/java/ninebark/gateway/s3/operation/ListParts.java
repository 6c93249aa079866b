package ninebark.gateway.s3.operation;

import java.io.IOException;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.digest.Checksums;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.parameter.LifecycleHeaders;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.OwnerElement;
import ninebark.gateway.s3.parameter.RequestedUpload;
import ninebark.metadata.PartCursor;

/** GET /bucket/key?uploadId=U. */
record ListParts(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    int limit = NumberParameter.pageSize(request.query(), "max-parts", Limits.MAX_PAGE_ENTRIES);
    int after =
        NumberParameter.number(request.query(), "part-number-marker", 0, Integer.MAX_VALUE)
            .orElse(0);
    var upload = RequestedUpload.find(request, backend);
    var listed = PartCursor.of(backend.index(), request.bucket().id(), upload).page(after, limit);
    var page = listed.parts();

    var xml = XmlWriter.document("ListPartsResult", 1024 + 256 * page.size());
    xml.text("Bucket", request.bucket().name().value())
        .text("Key", request.key().value())
        .text("UploadId", upload.id().value())
        .text("PartNumberMarker", after)
        .text("NextPartNumberMarker", page.isEmpty() ? 0 : page.getLast().number())
        .text("MaxParts", limit)
        .text("IsTruncated", listed.isTruncated());
    upload
        .checksum()
        .ifPresent(checksum -> {
          xml.text("ChecksumAlgorithm", checksum.algorithm().name());
          xml.text("ChecksumType", checksum.kind().name());
        });
    for (var part : page) {
      xml.open("Part")
          .text("PartNumber", part.number())
          .text("LastModified", HttpDates.xml(part.lastModified()))
          .text("ETag", part.etag().quoted())
          .text("Size", part.length());
      for (var checksum : part.checksums()) {
        xml.text(Checksums.element(checksum.algorithm()), checksum.value());
      }
      xml.close("Part");
    }
    OwnerElement.write(xml, "Initiator", upload.owner(), backend.accounts());
    OwnerElement.write(xml, "Owner", upload.owner(), backend.accounts());
    xml.text("StorageClass", upload.storageClass());
    var headers = Headers.builder();
    LifecycleHeaders.of(request, backend).addAbort(headers, upload.initiated());
    return S3Response.xml(xml.close("ListPartsResult"), headers.build());
  }
}
