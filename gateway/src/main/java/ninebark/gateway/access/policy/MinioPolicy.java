package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Translates policies of MinIO to those of AWS, which differ in three ways: MinIO has {@code
 * admin:} actions, without resources; {@code bucket/*} includes the bucket itself; and the rights
 * to read and to list objects include their versions.
 */
public final class MinioPolicy {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private static final Set<String> ADMINISTRATION = Set.of("iam:*", "ninebark:*");

  /** In MinIO, it allows listing versions, too. Where it takes rights away, it does not. */
  private static final String LIST = "s3:ListBucket";

  private static final Set<String> READ = Set.of("s3:GetObject", "s3:GetObjectVersion");
  private static final Set<String> STATUS = Set.of("ninebark:GetStatus");
  private static final Set<String> ATTACH =
      Set.of(
          "iam:AttachGroupPolicy",
          "iam:AttachUserPolicy",
          "iam:DetachGroupPolicy",
          "iam:DetachUserPolicy",
          "iam:ListEntitiesForPolicy");

  /** Actions with a counterpart of another name. */
  private static final Map<String, Set<String>> ACTIONS =
      Map.ofEntries(
          // In MinIO, each of them allows reading a version by its id.
          Map.entry("s3:GetObject", READ),
          Map.entry("s3:GetObjectVersion", READ),
          Map.entry("admin:*", ADMINISTRATION),
          Map.entry("admin:ServerInfo", STATUS),
          Map.entry("admin:StorageInfo", STATUS),
          Map.entry("admin:DataUsageInfo", STATUS),
          Map.entry("admin:OBDInfo", STATUS),
          Map.entry("admin:GetBucketQuota", STATUS),
          Map.entry("admin:SetBucketQuota", Set.of("ninebark:ManageQuotas")),
          Map.entry("admin:ImportIAM", Set.of("ninebark:ImportIdentities")),
          Map.entry("admin:ExportIAM", Set.of("ninebark:ExportIdentities")),
          Map.entry("admin:Heal", Set.of("ninebark:ManageBackgroundWork")),
          Map.entry("admin:CreateUser", Set.of("iam:CreateAccessKey", "iam:CreateUser")),
          Map.entry("admin:DeleteUser", Set.of("iam:DeleteUser")),
          Map.entry("admin:EnableUser", Set.of("iam:UpdateAccessKey")),
          Map.entry("admin:DisableUser", Set.of("iam:UpdateAccessKey")),
          Map.entry("admin:GetUser", Set.of("iam:GetUser")),
          Map.entry("admin:ListUsers", Set.of("iam:ListUsers")),
          Map.entry("admin:CreateServiceAccount", Set.of("iam:CreateAccessKey")),
          Map.entry("admin:UpdateServiceAccount", Set.of("iam:UpdateAccessKey")),
          Map.entry("admin:RemoveServiceAccount", Set.of("iam:DeleteAccessKey")),
          Map.entry("admin:ListServiceAccounts", Set.of("iam:ListAccessKeys")),
          Map.entry("admin:AddUserToGroup", Set.of("iam:AddUserToGroup", "iam:CreateGroup")),
          Map.entry(
              "admin:RemoveUserFromGroup", Set.of("iam:DeleteGroup", "iam:RemoveUserFromGroup")),
          Map.entry("admin:GetGroup", Set.of("iam:GetGroup")),
          Map.entry("admin:ListGroups", Set.of("iam:ListGroups")),
          Map.entry("admin:CreatePolicy", Set.of("iam:CreatePolicy", "iam:CreatePolicyVersion")),
          Map.entry("admin:DeletePolicy", Set.of("iam:DeletePolicy")),
          Map.entry("admin:GetPolicy", Set.of("iam:GetPolicy")),
          Map.entry("admin:ListUserPolicies", Set.of("iam:ListPolicies")),
          Map.entry("admin:AttachUserOrGroupPolicy", ATTACH),
          Map.entry("admin:UpdatePolicyAssociation", ATTACH));

  /**
   * The condition key with the action of MinIO that allows a call of its admin API. It has the form
   * of a provider's claim, because release 0.4.0 can parse those, and then never finds a value.
   */
  public static final String ACTION_KEY = "minio.admin:action";

  /**
   * Actions whose counterparts allow more than they do in MinIO. They are granted only under the
   * condition {@link #ACTION_KEY}, whereas a prohibition takes the whole counterpart away.
   */
  private static final Set<String> NARROWER =
      Set.of(
          "admin:CreateUser",
          "admin:DataUsageInfo",
          "admin:DeleteUser",
          "admin:DisableUser",
          "admin:EnableUser",
          "admin:GetBucketQuota",
          "admin:RemoveServiceAccount",
          "admin:ServerInfo",
          "admin:SetBucketQuota",
          "admin:UpdateServiceAccount");

  /** Actions whose calls this store does not have, so that only their prohibition has an effect. */
  private static final Set<String> WITHOUT_CALLS = Set.of("admin:Heal", "admin:StorageInfo");

  /** The condition key that distinguishes users with permanent keys from sessions. */
  private static final String TYPE = "aws:PrincipalType";

  private static final Set<String> EVERYTHING = Set.of("*", "arn:aws:s3:::*");
  private static final Set<String> FIELDS = Set.of("Sid", "Effect", "Action", "Resource");

  private static final Pattern VARIABLE = Pattern.compile("\\$\\{([^},:]+:[^},]+)");
  private static final Pattern WHOLE_VARIABLE = Pattern.compile("\\$\\{[^}]*\\}?");
  private static final Pattern WHOLE_BUCKET = Pattern.compile("(arn:aws:s3:::[^/]+)/\\*+");

  private MinioPolicy() {}

  /**
   * Returns true for the policy of an access key that does not limit it. MinIO's web console and
   * its Terraform provider send an empty document.
   */
  public static boolean isNone(JsonNode policy) {
    return isAbsent(policy)
        || (policy.isObject()
            && (isAbsent(policy.path("Version")) || policy.path("Version").asString("?").isEmpty())
            && (isAbsent(policy.path("Statement")) || isEmptyList(policy.path("Statement"))));
  }

  private static boolean isAbsent(JsonNode node) {
    return node.isMissingNode() || node.isNull();
  }

  /** Other than {@code isEmpty}, returns false for texts and numbers. */
  static boolean isEmptyList(JsonNode node) {
    return node.isArray() && node.isEmpty();
  }

  /** Translates the text of a policy; returns it unchanged if it is not a JSON object. */
  public static String translate(String text) {
    try {
      var policy = JSON.readTree(text);
      return policy.isObject() ? translate(policy, _ -> {}).toString() : text;
    } catch (JacksonException notJson) {
      return text;
    }
  }

  /**
   * Translates a policy.
   *
   * @param missing takes the actions, condition keys and resources that have no counterpart here
   */
  public static ObjectNode translate(JsonNode policy, Consumer<String> missing) {
    var translated = JsonNodeFactory.instance.objectNode();
    translated.put("Version", "2012-10-17");
    var statements = translated.putArray("Statement");
    var ids = new HashSet<String>();
    var found = policy.path("Statement");
    for (var statement : found.isObject() ? List.of(found) : found) {
      var conditions =
          conditions(
              statement.path("Condition"),
              statement.path("Effect").asString("").equals("Deny"),
              missing);
      Stream.of("Resource", "NotResource")
          .flatMap(field -> texts(statement.path(field)).stream())
          .filter(resource -> !hasKnownVariables(resource))
          .forEach(missing);
      if (conditions.isEmpty() || isOnlyForOthers(statement)) {
        continue;
      }
      var to = JsonNodeFactory.instance.objectNode();
      var narrower = translate(statement, to, missing);
      if (!conditions.get().isEmpty()) {
        to.set("Condition", conditions.get());
      }
      if (narrower.isEmpty() || !to.path("Action").isEmpty()) {
        statements.add(to);
      }
      narrower.forEach(action -> statements.add(onlyForCallsOf(action, to)));
      var id = statement.path("Sid").asString("");
      if (!id.isEmpty() && ids.add(id)) {
        ((ObjectNode) statements.get(statements.size() - 1)).put("Sid", id);
      }
    }
    return translated;
  }

  /** Returns the actions of MinIO's admin API that have a counterpart, sorted. */
  public static List<String> adminActions() {
    return ACTIONS.keySet().stream()
        .filter(action -> action.startsWith("admin:") && !WITHOUT_CALLS.contains(action))
        .sorted()
        .toList();
  }

  /** Returns a copy of a statement that allows only the calls of one action of MinIO. */
  private static ObjectNode onlyForCallsOf(String action, ObjectNode statement) {
    var copy = statement.deepCopy();
    ACTIONS.get(action).stream().sorted().forEach(copy.putArray("Action")::add);
    object(object(copy, "Condition"), "StringEquals").put(ACTION_KEY, action);
    return copy;
  }

  /** Translates a statement, and returns those of its actions that need one of their own. */
  private static Set<String> translate(JsonNode from, ObjectNode to, Consumer<String> missing) {
    var effect = from.path("Effect").asString("");
    boolean isDeny = effect.equals("Deny");
    to.put("Effect", effect);

    // MinIO takes an empty list for none.
    boolean isNegated = !texts(from.path("NotAction")).isEmpty();
    var actionField = isNegated ? "NotAction" : "Action";
    var actions = texts(from.path(actionField));
    // Where actions take rights away, an unknown one takes all rights of administrators.
    boolean isRestriction = isDeny != isNegated;
    var translated = new LinkedHashSet<String>();
    var narrower = new LinkedHashSet<String>();
    for (var action : actions) {
      if (action.equals(LIST) && !isRestriction) {
        translated.add(LIST);
        translated.add("s3:ListBucketVersions");
        continue;
      }
      boolean isGranted = !isDeny && !isNegated;
      if (isGranted && NARROWER.contains(action)) {
        narrower.add(action);
        continue;
      }
      if (ACTIONS.containsKey(action) && !(isGranted && WITHOUT_CALLS.contains(action))) {
        ACTIONS.get(action).stream().sorted().forEach(translated::add);
        continue;
      }
      translated.add(action);
      if (action.startsWith("admin:")) {
        missing.accept(action);
        if (isRestriction) {
          ADMINISTRATION.stream().sorted().forEach(translated::add);
        }
      }
    }
    translated.forEach(to.putArray(actionField)::add);

    var resourceField = texts(from.path("NotResource")).isEmpty() ? "Resource" : "NotResource";
    // As with conditions, an unknown variable must not lift a restriction.
    boolean restricts = isDeny == resourceField.equals("Resource");
    var resources =
        texts(from.path(resourceField)).stream()
            .map(each -> restricts ? forAnyValue(each) : each)
            .toList();
    // MinIO ignores the resources of actions on the server. It does not mix them with others; if a
    // policy does, the narrower right holds.
    Predicate<String> isAboutServer =
        action -> Stream.of("admin:", "kms:", "sts:").anyMatch(action::startsWith);
    boolean hasResources =
        isDeny
            ? actions.stream().noneMatch(isAboutServer)
            : isNegated || !actions.stream().allMatch(isAboutServer);
    if (hasResources) {
      addResources(resources, to.putArray(resourceField));
    } else if (!isDeny && resources.stream().anyMatch(each -> each.startsWith("arn:minio:kms:"))) {
      resources.forEach(missing);
      resources.forEach(to.putArray(resourceField)::add);
    } else {
      to.put("Resource", "*");
    }
    return narrower;
  }

  /**
   * Returns the conditions that this store can evaluate; empty if the statement never applies here.
   * Other keys, such as {@code jwt:sub}, are absent in MinIO for users with permanent keys. Those
   * of sessions are unknown here, so a session gets no right from such a statement, but each of its
   * prohibitions.
   */
  private static Optional<ObjectNode> conditions(
      JsonNode operators, boolean isDeny, Consumer<String> missing) {
    var known = JsonNodeFactory.instance.objectNode();
    boolean hasUnknown = false;
    boolean holds = true;
    for (var operator : operators.propertyNames()) {
      for (var key : operators.get(operator).propertyNames()) {
        var values = operators.get(operator).get(key);
        if (ConditionKeyNames.find(key).isPresent()) {
          object(known, operator).set(key, values);
          continue;
        }
        missing.accept(key);
        hasUnknown = true;
        holds &= holdsWithoutKey(operator, values);
      }
    }
    if (!holds && !isDeny) {
      return Optional.empty();
    }
    if (hasUnknown && holds != isDeny) {
      // Of two conditions with this key, both must hold.
      var operator = holds ? "StringEquals" : "StringNotEquals";
      object(known, known.path(operator).has(TYPE) ? operator + "IgnoreCase" : operator)
          .put(TYPE, "User");
    }
    return Optional.of(known);
  }

  private static ObjectNode object(ObjectNode parent, String name) {
    return parent.has(name) ? (ObjectNode) parent.get(name) : parent.putObject(name);
  }

  private static boolean holdsWithoutKey(String operator, JsonNode values) {
    if (operator.equals("Null")) {
      return (values.isArray() ? values.path(0) : values).asString("").equalsIgnoreCase("true");
    }
    return !operator.startsWith("ForAnyValue:")
        && (operator.startsWith("ForAllValues:")
            || operator.endsWith("IfExists")
            || operator.contains("Not"));
  }

  /** Returns a resource in which each variable without a value in this store matches any text. */
  private static String forAnyValue(String resource) {
    return Texts.replace(resource, WHOLE_VARIABLE, found -> hasKnownVariables(found) ? found : "*");
  }

  /** Returns true if a statement allows only resources with a variable that has no value here. */
  private static boolean isOnlyForOthers(JsonNode statement) {
    var resources = texts(statement.path("Resource"));
    return !statement.path("Effect").asString("").equals("Deny")
        && !resources.isEmpty()
        && resources.stream().noneMatch(MinioPolicy::hasKnownVariables);
  }

  private static boolean hasKnownVariables(String resource) {
    return Texts.matches(VARIABLE, resource)
        .allMatch(found -> ConditionKeyNames.find(found.group(1)).isPresent());
  }

  /**
   * Returns the actions that a translated policy allows on everything; empty if it does anything
   * else, too.
   */
  public static Optional<Set<String>> actionsOnEverything(JsonNode policy) {
    var actions = new HashSet<String>();
    for (var statement : policy.path("Statement")) {
      if (!statement.path("Effect").asString("").equals("Allow")
          || !EVERYTHING.containsAll(texts(statement.path("Resource")))
          || !FIELDS.containsAll(statement.propertyNames())) {
        return Optional.empty();
      }
      actions.addAll(texts(statement.path("Action")));
    }
    return Optional.of(actions);
  }

  private static void addResources(List<String> resources, ArrayNode to) {
    var given = new HashSet<>(resources);
    for (var resource : resources) {
      if (!hasKnownVariables(resource)) {
        continue;
      }
      to.add(resource);
      var bucket = WHOLE_BUCKET.matcher(resource);
      if (bucket.matches() && !given.contains(bucket.group(1))) {
        to.add(bucket.group(1));
      }
    }
  }

  private static List<String> texts(JsonNode node) {
    var texts = new ArrayList<String>();
    for (var each : node.isArray() ? node : List.of(node)) {
      if (each.isString()) {
        texts.add(each.stringValue());
      }
    }
    return texts;
  }
}
