package ninebark.gateway.events.notification;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.gateway.protocol.document.S3Event;
import ninebark.gateway.protocol.request.RequestIds;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ETag;
import ninebark.metadata.Requester;
import ninebark.metadata.Retention;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * The messages of S3 about events, with the fields that MinIO adds to them. They are joined from
 * texts, which takes a fraction of a generator's time for each upload. All values that a user can
 * choose pass {@link #quoted}.
 */
public final class EventRecord {
  /** Principal and address of changes by the store itself. */
  private static final String SERVICE = "s3.amazonaws.com";

  /** Event of a message about changes that were dropped before they could be sent. */
  private static final String MISSED = "ninebark:EventsMissed";

  private static final HexFormat UPPER_HEX = HexFormat.of().withUpperCase();

  private EventRecord() {}

  private enum Form {
    /** For a destination, as S3 sends it. */
    MESSAGE,
    /**
     * For a client that watches, as MinIO sends it: names of events begin with s3, and keys are not
     * encoded.
     */
    LINE
  }

  /** A change with the rule that selects it. */
  record Selected(NotificationDocument.Rule rule, Change change) {}

  static byte[] of(Bucket bucket, NotificationDocument.Rule rule, Change change) {
    return bytes("{" + fields(bucket, rule, change, Form.MESSAGE) + "}");
  }

  /** Returns a message with several records, which S3's format allows but S3 does not send. */
  static byte[] of(Bucket bucket, List<Selected> changes) {
    var message = new StringJoiner(",", "{\"Records\":[", "]}");
    changes.forEach(each -> message.add(record(bucket, each.rule(), each.change(), Form.MESSAGE)));
    return bytes(message.toString());
  }

  /**
   * Returns the line that MinIO's clients expect.
   *
   * @param position after which the client's next request continues
   */
  public static byte[] line(
      Bucket bucket, NotificationDocument.Rule rule, Change change, String position) {
    return line(fields(bucket, rule, change, Form.LINE), position);
  }

  /** Returns a line about changes that are no longer kept. */
  public static byte[] missedLine(String position) {
    return line("\"Event\":" + quoted(MISSED) + ",\"Records\":[]", position);
  }

  /** Returns a line without records, which MinIO's clients ignore. */
  public static byte[] idleLine(String position) {
    return line("\"Records\":[]", position);
  }

  private static byte[] line(String fields, String position) {
    return bytes("{" + fields + ",\"Position\":" + quoted(position) + "}\n");
  }

  private static String fields(
      Bucket bucket, NotificationDocument.Rule rule, Change change, Form form) {
    return ("\"EventName\":\"s3:" + eventOf(change))
        + ("\",\"Key\":" + quoted(bucket.name().value() + "/" + change.key().value()))
        + (",\"Records\":[" + record(bucket, rule, change, form) + "]");
  }

  private static String eventOf(Change change) {
    return S3Event.of(change.kind()).orElseThrow().label();
  }

  private static String record(
      Bucket bucket, NotificationDocument.Rule rule, Change change, Form form) {
    var requester = change.requester();
    var principal = quoted(requester.map(Requester::principal).orElse(SERVICE));
    var address =
        quoted(requester.map(Requester::address).filter(text -> !text.isEmpty()).orElse(SERVICE));
    var requestId = requester.map(Requester::requestId).orElse("");
    var detail =
        change
            .detail()
            .filter(each ->
                !(each instanceof Change.Detail.Described) && change.kind() != Change.Kind.DELETE);
    var name = bucket.name().value();
    // S3 increases the version for events with fields that others lack.
    return ("{\"eventVersion\":" + (detail.isPresent() ? "\"2.3\"" : "\"2.1\""))
        + (",\"eventSource\":\"aws:s3\",\"awsRegion\":" + quoted(bucket.region()))
        + (",\"eventTime\":" + quoted(change.time()))
        + (",\"eventName\":\"" + (form == Form.LINE ? "s3:" : "") + eventOf(change))
        + ("\",\"userIdentity\":{\"principalId\":" + principal)
        + ("},\"requestParameters\":{\"sourceIPAddress\":" + address)
        + ("},\"responseElements\":{\"x-amz-request-id\":" + quoted(requestId))
        + (",\"x-amz-id-2\":" + quoted(RequestIds.extended(requestId)))
        + ("},\"s3\":{\"s3SchemaVersion\":\"1.0\",\"configurationId\":" + quoted(rule.id()))
        + (",\"bucket\":{\"name\":" + quoted(name))
        + (",\"ownerIdentity\":{\"principalId\":" + quoted(bucket.owner().value()))
        + ("},\"arn\":" + quoted("arn:aws:s3:::" + name))
        + ("},\"object\":" + object(bucket, change, form) + annotation(change))
        + ("}" + detail.map(each -> detail(change.kind(), each)).orElse("") + "}");
  }

  private static String object(Bucket bucket, Change change, Form form) {
    var key =
        switch (form) {
          // As S3 encodes it: unquote_plus of Python reads it.
          case MESSAGE ->
              URLEncoder.encode(change.key().value(), StandardCharsets.UTF_8).replace("%2F", "/");
          case LINE -> change.key().value();
        };
    boolean hasVersion =
        bucket.versioning() != Versioning.OFF || !change.version().equals(VersionId.NULL);
    return ("{\"key\":" + quoted(key) + content(change.length(), change.etag()) + metadata(change))
        + (hasVersion ? ",\"versionId\":" + quoted(change.version().text()) : "")
        + (",\"sequencer\":\"" + sequencer(change.sequence()) + "\"}");
  }

  private static String content(long length, Optional<ETag> etag) {
    return etag.isEmpty() ? "" : ",\"size\":" + length + ",\"eTag\":" + quoted(etag.get().value());
  }

  private static String metadata(Change change) {
    if (!(change.detail().orElse(null) instanceof Change.Detail.Described(var headers))) {
      return "";
    }
    var type = "";
    var all = new StringJoiner(",", ",\"userMetadata\":{", "}");
    for (var header : headers) {
      var value = quoted(Headers.text(header.value()));
      all.add(quoted(Headers.minioName(header.name())) + ":" + value);
      if (header.name().equals("content-type")) {
        type = ",\"contentType\":" + value;
      }
    }
    return type + all;
  }

  private static String annotation(Change change) {
    return change.detail().orElse(null)
            instanceof Change.Detail.Annotation(var name, long length, var etag)
        ? ",\"objectAnnotation\":[{\"name\":" + quoted(name) + content(length, etag) + "}]"
        : "";
  }

  /** Returns the fields that S3 adds to the records of some events. */
  private static String detail(Change.Kind kind, Change.Detail detail) {
    return switch (detail) {
      case Change.Detail.Restored(var storageClass, _, var expires)
          when kind == Change.Kind.FINISH_RESTORE ->
          """
          ,"glacierEventData":{"restoreEventData":{"lifecycleRestorationExpiryTime":%s,\
          "lifecycleRestoreStorageClass":%s}}\
          """
              .formatted(quoted(expires), quoted(storageClass));
      case Change.Detail.Annotation _, Change.Detail.Described _, Change.Detail.Restored _ -> "";
      case Change.Detail.Moved(var storageClass) ->
          ",\"lifecycleEventData\":{\"transitionEventData\":{\"destinationStorageClass\":%s}}"
              .formatted(quoted(storageClass));
      case Change.Detail.Archived(var tier) ->
          ",\"intelligentTieringEventData\":{\"destinationAccessTier\":%s}"
              .formatted(quoted(tier.name()));
      case Change.Detail.Retained(var retention, _) ->
          ",\"objectRetentionEventData\":{%s}"
              .formatted(retention.map(EventRecord::retention).orElse(""));
      case Change.Detail.NotReplicated(var rule, var target, var written, var reason) ->
          """
          ,"replicationEventData":{"replicationRuleId":%s,"destinationBucket":%s,\
          "s3Operation":"OBJECT_PUT","requestTime":%s,"failureReason":%s}\
          """
              .formatted(quoted(rule), quoted(target), quoted(written), quoted(reason));
    };
  }

  private static String retention(Retention retention) {
    return "\"mode\":%s,\"retainUntilDate\":%s"
        .formatted(quoted(retention.mode().name()), quoted(retention.until()));
  }

  /**
   * Returns the message about changes that are lost to a destination. S3 has none like it.
   *
   * @param next number of the first change after them
   */
  static byte[] gap(String bucket, long next, long count, Instant now) {
    return bytes(
        """
        {"Service":"Ninebark","Event":%s,"Time":%s,"Bucket":%s,"Count":%s,"NextSequencer":%s}\
        """
            .formatted(
                quoted(MISSED), quoted(now), quoted(bucket), count, quoted(sequencer(next))));
  }

  private static String sequencer(long sequence) {
    return UPPER_HEX.toHexDigits(sequence);
  }

  /** Returns the message that S3 sends when a configuration is set. */
  public static byte[] test(String bucket, String requestId, Instant now) {
    return bytes(
        """
        {"Service":"Amazon S3","Event":"s3:TestEvent","Time":%s,"Bucket":%s,"RequestId":%s}\
        """
            .formatted(quoted(now), quoted(bucket), quoted(requestId)));
  }

  private static String quoted(Instant time) {
    return '"' + HttpDates.xmlMillis(time) + '"';
  }

  private static String quoted(String text) {
    for (int at = 0; at < text.length(); at++) {
      char each = text.charAt(at);
      if (each < ' ' || each == '"' || each == '\\') {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsCharArray(text)) + '"';
      }
    }
    return '"' + text + '"';
  }

  private static byte[] bytes(String message) {
    return message.getBytes(StandardCharsets.UTF_8);
  }
}
