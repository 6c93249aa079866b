package ninebark.gateway.events.notification;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.gateway.protocol.document.S3Event;
import ninebark.metadata.Bucket;
import ninebark.metadata.Change;
import ninebark.metadata.ETag;
import ninebark.metadata.Requester;
import ninebark.metadata.Retention;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * The messages of S3 about events, with the fields {@code EventName} and {@code Key} that MinIO
 * adds to them. They are joined from texts, which takes a fraction of a generator's time for each
 * upload. All values that a user can choose pass {@link #quoted}.
 */
public final class EventRecord {
  /** Principal and address of changes by the store itself. */
  private static final String SERVICE = "s3.amazonaws.com";

  /** Event of a message about changes that were dropped before they could be sent. */
  private static final String MISSED = "ninebark:EventsMissed";

  private static final HexFormat UPPER_HEX = HexFormat.of().withUpperCase();

  private EventRecord() {}

  /** A change with the rule that selects it. */
  record Selected(NotificationDocument.Rule rule, Change change) {}

  static byte[] of(Bucket bucket, NotificationDocument.Rule rule, Change change) {
    return bytes("{" + fields(bucket, rule, change, "") + "}");
  }

  /** Returns a message with several records, which S3's format allows but S3 does not send. */
  static byte[] of(Bucket bucket, List<Selected> changes) {
    var message = new StringJoiner(",", "{\"Records\":[", "]}");
    changes.forEach(each -> message.add(record(bucket, each.rule(), each.change(), "")));
    return bytes(message.toString());
  }

  /**
   * Returns the line that MinIO's clients expect, which begins the names of events with s3.
   *
   * @param position after which the client's next request continues
   */
  public static byte[] line(
      Bucket bucket, NotificationDocument.Rule rule, Change change, String position) {
    return line(fields(bucket, rule, change, "s3:"), position);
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
      Bucket bucket, NotificationDocument.Rule rule, Change change, String scheme) {
    return ("\"EventName\":\"s3:" + eventOf(change))
        + ("\",\"Key\":" + quoted(bucket.name().value() + "/" + change.key().value()))
        + (",\"Records\":[" + record(bucket, rule, change, scheme) + "]");
  }

  private static String eventOf(Change change) {
    return S3Event.of(change.kind()).orElseThrow().label();
  }

  private static String record(
      Bucket bucket, NotificationDocument.Rule rule, Change change, String scheme) {
    var requester = change.requester();
    var principal = quoted(requester.map(Requester::principal).orElse(SERVICE));
    var address = quoted(requester.map(Requester::address).orElse(SERVICE));
    var requestId = quoted(requester.map(Requester::requestId).orElse(""));
    var name = bucket.name().value();
    // S3 increases the version for events with fields that others lack.
    return ("{\"eventVersion\":" + (change.detail().isPresent() ? "\"2.3\"" : "\"2.1\""))
        + (",\"eventSource\":\"aws:s3\",\"awsRegion\":" + quoted(bucket.region()))
        + (",\"eventTime\":" + quoted(change.time()))
        + (",\"eventName\":\"" + scheme + eventOf(change))
        + ("\",\"userIdentity\":{\"principalId\":" + principal)
        + ("},\"requestParameters\":{\"sourceIPAddress\":" + address)
        + ("},\"responseElements\":{\"x-amz-request-id\":" + requestId)
        + ("},\"s3\":{\"s3SchemaVersion\":\"1.0\",\"configurationId\":" + quoted(rule.id()))
        + (",\"bucket\":{\"name\":" + quoted(name))
        + (",\"ownerIdentity\":{\"principalId\":" + quoted(bucket.owner().value()))
        + ("},\"arn\":" + quoted("arn:aws:s3:::" + name))
        + ("},\"object\":" + object(bucket, change) + annotation(change))
        + ("}" + change.detail().map(detail -> detail(change.kind(), detail)).orElse("") + "}");
  }

  private static String object(Bucket bucket, Change change) {
    // As S3 encodes it: unquote_plus of Python and decodeURIComponent read it.
    var key = URLEncoder.encode(change.key().value(), StandardCharsets.UTF_8).replace("%2F", "/");
    boolean hasVersion =
        bucket.versioning() != Versioning.OFF || !change.version().equals(VersionId.NULL);
    return ("{\"key\":" + quoted(key) + content(change.length(), change.etag()))
        + (hasVersion ? ",\"versionId\":" + quoted(change.version().text()) : "")
        + (",\"sequencer\":\"" + sequencer(change.sequence()) + "\"}");
  }

  private static String content(long length, Optional<ETag> etag) {
    return etag.isEmpty() ? "" : ",\"size\":" + length + ",\"eTag\":" + quoted(etag.get().value());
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
      case Change.Detail.Annotation _, Change.Detail.Restored _ -> "";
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
