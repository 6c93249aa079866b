package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;

import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.gateway.http.message.PercentCoding;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Users who may manage some identities try to get rights that they were not given. */
@Tag("gate")
class EscalationTest {
  private static final String IAM = "arn:aws:iam::" + TestStore.ROOT.number() + ":";
  private static final String ADMINISTRATOR = "arn:aws:iam::aws:policy/AdministratorAccess";
  private static final String READER = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
  private static final String ALL =
      "{\"Statement\": {\"Effect\": \"Allow\", \"Action\": \"*\", \"Resource\": \"*\"}}";

  private static TestStore store;
  private static SignedHttp root;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = SignedHttp.of(store, "iam", TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Calls an action; the parameters are names and values. */
  private static Response call(SignedHttp caller, String action, String... parameters) {
    var body = new StringBuilder("Version=2010-05-08&Action=" + action);
    for (int i = 0; i < parameters.length; i += 2) {
      body.append('&').append(parameters[i]).append('=');
      body.append(PercentCoding.encode(parameters[i + 1]));
    }
    return caller.post("/", body.toString(), "content-type: application/x-www-form-urlencoded");
  }

  private static void accept(Response response) {
    assertThat(response.status()).describedAs(response.text()).isEqualTo(200);
  }

  private static void refuse(Response response) {
    assertThat(response.text()).contains("<Code>AccessDenied</Code>");
  }

  /** Creates a user with a policy, and returns a client of IAM that signs with its key. */
  private static SignedHttp user(String name, String statements) {

    accept(call(root, "CreateUser", "UserName", name));
    accept(
        call(
            root,
            "PutUserPolicy",
            "UserName",
            name,
            "PolicyName",
            "own",
            "PolicyDocument",
            "{\"Version\": \"2012-10-17\", \"Statement\": [" + statements + "]}"));
    var key = call(root, "CreateAccessKey", "UserName", name).xml();
    var issued = key.expect("CreateAccessKeyResponse").child("CreateAccessKeyResult").orElseThrow();
    var credentials = issued.child("AccessKey").orElseThrow();
    return SignedHttp.of(
        store, "iam", credentials.required("AccessKeyId"), credentials.required("SecretAccessKey"));
  }

  private static String allow(String action, String resource, String condition) {
    return "{\"Effect\": \"Allow\", \"Action\": \"%s\", \"Resource\": \"%s\"%s}"
        .formatted(
            action, resource, condition.isEmpty() ? "" : ", \"Condition\": {" + condition + "}");
  }

  /** As in AWS's manual: an administrator who must give each user a boundary. */
  @Test
  void a_parameter_does_not_replace_the_boundary_of_a_user() {
    var boundary = "\"StringEquals\": {\"iam:PermissionsBoundary\": \"" + READER + "\"}";
    var helper =
        user(
            "helper",
            allow("iam:CreateUser", IAM + "user/*", boundary)
                + ","
                + allow("iam:AttachUserPolicy", IAM + "user/*", boundary));
    refuse(call(helper, "CreateUser", "UserName", "free"));
    accept(call(helper, "CreateUser", "UserName", "bound", "PermissionsBoundary", READER));
    accept(call(helper, "AttachUserPolicy", "UserName", "bound", "PolicyArn", ADMINISTRATOR));
    refuse(
        call(
            helper,
            "AttachUserPolicy",
            "UserName",
            "helper",
            "PolicyArn",
            ADMINISTRATOR,
            "PermissionsBoundary",
            READER));
  }

  @Test
  void a_parameter_does_not_replace_the_attached_policy() {
    var only = "\"ArnEquals\": {\"iam:PolicyARN\": \"" + READER + "\"}";
    var granter = user("granter", allow("iam:*", "*", only));
    accept(call(granter, "AttachUserPolicy", "UserName", "granter", "PolicyArn", READER));
    refuse(call(granter, "AttachUserPolicy", "UserName", "granter", "PolicyArn", ADMINISTRATOR));
    refuse(
        call(
            granter,
            "PutUserPolicy",
            "UserName",
            "granter",
            "PolicyName",
            "more",
            "PolicyDocument",
            ALL,
            "PolicyArn",
            READER));
  }

  @ParameterizedTest
  @CsvSource({
    "CreatePolicy, PolicyName, own, PolicyDocument, PolicyArn, policy/mine",
    "CreateVirtualMFADevice, VirtualMFADeviceName, own, Path, SerialNumber, mfa/mine",
    "CreateOpenIDConnectProvider, Url, https://own.example.org, Path, OpenIDConnectProviderArn,"
        + " oidc-provider/mine",
  })
  void a_new_identity_is_authorized_by_its_own_name(
      String action, String name, String value, String more, String other, String resource) {
    var caller = user("maker-" + action, allow("iam:" + action, IAM + resource, ""));
    var content = more.equals("Path") ? "/" : ALL;
    refuse(call(caller, action, name, value, more, content, other, IAM + resource));
  }

  @ParameterizedTest
  @CsvSource({
    "ListUsers, PathPrefix, /",
    "ListPolicies, PolicyArn, self",
    "ListVirtualMFADevices, UserName, self",
    "SimulatePrincipalPolicy, PolicySourceArn, user/victim",
    "GetAccessKeyLastUsed, AccessKeyId, victim",
  })
  void the_right_to_manage_oneself_does_not_concern_others(
      String action, String name, String value) {
    var self = "self-" + action;
    var caller = user(self, allow("iam:*", IAM + "user/" + self, ""));
    accept(call(caller, "ListAccessKeys"));
    if (call(root, "GetUser", "UserName", "victim").status() != 200) {
      user("victim", allow("s3:*", "*", ""));
    }
    var key = call(root, "ListAccessKeys", "UserName", "victim").text();
    var given =
        switch (value) {
          case "self" -> IAM + "user/" + self;
          case "victim" -> key.replaceAll("(?s).*<AccessKeyId>(.*)</AccessKeyId>.*", "$1");
          case "/" -> value;
          default -> IAM + value;
        };
    refuse(call(caller, action, name, given, "UserName", self, "ActionNames.member.1", "s3:Get*"));
  }

  @Test
  void a_user_is_renamed_only_within_the_rights_of_the_caller() {
    var caller = user("renamer", allow("iam:*", IAM + "user/temporary-*", ""));
    accept(call(caller, "CreateUser", "UserName", "temporary-1"));
    refuse(call(caller, "UpdateUser", "UserName", "temporary-1", "NewUserName", "boss"));
    refuse(call(caller, "UpdateUser", "UserName", "temporary-1", "NewPath", "/staff/"));
    accept(call(caller, "UpdateUser", "UserName", "temporary-1", "NewUserName", "temporary-2"));
  }

  @Test
  void tags_of_identities_limit_who_manages_them() {
    var team = "\"StringEquals\": {\"aws:%s/team\": \"blue\"}";
    var caller =
        user(
            "team-leader",
            allow("iam:CreateUser", "*", team.formatted("RequestTag"))
                + ","
                + allow("iam:DeleteUser", "*", team.formatted("ResourceTag"))
                + ","
                + allow("iam:TagUser", "*", "")
                + ", {\"Effect\": \"Deny\", \"Action\": \"iam:TagUser\", \"Resource\": \"*\","
                + " \"Condition\": {\"ForAnyValue:StringEquals\": {\"aws:TagKeys\": \"team\"}}}");
    var key = "Tags.member.1.Key";
    var value = "Tags.member.1.Value";
    refuse(call(caller, "CreateUser", "UserName", "of-red", key, "team", value, "red"));
    accept(call(root, "CreateUser", "UserName", "of-red", key, "team", value, "red"));
    accept(call(caller, "CreateUser", "UserName", "of-blue", key, "team", value, "blue"));
    accept(call(caller, "TagUser", "UserName", "of-red", key, "room", value, "1"));
    refuse(call(caller, "TagUser", "UserName", "of-red", key, "team", value, "blue"));
    refuse(call(caller, "DeleteUser", "UserName", "of-red", key, "team", value, "blue"));
    accept(call(caller, "DeleteUser", "UserName", "of-blue"));
  }

  @Test
  void a_session_cannot_try_out_the_policies_of_another_account() {
    var other = SignedHttp.of(store, "sts", TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
    accept(call(root, "CreatePolicy", "PolicyName", "secret", "PolicyDocument", ALL));
    var policy = "PolicyArns.member.1.arn";
    var missing = call(other, "GetFederationToken", "Name", "x", policy, IAM + "policy/none");
    var existing = call(other, "GetFederationToken", "Name", "x", policy, IAM + "policy/secret");
    assertThat(existing.status()).isEqualTo(400).isEqualTo(missing.status());
    accept(call(other, "GetFederationToken", "Name", "x", policy, READER));
  }
}
