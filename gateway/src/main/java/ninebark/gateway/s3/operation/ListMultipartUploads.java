package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.parameter.KeyEncoding;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.OwnerElement;
import ninebark.metadata.Query;
import ninebark.metadata.UploadId;

/** GET /bucket?uploads. */
record ListMultipartUploads(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    var query = request.query();
    var encoding = KeyEncoding.of(query);
    var prefix = query.first("prefix").orElse("");
    var delimiter = query.first("delimiter").orElse("");
    var keyMarker = query.first("key-marker").orElse("");
    // S3 ignores the upload id marker without a key marker.
    var idMarker =
        query.first("upload-id-marker").filter(text -> !text.isEmpty() && !keyMarker.isEmpty());
    if (idMarker.isPresent() && !UploadId.isLegal(idMarker.get())) {
      throw S3Error.invalidArgument("Invalid uploadId marker", "upload-id-marker", idMarker.get());
    }
    int limit = NumberParameter.pageSize(query, "max-uploads", Limits.MAX_PAGE_ENTRIES);
    var page =
        backend.query(
            new Query.ListUploads(
                request.bucket().id(),
                prefix,
                delimiter,
                keyMarker,
                idMarker.map(UploadId::new),
                limit));

    var xml = XmlWriter.document("ListMultipartUploadsResult", 1024 + 512 * page.uploads().size());
    xml.text("Bucket", request.bucket().name().value())
        .text("KeyMarker", encoding.encode(keyMarker))
        .text("UploadIdMarker", query.first("upload-id-marker").orElse(""));
    if (page.truncated()) {
      xml.text("NextKeyMarker", encoding.encode(page.nextKey()));
      Optional<UploadId> next = page.nextUpload();
      xml.text("NextUploadIdMarker", next.map(UploadId::value).orElse(""));
    }
    if (query.has("prefix")) {
      xml.text("Prefix", encoding.encode(prefix));
    }
    if (!delimiter.isEmpty()) {
      xml.text("Delimiter", encoding.encode(delimiter));
    }
    if (encoding == KeyEncoding.URL) {
      xml.text("EncodingType", "url");
    }
    xml.text("MaxUploads", limit).text("IsTruncated", page.truncated());
    for (var upload : page.uploads()) {
      xml.open("Upload")
          .text("Key", encoding.encode(upload.key().value()))
          .text("UploadId", upload.id().value());
      OwnerElement.write(xml, "Initiator", upload.owner(), backend.accounts());
      OwnerElement.write(xml, "Owner", upload.owner(), backend.accounts());
      xml.text("StorageClass", upload.storageClass())
          .text("Initiated", HttpDates.xml(upload.initiated()));
      upload
          .checksum()
          .ifPresent(checksum -> {
            xml.text("ChecksumAlgorithm", checksum.algorithm().name());
            xml.text("ChecksumType", checksum.kind().name());
          });
      xml.close("Upload");
    }
    for (var commonPrefix : page.commonPrefixes()) {
      xml.open("CommonPrefixes")
          .text("Prefix", encoding.encode(commonPrefix))
          .close("CommonPrefixes");
    }
    return S3Response.xml(xml.close("ListMultipartUploadsResult"));
  }
}
