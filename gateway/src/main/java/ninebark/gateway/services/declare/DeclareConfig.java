package ninebark.gateway.services.declare;

import com.google.re2j.Pattern;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.identities.IamException;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.protocol.request.Address;
import ninebark.metadata.BucketName;
import ninebark.storagenode.failure.Failures;

/**
 * The buckets, users and policies of the root account that must exist after a start, by name.
 *
 * @param policies documents in JSON
 */
public record DeclareConfig(
    Map<String, BucketConfig> buckets,
    Map<String, UserConfig> users,
    Map<String, String> policies) {
  public static final DeclareConfig NONE = new DeclareConfig(Map.of(), Map.of(), Map.of());

  /**
   * A bucket. Versioning and Object Lock are never disabled by a start.
   *
   * @param publicRead true if objects can be downloaded without a key
   * @param lifecycle rules in the JSON of the AWS CLI; empty to leave them to clients
   * @param cors the same for CORS
   */
  public record BucketConfig(
      boolean versioning,
      boolean objectLock,
      boolean publicRead,
      Optional<String> lifecycle,
      Optional<String> cors) {
    public static final BucketConfig DEFAULT =
        new BucketConfig(false, false, false, Optional.empty(), Optional.empty());

    public BucketConfig {
      var _ = lifecycle.flatMap(DeclaredDocuments::lifecycle);
      var _ = cors.flatMap(DeclaredDocuments::cors);
    }
  }

  /**
   * A user, whose name is also its access key. Its text form does not contain the secret.
   *
   * @param policies names of declared, existing or built-in policies
   */
  public record UserConfig(
      Optional<String> secretKey, Optional<Path> secretKeyFile, List<String> policies) {
    public UserConfig {
      if (secretKey.isPresent() == secretKeyFile.isPresent()) {
        throw new IllegalArgumentException("expected either secret-key or secret-key-file");
      }
      secretKey.ifPresent(UserConfig::checkSecret);
      policies = List.copyOf(policies);
    }

    private static void checkSecret(String secret) {
      if (secret.length() < 8 || secret.length() > 128) {
        throw new IllegalArgumentException(
            "secret key: found " + secret.length() + " characters, expected 8 to 128");
      }
    }

    @Override
    public String toString() {
      return "UserConfig[" + policies + ", secret not shown]";
    }
  }

  public DeclareConfig {
    buckets = Collections.unmodifiableMap(new TreeMap<>(buckets));
    users = Collections.unmodifiableMap(new TreeMap<>(users));
    policies = Collections.unmodifiableMap(new TreeMap<>(policies));
    buckets.keySet().forEach(DeclareConfig::checkBucket);
    checkNames("users", users.keySet());
    checkNames("policies", policies.keySet());
    policies.forEach(DeclareConfig::checkPolicy);
  }

  private static void checkBucket(String name) {
    if (!BucketName.isLegal(name) || name.equals(Address.RESERVED_BUCKET)) {
      throw new IllegalArgumentException(
          "buckets: found '"
              + name
              + "', expected 3 to 63 small letters, digits, dots or dashes, and no reserved name");
    }
  }

  private static void checkNames(String key, Set<String> names) {
    var seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    for (var name : names) {
      if (!Pattern.matches("[\\w+.@-]{3,128}", name)) {
        throw new IllegalArgumentException(
            key
                + ": found '"
                + name
                + "', expected 3 to 128 letters, digits or characters of +.@_-");
      }
      if (!seen.add(name)) {
        throw new IllegalArgumentException(
            key + ": found '" + name + "' twice, in upper and lower case");
      }
    }
  }

  private static void checkPolicy(String name, String document) {
    try {
      var _ = IamResource.parsePolicy(PolicyKind.IDENTITY, document);
    } catch (IamException invalid) {
      throw new IllegalArgumentException(
          "policies." + name + ": " + Failures.describe(invalid), invalid);
    }
  }
}
