package ninebark.gateway.services.admin;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.http.error.S3Exception;
import tools.jackson.databind.JsonNode;

/**
 * What an administrative action allows at worst, to a user of the root account who has it on all
 * resources. The page {@code RIGHTS.md} is generated from {@link #ALL}, and {@code
 * SingleActionTest} holds the store to it.
 */
public record ActionRisk(String action, Reach reach, String worst) {
  /** How far an action reaches into the data of all accounts. */
  public enum Reach {
    NO_DATA,
    /** It shows the names of objects, but not their content. */
    NAMES,
    /** Its holder can get all rights. */
    ADMINISTRATOR
  }

  /**
   * Has each {@link AdminAction}, each action of MinIO with a counterpart, and those actions of IAM
   * that equal an administrator.
   */
  public static final List<ActionRisk> ALL =
      List.of(
          new ActionRisk(
              "ninebark:GetStatus",
              Reach.NAMES,
              "Reads the state of the store, with the names and sizes of all buckets and KMS keys, and the names of objects that are lost. Tests the drives, and so wakes those that sleep."),
          new ActionRisk(
              "ninebark:InspectObjects",
              Reach.NAMES,
              "Reads the names, sizes and places of objects and unfinished uploads in all accounts, but not their content."),
          new ActionRisk(
              "ninebark:ExplainAccess",
              Reach.NAMES,
              "Reads parts of any policy, and the names in the refused and slow requests of all accounts. Tries passwords of the LDAP directory, within the limit of failed logins."),
          new ActionRisk(
              "ninebark:Diagnose",
              Reach.NAMES,
              "Reads the configuration without its secrets, and parts of the log, which can name objects of any account."),
          new ActionRisk(
              "ninebark:ManageQuotas",
              Reach.NO_DATA,
              "Stops the uploads of any bucket or account by a quota, and slows down any user, bucket or account by a rate."),
          new ActionRisk(
              "ninebark:ManageOrigins",
              Reach.NO_DATA,
              "Lets the server send requests to any address, and removes unused destinations of events. On a bucket it also needs rights there: `s3:PutObject` and `s3:ListBucket` to change its origin, `s3:ListBucket` to replay its events, `s3:PutBucketNotification` to redirect a destination that it notifies, and `s3:PutReplicationConfiguration` to change its targets."),
          new ActionRisk(
              "ninebark:ManageAlerts",
              Reach.NO_DATA,
              "Removes the receivers that the configuration file does not name, and gets the alerts, which can name buckets. Lets the server send requests to any address."),
          new ActionRisk(
              "ninebark:ImportIdentities",
              Reach.ADMINISTRATOR,
              "Adds users with any rights, and acts for every account."),
          new ActionRisk(
              "ninebark:ExportIdentities",
              Reach.ADMINISTRATOR,
              "Reads the secret keys of all users."),
          new ActionRisk(
              "ninebark:ManageKeys",
              Reach.NO_DATA,
              "Rotates the root key, and ends all sessions and shared links. To delete a KMS key, it also needs `kms:ScheduleKeyDeletion` on that key."),
          new ActionRisk(
              "ninebark:ManageDisks",
              Reach.NO_DATA,
              "Drains, fails and removes disks and machines, which can destroy the data of all accounts. Adds remote tiers, which move encrypted data to another provider. Begins a maintenance, which holds back alerts and rebuilds. Clears the error counts of a failing drive, weakens the codes, and finishes an upgrade, so that the earlier release cannot return."),
          new ActionRisk(
              "ninebark:ManageBackgroundWork",
              Reach.NO_DATA,
              "Stops scrubbing, rebalancing and re-encoding, or loads the drives and the backup's provider with such work."),
          new ActionRisk(
              "iam:AddUserToGroup", Reach.ADMINISTRATOR, "Joins a group of administrators."),
          new ActionRisk(
              "iam:AttachGroupPolicy", Reach.ADMINISTRATOR, "Gives any policy to its own group."),
          new ActionRisk(
              "iam:AttachRolePolicy",
              Reach.ADMINISTRATOR,
              "Gives any policy to a role that it may assume."),
          new ActionRisk("iam:AttachUserPolicy", Reach.ADMINISTRATOR, "Gives itself any policy."),
          new ActionRisk(
              "iam:CreateAccessKey", Reach.ADMINISTRATOR, "Makes a key for an administrator."),
          new ActionRisk(
              "iam:CreatePolicyVersion", Reach.ADMINISTRATOR, "Rewrites a policy that it has."),
          new ActionRisk(
              "iam:PutGroupPolicy", Reach.ADMINISTRATOR, "Writes any policy for its own group."),
          new ActionRisk(
              "iam:PutRolePolicy",
              Reach.ADMINISTRATOR,
              "Writes any policy for a role that it may assume."),
          new ActionRisk("iam:PutUserPolicy", Reach.ADMINISTRATOR, "Writes any policy for itself."),
          new ActionRisk(
              "iam:SetDefaultPolicyVersion",
              Reach.ADMINISTRATOR,
              "Returns a policy that it has to a version with more rights."),
          new ActionRisk(
              "iam:UpdateAssumeRolePolicy",
              Reach.ADMINISTRATOR,
              "Lets itself assume the role of an administrator."),
          new ActionRisk(
              "admin:*", Reach.ADMINISTRATOR, "Has all actions of `iam:` and `ninebark:`."),
          new ActionRisk(
              "admin:AddUserToGroup", Reach.ADMINISTRATOR, "Joins a group of administrators."),
          new ActionRisk(
              "admin:AttachUserOrGroupPolicy", Reach.ADMINISTRATOR, "Gives itself any policy."),
          new ActionRisk(
              "admin:CreatePolicy", Reach.ADMINISTRATOR, "Rewrites a policy that it has."),
          new ActionRisk(
              "admin:CreateServiceAccount",
              Reach.ADMINISTRATOR,
              "Makes a key for an administrator."),
          new ActionRisk(
              "admin:CreateUser",
              Reach.ADMINISTRATOR,
              "Sets the secret key of any user other than the root user, also of an administrator."),
          new ActionRisk(
              "admin:DataUsageInfo",
              Reach.NO_DATA,
              "Reads the names and sizes of the buckets of its account."),
          new ActionRisk("admin:DeletePolicy", Reach.NO_DATA, "Deletes policies that nobody has."),
          new ActionRisk(
              "admin:DeleteUser", Reach.NO_DATA, "Deletes any user other than the root user."),
          new ActionRisk(
              "admin:DisableUser",
              Reach.NO_DATA,
              "Disables the keys of any user other than the root user."),
          new ActionRisk(
              "admin:EnableUser",
              Reach.NO_DATA,
              "Enables all keys of any user other than the root user, also those that were disabled one by one."),
          new ActionRisk(
              "admin:ExportIAM", Reach.ADMINISTRATOR, "Reads the secret keys of all users."),
          new ActionRisk(
              "admin:GetBucketQuota",
              Reach.NO_DATA,
              "Reads the quotas of the buckets of its account."),
          new ActionRisk(
              "admin:GetGroup", Reach.NO_DATA, "Reads the members and policies of a group."),
          new ActionRisk("admin:GetPolicy", Reach.NO_DATA, "Reads any policy of its account."),
          new ActionRisk(
              "admin:GetUser", Reach.NO_DATA, "Reads the state, groups and policies of a user."),
          new ActionRisk(
              "admin:ImportIAM",
              Reach.ADMINISTRATOR,
              "Adds users with any rights, and acts for every account."),
          new ActionRisk("admin:ListGroups", Reach.NO_DATA, "Lists the groups of its account."),
          new ActionRisk(
              "admin:ListServiceAccounts",
              Reach.NO_DATA,
              "Lists the keys of all users with their policies, but without their secrets."),
          new ActionRisk(
              "admin:ListUserPolicies", Reach.NO_DATA, "Reads all policies of its account."),
          new ActionRisk("admin:ListUsers", Reach.NO_DATA, "Lists the users of its account."),
          new ActionRisk("admin:OBDInfo", Reach.NAMES, "Has `ninebark:GetStatus`."),
          new ActionRisk(
              "admin:RemoveServiceAccount",
              Reach.NO_DATA,
              "Deletes the further keys of any user, also those of the root user."),
          new ActionRisk(
              "admin:RemoveUserFromGroup",
              Reach.NO_DATA,
              "Takes any user out of a group, and so frees itself from the prohibitions of its groups."),
          new ActionRisk("admin:ServerInfo", Reach.NO_DATA, "Reads what `mc admin info` shows."),
          new ActionRisk(
              "admin:SetBucketQuota",
              Reach.NO_DATA,
              "Stops the uploads to a bucket of its account by a quota."),
          new ActionRisk(
              "admin:UpdatePolicyAssociation", Reach.ADMINISTRATOR, "Gives itself any policy."),
          new ActionRisk(
              "admin:UpdateServiceAccount",
              Reach.NO_DATA,
              "Enables, disables and renames the further keys of any user."));

  private static final Pattern ACCOUNT = Pattern.compile("arn:aws:iam::\\d{12}:");
  private static final int MAX_NAMED = 5;

  /**
   * Returns a warning if a policy of AWS or MinIO allows actions that equal an administrator on all
   * users, groups, roles or policies. Conditions are assumed to turn out in the holder's favour.
   */
  public static Optional<String> warning(JsonNode policy) {
    var granted = granted(policy);
    var actions =
        ALL.stream()
            .filter(risk -> risk.reach == Reach.ADMINISTRATOR && granted.contains(risk.action))
            .map(ActionRisk::action)
            .sorted()
            .toList();
    if (actions.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "its holder can become an administrator by %s%s; see deploy/docs/reference/RIGHTS.md"
            .formatted(
                String.join(", ", actions.subList(0, Math.min(actions.size(), MAX_NAMED))),
                actions.size() > MAX_NAMED ? " and others" : ""));
  }

  private static Set<String> granted(JsonNode policy) {
    var granted = new HashSet<String>();
    for (var statement : elements(policy.path("Statement"))) {
      if (statement.path("Effect").asString("").equals("Allow")) {
        elements(statement.path("Action")).stream()
            .map(action -> action.asString(""))
            .filter(action -> action.startsWith("admin:"))
            .forEach(granted::add);
      }
    }
    var text = MinioPolicy.translate(policy, _ -> {}).toString();
    try {
      var widest = Policy.parse(PolicyKind.IDENTITY, text).atItsWidest();
      var resources = anyIdentity(text);
      for (var risk : ALL) {
        if (resources.stream()
            .map(resource ->
                widest.evaluate(Caller.ANONYMOUS, risk.action, resource, _ -> List.of()))
            .anyMatch(Policy.Decision.Allowed.class::isInstance)) {
          granted.add(risk.action);
        }
      }
    } catch (S3Exception invalid) {
      // No user can have such a policy, and its mistakes are reported elsewhere.
    }
    return granted;
  }

  /** Returns resources that only a wildcard covers, in the account that a policy names. */
  private static List<String> anyIdentity(String policy) {
    var account = ACCOUNT.matcher(policy);
    var prefix = account.find() ? account.group() : "arn:aws:iam::000000000000:";
    var resources = new ArrayList<>(List.of("*"));
    List.of("user", "group", "role", "policy").forEach(kind -> resources.add(prefix + kind + "/*"));
    return resources;
  }

  private static List<JsonNode> elements(JsonNode node) {
    return node.isArray() ? node.valueStream().toList() : List.of(node);
  }
}
