package ninebark.gateway.access.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.http.error.S3Exception;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/**
 * The rules around the evaluation of a single policy whose failure would grant access: combining,
 * narrowing and translating policies, and recognizing the principals that they name.
 */
class GrantsTest {
  private static final String ACCOUNT = "111122223333";
  private static final String OBJECT = "arn:aws:s3:::bucket/key";
  private static final String GET = "s3:GetObject";
  private static final String PUT = "s3:PutObject";
  private static final String OVER_TLS = "'Condition':{'Bool':{'aws:SecureTransport':true}}";

  private static final Caller ROOT = caller("root", ACCOUNT, Optional.empty());
  private static final Caller USER = caller("user/u", "USERID", Optional.empty());
  private static final Caller SESSION =
      caller("session/s", "SESSION", Optional.of(new Caller.Role("role", "ROLEID")));

  private static Caller caller(String name, String storedName, Optional<Caller.Role> role) {
    return new Caller(Set.of(ACCOUNT), "arn:aws:iam::" + ACCOUNT + ":" + name, storedName, role);
  }

  private static String statement(String effect, String action, String... more) {
    return "{'Effect':'%s','Action':'%s','Resource':'arn:aws:s3:::bucket/*'%s}"
        .formatted(
            effect, action, Arrays.stream(more).map(","::concat).collect(Collectors.joining()));
  }

  private static String document(String... statements) {
    return "{'Version':'2012-10-17','Statement':[%s]}"
        .formatted(String.join(",", statements))
        .replace('\'', '"');
  }

  private static Policy ofIdentity(String... statements) {
    return Policy.parse(PolicyKind.IDENTITY, document(statements));
  }

  private static Policy ofBucket(String... statements) {
    return Policy.parse(PolicyKind.BUCKET, document(statements));
  }

  private static Policy.Decision decision(Policy policy, Caller caller, String action) {
    return policy.evaluate(caller, action, OBJECT, ConditionValues.NONE);
  }

  private static boolean allows(Policy policy, Caller caller, String action) {
    return decision(policy, caller, action) instanceof Policy.Decision.Allowed;
  }

  /** Returns a policy that allows reading, denies it, or says nothing about it. */
  private static Policy onReading(String effect) {
    return ofIdentity(effect.equals("-") ? statement("Allow", PUT) : statement(effect, GET));
  }

  @ParameterizedTest
  @CsvSource({
    "Allow, -,     Allow, Allow, Allowed",
    "-,     Allow, Allow, Allow, Allowed",
    "-,     -,     Allow, Allow, ImplicitDeny",
    "Allow, Deny,  Allow, Allow, ExplicitDeny",
    "Allow, -,     -,     Allow, ImplicitDeny",
    "Allow, -,     Allow, -,     ImplicitDeny",
    "Allow, -,     -,     Deny,  ExplicitDeny",
    "-,     -,     Deny,  Allow, ExplicitDeny"
  })
  void an_identity_needs_one_of_its_policies_and_each_of_its_limits(
      String first, String second, String boundary, String session, String expected) {
    var permissions =
        new Permissions(
            List.of(
                new AttachedPolicy("first", "user/u", onReading(first)),
                new AttachedPolicy("second", "user/u", onReading(second))),
            List.of(
                new Limit(Limit.Kind.BOUNDARY, "boundary", onReading(boundary)),
                new Limit(Limit.Kind.SESSION, "session", onReading(session))));
    var none = ConditionValues.NONE;

    assertThat(permissions.evaluate(USER, GET, OBJECT, none).getClass().getSimpleName())
        .isEqualTo(expected);
    assertThat(permissions.isWithinSessionPolicies(USER, GET, OBJECT, none))
        .isEqualTo(session.equals("Allow"));
    assertThat(permissions.isWithinLimits(USER, GET, OBJECT, none))
        .isEqualTo(session.equals("Allow") && boundary.equals("Allow"));
    assertThat(permissions.mayAllow(GET))
        .isEqualTo(first.equals("Allow") || second.equals("Allow"));
  }

  /** The gateway looks costly keys up only for a policy that tests them, also in a Deny. */
  @Test
  void a_tested_key_is_found_in_a_policy_and_in_a_limit() {
    var testing = ofIdentity(statement("Allow", GET), statement("Deny", GET, OVER_TLS));
    var plain = onReading("Allow");

    for (var policy : List.of(testing, plain)) {
      for (var limit : List.of(testing, plain)) {
        var permissions =
            new Permissions(
                List.of(new AttachedPolicy("name", "user/u", policy)),
                List.of(new Limit(Limit.Kind.BOUNDARY, "name", limit)));
        assertThat(permissions.tests("aws:secure"))
            .isEqualTo(policy.equals(testing) || limit.equals(testing));
        assertThat(permissions.tests("s3:existingobjecttag/")).isFalse();
      }
    }
  }

  @Test
  void blocking_public_access_removes_the_grants_to_everyone_and_keeps_all_else() {
    var policy =
        ofBucket(
                statement("Allow", GET, "'Principal':'*'"),
                statement("Allow", "s3:*", "'Principal':{'AWS':'USERID'}"),
                statement("Deny", PUT, "'Principal':'*'"))
            .withoutPublicAccess();

    assertThat(allows(policy, Caller.ANONYMOUS, GET)).isFalse();
    assertThat(allows(policy, USER, GET)).isTrue();
    assertThat(allows(policy, USER, PUT)).isFalse();
  }

  @Test
  void a_policy_at_its_widest_loses_its_conditions_and_its_conditional_denials() {
    var policy =
        ofIdentity(
                statement("Allow", "s3:*", OVER_TLS),
                statement("Deny", GET, "'Condition':{'Null':{'aws:SourceIp':'true'}}"),
                statement("Deny", PUT))
            .atItsWidest();

    assertThat(allows(policy, USER, GET)).isTrue();
    assertThat(allows(policy, USER, PUT)).isFalse();
  }

  @Test
  void joined_policies_keep_the_denials_of_both_with_their_labels() {
    var denying = ofIdentity(statement("Deny", GET, "'Sid':'never'")).withLabel("group");

    assertThat(decision(onReading("Allow").and(denying), USER, GET))
        .isEqualTo(new Policy.Decision.ExplicitDeny("group never"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {"Deny|'*'|true", "Allow|'*'|false", "Deny|{'AWS':'USERID'}|false"})
  void only_denials_for_everyone_count_as_such(String effect, String principal, boolean counts) {
    var policy =
        ofBucket(
            statement("Deny", PUT, "'Principal':'*'"),
            statement(effect, GET, "'Principal':" + principal));

    assertThat(policy.onlyDeniesEveryone()).isEqualTo(counts);
  }

  @ParameterizedTest
  @CsvSource({
    "111122223333, ACCOUNT, ACCOUNT",
    "ROLEID,       NONE,    ROLE",
    "USERID,       CALLER,  NONE",
    "SESSION,      NONE,    CALLER",
    "*,            CALLER,  ROLE"
  })
  void a_grant_says_how_closely_it_names_its_caller(
      String name, Policy.Match ofUser, Policy.Match ofSession) {
    var policy = ofBucket(statement("Allow", GET, "'Principal':{'AWS':'" + name + "'}"));

    assertThat(List.of(USER, SESSION))
        .map(caller -> decision(policy, caller, GET))
        .map(found -> found instanceof Policy.Decision.Allowed(var how) ? how : Policy.Match.NONE)
        .containsExactly(ofUser, ofSession);
  }

  @ParameterizedTest
  @CsvSource({
    "111122223333,                true,  false, false",
    "USERID,                      false, false, false",
    "111122223333 USERID,         true,  true,  false",
    "111122223333 SESSION,        true,  false, false",
    "111122223333 ROLEID,         true,  false, false",
    "111122223333 ROLEID SESSION, true,  false, true"
  })
  void an_exception_from_a_denial_must_name_the_account_the_role_and_the_caller(
      String names, boolean ofRoot, boolean ofUser, boolean ofSession) {
    var excepted = "'NotPrincipal':{'AWS':['" + names.replace(" ", "','") + "']}";
    var policy =
        ofBucket(statement("Allow", GET, "'Principal':'*'"), statement("Deny", GET, excepted));

    assertThat(List.of(ROOT, USER, SESSION, Caller.ANONYMOUS))
        .map(caller -> allows(policy, caller, GET))
        .containsExactly(ofRoot, ofUser, ofSession, false);
  }

  @ParameterizedTest
  @CsvSource({
    "BUCKET, Service,   logging.s3.amazonaws.com,                            named",
    "BUCKET, Service,   ec2.amazonaws.com,                                   refused",
    "BUCKET, Federated, logging.s3.amazonaws.com,                            refused",
    "TRUST,  Service,   logging.s3.amazonaws.com,                            ignored",
    "TRUST,  Federated, accounts.example.com,                                ignored",
    "TRUST,  Federated, arn:aws:iam::111122223333:oidc-provider/example.com, named",
    "TRUST,  Robot,     arn:aws:iam::111122223333:oidc-provider/example.com, refused"
  })
  void services_and_providers_are_principals_only_in_their_kinds_of_policy(
      PolicyKind kind, String field, String name, String outcome) {
    var principal = "'Principal':{'%s':'%s'}".formatted(field, name);
    var action = kind == PolicyKind.TRUST ? "sts:AssumeRole" : GET;
    var text =
        document(
            kind == PolicyKind.TRUST
                ? "{'Effect':'Allow','Action':'%s',%s}".formatted(action, principal)
                : statement("Allow", action, principal));

    if (outcome.equals("refused")) {
      assertThatThrownBy(() -> Policy.parse(kind, text)).isInstanceOf(S3Exception.class);
    } else {
      assertThat(allows(Policy.parse(kind, text), Caller.ofService(name), action))
          .isEqualTo(outcome.equals("named"));
    }
  }

  @ParameterizedTest
  @CsvSource({"ÄZ, äz, true", "ÄZ, az, false", "@, `, false", "[, {, false"})
  void a_condition_that_ignores_case_folds_only_letters(
      String expected, String value, boolean matches) {
    var condition = "'Condition':{'StringEqualsIgnoreCase':{'aws:UserAgent':'" + expected + "'}}";

    var found =
        ofIdentity(statement("Allow", GET, condition))
            .evaluate(USER, GET, OBJECT, _ -> List.of(value));

    assertThat(found instanceof Policy.Decision.Allowed).isEqualTo(matches);
  }

  /** Stored policies name users by ids, so that a later user of the same name inherits nothing. */
  @Test
  void all_principals_and_no_other_texts_are_replaced_in_the_text_of_a_policy() {
    var text =
        """
        {"Statement": [{"Sid": "old", "Principal": {"AWS": ["%s", "k\\u0065pt"]}},
         {"NotPrincipal" : "%s", "Condition": {"StringEquals": {"aws:username": ["old"]}}}]}\
        """;

    assertThat(
            PrincipalText.replace(
                text.formatted("old", "o\\\"ld\\\\"), name -> name.equals("kept") ? name : "new"))
        .isEqualTo(text.formatted("new", "new"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'Action':'s3:GetObject','NotAction':[] | true  | false
          'Action':[],'NotAction':'s3:GetObject' | false | true
          """)
  void an_empty_list_beside_actions_or_their_exceptions_selects_nothing(
      String actions, boolean reads, boolean writes) {
    var policy = ofIdentity("{'Effect':'Allow',%s,'Resource':'*'}".formatted(actions));

    assertThat(List.of(GET, PUT))
        .map(action -> allows(policy, USER, action))
        .containsExactly(reads, writes);
  }

  /** An older gateway that cannot parse a policy cannot enforce its denials either. */
  @ParameterizedTest
  @CsvSource({
    "s3:*DefaultStorageClass, true",
    "s3:Put*,                 false",
    "s3:HeadBucket,           false"
  })
  void a_policy_needs_level_four_if_older_gateways_would_not_know_one_of_its_actions(
      String action, boolean needs) {
    var everyone = "'Principal':'*'";

    assertThat(
            ofBucket(statement("Allow", GET, everyone), statement("Deny", action, everyone))
                .needsLevelFour())
        .isEqualTo(needs);
  }

  /** Evaluates statements of MinIO, in a call of its admin API or, with "-", outside that API. */
  private static boolean minioAllows(String action, String call, String... statements) {
    ConditionValues values =
        key -> key.equals(MinioPolicy.ACTION_KEY) && !call.equals("-") ? List.of(call) : List.of();
    return Policy.parse(PolicyKind.IDENTITY, MinioPolicy.translate(document(statements)))
            .evaluate(USER, action, "arn:aws:iam::" + ACCOUNT + ":user/other", values)
        instanceof Policy.Decision.Allowed;
  }

  @ParameterizedTest
  @CsvSource({
    "admin:DisableUser, iam:UpdateAccessKey,           admin:DisableUser,          true",
    "admin:DisableUser, iam:UpdateAccessKey,           admin:UpdateServiceAccount, false",
    "admin:DisableUser, iam:UpdateAccessKey,           -,                          false",
    "admin:DisableUser, iam:DeleteUser,                admin:DisableUser,          false",
    "admin:GetUser,     iam:GetUser,                   -,                          true",
    "admin:Heal,        ninebark:ManageBackgroundWork, -,                          false"
  })
  void an_action_of_minio_grants_only_its_own_calls_but_denies_its_whole_counterpart(
      String ofMinio, String action, String call, boolean isGranted) {
    var granting = "{'Effect':'Allow','Action':['%s']}".formatted(ofMinio);
    var everything = "{'Effect':'Allow','Action':['admin:*']}";

    assertThat(minioAllows(action, call, granting)).isEqualTo(isGranted);
    assertThat(minioAllows(action, call, everything, granting.replace("Allow", "Deny")))
        .isEqualTo(action.equals("iam:DeleteUser"));
  }

  @Test
  void a_right_of_minio_to_some_kms_keys_does_not_become_one_to_all() {
    var translated =
        MinioPolicy.translate(
            document("{'Effect':'Allow','Action':['kms:*'],'Resource':['arn:minio:kms:::mine']}"));

    assertThat(translated).contains("\"Resource\":[\"arn:minio:kms:::mine\"]");
  }

  @Test
  void a_right_of_minio_to_the_server_does_not_depend_on_its_resources() {
    var granting = "{'Effect':'Allow','Action':'admin:GetUser','Resource':'arn:aws:s3:::*'}";

    assertThat(minioAllows("iam:GetUser", "-", granting)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 0"})
  void a_grant_that_needs_a_claim_of_minio_is_dropped(String isAbsent, int statementCount) {
    var condition = "'Condition':{'Null':{'jwt:sub':['" + isAbsent + "']}}";

    var translated = MinioPolicy.translate(document(statement("Allow", PUT, condition)));

    assertThat(JsonMapper.shared().readTree(translated).get("Statement")).hasSize(statementCount);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          {'Effect':'Allow','Action':'s3:GetObject','Resource':'*'}                      | true
          {'Effect':'Deny','Action':'s3:GetObject','Resource':'*'}                       | false
          {'Effect':'Allow','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}  | false
          {'Effect':'Allow','Action':'s3:GetObject','Resource':'*','Condition':{}}       | false
          """)
  void only_a_plain_grant_counts_as_one_on_everything(String statement, boolean counts) {
    assertThat(MinioPolicy.actionsOnEverything(JsonMapper.shared().readTree(document(statement))))
        .isEqualTo(Optional.of(Set.of(GET)).filter(_ -> counts));
  }
}
