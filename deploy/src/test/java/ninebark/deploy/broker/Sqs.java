package ninebark.deploy.broker;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import ninebark.deploy.admin.cluster.FreePorts;

/**
 * Moto, which has queues of SQS and topics of SNS in its memory.
 *
 * <p>A topic accepts and drops messages until it has a subscriber, and each start creates it again.
 * So the store reaches Moto through a port that opens only after the subscription.
 */
final class Sqs extends Broker {
  private static final String ACCOUNT = "123456789012";
  private static final String TOPIC_ARN =
      "arn:aws:sns:us-east-1:" + ACCOUNT + ":" + TOPIC + ".fifo";
  private static final Pattern MESSAGE =
      Pattern.compile(
          "<ReceiptHandle>(?<handle>.*?)</ReceiptHandle>.*?<Body>(?<body>.*?)</Body>",
          Pattern.DOTALL);

  private final HttpClient http = HttpClient.newHttpClient();
  private final int motoPort = FreePorts.find(1).getFirst();
  private Optional<ForwardedPort> forwarded = Optional.empty();

  Sqs(Path folder) throws IOException {
    super(folder);
  }

  @Override
  public String name() {
    return "moto";
  }

  private static List<Path> programs() {
    return List.of(System.getenv("PATH").split(":")).stream()
        .map(folder -> Path.of(folder, "moto_server"))
        .filter(Files::isExecutable)
        .toList();
  }

  @Override
  boolean isInstalled() {
    return !programs().isEmpty();
  }

  @Override
  public boolean forgets() {
    return true;
  }

  @Override
  public Map<String, String> destinations() {
    var keys = "user: AKIAIOSFODNN7EXAMPLE, secret: secret";
    return Map.of(
        "sqs",
        "{url: 'sqs+http://127.0.0.1:%d', topic: %s/sqs.fifo, %s}".formatted(port, ACCOUNT, keys),
        "sns",
        "{url: 'sns+http://127.0.0.1:%d', topic: '%s', %s}".formatted(port, TOPIC_ARN, keys));
  }

  @Override
  ProcessBuilder command() {
    return new ProcessBuilder(
        programs().getFirst().toString(), "-H", "127.0.0.1", "-p", Integer.toString(motoPort));
  }

  private String call(String service, Map<String, String> fields)
      throws IOException, InterruptedException {
    var query = new StringBuilder();
    fields.forEach((name, value) ->
        query
            .append(name)
            .append('=')
            .append(URLEncoder.encode(value, StandardCharsets.UTF_8))
            .append('&'));
    // Moto chooses the service by the signature, which it does not verify.
    var response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + motoPort + "/"))
                .timeout(Duration.ofSeconds(5))
                .header("content-type", "application/x-www-form-urlencoded")
                .header(
                    "authorization",
                    "AWS4-HMAC-SHA256 Credential=a/20260101/us-east-1/" + service + "/aws4_request")
                .POST(HttpRequest.BodyPublishers.ofString(query.toString()))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != 200) {
      throw new IOException(response.body());
    }
    return response.body();
  }

  private String queue(String kind) {
    return "http://127.0.0.1:" + motoPort + "/" + ACCOUNT + "/" + kind + ".fifo";
  }

  @Override
  void prepare() throws Exception {
    for (var kind : List.of("sqs", "sns")) {
      var _ =
          call(
              "sqs",
              Map.of(
                  "Action", "CreateQueue",
                  "QueueName", kind + ".fifo",
                  "Attribute.1.Name", "FifoQueue",
                  "Attribute.1.Value", "true"));
    }
    var _ =
        call(
            "sns",
            Map.of(
                "Action", "CreateTopic",
                "Name", TOPIC + ".fifo",
                "Attributes.entry.1.key", "FifoTopic",
                "Attributes.entry.1.value", "true"));
    var _ =
        call(
            "sns",
            Map.of(
                "Action", "Subscribe",
                "TopicArn", TOPIC_ARN,
                "Protocol", "sqs",
                "Endpoint", "arn:aws:sqs:us-east-1:" + ACCOUNT + ":sns.fifo",
                "Attributes.entry.1.key", "RawMessageDelivery",
                "Attributes.entry.1.value", "true"));
    forwarded = Optional.of(new ForwardedPort(port, motoPort));
  }

  @Override
  public void kill() throws InterruptedException {
    forwarded.ifPresent(ForwardedPort::close);
    super.kill();
  }

  @Override
  public List<String> receive(String kind) throws Exception {
    var messages = new ArrayList<String>();
    int before;
    do {
      before = messages.size();
      var found =
          MESSAGE.matcher(
              call(
                  "sqs",
                  Map.of(
                      "Action", "ReceiveMessage",
                      "QueueUrl", queue(kind),
                      "MaxNumberOfMessages", "10")));
      while (found.find()) {
        messages.add(
            found
                .group("body")
                .replace("&quot;", "\"")
                .replace("&#34;", "\"")
                .replace("&lt;", "<")
                .replace("&gt;", ">")
                .replace("&amp;", "&"));
        var _ =
            call(
                "sqs",
                Map.of(
                    "Action", "DeleteMessage",
                    "QueueUrl", queue(kind),
                    "ReceiptHandle", found.group("handle")));
      }
    } while (messages.size() > before);
    return messages;
  }
}
