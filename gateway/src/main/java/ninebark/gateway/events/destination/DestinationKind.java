package ninebark.gateway.events.destination;

import static ninebark.gateway.events.destination.DestinationKind.Part.AUTHORITY;
import static ninebark.gateway.events.destination.DestinationKind.Part.PATH;
import static ninebark.gateway.events.destination.DestinationKind.Part.PROPERTIES;
import static ninebark.gateway.events.destination.DestinationKind.Part.SECRET;
import static ninebark.gateway.events.destination.DestinationKind.Part.TOPIC;
import static ninebark.gateway.events.destination.DestinationKind.Part.USER;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.gateway.http.client.AddressRule;
import ninebark.storagenode.text.Texts;

/** The kinds of destinations, with the schemes of their addresses and the keys that they know. */
@SuppressWarnings("ImmutableEnumChecker") // The lists and sets are immutable.
enum DestinationKind {
  WEBHOOK(
      List.of("https", "http"),
      Set.of(),
      Set.of(PATH, SECRET, AUTHORITY, PROPERTIES),
      Webhook::new),
  KAFKA(List.of("kafka"), Set.of(TOPIC), Set.of(PROPERTIES), KafkaTopic::new),
  NATS(List.of("tls", "nats"), Set.of(TOPIC), Set.of(USER, SECRET, AUTHORITY), NatsSubject::new),
  AMQP(
      List.of("amqps", "amqp"),
      Set.of(TOPIC),
      Set.of(PATH, USER, SECRET, AUTHORITY),
      AmqpQueue::new),
  MQTT(List.of("mqtts", "mqtt"), Set.of(TOPIC), Set.of(USER, SECRET, AUTHORITY), MqttTopic::new),
  REDIS(
      List.of("rediss", "redis"), Set.of(TOPIC), Set.of(USER, SECRET, AUTHORITY), RedisStream::new),
  SQS(
      List.of("sqs+https", "sqs+http"),
      Set.of(TOPIC, USER, SECRET),
      Set.of(AUTHORITY),
      AwsService::sqs),
  SNS(
      List.of("sns+https", "sns+http"),
      Set.of(TOPIC, USER, SECRET),
      Set.of(AUTHORITY),
      AwsService::sns);

  /** Parts of a declaration that only some kinds know. */
  enum Part {
    PATH,
    TOPIC,
    USER,
    SECRET,
    AUTHORITY,
    PROPERTIES;

    String label() {
      return this == PATH ? "url, path" : Texts.lowerCase(name());
    }
  }

  /** Connects to a destination. */
  interface Opening {
    DestinationClient open(DestinationConfig config) throws Exception;
  }

  private final List<String> schemes;
  private final Set<Part> required;
  private final Set<Part> optional;
  private final Opening opening;

  DestinationKind(List<String> schemes, Set<Part> required, Set<Part> optional, Opening opening) {
    this.schemes = schemes;
    this.required = required;
    this.optional = optional;
    this.opening = opening;
  }

  static Optional<DestinationKind> of(String scheme) {
    return Arrays.stream(values()).filter(kind -> kind.schemes.contains(scheme)).findFirst();
  }

  static String allSchemes() {
    return Arrays.stream(values())
        .flatMap(kind -> kind.schemes.stream())
        .map(scheme -> scheme + "://")
        .collect(Collectors.joining(", "));
  }

  /** Returns the name at the end of ARNs. */
  String label() {
    return Texts.lowerCase(name());
  }

  /**
   * @throws IllegalArgumentException if a declaration lacks a part, or has one without effect
   */
  void check(Set<Part> given) {
    for (var key : Part.values()) {
      if (given.contains(key) && !required.contains(key) && !optional.contains(key)) {
        throw new IllegalArgumentException(
            key.label() + ": has no effect for this kind of destination, " + label());
      }
      if (required.contains(key) && !given.contains(key)) {
        throw new IllegalArgumentException(
            key.label() + ": found nothing, which this kind of destination needs: " + label());
      }
    }
  }

  /** Returns the most messages to send together. */
  int batchCount() {
    return switch (this) {
      case WEBHOOK -> 1;
      case SQS, SNS -> 10;
      case KAFKA, NATS, AMQP, MQTT, REDIS -> 100;
    };
  }

  /** Loads the client library and connects. */
  DestinationClient open(DestinationConfig config) throws Exception {
    for (var host : config.hosts()) {
      AddressRule.DECLARED.check(host);
    }
    return opening.open(config);
  }
}
