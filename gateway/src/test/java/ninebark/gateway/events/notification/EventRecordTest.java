package ninebark.gateway.events.notification;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.protocol.document.NotificationDocument;
import ninebark.gateway.protocol.document.NotificationDocument.KeyFilter;
import ninebark.gateway.protocol.document.S3Event;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.Change.Detail;
import ninebark.metadata.Change.Kind;
import ninebark.metadata.Command;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Reply;
import ninebark.metadata.Requester;
import ninebark.metadata.Retention;
import ninebark.metadata.VersionId;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Messages are valid JSON with the right values, whatever texts users have chosen. */
class EventRecordTest {
  private static final String HOSTILE = "\",\"Key\":\"\\\n\0ü😀%s";
  private static final String TIME = "2026-12-24T18:30:00.000Z";
  private static final Instant NOW = Instant.parse(TIME);
  private static final JsonMapper JSON = new JsonMapper();
  private static final NotificationDocument.Rule RULE =
      new NotificationDocument.Rule(
          HOSTILE, "arn", List.of(), Set.of(S3Event.values()), KeyFilter.ALL, KeyFilter.ALL);

  private final Bucket bucket =
      ((Reply.CreateBucket.Created)
              new MemoryIndex()
                  .submit(
                      new Command.CreateBucket(
                          new BucketName("photos"), new AccountId("owner"), "us-east-1")))
          .bucket();

  private static Change change(Kind kind, Optional<Detail> detail) {
    var requester = new Requester(HOSTILE, HOSTILE, HOSTILE, kind, false);
    return new Change(
        255,
        kind,
        new ObjectKey(HOSTILE),
        VersionId.NULL,
        Optional.of(new ETag("e\\")),
        4,
        NOW,
        Optional.of(requester),
        detail);
  }

  private JsonNode recordOf(Kind kind, Detail detail) {
    return JSON.readTree(EventRecord.of(bucket, RULE, change(kind, Optional.of(detail))))
        .at("/Records/0");
  }

  @Test
  void texts_of_users_stay_values() {
    var change = change(Kind.PUT, Optional.empty());
    var message = JSON.readTree(EventRecord.of(bucket, RULE, change));

    assertThat(message.get("Key").asString()).isEqualTo("photos/" + HOSTILE);
    var record = message.at("/Records/0");
    assertThat(
            List.of(
                "/userIdentity/principalId",
                "/requestParameters/sourceIPAddress",
                "/responseElements/x-amz-request-id",
                "/s3/configurationId"))
        .allSatisfy(path -> assertThat(record.at(path).asString()).isEqualTo(HOSTILE));
    assertThat(record.at("/eventTime").asString()).isEqualTo(TIME);
    assertThat(record.at("/s3/object/eTag").asString()).isEqualTo("e\\");
    assertThat(record.at("/s3/object/sequencer").asString()).isEqualTo("00000000000000FF");
    var selected = new EventRecord.Selected(RULE, change);
    assertThat(JSON.readTree(EventRecord.of(bucket, List.of(selected, selected))).get("Records"))
        .containsExactly(record, record);
  }

  @Test
  void each_detail_has_the_fields_of_s3() {
    assertThat(
            recordOf(
                    Kind.PUT_ANNOTATION,
                    new Detail.Annotation(HOSTILE, 1, Optional.of(new ETag("e"))))
                .at("/s3/objectAnnotation/0/name")
                .asString())
        .isEqualTo(HOSTILE);
    assertThat(
            recordOf(Kind.FINISH_RESTORE, new Detail.Restored("GLACIER", NOW, NOW))
                .at("/glacierEventData/restoreEventData/lifecycleRestorationExpiryTime")
                .asString())
        .isEqualTo(TIME);
    assertThat(
            recordOf(Kind.TRANSITION, new Detail.Moved("GLACIER"))
                .at("/lifecycleEventData/transitionEventData/destinationStorageClass")
                .asString())
        .isEqualTo("GLACIER");
    assertThat(
            recordOf(Kind.ARCHIVE, new Detail.Archived(AccessTier.ARCHIVE_ACCESS))
                .at("/intelligentTieringEventData/destinationAccessTier")
                .asString())
        .isEqualTo("ARCHIVE_ACCESS");
    var retention = new Retention(Retention.Mode.COMPLIANCE, NOW);
    assertThat(
            recordOf(Kind.PUT_RETENTION, new Detail.Retained(Optional.of(retention), false))
                .at("/objectRetentionEventData/retainUntilDate")
                .asString())
        .isEqualTo(TIME);
    assertThat(
            recordOf(
                    Kind.FAIL_REPLICATION, new Detail.NotReplicated("rule", "target", NOW, HOSTILE))
                .at("/replicationEventData/failureReason")
                .asString())
        .isEqualTo(HOSTILE);
  }

  @Test
  void metadata_has_the_form_of_minio() {
    var headers =
        List.of(
            new Header("content-type", "a\"b"), new Header("x-amz-meta-my-room", "\u00c3\u00bc"));
    var record = recordOf(Kind.PUT, new Detail.Described(headers));

    assertThat(record.at("/eventVersion").asString()).isEqualTo("2.1");
    assertThat(record.at("/s3/object/contentType").asString()).isEqualTo("a\"b");
    assertThat(record.at("/s3/object/userMetadata/X-Amz-Meta-My-Room").asString()).isEqualTo("ü");
  }

  @Test
  void a_gap_names_its_size_and_the_next_change() {
    var message = JSON.readTree(EventRecord.gap("photos", 16, 3, NOW));

    assertThat(message.get("Count").asLong()).isEqualTo(3);
    assertThat(message.get("NextSequencer").asString()).isEqualTo("0000000000000010");
    assertThat(JSON.readTree(EventRecord.missedLine(HOSTILE)).get("Position").asString())
        .isEqualTo(HOSTILE);
  }
}
