package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.Change;
import ninebark.metadata.DocumentName;
import ninebark.storagenode.text.Texts;

/** The notification configuration of a bucket: which events are sent to which destination. */
public record NotificationDocument(List<Rule> rules) {
  public static final DocumentKind<NotificationDocument> KIND =
      new DocumentKind<>(DocumentName.NOTIFICATION, text -> parse(DocumentKind.read(text)));

  public static final String ROOT = "NotificationConfiguration";

  /**
   * The longest new document. The change feed of a bucket carries it, and workers read the feeds of
   * hundreds of buckets in one query.
   */
  public static final int MAX_BYTES = 64 << 10;

  private static final int MAX_RULES = 100;

  private static final XmlShape FILTER =
      elements(
          optional(
              "S3Key",
              elements(
                  many(
                      "FilterRule",
                      0,
                      2,
                      elements(required("Name", someText()), required("Value", anyText()))))));

  private static final XmlShape SHAPE =
      elements(
          many(
              "QueueConfiguration",
              0,
              MAX_RULES,
              elements(
                  optional("Id", anyText()),
                  required("Queue", someText()),
                  many("Event", 1, MAX_RULES, someText()),
                  optional("Filter", FILTER))));

  /** Elements of S3 for destinations that only exist at AWS. */
  private static final List<String> ONLY_AT_AWS =
      List.of("TopicConfiguration", "CloudFunctionConfiguration", "EventBridgeConfiguration");

  /**
   * A prefix or suffix of keys.
   *
   * @param name as the client wrote it; Terraform and MinIO's clients differ in case
   * @param value as the client wrote it; empty for all keys
   * @param texts the texts that match
   */
  public record KeyFilter(String name, String value, List<String> texts) {
    public static final KeyFilter ALL = literal("");

    static KeyFilter literal(String value) {
      return new KeyFilter("", value, List.of(value));
    }

    /** S3 takes the value as encoded like the keys in events, MinIO as it is. Both match. */
    static KeyFilter of(String name, String value) {
      try {
        var decoded = URLDecoder.decode(value, StandardCharsets.UTF_8);
        return new KeyFilter(name, value, Stream.of(value, decoded).distinct().toList());
      } catch (IllegalArgumentException notEncoded) {
        return new KeyFilter(name, value, List.of(value));
      }
    }

    private boolean matches(Predicate<String> test) {
      return texts.stream().anyMatch(test);
    }

    private boolean overlaps(KeyFilter other, BiPredicate<String, String> contains) {
      return matches(
          one -> other.matches(two -> contains.test(one, two) || contains.test(two, one)));
    }
  }

  /**
   * A rule.
   *
   * @param destination ARN
   * @param eventNames as the client wrote them, such as {@code s3:ObjectCreated:*}
   * @param events that these names select
   */
  public record Rule(
      String id,
      String destination,
      List<String> eventNames,
      Set<S3Event> events,
      KeyFilter prefix,
      KeyFilter suffix) {
    public Rule {
      eventNames = List.copyOf(eventNames);
      events = Collections.unmodifiableSet(EnumSet.copyOf(events));
    }

    /**
     * Returns the rule of a client that listens. Events that are never sent are ignored, because
     * MinIO's clients always ask for some.
     */
    public static Rule listening(List<String> names, String prefix, String suffix) {
      var events = EnumSet.noneOf(S3Event.class);
      names.forEach(name -> events.addAll(S3Event.matching(name)));
      if (events.isEmpty()) {
        events.addAll(S3Event.named(names.getFirst()));
      }
      return new Rule("", "", names, events, KeyFilter.literal(prefix), KeyFilter.literal(suffix));
    }

    /** Returns true if the rule selects this change. */
    public boolean selects(Change change) {
      return S3Event.of(change.kind()).filter(events::contains).isPresent()
          && matches(change.key().value());
    }

    private boolean matches(String key) {
      return prefix.matches(key::startsWith) && suffix.matches(key::endsWith);
    }

    /** Returns true if both rules could send the same event to the same destination. */
    private boolean overlaps(Rule other) {
      return destination.equals(other.destination)
          && !Collections.disjoint(events, other.events)
          && prefix.overlaps(other.prefix, String::startsWith)
          && suffix.overlaps(other.suffix, String::endsWith);
    }
  }

  public NotificationDocument {
    rules = List.copyOf(rules);
  }

  /** Returns the rule that sends a change to this destination. */
  public Optional<Rule> ruleFor(String destination, Change change) {
    for (var rule : rules) {
      if (rule.destination().equals(destination) && rule.selects(change)) {
        return Optional.of(rule);
      }
    }
    return Optional.empty();
  }

  public static boolean isTooLong(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES;
  }

  static NotificationDocument parse(XmlElement root) {
    for (var child : root.expect(ROOT).children()) {
      if (ONLY_AT_AWS.contains(child.name())) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "A %s is not supported. Please use a QueueConfiguration with the ARN of a destination"
                    .formatted(child.name())
                + " that this server's configuration declares.");
      }
    }
    SHAPE.check(root);
    var rules = new ArrayList<Rule>();
    for (var queue : root.all("QueueConfiguration")) {
      var rule = rule(queue);
      if (rules.stream().anyMatch(rule::overlaps)) {
        // MinIO's client looks for its second sentence, for the option --ignore-existing.
        throw S3Error.INVALID_ARGUMENT.because(
            "Configurations overlap. Configurations on the same bucket cannot share a common event"
                + " type for the same destination and keys. An object key name filtering rule"
                + " defined with overlapping prefixes, overlapping suffixes, or overlapping"
                + " combinations of prefixes and suffixes for the same event types.");
      }
      rules.add(rule);
    }
    return new NotificationDocument(rules);
  }

  private static Rule rule(XmlElement queue) {
    var names = queue.all("Event").stream().map(XmlElement::text).toList();
    var events = EnumSet.noneOf(S3Event.class);
    names.forEach(name -> events.addAll(S3Event.named(name)));
    var prefix = Optional.<KeyFilter>empty();
    var suffix = Optional.<KeyFilter>empty();
    var filters =
        queue
            .child("Filter")
            .flatMap(filter -> filter.child("S3Key"))
            .map(key -> key.all("FilterRule"));
    for (var filter : filters.orElse(List.of())) {
      var value = Optional.of(KeyFilter.of(filter.required("Name"), filter.required("Value")));
      var name = Texts.lowerCase(filter.required("Name"));
      if (name.equals("prefix") && prefix.isEmpty()) {
        prefix = value;
      } else if (name.equals("suffix") && suffix.isEmpty()) {
        suffix = value;
      } else {
        throw S3Error.INVALID_ARGUMENT.because(
            "filter rule name must be either prefix or suffix, and each at most once");
      }
    }
    return new Rule(
        queue
            .optional("Id")
            .filter(id -> !id.isEmpty())
            .orElseGet(() -> UUID.randomUUID().toString()),
        queue.required("Queue"),
        names,
        events,
        prefix.orElse(KeyFilter.ALL),
        suffix.orElse(KeyFilter.ALL));
  }

  /** Returns the document with the ids that were generated for rules without one. */
  public String text() {
    var document = XmlWriter.document(ROOT, 1024);
    for (var rule : rules) {
      document.open("QueueConfiguration").text("Id", rule.id()).text("Queue", rule.destination());
      rule.eventNames().forEach(name -> document.text("Event", name));
      if (!rule.prefix().value().isEmpty() || !rule.suffix().value().isEmpty()) {
        document.open("Filter").open("S3Key");
        filter(document, rule.prefix());
        filter(document, rule.suffix());
        document.close("S3Key").close("Filter");
      }
      document.close("QueueConfiguration");
    }
    return document.close(ROOT).string();
  }

  private static void filter(XmlWriter document, KeyFilter filter) {
    if (!filter.value().isEmpty()) {
      document
          .open("FilterRule")
          .text("Name", filter.name())
          .text("Value", filter.value())
          .close("FilterRule");
    }
  }
}
