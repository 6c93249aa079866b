package ninebark.gateway.services.iam;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.minio.MinioApi;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A session gets no more than its access key and its role give, and ends with that key. */
@Tag("gate")
class SessionRightsTest {
  private static final String IAM = "arn:aws:iam::" + TestStore.ROOT.number() + ":";
  private static final String SECRET = "a secret of a user";
  private static final String READ =
      "{\"Effect\": \"Allow\", \"Action\": \"s3:*\", \"Resource\": \"*\"}";
  private static final String LIMIT =
      policy(
          "{\"Effect\": \"Allow\", \"Action\": \"s3:GetObject\", \"Resource\": \"arn:aws:s3:::other/*\"}");
  private static final Key ROOT = new Key(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, List.of());
  private static final Key TENANT =
      new Key(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY, List.of());

  private static TestStore store;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    accept(SignedHttp.root(store).put("/private", ""));
    accept(SignedHttp.root(store).put("/private/k", "x"));
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Credentials, with the header of their session token if they have one. */
  private record Key(String id, String secret, List<String> headers) {
    Response send(String service, String method, String target, byte[] body, String... more) {
      return SignedHttp.of(store, service, id, secret)
          .send(
              method,
              target,
              body,
              Stream.concat(headers.stream(), Stream.of(more)).toArray(String[]::new));
    }

    /** Calls an action; the parameters are names and values. */
    Response call(String service, String action, String... parameters) {
      var body = new StringBuilder("Action=" + action);
      for (int i = 0; i < parameters.length; i += 2) {
        body.append('&')
            .append(parameters[i])
            .append('=')
            .append(PercentCoding.encode(parameters[i + 1]));
      }
      return send(service, "POST", "/", body.toString().getBytes(UTF_8));
    }

    void admin(String method, String call, String document) {
      accept(
          send(
              "s3",
              method,
              MinioApi.ADMIN + "v3/" + call,
              MinioApi.encrypt(secret, document.getBytes(UTF_8))));
    }

    Key addKey(String user, String keyId, String policy) {
      admin(
          "PUT",
          "add-service-account",
          "{\"targetUser\": \"%s\", \"accessKey\": \"%s\", \"secretKey\": \"%s\", \"policy\": %s}"
              .formatted(user, keyId, SECRET, policy));
      return new Key(keyId, SECRET, List.of());
    }

    Response assume(String role) {
      return call("sts", "AssumeRole", "RoleArn", role, "RoleSessionName", "session");
    }

    Key session() {
      return issued(call("sts", "GetSessionToken"));
    }

    String read() {
      return send("s3", "GET", "/private/k", new byte[0]).outcome();
    }
  }

  private static void accept(Response response) {
    assertThat(response.status()).describedAs(response.text()).isIn(200, 204);
  }

  private static Key issued(Response response) {
    accept(response);
    return new Key(
        element(response, "AccessKeyId"),
        element(response, "SecretAccessKey"),
        List.of("x-amz-security-token: " + element(response, "SessionToken")));
  }

  private static String element(Response response, String tag) {
    return response.text().replaceFirst("(?s).*<%1$s>(.*?)</%1$s>.*".formatted(tag), "$1");
  }

  private static String policy(String statements) {
    return "{\"Version\": \"2012-10-17\", \"Statement\": [" + statements + "]}";
  }

  private static Key reader(String name) {
    ROOT.admin("PUT", "add-user?accessKey=" + name, "{\"secretKey\": \"" + SECRET + "\"}");
    accept(
        ROOT.call(
            "iam",
            "PutUserPolicy",
            "UserName",
            name,
            "PolicyName",
            "p",
            "PolicyDocument",
            policy(READ)));
    return new Key(name, SECRET, List.of());
  }

  private static String role(String name, String trusted, String statements) {
    var trust =
        "{\"Effect\": \"Allow\", \"Action\": \"sts:*\", \"Principal\": {\"AWS\": \"%s\"}}"
            .formatted(trusted);
    accept(
        ROOT.call(
            "iam", "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", policy(trust)));
    accept(
        ROOT.call(
            "iam",
            "PutRolePolicy",
            "RoleName",
            name,
            "PolicyName",
            "p",
            "PolicyDocument",
            policy(statements)));
    return IAM + "role/" + name;
  }

  @Test
  void a_session_does_not_return_when_somebody_else_takes_the_id_of_its_deleted_key() {
    var _ = reader("ann");
    var limited = ROOT.addKey("ann", "ann-limited", LIMIT).session();
    var ofRole =
        issued(
            ROOT.addKey("ann", "ann-full", "null").assume(role("of-ann", IAM + "user/ann", READ)));
    assertThat(List.of(limited.read(), ofRole.read())).containsExactly("403 AccessDenied", "200");
    for (var id : List.of("ann-limited", "ann-full")) {
      ROOT.admin("DELETE", "delete-service-account?accessKey=" + id, "");
      var _ = TENANT.addKey("", id, "null");
    }
    assertThat(List.of(limited.read(), ofRole.read())).containsOnly("400 InvalidToken");
  }

  @Test
  void a_session_ends_when_the_secret_of_its_key_is_replaced() {
    var stolen = reader("bob").session();
    assertThat(stolen.read()).isEqualTo("200");
    ROOT.admin("PUT", "add-user?accessKey=bob", "{\"secretKey\": \"another secret\"}");
    assertThat(stolen.read()).isEqualTo("400 InvalidToken");
    assertThat(new Key("bob", "another secret", List.of()).session().read()).isEqualTo("200");
  }

  @Test
  void a_session_in_another_account_is_suspended_with_the_account_of_its_key() {
    var session = issued(TENANT.assume(role("partner", TestStore.OTHER.number(), READ)));
    var account = ("{\"AccountId\": \"" + TestStore.OTHER.number() + "\"}").getBytes(UTF_8);
    accept(ROOT.send("organizations", "POST", "/", account, "x-amz-target: CloseAccount"));
    var whileClosed = session.read();
    accept(ROOT.send("organizations", "POST", "/", account, "x-amz-target: ReopenAccount"));
    assertThat(List.of(whileClosed, session.read())).containsExactly("400 InvalidToken", "200");
  }

  @Test
  void a_role_that_trusts_a_user_does_not_lift_the_limit_of_a_key_or_session() {
    var user = reader("cat");
    var role = role("of-cat", IAM + "user/cat", READ);
    assertThat(issued(user.assume(role)).read()).isEqualTo("200");
    var key = ROOT.addKey("cat", "cat-limited", LIMIT);
    for (var limited :
        List.of(key, key.session(), issued(user.call("sts", "AssumeRole", "Policy", LIMIT)))) {
      assertThat(limited.assume(role).status()).isEqualTo(403);
    }
    var mayAssume =
        policy("{\"Effect\": \"Allow\", \"Action\": \"sts:AssumeRole\", \"Resource\": \"*\"}");
    accept(ROOT.addKey("cat", "cat-assumes", mayAssume).assume(role));
  }

  @Test
  void a_session_has_the_tags_of_its_role_unless_it_has_its_own_of_that_name() {
    var user = reader("dan");
    var role =
        role(
            "tagged",
            IAM + "user/dan",
            READ
                + """
                , {"Effect": "Deny", "Action": "s3:*", "Resource": "*",
                 "Condition": {"StringEquals": {"aws:PrincipalTag/kind": "extern"}}}
                """);
    var key = "Tags.member.1.Key";
    var value = "Tags.member.1.Value";
    accept(ROOT.call("iam", "TagRole", "RoleName", "tagged", key, "Kind", value, "extern"));
    assertThat(issued(user.assume(role)).read()).isEqualTo("403 AccessDenied");
    var staff =
        user.call(
            "sts",
            "AssumeRole",
            "RoleArn",
            role,
            "RoleSessionName",
            "session",
            key,
            "kind",
            value,
            "staff");
    assertThat(issued(staff).read()).isEqualTo("200");
  }

  @Test
  void a_policy_for_the_further_keys_of_one_root_user_does_not_admit_those_of_another() {
    var _ = ROOT.addKey("", "of-the-owner", "null");
    var grant =
        """
        {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::private/*",
         "Principal": {"AWS": "%suser/root-access-keys"}}
        """
            .formatted(IAM);
    accept(SignedHttp.root(store).put("/private?policy", policy(grant)));
    assertThat(TENANT.addKey("", "of-the-tenant", "null").read()).isEqualTo("403 AccessDenied");
    assertThat(SignedHttp.root(store).get("/private?policy").text()).isEqualTo(policy(grant));
  }
}
