package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.PastBucket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * For random policies, a user gets nothing by a link, a session, the past, a watch, a listing with
 * metadata, a copy or a restore that a direct request does not give at the same moment.
 *
 * <p>The object {@code docs/in/plan} has an old and a new version. Their contents, metadata and
 * tags are words that occur nowhere else, so each response shows which of them it reveals.
 */
@Tag("gate")
class IndirectAccessTest {
  /** With these, each bug that the store once had is found. */
  private static final int SEED_COUNT = Integer.getInteger("ninebark.seeds", 50);

  private static final JsonMapper JSON = JsonMapper.shared();
  private static final String OBJECT = "/docs/in/plan";
  private static final String ANN = "arn:aws:iam::" + TestStore.ROOT.number() + ":user/ann";
  private static final String EVERYTHING = policy(List.of(statement("Allow", "*", "*")));

  /** Names of objects are revealed by listings. */
  private static final String NAME = "in/plan";

  private static final List<String> FACTS =
      List.of(NAME, "old-content", "old-note", "old-label", "new-content", "new-note", "new-label");

  private static TestStore store;
  private static HttpServer admin;
  private static HttpClient http;
  private static SignedHttp root;
  private static SignedHttp iam;
  private static Key key;
  private static SignedHttp ann;
  private static String consoleLogin;
  private static String oldVersion;
  private static String newVersion;
  private static Instant moment;
  private static String past;

  private record Key(String id, String secret, List<String> headers) {
    static Key in(String xml) {
      var token =
          xml.contains("SessionToken")
              ? List.of("x-amz-security-token: " + element(xml, "SessionToken"))
              : List.<String>of();
      return new Key(element(xml, "AccessKeyId"), element(xml, "SecretAccessKey"), token);
    }

    String get(String target) {
      return shown(SignedHttp.as(store, id, secret).get(target, headers.toArray(String[]::new)));
    }
  }

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start();
    admin = store.admin(Map.of());
    http = HttpClient.newHttpClient();
    root = SignedHttp.root(store);
    iam = SignedHttp.of(store, "iam", TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    call(iam, "CreateUser&UserName=ann&Tags.member.1.Key=team&Tags.member.1.Value=extern");
    key = Key.in(call(iam, "CreateAccessKey&UserName=ann"));
    ann = SignedHttp.as(store, key.id(), key.secret());
    consoleLogin = logIn(key.id(), key.secret());

    root.put("/copies", "");
    root.put("/docs", "");
    root.put(
        "/docs?versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
    oldVersion = put("old", "secret");
    moment = Instant.parse(element(root.get("/docs?versions").text(), "LastModified"));
    past = "/" + new PastBucket("docs", moment).text();
    // The new version must not have the same millisecond.
    do {
      newVersion = put("new", "public");
    } while (!root.get(past + "/in/plan").text().equals("old-content") && deleteNewest());
  }

  private static String put(String age, String kind) {
    return root.put(
            OBJECT,
            age + "-content",
            "x-amz-meta-note: " + age + "-note",
            "x-amz-tagging: class=%s&label=%s-label".formatted(kind, age))
        .header("x-amz-version-id");
  }

  private static boolean deleteNewest() {
    return root.delete(OBJECT + "?versionId=" + root.head(OBJECT).header("x-amz-version-id"))
            .status()
        == 204;
  }

  @AfterAll
  static void close() {
    http.shutdownNow();
    admin.close(Duration.ZERO);
    store.close();
  }

  @Test
  void indirect_access_gives_nothing_that_a_direct_request_does_not() throws Exception {
    var outcomes = new TreeMap<String, Set<Set<String>>>();
    var faults = new TreeMap<String, String>();
    for (int seed = 0; seed < SEED_COUNT; seed++) {
      var random = new Random(seed);
      var ofUser = userPolicy(random);
      var ofBucket = bucketPolicy(random);
      setPolicies(ofUser, ofBucket);
      var direct = direct();
      for (var way : indirect().entrySet()) {
        var got = facts(way.getValue());
        outcomes.computeIfAbsent(way.getKey(), _ -> new HashSet<>()).add(Set.copyOf(got));
        got.removeAll(direct);
        if (!got.isEmpty()) {
          faults.putIfAbsent(
              way.getKey(),
              "seed %d reveals %s with %s and %s".formatted(seed, got, ofUser, ofBucket));
        }
      }
    }
    assertThat(faults).isEmpty();
    // Each way has revealed something under some policies that others have refused.
    assertThat(outcomes).allSatisfy((way, all) -> assertThat(all).as(way).hasSizeGreaterThan(1));
  }

  @Test
  void a_link_has_the_rights_that_a_bucket_policy_gives_to_its_maker() throws Exception {
    var allow = statement("Allow", "s3:GetObject", "arn:aws:s3:::docs/*");
    allow.put("Principal", Map.of("AWS", ANN));
    setPolicies(policy(List.of(statement("Allow", "sts:*", "*"))), policy(List.of(allow)));

    assertThat(link(consoleLogin, "")).isEqualTo("new-content");
  }

  @Test
  void a_link_of_the_root_user_keeps_to_a_denial_for_that_user() throws Exception {
    var ofRoot = logIn(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    root.delete("/docs?policy");
    assertThat(link(ofRoot, "")).isEqualTo("new-content");

    var deny = statement("Deny", "s3:GetObject", "arn:aws:s3:::docs/*");
    deny.put("Principal", "*");
    deny.put("Condition", condition("StringEquals", "aws:PrincipalType", "Account"));
    setPolicies(EVERYTHING, policy(List.of(deny)));
    assertThat(link(ofRoot, "")).isEmpty();
  }

  // Policies.

  private static Map<String, Object> statement(String effect, Object action, Object resource) {
    return new TreeMap<>(Map.of("Effect", effect, "Action", action, "Resource", resource));
  }

  private static Map<String, Object> condition(String operator, String name, String value) {
    return Map.of(operator, Map.of(name, value));
  }

  private static String policy(List<Map<String, Object>> statements) {
    return JSON.writeValueAsString(Map.of("Version", "2012-10-17", "Statement", statements));
  }

  private static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static Map<String, Object> randomStatement(Random random, String effect) {
    boolean isOfObjects = random.nextInt(3) > 0;
    var actions =
        isOfObjects
            ? List.of(
                "s3:Get*",
                "s3:GetObject",
                "s3:GetObjectVersion",
                "s3:GetObjectTagging",
                "s3:GetObjectVersion*",
                "s3:GetObjectVersionTagging")
            : List.of("s3:List*", "s3:ListBucket", "s3:ListBucketVersions", "s3:ListBucket*");
    var statement =
        statement(effect, any(random, actions), "arn:aws:s3:::docs" + (isOfObjects ? "/*" : ""));
    var tests =
        new ArrayList<>(
            List.of(
                List.of("aws:username", "ann"), List.of("aws:PrincipalArn", ANN),
                List.of("aws:PrincipalType", "User"),
                    List.of("aws:PrincipalTag/team", any(random, List.of("extern", "staff")))));
    var ofResource =
        isOfObjects
            ? List.of(
                List.of("s3:VersionId", oldVersion),
                List.of("s3:ExistingObjectTag/class", "secret"),
                List.of("s3:ExistingObjectTag/class", "public"))
            : List.of(
                List.of("s3:delimiter", "/"),
                List.of("s3:delimiter", "/"),
                List.of("s3:prefix", "out/"));
    tests.addAll(ofResource);
    tests.addAll(ofResource);
    if (random.nextInt(4) > 0) {
      var test = any(random, tests);
      statement.put(
          "Condition",
          condition(
              random.nextInt(3) > 0 ? "StringEquals" : "StringNotEquals",
              test.get(0),
              test.get(1)));
    }
    return statement;
  }

  private static String userPolicy(Random random) {
    var statements = new ArrayList<Map<String, Object>>();
    statements.add(statement("Allow", List.of("sts:*", "s3:Put*", "s3:Listen*"), "*"));
    if (random.nextBoolean()) {
      statements.add(statement("Allow", "s3:*", "*"));
    }
    for (int count = random.nextInt(5); count > 0; count--) {
      statements.add(randomStatement(random, random.nextInt(3) > 0 ? "Allow" : "Deny"));
    }
    return policy(statements);
  }

  private static String bucketPolicy(Random random) {
    var statements = new ArrayList<Map<String, Object>>();
    for (int count = 1 + random.nextInt(2); count > 0; count--) {
      boolean isDeny = random.nextInt(3) > 0;
      var statement = randomStatement(random, isDeny ? "Deny" : "Allow");
      var others =
          isDeny ? "*" : "arn:aws:sts::" + TestStore.ROOT.number() + ":federated-user/guest";
      statement.put("Principal", Map.of("AWS", any(random, List.of(ANN, others))));
      statements.add(statement);
    }
    return policy(statements);
  }

  private static void setPolicies(String ofUser, String ofBucket) {
    call(
        iam,
        "PutUserPolicy&UserName=ann&PolicyName=own&PolicyDocument=" + PercentCoding.encode(ofUser));
    var response = root.put("/docs?policy", ofBucket);
    assertThat(response.status()).as(response.text()).isEqualTo(204);
  }

  // Requests.

  private static Set<String> facts(String responses) {
    return FACTS.stream()
        .filter(responses::contains)
        .collect(Collectors.toCollection(HashSet::new));
  }

  /** Returns headers and body of a successful response. Errors repeat the requested name. */
  private static String shown(SignedHttp.Response response) {
    assertThat(response.status()).as(response.text()).isIn(200, 403);
    return response.status() == 200 ? response.headers() + response.text() : "";
  }

  private static String readAll(Key reader) {
    var versions = Stream.concat(Stream.of(""), versionIds().map(id -> "versionId=" + id + "&"));
    return Stream.concat(
            versions.flatMap(
                version -> Stream.of(OBJECT + "?" + version, OBJECT + "?" + version + "tagging")),
            Stream.of("/docs?list-type=2", "/docs?versions"))
        .map(reader::get)
        .collect(Collectors.joining());
  }

  private static Stream<String> versionIds() {
    return Stream.of(oldVersion, newVersion);
  }

  private static Set<String> direct() {
    return facts(readAll(key));
  }

  /** Returns all that each way reveals, by its name. */
  private static Map<String, String> indirect() throws IOException, InterruptedException {
    var sts = SignedHttp.of(store, "sts", key.id(), key.secret());
    var limit = "&Policy=" + PercentCoding.encode(EVERYTHING);
    var guest = "&Name=guest&Tags.member.1.Key=team&Tags.member.1.Value=staff";
    var ways = new TreeMap<String, String>();
    ways.put("link", link(consoleLogin, "") + link(consoleLogin, oldVersion));
    ways.put("session", readAll(Key.in(call(sts, "AssumeRole" + limit))));
    ways.put("federated user", readAll(Key.in(call(sts, "GetFederationToken" + guest + limit))));
    ways.put("past", key.get(past + "/in/plan"));
    ways.put("tags of the past", key.get(past + "/in/plan?tagging"));
    ways.put("listing of the past", key.get(past + "?list-type=2&metadata=true"));
    ways.put("listing", key.get("/docs?list-type=2&metadata=true"));
    ways.put("listing of versions", key.get("/docs?versions&metadata=true"));
    ways.put("watch", canWatch() ? NAME : "");
    ways.put("copy", copy(OBJECT) + copy(OBJECT + "?versionId=" + oldVersion));
    ways.put("copy from the past", copy(past + "/in/plan"));
    ways.put("copy of a part from the past", canCopyPart() ? "old-content" : "");
    ways.put("restore", restore());
    return ways;
  }

  private static String copy(String source) {
    return shown(ann.put("/copies/a", "", "x-amz-copy-source: " + source)).isEmpty()
        ? ""
        : shown(root.get("/copies/a")) + root.get("/copies/a?tagging").text();
  }

  private static boolean canCopyPart() {
    var upload =
        "/copies/parts?uploadId=" + root.post("/copies/parts?uploads", "").element("UploadId");
    var response = ann.put(upload + "&partNumber=1", "", "x-amz-copy-source: " + past + "/in/plan");
    root.delete(upload);
    return !shown(response).isEmpty();
  }

  /** Restores the old version, and undoes that. The delimiter has no effect on a restore. */
  private static String restore() {
    var document = "<RestoreVersions><Moment>%s</Moment><MaxListed>9</MaxListed></RestoreVersions>";
    var response =
        shown(ann.post("/docs?restore-versions&delimiter=%2F", document.formatted(moment)));
    if (!response.contains("<Restored>1<")) {
      return response;
    }
    root.delete("/docs?policy");
    var restored = shown(root.get(OBJECT)) + shown(root.get(OBJECT + "?tagging"));
    assertThat(deleteNewest()).isTrue();
    return response + restored;
  }

  /** Returns true if the store accepts a watch, whose events name objects. */
  private static boolean canWatch() throws IOException, InterruptedException {
    var query = "delimiter=%2F&events=s3%3AObjectCreated%3A%2A";
    var signed =
        new Signer(key.id(), key.secret(), "us-east-1")
            .sign(
                "GET",
                "/docs",
                QueryParameters.parse(query, 9).orElseThrow(),
                Headers.builder().add("host", store.endpoint().getAuthority()).build(),
                Sha256.hex(new byte[0]),
                Instant.now())
            .headers();
    var request = HttpRequest.newBuilder(store.endpoint().resolve("/docs?" + query));
    for (int i = 0; i < signed.count(); i++) {
      if (!signed.name(i).equals("host")) {
        request.header(signed.name(i), signed.value(i));
      }
    }
    var response = http.send(request.build(), BodyHandlers.ofInputStream());
    response.body().close();
    return response.statusCode() == 200;
  }

  private static HttpRequest.Builder toConsole(String page, Object document) {
    return HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + admin.address().getPort() + "/console/" + page))
        .header("x-ninebark-console", "1")
        .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(document)));
  }

  private static String logIn(String name, String secret) throws IOException, InterruptedException {
    var request = toConsole("session", Map.of("name", name, "secret", secret, "code", ""));
    return http.send(request.build(), BodyHandlers.discarding())
        .headers()
        .firstValue("x-ninebark-login")
        .orElseThrow();
  }

  /** Makes a link, and returns the content that it gives. */
  private static String link(String login, String version)
      throws IOException, InterruptedException {
    var wanted =
        Map.of(
            "endpoint",
            store.endpoint().toString(),
            "bucket",
            "docs",
            "key",
            NAME,
            "version",
            version,
            "seconds",
            600);
    var made =
        http.send(
            toConsole("link", wanted).header("x-ninebark-login", login).build(),
            BodyHandlers.ofString());
    var url = URI.create(JSON.readTree(made.body()).path("url").asString());
    var response = http.send(HttpRequest.newBuilder(url).build(), BodyHandlers.ofString());
    return response.statusCode() == 200 ? response.body() : "";
  }

  private static String call(SignedHttp service, String action) {
    var response = service.post("/", "Action=" + action);
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.text();
  }

  private static String element(String xml, String name) {
    return xml.substring(
        xml.indexOf("<" + name + ">") + name.length() + 2, xml.indexOf("</" + name + ">"));
  }
}
