package ninebark.gateway.access.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the policy language with a naive implementation on random policies and requests. A
 * failure prints its seed; {@code -Dninebark.seed=N} replays it first.
 */
class RandomPoliciesTest {
  private static final int POLICIES = Integer.getInteger("ninebark.seeds", 5_000);
  private static final int REQUESTS = 5;
  private static final long FIRST_SEED = Seeds.choose();

  private static final List<String> TEXTS = List.of("a", "b", "ab", "A", "a*", "", "true", "5");
  private static final List<String> PATTERNS =
      List.of(
          "a",
          "b",
          "ab",
          "A",
          "*",
          "a*",
          "?b",
          "?",
          "${aws:username}",
          "${aws:username, 'b'}",
          "a${*}",
          "${aws:UserName}b",
          "${?}",
          "${$}",
          "x${s3:prefix, ''}*",
          "$",
          "{a}");
  private static final List<String> ADDRESSES =
      List.of("10.0.0.1", "10.1.2.3", "192.168.7.7", "2001:db8::1", "::1");
  private static final List<String> RANGES =
      List.of(
          "10.0.0.0/8",
          "10.0.0.1",
          "10.1.2.0/23",
          "0.0.0.0/0",
          "::/0",
          "2001:db8::/33",
          "::1",
          "192.168.7.4/30",
          "128.0.0.0/1");
  private static final List<String> NUMBERS = List.of("5", "-1", "5.0", "5.5", "1000", "05");
  private static final List<String> DATES =
      List.of("2026-01-01T00:00:00Z", "2026-01-01T00:00:01Z", "1767225600", "1767225601", "0");
  private static final List<String> ARNS =
      List.of("arn:aws:iam::a:root", "arn:aws:iam::b:root", "arn:aws:iam::a:role/x:y");
  private static final List<String> ARN_PATTERNS =
      List.of(
          "arn:aws:iam::a:root",
          "arn:aws:iam::*:root",
          "arn:*:*:*:?:role/*",
          "arn:aws:iam::${aws:username}:*",
          "arn:aws:iam:*:root:*");

  private static final Map<String, List<String>> OPERATORS =
      Map.ofEntries(
          Map.entry("StringEquals", PATTERNS),
          Map.entry("StringNotEquals", PATTERNS),
          Map.entry("StringEqualsIgnoreCase", PATTERNS),
          Map.entry("StringNotEqualsIgnoreCase", PATTERNS),
          Map.entry("StringLike", PATTERNS),
          Map.entry("StringNotLike", PATTERNS),
          Map.entry("ArnEquals", ARN_PATTERNS),
          Map.entry("ArnNotEquals", ARN_PATTERNS),
          Map.entry("ArnLike", ARN_PATTERNS),
          Map.entry("ArnNotLike", ARN_PATTERNS),
          Map.entry("NumericEquals", NUMBERS),
          Map.entry("NumericNotEquals", NUMBERS),
          Map.entry("NumericLessThan", NUMBERS),
          Map.entry("NumericLessThanEquals", NUMBERS),
          Map.entry("NumericGreaterThan", NUMBERS),
          Map.entry("NumericGreaterThanEquals", NUMBERS),
          Map.entry("DateEquals", DATES),
          Map.entry("DateNotEquals", DATES),
          Map.entry("DateLessThan", DATES),
          Map.entry("DateLessThanEquals", DATES),
          Map.entry("DateGreaterThan", DATES),
          Map.entry("DateGreaterThanEquals", DATES),
          Map.entry("Bool", List.of("true", "false")),
          Map.entry("BinaryEquals", List.of("YQ==", "YWI=", "")),
          Map.entry("IpAddress", RANGES),
          Map.entry("NotIpAddress", RANGES));
  private static final List<String> OPERATOR_NAMES = OPERATORS.keySet().stream().sorted().toList();

  /** Keys with the values that requests have; any operator may test any key. */
  private static final Map<String, List<String>> KEYS =
      Map.of(
          "s3:prefix", TEXTS,
          "aws:username", TEXTS,
          "aws:SourceIp", ADDRESSES,
          "s3:max-keys", NUMBERS,
          "aws:CurrentTime", DATES,
          "aws:PrincipalArn", ARNS,
          "aws:SecureTransport", List.of("true", "false"));

  private static final List<String> KEY_NAMES = KEYS.keySet().stream().sorted().toList();
  private static final String TAG_KEYS = "s3:RequestObjectTagKeys";
  private static final List<String> ACTIONS =
      List.of("s3:GetObject", "s3:PutObject", "s3:*", "s3:get*", "*", "s3:?etObject");
  private static final List<String> RESOURCES =
      List.of("bucket/*", "bucket/a*", "bucket/?", "bucket/${aws:username}/*", "bucket*");

  private final Random random = new Random(FIRST_SEED);

  private <T> T any(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  private String list(List<String> vocabulary) {
    var values = new HashSet<String>();
    int count = 1 + random.nextInt(3);
    for (int i = 0; i < count; i++) {
      values.add("\"" + any(vocabulary) + "\"");
    }
    return values.size() == 1 ? values.iterator().next() : "[" + String.join(",", values) + "]";
  }

  private String operator() {
    return any(OPERATOR_NAMES);
  }

  private String conditions() {
    var conditions = new HashMap<String, String>();
    int count = random.nextInt(4);
    for (int i = 0; i < count; i++) {
      if (random.nextInt(8) == 0) {
        var key = random.nextBoolean() ? TAG_KEYS : any(KEY_NAMES);
        conditions.put("Null", "{\"" + key + "\":" + list(List.of("true", "false")) + "}");
        continue;
      }
      boolean isSet = random.nextInt(3) == 0;
      var operator = operator();
      var name =
          (isSet ? random.nextBoolean() ? "ForAllValues:" : "ForAnyValue:" : "")
              + operator
              + (random.nextInt(4) == 0 ? "IfExists" : "");
      var key = isSet ? TAG_KEYS : any(KEY_NAMES);
      // Policies with texts that a key never has are refused.
      var values =
          key.equals("aws:SecureTransport") && operator.startsWith("String")
              ? KEYS.get(key)
              : OPERATORS.get(operator);
      conditions.put(name, "{\"" + key + "\":" + list(values) + "}");
    }
    var pieces = new ArrayList<String>();
    conditions.forEach((name, keys) -> pieces.add("\"" + name + "\":" + keys));
    return "{" + String.join(",", pieces) + "}";
  }

  private String statement(String effect) {
    boolean notPrincipal = effect.equals("Deny") && random.nextInt(4) == 0;
    var account = "{\"AWS\":\"" + any(List.of("a", "b")) + "\"}";
    return "{\"Effect\":\""
        + effect
        + "\",\""
        + (notPrincipal ? "NotPrincipal\":" + account : "Principal\":" + principal(account))
        + ",\""
        + (random.nextInt(5) == 0 ? "NotAction" : "Action")
        + "\":"
        + list(ACTIONS)
        + ",\""
        + (random.nextInt(5) == 0 ? "NotResource" : "Resource")
        + "\":"
        + list(RESOURCES.stream().map(each -> "arn:aws:s3:::" + each).toList())
        + ",\"Condition\":"
        + conditions()
        + "}";
  }

  private String principal(String account) {
    return random.nextInt(3) == 0 ? account : "\"*\"";
  }

  private static String policy(List<String> statements, boolean variables) {
    return "{\"Version\":\""
        + (variables ? "2012-10-17" : "2008-10-17")
        + "\",\"Statement\":["
        + String.join(",", statements)
        + "]}";
  }

  private List<String> statements() {
    var statements = new ArrayList<String>();
    int count = 1 + random.nextInt(3);
    for (int i = 0; i < count; i++) {
      statements.add(statement(random.nextInt(3) == 0 ? "Deny" : "Allow"));
    }
    return statements;
  }

  private record Request(
      Optional<String> account, String action, String resource, Map<String, List<String>> keys) {
    Policy.Decision evaluate(String policy) {
      return Policy.KIND
          .parser()
          .apply(policy)
          .evaluate(
              account.map(PolicyTest::caller).orElse(Caller.ANONYMOUS),
              action,
              resource,
              key -> keys.getOrDefault(key, List.of()));
    }

    /** Returns the name of the decision that follows from the explained statements. */
    String explain(String policy) {
      var applying =
          Policy.KIND
              .parser()
              .apply(policy)
              .explain(
                  account.map(PolicyTest::caller).orElse(Caller.ANONYMOUS),
                  action,
                  resource,
                  key -> keys.getOrDefault(key, List.of()))
              .stream()
              .filter(Policy.StatementResult::applies)
              .toList();
      return applying.stream().anyMatch(Policy.StatementResult::isDeny)
          ? "ExplicitDeny"
          : applying.isEmpty() ? "ImplicitDeny" : "Allowed";
    }

    String evaluateNaively(String policy) {
      return new NaivePolicy(policy, account, action, resource, keys).decision();
    }
  }

  private Request request() {
    var keys = new HashMap<String, List<String>>();
    for (var key : KEY_NAMES) {
      if (random.nextInt(3) > 0) {
        keys.put(
            key.toLowerCase(java.util.Locale.ROOT),
            List.of(any(random.nextInt(10) == 0 ? TEXTS : KEYS.get(key))));
      }
    }
    var tagKeys = new HashSet<String>();
    for (int i = random.nextInt(4); i > 0; i--) {
      tagKeys.add(any(TEXTS));
    }
    if (!tagKeys.isEmpty()) {
      keys.put(TAG_KEYS.toLowerCase(java.util.Locale.ROOT), List.copyOf(tagKeys));
    }
    return new Request(
        any(List.of(Optional.empty(), Optional.of("a"), Optional.of("b"))),
        any(List.of("s3:GetObject", "s3:PutObject", "s3:GetObjectTagging")),
        "arn:aws:s3:::bucket/" + any(List.of("a", "b", "ab/c", "a/b", "A", "a*/b")),
        keys);
  }

  @Test
  @Tag("gate")
  void both_implementations_decide_alike() {
    var seen = new HashMap<String, Integer>();
    for (long seed = FIRST_SEED; seed < FIRST_SEED + POLICIES; seed++) {
      random.setSeed(seed);
      var policy = policy(statements(), random.nextInt(4) > 0);
      for (int i = 0; i < REQUESTS; i++) {
        var request = request();
        var decision = request.evaluate(policy).getClass().getSimpleName();
        assertThat(decision)
            .as("seed %d: %s%n%s", seed, request, policy)
            .isEqualTo(request.evaluateNaively(policy));
        assertThat(request.explain(policy))
            .as("seed %d: %s%n%s", seed, request, policy)
            .isEqualTo(decision);
        seen.merge(decision, 1, Integer::sum);
      }
    }
    // The comparison means something only if all decisions are frequent.
    assertThat(seen.keySet()).isEqualTo(Set.of("Allowed", "ExplicitDeny", "ImplicitDeny"));
    assertThat(seen.values()).allMatch(count -> count > POLICIES * REQUESTS / 20);
  }

  @Test
  @Tag("gate")
  void another_deny_never_allows_more_and_another_allow_never_allows_less() {
    for (long seed = FIRST_SEED; seed < FIRST_SEED + POLICIES; seed++) {
      random.setSeed(seed);
      var statements = statements();
      var withDeny = new ArrayList<>(statements);
      withDeny.add(random.nextInt(withDeny.size() + 1), statement("Deny"));
      var withAllow = new ArrayList<>(statements);
      withAllow.add(random.nextInt(withAllow.size() + 1), statement("Allow"));
      var request = request();
      boolean allowed = isAllowed(request, statements);
      assertThat(allowed || !isAllowed(request, withDeny))
          .as("seed %d: %s%n%s", seed, request, withDeny)
          .isTrue();
      assertThat(!allowed || isAllowed(request, withAllow))
          .as("seed %d: %s%n%s", seed, request, withAllow)
          .isTrue();
    }
  }

  private static boolean isAllowed(Request request, List<String> statements) {
    return request.evaluate(policy(statements, true)) instanceof Policy.Decision.Allowed;
  }
}
