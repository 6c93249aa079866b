package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Locale;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.gateway.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Requests that kept a thread of release 0.4.0 for minutes or hours. */
@Tag("gate")
@Timeout(60)
class CostlyRequestsTest {
  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String patterns(int count, IntFunction<String> pattern) {
    return IntStream.range(0, count)
        .mapToObj(pattern)
        .collect(Collectors.joining("\",\"", "[\"", "\"]"));
  }

  private static void makeBucket(String name, String action, String rest) {
    TestBuckets.make(http, name);
    assertThat(http.put("/" + name + "/key", "hello").status()).isEqualTo(200);
    var policy =
        "{\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"%s\",%s}}"
            .formatted(action, rest);
    var response = http.put("/" + name + "?policy", policy);
    assertThat(response.status()).as(response.text()).isEqualTo(204);
  }

  private static void denyReferers(String bucket, String patterns) {
    makeBucket(
        bucket,
        "s3:GetObject",
        "\"Resource\":\"arn:aws:s3:::%s/*\",\"Condition\":{\"StringLike\":{\"aws:Referer\":%s}}"
            .formatted(bucket, patterns));
  }

  @Test
  void a_range_full_of_spaces_is_read_or_ignored() {
    denyReferers("ranges", "\"none\"");
    var spaces = " ".repeat(15_000);

    assertThat(http.get("/ranges/key", "range: bytes=" + spaces + "-" + spaces + "x").text())
        .isEqualTo("hello");
    assertThat(http.get("/ranges/key", "range: bytes=" + spaces + "-" + spaces + "2").text())
        .isEqualTo("lo");
  }

  @Test
  void a_request_that_exceeds_the_budget_of_a_policy_is_denied_with_the_reason() {
    denyReferers("variables", patterns(500, number -> "*${aws:UserAgent}" + number));

    var refused =
        http.get(
            "/variables/key",
            "referer: " + "a".repeat(20_000),
            "user-agent: " + "a".repeat(10_000));

    assertThat(refused.status()).isEqualTo(403);
    assertThat(refused.text()).contains("exceeds the budget of steps");
    assertThat(
            http.get("/variables/key", "referer: https://a.example/", "user-agent: curl/8")
                .status())
        .isEqualTo(200);
  }

  @Test
  void a_policy_of_the_largest_size_is_compared_with_a_long_header() {
    denyReferers("largest", patterns(2_100, number -> "*" + number + "x*"));
    var referer = "https://a.example/" + "some/long/path?with=12&".repeat(86);

    assertThat(http.get("/largest/key", "referer: " + referer).status()).isEqualTo(200);
    assertThat(http.get("/largest/key", "referer: " + referer + "2099x").text())
        .contains("explicit deny")
        .doesNotContain("budget");
  }

  @Test
  void such_a_policy_also_decides_a_thousand_long_keys_of_one_request() throws Exception {
    makeBucket(
        "many",
        "s3:DeleteObject",
        "\"Resource\":" + patterns(700, number -> "arn:aws:s3:::many/*." + number));
    var keys =
        IntStream.range(0, 1_000)
            .mapToObj(number ->
                "<Object><Key>%s%d</Key></Object>".formatted("folder/".repeat(20), number))
            .collect(Collectors.joining());

    var document = "<Delete>" + keys + "</Delete>";
    var md5 = MessageDigest.getInstance("MD5").digest(document.getBytes(StandardCharsets.UTF_8));
    var response =
        http.post(
            "/many?delete", document, "content-md5: " + Base64.getEncoder().encodeToString(md5));

    assertThat(response.text()).contains("<Deleted>").doesNotContain("<Error>");
  }

  @Test
  void a_preflight_that_exceeds_the_budget_is_refused_and_an_ordinary_one_is_not() {
    TestBuckets.make(http, "cors");
    var headers =
        IntStream.range(0, 1_500)
            .mapToObj("<AllowedHeader>h%d</AllowedHeader>"::formatted)
            .collect(Collectors.joining());
    var document =
        "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin>%s</CORSRule></CORSConfiguration>"
            .formatted(headers);
    assertThat(http.put("/cors?cors", document).status()).isEqualTo(200);

    assertThat(preflight(1_480)).isEqualTo(200);
    assertThat(preflight(0)).isEqualTo(403);
  }

  /** Asks for the allowed headers from this one on, and returns the status. */
  private static int preflight(int first) {
    var names = IntStream.range(first, 1_500).mapToObj(number -> "h" + number).toList();
    return SignedHttp.anonymous(store)
        .send(
            "OPTIONS",
            "/cors/key",
            new byte[0],
            "origin: https://a.example",
            "access-control-request-method: GET",
            "access-control-request-headers: " + String.join(",", names))
        .status();
  }

  @Test
  void a_signature_cannot_multiply_a_header_by_naming_it_again_and_again() {
    var now =
        DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX", Locale.ROOT)
            .format(OffsetDateTime.now(ZoneOffset.UTC));
    var refused =
        SignedHttp.anonymous(store)
            .get(
                "/?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential="
                    + TestStore.ACCESS_KEY
                    + "/%s/us-east-1/s3/aws4_request&X-Amz-Date=%s&X-Amz-Expires=600&X-Amz-Signature="
                        .formatted(now.substring(0, 8), now)
                    + "0".repeat(64)
                    + "&X-Amz-SignedHeaders=host"
                    + ";a".repeat(7_000),
                "a: " + "a".repeat(15_000));

    assertThat(refused.text()).contains("SignedHeaders contains a name twice");
  }
}
