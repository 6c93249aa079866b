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
import ninebark.gateway.s3.parameter.ListedMetadata;
import ninebark.gateway.s3.parameter.NumberParameter;
import ninebark.gateway.s3.parameter.OwnerElement;
import ninebark.gateway.s3.parameter.RestoreStatus;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionListing.Entry;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;

/** GET /bucket?versions. */
record ListObjectVersions(Backend backend) implements Operation {
  @Override
  public S3Response handle(S3Request request) throws IOException {
    var query = request.query();
    var prefix = query.first("prefix").orElse("");
    var delimiter = query.first("delimiter").orElse("");
    var keyMarker = query.first("key-marker").orElse("");
    var versionMarker = query.first("version-id-marker").orElse("");
    int limit = NumberParameter.pageSize(query, "max-keys", Limits.MAX_PAGE_ENTRIES);
    var encoding = KeyEncoding.of(query);
    var after = position(keyMarker, versionMarker);
    var listing =
        backend.query(
            new Query.ListVersions(request.bucket().id(), prefix, delimiter, after, limit));

    var xml = XmlWriter.document("ListVersionsResult", 1024 + 400 * listing.entries().size());
    xml.text("Name", request.bucket().name().value())
        .text("Prefix", encoding.encode(prefix))
        .text("KeyMarker", encoding.encode(keyMarker))
        .text("VersionIdMarker", versionMarker);
    listing
        .resumeAfter()
        .ifPresent(next -> {
          xml.text("NextKeyMarker", encoding.encode(next.key()));
          next.version().ifPresent(id -> xml.text("NextVersionIdMarker", id.text()));
        });
    xml.text("MaxKeys", limit);
    if (!delimiter.isEmpty()) {
      xml.text("Delimiter", encoding.encode(delimiter));
    }
    if (encoding == KeyEncoding.URL) {
      xml.text("EncodingType", "url");
    }
    xml.text("IsTruncated", listing.resumeAfter().isPresent());
    write(
        xml,
        listing,
        encoding,
        RestoreStatus.of(request, backend),
        ListedMetadata.of(request, backend));
    return S3Response.xml(xml.close("ListVersionsResult"));
  }

  static Optional<Position> position(String keyMarker, String versionMarker) {
    if (keyMarker.isEmpty()) {
      if (!versionMarker.isEmpty()) {
        throw S3Error.invalidArgument(
            "A version-id marker cannot be specified without a key marker.",
            "version-id-marker",
            versionMarker);
      }
      return Optional.empty();
    }
    if (versionMarker.isEmpty()) {
      return Optional.of(new Position(keyMarker, Optional.empty()));
    }
    var version =
        VersionId.parse(versionMarker)
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "Invalid version id specified", "version-id-marker", versionMarker));
    return Optional.of(new Position(keyMarker, Optional.of(version)));
  }

  private void write(
      XmlWriter xml,
      VersionListing listing,
      KeyEncoding encoding,
      RestoreStatus restores,
      ListedMetadata metadata)
      throws IOException {
    for (var entry : listing.entries()) {
      switch (entry) {
        case Entry.Version version -> {
          xml.open("Version")
              .text("Key", encoding.encode(version.key()))
              .text("VersionId", version.id().text())
              .text("IsLatest", version.latest())
              .text("LastModified", HttpDates.xmlMillis(version.lastModified()))
              .text("ETag", version.etag().quoted());
          for (var checksum : version.checksums()) {
            xml.text("ChecksumAlgorithm", checksum.algorithm().name());
            xml.text("ChecksumType", checksum.kind().name());
          }
          xml.text("Size", version.length());
          OwnerElement.write(xml, "Owner", version.owner(), backend.accounts());
          xml.text("StorageClass", version.storageClass());
          restores.write(
              xml,
              version.key(),
              new VersionSelector.Exactly(version.id()),
              version.storageClass());
          metadata.write(xml, version.key(), new VersionSelector.Exactly(version.id()));
          xml.close("Version");
        }
        case Entry.DeleteMarker marker -> {
          xml.open("DeleteMarker")
              .text("Key", encoding.encode(marker.key()))
              .text("VersionId", marker.id().text())
              .text("IsLatest", marker.latest())
              .text("LastModified", HttpDates.xmlMillis(marker.lastModified()));
          OwnerElement.write(xml, "Owner", marker.owner(), backend.accounts());
          xml.close("DeleteMarker");
        }
        case Entry.CommonPrefix prefix -> {}
      }
    }
    for (var entry : listing.entries()) {
      if (entry instanceof Entry.CommonPrefix(var common)) {
        xml.open("CommonPrefixes").text("Prefix", encoding.encode(common)).close("CommonPrefixes");
      }
    }
  }
}
