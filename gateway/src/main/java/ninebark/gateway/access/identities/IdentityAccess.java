package ninebark.gateway.access.identities;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.identities.IamResource.IamIdentity;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.storagenode.text.Texts;

/**
 * A requested IAM action on one identity, with its condition keys. Immutable.
 *
 * @param action with its service, such as {@code iam:GetUser}
 * @param resource the ARN of the identity
 * @param values by condition key in lower case
 */
public record IdentityAccess(String action, String resource, Map<String, List<String>> values) {
  private static final String BOUNDARY = "iam:permissionsboundary";

  public IdentityAccess {
    values = Map.copyOf(values);
  }

  /**
   * @param existing the identity with that ARN, if it exists: policies can test its tags and its
   *     permissions boundary
   */
  public static IdentityAccess of(String action, String resource, Optional<IamResource> existing) {
    var values = new HashMap<String, List<String>>();
    existing.ifPresent(identity -> {
      addTags(values, "aws:resourcetag/", identity.tags);
      addTags(values, "iam:resourcetag/", identity.tags);
      if (identity instanceof IamIdentity holder && !holder.boundary.isEmpty()) {
        values.put(BOUNDARY, List.of(holder.boundary));
      }
    });
    return new IdentityAccess(action, resource, values);
  }

  /** Names of condition keys ignore case, so a key can have the values of several tags. */
  private static void addTags(
      Map<String, List<String>> values, String prefix, Map<String, String> tags) {
    tags.forEach((key, value) ->
        values.computeIfAbsent(prefix + Texts.lowerCase(key), _ -> new ArrayList<>()).add(value));
  }

  private IdentityAccess with(Map<String, List<String>> more) {
    var all = new HashMap<>(values);
    all.putAll(more);
    return new IdentityAccess(action, resource, all);
  }

  /** Adds the policy that is attached or detached. */
  public IdentityAccess withPolicy(String arn) {
    return with(Map.of("iam:policyarn", List.of(arn)));
  }

  /** Adds the permissions boundary that the identity gets. */
  public IdentityAccess withNewBoundary(Optional<String> arn) {
    return with(Map.of(BOUNDARY, arn.stream().toList()));
  }

  /** Adds the tags that the identity gets. */
  public IdentityAccess withNewTags(Map<String, String> tags) {
    var added = new HashMap<String, List<String>>();
    addTags(added, "aws:requesttag/", tags);
    return with(added).withTagKeys(tags.keySet());
  }

  /** Adds the keys of the tags that the identity gets or loses. */
  public IdentityAccess withTagKeys(Collection<String> keys) {
    return with(Map.of("aws:tagkeys", List.copyOf(keys)));
  }

  /** Returns the values of all condition keys of the access. */
  public ConditionValues conditions(ConditionValues ofRequest) {
    return key -> values.containsKey(key) ? values.get(key) : ofRequest.of(key);
  }
}
