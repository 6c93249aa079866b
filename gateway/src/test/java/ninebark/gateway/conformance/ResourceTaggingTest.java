package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tags of buckets in the API of S3 Control, with which Terraform reads and writes them since
 * version 6.23 of its AWS provider.
 */
@Covers({S3Operation.LIST_TAGS_FOR_RESOURCE, S3Operation.TAG_RESOURCE, S3Operation.UNTAG_RESOURCE})
class ResourceTaggingTest {
  private static final String ACCOUNT = "x-amz-account-id: " + TestStore.ROOT.number();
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

  private static String path(String bucket) {
    return "/v20180820/tags/arn%3Aaws%3As3%3A%3A%3A" + bucket;
  }

  private static String tag(String key, String value) {
    return "<Tag><Key>" + key + "</Key><Value>" + value + "</Value></Tag>";
  }

  private static String request(String tags) {
    return "<TagResourceRequest xmlns=\"http://awss3control.amazonaws.com/doc/2018-08-20/\"><Tags>"
        + tags
        + "</Tags></TagResourceRequest>";
  }

  @Test
  void terraform_reads_adds_replaces_and_removes_tags() {
    TestBuckets.make(http, "tags");
    assertThat(http.get(path("tags"), ACCOUNT).text()).contains("<Tags></Tags>");
    assertThat(http.post(path("tags"), request(tag("a", "1") + tag("b", "2")), ACCOUNT).status())
        .isEqualTo(204);
    // The SDKs put the account in front of the host name.
    var host = "host: " + TestStore.ROOT.number() + ".s3.localhost";
    assertThat(http.post(path("tags"), request(tag("b", "3")), ACCOUNT, host).status())
        .isEqualTo(204);
    assertThat(http.get(path("tags"), ACCOUNT, host).text())
        .contains("<Tags>" + tag("a", "1") + tag("b", "3") + "</Tags>");
    assertThat(http.get("/tags?tagging").text()).contains(tag("a", "1") + tag("b", "3"));

    for (int i = 0; i < 2; i++) {
      assertThat(http.delete(path("tags") + "?tagKeys=b&tagKeys=none", ACCOUNT).status())
          .isEqualTo(204);
      assertThat(http.get(path("tags"), ACCOUNT).text())
          .contains("<Tags>" + tag("a", "1") + "</Tags>");
    }
    assertThat(http.delete(path("tags") + "?tagKeys=a", ACCOUNT).status()).isEqualTo(204);
    assertThat(http.get("/tags?tagging").outcome()).isEqualTo("404 NoSuchTagSet");
  }

  @Test
  void tags_that_are_added_at_the_same_time_are_all_kept() throws Exception {
    TestBuckets.make(http, "parallel");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var answers =
          IntStream.range(0, 8)
              .mapToObj(i ->
                  threads.submit(() ->
                      http.post(path("parallel"), request(tag("k" + i, "v")), ACCOUNT).status()))
              .toList();
      for (var answer : answers) {
        assertThat(answer.get()).isEqualTo(204);
      }
    }
    assertThat(http.get("/parallel?tagging").text().split("<Tag>", -1)).hasSize(9);
  }

  @Test
  void a_bucket_has_at_most_fifty_tags() {
    TestBuckets.make(http, "many");
    var tags = new StringBuilder();
    IntStream.range(0, 50).forEach(i -> tags.append(tag("k" + i, "v")));
    assertThat(http.post(path("many"), request(tags.toString()), ACCOUNT).status()).isEqualTo(204);
    assertThat(http.post(path("many"), request(tag("k0", "w")), ACCOUNT).status()).isEqualTo(204);
    assertThat(http.post(path("many"), request(tag("more", "v")), ACCOUNT).status()).isEqualTo(400);
    assertThat(http.post(path("many"), request(tag("aws:x", "v")), ACCOUNT).outcome())
        .isEqualTo("400 InvalidTag");
  }

  @Test
  void others_neither_see_nor_change_the_tags() {
    TestBuckets.make(http, "private");
    var other = SignedHttp.other(store);
    for (var account : new String[] {ACCOUNT, "x-amz-account-id: " + TestStore.OTHER.number()}) {
      assertThat(other.get(path("private"), account).outcome()).isEqualTo("403 AccessDenied");
      assertThat(other.post(path("private"), request(tag("a", "1")), account).outcome())
          .isEqualTo("403 AccessDenied");
      assertThat(other.delete(path("private") + "?tagKeys=a", account).outcome())
          .isEqualTo("403 AccessDenied");
    }
    assertThat(http.get(path("private"), "x-amz-account-id: 000000000000").outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(http.get(path("missing"), ACCOUNT).outcome()).isEqualTo("404 NoSuchBucket");
  }

  /** The command line and Terraform can ask for these. */
  @ParameterizedTest
  @CsvSource({
    "GET, bucket/b, 501 NotImplemented",
    "GET, accesspoint?bucket=b, 501 NotImplemented",
    "GET, jobs, 501 NotImplemented",
    "GET, storagelens, 501 NotImplemented",
    "GET, tags/arn%3Aaws%3As3%3Aus-east-1%3A123456789012%3Aaccesspoint%2Fa, 501 NotImplemented",
    "PUT, tags/arn%3Aaws%3As3%3A%3A%3Ab, 405 MethodNotAllowed",
    "POST, configuration/publicAccessBlock, 405 MethodNotAllowed",
  })
  void other_requests_to_s3_control_are_refused(String method, String path, String outcome) {
    assertThat(http.send(method, "/v20180820/" + path, new byte[0], ACCOUNT).outcome())
        .isEqualTo(outcome);
  }
}
