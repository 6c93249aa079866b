package ninebark.gateway.access.policy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Conditions at their boundaries, with values that are unknown, and with costly values. */
class PolicyConditionsTest {
  private static final String GET = "s3:GetObject";
  private static final String OBJECT = "arn:aws:s3:::bucket/key";

  /** Returns a policy that lets everyone read under these conditions. */
  private static Policy allowingIf(String conditions) {
    return Policy.parse(
        PolicyKind.BUCKET,
        """
        {'Version':'2012-10-17','Statement':{'Effect':'Allow','Principal':'*','Action':'s3:GetObject',
        'Resource':'arn:aws:s3:::bucket/*','Condition':{%s}}}\
        """
            .formatted(conditions)
            .replace('\'', '"'));
  }

  private static Policy allowingIf(String operator, String key, String values) {
    return allowingIf("'%s':{'%s':['%s']}".formatted(operator, key, values.replace(" ", "','")));
  }

  private static boolean allows(Policy policy, ConditionValues request) {
    return policy.evaluate(Caller.ANONYMOUS, GET, OBJECT, request)
        instanceof Policy.Decision.Allowed;
  }

  @ParameterizedTest
  @CsvSource({
    "Equals,            false, true,  false",
    "NotEquals,         true,  false, true",
    "LessThan,          true,  false, false",
    "LessThanEquals,    true,  true,  false",
    "GreaterThan,       false, false, true",
    "GreaterThanEquals, false, true,  true"
  })
  void numbers_and_dates_are_compared_exactly_at_their_limit(
      String relation, boolean below, boolean at, boolean above) {
    for (var type : List.of("Numeric", "Date")) {
      var policy = allowingIf(type + relation, "aws:EpochTime", "1767225600");

      assertThat(Stream.of("1767225599", "1767225600", "1767225601"))
          .map(time -> allows(policy, _ -> List.of(time)))
          .as(type)
          .containsExactly(below, at, above);
    }
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.255, true", "10.0.1.0, false", "2001:db8::1, true"})
  void an_address_must_lie_in_one_of_the_ranges(String address, boolean isInside) {
    var ranges = "10.0.0.0/24 2001:db8::/32";
    ConditionValues request = _ -> List.of(address);

    assertThat(allows(allowingIf("IpAddress", "aws:SourceIp", ranges), request))
        .isEqualTo(isInside);
    assertThat(allows(allowingIf("NotIpAddress", "aws:SourceIp", ranges), request))
        .isEqualTo(!isInside);
  }

  @ParameterizedTest
  @CsvSource({
    "ArnEquals,          aws:PrincipalArn,     arn:aws:iam::1:root,                     false",
    "ArnEquals,          aws:PrincipalArn,     arn:aws:iam::1:role/a:b,                 false",
    "ArnLike,            aws:PrincipalArn,     arn:aws:iam::1:root arn:aws:iam::*:root, true",
    "NumericGreaterThan, aws:PrincipalAccount, 0,                                       true",
    "Null,               aws:PrincipalAccount, false,                                   true"
  })
  void a_grant_to_everyone_is_public_unless_its_condition_names_the_callers(
      String operator, String key, String values, boolean isPublic) {
    assertThat(allowingIf(operator, key, values).isPublic()).isEqualTo(isPublic);
  }

  @Test
  void a_key_with_several_values_needs_a_quantifier_and_cannot_be_a_variable() {
    assertThatThrownBy(() -> allowingIf("StringEquals", "s3:RequestObjectTagKeys", "a"))
        .hasMessageContaining("ForAllValues");
    assertThatThrownBy(() -> allowingIf("StringEquals", "s3:prefix", "${aws:TagKeys}"))
        .hasMessageContaining("several values");
  }

  /** A request that was not sent, of which each assumption is taken as true or as false. */
  private record Unknown(boolean answer, List<String> assumed) implements ConditionValues {
    @Override
    public List<String> of(String key) {
      return List.of();
    }

    @Override
    public boolean isUnknown(String key) {
      return !key.equals("aws:username");
    }

    @Override
    public boolean assume(Assumption assumption) {
      assumed.add(assumption.text(answer));
      return answer;
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Null                        | aws:referer     | true       | aws:Referer is absent
          Null                        | aws:referer     | false      | aws:Referer is present
          Null                        | aws:referer     | true false | aws:Referer has any value
          StringEquals                | s3:existingobjecttag/Team | a b | s3:ExistingObjectTag/team is a or b
          StringEqualsIfExists        | aws:referer     | a          | aws:Referer is a, or absent
          StringNotEqualsIfExists     | aws:referer     | a          | aws:Referer is not a
          StringNotLike               | aws:referer     | a*         | aws:Referer is not like a*
          ForAllValues:StringEquals   | aws:TagKeys     | a          | each value of aws:TagKeys is a
          ForAnyValue:StringNotEquals | aws:TagKeys     | a          | a value of aws:TagKeys is not a
          NotIpAddress                | aws:SourceIp    | 10.0.0.0/8 | aws:SourceIp is not in 10.0.0.0/8
          Bool                        | aws:SecureTransport | true   | aws:SecureTransport is true
          NumericEquals               | s3:max-keys     | 5          | s3:max-keys is 5
          NumericLessThan             | s3:max-keys     | 5          | s3:max-keys is below 5
          NumericGreaterThanEquals    | s3:max-keys     | 5          | s3:max-keys is equal to or above 5
          DateLessThanEquals          | aws:CurrentTime | 2027       | aws:CurrentTime is equal to or before 2027
          DateGreaterThan             | aws:CurrentTime | 2027       | aws:CurrentTime is after 2027
          """)
  void a_request_with_unknown_values_is_allowed_under_the_condition_that_is_shown(
      String operator, String key, String values, String shown) {
    var policy = allowingIf(operator, key, values);
    var requests =
        Stream.of(true, false).map(each -> new Unknown(each, new ArrayList<>())).toList();

    assertThat(requests)
        .filteredOn(request -> allows(policy, request))
        .map(request -> request.assumed.getFirst())
        .containsExactly(shown);
    assertThat(policy.explain(Caller.ANONYMOUS, GET, OBJECT, requests.getFirst()))
        .containsExactly(new Policy.StatementResult("#1", false, Optional.empty(), List.of(shown)));
  }

  @ParameterizedTest
  @CsvSource({"StringEquals, a", "Null, false"})
  void an_explanation_names_the_known_condition_that_fails_and_no_unknown_one(
      String operator, String value) {
    var policy =
        allowingIf(
            "'Bool':{'aws:SecureTransport':true},'%s':{'aws:username':'%s'}"
                .formatted(operator, value));

    assertThat(policy.explain(Caller.ANONYMOUS, GET, OBJECT, new Unknown(true, List.of())))
        .containsExactly(
            new Policy.StatementResult(
                "#1", false, Optional.of("Condition " + operator + " aws:username")));
  }

  /** Each condition would hold, but only after far more work than a request may cause. */
  @ParameterizedTest
  @CsvSource({
    "StringNotEquals,        ${aws:Referer}${aws:Referer}${aws:Referer}, 500000",
    "StringEqualsIgnoreCase, ${aws:Referer},                             700000"
  })
  void a_request_whose_variables_exceed_the_budget_is_denied(
      String operator, String value, int length) {
    var policy = allowingIf(operator, "aws:UserAgent", value);
    var text = "a".repeat(length);

    assertThat(allows(policy, _ -> List.of("a"))).isTrue();
    assertThat(allows(policy, _ -> List.of(text))).isFalse();
  }
}
