package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.identities.BuiltInPolicies;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IdentityImport;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.iam.model.AccessKeyLastUsed;
import software.amazon.awssdk.services.iam.model.ContextEntry;
import software.amazon.awssdk.services.iam.model.DeleteConflictException;
import software.amazon.awssdk.services.iam.model.EntityAlreadyExistsException;
import software.amazon.awssdk.services.iam.model.EntityType;
import software.amazon.awssdk.services.iam.model.IamException;
import software.amazon.awssdk.services.iam.model.MalformedPolicyDocumentException;
import software.amazon.awssdk.services.iam.model.NoSuchEntityException;
import software.amazon.awssdk.services.iam.model.StatusType;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.AssumeRoleRequest;
import software.amazon.awssdk.services.sts.model.Credentials;
import software.amazon.awssdk.services.sts.model.PolicyDescriptorType;
import software.amazon.awssdk.services.sts.model.StsException;
import software.amazon.awssdk.services.sts.model.Tag;

/** Users, groups, roles and sessions, as the AWS SDK manages and uses them. */
@org.junit.jupiter.api.Tag("gate")
class IamTest {
  private static final String BUCKET = "shared";
  private static final String S3_READ_ONLY = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess";
  private static final String S3_FULL = "arn:aws:iam::aws:policy/AmazonS3FullAccess";
  private static final String ROOT = TestStore.ROOT.number();

  private static TestStore store;
  private static S3Client root;
  private static IamClient iam;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = store.sdk();
    iam = iam(AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY));
    root.createBucket(r -> r.bucket(BUCKET));
    put(root, "in/a");
  }

  @AfterAll
  static void close() {
    iam.close();
    root.close();
    store.close();
  }

  private static IamClient iam(AwsCredentials credentials) {
    return IamClient.builder()
        .endpointOverride(store.endpoint())
        .region(Region.AWS_GLOBAL)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .build();
  }

  private static StsClient sts(AwsCredentials credentials) {
    return StsClient.builder()
        .endpointOverride(store.endpoint())
        .region(Region.US_EAST_1)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(StaticCredentialsProvider.create(credentials))
        .build();
  }

  private static String statement(String effect, String action, String resource) {
    return "{\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\"%s\",\"Action\":\"%s\",\"Resource\":\"%s\"}}"
        .formatted(effect, action, resource);
  }

  private static String trust(String principal) {
    return "{\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"sts:AssumeRole\",\"Principal\":{\"AWS\":\"%s\"}}}"
        .formatted(principal);
  }

  /** Creates a user and returns its credentials. */
  private static AwsBasicCredentials user(String name) {
    iam.createUser(r -> r.userName(name));
    var key = iam.createAccessKey(r -> r.userName(name)).accessKey();
    return AwsBasicCredentials.create(key.accessKeyId(), key.secretAccessKey());
  }

  private static S3Client s3(AwsCredentials credentials) {
    return TestStore.sdk(store.endpoint(), credentials);
  }

  private static AwsSessionCredentials session(Credentials issued) {
    return AwsSessionCredentials.create(
        issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken());
  }

  private static void put(S3Client s3, String key) {
    s3.putObject(r -> r.bucket(BUCKET).key(key), RequestBody.fromString("x"));
  }

  private static void get(S3Client s3) {
    s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("in/a"));
  }

  private static void assertDenied(Runnable request, String reason) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            S3Exception.class,
            denied -> {
              assertThat(denied.statusCode()).isEqualTo(403);
              assertThat(denied).hasMessageContaining(reason);
            });
  }

  /** Sessions of LDAP users depend on no access key. The name in its place is no key id. */
  @Test
  void sessions_end_with_an_imported_access_key_whatever_its_id_is() throws IOException {
    var key = new IdentityImport.Key("ldap", "imported-secret", true, IamResource.KeyLimits.NONE);
    var user = new IdentityImport.User("ldap", List.of(key), List.of(S3_READ_ONLY), List.of());
    var all = new IdentityImport(List.of(), List.of(), List.of(user));
    assertThat(store.identities().add(all, false).refused()).isEmpty();

    try (var sts = sts(AwsBasicCredentials.create(key.id(), key.secret()))) {
      var session = s3(session(sts.getSessionToken().credentials()));
      get(session);
      iam.deleteAccessKey(r -> r.userName("ldap").accessKeyId("ldap"));
      assertThatThrownBy(() -> get(session)).hasMessageContaining("token");
    }
  }

  @Test
  void a_repeated_import_does_not_bring_back_who_was_removed() throws IOException {
    var key =
        new IdentityImport.Key("moved-key", "imported-secret", true, IamResource.KeyLimits.NONE);
    var user = new IdentityImport.User("moved", List.of(key), List.of(), List.of());
    var all = new IdentityImport(List.of(), List.of(), List.of(user));
    assertThat(store.identities().add(all, false).refused()).isEmpty();
    assertThat(store.identities().add(all, false).refused()).isEmpty();

    iam.deleteAccessKey(r -> r.userName("moved").accessKeyId("moved-key"));
    assertThat(store.identities().add(all, false).refused())
        .singleElement()
        .satisfies(
            refusal -> assertThat(refusal.reason()).contains("moved-key, which were removed"));
    iam.deleteUser(r -> r.userName("moved"));
    assertThat(store.identities().add(all, false).refused())
        .singleElement()
        .satisfies(refusal -> assertThat(refusal.reason()).contains("was removed here"));
    assertThatThrownBy(() -> iam.getUser(r -> r.userName("moved")))
        .isInstanceOf(NoSuchEntityException.class);
  }

  @Test
  void a_policy_for_all_buckets_allows_listing_them() {
    var eve = s3(user("eve-lists"));
    assertDenied(eve::listBuckets, "s3:ListAllMyBuckets");
    iam.putUserPolicy(r ->
        r.userName("eve-lists")
            .policyName("list")
            .policyDocument(statement("Allow", "s3:ListAllMyBuckets", "arn:aws:s3:::*")));
    assertThat(eve.listBuckets().buckets()).isNotEmpty();
  }

  @Test
  void a_user_may_do_what_its_policies_and_those_of_its_groups_allow() {
    var ann = s3(user("ann"));
    assertDenied(
        () -> get(ann),
        "User: arn:aws:iam::%s:user/ann is not authorized to perform: s3:GetObject"
            .formatted(ROOT));

    iam.attachUserPolicy(r -> r.userName("ann").policyArn(S3_READ_ONLY));
    get(ann);
    assertDenied(() -> put(ann, "in/b"), "because no identity-based policy allows");

    iam.createGroup(r -> r.groupName("writers"));
    iam.putGroupPolicy(r ->
        r.groupName("writers")
            .policyName("own-folder")
            .policyDocument(
                statement(
                    "Allow", "s3:PutObject", "arn:aws:s3:::" + BUCKET + "/${aws:username}/*")));
    iam.addUserToGroup(r -> r.groupName("writers").userName("ann"));
    put(ann, "ann/a");
    assertDenied(() -> put(ann, "ben/a"), "because no identity-based policy allows");

    iam.putUserPolicy(r ->
        r.userName("ann")
            .policyName("no-reading")
            .policyDocument(statement("Deny", "s3:GetObject", "*")));
    assertDenied(() -> get(ann), "with an explicit deny");
  }

  @Test
  void only_a_policy_of_the_sender_allows_importing_versions() {
    var mover = s3(user("mover"));
    root.createBucket(r -> r.bucket("moved"));
    iam.putUserPolicy(
        r -> r.userName("mover").policyName("s3").policyDocument(statement("Allow", "s3:*", "*")));
    root.putBucketPolicy(r ->
        r.bucket("moved")
            .policy(
                """
                {"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "*",
                 "Principal": {"AWS": "arn:aws:iam::%s:user/mover"},
                 "Resource": "arn:aws:s3:::moved/*"}}
                """
                    .formatted(ROOT)));
    var time = "2020-01-02T03:04:05Z";
    Runnable put =
        () ->
            mover.putObject(
                r ->
                    r.bucket("moved")
                        .key("old")
                        .overrideConfiguration(
                            c -> c.putHeader("x-amz-ninebark-last-modified", time)),
                RequestBody.fromString("x"));
    assertDenied(put, "ninebark:ImportVersions");

    iam.putUserPolicy(r ->
        r.userName("mover")
            .policyName("import")
            .policyDocument(statement("Allow", "ninebark:ImportVersions", "arn:aws:s3:::moved/*")));
    put.run();
    assertThat(root.listObjectsV2(r -> r.bucket("moved")).contents().getFirst().lastModified())
        .isEqualTo(time);
  }

  @Test
  void a_boundary_limits_what_other_policies_allow() {
    var policy =
        iam.createPolicy(r ->
                r.policyName("reading-only").policyDocument(statement("Allow", "s3:Get*", "*")))
            .policy();
    var ben = s3(user("ben"));
    iam.attachUserPolicy(r -> r.userName("ben").policyArn(S3_FULL));
    put(ben, "in/c");
    iam.putUserPermissionsBoundary(r -> r.userName("ben").permissionsBoundary(policy.arn()));
    get(ben);
    assertDenied(() -> put(ben, "in/c"), "because no permissions boundary allows");
    assertThatThrownBy(() -> iam.deletePolicy(r -> r.policyArn(policy.arn())))
        .isInstanceOf(DeleteConflictException.class);
  }

  @Test
  void a_role_session_has_the_permissions_of_the_role_within_its_session_policy() {
    var user = user("cat");
    var sts = sts(user);
    iam.createRole(r -> r.roleName("reader").assumeRolePolicyDocument(trust(ROOT)));
    iam.attachRolePolicy(r -> r.roleName("reader").policyArn(S3_FULL));
    var role = "arn:aws:iam::" + ROOT + ":role/reader";
    assertThatThrownBy(() -> sts.assumeRole(r -> r.roleArn(role).roleSessionName("s")))
        .as("the trust policy leaves the decision to the account")
        .isInstanceOf(StsException.class)
        .hasMessageContaining("not authorized to perform: sts:AssumeRole");

    iam.putUserPolicy(r ->
        r.userName("cat")
            .policyName("assume")
            .policyDocument(statement("Allow", "sts:AssumeRole", role)));
    var session =
        sts.assumeRole(r ->
            r.roleArn(role).roleSessionName("s").policy(statement("Allow", "s3:GetObject", "*")));
    var credentials = session(session.credentials());
    assertThat(sts(credentials).getCallerIdentity().arn())
        .isEqualTo("arn:aws:sts::" + ROOT + ":assumed-role/reader/s");
    get(s3(credentials));
    assertDenied(() -> put(s3(credentials), "in/d"), "because no session policy allows");

    var forged =
        AwsSessionCredentials.create(
            credentials.accessKeyId(),
            credentials.secretAccessKey(),
            credentials.sessionToken().replaceFirst("^.{40}", "A".repeat(40)));
    assertThatThrownBy(() -> get(s3(forged))).hasMessageContaining("token");
    iam.detachRolePolicy(r -> r.roleName("reader").policyArn(S3_FULL));
    iam.deleteRole(r -> r.roleName("reader"));
    assertThatThrownBy(() -> get(s3(credentials))).hasMessageContaining("token");
  }

  @Test
  void a_bucket_policy_can_name_a_user_and_an_account() {
    var dan = s3(user("dan"));
    var other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
    var resource = "arn:aws:s3:::" + BUCKET + "/by-policy/*";
    root.putBucketPolicy(r ->
        r.bucket(BUCKET)
            .policy(
                """
                {"Version":"2012-10-17","Statement":[
                  {"Effect":"Allow","Action":"s3:PutObject","Resource":"%s","Principal":{"AWS":
                    ["arn:aws:iam::%s:user/dan","%s"]}}]}\
                """
                    .formatted(resource, ROOT, TestStore.OTHER.number())));
    try {
      put(dan, "by-policy/a");
      put(other, "by-policy/b");
      assertDenied(() -> put(dan, "in/e"), "because no identity-based policy allows");
      assertDenied(() -> put(other, "in/e"), "Access Denied");
      assertThatThrownBy(() ->
              root.putBucketPolicy(r ->
                  r.bucket(BUCKET)
                      .policy(
                          """
                          {"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"%s",
                            "Principal":{"AWS":"arn:aws:iam::%s:user/missing"}}}\
                          """
                              .formatted(resource, ROOT))))
          .hasMessageContaining("Invalid principal");
    } finally {
      root.deleteBucketPolicy(r -> r.bucket(BUCKET));
    }
  }

  @Test
  void a_policy_does_not_apply_to_a_later_user_with_the_same_name() {
    var first = user("gus");
    var arn = "arn:aws:iam::" + ROOT + ":user/gus";
    var policy =
        "{\"Statement\": {\"Effect\":\"Allow\", \"Action\":\"s3:GetObject\","
            + " \"Resource\":\"arn:aws:s3:::shared/*\", \"Principal\":{\"AWS\":\"%s\"}}}"
                .formatted(arn);
    root.putBucketPolicy(r -> r.bucket(BUCKET).policy(policy));
    iam.createRole(r -> r.roleName("for-gus").assumeRolePolicyDocument(trust(arn)));
    try {
      get(s3(first));
      assertThat(root.getBucketPolicy(r -> r.bucket(BUCKET)).policy()).isEqualTo(policy);
      var id = iam.getUser(r -> r.userName("gus")).user().userId();
      iam.deleteAccessKey(r -> r.userName("gus").accessKeyId(first.accessKeyId()));
      iam.deleteUser(r -> r.userName("gus"));
      var second = user("gus");
      assertDenied(() -> get(s3(second)), "because no identity-based policy allows");
      assertThat(root.getBucketPolicy(r -> r.bucket(BUCKET)).policy())
          .isEqualTo(policy.replace(arn, id));
      try (var sts = sts(second)) {
        assertThatThrownBy(() ->
                sts.assumeRole(
                    r -> r.roleArn("arn:aws:iam::" + ROOT + ":role/for-gus").roleSessionName("s")))
            .hasMessageContaining("not authorized");
      }
    } finally {
      root.deleteBucketPolicy(r -> r.bucket(BUCKET));
    }
  }

  @Test
  void temporary_keys_end_with_the_key_that_requested_them() {
    var permanent = user("fay");
    iam.attachUserPolicy(r -> r.userName("fay").policyArn(S3_READ_ONLY));
    iam.createRole(r ->
        r.roleName("lent").assumeRolePolicyDocument(trust("arn:aws:iam::" + ROOT + ":user/fay")));
    iam.attachRolePolicy(r -> r.roleName("lent").policyArn(S3_READ_ONLY));
    try (var sts = sts(permanent)) {
      var own = s3(session(sts.getSessionToken().credentials()));
      var role = "arn:aws:iam::" + ROOT + ":role/lent";
      var lent =
          s3(session(sts.assumeRole(r -> r.roleArn(role).roleSessionName("s")).credentials()));
      get(own);
      get(lent);
      setStatus(permanent, StatusType.INACTIVE);
      assertThatThrownBy(() -> get(own)).hasMessageContaining("token");
      assertThatThrownBy(() -> get(lent)).hasMessageContaining("token");
      setStatus(permanent, StatusType.ACTIVE);
      get(own);
      iam.deleteAccessKey(r -> r.userName("fay").accessKeyId(permanent.accessKeyId()));
      assertThatThrownBy(() -> get(own)).hasMessageContaining("token");
      assertThatThrownBy(() -> get(lent)).hasMessageContaining("token");
    }
  }

  /** Terraform asks in this way for the number of the account. */
  @Test
  void get_user_without_a_name_describes_the_caller() {
    assertThat(iam.getUser().user().arn())
        .isEqualTo("arn:aws:iam::" + TestStore.ROOT.number() + ":root");
  }

  /** MinIO's clients request temporary keys in this way. */
  @Test
  void keys_without_a_role_have_the_permissions_of_the_caller_within_the_policy_of_the_request() {
    var reader = user("reader-without-role");
    iam.attachUserPolicy(r -> r.userName("reader-without-role").policyArn(S3_READ_ONLY));
    try (var sts = sts(reader)) {
      var own = s3(session(sts.assumeRole(r -> r.durationSeconds(900)).credentials()));
      get(own);
      assertDenied(() -> put(own, "in/a"), "because no identity-based policy allows");
      // The SDKs require a role, so applications for MinIO send this role.
      var placeholder =
          s3(
              session(
                  sts.assumeRole(r ->
                          r.roleArn("arn:xxx:xxx:xxx:xxxx")
                              .roleSessionName("anything")
                              .policy(statement("Allow", "s3:ListBucket", "*")))
                      .credentials()));
      assertDenied(() -> get(placeholder), "because no session policy allows");
      assertDenied(() -> put(placeholder, "in/a"), "because no identity-based policy allows");
      assertThatThrownBy(() ->
              sts.assumeRole(r -> r.roleArn("arn:aws:iam::1:role/mistyped").roleSessionName("s")))
          .hasMessageContaining("not authorized to perform: sts:AssumeRole");
    }
    try (var sts = sts(AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY))) {
      var readOnly =
          s3(
              session(
                  sts.assumeRole(r -> r.policy(statement("Allow", "s3:GetObject", "*")))
                      .credentials()));
      get(readOnly);
      assertDenied(() -> put(readOnly, "in/a"), "because no session policy allows");
    }
  }

  @Test
  void a_federated_user_may_do_what_both_its_issuer_and_its_policies_allow() {
    var issuer = user("portal");
    iam.attachUserPolicy(r -> r.userName("portal").policyArn(S3_READ_ONLY));
    try (var sts = sts(issuer)) {
      assertThatThrownBy(() -> sts.getFederationToken(r -> r.name("guest")))
          .isInstanceOfSatisfying(
              StsException.class, denied -> assertThat(denied.statusCode()).isEqualTo(403));
      iam.putUserPolicy(r ->
          r.userName("portal")
              .policyName("federation")
              .policyDocument(statement("Allow", "sts:GetFederationToken", "*")));
      var issued =
          sts.getFederationToken(r ->
              r.name("guest")
                  .policyArns(List.of(PolicyDescriptorType.builder().arn(S3_FULL).build()))
                  .durationSeconds(900));
      assertThat(issued.federatedUser().arn())
          .isEqualTo("arn:aws:sts::" + ROOT + ":federated-user/guest");
      var guest = s3(session(issued.credentials()));
      get(guest);
      assertDenied(() -> put(guest, "in/a"), "because no identity-based policy allows");
      var withoutPolicy = s3(session(sts.getFederationToken(r -> r.name("guest")).credentials()));
      assertDenied(() -> get(withoutPolicy), "because no session policy allows");
    }
    try (var sts = sts(AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY))) {
      var writeOnly =
          s3(
              session(
                  sts.getFederationToken(
                          r -> r.name("writer").policy(statement("Allow", "s3:PutObject", "*")))
                      .credentials()));
      put(writeOnly, "in/by-guest");
      assertDenied(() -> get(writeOnly), "because no session policy allows");
    }
  }

  @Test
  void session_tags_need_a_permission_of_their_own() {
    var hal = user("hal");
    var arn = "arn:aws:iam::" + ROOT + ":user/hal";
    iam.createRole(r -> r.roleName("tagged").assumeRolePolicyDocument(trust(arn)));
    try (var sts = sts(hal)) {
      var request =
          AssumeRoleRequest.builder()
              .roleArn("arn:aws:iam::" + ROOT + ":role/tagged")
              .roleSessionName("s")
              .tags(List.of(Tag.builder().key("team").value("blue").build()))
              .build();
      assertThatThrownBy(() -> sts.assumeRole(request)).hasMessageContaining("not authorized");
      iam.updateAssumeRolePolicy(r ->
          r.roleName("tagged")
              .policyDocument(
                  trust(arn)
                      .replace("\"sts:AssumeRole\"", "[\"sts:AssumeRole\",\"sts:TagSession\"]")));
      assertThat(sts.assumeRole(request).credentials().sessionToken()).isNotEmpty();
    }
  }

  @Test
  void the_tags_of_identities_and_sessions_have_the_lengths_that_aws_allows() {
    var tia = user("tia");
    var longest = "\uD83C\uDF3F".repeat(128);
    tagUser("tia", longest, longest + longest);

    try (var sts = sts(tia)) {
      for (var lengths : List.of(List.of(129, 0), List.of(1, 257), List.of(60_000, 0))) {
        var key = "k".repeat(lengths.getFirst());
        var value = "v".repeat(lengths.getLast());
        var session =
            AssumeRoleRequest.builder()
                .roleArn("arn:aws:iam::" + ROOT + ":role/any")
                .roleSessionName("s")
                .tags(Tag.builder().key(key).value(value).build())
                .build();
        assertThatThrownBy(() -> tagUser("tia", key, value)).hasMessageContaining("1 to 128");
        assertThatThrownBy(() -> sts.assumeRole(session)).hasMessageContaining("1 to 128");
      }
    }
    assertThat(iam.listUserTags(r -> r.userName("tia")).tags()).hasSize(1);
  }

  private static void tagUser(String user, String key, String value) {
    var tag = software.amazon.awssdk.services.iam.model.Tag.builder().key(key).value(value).build();
    iam.tagUser(r -> r.userName(user).tags(tag));
  }

  private static void setStatus(AwsBasicCredentials key, StatusType status) {
    iam.updateAccessKey(r -> r.userName("fay").accessKeyId(key.accessKeyId()).status(status));
  }

  @Test
  void a_simulation_names_the_policies_that_decide() {
    var _ = user("simulated");
    iam.createGroup(r -> r.groupName("readers"));
    iam.attachGroupPolicy(r -> r.groupName("readers").policyArn(S3_READ_ONLY));
    iam.addUserToGroup(r -> r.groupName("readers").userName("simulated"));
    iam.putUserPolicy(r ->
        r.userName("simulated")
            .policyName("no-secrets")
            .policyDocument(statement("Deny", "s3:*", "arn:aws:s3:::shared/secret/*")));
    var results =
        iam.simulatePrincipalPolicy(r ->
                r.policySourceArn("arn:aws:iam::" + ROOT + ":user/simulated")
                    .actionNames("s3:GetObject", "s3:PutObject")
                    .resourceArns("arn:aws:s3:::shared/a", "arn:aws:s3:::shared/secret/a"))
            .evaluationResults();
    assertThat(results)
        .extracting(each -> each.evalActionName() + " " + each.evalDecisionAsString())
        .containsExactly(
            "s3:GetObject allowed",
            "s3:GetObject explicitDeny",
            "s3:PutObject implicitDeny",
            "s3:PutObject explicitDeny");
    assertThat(results.get(0).matchedStatements())
        .singleElement()
        .satisfies(source -> {
          assertThat(source.sourcePolicyId()).isEqualTo(S3_READ_ONLY);
          assertThat(source.sourcePolicyTypeAsString()).isEqualTo("aws-managed");
        });
    assertThat(results.get(1).matchedStatements())
        .singleElement()
        .satisfies(source -> assertThat(source.sourcePolicyId()).isEqualTo("no-secrets"));
    assertThatThrownBy(() ->
            iam.simulatePrincipalPolicy(r ->
                r.policySourceArn("arn:aws:iam::" + ROOT + ":user/nobody")
                    .actionNames("s3:GetObject")))
        .isInstanceOf(NoSuchEntityException.class);
  }

  @Test
  void a_simulation_of_given_policies_reports_missing_condition_keys() {
    var policy =
        "{\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:*\",\"Resource\":\"*\","
            + "\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":\"10.0.0.0/8\"}}}}";
    var without =
        iam.simulateCustomPolicy(r -> r.policyInputList(policy).actionNames("s3:GetObject"))
            .evaluationResults()
            .getFirst();
    assertThat(without.evalDecisionAsString()).isEqualTo("implicitDeny");
    assertThat(without.missingContextValues()).containsExactly("aws:sourceip");
    var with =
        iam.simulateCustomPolicy(r ->
                r.policyInputList(policy)
                    .actionNames("s3:GetObject")
                    .permissionsBoundaryPolicyInputList(statement("Allow", "s3:Get*", "*"))
                    .contextEntries(
                        List.of(
                            ContextEntry.builder()
                                .contextKeyName("aws:SourceIp")
                                .contextKeyType("ip")
                                .contextKeyValues("10.1.2.3")
                                .build())))
            .evaluationResults()
            .getFirst();
    assertThat(with.evalDecisionAsString()).isEqualTo("allowed");
    assertThat(with.permissionsBoundaryDecisionDetail().allowedByPermissionsBoundary()).isTrue();
  }

  @Test
  void a_simulation_refuses_a_resource_policy_that_is_not_json() {
    assertThatThrownBy(() ->
            iam.simulateCustomPolicy(r ->
                r.policyInputList(statement("Allow", "s3:Get*", "*"))
                    .actionNames("s3:GetObject")
                    .resourcePolicy("no policy")))
        .isInstanceOfSatisfying(
            IamException.class,
            refused ->
                assertThat(refused.awsErrorDetails().errorCode())
                    .isEqualTo("MalformedPolicyDocument"));
  }

  @Test
  void a_user_needs_permissions_to_manage_identities() {
    var eve = iam(user("eve"));
    assertThatThrownBy(() -> eve.createUser(r -> r.userName("mallory")))
        .isInstanceOf(IamException.class)
        .hasMessageContaining("iam:CreateUser");
    iam.putUserPolicy(r ->
        r.userName("eve")
            .policyName("self")
            .policyDocument(
                statement(
                    "Allow", "iam:*AccessKey*", "arn:aws:iam::" + ROOT + ":user/${aws:username}")));
    assertThat(eve.listAccessKeys().accessKeyMetadata()).hasSize(1);
    assertThatThrownBy(() -> eve.listAccessKeys(r -> r.userName("ann")))
        .hasMessageContaining("iam:ListAccessKeys");
  }

  @Test
  void the_last_use_of_an_access_key_is_known() throws IOException {
    var lea = user("lea");
    assertThat(lastUse(lea).lastUsedDate()).isNull();
    try (var client = s3(lea)) {
      assertThatThrownBy(client::listBuckets).isInstanceOf(S3Exception.class);
    }
    store.identities().storeKeyUses();
    var use = lastUse(lea);
    assertThat(use.lastUsedDate()).isBetween(Instant.now().minusSeconds(60), Instant.now());
    assertThat(use.serviceName()).isEqualTo("s3");
    assertThat(use.region()).isEqualTo("us-east-1");
  }

  private static AccessKeyLastUsed lastUse(AwsBasicCredentials key) {
    return iam.getAccessKeyLastUsed(r -> r.accessKeyId(key.accessKeyId())).accessKeyLastUsed();
  }

  @Test
  void a_policy_can_deny_changes_of_the_members_of_a_group() {
    var una = iam(user("una"));
    iam.createGroup(r -> r.groupName("owners"));
    iam.createGroup(r -> r.groupName("helpers"));
    iam.putUserPolicy(
        r -> r.userName("una").policyName("all").policyDocument(statement("Allow", "iam:*", "*")));
    iam.putUserPolicy(r ->
        r.userName("una")
            .policyName("not-owners")
            .policyDocument(statement("Deny", "iam:*", "arn:aws:iam::" + ROOT + ":group/owners")));
    una.addUserToGroup(r -> r.userName("una").groupName("helpers"));
    assertThatThrownBy(() -> una.addUserToGroup(r -> r.userName("una").groupName("owners")))
        .hasMessageContaining("group/owners");
  }

  @Test
  void the_details_of_an_account_are_complete_on_any_number_of_pages() {
    var prefix = "details";
    iam.createGroup(r -> r.groupName(prefix));
    iam.createUser(r -> r.userName(prefix));
    iam.addUserToGroup(r -> r.userName(prefix).groupName(prefix));
    iam.putUserPolicy(r ->
        r.userName(prefix)
            .policyName("own")
            .policyDocument(statement("Allow", "s3:GetObject", "*")));
    iam.attachGroupPolicy(
        r -> r.groupName(prefix).policyArn("arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"));

    var names = new ArrayList<String>();
    for (var page : iam.getAccountAuthorizationDetailsPaginator(r -> r.maxItems(2))) {
      page.userDetailList().forEach(user -> names.add("user " + user.userName()));
      page.groupDetailList().forEach(group -> names.add("group " + group.groupName()));
      page.roleDetailList().forEach(role -> names.add("role " + role.roleName()));
      page.policies().forEach(policy -> names.add("policy " + policy.policyName()));
    }
    assertThat(names).contains("policy AdministratorAccess").doesNotHaveDuplicates();
    var summary = iam.getAccountSummary().summaryMapAsStrings();
    assertThat(names)
        .hasSize(
            summary.get("Users")
                + summary.get("Groups")
                + summary.get("Roles")
                + summary.get("Policies")
                + BuiltInPolicies.all().size());
    assertThat(summary)
        .containsEntry("AccessKeysPerUserQuota", 2)
        .containsEntry("PolicySizeQuota", 6_144)
        .containsEntry("UserPolicySizeQuota", 10_240)
        .containsEntry("VersionsPerPolicyQuota", 5);

    var users = iam.getAccountAuthorizationDetails(r -> r.filter(EntityType.USER).maxItems(1_000));
    var user =
        users.userDetailList().stream().filter(each -> each.userName().equals(prefix)).findFirst();
    assertThat(user.orElseThrow().groupList()).containsExactly(prefix);
    assertThat(user.orElseThrow().userPolicyList()).hasSize(1);
    assertThat(users.groupDetailList()).isEmpty();
  }

  @Test
  void identities_are_listed_in_pages_and_deleted_without_their_policies_only() {
    iam.createUser(r -> r.userName("page-1").path("/pages/"));
    iam.createUser(r -> r.userName("page-2").path("/pages/"));
    iam.createUser(r -> r.userName("page-3").path("/pages/"));
    var names =
        iam.listUsersPaginator(r -> r.pathPrefix("/pages/").maxItems(2)).users().stream()
            .map(user -> user.userName())
            .toList();
    assertThat(names).isEqualTo(List.of("page-1", "page-2", "page-3"));

    assertThatThrownBy(() -> iam.createUser(r -> r.userName("Page-1")))
        .isInstanceOf(EntityAlreadyExistsException.class);
    assertThatThrownBy(() -> iam.getUser(r -> r.userName("page-4")))
        .isInstanceOf(NoSuchEntityException.class);
    assertThatThrownBy(() ->
            iam.putUserPolicy(
                r -> r.userName("page-1").policyName("p").policyDocument("{\"a\":1}")))
        .isInstanceOf(MalformedPolicyDocumentException.class);
    iam.attachUserPolicy(r -> r.userName("page-1").policyArn(S3_FULL));
    assertThatThrownBy(() -> iam.deleteUser(r -> r.userName("page-1")))
        .isInstanceOf(DeleteConflictException.class);
    iam.detachUserPolicy(r -> r.userName("page-1").policyArn(S3_FULL));
    iam.deleteUser(r -> r.userName("page-1"));
  }

  /** The index as a gateway sees it that can lose its connection. */
  private static final class Connection implements Index {
    private final AtomicBoolean cut = new AtomicBoolean();

    private void check() throws IOException {
      if (cut.get()) {
        throw new IOException("no connection to the index");
      }
    }

    @Override
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      check();
      return store.index.submit(command);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
        throws IOException {
      check();
      return store.index.submitAll(commands);
    }

    @Override
    public <R> R query(Query<R> query) throws IOException {
      check();
      return store.index.query(query);
    }
  }

  @Test
  void a_revoked_key_is_refused_by_every_gateway_at_once() throws IOException {
    var connection = new Connection();
    var second = store.secondGateway(connection);
    try {
      var credentials = user("flo");
      iam.attachUserPolicy(r -> r.userName("flo").policyArn(S3_FULL));
      var there =
          TestStore.sdk(URI.create("http://127.0.0.1:" + second.address().getPort()), credentials);
      get(there);

      connection.cut.set(true);
      iam.updateAccessKey(r ->
          r.userName("flo").accessKeyId(credentials.accessKeyId()).status(StatusType.INACTIVE));
      assertThatThrownBy(() -> get(there))
          .as("while it is cut off")
          .isInstanceOf(S3Exception.class);
      connection.cut.set(false);
      assertThatThrownBy(() -> get(there)).hasMessageContaining("Access Key Id");
      assertThatThrownBy(there::listBuckets).hasMessageContaining("Access Key Id");

      iam.updateAccessKey(
          r -> r.userName("flo").accessKeyId(credentials.accessKeyId()).status(StatusType.ACTIVE));
      get(there);
    } finally {
      second.close(Duration.ZERO);
    }
  }
}
