package ninebark.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static ninebark.deploy.TestStore.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import ninebark.gateway.client.AdminConnection;

/**
 * Sends requests of the root user that are written as one line each.
 *
 * <pre>
 * PUT /bucket?tagging= BODY     S3
 * iam CreateUser UserName=a     also sts
 * kms CreateKey {}              also organizations
 * </pre>
 */
record TextRequests(URI endpoint) {
  /** Sends requests that must succeed, and returns their responses without request ids. */
  Map<String, String> sendAll(Stream<String> lines) throws IOException, InterruptedException {
    var responses = new TreeMap<String, String>();
    try (var connection = AdminConnection.open(endpoint, Optional.empty())) {
      for (var line : lines.toList()) {
        var response =
            connection.send(at -> request(at, line), StoreProcess.TIMEOUT, BodyHandlers.ofString());
        assertThat(response.statusCode()).as("%s: %s", line, response.body()).isBetween(200, 299);
        responses.put(line, response.body().replaceAll("<RequestId>.*?</RequestId>", ""));
      }
    }
    return responses;
  }

  /**
   * Sends a request, and returns the first value of an XML element or JSON field in its response.
   */
  String field(String name, String line) throws IOException, InterruptedException {
    return Pattern.compile("[<\"]" + name + "(?:>|\":\")([^<\"]*)")
        .matcher(sendAll(Stream.of(line)).get(line))
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  /** Returns the ARN of a new key. */
  String createKmsKey() throws IOException, InterruptedException {
    return field("Arn", "kms CreateKey {}");
  }

  private static HttpRequest.Builder request(URI at, String line) {
    var words = line.split(" ", 3);
    var body = words.length > 2 ? words[2] : "";
    return switch (words[0]) {
      case "iam", "sts" ->
          post(
              at,
              words[0],
              "Action=" + words[1] + "&" + body,
              "content-type",
              "application/x-www-form-urlencoded");
      case "kms" -> post(at, words[0], body, "x-amz-target", "TrentService." + words[1]);
      case "organizations" ->
          post(at, words[0], body, "x-amz-target", "AWSOrganizationsV20161128." + words[1]);
      default -> {
        var bytes = body.getBytes(UTF_8);
        var md5 = KindsOfVersions.headers("content-md5", KindsOfVersions.digest("MD5", bytes));
        yield ROOT.request("s3", words[0], at.resolve(words[1]), md5, bytes);
      }
    };
  }

  private static HttpRequest.Builder post(URI at, String service, String body, String... headers) {
    return ROOT.request(
        service, "POST", at.resolve("/"), KindsOfVersions.headers(headers), body.getBytes(UTF_8));
  }
}
