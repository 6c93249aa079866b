package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.events.notification.EventRecord;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.gateway.protocol.document.NotificationDocument.Rule;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Query;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** GET and PUT /bucket?notification. */
record BucketNotification(Backend backend) {
  private static final Logger LOG = LoggerFactory.getLogger(BucketNotification.class);
  private static final String SKIP_VALIDATION = "x-amz-skip-destination-validation";

  S3Response get(S3Request request) throws IOException {
    return BucketSettings.response(
        backend
            .documents()
            .text(request.bucket(), NotificationDocument.KIND.name())
            .orElseGet(() ->
                XmlWriter.document(NotificationDocument.ROOT, 256)
                    .close(NotificationDocument.ROOT)
                    .string()),
        BucketSettings.XML,
        Headers.EMPTY);
  }

  /** Replaces the configuration. An empty one ends the notifications. */
  S3Response put(S3Request request) throws IOException {
    var document = NotificationDocument.KIND.parser().apply(RequestDocument.text(request, backend));
    var destinations = document.rules().stream().map(Rule::destination).collect(Collectors.toSet());
    // Not in the parser, which also reads stored documents.
    if (document.rules().stream().map(Rule::id).distinct().count() < document.rules().size()) {
      throw S3Error.INVALID_ARGUMENT.because(
          "Same ID used for multiple configurations. IDs must be unique.");
    }
    if (NotificationDocument.isTooLong(document.text())) {
      throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.with(
          "MaxMessageLengthBytes", NotificationDocument.MAX_BYTES);
    }
    for (var arn : destinations) {
      if (backend.destinations().find(arn).isEmpty()) {
        throw refused(
            arn,
            "A specified destination ARN does not exist or is not well-formed: %s. The operator"
                    .formatted(arn)
                + " declares destinations by 'ninebark bucket events add' or in the configuration.");
      }
    }
    if (!request.headers().first(SKIP_VALIDATION).orElse("").equalsIgnoreCase("true")) {
      // One that was tested before may be offline now, which must not prevent other changes.
      var known = known(request);
      sendTests(request, destinations.stream().filter(arn -> !known.contains(arn)).toList());
    }
    BucketSettings.change(
        request,
        backend,
        new Command.SetNotifications(request.bucket().id(), document.text(), destinations),
        "");
    return S3Response.ok();
  }

  private Set<String> known(S3Request request) throws IOException {
    return backend
        .index()
        .query(new Query.ReadDocument(request.bucket().id(), DocumentName.NOTIFICATION))
        .map(NotificationDocument.KIND.parser())
        .stream()
        .flatMap(before -> before.rules().stream())
        .map(Rule::destination)
        .collect(Collectors.toSet());
  }

  /** Checks each destination, and refuses the configuration if one fails. */
  private void sendTests(S3Request request, List<String> destinations) throws IOException {
    var message =
        EventRecord.test(request.bucket().name().value(), request.requestId(), request.now());
    for (var arn : destinations) {
      try {
        backend.destinations().find(arn).orElseThrow().check(request.requestId(), message);
      } catch (InterruptedException stopping) {
        Thread.currentThread().interrupt();
        throw new IOException("the server is stopping", stopping);
      } catch (IOException failure) {
        // Owners of buckets need not know the operator's network.
        LOG.warn("{} failed its test: {}", arn, failure.toString());
        throw refused(
            arn,
            ("Unable to validate the following destination configurations: %1$s failed its"
                    + " test. The operator finds the reason by 'ninebark bucket events test %1$s'.")
                .formatted(arn));
      }
    }
  }

  private static S3Exception refused(String arn, String message) {
    return S3Error.INVALID_ARGUMENT
        .because(message)
        .with("ArgumentName", arn)
        .with("ArgumentValue", message);
  }
}
