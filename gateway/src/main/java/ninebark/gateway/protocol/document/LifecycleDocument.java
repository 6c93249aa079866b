package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.flag;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.moment;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;
import static ninebark.gateway.http.xml.XmlShape.someText;
import static ninebark.gateway.http.xml.XmlShape.wholeLong;
import static ninebark.gateway.http.xml.XmlShape.wholeNumber;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlValues;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Tag;
import ninebark.metadata.lifecycle.LifecycleEvaluator;
import ninebark.metadata.lifecycle.LifecycleRule;
import ninebark.metadata.lifecycle.LifecycleRule.Expiration;
import ninebark.metadata.lifecycle.LifecycleRule.Filter;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentExpiration;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentTransition;
import ninebark.metadata.lifecycle.LifecycleRule.Transition;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;

/**
 * The lifecycle configuration of a bucket: up to 1,000 rules, each with a Filter or with the older
 * Prefix. The value of a request header is stored in a line before the XML document.
 *
 * @param smallObjects the value of the header
 * @param xml the document, unchanged
 * @see <a href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html">
 *     Lifecycle configuration elements</a>
 */
public record LifecycleDocument(SmallObjects smallObjects, String xml) {
  public static final DocumentKind<LifecycleEvaluator> KIND =
      DocumentKind.of("lifecycle", text -> new LifecycleEvaluator(of(text).rules()));

  /** The header with the default minimum size for transitions, in requests and responses. */
  public static final String SMALL_OBJECTS_HEADER = "x-amz-transition-default-minimum-object-size";

  private static final int MAX_RULES = 1_000;
  private static final int MAX_ID_CHARS = 255;
  private static final int MAX_PREFIX_CHARS = 1_024;
  private static final int MAX_NEWER_VERSIONS = LifecycleCandidate.Status.Noncurrent.MAX_KEPT;
  private static final int MAX_TRANSITIONS = 16;

  static final XmlShape TAG = elements(required("Key", someText()), required("Value", anyText()));
  private static final XmlShape SHAPE =
      elements(
          many(
              "Rule",
              1,
              MAX_RULES,
              elements(
                  optional("ID", anyText()),
                  optional("Prefix", anyText()),
                  optional(
                      "Filter",
                      elements(
                          optional("Prefix", anyText()),
                          many("Tag", 0, TagSet.MAX_OBJECT_TAGS, TAG),
                          optional("ObjectSizeGreaterThan", wholeLong()),
                          optional("ObjectSizeLessThan", wholeLong()),
                          optional(
                              "And",
                              elements(
                                  optional("Prefix", anyText()),
                                  many("Tag", 0, TagSet.MAX_OBJECT_TAGS, TAG),
                                  optional("ObjectSizeGreaterThan", wholeLong()),
                                  optional("ObjectSizeLessThan", wholeLong()))))),
                  required("Status", oneOf("Enabled", "Disabled")),
                  optional(
                      "Expiration",
                      elements(
                          optional("Date", moment()),
                          optional("Days", wholeNumber()),
                          optional("ExpiredObjectDeleteMarker", flag()))),
                  many(
                      "Transition",
                      0,
                      MAX_TRANSITIONS,
                      elements(
                          optional("Date", moment()),
                          optional("Days", wholeNumber()),
                          required("StorageClass", someText()))),
                  optional(
                      "NoncurrentVersionExpiration",
                      elements(
                          optional("NoncurrentDays", wholeNumber()),
                          optional("NewerNoncurrentVersions", wholeNumber()))),
                  many(
                      "NoncurrentVersionTransition",
                      0,
                      MAX_TRANSITIONS,
                      elements(
                          optional("NoncurrentDays", wholeNumber()),
                          optional("NewerNoncurrentVersions", wholeNumber()),
                          required("StorageClass", someText()))),
                  optional(
                      "AbortIncompleteMultipartUpload",
                      elements(required("DaysAfterInitiation", wholeNumber()))))));

  public static LifecycleDocument of(Optional<String> header, String xml) {
    return new LifecycleDocument(
        header.map(LifecycleDocument::smallObjects).orElse(SmallObjects.ANY_SIZE), xml);
  }

  public static LifecycleDocument of(String text) {
    int line = text.indexOf('\n');
    return of(
        line > 0 ? Optional.of(text.substring(0, line)) : Optional.empty(),
        text.substring(line + 1));
  }

  public String text() {
    return header().orElse("") + "\n" + xml;
  }

  public Optional<String> header() {
    return switch (smallObjects) {
      case ANY_SIZE -> Optional.empty();
      case ALL_STORAGE_CLASSES_128K -> Optional.of("all_storage_classes_128K");
      case VARIES_BY_STORAGE_CLASS -> Optional.of("varies_by_storage_class");
    };
  }

  private static SmallObjects smallObjects(String text) {
    return switch (text) {
      case "all_storage_classes_128K" -> SmallObjects.ALL_STORAGE_CLASSES_128K;
      case "varies_by_storage_class" -> SmallObjects.VARIES_BY_STORAGE_CLASS;
      default ->
          throw S3Error.INVALID_REQUEST.because(
              "Invalid TransitionDefaultMinimumObjectSize found: " + text);
    };
  }

  /**
   * Returns a valid configuration in which each rule has an ID. The document is unchanged if no ID
   * is missing.
   */
  public LifecycleDocument withIds(Supplier<String> ids) {
    var rules = DocumentKind.read(xml).all("Rule");
    if (rules.stream().allMatch(rule -> id(rule).isPresent())) {
      return this;
    }
    var writer = XmlWriter.document("LifecycleConfiguration", 2 * xml.length());
    for (var rule : rules) {
      writer.open("Rule").text("ID", id(rule).orElseGet(ids));
      rule.children().stream().filter(child -> !child.name().equals("ID")).forEach(writer::element);
      writer.close("Rule");
    }
    return new LifecycleDocument(smallObjects, writer.close("LifecycleConfiguration").string());
  }

  private static Optional<String> id(XmlElement rule) {
    return rule.optional("ID").filter(text -> !text.isEmpty());
  }

  public LifecycleRules rules() {
    var root = DocumentKind.read(xml).expect("LifecycleConfiguration");
    SHAPE.check(root);
    var ids = new HashSet<String>();
    var rules = new ArrayList<LifecycleRule>();
    for (var element : root.all("Rule")) {
      var rule = rule(element);
      if (rule.id().isPresent() && !ids.add(rule.id().get())) {
        throw S3Error.invalidArgument(
            "Rule ID must be unique. Found same ID for more than one rule", "ID", rule.id().get());
      }
      rules.add(rule);
    }
    return new LifecycleRules(rules, smallObjects);
  }

  private static LifecycleRule rule(XmlElement rule) {
    var id = id(rule);
    if (id.isPresent() && id.get().length() > MAX_ID_CHARS) {
      throw S3Error.invalidArgument(
          "ID length should not exceed allowed limit of " + MAX_ID_CHARS, "ID", id.get());
    }
    var filter = filterOf(rule);
    var expiration = rule.child("Expiration");
    var transitions = rule.all("Transition").stream().map(LifecycleDocument::transition).toList();
    var noncurrent =
        rule.all("NoncurrentVersionTransition").stream()
            .map(LifecycleDocument::noncurrentTransition)
            .toList();
    var noncurrentExpiration =
        rule.child("NoncurrentVersionExpiration").map(LifecycleDocument::noncurrentExpiration);
    var abort = rule.child("AbortIncompleteMultipartUpload");
    if (expiration.isEmpty()
        && transitions.isEmpty()
        && noncurrent.isEmpty()
        && noncurrentExpiration.isEmpty()
        && abort.isEmpty()) {
      throw S3Error.INVALID_REQUEST.because("At least one action needs to be specified in a rule");
    }
    boolean hasOtherFilter =
        !filter.tags().isEmpty()
            || filter.largerThan().isPresent()
            || filter.smallerThan().isPresent();
    if (abort.isPresent() && hasOtherFilter) {
      throw S3Error.INVALID_REQUEST.because(
          "AbortIncompleteMultipartUpload cannot be specified with "
              + (filter.tags().isEmpty() ? "Object Size." : "Tags."));
    }
    if (expiration.isPresent()
        && expiration.get().optional("ExpiredObjectDeleteMarker").isPresent()
        && hasOtherFilter) {
      throw S3Error.INVALID_REQUEST.because(
          "ExpiredObjectDeleteMarker cannot be specified with "
              + (filter.tags().isEmpty() ? "Object Size." : "Tag Filter."));
    }
    var expires = expiration.flatMap(LifecycleDocument::expiration);
    checkOrder(filter, expires, transitions);
    checkClasses(filter, "Transition", transitions.stream().map(Transition::storageClass).toList());
    checkClasses(
        filter,
        "NoncurrentVersionTransition",
        noncurrent.stream().map(NoncurrentTransition::storageClass).toList());
    for (var each : noncurrent) {
      if (noncurrentExpiration.isPresent()
          && noncurrentExpiration.get().days() > 0
          && noncurrentExpiration.get().days() <= each.days()) {
        throw S3Error.invalidArgument(
            "'NoncurrentDays' in the NoncurrentVersionExpiration action for filter '"
                + describe(filter)
                + "' must be greater than 'NoncurrentDays' in the NoncurrentVersionTransition"
                + " action",
            "NoncurrentDays",
            Integer.toString(noncurrentExpiration.get().days()));
      }
    }
    return new LifecycleRule(
        id,
        rule.required("Status").equals("Enabled"),
        filter,
        expires,
        transitions,
        noncurrentExpiration,
        noncurrent,
        abort
            .map(each ->
                OptionalInt.of(
                    positive(each, "DaysAfterInitiation", "AbortIncompleteMultipartUpload")))
            .orElse(OptionalInt.empty()));
  }

  private static Filter filterOf(XmlElement rule) {
    var prefix = rule.optional("Prefix");
    var element = rule.child("Filter");
    if (prefix.isPresent() == element.isPresent()) {
      throw S3Error.MALFORMED_XML.because("A Rule must have either a Filter or a Prefix.");
    }
    var filter = element.map(LifecycleDocument::filter).orElseGet(() -> conditions(rule));
    if (filter.prefix().length() > MAX_PREFIX_CHARS) {
      throw S3Error.INVALID_REQUEST.because(
          "The maximum size of a prefix is " + MAX_PREFIX_CHARS + ".");
    }
    return filter;
  }

  /** Parses a filter. Several conditions must all hold, also without an And. */
  static Filter filter(XmlElement filter) {
    var and = filter.child("And");
    if (and.isPresent() && filter.children().size() > 1) {
      throw S3Error.MALFORMED_XML.because(
          "A Filter with an And must contain all conditions in it.");
    }
    if (and.isPresent() && and.get().children().size() < 2) {
      throw S3Error.MALFORMED_XML.because("An And must contain at least two conditions.");
    }
    return conditions(and.orElse(filter));
  }

  private static Filter conditions(XmlElement element) {
    var tags = new ArrayList<Tag>();
    var keys = new HashSet<String>();
    for (var tag : element.all("Tag")) {
      var key = tag.required("Key");
      if (!keys.add(key)) {
        throw S3Error.INVALID_REQUEST.because("Duplicate Tag Keys are not allowed.");
      }
      tags.add(TagSet.checked(key, tag.required("Value")));
    }
    var larger = size(element, "ObjectSizeGreaterThan", 0);
    var smaller = size(element, "ObjectSizeLessThan", 1);
    if (larger.isPresent()
        && smaller.isPresent()
        && smaller.getAsLong() <= larger.getAsLong() + 1) {
      throw S3Error.INVALID_REQUEST.because(
          "'ObjectSizeLessThan' has to be a value greater than 'ObjectSizeGreaterThan' plus 1.");
    }
    return new Filter(element.optional("Prefix").orElse(""), tags, larger, smaller);
  }

  private static OptionalLong size(XmlElement element, String name, long min) {
    var text = element.optional(name);
    if (text.isEmpty()) {
      return OptionalLong.empty();
    }
    long bytes = XmlValues.longNumber(text.get()).orElseThrow();
    if (bytes < min) {
      throw S3Error.invalidArgument("'" + name + "' has to be at least " + min, name, text.get());
    }
    return OptionalLong.of(bytes);
  }

  private static String describe(Filter filter) {
    return "(prefix=" + filter.prefix() + ")";
  }

  /** Parses an Expiration; empty if it only disables the removal of expired delete markers. */
  private static Optional<Expiration> expiration(XmlElement expiration) {
    if (expiration.children().size() != 1) {
      throw S3Error.MALFORMED_XML.because(
          "An Expiration must contain one of Date, Days and ExpiredObjectDeleteMarker.");
    }
    var markers = expiration.optional("ExpiredObjectDeleteMarker");
    if (markers.isPresent()) {
      return XmlValues.flag(markers.get()).orElseThrow()
          ? Optional.of(new Expiration.ExpiredDeleteMarkers())
          : Optional.empty();
    }
    var date = expiration.optional("Date");
    return Optional.of(
        new Expiration.Objects(
            date.isPresent()
                ? new When.OnDate(midnight(date.get()))
                : new When.AfterDays(positive(expiration, "Days", "Expiration"))));
  }

  private static Transition transition(XmlElement transition) {
    var storageClass = transition.required("StorageClass");
    var date = transition.optional("Date");
    if (date.isPresent() && transition.optional("Days").isPresent()) {
      throw S3Error.MALFORMED_XML.because("A Transition must have either a Date or Days.");
    }
    if (date.isPresent()) {
      return new Transition(new When.OnDate(midnight(date.get())), storageClass);
    }
    return new Transition(new When.AfterDays(days(transition, "Days")), storageClass);
  }

  /** Returns the days of a transition. MinIO's clients leave out a 0. */
  private static int days(XmlElement transition, String name) {
    var text = transition.optional(name).orElse("0");
    int count = XmlValues.number(text).orElseThrow();
    if (count < 0) {
      throw S3Error.invalidArgument(
          "'" + name + "' for " + transition.name() + " action must be nonnegative", name, text);
    }
    return count;
  }

  private static NoncurrentTransition noncurrentTransition(XmlElement transition) {
    var storageClass = transition.required("StorageClass");
    int days = days(transition, "NoncurrentDays");
    return new NoncurrentTransition(days, newerVersions(transition), storageClass);
  }

  /**
   * Parses a NoncurrentVersionExpiration. Without days, which S3 requires, all but the newest
   * versions expire at the next midnight, as in MinIO.
   */
  private static NoncurrentExpiration noncurrentExpiration(XmlElement expiration) {
    var newer = newerVersions(expiration);
    if (expiration.optional("NoncurrentDays").isEmpty()) {
      if (newer.isEmpty()) {
        throw S3Error.MALFORMED_XML.because(
            "A NoncurrentVersionExpiration must have NoncurrentDays or NewerNoncurrentVersions.");
      }
      return new NoncurrentExpiration(0, newer);
    }
    return new NoncurrentExpiration(
        positive(expiration, "NoncurrentDays", "NoncurrentVersionExpiration"), newer);
  }

  private static OptionalInt newerVersions(XmlElement action) {
    var text = action.optional("NewerNoncurrentVersions");
    if (text.isEmpty()) {
      return OptionalInt.empty();
    }
    int count = XmlValues.number(text.get()).orElseThrow();
    if (count < 1 || count > MAX_NEWER_VERSIONS) {
      throw S3Error.invalidArgument(
          "'NewerNoncurrentVersions' must be a positive integer of at most " + MAX_NEWER_VERSIONS,
          "NewerNoncurrentVersions",
          text.get());
    }
    return OptionalInt.of(count);
  }

  private static int positive(XmlElement action, String name, String label) {
    int count = XmlValues.number(action.required(name)).orElseThrow();
    if (count <= 0) {
      throw S3Error.invalidArgument(
          "'" + name + "' for " + label + " action must be a positive integer",
          name,
          Integer.toString(count));
    }
    return count;
  }

  private static Instant midnight(String text) {
    var moment = XmlValues.moment(text).orElseThrow();
    if (!moment.truncatedTo(ChronoUnit.DAYS).equals(moment)) {
      throw S3Error.invalidArgument("'Date' must be at midnight GMT", "Date", text);
    }
    return moment;
  }

  private static void checkClasses(Filter filter, String action, List<String> classes) {
    if (new HashSet<>(classes).size() < classes.size()) {
      throw S3Error.INVALID_REQUEST.because(
          "'StorageClass' must be different for '%s' actions in same 'Rule' with filter '%s'"
              .formatted(action, describe(filter)));
    }
  }

  private static void checkOrder(
      Filter filter, Optional<Expiration> expiration, List<Transition> transitions) {
    var times = new ArrayList<When>();
    if (expiration.isPresent() && expiration.get() instanceof Expiration.Objects(var when)) {
      times.add(when);
    }
    boolean expires = !times.isEmpty();
    transitions.forEach(each -> times.add(each.when()));
    if (times.stream().anyMatch(When.OnDate.class::isInstance)
        && times.stream().anyMatch(When.AfterDays.class::isInstance)) {
      throw S3Error.INVALID_REQUEST.because(
          ("Found mixed 'Date' and 'Days' based Expiration and Transition actions"
                  + " in lifecycle rule for filter '%s'")
              .formatted(describe(filter)));
    }
    if (!expires) {
      return;
    }
    for (var later : times.subList(1, times.size())) {
      switch (later) {
        case When.AfterDays(int days) -> {
          if (times.getFirst() instanceof When.AfterDays(int end) && end <= days) {
            throw expiresTooEarly(filter, "Days", Integer.toString(end));
          }
        }
        case When.OnDate(var date) -> {
          if (times.getFirst() instanceof When.OnDate(var end) && !end.isAfter(date)) {
            throw expiresTooEarly(filter, "Date", end.toString());
          }
        }
      }
    }
  }

  private static S3Exception expiresTooEarly(Filter filter, String name, String value) {
    return S3Error.invalidArgument(
        ("'%s' in the Expiration action for filter '%s' must be greater than '%s'"
                + " in the Transition action")
            .formatted(name, describe(filter), name),
        name,
        value);
  }
}
