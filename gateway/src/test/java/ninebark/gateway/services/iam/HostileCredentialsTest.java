package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.identities.Session;
import ninebark.gateway.conformance.SignedHttp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys and session tokens that attackers made, changed, found or guessed. */
@Tag("gate")
class HostileCredentialsTest {
  private static final SecretBox OWN = new SecretBox(new byte[32]);
  private static TestStore store;

  @BeforeAll
  static void open() {
    store = TestStore.start();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Returns a session of the root user. */
  private static Session session(Duration validity) {
    var now = Instant.now();
    return new Session(
        "ASIATEMPORARY",
        "temporary secret",
        TestStore.ROOT.number(),
        "",
        TestStore.ROOT.number(),
        "",
        List.of(),
        Map.of(),
        Map.of(),
        now.minusSeconds(3600),
        now.plus(validity),
        TestStore.ACCESS_KEY);
  }

  private static String list(String accessKey, String secret, String... headers) {
    return SignedHttp.as(store, accessKey, secret).get("/", headers).outcome();
  }

  private static String listWithToken(String token) {
    return list("ASIATEMPORARY", "temporary secret", "x-amz-security-token: " + token);
  }

  @Test
  void only_unchanged_session_tokens_of_this_store_are_accepted_until_they_expire() {
    var valid = session(Duration.ofHours(1)).seal(OWN);
    assertThat(listWithToken(valid)).isEqualTo("200");
    assertThat(listWithToken(session(Duration.ofSeconds(-1)).seal(OWN)))
        .isEqualTo("400 ExpiredToken");
    var otherKey = new byte[32];
    Arrays.fill(otherKey, (byte) 1);
    assertThat(listWithToken(session(Duration.ofHours(1)).seal(new SecretBox(otherKey))))
        .isEqualTo("400 InvalidToken");
    int middle = valid.length() / 2;
    var changed =
        valid.substring(0, middle)
            + (valid.charAt(middle) == 'A' ? 'B' : 'A')
            + valid.substring(middle + 1);
    for (var forged : List.of(changed, valid.substring(1), "token", "")) {
      assertThat(listWithToken(forged)).isEqualTo("400 InvalidToken");
    }
    assertThat(list("ASIATEMPORARY", "temporary secret")).isEqualTo("403 InvalidAccessKeyId");
    assertThat(list(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "x-amz-security-token: " + valid))
        .isEqualTo("400 InvalidToken");
  }

  /**
   * S3 says in its error whether an access key exists, so that is no secret. But an unknown one
   * must not cost more than a wrong signature, or strangers could use it to overload the store.
   */
  @Test
  void an_unknown_key_is_refused_as_fast_as_a_wrong_signature() {
    int count = 300;
    var unknown = new long[count];
    var wrong = new long[count];
    for (int i = 0; i < count; i++) {
      long start = System.nanoTime();
      assertThat(list("AKIAUNKNOWN" + i, "secret")).isEqualTo("403 InvalidAccessKeyId");
      long middle = System.nanoTime();
      assertThat(list(TestStore.ACCESS_KEY, "secret")).isEqualTo("403 SignatureDoesNotMatch");
      unknown[i] = middle - start;
      wrong[i] = System.nanoTime() - middle;
    }
    // Other programs only add time, so the fastest requests show what the gateway does.
    long fastestUnknown = Arrays.stream(unknown).min().orElseThrow();
    long fastestWrong = Arrays.stream(wrong).min().orElseThrow();
    assertThat((double) fastestUnknown / fastestWrong).isBetween(0.4, 2.5);
  }
}
