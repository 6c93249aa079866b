package ninebark.gateway.services.iam;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Control;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.Ids;
import ninebark.gateway.access.identities.Organization;
import ninebark.gateway.services.iam.OrganizationsCall.Action;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.node.ObjectNode;

/** The actions of AWS Organizations on service and resource control policies. */
final class ControlActions {
  private static final int MAX_CHARACTERS = 5_120;
  private static final int MAX_POLICIES = 1_000;

  private ControlActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("CreatePolicy", ControlActions::create);
    actions.put(
        "DescribePolicy",
        call -> write(call, call.response(), call.control(call.required("PolicyId"))));
    actions.put("UpdatePolicy", ControlActions::update);
    actions.put(
        "DeletePolicy",
        call -> {
          var control = editable(call);
          if (!control.targets.isEmpty()) {
            throw new IamException(
                400, "PolicyInUseException", "Detach the policy from all accounts first.");
          }
          call.draft().delete(Kind.CONTROL, control.name);
        });
    actions.put(
        "ListPolicies",
        call ->
            call.writeAll(
                "Policies",
                call.controls(type(call, "Filter")),
                (target, control) -> writeSummary(call, target, control)));
    actions.put("AttachPolicy", ControlActions::attach);
    actions.put("DetachPolicy", ControlActions::detach);
    actions.put(
        "ListPoliciesForTarget",
        call -> {
          var target = target(call);
          call.writeAll(
              "Policies",
              attached(call, type(call, "Filter"), target),
              (written, control) -> writeSummary(call, written, control));
        });
    actions.put("ListTargetsForPolicy", ControlActions::listTargets);
    actions.put(
        "ListTagsForResource",
        call ->
            call.writeAll(
                "Tags",
                List.copyOf(tags(call, false).entrySet()),
                (written, tag) -> written.put("Key", tag.getKey()).put("Value", tag.getValue())));
    actions.put("TagResource", call -> call.addTags(tags(call, true)));
    actions.put(
        "UntagResource",
        call -> {
          var tags = tags(call, true);
          call.parameters().path("TagKeys").forEach(key -> tags.remove(key.asString("")));
        });
  }

  private static Control.Type type(OrganizationsCall call, String parameter) {
    var name = call.required(parameter);
    for (var type : Control.Type.values()) {
      if (type.name().equals(name)) {
        return type;
      }
    }
    throw new IamException(
        400, "PolicyTypeNotAvailableForOrganizationException", name + " is not supported.");
  }

  private static void create(OrganizationsCall call) {
    if (call.draft().list(Kind.CONTROL).size() >= MAX_POLICIES) {
      throw new IamException(
          400,
          "ConstraintViolationException",
          "Cannot exceed the quota for policies: " + MAX_POLICIES);
    }
    var control = new Control();
    control.type = type(call, "Type");
    control.name = "p-" + Texts.lowerCase(Ids.unique(Kind.CONTROL));
    control.id = control.name;
    control.title = newTitle(call, control);
    control.description = call.optional("Description").orElse("");
    control.document = document(call, control.type);
    control.created = call.now();
    call.addTags(control.tags);
    call.draft().add(control);
    write(call, call.response(), control);
  }

  private static void update(OrganizationsCall call) {
    var control = editable(call);
    if (call.optional("Name").isPresent()) {
      control.title = newTitle(call, control);
    }
    control.description = call.optional("Description").orElse(control.description);
    if (call.optional("Content").isPresent()) {
      control.document = document(call, control.type);
    }
    write(call, call.response(), control);
  }

  private static String newTitle(OrganizationsCall call, Control control) {
    var title = call.required("Name");
    if (call.controls(control.type).stream()
        .anyMatch(each -> each.title.equals(title) && !each.name.equals(control.name))) {
      throw new IamException(
          400, "DuplicatePolicyException", "A policy with the name " + title + " exists.");
    }
    return title;
  }

  private static String document(OrganizationsCall call, Control.Type type) {
    var text = call.required("Content");
    if (text.length() > MAX_CHARACTERS) {
      throw malformed("Content must have up to " + MAX_CHARACTERS + " characters.");
    }
    try {
      var policy = IamResource.parsePolicy(type.policyKind, text);
      if (type == Control.Type.RESOURCE_CONTROL_POLICY && !policy.onlyDeniesEveryone()) {
        throw malformed(
            "Each statement of a resource control policy must have the effect Deny and the"
                + " principal *.");
      }
    } catch (IamException refused) {
      throw malformed(refused.getMessage());
    }
    return text;
  }

  private static IamException malformed(String message) {
    return new IamException(400, "MalformedPolicyDocumentException", message);
  }

  /** Returns the draft's own copy of a policy of the users. */
  private static Control editable(OrganizationsCall call) {
    var id = call.control(call.required("PolicyId")).name;
    if (id.equals(Organization.FULL_ACCESS)) {
      throw new IamException(
          400, "PolicyChangesNotAllowedException", "The policy " + id + " cannot be changed.");
    }
    return (Control) call.draft().edit(Kind.CONTROL, id);
  }

  private static Control edited(OrganizationsCall call) {
    var id = call.control(call.required("PolicyId")).name;
    return (Control) call.draft().edit(Kind.CONTROL, id);
  }

  /** Returns the number of an account, or the id of the root. */
  private static String target(OrganizationsCall call) {
    var target = call.required("TargetId");
    if (target.equals(call.owner())) {
      throw new IamException(
          400,
          "ConstraintViolationException",
          "Policies do not limit the account that owns the store.");
    }
    return target.equals(Organization.root(call.owner())) ? target : call.member(target).name;
  }

  private static List<Control> attached(OrganizationsCall call, Control.Type type, String target) {
    return call.controls(type).stream().filter(each -> each.targets.contains(target)).toList();
  }

  private static void attach(OrganizationsCall call) {
    if (!edited(call).targets.add(target(call))) {
      throw new IamException(
          400, "DuplicatePolicyAttachmentException", "The policy is attached already.");
    }
  }

  private static void detach(OrganizationsCall call) {
    var target = target(call);
    var control = edited(call);
    if (!control.targets.remove(target)) {
      throw new IamException(400, "PolicyNotAttachedException", "The policy is not attached.");
    }
    if (control.type == Control.Type.SERVICE_CONTROL_POLICY
        && attached(call, control.type, target).isEmpty()) {
      throw new IamException(
          400,
          "ConstraintViolationException",
          "Each account needs a service control policy. Attach another policy first.");
    }
  }

  private static void listTargets(OrganizationsCall call) {
    var root = Organization.root(call.owner());
    call.writeAll(
        "Targets",
        new ArrayList<>(call.control(call.required("PolicyId")).targets),
        (written, target) -> {
          boolean isRoot = target.equals(root);
          written
              .put("TargetId", target)
              .put("Arn", MemberActions.arn(call, isRoot ? "root" : "account", "/" + target))
              .put("Name", isRoot ? "Root" : call.member(target).displayName)
              .put("Type", isRoot ? "ROOT" : "ACCOUNT");
        });
  }

  /** Returns the tags of an account or a policy. */
  private static NavigableMap<String, String> tags(OrganizationsCall call, boolean isChanged) {
    var id = call.required("ResourceId");
    if (call.draft().has(Kind.CONTROL, id)) {
      return isChanged ? call.draft().edit(Kind.CONTROL, id).tags : call.control(id).tags;
    }
    return isChanged ? call.editMember(id).tags : call.member(id).tags;
  }

  private static void write(OrganizationsCall call, ObjectNode target, Control control) {
    var policy = target.putObject("Policy");
    writeSummary(call, policy.putObject("PolicySummary"), control);
    policy.put("Content", control.document);
  }

  private static void writeSummary(OrganizationsCall call, ObjectNode target, Control control) {
    boolean isBuiltIn = control.name.equals(Organization.FULL_ACCESS);
    var type = Texts.lowerCase(control.type.name());
    target
        .put("Id", control.name)
        .put(
            "Arn",
            isBuiltIn
                ? "arn:aws:organizations::aws:policy/" + type + "/" + control.name
                : MemberActions.arn(call, "policy", "/" + type + "/" + control.name))
        .put("Name", control.title)
        .put("Description", control.description)
        .put("Type", control.type.name())
        .put("AwsManaged", isBuiltIn);
  }
}
