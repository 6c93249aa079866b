package ninebark.gateway.s3.operation;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.wholeNumber;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlValues;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.backend.StorageClasses.Archive;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;

/**
 * POST /bucket/key?restore: makes an archived object readable for some days.
 *
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html">
 *     RestoreObject</a>
 */
record RestoreObject(Backend backend) implements Operation {
  /** Maximum number of attempts if the storage class changes between lookup and commit. */
  private static final int MAX_ATTEMPTS = 10;

  /** S3's maximum for Days. More would exceed the range of dates. */
  private static final int MAX_DAYS = 2_147_483;

  private static final XmlShape SHAPE =
      elements(
          optional("Days", wholeNumber()),
          optional("Tier", oneOf("Standard", "Bulk", "Expedited")),
          optional("Description", anyText()),
          optional(
              "GlacierJobParameters",
              elements(required("Tier", oneOf("Standard", "Bulk", "Expedited")))));

  /**
   * The parameters of the restore.
   *
   * @param days empty for a version in an archive tier of INTELLIGENT_TIERING
   */
  private record RestoreRequest(OptionalInt days, String tier) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    var requested = RequestedVersion.of(request);
    var document = RequestDocument.required(request, backend).expect("RestoreRequest");
    var restoreRequest = restoreRequest(document);
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var response = restore(requested, restoreRequest);
      if (response.isPresent()) {
        return response.get();
      }
    }
    throw S3Error.UNFINISHED.because(
        "The storage class of the object changed repeatedly. Please try again.");
  }

  private static RestoreRequest restoreRequest(XmlElement document) {
    if (document.optional("Type").isPresent() || !document.all("SelectParameters").isEmpty()) {
      throw S3Error.NOT_IMPLEMENTED.because("Restoring with SelectParameters is not implemented.");
    }
    SHAPE.check(document);
    var days = OptionalInt.empty();
    var text = document.optional("Days");
    if (text.isPresent()) {
      days = XmlValues.number(text.get());
      if (days.orElseThrow() < 1 || days.getAsInt() > MAX_DAYS) {
        throw S3Error.invalidArgument("Days must be a positive number.", "Days", text.get());
      }
    }
    var job = document.all("GlacierJobParameters").stream().findFirst();
    return new RestoreRequest(
        days,
        job.map(parameters -> parameters.required("Tier"))
            .or(() -> document.optional("Tier"))
            .orElse("Standard"));
  }

  /** Starts or extends a restore; empty if the storage class changed since the lookup. */
  private Optional<S3Response> restore(RequestedVersion requested, RestoreRequest restoreRequest)
      throws IOException {
    var request = requested.request();
    var info = requested.info(backend);
    var archive =
        backend
            .storageClasses()
            .archive(info)
            .orElseThrow(() ->
                S3Error.INVALID_OBJECT_STATE
                    .because("Restore is not allowed for the object's current storage class")
                    .with("StorageClass", info.storageClass()));
    boolean permanently = info.storageClass().equals(AccessTier.STORAGE_CLASS);
    if (permanently && restoreRequest.days().isPresent()) {
      throw S3Error.invalidArgument(
          "Days must not be set for objects in INTELLIGENT_TIERING, which are restored permanently",
          "Days",
          Integer.toString(restoreRequest.days().getAsInt()));
    } else if (!permanently && restoreRequest.days().isEmpty()) {
      throw S3Error.MALFORMED_XML.exception();
    }
    var delay =
        delay(archive, restoreRequest.tier())
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "Retrieval option is not supported by this storage class",
                    "Tier",
                    restoreRequest.tier()));
    var command =
        new Command.RestoreObject(
            request.bucket().id(),
            request.key(),
            requested.selector(),
            info.storageClass(),
            delay,
            restoreRequest.days().orElse(0),
            backend.lifecycleDay().length());
    return switch (backend.submit(command)) {
      case Reply.RestoreObject.Started() -> Optional.of(S3Response.of(202, Headers.EMPTY));
      case Reply.RestoreObject.Extended() -> Optional.of(S3Response.ok());
      case Reply.RestoreObject.StorageClassChanged() -> Optional.empty();
      case Reply.RestoreObject.InProgress() ->
          throw S3Error.RESTORE_ALREADY_IN_PROGRESS.exception();
      case Reply.RestoreObject.NoSuchKey(), Reply.RestoreObject.NoSuchVersion() ->
          throw requested.notFound();
      case Reply.RestoreObject.IsDeleteMarker(var version) -> throw requested.deleteMarker(version);
      case Reply.RestoreObject.NoSuchBucket() -> throw request.noSuchBucket();
    };
  }

  private static Optional<Duration> delay(Archive archive, String tier) {
    return switch (tier) {
      case "Expedited" -> archive.expedited();
      case "Bulk" -> Optional.of(archive.bulk());
      default -> Optional.of(archive.standard());
    };
  }
}
