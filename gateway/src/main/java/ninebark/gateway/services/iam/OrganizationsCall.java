package ninebark.gateway.services.iam;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Control;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.Member;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.identities.SecretBox;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * One call of an action on accounts and their policies. Threads: one.
 *
 * @param draft the identities of the account that owns the store, where the policies are
 */
record OrganizationsCall(
    JsonNode parameters, ObjectNode response, IdentityDraft draft, SecretBox secrets, Instant now) {
  /** An action of AWS Organizations. */
  interface Action {
    void run(OrganizationsCall call);
  }

  static IamException invalid(String message) {
    return new IamException(400, "InvalidInputException", message);
  }

  Optional<String> optional(String name) {
    var value = parameters.optional(name).filter(found -> !found.isNull());
    if (value.isPresent() && !value.get().isString()) {
      throw invalid("The value of " + name + " must be a string.");
    }
    return value.map(JsonNode::stringValue).filter(text -> !text.isEmpty());
  }

  String required(String name) {
    return optional(name).orElseThrow(() -> invalid("The parameter " + name + " is missing."));
  }

  /** Returns the number of the account that owns the store. */
  String owner() {
    return draft.account();
  }

  /** Returns an account other than the owner's, which must not be changed. */
  Member member(String number) {
    if (!draft.of(number).has(Kind.MEMBER, number)) {
      throw new IamException(
          400, "AccountNotFoundException", "There is no account " + number + " to manage.");
    }
    return (Member) draft.of(number).get(Kind.MEMBER, number);
  }

  /** Returns the draft's own copy of an account. */
  Member editMember(String number) {
    return (Member) draft.of(number).edit(Kind.MEMBER, member(number).name);
  }

  /** Returns all accounts other than the owner's. None of them must be changed. */
  List<Member> members() {
    return draft.base().accounts().all().stream()
        .map(account -> account.id().number())
        .filter(number -> !number.equals(owner()))
        .map(this::member)
        .toList();
  }

  /** Returns a policy, which must not be changed. */
  Control control(String id) {
    if (!draft.has(Kind.CONTROL, id)) {
      throw new IamException(400, "PolicyNotFoundException", "There is no policy " + id + ".");
    }
    return (Control) draft.get(Kind.CONTROL, id);
  }

  List<Control> controls(Control.Type type) {
    return draft.list(Kind.CONTROL).stream()
        .map(Control.class::cast)
        .filter(control -> control.type == type)
        .toList();
  }

  /** Adds the tags of the parameter {@code Tags}. */
  void addTags(Map<String, String> tags) {
    for (var tag : parameters.path("Tags")) {
      var key = tag.path("Key").asString("");
      var value = tag.path("Value").asString("");
      if (!IamResource.isTag(key, value)) {
        throw invalid(IamResource.TAG_RULE);
      }
      tags.put(key, value);
    }
    if (tags.size() > IamResource.MAX_TAGS) {
      throw invalid("Cannot exceed quota for tags: " + IamResource.MAX_TAGS);
    }
  }

  /** Writes a complete list. */
  <T> void writeAll(String property, List<T> all, BiConsumer<ObjectNode, T> writer) {
    var items = response.putArray(property);
    all.forEach(each -> writer.accept(items.addObject(), each));
  }
}
