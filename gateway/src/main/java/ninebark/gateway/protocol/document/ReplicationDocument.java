package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;
import static ninebark.gateway.http.xml.XmlShape.wholeNumber;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Tag;

/**
 * The replication configuration of a bucket: which objects are copied to which other buckets. As at
 * S3, with the elements that MinIO's clients add.
 */
public record ReplicationDocument(List<Rule> rules) {
  public static final DocumentKind<ReplicationDocument> KIND =
      new DocumentKind<>(DocumentName.REPLICATION, text -> StoredReplication.of(text).document());

  private static final int MAX_RULES = 1_000;

  /** Elements of rules and destinations that are refused, unless they are disabled. */
  private static final List<String> NOT_SUPPORTED =
      List.of("SseKmsEncryptedObjects", "AccessControlTranslation", "EncryptionConfiguration");

  private static final String ENABLED = "Enabled";
  private static final XmlShape STATUS = elements(optional("Status", oneOf(ENABLED, "Disabled")));

  private static final XmlShape MINUTES = elements(optional("Minutes", wholeNumber()));

  /** MinIO's clients send empty elements instead of none. */
  private static final XmlShape TAG =
      elements(optional("Key", anyText()), optional("Value", anyText()));

  private static final XmlShape SHAPE =
      elements(
          optional("Role", anyText()),
          many(
              "Rule",
              1,
              MAX_RULES,
              elements(
                  optional("ID", anyText()),
                  optional("Priority", wholeNumber()),
                  required("Status", oneOf(ENABLED, "Disabled")),
                  optional("Prefix", anyText()),
                  optional(
                      "Filter",
                      elements(
                          optional("Prefix", anyText()),
                          optional("Tag", TAG),
                          optional(
                              "And",
                              elements(
                                  optional("Prefix", anyText()),
                                  many("Tag", 0, TagSet.MAX_OBJECT_TAGS, TAG))))),
                  optional("DeleteMarkerReplication", STATUS),
                  optional("DeleteReplication", STATUS),
                  optional("ExistingObjectReplication", STATUS),
                  optional(
                      "SourceSelectionCriteria",
                      elements(
                          optional("ReplicaModifications", STATUS),
                          optional("SseKmsEncryptedObjects", STATUS))),
                  required(
                      "Destination",
                      elements(
                          required("Bucket", someText()),
                          optional("Account", anyText()),
                          optional(
                              "Metrics",
                              elements(
                                  required("Status", oneOf(ENABLED, "Disabled")),
                                  optional("EventThreshold", MINUTES))),
                          optional(
                              "ReplicationTime",
                              elements(
                                  required("Status", oneOf(ENABLED, "Disabled")),
                                  optional("Time", MINUTES))),
                          optional("StorageClass", anyText()))))));

  /**
   * A rule.
   *
   * @param priority decides between rules with the same destination; the highest counts
   * @param prefix beginning of the keys
   * @param tags that the objects must have
   * @param copiesMarkers true to copy delete markers
   * @param copiesDeletions true to delete versions in the destination that are deleted here
   * @param copiesExisting true to copy objects from before the rule
   * @param hasReplicaModifications true to copy changes of tags and locks of objects that another
   *     store has copied to here
   * @param destination ARN of the target
   * @param storageClass of the copies; empty for that of the object
   */
  public record Rule(
      String id,
      int priority,
      boolean isEnabled,
      String prefix,
      List<Tag> tags,
      boolean copiesMarkers,
      boolean copiesDeletions,
      boolean copiesExisting,
      boolean hasReplicaModifications,
      String destination,
      Optional<String> storageClass) {
    public Rule {
      tags = List.copyOf(tags);
    }

    private boolean selects(String key, List<Tag> tagsOfObject) {
      return isEnabled && key.startsWith(prefix) && tagsOfObject.containsAll(tags);
    }
  }

  public ReplicationDocument {
    rules = List.copyOf(rules);
  }

  /** Returns the rule that says whether an object is copied to a destination. */
  public Optional<Rule> ruleFor(String destination, String key, List<Tag> tags) {
    return rules.stream()
        .filter(rule -> rule.destination().equals(destination) && rule.selects(key, tags))
        .max(Comparator.comparingInt(Rule::priority));
  }

  /** Returns the ARNs of all destinations. */
  public Set<String> destinations() {
    return rules.stream().map(Rule::destination).collect(Collectors.toUnmodifiableSet());
  }

  /**
   * @param targets returns the ARN of the target that a destination means
   */
  static ReplicationDocument parse(XmlElement root, UnaryOperator<String> targets) {
    root.expect("ReplicationConfiguration");
    for (var rule : root.all("Rule")) {
      refuseUnsupported(rule);
      rule.child("Destination").ifPresent(ReplicationDocument::refuseUnsupported);
      rule.child("SourceSelectionCriteria").ifPresent(ReplicationDocument::refuseUnsupported);
    }
    SHAPE.check(root);
    var rules = new ArrayList<Rule>();
    var priorities = new HashSet<String>();
    for (var element : root.all("Rule")) {
      var rule = rule(element, targets);
      if (isOfFirstVersion(element)) {
        refuseOverlap(rule, rules);
      } else if (!priorities.add(rule.priority() + " " + rule.destination())) {
        throw S3Error.INVALID_REQUEST.because(
            "Found duplicate priority %d".formatted(rule.priority()));
      }
      if (rule.copiesMarkers() && !rule.tags().isEmpty()) {
        throw S3Error.INVALID_REQUEST.because(
            "Delete marker replication is not supported if any Tag filter is specified.");
      }
      rules.add(rule);
    }
    return new ReplicationDocument(rules);
  }

  /** Returns true for a rule of S3's first schema, which has a prefix and no priority. */
  private static boolean isOfFirstVersion(XmlElement rule) {
    return rule.child("Prefix").isPresent()
        && rule.child("Filter").isEmpty()
        && rule.child("Priority").isEmpty();
  }

  private static void refuseOverlap(Rule rule, List<Rule> others) {
    for (var other : others) {
      if (other.destination().equals(rule.destination())
          && (rule.prefix().startsWith(other.prefix())
              || other.prefix().startsWith(rule.prefix()))) {
        throw S3Error.INVALID_REQUEST.because(
            "Found overlapping prefixes '%s' and '%s'".formatted(other.prefix(), rule.prefix()));
      }
    }
  }

  private static void refuseUnsupported(XmlElement element) {
    for (var child : element.children()) {
      if (NOT_SUPPORTED.contains(child.name())
          && !child.optional("Status").equals(Optional.of("Disabled"))) {
        throw S3Error.NOT_IMPLEMENTED.because(
            "A replication rule with " + child.name() + " is not supported.");
      }
    }
  }

  private static Rule rule(XmlElement rule, UnaryOperator<String> targets) {
    var destination = rule.child("Destination").orElseThrow();
    var filter = rule.child("Filter");
    var tags = new ArrayList<Tag>();
    filter.ifPresent(found -> addTags(found, tags));
    var and = filter.flatMap(found -> found.child("And"));
    and.ifPresent(found -> addTags(found, tags));
    var prefix =
        and.flatMap(found -> found.optional("Prefix"))
            .filter(text -> !text.isEmpty())
            .or(() ->
                filter.flatMap(found -> found.optional("Prefix")).filter(text -> !text.isEmpty()))
            .or(() -> rule.optional("Prefix"))
            .orElse("");
    return new Rule(
        rule.optional("ID").orElse(""),
        rule.optional("Priority").map(text -> Integer.parseInt(text.strip())).orElse(0),
        rule.required("Status").equals(ENABLED),
        prefix,
        tags,
        rule.child("DeleteMarkerReplication").isEmpty()
            ? isOfFirstVersion(rule)
            : isEnabled(rule, "DeleteMarkerReplication"),
        isEnabled(rule, "DeleteReplication"),
        isEnabled(rule, "ExistingObjectReplication"),
        rule.child("SourceSelectionCriteria")
            .filter(criteria -> isEnabled(criteria, "ReplicaModifications"))
            .isPresent(),
        targets.apply(destination.required("Bucket")),
        destination.optional("StorageClass").filter(name -> !name.isEmpty()));
  }

  private static boolean isEnabled(XmlElement element, String name) {
    return element
        .child(name)
        .flatMap(child -> child.optional("Status"))
        .filter(ENABLED::equals)
        .isPresent();
  }

  private static void addTags(XmlElement filter, List<Tag> tags) {
    for (var tag : filter.all("Tag")) {
      tag.optional("Key")
          .filter(key -> !key.isEmpty())
          .ifPresent(key -> tags.add(new Tag(key, tag.optional("Value").orElse(""))));
    }
  }
}
