package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.Command;
import ninebark.metadata.LockSettings;
import ninebark.metadata.LockSettings.Period;

/** GET and PUT /bucket?object-lock: Object Lock and the default retention of new versions. */
record ObjectLockConfiguration(Backend backend) {
  private static final int MAX_YEARS = 100;

  S3Response get(S3Request request) {
    var bucket = request.bucket();
    var lock =
        bucket
            .lock()
            .orElseThrow(() ->
                S3Error.OBJECT_LOCK_CONFIGURATION_NOT_FOUND.with(
                    "BucketName", bucket.name().value()));
    var xml = XmlWriter.document("ObjectLockConfiguration", 384);
    xml.text("ObjectLockEnabled", "Enabled");
    lock.defaultRetention()
        .ifPresent(retention -> {
          xml.open("Rule").open("DefaultRetention").text("Mode", retention.mode().name());
          switch (retention.period()) {
            case Period.Days(int count) -> xml.text("Days", count);
            case Period.Years(int count) -> xml.text("Years", count);
          }
          xml.close("DefaultRetention").close("Rule");
        });
    return S3Response.xml(xml.close("ObjectLockConfiguration"));
  }

  S3Response put(S3Request request) throws IOException {
    if (!backend.minioCompatibility().lenientRequests() || !ClientDigests.isProtected(request)) {
      ClientDigests.require(request);
    }
    var document =
        RequestDocument.required(request, backend)
            .expect("ObjectLockConfiguration")
            .only("ObjectLockEnabled", "Rule");
    if (!document.required("ObjectLockEnabled").equals("Enabled")) {
      throw S3Error.MALFORMED_XML.exception();
    }
    var retention = document.child("Rule").map(ObjectLockConfiguration::retention);
    BucketSettings.change(
        request,
        backend,
        new Command.SetLockSettings(request.bucket().id(), new LockSettings(retention)),
        "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration");
    return S3Response.ok();
  }

  private static LockSettings.DefaultRetention retention(XmlElement rule) {
    var retention =
        rule.only("DefaultRetention")
            .child("DefaultRetention")
            .orElseThrow(S3Error.MALFORMED_XML::exception)
            .only("Mode", "Days", "Years", "DefaultEventHold");
    if (retention.child("DefaultEventHold").isPresent()) {
      throw ObjectRetention.eventHold();
    }
    var mode = ObjectRetention.mode(retention.required("Mode"));
    var days = retention.optional("Days").map(ObjectLockConfiguration::count);
    var years = retention.optional("Years").map(ObjectLockConfiguration::count);
    if (days.isPresent() == years.isPresent()) {
      throw S3Error.MALFORMED_XML.because("A default retention must have either Days or Years.");
    }
    Optional<Period> inDays = days.map(Period.Days::new);
    var period = inDays.orElseGet(() -> new Period.Years(years.orElseThrow()));
    if (period.days() > MAX_YEARS * 365) {
      throw S3Error.INVALID_RETENTION_PERIOD.because(
          "The default retention period must be at most " + MAX_YEARS + " years.");
    }
    return new LockSettings.DefaultRetention(mode, period);
  }

  private static int count(String text) {
    int count;
    try {
      count = Integer.parseInt(text.strip());
    } catch (NumberFormatException notANumber) {
      throw S3Error.MALFORMED_XML.exception();
    }
    if (count <= 0) {
      throw S3Error.INVALID_RETENTION_PERIOD.because(
          "Default retention period must be a positive integer value.");
    }
    return Math.min(count, (MAX_YEARS + 1) * 365);
  }
}
