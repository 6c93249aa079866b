package ninebark.gateway.services.kms;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.principal.Principal;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * One call of an action: its parameters, the keys that it reads and changes, and the response that
 * it writes. Threads: one.
 *
 * @param action its name without the service
 * @param global the values of the condition keys that all services have
 */
record KmsCall(
    String action,
    JsonNode parameters,
    ObjectNode response,
    IdentityDraft draft,
    Principal.Authenticated caller,
    ConditionValues global,
    KmsKeys keys,
    Instant now) {
  private static final int MAX_CONTEXT_CHARACTERS = 8_192;
  private static final int MAX_PAGE = 1_000;
  private static final int DEFAULT_PAGE = 100;

  /** An action of the key management service. */
  interface Action {
    void run(KmsCall call);
  }

  Optional<String> optional(String name) {
    return value(name).map(value -> checked(name, value, value.isString()).stringValue());
  }

  String required(String name) {
    return optional(name).filter(text -> !text.isEmpty()).orElseThrow(() -> missing(name));
  }

  boolean flag(String name) {
    return value(name)
        .map(value -> checked(name, value, value.isBoolean()).booleanValue())
        .orElse(false);
  }

  Optional<Integer> number(String name, int min, int max) {
    var number = value(name).map(value -> checked(name, value, isInt(value)).intValue());
    if (number.isPresent() && (number.get() < min || number.get() > max)) {
      throw KmsException.invalid(
          "The value of %s must be a number from %d to %d.".formatted(name, min, max));
    }
    return number;
  }

  private static boolean isInt(JsonNode value) {
    return value.isIntegralNumber() && value.canConvertToInt();
  }

  /** Returns binary data, which the protocol encodes in Base64. */
  byte[] bytes(String name, int max) {
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(required(name));
    } catch (IllegalArgumentException notBase64) {
      throw malformed(name);
    }
    if (bytes.length == 0 || bytes.length > max) {
      throw KmsException.invalid("The value of %s must have 1 to %d bytes.".formatted(name, max));
    }
    return bytes;
  }

  List<JsonNode> list(String name) {
    var all = new ArrayList<JsonNode>();
    value(name).ifPresent(value -> checked(name, value, value.isArray()).forEach(all::add));
    return all;
  }

  /**
   * Returns the tags of the parameter {@code Tags}. An action that sets no tags has none, so that
   * the parameter cannot satisfy a condition there.
   */
  Map<String, String> tags() {
    if (!action.equals("CreateKey") && !action.equals("TagResource")) {
      return Map.of();
    }
    var tags = new LinkedHashMap<String, String>();
    for (var tag : list("Tags")) {
      tags.put(tag.path("TagKey").asString(""), tag.path("TagValue").asString(""));
    }
    return Collections.unmodifiableMap(tags);
  }

  /** Returns the pairs that must be the same when a ciphertext is decrypted. */
  SortedMap<String, String> context(String name) {
    var context = new TreeMap<String, String>();
    var pairs = value(name).map(value -> checked(name, value, value.isObject()));
    int characters = 0;
    for (var key : pairs.map(JsonNode::propertyNames).orElse(List.of())) {
      var text = checked(name, pairs.get().get(key), pairs.get().get(key).isString()).stringValue();
      characters += key.length() + text.length();
      context.put(key, text);
    }
    if (characters > MAX_CONTEXT_CHARACTERS) {
      throw KmsException.invalid("The encryption context is too long.");
    }
    return context;
  }

  private Optional<JsonNode> value(String name) {
    return parameters.optional(name).filter(value -> !value.isNull());
  }

  private static JsonNode checked(String name, JsonNode value, boolean hasType) {
    if (!hasType) {
      throw malformed(name);
    }
    return value;
  }

  private static KmsException malformed(String name) {
    return new KmsException(
        "SerializationException", "The value of " + name + " has the wrong type.");
  }

  private static KmsException missing(String name) {
    return KmsException.invalid("The parameter " + name + " is missing.");
  }

  /** Refuses every value of a parameter except one, which is the default. */
  void requireDefault(String name, String only) {
    var value = optional(name).orElse(only);
    if (!value.equals(only)) {
      throw KmsException.unsupported(
          "%s %s is not supported. This store has symmetric encryption keys only, with %s %s."
              .formatted(name, value, name, only));
    }
  }

  /** Refuses parameters that would have no effect. */
  void refuse(String... names) {
    for (var name : names) {
      if (value(name).isPresent()) {
        throw KmsException.unsupported("The parameter " + name + " is not supported.");
      }
    }
  }

  /**
   * Returns the key of the parameter {@code KeyId} after checking the caller's permission for this
   * action. It must not be changed.
   */
  KmsKey key() {
    return key("KeyId", action, new TreeMap<>());
  }

  KmsKey key(String parameter, String permission, SortedMap<String, String> context) {
    var key = find(required(parameter));
    authorize(key, permission, context);
    return key;
  }

  /** Returns the draft's own copy of the key of the parameter {@code KeyId}, likewise. */
  KmsKey edit() {
    return edit(key());
  }

  KmsKey edit(KmsKey key) {
    if (!key.account().equals(draft.account())) {
      throw KmsException.notFound("Key " + key.arn + " belongs to another account.");
    }
    if (key.managed) {
      throw new KmsException(
          "AccessDeniedException", "Key " + key.arn + " is managed by the store.");
    }
    return draft.editKey(key.name);
  }

  /** Returns the key with this id, alias or ARN. */
  KmsKey find(String requested) {
    return KeyName.parse(requested, draft.account())
        .flatMap(name -> keys.find(draft, name, now))
        .orElseThrow(() -> KmsException.notFound("Key '" + requested + "' does not exist"));
  }

  /** Requires a permission for a key. */
  void authorize(KmsKey key, String permission, SortedMap<String, String> context) {
    check(
        permission,
        key.arn,
        keys.decide(caller, "kms:" + permission, key, conditions(Optional.of(key), context)));
  }

  /** Returns true if the caller may perform another action on a key. */
  boolean isAllowed(KmsKey key, String permission) {
    return keys.decide(
            caller, "kms:" + permission, key, conditions(Optional.of(key), new TreeMap<>()))
        instanceof Authorizer.Decision.Allow;
  }

  /** Requires a permission of the caller's own policies. */
  void authorize(String permission, String resource) {
    check(
        permission,
        resource,
        Authorizer.decide(
            new Authorizer.AccessRequest(
                caller,
                "kms:" + permission,
                resource,
                conditions(Optional.empty(), new TreeMap<>()))));
  }

  private void check(String permission, String resource, Authorizer.Decision decision) {
    if (decision instanceof Authorizer.Decision.Deny(_, var reason)) {
      throw new KmsException(
          "AccessDeniedException", KmsKeys.denial(caller, "kms:" + permission, resource, reason));
    }
  }

  private ConditionValues conditions(Optional<KmsKey> key, SortedMap<String, String> context) {
    return name ->
        switch (name) {
          case "kms:calleraccount" -> List.of(caller.account().number());

          case "kms:resourcealiases" ->
              key.map(each -> List.copyOf(each.aliases.keySet())).orElse(List.of());
          case "kms:keyspec" -> List.of(KeyActions.KEY_SPEC);
          case "kms:keyusage" -> List.of(KeyActions.KEY_USAGE);
          case "kms:keyorigin" -> List.of(KeyActions.KEY_ORIGIN);
          case "aws:tagkeys" ->
              action.equals("UntagResource")
                  ? list("TagKeys").stream().map(each -> each.asString("")).toList()
                  : List.copyOf(tags().keySet());
          default -> {
            var pairs =
                Map.of(
                    "aws:requesttag/",
                    tags(),
                    "aws:resourcetag/",
                    key.<Map<String, String>>map(each -> each.tags).orElse(Map.of()));
            yield pairs.keySet().stream()
                .filter(name::startsWith)
                .findFirst()
                .map(prefix -> valuesOf(pairs.get(prefix), name.substring(prefix.length())))
                .orElseGet(() -> withContext(context, global).of(name));
          }
        };
  }

  /** Adds the condition keys of an encryption context to other values. */
  static ConditionValues withContext(SortedMap<String, String> context, ConditionValues others) {
    var prefix = "kms:encryptioncontext:";
    return name -> {
      if (name.equals("kms:encryptioncontextkeys")) {
        return List.copyOf(context.keySet());
      }
      return name.startsWith(prefix)
          ? valuesOf(context, name.substring(prefix.length()))
          : others.of(name);
    };
  }

  /** Returns the values of a name that conditions give in lower case. */
  private static List<String> valuesOf(Map<String, String> pairs, String lowerCaseName) {
    return pairs.entrySet().stream()
        .filter(pair -> Texts.lowerCase(pair.getKey()).equals(lowerCaseName))
        .map(Map.Entry::getValue)
        .toList();
  }

  static void writeTime(ObjectNode target, String name, Instant time) {
    target.put(name, time.getEpochSecond());
  }

  /**
   * Writes a page of a list.
   *
   * @param name returns the name after which the next page continues
   */
  <T> void writePage(
      String property, List<T> all, Function<T, String> name, BiConsumer<ObjectNode, T> writer) {
    int limit = number("Limit", 1, MAX_PAGE).orElse(DEFAULT_PAGE);
    var marker = optional("Marker").orElse("");
    var rest =
        all.stream()
            .filter(each -> name.apply(each).compareTo(marker) > 0)
            .sorted(Comparator.comparing(name))
            .toList();
    var page = rest.subList(0, Math.min(limit, rest.size()));
    var items = response.putArray(property);
    page.forEach(each -> writer.accept(items.addObject(), each));
    response.put("Truncated", page.size() < rest.size());
    if (page.size() < rest.size()) {
      response.put("NextMarker", name.apply(page.getLast()));
    }
  }
}
