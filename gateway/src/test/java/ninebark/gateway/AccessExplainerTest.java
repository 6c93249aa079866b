package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.policy.Policy.StatementResult;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.http.error.S3Exception;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.iam.model.StatusType;

/** Explanations of decisions agree with the answers to real requests. */
@Tag("gate")
class AccessExplainerTest {
  private static final String OTHER_ROOT = "arn:aws:iam::" + TestStore.OTHER.number() + ":root";
  private static final String READER = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
  private static final String ROOT = "arn:aws:iam::" + TestStore.ROOT.number() + ":root";
  private static TestStore store;
  private static AccessExplainer explainer;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    explainer = store.gateway.explainer();
    var http = SignedHttp.root(store);
    assertThat(http.put("/box", "", "x-amz-object-ownership: ObjectWriter").status())
        .isEqualTo(200);
    assertThat(http.delete("/box?publicAccessBlock").status()).isEqualTo(204);
    assertThat(http.put("/box/open", "x", "x-amz-acl: authenticated-read").status()).isEqualTo(200);
    assertThat(http.put("/box/closed", "x").status()).isEqualTo(200);
    var policy =
        "{\"Statement\":[{\"Sid\":\"office\",\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
            + "\"Resource\":\"arn:aws:s3:::box/closed\","
            + "\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":\"10.0.0.0/8\"}}}]}";
    assertThat(http.put("/box?policy", policy).status()).isEqualTo(204);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static AccessExplainer.Access read(String key, Map<String, String> conditions) {
    return new AccessExplainer.Access("s3:GetObject", "box", Optional.of(key), conditions);
  }

  @Test
  void a_denial_names_the_first_condition_that_does_not_hold() throws IOException {
    var outside = read("closed", Map.of("aws:sourceip", "11.0.0.1"));
    var explained = explainer.explain(AccessExplainer.ANONYMOUS, outside).explanation();
    assertThat(explained.decision()).isInstanceOf(Authorizer.Decision.Deny.class);
    assertThat(explained.policies().getFirst().statements())
        .containsExactly(
            new StatementResult("office", false, Optional.of("Condition IpAddress aws:sourceip")));
    assertThat(SignedHttp.anonymous(store).get("/box/closed").status()).isEqualTo(403);

    var inside = read("closed", Map.of("aws:sourceip", "10.0.0.1"));
    assertThat(explainer.explain(AccessExplainer.ANONYMOUS, inside).explanation().decision())
        .isInstanceOf(Authorizer.Decision.Allow.class);
  }

  @Test
  void a_condition_on_an_unknown_value_is_named_instead_of_a_denial() throws IOException {
    var answer = explainer.explain(AccessExplainer.ANONYMOUS, read("closed", Map.of()));
    assertThat(answer.requirements().text()).isEqualTo("aws:SourceIp is in 10.0.0.0/8");
    assertThat(answer.explanation().policies().getFirst().statements().getFirst().open())
        .containsExactly("aws:SourceIp is in 10.0.0.0/8");
  }

  private static Map<String, String> permitted(AccessExplainer.Access access) throws IOException {
    return explainer.permitted(access).stream()
        .collect(
            Collectors.toMap(
                AccessExplainer.Permitted::principal, each -> each.requirements().text()));
  }

  @Test
  void all_principals_with_access_are_listed_with_their_conditions() throws IOException {
    var office = "aws:SourceIp is in 10.0.0.0/8";
    assertThat(permitted(read("closed", Map.of())))
        .isEqualTo(Map.of(ROOT, "", OTHER_ROOT, office, AccessExplainer.ANONYMOUS, office));
    assertThat(permitted(read("closed", Map.of("aws:sourceip", "11.0.0.1"))))
        .isEqualTo(Map.of(ROOT, ""));
    assertThat(permitted(read("open", Map.of()))).isEqualTo(Map.of(ROOT, "", OTHER_ROOT, ""));
    assertThat(SignedHttp.other(store).get("/box/open").status()).isEqualTo(200);
  }

  @Test
  void a_refused_request_is_explained_by_its_id() {
    var refused = SignedHttp.other(store).get("/box/closed");
    assertThat(refused.outcome()).isEqualTo("403 AccessDenied");
    var refusal = explainer.refusal(refused.header("x-amz-request-id")).orElseThrow();
    assertThat(refusal.principal()).isEqualTo(OTHER_ROOT);
    assertThat(refusal.action()).isEqualTo("s3:GetObject");
    assertThat(refusal.resource()).isEqualTo("arn:aws:s3:::box/closed");
    assertThat(refusal.explanation().policies().getFirst().statements())
        .containsExactly(
            new StatementResult("office", false, Optional.of("Condition IpAddress aws:sourceip")));
    assertThat(explainer.refusal("unknown")).isEmpty();
  }

  @Test
  void a_request_that_exceeded_its_budget_is_explained_with_the_costly_statement() {
    var http = SignedHttp.root(store);
    assertThat(http.put("/costly", "").status()).isEqualTo(200);
    var policy =
        """
        {"Version":"2012-10-17","Statement":{"Sid":"slow","Effect":"Deny","Principal":"*",
        "Action":"s3:ListBucket","Resource":"arn:aws:s3:::costly",
        "Condition":{"StringLike":{"aws:Referer":"*${aws:UserAgent}b"}}}}\
        """;
    assertThat(http.put("/costly?policy", policy).status()).isEqualTo(204);

    var refused =
        http.get("/costly", "referer: " + "a".repeat(20_000), "user-agent: " + "a".repeat(10_000));

    var refusal = explainer.refusal(refused.header("x-amz-request-id")).orElseThrow();
    assertThat(refusal.explanation().policies().getFirst().statements().getLast().statement())
        .contains("slow", "exceeds the budget of steps");
    assertThat(http.delete("/costly").status()).isEqualTo(204);
  }

  @Test
  void a_disabled_user_has_no_access_and_each_key_finds_its_user() throws IOException {
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("eve"));
      iam.attachUserPolicy(r -> r.userName("eve").policyArn(READER));
      var user = "arn:aws:iam::" + TestStore.ROOT.number() + ":user/eve";
      var access = read("closed", Map.of());
      assertThat(permitted(access)).describedAs("before the first key").containsKey(user);
      var key = iam.createAccessKey(r -> r.userName("eve")).accessKey().accessKeyId();
      assertThat(permitted(access)).containsKey(user);
      var allowed = explainer.explain(key, access);
      assertThat(allowed.principal()).isEqualTo("access key " + key + " of " + user);
      assertThat(allowed.requirements().isAlways()).isTrue();

      iam.updateAccessKey(r -> r.userName("eve").accessKeyId(key).status(StatusType.INACTIVE));
      assertThat(permitted(access)).doesNotContainKey(user);
      for (var name : List.of("eve", key)) {
        var answer = explainer.explain(name, access);
        assertThat(answer.requirements().isNever()).describedAs(name).isTrue();
        assertThat(answer.explanation().decision().toString()).contains("because it is disabled");
      }
      iam.deleteAccessKey(r -> r.userName("eve").accessKeyId(key));
      iam.detachUserPolicy(r -> r.userName("eve").policyArn(READER));
      iam.deleteUser(r -> r.userName("eve"));
    }
  }

  @Test
  void unknown_names_are_refused() {
    assertThatThrownBy(() -> explainer.explain("missing", read("open", Map.of())))
        .hasMessage("unknown principal missing");
    var nonsense = new AccessExplainer.Access("s3:Foo", "box", Optional.empty(), Map.of());
    assertThatThrownBy(() -> explainer.permitted(nonsense)).hasMessage("unknown S3 action s3:Foo");
    var missing = new AccessExplainer.Access("s3:ListBucket", "none", Optional.empty(), Map.of());
    assertThatThrownBy(() -> explainer.permitted(missing)).isInstanceOf(S3Exception.class);
  }
}
