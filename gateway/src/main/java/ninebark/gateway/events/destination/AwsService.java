package ninebark.gateway.events.destination;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.http.WebConnections;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.text.Texts;

/**
 * A queue of SQS or a topic of SNS, at AWS or at a server with the same API. Those whose names end
 * with {@code .fifo} keep the order of the messages.
 */
final class AwsService implements DestinationClient {
  private static final Pattern REGION = Pattern.compile("[a-z]{2}(?:-[a-z]+)+-\\d");
  private static final Pattern ID = Pattern.compile("<MessageId>([^<]+)</MessageId>");
  private static final Pattern ERROR = Pattern.compile("<Message>([^<]+)</Message>");
  private static final int MAX_ERROR_CHARACTERS = 200;

  private final Api api;
  private final Signer signer;
  private final URI address;
  private final WebConnections server;
  private final boolean keepsOrder;

  /**
   * The names in the requests of one service.
   *
   * @param common fields of all requests
   * @param entry begins the fields of a message in a batch, before its number
   * @param body field with the text of a message
   */
  private record Api(
      String service,
      Map<String, String> common,
      String action,
      String batchAction,
      String entry,
      String body) {}

  private AwsService(DestinationConfig config, Api api, String path)
      throws IOException, GeneralSecurityException {
    this.api = api;
    var region = REGION.matcher(config.url() + " " + config.place());
    signer =
        new Signer(
            config.user().orElseThrow(),
            config.secret().orElseThrow(),
            region.find() ? region.group() : "us-east-1",
            api.service());
    address = URI.create(config.url().substring(config.url().indexOf('+') + 1) + "/" + path);
    server = config.connections(address);
    keepsOrder = config.place().endsWith(".fifo");
  }

  /** Connects to the queue {@code ACCOUNT/NAME}. */
  static AwsService sqs(DestinationConfig config) throws IOException, GeneralSecurityException {
    var api =
        new Api(
            "sqs",
            Map.of("Version", "2012-11-05"),
            "SendMessage",
            "SendMessageBatch",
            "SendMessageBatchRequestEntry.",
            "MessageBody");
    return new AwsService(config, api, config.place());
  }

  /** Connects to the topic with this ARN. */
  static AwsService sns(DestinationConfig config) throws IOException, GeneralSecurityException {
    var api =
        new Api(
            "sns",
            Map.of("Version", "2010-03-31", "TopicArn", config.place()),
            "Publish",
            "PublishBatch",
            "PublishBatchRequestEntries.member.",
            "Message");
    return new AwsService(config, api, "");
  }

  @Override
  public String send(String id, String key, byte[] body) throws IOException, InterruptedException {
    var response = post(api.action(), fields("", new EventMessage(id, key, body)));
    if (response.status() != 200) {
      throw new IOException(describe(response));
    }
    var found = ID.matcher(response.body());
    return found.find() ? "message " + found.group(1) : "status 200";
  }

  /**
   * @throws ChangeRefusedException if the server has not taken all messages, or knows no batches.
   *     They are then sent one by one
   */
  @Override
  public void sendAll(List<EventMessage> messages) throws IOException, InterruptedException {
    var fields = new LinkedHashMap<String, String>();
    for (int number = 1; number <= messages.size(); number++) {
      var prefix = api.entry() + number + ".";
      fields.put(prefix + "Id", Integer.toString(number));
      fields.putAll(fields(prefix, messages.get(number - 1)));
    }
    var response = post(api.batchAction(), fields);
    // The status is 200 even if all of them have failed.
    if (response.status() != 200 || Texts.matches(ID, response.body()).count() < messages.size()) {
      throw new ChangeRefusedException(describe(response));
    }
  }

  private Map<String, String> fields(String prefix, EventMessage message) {
    var fields = new LinkedHashMap<String, String>();
    fields.put(prefix + api.body(), new String(message.body(), StandardCharsets.UTF_8));
    if (keepsOrder) {
      // Keys may be longer than the names of groups.
      fields.put(
          prefix + "MessageGroupId", Sha256.hex(message.key().getBytes(StandardCharsets.UTF_8)));
      fields.put(prefix + "MessageDeduplicationId", message.id());
    }
    return fields;
  }

  private WebConnections.Response post(String action, Map<String, String> fields)
      throws IOException, InterruptedException {
    var form =
        Stream.of(Map.of("Action", action), api.common(), fields)
            .flatMap(each -> each.entrySet().stream())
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
    return server.post(new WebConnections.Request(signed, form));
  }

  private static String describe(WebConnections.Response response) {
    var body = response.body();
    var reason = ERROR.matcher(body);
    return "responded with status %d: %s"
        .formatted(
            response.status(),
            reason.find()
                ? reason.group(1)
                : body.substring(0, Math.min(MAX_ERROR_CHARACTERS, body.length())));
  }

  @Override
  public void close() {
    server.close();
  }
}
