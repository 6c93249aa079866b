package ninebark.gateway.access.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.CharRange;
import net.jqwik.api.constraints.StringLength;
import ninebark.gateway.access.policy.Policy.Decision;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.condition.ConditionKey;
import ninebark.metadata.AccountId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class PolicyTest {
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final AccountId FRIEND = new AccountId("b".repeat(64));

  private static Policy policy(String text) {
    var policy = Policy.KIND.parser().apply(text.replace('\'', '"'));
    policy.validate(
        "bucket",
        id -> id.equals(OWNER.value()) || id.equals(FRIEND.value()),
        ConditionKey::isSuppliedFor);
    return policy;
  }

  private static Policy of(String... statements) {
    return policy("{'Version':'2012-10-17','Statement':[" + String.join(",", statements) + "]}");
  }

  private static final String READ =
      "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}";

  private static String refusal(String text) {
    try {
      policy(text);
      return "taken";
    } catch (S3Exception refused) {
      assertThat(refused.error()).isEqualTo(S3Error.MALFORMED_POLICY);
      return refused.message();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'Statement':" + READ + "}",
        "{'Version':'2012-10-17','Id':'p','Statement':[" + READ + "]}",
        "{'Version':'2008-10-17','Statement':[" + READ + "," + READ + "]}",
        "{'Statement':{'Sid':'a','Effect':'Deny','NotPrincipal':{'AWS':'arn:aws:iam::aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa:root'},'NotAction':['s3:GetObject','s3:Put*'],'NotResource':'arn:aws:s3:::bucket/open/*'}}",
        "{'Statement':{'Effect':'Allow','Principal':{'AWS':['*']},'Action':'*','Resource':['arn:aws:s3:::bucket','arn:aws:s3:::bucket/*']}}",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:HeadBucket','Resource':'arn:aws:s3:::bucket'}}",
        "{'Version':'2012-10-17','Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/${aws:username}/${*}','Condition':{'NumericLessThan':{'s3:TlsVersion':1.3}}}}",
        "{'Statement':{'Effect':'Allow','Principal':{'CanonicalUser':'bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb'},'Action':'S3:getobject','Resource':'arn:aws:s3:::bucket*','Condition':{}}}"
      })
  void supported_policies_are_accepted(String text) {
    assertThat(refusal(text)).isEqualTo("taken");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''|first byte",
        "' {}'|first byte",
        "[]|first byte",
        "{|first byte",
        "{} {}|first byte",
        "{}|Missing required field Statement",
        "{'Statement':[]}|Statement is empty",
        "{'Statement':'x'}|expected an object",
        "{'Statement':[],'Statement':[]}|duplicate field",
        "{'Version':'2020-01-01','Statement':[]}|version",
        "{'Version':1,'Statement':[]}|must be a string",
        "{'Id':1,'Statement':[]}|must be a string",
        "{'Statement':{'Effect':'Deny','NotPrincipal':'*'}}|Invalid principal",
        "{'Author':'me','Statement':[]}|Unknown field Author",
        "{'Statement':{'Effect':'Allow'}}|Missing required field",
        "{'Statement':{'Effect':'Maybe','Principal':'*','Action':'s3:*','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " effect",
        "{'Statement':{'Effect':'Allow','Action':'s3:*','Resource':'arn:aws:s3:::bucket/*'}}|Missing"
            + " required field Principal",
        "{'Statement':{'Effect':'Allow','Principal':'*','Resource':'arn:aws:s3:::bucket/*'}}|Missing"
            + " required field Action",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:*'}}|Missing required field"
            + " Resource",
        "{'Statement':{'Effect':'Allow','Effect':'Deny','Principal':'*','Action':'s3:*','Resource':'arn:aws:s3:::bucket/*'}}|duplicate"
            + " field",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:*','NotAction':'s3:*','Resource':'arn:aws:s3:::bucket/*'}}|either",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':[],'Resource':'arn:aws:s3:::bucket/*'}}|at"
            + " least one",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':[1],'Resource':'arn:aws:s3:::bucket/*'}}|must"
            + " contain strings",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:Fly','Resource':'arn:aws:s3:::bucket/*'}}|invalid"
            + " action",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'ec2:*','Resource':'arn:aws:s3:::bucket/*'}}|invalid"
            + " action",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::other/*'}}|invalid"
            + " resource",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','NotResource':'arn:aws:s3:::bucket/a'}}|either",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket2/*'}}|invalid"
            + " resource",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket'}}|does"
            + " not apply",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':['s3:GetObject','s3:ListBucket'],'Resource':'arn:aws:s3:::bucket/*'}}|does"
            + " not apply",
        "{'Version':'2012-10-17','Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/${username}/*'}}|invalid"
            + " policy variable",
        "{'Statement':{'Effect':'Allow','Principal':'me','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " principal",
        "{'Statement':{'Effect':'Allow','Principal':{},'Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " principal",
        "{'Statement':{'Effect':'Allow','Principal':{'AWS':'123456789012'},'Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " principal",
        "{'Statement':{'Effect':'Allow','Principal':{'AWS':'arn:aws:iam::123456789012:user/u'},'Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " principal",
        "{'Statement':{'Effect':'Allow','Principal':{'Service':'cloudtrail.amazonaws.com'},'Action':'s3:PutObject','Resource':'arn:aws:s3:::bucket/*'}}|Invalid"
            + " principal",
        "{'Statement':{'Effect':'Allow','NotPrincipal':{'AWS':'*'},'Action':'s3:PutObject','Resource':'arn:aws:s3:::bucket/*'}}|NotPrincipal",
        "{'Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'Boole':{'aws:SecureTransport':'true'}}}}|Invalid"
            + " Condition type : Boole",
        "{'Statement':[{'Sid':'a','Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'arn:aws:s3:::bucket/*'},{'Sid':'a','Effect':'Allow','Principal':'*','Action':'s3:*','Resource':'arn:aws:s3:::bucket/*'}]}|unique"
      })
  void unsupported_policies_are_refused_with_a_reason(String text, String why) {
    assertThat(refusal(text)).contains(why);
  }

  @Test
  void several_statements_may_have_an_empty_id() {
    var one =
        "{'Sid':'','Effect':'Allow','Principal':'*','Action':'s3:GetObject',"
            + "'Resource':'arn:aws:s3:::bucket/*'}";
    assertThat(refusal("{'Statement':[" + one + "," + one + "]}")).isEqualTo("taken");
  }

  @Test
  void a_policy_has_up_to_20_kib() {
    var head = "{'Id':'";
    var tail = "','Statement':" + READ + "}";
    int rest = Policy.MAX_BYTES - head.length() - tail.length();
    assertThat(refusal(head + "i".repeat(rest) + tail)).isEqualTo("taken");
    assertThat(refusal(head + "i".repeat(rest + 1) + tail)).contains("20480");
  }

  @ParameterizedTest
  @EnumSource
  void a_policy_can_name_the_action_of_each_operation(S3Operation operation) {
    if (operation.resource() != S3Operation.Resource.SERVICE) {
      assertThat(
              S3Actions.BUCKET.contains(operation.action())
                  || S3Actions.OBJECT.contains(operation.action()))
          .as(operation.action())
          .isTrue();
    }
  }

  static Caller caller(String account) {
    return new Caller(
        Set.of(account, "1"), "arn:aws:iam::1:root", "arn:aws:iam::1:root", Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({
    "user, user account, true",
    "user, user, false",
    "user, account, false",
    "user, other account, false",
    "session, session role account, true",
    "session, session account, false",
    "session, role account, false",
    "root, account, true",
    "root, user, false",
  })
  void not_principal_excepts_who_is_named_with_account_and_role(
      String who, String names, boolean isExcepted) {
    var session = "arn:aws:sts::123456789012:assumed-role/r/s";
    var caller =
        switch (who) {
          case "user" -> new Caller(Set.of("1"), "arn:aws:iam::1:user/u", "U", Optional.empty());
          case "session" ->
              new Caller(
                  Set.of("1"),
                  session,
                  session,
                  Optional.of(new Caller.Role("arn:aws:iam::1:role/r", "R")));
          default -> caller("1".repeat(64));
        };
    var named =
        Arrays.stream(names.split(" "))
            .map(name ->
                switch (name) {
                  case "user" -> "U";
                  case "other" -> "O";
                  case "role" -> "R";
                  case "session" -> session;
                  default -> "1";
                })
            .collect(Collectors.joining("','"));
    var policy =
        Policy.KIND
            .parser()
            .apply(
                ("{'Statement':["
                        + READ
                        + ","
                        + READ.replace("Allow", "Deny")
                            .replace("'Principal':'*'", "'NotPrincipal':{'AWS':['" + named + "']}")
                        + "]}")
                    .replace('\'', '"'));
    assertThat(
            policy.evaluate(caller, "s3:GetObject", "arn:aws:s3:::bucket/a", ConditionValues.NONE)
                instanceof Decision.Allowed)
        .isEqualTo(isExcepted);
  }

  private static Decision evaluate(Policy policy, String who, String action, String resource) {
    var account =
        switch (who) {
          case "owner" -> caller(OWNER.value());
          case "friend" -> caller(FRIEND.value());
          default -> Caller.ANONYMOUS;
        };
    return policy.evaluate(account, action, "arn:aws:s3:::" + resource, ConditionValues.NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "nobody,s3:GetObject,bucket/open/a,Allowed",
    "friend,s3:GetObject,bucket/open/a,Allowed",
    "nobody,s3:PutObject,bucket/open/a,ImplicitDeny",
    "nobody,s3:GetObject,bucket/closed,ImplicitDeny",
    "friend,s3:PutObject,bucket/friend/x,Allowed",
    "friend,s3:PutObjectTagging,bucket/friend/x,Allowed",
    "nobody,s3:PutObject,bucket/friend/x,ImplicitDeny",
    "owner,s3:PutObject,bucket/friend/x,ImplicitDeny",
    "friend,s3:PutObject,bucket/friend/secret,ExplicitDeny",
    "owner,s3:PutObject,bucket/friend/secret,ExplicitDeny",
    "nobody,s3:DeleteObject,bucket/open/a,ExplicitDeny",
    "friend,s3:DeleteObject,bucket/open/a,ExplicitDeny",
    "owner,s3:DeleteObject,bucket/open/a,ImplicitDeny",
    "nobody,s3:ListBucket,bucket,Allowed",
    "nobody,s3:ListBucketVersions,bucket,ImplicitDeny"
  })
  void statements_allow_deny_or_do_not_apply(
      String who, String action, String resource, String decision) {
    var policy =
        of(
            "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/open/*'}",
            "{'Effect':'Allow','Principal':'*','Action':'s3:listbucket','Resource':'arn:aws:s3:::bucket'}",
            "{'Effect':'Allow','Principal':{'AWS':'"
                + FRIEND
                + "'},'Action':'s3:Put*','Resource':'arn:aws:s3:::bucket/friend/?*'}",
            "{'Effect':'Deny','Principal':'*','Action':'*','Resource':'arn:aws:s3:::bucket/friend/secret'}",
            "{'Effect':'Deny','NotPrincipal':{'CanonicalUser':'"
                + OWNER
                + "'},'Action':'s3:Delete*','Resource':'arn:aws:s3:::bucket/*'}");
    assertThat(evaluate(policy, who, action, resource).getClass().getSimpleName())
        .isEqualTo(decision);
  }

  @Test
  void not_action_and_not_resource_select_everything_else() {
    var policy =
        of(
            "{'Effect':'Allow','Principal':'*','NotAction':'s3:Put*','Resource':'arn:aws:s3:::bucket/*'}",
            "{'Sid':'outside','Effect':'Deny','Principal':'*','Action':'s3:*','NotResource':'arn:aws:s3:::bucket/in/*'}");
    assertThat(evaluate(policy, "nobody", "s3:GetObject", "bucket/in/a"))
        .isEqualTo(new Decision.Allowed(Policy.Match.CALLER));
    assertThat(evaluate(policy, "nobody", "s3:PutObject", "bucket/in/a"))
        .isEqualTo(new Decision.ImplicitDeny());
    assertThat(evaluate(policy, "nobody", "s3:GetObject", "bucket/out"))
        .isEqualTo(new Decision.ExplicitDeny("outside"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}|true",
        "{'Effect':'Allow','Principal':{'AWS':['*','bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb']},'Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}}|false",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'IpAddress':{'aws:SourceIp':['10.0.0.0/8','0.0.0.0/1']}}}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'IpAddressIfExists':{'aws:SourceIp':'10.0.0.0/8'}}}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'NotIpAddress':{'aws:SourceIp':'10.0.0.0/8'}}}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'StringEquals':{'aws:PrincipalAccount':'1'}}}|false",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'StringLike':{'aws:PrincipalAccount':'1*'}}}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'StringEquals':{'aws:UserAgent':'secret'}}}|true",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'ArnLike':{'aws:PrincipalArn':'arn:aws:iam::b:root'}}}|false",
        "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*','Condition':{'StringEqualsIgnoreCase':{'aws:userid':['AIDA1','Anonymous']}}}|true",
        "{'Effect':'Deny','Principal':'*','Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}|false",
        "{'Effect':'Allow','Principal':{'AWS':'bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb'},'Action':'s3:GetObject','Resource':'arn:aws:s3:::bucket/*'}|false"
      })
  void a_policy_is_public_if_it_allows_an_action_to_everyone(String statement, boolean isPublic) {
    assertThat(of(statement).isPublic()).isEqualTo(isPublic);
  }

  /** Each of them would otherwise void the statement without a word. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'IpAddress':{'aws:SorceIp':'10.0.0.0/8'}|aws:SorceIp",
        "'IpAddress':{'asw:SourceIp':'10.0.0.0/8'}|asw:SourceIp",
        "'IpAddress':{'SourceIp':'10.0.0.0/8'}|SourceIp",
        "'Null':{'s3:x-amz-server-side-encrypton':'true'}|encrypton",
        "'StringEquals':{'aws:PrincipalTag:team':'a'}|aws:PrincipalTag:team",
        "'StringEquals':{'aws:PrincipalTag/':'a'}|aws:PrincipalTag/",
        "'StringEquals':{'aws:SourceVpce':'vpce-1'}|aws:SourceVpce",
        "'StringEquals':{'jwt:sub':'a'}|jwt:sub",
        "'StringEquals':{'aws:username':'${aws:usernme}'}|aws:usernme",
        "'StringEquals':{'aws:SourceIp':'10.0.0.0/8'}|10.0.0.0/8",
        "'StringEquals':{'aws:SecureTransport':'False'}|False",
        "'StringEqual':{'aws:username':'a'}|StringEqual",
      })
  void a_condition_that_could_never_decide_is_refused_in_policies_of_all_kinds(
      String condition, String culprit) {
    for (var kind : PolicyKind.values()) {
      var text =
          "{'Version':'2012-10-17','Statement':{'Effect':'Deny','Action':'s3:GetObject'"
              + (kind == PolicyKind.IDENTITY ? "" : ",'Principal':'*'")
              + (kind == PolicyKind.TRUST ? "" : ",'Resource':'arn:aws:s3:::bucket/*'")
              + ",'Condition':{"
              + condition
              + "}}}";
      assertThatThrownBy(() -> Policy.parse(kind, text.replace('\'', '"')))
          .as("%s", kind)
          .isInstanceOfSatisfying(
              S3Exception.class,
              refused -> assertThat(refused.messageWithDetail()).contains(culprit));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "login.example.org/realms/staff:groups",
        "login.example.org:sub",
        "localhost:8443/realms/staff:aud",
        "127.0.0.1:8443:sub",
        "login.example.org:https://example.org/roles",
        "ldap:groups",
        "AWS:sourceIP",
        "s3:ExistingObjectTag/a/b:c",
        "kms:EncryptionContext:app",
        "sts:ExternalId"
      })
  void claims_of_identity_providers_and_keys_of_all_services_are_accepted(String key) {
    assertThat(
            Policy.parse(
                    PolicyKind.TRUST,
                    ("{'Statement':{'Effect':'Allow','Principal':'*','Action':'sts:AssumeRole',"
                            + "'Condition':{'StringEquals':{'"
                            + key
                            + "':'a'}}}}")
                        .replace('\'', '"'))
                .statements())
        .hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "s3:DeleteObjekt,arn:aws:s3:::b/*,false",
    "s3:ListBuckets,arn:aws:s3:::b,false",
    "s3:deleteobject,arn:aws:s3:::b/*,true",
    "s3:ListAllMyBuckets,*,true",
    "s3:CreateAccessPoint,arn:aws:s3:eu-west-1:123456789012:accesspoint/a,true",
    "ec2:StartInstances,arn:aws:ec2:*:*:instance/*,true",
    "iam:GetUser,arn:aws:iam::123456789012:user/${aws:username},true",
    "s3:GetObject,b/*,false",
    "s3:GetObject,arn:aws:s3::b/*,false",
    "s3:GetObject,arn:aws:s3:::*,true",
    "s3:GetObject,arn:aws:S3:::b/*,false",
    "s3:GetObject,arn:aws-cn:s3:::b/*,false",
    "s3:GetObject,arn:aws:s3:eu-west-1::b/*,false",
    "s3:GetObject,arn:aws:*,true"
  })
  void policies_of_identities_refuse_misspelt_actions_and_resources(
      String action, String resource, boolean isAccepted) {
    var text =
        ("{'Version':'2012-10-17','Statement':{'Effect':'Deny','Action':'"
                + action
                + "','Resource':'"
                + resource
                + "'}}")
            .replace('\'', '"');
    if (isAccepted) {
      assertThat(Policy.parse(PolicyKind.IDENTITY, text).statements()).hasSize(1);
    } else {
      assertThatThrownBy(() -> Policy.parse(PolicyKind.IDENTITY, text))
          .hasMessageContaining("invalid");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'s3:ListBucket'|'s3:prefix'|true",
        "'s3:GetObject'|'s3:prefix'|false",
        "['s3:ListBucket','s3:GetObject']|'s3:prefix'|false",
        "'s3:*'|'s3:prefix'|true",
        "'s3:PutObject'|'s3:x-amz-acl'|true",
        "'s3:GetObject'|'s3:x-amz-acl'|false",
        "'s3:GetObject'|'sts:ExternalId'|false",
        "'s3:GetObject'|'login.example.org:sub'|true",
        "'s3:BypassGovernanceRetention'|'s3:object-lock-mode'|true"
      })
  void a_condition_of_a_bucket_policy_must_apply_to_each_action(
      String actions, String key, boolean isAccepted) {
    var statement =
        "{'Effect':'Deny','Principal':'*','Action':"
            + actions
            + ",'Resource':['arn:aws:s3:::bucket','arn:aws:s3:::bucket/*'],"
            + "'Condition':{'StringEquals':{"
            + key
            + ":'a'}}}";
    if (isAccepted) {
      assertThat(of(statement).statements()).hasSize(1);
    } else {
      assertThatThrownBy(() -> of(statement)).hasMessageContaining("Conditions do not apply");
    }
  }

  @Property(tries = 500)
  void wildcards_match_as_regular_expressions_do(
      @ForAll @CharRange(from = 'a', to = 'b') @StringLength(max = 8) String text,
      @ForAll("patterns") String pattern) {
    var regex =
        pattern
            .chars()
            .mapToObj(c -> c == '*' ? ".*" : c == '?' ? "." : Pattern.quote(Character.toString(c)))
            .collect(Collectors.joining());
    assertThat(Wildcard.of(pattern, false).matches(text)).isEqualTo(Pattern.matches(regex, text));
  }

  @net.jqwik.api.Provide
  net.jqwik.api.Arbitrary<String> patterns() {
    return net.jqwik.api.Arbitraries.strings().withChars("ab*?").ofMaxLength(7);
  }

  @Test
  void a_pattern_with_many_wildcards_is_matched_fast() {
    assertThat(Wildcard.of("*a".repeat(200) + "b", false).matches("a".repeat(5_000))).isFalse();
  }

  @Test
  void the_explanation_names_the_statement_at_which_the_budget_has_ended() {
    var policy =
        policy(
            "{'Version':'2012-10-17','Statement':["
                + READ
                + ","
                + READ.replace(
                    "}",
                    ",'Sid':'slow','Condition':{'StringLike':{'aws:Referer':'*${aws:UserAgent}b'}}}")
                + "]}");
    ConditionValues request =
        key -> List.of("a".repeat(key.equals("aws:referer") ? 20_000 : 10_000));
    var caller = new Principal.Anonymous().caller();

    assertThat(policy.evaluate(caller, "s3:GetObject", "arn:aws:s3:::bucket/a", request))
        .isInstanceOf(Policy.Decision.ExplicitDeny.class);
    var last = policy.explain(caller, "s3:GetObject", "arn:aws:s3:::bucket/a", request).getLast();
    assertThat(last.applies() && last.isDeny()).isTrue();
    assertThat(last.statement()).contains("slow", "exceeds the budget of steps");
  }
}
