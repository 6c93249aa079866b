package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.LifecycleDocument;
import ninebark.gateway.protocol.document.MfaDelete;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Versioning;

/** GET and PUT /bucket?versioning. */
record BucketVersioning(Backend backend) {
  /** The document is empty if versioning was never configured. */
  S3Response get(S3Request request) {
    var xml = XmlWriter.document("VersioningConfiguration", 192);
    switch (request.bucket().versioning()) {
      case OFF -> {}
      case ENABLED -> xml.text("Status", "Enabled");
      case SUSPENDED -> xml.text("Status", "Suspended");
    }
    if (hasMfaDelete(request.bucket())) {
      xml.text("MfaDelete", "Enabled");
    }
    return S3Response.xml(xml.close("VersioningConfiguration"));
  }

  S3Response put(S3Request request) throws IOException {
    var document =
        RequestDocument.required(request, backend)
            .expect("VersioningConfiguration")
            .only(
                "Status",
                "MfaDelete",
                "MFADelete",
                "ExcludedPrefixes",
                "ExcludeFolders",
                "PurgeOnDelete");
    // MinIO's clients send the second spelling.
    var mfaDelete = document.optional("MfaDelete").or(() -> document.optional("MFADelete"));
    if (mfaDelete.filter(text -> !text.equals("Enabled") && !text.equals("Disabled")).isPresent()) {
      throw S3Error.MALFORMED_XML.exception();
    }
    var settings = new BucketSettings(backend);
    // MFA delete may have been enabled while the client was sending the document.
    var bucket = settings.current(request);
    boolean hadMfaDelete = hasMfaDelete(bucket);
    boolean hasMfaDelete = mfaDelete.map("Enabled"::equals).orElse(hadMfaDelete);
    if ((hadMfaDelete || hasMfaDelete) && !request.origin().isWithMfa()) {
      throw S3Error.ACCESS_DENIED.because(
          "Changing the versioning of a bucket with MFA delete requires x-amz-mfa.");
    }
    if (hasMfaDelete) {
      refuseLifecycle(bucket);
    }
    var versioning = requestedState(document);
    // In this order, an interruption leaves MFA delete enabled.
    if (hasMfaDelete && !hadMfaDelete) {
      settings.replace(
          request,
          MfaDelete.KIND.name(),
          Optional.of(MfaDelete.DOCUMENT),
          BucketVersioning::refuseLifecycle);
    }
    BucketSettings.change(
        request,
        backend,
        new Command.SetVersioning(request.bucket().id(), versioning),
        request.bucket().hasOrigin()
            ? "Objects of the bucket are still in the old store, so the versioning state cannot be"
                + " changed."
            : "An Object Lock configuration is present on this bucket, so the versioning state"
                + " cannot be changed.");
    if (hadMfaDelete && !hasMfaDelete) {
      settings.replace(request, MfaDelete.KIND.name(), Optional.empty(), _ -> {});
    }
    return S3Response.ok();
  }

  private static Versioning requestedState(XmlElement document) {
    // MinIO's extensions.
    boolean excludes =
        !document.all("ExcludedPrefixes").isEmpty()
            || isOn(document, "ExcludeFolders")
            || isOn(document, "PurgeOnDelete");
    if (excludes) {
      throw S3Error.NOT_IMPLEMENTED.because(
          "Versioning applies to all objects of a bucket: ExcludedPrefixes, ExcludeFolders and"
              + " PurgeOnDelete are not implemented.");
    }
    var status =
        document
            .optional("Status")
            .orElseThrow(() ->
                S3Error.ILLEGAL_VERSIONING_CONFIGURATION.because(
                    "The Versioning element must be specified"));
    return switch (status) {
      case "Enabled" -> Versioning.ENABLED;
      case "Suspended" -> Versioning.SUSPENDED;
      default -> throw S3Error.MALFORMED_XML.exception();
    };
  }

  static boolean hasMfaDelete(Bucket bucket) {
    return bucket.documents().contains(MfaDelete.KIND.name());
  }

  private static void refuseLifecycle(Bucket bucket) {
    if (bucket.documents().contains(LifecycleDocument.KIND.name())) {
      throw S3Error.INVALID_BUCKET_STATE.because(
          "A bucket with a lifecycle configuration cannot have MFA delete.");
    }
  }

  private static boolean isOn(XmlElement document, String name) {
    return document.optional(name).filter(text -> !text.equals("false")).isPresent();
  }
}
