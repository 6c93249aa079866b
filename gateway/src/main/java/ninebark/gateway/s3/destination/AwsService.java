package ninebark.gateway.s3.destination;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.WebConnections;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.digest.Sha256;

/**
 * A queue of SQS or a topic of SNS, at AWS or at a server with the same API. Those whose names end
 * with {@code .fifo} keep the order of the messages.
 */
final class AwsService implements DestinationClient {
  private static final Pattern REGION = Pattern.compile("[a-z]{2}(?:-[a-z]+)+-\\d");
  private static final Pattern ID = Pattern.compile("<MessageId>([^<]+)</MessageId>");
  private static final Pattern ERROR = Pattern.compile("<Message>([^<]+)</Message>");
  private static final int MAX_ERROR_CHARACTERS = 200;

  private final Signer signer;
  private final URI address;
  private final WebConnections server;
  private final Map<String, String> common;
  private final String bodyName;
  private final boolean keepsOrder;

  private AwsService(
      DestinationConfig config,
      String service,
      String path,
      Map<String, String> common,
      String bodyName)
      throws IOException, GeneralSecurityException {
    var region = REGION.matcher(config.url() + " " + config.place());
    signer =
        new Signer(
            config.user().orElseThrow(),
            config.secret().orElseThrow(),
            region.find() ? region.group() : "us-east-1",
            service);
    address = URI.create(config.url().substring(config.url().indexOf('+') + 1) + "/" + path);
    server = config.connections(address);
    this.common = common;
    this.bodyName = bodyName;
    keepsOrder = config.place().endsWith(".fifo");
  }

  /** Connects to the queue {@code ACCOUNT/NAME}. */
  static AwsService sqs(DestinationConfig config) throws IOException, GeneralSecurityException {
    var action = Map.of("Action", "SendMessage", "Version", "2012-11-05");
    return new AwsService(config, "sqs", config.place(), action, "MessageBody");
  }

  /** Connects to the topic with this ARN. */
  static AwsService sns(DestinationConfig config) throws IOException, GeneralSecurityException {
    var action = Map.of("Action", "Publish", "Version", "2010-03-31", "TopicArn", config.place());
    return new AwsService(config, "sns", "", action, "Message");
  }

  @Override
  public String send(String id, String key, byte[] body) throws IOException, InterruptedException {
    var fields = new LinkedHashMap<>(common);
    fields.put(bodyName, new String(body, StandardCharsets.UTF_8));
    if (keepsOrder) {
      // Keys may be longer than the names of groups.
      fields.put("MessageGroupId", Sha256.hex(key.getBytes(StandardCharsets.UTF_8)));
      fields.put("MessageDeduplicationId", id);
    }
    var form =
        fields.entrySet().stream()
            .map(field -> field.getKey() + "=" + PercentCoding.encode(field.getValue()))
            .collect(Collectors.joining("&"))
            .getBytes(StandardCharsets.UTF_8);
    var signed =
        signer
            .sign(
                "POST",
                address.getRawPath(),
                QueryParameters.NONE,
                Headers.builder()
                    .add("content-type", "application/x-www-form-urlencoded")
                    .add("host", address.getAuthority())
                    .build(),
                Sha256.hex(form),
                Instant.now())
            .headers();
    var response = server.post(new WebConnections.Request(signed, form));
    if (response.status() != 200) {
      var reason = ERROR.matcher(response.body());
      throw new IOException(
          "responded with status %d: %s"
              .formatted(
                  response.status(),
                  reason.find()
                      ? reason.group(1)
                      : response
                          .body()
                          .substring(0, Math.min(MAX_ERROR_CHARACTERS, response.body().length()))));
    }
    var found = ID.matcher(response.body());
    return found.find() ? "message " + found.group(1) : "status 200";
  }

  @Override
  public void close() {
    server.close();
  }
}
