package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.document.MfaDelete;
import ninebark.gateway.protocol.document.ReplicationDocument;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.parameter.ImportHeaders;
import ninebark.gateway.s3.targets.Bandwidth;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.s3.targets.ComparisonFormat.Answer;
import ninebark.gateway.s3.targets.ReplicatedSettings;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Requester;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replication configurations. {@code ReplicationTest} of the module deploy has a second store. */
@Covers({
  S3Operation.PUT_BUCKET_REPLICATION,
  S3Operation.GET_BUCKET_REPLICATION,
  S3Operation.DELETE_BUCKET_REPLICATION
})
class BucketReplicationTest {
  private static final String BUCKET = "/copied";
  private static final String TARGET = BUCKET + "?replication";
  private static final String ENABLED =
      "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

  private TestStore store;
  private SignedHttp http;
  private String arn;

  @BeforeEach
  void open() throws IOException {
    open(TestStore.start());
  }

  private void open(TestStore started) throws IOException {
    store = started;
    http = SignedHttp.root(store);
    http.put(BUCKET, "");
    arn = addTarget("other");
  }

  private String addTarget(String host) throws IOException {
    var other =
        new ReplicationTarget(
            URI.create("http://" + host + ":9000"),
            "copied",
            "key",
            "secret",
            Bandwidth.UNLIMITED,
            false);
    store.replicationTargets().add(bucket("copied"), other);
    return other.arn();
  }

  @AfterEach
  void close() {
    store.close();
  }

  private static String rules(String destination, String more) {
    return """
    <ReplicationConfiguration><Role/><Rule><ID>a</ID><Status>Enabled</Status>\
    <Priority>1</Priority><Filter><Prefix>in/</Prefix></Filter>%s\
    <Destination><Bucket>%s</Bucket></Destination></Rule></ReplicationConfiguration>\
    """
        .formatted(more, destination);
  }

  @Test
  @Tag("split")
  void a_bucket_with_versioning_is_replicated_to_a_declared_target() {
    assertThat(http.put(TARGET, rules(arn, "")).outcome()).isEqualTo("400 InvalidRequest");
    http.put(BUCKET + "?versioning", ENABLED);
    assertThat(http.put(TARGET, rules("arn:aws:s3:::elsewhere", "")).outcome())
        .isEqualTo("400 InvalidArgument");
    assertThat(http.get(TARGET).outcome()).isEqualTo("404 ReplicationConfigurationNotFoundError");

    assertThat(http.put(TARGET, rules(arn, "")).outcome()).isEqualTo("200");
    assertThat(http.get(TARGET).text()).contains(arn);
    assertThat(http.put(BUCKET + "?versioning", ENABLED.replace("Enabled", "Suspended")).outcome())
        .isEqualTo("409 InvalidBucketState");
    http.put(BUCKET + "/in/key", "text");
    http.put(BUCKET + "/other", "text");
    assertThat(http.head(BUCKET + "/in/key").header("x-amz-replication-status"))
        .isEqualTo("PENDING");
    assertThat(http.head(BUCKET + "/other").header("x-amz-replication-status")).isEmpty();

    assertThat(http.delete(TARGET).status()).isEqualTo(200);
    assertThat(http.get(TARGET).outcome()).isEqualTo("404 ReplicationConfigurationNotFoundError");
    assertThat(http.head(BUCKET + "/in/key").header("x-amz-replication-status")).isEmpty();
  }

  @Test
  void a_target_is_named_by_the_arn_of_its_bucket_and_the_document_stays_as_it_was_put() {
    http.put(BUCKET + "?versioning", ENABLED);
    var document = rules("arn:aws:s3:::copied", "\n  ");

    assertThat(http.put(TARGET, document).outcome()).isEqualTo("200");
    assertThat(http.put(BUCKET + "?replication-reset&arn=" + arn, "").status()).isEqualTo(200);

    assertThat(http.get(TARGET).text()).isEqualTo(document);
    assertThat(http.get(BUCKET + "?replication-metrics=2").text()).contains(arn);
    http.put(BUCKET + "/in/key", "text");
    assertThat(http.head(BUCKET + "/in/key").header("x-amz-replication-status"))
        .isEqualTo("PENDING");
  }

  @Test
  void the_name_of_several_targets_is_refused_unless_the_rules_use_one_of_them()
      throws IOException {
    http.put(BUCKET + "?versioning", ENABLED);
    var third = addTarget("third");
    var document = rules("arn:aws:s3:::copied", "");

    var refused = http.put(TARGET, document);
    assertThat(refused.outcome()).isEqualTo("400 InvalidArgument");
    assertThat(refused.text()).contains("ambiguous: 2 targets");

    http.put(TARGET, rules(third, ""));
    assertThat(http.put(TARGET, document).outcome()).isEqualTo("200");
    assertThat(http.get(BUCKET + "?replication-metrics=2").text())
        .contains(third)
        .doesNotContain(arn);
  }

  @Test
  void a_client_names_neither_a_target_of_another_bucket_nor_one_before_the_document() {
    http.put("/own", "");
    http.put("/own?versioning", ENABLED);
    var document = rules("arn:aws:s3:::copied", "");

    assertThat(http.put("/own?replication", document).outcome()).isEqualTo("400 InvalidArgument");
    assertThat(http.put("/own?replication", arn + "\n" + document).outcome())
        .isEqualTo("400 MalformedXML");
  }

  @Test
  void rules_of_the_first_schema_need_no_priorities_and_copy_delete_markers() {
    http.put(BUCKET + "?versioning", ENABLED);
    var rule =
        "<Rule><Status>Enabled</Status><Prefix>%s</Prefix><Destination><Bucket>"
            + arn
            + "</Bucket></Destination></Rule>";
    var two = "<ReplicationConfiguration>" + rule + rule + "</ReplicationConfiguration>";

    assertThat(http.put(TARGET, two.formatted("a/", "a/b")).outcome())
        .isEqualTo("400 InvalidRequest");
    assertThat(
            http.put(TARGET, two.formatted("a/", "b/").replace("<Rule>", "<Rule><ID>same</ID>"))
                .outcome())
        .isEqualTo("400 InvalidArgument");
    assertThat(http.put(TARGET, two.formatted("a/", "b/")).outcome()).isEqualTo("200");
    assertThat(ReplicationDocument.KIND.parser().apply(http.get(TARGET).text()).rules())
        .hasSize(2)
        .allMatch(ReplicationDocument.Rule::copiesMarkers);
  }

  @Test
  @Covers(S3Operation.COMPARE_VERSIONS)
  @Tag("split")
  void a_source_with_the_right_learns_which_of_its_versions_are_missing() throws IOException {
    http.put(BUCKET + "/key", "text");
    var bucket = store.index.findBucket("copied").orElseThrow();
    var terms = new ComparisonFormat.Terms(Instant.MAX, Instant.EPOCH, false);
    var head = new Query.HeadObject(bucket.id(), new ObjectKey("key"));
    var here = terms.summarize(VersionState.of(store.index.query(head).hit().orElseThrow()));
    var other =
        new VersionState(new ObjectKey("other"), VersionId.NULL, Instant.EPOCH, Optional.empty());
    var ends = List.of(Optional.of(new ObjectKey("a")), Optional.<ObjectKey>empty());
    var body =
        ComparisonFormat.encode(
            new ComparisonFormat.Request(
                terms, Optional.empty(), ends, List.of(here, terms.summarize(other))));
    var target = BUCKET + "?replication-compare";

    var response = ComparisonFormat.decodeResponse(http.send("POST", target, body).bytes());

    assertThat(response.digests()).containsExactly(0L, here.all());
    assertThat(response.answers()).containsExactly(Answer.EQUAL, Answer.MISSING);
    var everyone =
        """
        {"Statement": {"Effect": "Allow", "Principal": {"AWS": "%s"}, "Action": "s3:*",
          "Resource": ["arn:aws:s3:::copied", "arn:aws:s3:::copied/*"]}}
        """;
    http.delete(BUCKET + "?publicAccessBlock");
    assertThat(http.put(BUCKET + "?policy", everyone.formatted("*")).status()).isEqualTo(204);
    assertThat(SignedHttp.other(store).send("POST", target, body).status()).isEqualTo(403);
    assertThat(SignedHttp.anonymous(store).send("POST", target, body).status()).isEqualTo(403);
    body[body.length / 2] ^= 1;
    assertThat(http.send("POST", target, body).outcome()).isEqualTo("400 InvalidRequest");
  }

  /** A source doubts each comparison that began before the start of its target. */
  @Test
  void a_target_whose_clock_was_ahead_at_its_start_names_one_start_in_the_past()
      throws IOException {
    var terms = new ComparisonFormat.Terms(Instant.EPOCH, Instant.EPOCH, false);
    var probe =
        ComparisonFormat.encode(
            new ComparisonFormat.Request(terms, Optional.empty(), List.of(), List.of()));
    var target = BUCKET + "?replication-compare";
    store.clockOffset = Duration.ofMinutes(-10);

    var first = ComparisonFormat.decodeResponse(http.send("POST", target, probe).bytes());
    store.clockOffset = Duration.ofMinutes(-9);
    var second = ComparisonFormat.decodeResponse(http.send("POST", target, probe).bytes());

    assertThat(first.started()).isBeforeOrEqualTo(first.now());
    assertThat(second.started()).isEqualTo(first.started());
  }

  @Test
  @Tag("split")
  void a_renamed_object_is_not_completed_because_its_source_was() throws IOException {
    http.put(BUCKET + "?versioning", ENABLED);
    http.put(TARGET, rules(arn, ""));
    http.put(BUCKET + "/in/old", "text");
    var bucket = store.index.findBucket("copied").orElseThrow().id();
    var mark = new ReplicationMark(arn, ReplicationMark.State.COMPLETED, "");
    store.index.submit(
        new Command.ReportReplication(
            bucket, new ObjectKey("in/old"), VersionSelector.CURRENT, mark, Optional.empty()));
    assertThat(http.head(BUCKET + "/in/old").header("x-amz-replication-status"))
        .isEqualTo("COMPLETED");

    http.put(BUCKET + "/in/new?renameObject", "", "x-amz-rename-source: copied/in/old");

    assertThat(http.head(BUCKET + "/in/new").header("x-amz-replication-status"))
        .isEqualTo("PENDING");
  }

  @Test
  void metrics_and_time_control_come_back_as_they_were_put() throws IOException {

    http.put(BUCKET + "?versioning", ENABLED);
    for (var name : List.of("Metrics", "ReplicationTime")) {
      var setting =
          rules(arn, "")
              .replace("</Bucket>", "</Bucket><" + name + "><Status>%s</Status></" + name + ">");
      for (var status : List.of("Enabled", "Disabled")) {
        assertThat(http.put(TARGET, setting.formatted(status)).status()).isEqualTo(200);
        assertThat(http.get(TARGET).text()).isEqualTo(setting.formatted(status));
      }
    }
  }

  @Test
  void a_rule_without_an_id_gets_the_same_one_each_time() {
    http.put(BUCKET + "?versioning", ENABLED);
    var document = rules(arn, "").replace("<ID>a</ID>", "");
    assertThat(http.put(TARGET, document).status()).isEqualTo(200);
    var stored = http.get(TARGET);
    var rule = stored.xml().all("Rule").getFirst();
    assertThat(rule.required("ID")).isNotEmpty();
    assertThat(rule.all("Filter").getFirst().required("Prefix")).isEqualTo("in/");

    http.put(TARGET, document);
    assertThat(http.get(TARGET).text()).isEqualTo(stored.text());
  }

  @Test
  @Covers({
    S3Operation.GET_BUCKET_REPLICATION_METRICS,
    S3Operation.GET_BUCKET_REPLICATION_RESYNC,
    S3Operation.PUT_BUCKET_REPLICATION_RESYNC
  })
  @Tag("split")
  void clients_of_minio_see_what_waits_and_start_a_resync() {
    http.put(BUCKET + "?versioning", ENABLED);
    var start = BUCKET + "?replication-reset&reset-id=r&arn=";
    assertThat(http.put(start + arn, "").outcome())
        .isEqualTo("404 ReplicationConfigurationNotFoundError");
    http.put(TARGET, rules(arn, ""));
    http.put(BUCKET + "/in/key", "text");
    assertThat(http.get(BUCKET + "?replication-metrics=2").text())
        .contains("\"" + arn + "\"", "\"queued\":{\"curr\":{\"count\":1}}");
    var status = BUCKET + "?replication-reset-status&arn=" + arn;
    assertThat(http.get(status).text()).contains("\"resyncStatus\":\"Completed\"");
    assertThat(http.put(start + "other", "").outcome()).isEqualTo("400 InvalidArgument");
    assertThat(http.put(start + arn, "").text()).contains("\"resetid\":\"r\"");
    assertThat(http.get(status).text()).contains("\"resyncStatus\":\"Ongoing\"");
    assertThat(http.put(start + arn + "&older-than=24h0m0s", "").outcome())
        .isEqualTo("501 NotImplemented");
  }

  @Test
  void a_replica_does_not_replace_a_locked_version_without_an_id() {
    http.put(BUCKET + "/key", "locked");
    http.put(BUCKET + "?versioning", ENABLED);
    try (var s3 = store.sdk()) {
      s3.putObjectLockConfiguration(
          r -> r.bucket("copied").objectLockConfiguration(c -> c.objectLockEnabled("Enabled")));
      s3.putObjectLegalHold(r -> r.bucket("copied").key("key").legalHold(h -> h.status("ON")));
    }

    var later = ImportHeaders.LAST_MODIFIED + ": 2126-12-24T18:30:00Z";
    assertThat(
            http.put(BUCKET + "/key", "other", later, ReplicationHeader.NAME + ": true").status())
        .isEqualTo(409);
    assertThat(http.delete(BUCKET + "/key", later).status()).isEqualTo(409);

    assertThat(http.get(BUCKET + "/key").text()).isEqualTo("locked");
  }

  @Test
  void an_object_that_is_older_than_its_rule_has_no_status() throws InterruptedException {
    http.put(BUCKET + "?versioning", ENABLED);
    http.put(BUCKET + "/in/old", "text");
    Waiting.awaitNextMillisecond();

    http.put(TARGET, rules(arn, ""));

    assertThat(http.head(BUCKET + "/in/old").header("x-amz-replication-status")).isEmpty();
  }

  @Test
  void a_replica_that_began_before_the_feed_is_known_as_one_of_another_site() throws IOException {
    http.put(BUCKET + "?versioning", ENABLED);

    var response =
        http.putSlowly(
            BUCKET + "/in/key",
            "text",
            ReplicationHeader.NAME + ": true",
            () -> http.put(TARGET, rules(arn, "")));

    assertThat(response.status()).isEqualTo(200);
    var id = bucket("copied").id();
    var feed = store.index.query(new Query.FindFeed(id, new ObjectKey("in/key"))).orElseThrow();
    assertThat(store.index.query(new Query.ListChanges(feed.partition(), id, 0, 10)))
        .map(change -> change.requester().map(Requester::isReplication))
        .containsExactly(Optional.of(true));
  }

  @Test
  void the_later_change_of_a_setting_wins_at_both_sites() throws Exception {
    var settings = new ReplicatedSettings(store.index, store.destinations(), _ -> true);
    http.put("/here", "");
    http.put("/there", "");
    http.put("/here?tagging", tags("first"));
    Waiting.awaitNextMillisecond();
    http.put("/there?tagging", tags("second"));
    http.delete("/here?publicAccessBlock");

    var all = ReplicatedSettings.of(store.index, bucket("here")).allOrNothing();
    assertThat(settings.merge(bucket("there"), all).later()).containsExactly("tagging");
    assertThat(http.get("/there?publicAccessBlock").status()).isEqualTo(200);
    assertThat(copy(settings, "here", "there").later()).containsExactly("tagging");
    assertThat(copy(settings, "there", "here").later()).isEmpty();
    for (var bucket : List.of("/here", "/there")) {
      assertThat(http.get(bucket + "?tagging").text()).contains("second");
      assertThat(http.get(bucket + "?publicAccessBlock").status()).isEqualTo(404);
    }
    http.delete("/here?tagging");
    assertThat(copy(settings, "there", "here").later()).containsExactly("tagging");
    copy(settings, "here", "there");
    assertThat(http.get("/there?tagging").status()).isEqualTo(404);
  }

  @ParameterizedTest
  @CsvSource({"mfa-delete,", "lifecycle,<LifecycleConfiguration/>", "ninebark-origin,x", "a b,x"})
  void another_site_neither_ends_mfa_delete_nor_writes_documents_of_the_store(
      String kind, String text) throws IOException {
    http.put("/here", "");
    store.index.submit(
        new Command.PutDocument(bucket("here").id(), DocumentName.MFA_DELETE, MfaDelete.DOCUMENT));
    var before = bucket("here").documents();
    var setting =
        new ReplicatedSettings.Setting(
            Instant.parse("2126-12-24T18:30:00Z"), Optional.ofNullable(text));
    var sent =
        new ReplicatedSettings.Settings(TestStore.ROOT.value(), Map.of(kind, setting), false);

    var merged =
        new ReplicatedSettings(store.index, store.destinations(), _ -> true)
            .merge(bucket("here"), sent);

    assertThat(merged.refused()).containsOnlyKeys(kind);
    assertThat(bucket("here").documents())
        .filteredOn(name -> !name.equals(DocumentName.SHARED))
        .containsExactlyInAnyOrderElementsOf(before);
  }

  private ReplicatedSettings.Merged copy(ReplicatedSettings settings, String from, String to)
      throws IOException {
    return settings.merge(bucket(to), ReplicatedSettings.of(store.index, bucket(from)));
  }

  private Bucket bucket(String name) throws IOException {
    return store.index.findBucket(name).orElseThrow();
  }

  private static String tags(String value) {
    return "<Tagging><TagSet><Tag><Key>k</Key><Value>%s</Value></Tag></TagSet></Tagging>"
        .formatted(value);
  }

  @Test
  void notifications_are_replicated_only_if_the_other_site_has_their_destination()
      throws IOException {
    var rules =
        """
        <NotificationConfiguration><QueueConfiguration><Id>a</Id>\
        <Queue>arn:minio:sqs::other:webhook</Queue><Event>s3:ObjectCreated:*</Event>\
        </QueueConfiguration></NotificationConfiguration>\
        """;
    http.put("/here", "");
    var changed = Instant.parse("2126-12-24T18:30:00Z");
    var sent =
        new ReplicatedSettings.Settings(
            TestStore.ROOT.value(),
            Map.of(
                "notification",
                new ReplicatedSettings.Setting(changed, Optional.of(rules)),
                "cors",
                new ReplicatedSettings.Setting(changed, Optional.of("<CORSConfiguration/>"))),
            false);
    var merged =
        new ReplicatedSettings(store.index, store.destinations(), _ -> true)
            .merge(bucket("here"), sent);
    assertThat(merged.refused().get("notification")).contains("other:webhook");
    assertThat(bucket("here").documents()).contains(DocumentName.of("cors"));
  }

  @ParameterizedTest
  @CsvSource({
    "<DeleteMarkerReplication><Status>Maybe</Status></DeleteMarkerReplication>,400 MalformedXML",
    "<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Enabled</Status></SseKmsEncryptedObjects></SourceSelectionCriteria>,501"
        + " NotImplemented"
  })
  void a_rule_that_would_have_no_effect_is_refused(String element, String outcome) {
    http.put(BUCKET + "?versioning", ENABLED);
    assertThat(http.put(TARGET, rules(arn, element)).outcome()).isEqualTo(outcome);
  }
}
