package ninebark.gateway.access.identities;

import java.util.List;
import ninebark.gateway.access.identities.IamResource.KeyLimits;

/**
 * Users, groups and policies of another store, to be added to this store with the access keys that
 * their applications use. Immutable.
 */
public record IdentityImport(List<Policy> policies, List<Group> groups, List<User> users) {
  public IdentityImport {
    policies = List.copyOf(policies);
    groups = List.copyOf(groups);
    users = List.copyOf(users);
  }

  /** A managed policy. */
  public record Policy(String name, String document) {}

  /**
   * A group.
   *
   * @param policies names of imported policies
   */
  public record Group(String name, List<String> policies) {
    public Group {
      policies = List.copyOf(policies);
    }
  }

  /**
   * A user.
   *
   * @param policies names of imported policies, or ARNs of {@link BuiltInPolicies}
   * @param groups names of imported groups
   */
  public record User(String name, List<Key> keys, List<String> policies, List<String> groups) {
    public User {
      keys = List.copyOf(keys);
      policies = List.copyOf(policies);
      groups = List.copyOf(groups);
    }
  }

  /** An access key. Its text does not contain the secret. */
  public record Key(String id, String secret, boolean active, KeyLimits limits) {
    @Override
    public String toString() {
      return "Key[id=" + id + "]";
    }
  }

  /**
   * An identity that is not added.
   *
   * @param kind {@code user}, {@code group}, {@code policy} or {@code access key}
   */
  public record Refusal(String kind, String name, String reason) {}

  /**
   * The identities that are not added. All others are.
   *
   * @param existing those that an earlier import has added
   */
  public record Result(List<Refusal> existing, List<Refusal> refused) {
    public Result {
      existing = List.copyOf(existing);
      refused = List.copyOf(refused);
    }
  }
}
