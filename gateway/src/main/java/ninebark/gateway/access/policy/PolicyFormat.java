package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.policy.Policy.Effect;
import ninebark.gateway.access.policy.Policy.Principals;
import ninebark.gateway.access.policy.Policy.Selection;
import ninebark.gateway.access.policy.Policy.Statement;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.storagenode.text.Texts;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The JSON format of policies. Unknown elements are refused with {@code MalformedPolicy}. */
final class PolicyFormat {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  /** MinIO's clients write {@code ID}. */
  private static final Set<String> IDS = Set.of("Id", "ID", "id");

  private static final Set<String> POLICY = Set.of("Version", "Id", "ID", "id", "Statement");
  private static final Set<String> STATEMENT =
      Set.of("Sid", "Effect", "Action", "NotAction", "Condition");

  private static final Set<String> PRINCIPALS = Set.of("Principal", "NotPrincipal");
  private static final Set<String> OTHER_PRINCIPALS = Set.of("Service", "Federated");
  private static final Set<String> RESOURCES = Set.of("Resource", "NotResource");

  private static final String NEWEST_VERSION = "2012-10-17";
  private static final Set<String> VERSIONS = Set.of(NEWEST_VERSION, "2008-10-17");

  /** The root user of an account stands for the account. */
  private static final Pattern ACCOUNT_ARN = Pattern.compile("arn:aws:iam::([^:/]+):root");

  private static final Pattern IDENTITY_ARN =
      Pattern.compile("arn:aws:(iam|sts)::[0-9]{12}:(user|role|assumed-role|federated-user)/[^*]+");

  /** OpenID Connect providers. */
  private static final Pattern PROVIDER_ARN =
      Pattern.compile("arn:aws:iam::[0-9]{12}:oidc-provider/.+");

  /** Actions of any service; policies of identities may name services that this store lacks. */
  private static final Pattern ACTION = Pattern.compile("\\*|[A-Za-z0-9-]+:[A-Za-z0-9*?]+");

  private static final Pattern OF_S3 = Pattern.compile("(?i)arn:[^:]*:s3:");

  /** Access points and jobs, which only AWS has. */
  private static final Pattern OF_S3_ACCOUNT = Pattern.compile("arn:aws:s3:[^:]*:[0-9*]+:");

  /** An ARN has six parts. A wildcard may stand for the last ones. */
  private static final Pattern ARN = Pattern.compile("arn:(?:[^:]*:){4}.|arn:[^*]*\\*");

  private final PolicyKind kind;

  PolicyFormat(PolicyKind kind) {
    this.kind = kind;
  }

  Policy parse(String text) {
    if (text.getBytes(StandardCharsets.UTF_8).length > Policy.MAX_BYTES) {
      throw malformed("Policy document exceeds the maximum allowed size of 20480 bytes");
    }
    if (!(kind == PolicyKind.BUCKET ? text : text.stripLeading()).startsWith("{")) {
      throw malformed("Policies must be valid JSON and the first byte must be '{'");
    }
    try {
      return policy(JSON.readTree(text));
    } catch (JacksonException notJson) {
      var malformed =
          malformed(
              notJson.getOriginalMessage().startsWith("Duplicate")
                  ? "An object in the policy has a duplicate field"
                  : "Policies must be valid JSON and the first byte must be '{'");
      // Documents that exceed a limit of the parser have no place.
      var place = notJson.getLocation();
      throw place == null
          ? malformed
          : malformed.with(
              "Detail", "line " + place.getLineNr() + ", column " + place.getColumnNr());
    }
  }

  private Policy policy(JsonNode root) {
    checkFields(root, POLICY);
    if (root.has("Version") && !VERSIONS.contains(string(root, "Version"))) {
      throw malformed("The policy must contain a valid version string");
    }
    IDS.stream().filter(root::has).forEach(name -> string(root, name));
    boolean variables = root.has("Version") && string(root, "Version").equals(NEWEST_VERSION);
    var found = required(root, "Statement");
    var nodes = new ArrayList<JsonNode>();
    if (found.isArray()) {
      found.forEach(nodes::add);
    } else {
      nodes.add(found);
    }
    if (nodes.isEmpty()) {
      throw malformed("Could not parse the policy: Statement is empty!");
    }
    var statements = new ArrayList<Statement>();
    var ids = new HashSet<String>();
    for (var node : nodes) {
      var statement = statement(node, statements.size(), variables);
      if (hasId(node) && !ids.add(statement.id())) {
        throw malformed("Statement IDs (SID) in a single policy must be unique.");
      }
      statements.add(statement);
    }
    return new Policy(statements);
  }

  /**
   * Returns true if the statement has an ID. Some clients send an empty one instead of omitting it.
   */
  private static boolean hasId(JsonNode statement) {
    return statement.has("Sid") && !string(statement, "Sid").isEmpty();
  }

  private Statement statement(JsonNode node, int index, boolean variables) {
    var fields = new HashSet<>(STATEMENT);
    if (kind != PolicyKind.IDENTITY) {
      fields.addAll(PRINCIPALS);
    }
    if (kind != PolicyKind.TRUST) {
      fields.addAll(RESOURCES);
    }
    checkFields(node, fields);
    var effect =
        switch (string(node, "Effect")) {
          case "Allow" -> Effect.ALLOW;
          case "Deny" -> Effect.DENY;
          default -> throw malformed("Invalid effect: " + string(node, "Effect"));
        };
    return new Statement(
        hasId(node) ? string(node, "Sid") : "#" + (index + 1),
        effect,
        kind == PolicyKind.IDENTITY ? new Principals.Everyone() : principals(node, effect),
        actions(node),
        kind == PolicyKind.TRUST ? new Selection(List.of(), false) : resources(node, variables),
        node.has("Condition") ? conditions(node.get("Condition"), variables) : List.of());
  }

  private static List<Condition> conditions(JsonNode operators, boolean variables) {
    if (!operators.isObject()) {
      throw malformed("Conditions must be an object");
    }
    var conditions = new ArrayList<Condition>();
    for (var operator : operators.propertyNames()) {
      var keys = operators.get(operator);
      if (!keys.isObject() || keys.isEmpty()) {
        throw malformed("The condition " + operator + " must contain condition keys");
      }
      for (var key : keys.propertyNames()) {
        conditions.add(
            ConditionCompiler.compile(operator, key, scalars(keys.get(key), key), variables));
      }
    }
    return conditions;
  }

  private Selection actions(JsonNode node) {
    var actions = selection(node, "Action", PolicyText.Comparison.LIKE_IGNORING_CASE, false);
    for (var action : actions.patterns()) {
      var pattern = action.widest();
      boolean known =
          kind == PolicyKind.BUCKET
              ? S3Actions.isKnown(pattern::matches)
              : ACTION.matcher(action.source()).matches();
      if (!known) {
        throw malformed("Policy has invalid action").with("Detail", action.source());
      }
      if (action.isFixed()) {
        S3Actions.intended(action.source())
            .ifPresent(intended -> {
              throw malformed("Policy has invalid action, expected " + intended)
                  .with("Detail", action.source());
            });
      }
    }
    return actions;
  }

  private Selection resources(JsonNode node, boolean variables) {
    var resources = selection(node, "Resource", PolicyText.Comparison.LIKE, variables);
    if (kind != PolicyKind.BUCKET) {
      for (var resource : resources.patterns()) {
        if (!isResource(resource)) {
          throw malformed(
                  "Policy has invalid resource, expected an ARN such as arn:aws:s3:::bucket/*")
              .with("Detail", resource.source());
        }
      }
    }
    return resources;
  }

  /** Returns false for texts that match no resource, such as the name of a bucket. */
  private static boolean isResource(PolicyText resource) {
    var text = resource.source();
    var pattern = resource.widest();
    return OF_S3.matcher(text).lookingAt()
        ? pattern.mayStartWith("arn:aws:s3:::") || OF_S3_ACCOUNT.matcher(text).lookingAt()
        : text.startsWith("*") || text.startsWith("${") || ARN.matcher(text).lookingAt();
  }

  /**
   * Parses Action or NotAction, Resource or NotResource. MinIO's clients send an empty list beside
   * the other element.
   */
  private static Selection selection(
      JsonNode node, String name, PolicyText.Comparison comparison, boolean variables) {
    var negated = "Not" + name;
    boolean isPositive =
        !node.has(negated) || (node.has(name) && MinioPolicy.isEmptyList(node.get(negated)));
    if (!isPositive && node.has(name) && !MinioPolicy.isEmptyList(node.get(name))) {
      throw malformed("A statement must have either " + name + " or " + negated);
    }
    var texts = strings(required(node, isPositive ? name : negated), isPositive ? name : negated);
    return new Selection(
        texts.stream()
            .distinct()
            .map(text -> PolicyText.parse(text, comparison, variables))
            .toList(),
        isPositive);
  }

  private Principals principals(JsonNode node, Effect effect) {
    if (node.has("Principal") && node.has("NotPrincipal")) {
      throw malformed("A statement must have either Principal or NotPrincipal");
    }
    if (!node.has("NotPrincipal")) {
      var names = names(required(node, "Principal"));
      return names.<Principals>map(Principals.These::new).orElseGet(Principals.Everyone::new);
    }
    if (effect == Effect.ALLOW) {
      throw malformed("Allow with NotPrincipal is not supported");
    }
    return names(node.get("NotPrincipal"))
        .<Principals>map(Principals.Except::new)
        .orElseThrow(() -> invalidPrincipal("*"));
  }

  /** Parses a principal; empty if it is everyone. */
  private Optional<Set<String>> names(JsonNode principal) {
    if (principal.isString() && principal.stringValue().equals("*")) {
      return Optional.empty();
    }
    if (!principal.isObject() || principal.isEmpty()) {
      throw invalidPrincipal(principal.isString() ? principal.stringValue() : principal.toString());
    }
    var names = new HashSet<String>();
    boolean everyone = false;
    for (var kind : principal.propertyNames()) {
      for (var name : strings(principal.get(kind), "Principal")) {
        switch (kind) {
          case "AWS" -> {
            if (name.equals("*")) {
              everyone = true;
            } else {
              names.add(normalized(name));
            }
          }
          case "CanonicalUser" -> {
            if (name.isEmpty()) {
              throw invalidPrincipal(name);
            }
            names.add(name);
          }
          default -> {
            if (this.kind == PolicyKind.BUCKET
                && kind.equals("Service")
                && Policy.SERVICES.contains(name)) {
              names.add(name);
              continue;
            }
            // Other policies may name services and other providers, which cannot call this store.
            if (this.kind == PolicyKind.BUCKET || !OTHER_PRINCIPALS.contains(kind)) {
              throw invalidPrincipal(kind + ": " + name);
            }
            if (this.kind == PolicyKind.TRUST && PROVIDER_ARN.matcher(name).matches()) {
              names.add(name);
            }
          }
        }
      }
    }
    return everyone ? Optional.empty() : Optional.of(Set.copyOf(names));
  }

  /** Returns the id of an account, or the ARN of a user, role or session. */
  private static String normalized(String name) {
    var account = ACCOUNT_ARN.matcher(name);
    if (account.matches()) {
      return account.group(1);
    }
    if (name.isEmpty() || (name.indexOf(':') >= 0 && !IDENTITY_ARN.matcher(name).matches())) {
      throw invalidPrincipal(name);
    }
    return name;
  }

  static S3Exception invalidPrincipal(String name) {
    return malformed("Invalid principal in policy").with("Detail", name);
  }

  private static void checkFields(JsonNode node, Set<String> known) {
    if (!node.isObject()) {
      throw malformed("Could not parse the policy: expected an object");
    }
    for (var name : node.propertyNames()) {
      if (!known.contains(name)) {
        throw malformed("Unknown field " + name);
      }
    }
  }

  private static JsonNode required(JsonNode node, String name) {
    if (!node.has(name)) {
      throw malformed("Missing required field " + name);
    }
    return node.get(name);
  }

  private static String string(JsonNode node, String name) {
    var found = required(node, name);
    if (!found.isString()) {
      throw malformed("The field " + Texts.lowerCase(name) + " must be a string");
    }
    return found.stringValue();
  }

  private static List<String> strings(JsonNode node, String name) {
    var texts = new ArrayList<String>();
    if (node.isString()) {
      texts.add(node.stringValue());
    } else if (node.isArray()) {
      for (var each : node) {
        if (!each.isString()) {
          throw malformed("The field " + name + " must contain strings");
        }
        texts.add(each.stringValue());
      }
    }
    if (texts.isEmpty()) {
      throw malformed("The field " + name + " must contain at least one string");
    }
    return texts;
  }

  /** Returns one or more values of a condition key: strings, numbers or booleans. */
  private static List<String> scalars(JsonNode node, String key) {
    var texts = new ArrayList<String>();
    for (var each : node.isArray() ? node : List.of(node)) {
      if (!each.isString() && !each.isNumber() && !each.isBoolean()) {
        throw malformed("The condition key " + key + " must have strings as values");
      }
      texts.add(each.asString());
    }
    if (texts.isEmpty()) {
      throw malformed("The condition key " + key + " must have at least one value");
    }
    return texts;
  }

  private static S3Exception malformed(String message) {
    return S3Error.MALFORMED_POLICY.because(message);
  }
}
