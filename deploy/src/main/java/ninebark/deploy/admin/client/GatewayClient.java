package ninebark.deploy.admin.client;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Client of a gateway's protocols of IAM and AWS Organizations. */
public final class GatewayClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String IAM_VERSION = "2010-05-08";
  private static final JsonMapper JSON = new JsonMapper();

  private final Connector connector;
  private final ClientKey key;

  /** Prepares a connection for each request. */
  @FunctionalInterface
  interface Connector {
    AdminConnection connect() throws IOException;
  }

  GatewayClient(Connector connector, ClientKey key) {
    this.connector = connector;
    this.key = key;
  }

  /**
   * Calls an action of IAM and returns its result.
   *
   * @throws CallRefusedException with IAM's message
   */
  public XmlElement iam(String action, Map<String, String> parameters)
      throws IOException, InterruptedException {
    var all = new TreeMap<>(parameters);
    all.put("Action", action);
    all.put("Version", IAM_VERSION);
    var headers =
        Headers.builder().add("content-type", "application/x-www-form-urlencoded").build();
    var response = post("iam", headers, PercentCoding.encodeForm(all));
    var document = XmlReader.read(response.body());
    if (response.statusCode() != 200) {
      throw new CallRefusedException(
          document.child("Error").orElse(document).optional("Message"), response.statusCode());
    }
    return document.child(action + "Result").orElse(document);
  }

  /**
   * Calls an action of AWS Organizations and returns its result.
   *
   * @throws CallRefusedException with the server's message
   */
  public JsonNode organizations(String action, Map<String, String> parameters)
      throws IOException, InterruptedException {
    var headers =
        Headers.builder()
            .add("content-type", "application/x-amz-json-1.1")
            .add("x-amz-target", "AWSOrganizationsV20161128." + action)
            .build();
    var response = post("organizations", headers, JSON.writeValueAsString(parameters));
    var document = JSON.readTree(response.body());
    if (response.statusCode() != 200) {
      throw new CallRefusedException(
          document.optional("message").map(JsonNode::asString), response.statusCode());
    }
    return document;
  }

  private WebClient.Response<byte[]> post(String service, Headers headers, String body)
      throws IOException, InterruptedException {
    try (var server = connector.connect()) {
      var response =
          server.send(
              at ->
                  key.request(
                      service,
                      "POST",
                      at.resolve("/"),
                      headers,
                      body.getBytes(StandardCharsets.UTF_8)),
              TIMEOUT,
              HttpResponse.BodyHandlers.ofByteArray());
      var type = response.headers().firstValue("content-type").orElse("");
      if (!type.contains("xml") && !type.contains("json")) {
        throw new IOException(
            "%s: found no S3 endpoint (status %d), expected its address, such as http://127.0.0.1:9000; name it with --endpoint"
                .formatted(response.uri().getAuthority(), response.statusCode()));
      }
      return response;
    }
  }

  /** The server refused a call. */
  public static final class CallRefusedException extends IOException {
    private static final long serialVersionUID = 1;

    private final int status;

    private CallRefusedException(Optional<String> message, int status) {
      super(message.orElse("no message") + " (status " + status + ")");
      this.status = status;
    }

    public int status() {
      return status;
    }
  }
}
