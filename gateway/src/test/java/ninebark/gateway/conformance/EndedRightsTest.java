package ninebark.gateway.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.gateway.protocol.document.MfaDelete;
import ninebark.gateway.s3.targets.ComparisonFormat;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Versioning;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A request that its client keeps open has no effect after the client's right has ended. Instead of
 * waiting, the tests advance the clock of the gateway while a request is open.
 */
@Timeout(120)
@Tag("gate")
class EndedRightsTest {
  /** Longer than the rights, links and forms of these tests last. */
  private static final Duration LATER = Duration.ofMinutes(10);

  private static final Duration SHORT = Duration.ofMinutes(5);
  private static final String ALLOW_ALL = statement("Allow", "*", "");
  private static final String EVENTS = "events=s3%3AObjectCreated%3A%2A";

  private static TestStore store;
  private static SignedHttp root;
  private static SignedHttp iam;
  private static HttpClient client;
  private static int testCount;

  private String name;
  private String bucket;
  private String keyId;
  private String secret;
  private SignedHttp user;

  /** The ways in which the right of a user ends. */
  private enum End {
    TIME_CONDITION,
    USER_POLICY,
    BUCKET_POLICY,
    DELETED_KEY
  }

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = SignedHttp.root(store);
    iam = SignedHttp.of(store, "iam", TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    client = HttpClient.newHttpClient();
  }

  @AfterAll
  static void close() {
    client.shutdownNow();
    store.close();
  }

  @BeforeEach
  void addUserAndBucket() {
    name = "contractor-" + testCount++;
    bucket = "/" + name;
    TestBuckets.make(root, name);
    root.put(bucket + "/plan", "old");
    var _ = call("CreateUser");
    var created = call("CreateAccessKey");
    keyId = element(created, "AccessKeyId");
    secret = element(created, "SecretAccessKey");
    user = SignedHttp.as(store, keyId, secret);
    setPolicy(ALLOW_ALL);
  }

  @AfterEach
  void resetClock() {
    store.clockOffset = Duration.ZERO;
  }

  private String call(String action) {
    var response = iam.post("/", "Action=" + action + "&UserName=" + name);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.text();
  }

  private static String element(String xml, String tag) {
    return xml.replaceFirst("(?s).*<%1$s>(.*?)</%1$s>.*".formatted(tag), "$1");
  }

  private static String statement(String effect, String action, String more) {
    return "{\"Effect\": \"%s\", \"Action\": \"%s\", \"Resource\": \"*\"%s}"
        .formatted(effect, action, more);
  }

  private static String policy(String... statements) {
    return "{\"Version\": \"2012-10-17\", \"Statement\": [" + String.join(",", statements) + "]}";
  }

  private void setPolicy(String... statements) {
    var _ =
        call(
            "PutUserPolicy&PolicyName=rights&PolicyDocument="
                + URLEncoder.encode(policy(statements), UTF_8));
  }

  private void denyInBucketPolicy(String action) {
    var arn = "arn:aws:s3:::" + name;
    var deny =
        statement("Deny", action, ", \"Principal\": \"*\"")
            .replace("\"Resource\": \"*\"", "\"Resource\": [\"%1$s\", \"%1$s/*\"]".formatted(arn));
    assertThat(root.put(bucket + "?policy", policy(deny)).outcome()).isEqualTo("204");
  }

  /** Returns a task that ends the user's right to an action and lets time pass. */
  private Runnable prepare(End end, String action) {
    if (end == End.TIME_CONDITION) {
      var condition =
          ", \"Condition\": {\"DateGreaterThan\": {\"aws:CurrentTime\": \"%s\"}}"
              .formatted(Instant.now().plus(SHORT).truncatedTo(ChronoUnit.SECONDS));
      setPolicy(ALLOW_ALL, statement("Deny", action, condition));
    }
    return () -> {
      switch (end) {
        case TIME_CONDITION -> {}
        case USER_POLICY -> setPolicy(ALLOW_ALL, statement("Deny", action, ""));
        case BUCKET_POLICY -> denyInBucketPolicy(action);
        case DELETED_KEY -> call("DeleteAccessKey&AccessKeyId=" + keyId);
      }
      store.clockOffset = LATER;
    };
  }

  private String link(String method, String path, String query, Duration expiry) {
    return path
        + "?"
        + new Signer(keyId, secret, "us-east-1")
            .presign(
                method,
                path,
                QueryParameters.parse(query, 9).orElseThrow(),
                Headers.builder().add("host", store.endpoint().getAuthority()).build(),
                expiry,
                Instant.now());
  }

  private Stream<String> watch(Duration linkExpiry) throws IOException, InterruptedException {
    var target = store.endpoint().resolve(link("GET", bucket, EVENTS, linkExpiry));
    var response = client.send(HttpRequest.newBuilder(target).build(), BodyHandlers.ofLines());
    assertThat(response.statusCode()).isEqualTo(200);
    return response.body();
  }

  /** The watch must end, or the test does not. */
  private void assertEndsWithoutNewNames(Stream<String> watch, Runnable end) {
    var lines = watch.iterator();
    root.put(bucket + "/allowed-name", "");
    while (!lines.next().contains("allowed-name")) {}
    end.run();
    assertThat(root.put(bucket + "/secret-name", "").status()).isEqualTo(200);
    lines.forEachRemaining(line -> assertThat(line).doesNotContain("secret-name"));
  }

  @ParameterizedTest
  @EnumSource
  void a_watch_shows_no_new_name_after_the_right_to_watch_has_ended(End end) throws Exception {
    var ending = prepare(end, "s3:ListenBucketNotification");
    assertEndsWithoutNewNames(watch(Duration.ofHours(1)), ending);
  }

  @ParameterizedTest
  @EnumSource
  void a_watch_shows_no_new_name_after_the_right_to_list_has_ended(End end) throws Exception {
    var ending = prepare(end, "s3:ListBucket");
    assertEndsWithoutNewNames(watch(Duration.ofHours(1)), ending);
  }

  @Test
  void a_watch_shows_no_new_name_even_in_the_moment_after_a_revocation() throws Exception {
    assertEndsWithoutNewNames(watch(SHORT), () -> denyInBucketPolicy("s3:ListBucket"));
  }

  @Test
  void a_watch_ends_with_its_link() throws Exception {
    assertEndsWithoutNewNames(watch(SHORT), () -> store.clockOffset = LATER);
  }

  private SignedHttp.Response slowly(
      String method, String target, String body, Runnable meanwhile, String... headers)
      throws IOException {
    return user.sendSlowly(method, target, body.getBytes(UTF_8), 0, meanwhile, headers);
  }

  @ParameterizedTest
  @EnumSource
  void an_upload_that_is_held_open_has_no_effect_after_its_right_has_ended(End end)
      throws IOException {
    // The gateway stores a small body in the index, with settings that it has remembered.
    var body = "x".repeat(end.ordinal() % 2 == 0 ? 10 : 20_000);
    var response = slowly("PUT", bucket + "/plan", body, prepare(end, "s3:PutObject"));
    assertThat(response.status()).isEqualTo(403);
    assertThat(root.get(bucket + "/plan").text()).isEqualTo("old");
  }

  @ParameterizedTest
  @EnumSource
  void a_deletion_that_is_held_open_has_no_effect_after_its_right_has_ended(End end)
      throws IOException {
    var body = "<Delete><Object><Key>plan</Key></Object></Delete>";
    var md5 = Base64.getEncoder().encodeToString(JdkDigests.md5().digest(body.getBytes(UTF_8)));
    var response =
        slowly(
            "POST",
            bucket + "?delete",
            body,
            prepare(end, "s3:DeleteObject"),
            "content-md5: " + md5);
    assertThat(response.text()).containsAnyOf("AccessDenied", "InvalidAccessKeyId");
    assertThat(root.get(bucket + "/plan").text()).isEqualTo("old");
  }

  @ParameterizedTest
  @EnumSource
  void a_setting_that_is_held_open_has_no_effect_after_its_right_has_ended(End end)
      throws IOException {
    var body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    var response =
        slowly("PUT", bucket + "?versioning", body, prepare(end, "s3:PutBucketVersioning"));
    assertThat(response.status()).isEqualTo(403);
    assertThat(root.get(bucket + "?versioning").text()).doesNotContain("Enabled");
  }

  @ParameterizedTest
  @EnumSource
  void a_restore_that_is_held_open_shows_no_name_after_the_right_to_list_has_ended(End end)
      throws IOException {
    TestBuckets.setVersioning(store, name, Versioning.ENABLED);
    var body =
        """
        <RestoreVersions><Moment>%s</Moment><DryRun>true</DryRun><MaxListed>9</MaxListed>
        </RestoreVersions>
        """
            .formatted(Instant.now().minus(SHORT).truncatedTo(ChronoUnit.SECONDS));
    var target = bucket + "?restore-versions";
    var ending = prepare(end, "s3:ListBucketVersions");
    assertThat(user.post(target, body).text()).contains("<Key>plan</Key>");

    assertThat(slowly("POST", target, body, ending).status()).isEqualTo(403);
  }

  @Test
  void a_comparison_that_is_held_open_is_refused_after_the_right_to_import_has_ended()
      throws IOException {
    var terms = new ComparisonFormat.Terms(Instant.MAX, Instant.EPOCH, false);
    var body =
        ComparisonFormat.encode(
            new ComparisonFormat.Request(
                terms, Optional.empty(), List.of(Optional.empty()), List.of()));
    var target = bucket + "?replication-compare";
    var ending = prepare(End.TIME_CONDITION, "ninebark:ImportVersions");
    assertThat(user.send("POST", target, body).status()).isEqualTo(200);

    assertThat(user.sendSlowly("POST", target, body, 0, ending).status()).isEqualTo(403);
  }

  @Test
  void a_setting_that_is_held_open_does_not_get_past_an_mfa_delete_that_was_enabled_meanwhile()
      throws IOException {
    TestBuckets.setVersioning(store, name, Versioning.ENABLED);
    Runnable meanwhile =
        () -> {
          enableMfaDelete();
          store.clockOffset = LATER;
        };
    var body = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>";

    var response = slowly("PUT", bucket + "?versioning", body, meanwhile);

    assertThat(root.get(bucket + "?versioning").text())
        .contains("<Status>Enabled</Status>", "<MfaDelete>Enabled</MfaDelete>");
    assertThat(response.outcome()).isEqualTo("409 OperationAborted");
  }

  @ParameterizedTest
  @CsvSource({
    "?policy,PT10M,409 OperationAborted",
    "?acl,PT10M,409 OperationAborted",
    "/plan?acl,PT10M,409 OperationAborted",
    "?policy,PT0S,403 AccessDenied",
    "?acl,PT0S,403 AccessDenied",
    "/plan?acl,PT0S,403 AccessDenied"
  })
  void a_setting_that_is_held_open_makes_nothing_public_after_that_was_blocked(
      String target, Duration held, String outcome) throws IOException {
    root.delete(bucket + "?publicAccessBlock");
    root.delete(bucket + "?ownershipControls");
    var everyone =
        """
        <Grant><Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="Group">
          <URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee>
          <Permission>READ</Permission></Grant>
        """;
    var body =
        target.equals("?policy")
            ? policy(statement("Allow", "s3:GetObject", ", \"Principal\": \"*\""))
                .replace("\"Resource\": \"*\"", "\"Resource\": \"arn:aws:s3:::" + name + "/*\"")
            : root.get(bucket + target).text().replace("</Grant>", "</Grant>" + everyone);
    var block =
        """
        <PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls>
          <BlockPublicPolicy>true</BlockPublicPolicy></PublicAccessBlockConfiguration>
        """;
    Runnable meanwhile =
        () -> {
          assertThat(root.put(bucket + "?publicAccessBlock", block).status()).isEqualTo(200);
          store.clockOffset = held;
        };

    assertThat(slowly("PUT", bucket + target, body, meanwhile).outcome()).isEqualTo(outcome);

    var stranger = SignedHttp.anonymous(store);
    assertThat(stranger.get(bucket).status()).isEqualTo(403);
    assertThat(stranger.get(bucket + "/plan").status()).isEqualTo(403);
  }

  @Test
  void a_setting_may_arrive_slowly_while_the_other_settings_of_its_bucket_stay()
      throws IOException {
    var body = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    Runnable meanwhile =
        () -> {
          root.put(bucket + "/other", "text");
          store.clockOffset = LATER;
        };
    assertThat(slowly("PUT", bucket + "?versioning", body, meanwhile).outcome()).isEqualTo("200");
  }

  @Test
  void an_upload_that_keeps_its_right_may_take_longer_than_a_signature_is_fresh()
      throws IOException {
    Runnable wait = () -> store.clockOffset = Duration.ofDays(2);
    assertThat(slowly("PUT", bucket + "/plan", "new", wait).outcome()).isEqualTo("200");
  }

  private String uploadByLink(String query, String body, Duration time) throws IOException {
    var outcome =
        SignedHttp.anonymous(store)
            .sendSlowly(
                "PUT",
                link("PUT", bucket + "/plan", query, SHORT),
                body.getBytes(UTF_8),
                0,
                () -> store.clockOffset = time,
                "host: " + store.endpoint().getAuthority())
            .outcome();
    resetClock();
    return outcome;
  }

  @Test
  void an_upload_may_finish_within_a_day_after_its_link_has_expired_but_nothing_else_may()
      throws IOException {
    var tooOld = ", \"Condition\": {\"NumericGreaterThan\": {\"s3:signatureAge\": \"300000\"}}";
    setPolicy(ALLOW_ALL, statement("Deny", "s3:PutObject", tooOld));
    assertThat(uploadByLink("", "new", Duration.ofHours(23))).isEqualTo("200");
    setPolicy(ALLOW_ALL);
    assertThat(uploadByLink("", "newer", Duration.ofHours(25))).isEqualTo("403 AccessDenied");
    assertThat(uploadByLink("tagging=", "<Tagging><TagSet/></Tagging>", LATER))
        .isEqualTo("403 AccessDenied");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_upload_may_finish_after_its_session_has_expired_unless_the_user_has_lost_the_right(
      boolean keepsRight) throws IOException {
    var session =
        SignedHttp.of(store, "sts", keyId, secret)
            .post("/", "Action=GetSessionToken&DurationSeconds=900")
            .text();
    user =
        SignedHttp.as(store, element(session, "AccessKeyId"), element(session, "SecretAccessKey"));
    Runnable meanwhile =
        () -> {
          setPolicy(keepsRight ? ALLOW_ALL : statement("Allow", "s3:GetObject", ""));
          store.clockOffset = Duration.ofHours(1);
        };
    var token = "x-amz-security-token: " + element(session, "SessionToken");
    assertThat(slowly("PUT", bucket + "/plan", "x".repeat(20_000), meanwhile, token).outcome())
        .isEqualTo(keepsRight ? "200" : "403 AccessDenied");
  }

  private String postSlowly(int fileBytes, int firstBytes, Runnable meanwhile) throws IOException {
    var form =
        new BrowserForm()
            .allowed("key", "plan")
            .signed(name, Instant.now().plus(SHORT))
            .file("plan", new byte[fileBytes]);
    return SignedHttp.anonymous(store)
        .sendSlowly("POST", bucket, form.bytes(), firstBytes, meanwhile, BrowserForm.CONTENT_TYPE)
        .outcome();
  }

  @Test
  void a_form_must_be_valid_when_its_fields_have_arrived() throws IOException {
    assertThat(postSlowly(10, 0, () -> store.clockOffset = LATER)).isEqualTo("403 AccessDenied");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_file_of_a_form_may_outlast_the_form_but_not_the_right(boolean keepsRight)
      throws IOException {
    int stripeCount = store.stripes.owners.size();
    Runnable meanwhile =
        () -> {
          Waiting.await(() -> store.stripes.owners.size() > stripeCount);
          denyInBucketPolicy(keepsRight ? "s3:DeleteObject" : "s3:PutObject");
          store.clockOffset = LATER;
        };
    assertThat(postSlowly(3 << 19, 3 << 19, meanwhile))
        .isEqualTo(keepsRight ? "204" : "403 AccessDenied");
  }

  @ParameterizedTest
  @EnumSource(names = {"TIME_CONDITION", "USER_POLICY", "DELETED_KEY"})
  @OneServerOnly("the admin listener of this test needs plain HTTP")
  void an_admin_command_that_is_held_open_does_not_run_after_its_right_has_ended(End end)
      throws IOException {
    var runCount = new AtomicInteger();
    var endpoint =
        AdminEndpoint.post(
            AdminAction.MANAGE_QUOTAS,
            _ -> AdminEndpoint.Response.json(List.of(runCount.incrementAndGet())));
    var server = store.admin(Map.of("/run", endpoint));
    try {
      var admin = SignedHttp.admin(server.address().getPort(), keyId, secret);
      var command =
          "x-amz-ninebark-command: " + admin.get("/health/live").header("x-ninebark-process");
      var body = "{}".getBytes(UTF_8);
      Runnable wait = () -> store.clockOffset = Duration.ofMinutes(1);
      assertThat(admin.sendSlowly("POST", "/run", body, 0, wait, command + ".1").status())
          .isEqualTo(200);
      var ending = prepare(end, "ninebark:ManageQuotas");
      assertThat(admin.sendSlowly("POST", "/run", body, 0, ending, command + ".2").status())
          .isEqualTo(403);
      assertThat(runCount).hasValue(1);
    } finally {
      server.close(Duration.ZERO);
    }
  }

  @Test
  void a_bucket_policy_that_is_held_open_does_not_replace_the_one_that_ends_its_right()
      throws IOException {
    var own =
        policy(statement("Allow", "s3:GetObject", ", \"Principal\": {\"AWS\": \"" + name + "\"}"));
    var tags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
    assertThat(
            slowly("PUT", bucket + "?policy", own, () -> root.put(bucket + "?tagging", tags))
                .outcome())
        .isEqualTo("204");
    assertThat(
            slowly("PUT", bucket + "?policy", own, () -> denyInBucketPolicy("s3:PutBucketPolicy"))
                .outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(root.get(bucket + "?policy").text()).contains("Deny");
  }

  @ParameterizedTest
  @ValueSource(strings = {"PutBucketTagging", "TagResource", "PutBucketAbac"})
  void a_request_that_is_held_open_does_not_restore_the_tags_that_gave_it_its_right(String held)
      throws IOException {
    var tag = "<Tag><Key>team</Key><Value>red</Value></Tag>";
    var tagging = "<Tagging><TagSet>" + tag + "</TagSet></Tagging>";
    var abac = "<AbacStatus><Status>Enabled</Status></AbacStatus>";
    assertThat(root.put(bucket + "?tagging", tagging).status()).isEqualTo(200);
    assertThat(root.put(bucket + "?abac", abac).status()).isEqualTo(200);
    setPolicy(
        statement(
            "Allow",
            "s3:*",
            ", \"Condition\": {\"StringEquals\": {\"aws:ResourceTag/team\": \"red\"}}"));
    assertThat(user.get(bucket + "/plan").status()).isEqualTo(200);
    Runnable untag = () -> root.delete(bucket + "?tagging");

    var response =
        switch (held) {
          case "PutBucketTagging" -> slowly("PUT", bucket + "?tagging", tagging, untag);
          case "TagResource" ->
              slowly(
                  "POST",
                  "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A" + name,
                  "<TagResourceRequest><Tags>" + tag + "</Tags></TagResourceRequest>",
                  untag,
                  "x-amz-account-id: " + TestStore.ROOT.number());
          default ->
              slowly(
                  "PUT",
                  bucket + "?abac",
                  abac,
                  () -> root.put(bucket + "?abac", abac.replace("Enabled", "Disabled")));
        };

    assertThat(response.outcome()).isEqualTo("403 AccessDenied");
    assertThat(user.get(bucket + "/plan").status()).isEqualTo(403);
  }

  @ParameterizedTest
  @ValueSource(strings = {"?lifecycle", "?versioning"})
  void a_setting_does_not_get_past_an_mfa_delete_that_was_enabled_a_moment_ago(String target)
      throws IOException {
    TestBuckets.setVersioning(store, name, Versioning.ENABLED);
    var body =
        target.equals("?versioning")
            ? "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
            : """
            <LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>
              <Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>
            """;

    var response = slowly("PUT", bucket + target, body, this::enableMfaDelete);

    assertThat(response.code()).isIn("AccessDenied", "InvalidBucketState");
    assertThat(root.get(bucket + "?lifecycle").status()).isEqualTo(404);
    assertThat(root.get(bucket + "?versioning").element("Status")).isEqualTo("Enabled");
  }

  private void enableMfaDelete() {
    var id = TestBuckets.find(store, name).id();
    try {
      var _ =
          store.index.submit(
              new Command.PutDocument(id, DocumentName.MFA_DELETE, MfaDelete.DOCUMENT));
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Test
  void a_source_that_is_missing_is_revealed_only_to_a_user_who_may_list_its_bucket() {
    var upload = root.post(bucket + "/copy?uploads", "").element("UploadId");
    var source = "-source: " + name + "/missing";
    Supplier<List<String>> outcomes =
        () ->
            Stream.of(
                    user.get(bucket + "/missing"),
                    user.put(bucket + "/copy", "", "x-amz-copy" + source),
                    user.put(
                        bucket + "/copy?partNumber=1&uploadId=" + upload,
                        "",
                        "x-amz-copy" + source),
                    user.put(bucket + "/copy?renameObject", "", "x-amz-rename" + source))
                .map(SignedHttp.Response::outcome)
                .toList();
    assertThat(outcomes.get()).containsOnly("404 NoSuchKey");

    setPolicy(ALLOW_ALL, statement("Deny", "s3:ListBucket", ""));

    assertThat(outcomes.get()).containsOnly("403 AccessDenied");
  }
}
