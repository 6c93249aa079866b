package ninebark.gateway.access.identities;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.metadata.Quota;
import ninebark.storagenode.text.Texts;

/**
 * An account or its settings, a user, group, role, policy, identity provider, encryption key or
 * destination of notifications, as its document in the index. Threads: one changes the copy in a
 * {@link IdentityDraft}; afterwards it is never changed.
 */
public abstract sealed class IamResource {
  /** The kinds of documents, with their names in ARNs, actions and ids. */
  public enum Kind {
    /** Settings of the account itself. */
    ACCOUNT("Account", ""),
    /** An account other than the root account. */
    MEMBER("Member", ""),
    /** A limit of requests per second. */
    RATE("Rate", ""),
    /** The quota of the account. */
    QUOTA("Quota", ""),
    /** An authenticator app of a user. */
    MFA("Mfa", ""),
    /** A policy that limits accounts. */
    CONTROL("Control", ""),
    USER("User", "AIDA"),
    GROUP("Group", "AGPA"),
    ROLE("Role", "AROA"),
    POLICY("Policy", "ANPA"),
    /** An OpenID Connect provider. */
    PROVIDER("Provider", "OIDC"),
    /** A key of the key management service. */
    KEY("Key", ""),
    /** A destination of notifications. */
    DESTINATION("Destination", ""),
    /** The name of a user whom an import has added. */
    IMPORT("Import", "");

    /** As in {@code CreateUser} and {@code UserName}. */
    public final String label;

    /** Beginning of unique ids. */
    final String idPrefix;

    Kind(String label, String idPrefix) {
      this.label = label;
      this.idPrefix = idPrefix;
    }

    public String lowerCase() {
      return Texts.lowerCase(label);
    }
  }

  public static final int MAX_TAGS = 50;

  /** The message for a tag that fails {@link #isTag}. */
  public static final String TAG_RULE =
      "The key of a tag must have 1 to 128 characters, and its value at most 256.";

  private static final int MAX_TAG_KEY_CHARACTERS = 128;
  private static final int MAX_TAG_VALUE_CHARACTERS = 256;
  private static final Pattern NAME = Pattern.compile("[\\w+=,.@-]{1,128}");

  public String name = "";
  public String path = "/";
  public String id = "";
  public Instant created = Instant.EPOCH;
  public NavigableMap<String, String> tags = new TreeMap<>();

  public abstract Kind kind();

  /** Returns the access keys, which only users have. */
  public List<UserKey> accessKeys() {
    return List.of();
  }

  public Optional<UserKey> accessKey(String id) {
    return accessKeys().stream().filter(key -> key.id().equals(id)).findFirst();
  }

  public String arn(String account) {
    return arn(account, kind(), path, name);
  }

  public static String arn(String account, Kind kind, String path, String name) {
    return "arn:aws:iam::" + account + ":" + kind.lowerCase() + path + name;
  }

  /** Returns true if an identity may have this name. */
  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Returns true if a new tag has the lengths that AWS allows. Stored tags may be longer. */
  public static boolean isTag(String key, String value) {
    return !key.isEmpty()
        && key.codePointCount(0, key.length()) <= MAX_TAG_KEY_CHARACTERS
        && value.codePointCount(0, value.length()) <= MAX_TAG_VALUE_CHARACTERS;
  }

  /** Parses a policy, or throws the error of IAM and STS. */
  public static Policy parsePolicy(PolicyKind kind, String text) {
    try {
      return Policy.parse(kind, text);
    } catch (S3Exception refused) {
      throw new IamException(400, "MalformedPolicyDocument", refused.messageWithDetail());
    }
  }

  /** The public access block of the account. */
  static final class AccountBlock extends IamResource {
    static final String NAME = "public-access-block";

    PublicAccessBlock restrictions = PublicAccessBlock.NONE;

    AccountBlock() {
      name = NAME;
    }

    @Override
    public Kind kind() {
      return Kind.ACCOUNT;
    }
  }

  /**
   * Records that an import has added the user of this name. A repeated import does not bring back a
   * user who was removed since.
   */
  static final class ImportedUser extends IamResource {
    @Override
    public Kind kind() {
      return Kind.IMPORT;
    }
  }

  /** An account other than the root account. Its name is its number. */
  public static final class Member extends IamResource {
    public String canonicalId = "";
    public String displayName = "";
    public String email = "";

    /** The access keys of the root user. */
    public List<UserKey> keys = new ArrayList<>();

    /** True if all requests of its users and for its resources are refused. */
    public boolean closed;

    @Override
    public Kind kind() {
      return Kind.MEMBER;
    }

    @Override
    public List<UserKey> accessKeys() {
      return keys;
    }
  }

  /** The rate of a user, a bucket or the account. Its name contains those of the target. */
  static final class RateSetting extends IamResource {
    Rate.Scope scope = Rate.Scope.ACCOUNT;
    String target = "";
    Rate rate = new Rate(Optional.empty(), Optional.empty());

    static String nameOf(Rate.Target target) {
      return target.scope() + ":" + target.name();
    }

    @Override
    public Kind kind() {
      return Kind.RATE;
    }
  }

  /** The quota of the account, which the index enforces. It is here to reach other sites. */
  static final class AccountQuota extends IamResource {
    static final String NAME = "account";

    /** Canonical id of the account. */
    String account = "";

    Quota quota = Quota.NONE;

    AccountQuota() {
      name = NAME;
    }

    @Override
    public Kind kind() {
      return Kind.QUOTA;
    }
  }

  /** A destination of notifications. Its name is the one in its ARN. */
  static final class EventDestination extends IamResource {
    /** Its address with its password, encrypted under the root key. */
    String sealedConfig = "";

    @Override
    public Kind kind() {
      return Kind.DESTINATION;
    }
  }

  /** A virtual MFA device. */
  public static final class MfaDevice extends IamResource {
    /** The secret that the authenticator app knows too, encrypted under the root key. */
    public String sealedSeed = "";

    /** Unique id of the user; empty while the device is unused. */
    public String userId = "";

    public Instant enabled = Instant.EPOCH;

    /** Interval of the last accepted code. That code and all earlier ones are refused. */
    public long lastStep;

    @Override
    public Kind kind() {
      return Kind.MFA;
    }
  }

  /** A service or resource control policy. Its name is its id. */
  public static final class Control extends IamResource {
    /** The kinds of policies, with their names in the protocol. */
    public enum Type {
      SERVICE_CONTROL_POLICY(PolicyKind.IDENTITY),
      /** Has principals, as the policies of resources. */
      RESOURCE_CONTROL_POLICY(PolicyKind.KEY);

      public final PolicyKind policyKind;

      Type(PolicyKind policyKind) {
        this.policyKind = policyKind;
      }
    }

    /** The name that users see. */
    public String title = "";

    public Type type = Type.SERVICE_CONTROL_POLICY;
    public String description = "";
    public String document = "";

    /** Numbers of accounts, and the id of the root if the policy limits all of them. */
    public NavigableSet<String> targets = new TreeSet<>();

    /** Parsed when first used. */
    private transient Optional<Policy> parsed = Optional.empty();

    @Override
    public Kind kind() {
      return Kind.CONTROL;
    }

    Policy policy() {
      if (parsed.isEmpty()) {
        parsed = Optional.of(Policy.parse(type.policyKind, document));
      }
      return parsed.get();
    }
  }

  /** A user, group or role. */
  public abstract static sealed class IamIdentity extends IamResource {
    /** Inline policies by name. */
    public NavigableMap<String, String> policies = new TreeMap<>();

    /** ARNs of managed policies. */
    public NavigableSet<String> attachedPolicies = new TreeSet<>();

    /** ARN of the permissions boundary; empty for none. */
    public String boundary = "";
  }

  public static final class User extends IamIdentity {
    public List<UserKey> keys = new ArrayList<>();

    /** Names of groups, in lower case. */
    public NavigableSet<String> groups = new TreeSet<>();

    @Override
    public List<UserKey> accessKeys() {
      return keys;
    }

    @Override
    public Kind kind() {
      return Kind.USER;
    }
  }

  /**
   * An access key.
   *
   * @param sealedSecret the secret, encrypted under the root key
   * @param lastUse the last use, or one up to an hour before it; empty if there was none
   */
  public record UserKey(
      String id,
      String sealedSecret,
      boolean active,
      Instant created,
      KeyLimits limits,
      Optional<KeyUse> lastUse) {
    /** Headers separate key ids by these characters, and MinIO forbids them too. */
    private static final Pattern ID = Pattern.compile("[^\\x00-\\x1F,=\\x7F-\\x{10FFFF}]{3,128}");

    private static final int MAX_SECRET_CHARACTERS = 128;

    /** Returns a key whose id and secret were chosen elsewhere. */
    public static UserKey of(
        String id,
        String secret,
        boolean active,
        Instant created,
        KeyLimits limits,
        SecretBox secrets) {
      if (!ID.matcher(id).matches()
          || secret.isEmpty()
          || secret.length() > MAX_SECRET_CHARACTERS) {
        throw IamException.invalid("access key " + id + " is not valid");
      }
      var sealed = secrets.seal(SecretBox.Purpose.ACCESS_KEY, secret);
      return new UserKey(id, sealed, active, created, limits, Optional.empty());
    }

    public UserKey withSecret(String sealed) {
      return new UserKey(id, sealed, active, created, limits, lastUse);
    }

    public UserKey withActive(boolean isActive) {
      return new UserKey(id, sealedSecret, isActive, created, limits, lastUse);
    }

    public UserKey withLimits(KeyLimits changed) {
      return new UserKey(id, sealedSecret, active, created, changed, lastUse);
    }

    UserKey withLastUse(KeyUse use) {
      return new UserKey(id, sealedSecret, active, created, limits, Optional.of(use));
    }
  }

  /**
   * A request that was signed with an access key.
   *
   * @param service as in the signature, such as {@code s3}
   * @param region as in the signature; empty if it names none
   */
  public record KeyUse(Instant time, String service, String region) {}

  /**
   * Limits and notes of an access key, which MinIO's clients can set and IAM does not know.
   *
   * @param policy must allow each request too, besides the policies of the user; empty for no limit
   * @param expires when the key stops working, if ever
   */
  public record KeyLimits(
      String policy, Optional<Instant> expires, String title, String description) {
    public static final KeyLimits NONE = new KeyLimits("", Optional.empty(), "", "");
  }

  public static final class Group extends IamIdentity {
    @Override
    public Kind kind() {
      return Kind.GROUP;
    }
  }

  public static final class Role extends IamIdentity {
    public String trustPolicy = "";
    public String description = "";
    public int maxSessionSeconds = 3600;

    @Override
    public Kind kind() {
      return Kind.ROLE;
    }
  }

  /** A managed policy with its versions. */
  public static final class ManagedPolicy extends IamResource {
    public String description = "";
    public Instant updated = Instant.EPOCH;
    public int defaultVersion = 1;
    public int lastVersion = 1;
    public NavigableMap<Integer, Version> versions = new TreeMap<>();

    @Override
    public Kind kind() {
      return Kind.POLICY;
    }

    public String document() {
      return versions.get(defaultVersion).document();
    }

    /** Returns the document as the client sent it, so that clients find no difference. */
    public String source() {
      var version = versions.get(defaultVersion);
      return version.source().isEmpty() ? version.document() : version.source();
    }

    /**
     * Makes a document the only version.
     *
     * @param source as in {@link Version}
     */
    public void replaceDocument(String document, String source, Instant now) {
      defaultVersion = versions.isEmpty() ? 1 : ++lastVersion;
      versions.clear();
      versions.put(defaultVersion, new Version(document, now, source));
      updated = now;
    }
  }

  /**
   * A version of a policy.
   *
   * @param source the document as a client of MinIO sent it, before its translation; else empty
   */
  public record Version(String document, Instant created, String source) {}

  /** An OpenID Connect provider. Its name is its URL without the scheme. */
  public static final class Provider extends IamResource {
    public String url = "";

    /** The accepted audiences of tokens. */
    public NavigableSet<String> clientIds = new TreeSet<>();

    /** SHA-1 fingerprints of certificates, in lower case. */
    public NavigableSet<String> thumbprints = new TreeSet<>();

    public static String nameOf(String url) {
      return Texts.withoutPrefix(url.startsWith("http://") ? "http://" : "https://", url);
    }

    public static String arnPrefix(String account) {
      return "arn:aws:iam::" + account + ":oidc-provider/";
    }

    @Override
    public Kind kind() {
      return Kind.PROVIDER;
    }

    @Override
    public String arn(String account) {
      return arnPrefix(account) + name;
    }
  }

  /** A key of the key management service. Its name is the key id. */
  public static final class KmsKey extends IamResource {
    /** Beginning of the names of aliases. */
    public static final String ALIAS_PREFIX = "alias/";

    /** The shortest and the longest time before a deletion, as at AWS KMS. */
    public static final int MIN_WAITING_DAYS = 7;

    public static final int MAX_WAITING_DAYS = 30;

    public String arn = "";
    public String description = "";
    public String policy = "";
    public boolean enabled = true;

    /** True for a key that the store made itself and that users cannot change. */
    public boolean managed;

    /** The secret from which the keys of objects are derived, encrypted under the root key. */
    public String sealedObjectSecret = "";

    /** The secrets for data that clients encrypt, by version. The last one encrypts. */
    public NavigableMap<Integer, KeyVersion> versions = new TreeMap<>();

    /** The aliases by their names, which begin with {@link #ALIAS_PREFIX}. */
    public NavigableMap<String, Alias> aliases = new TreeMap<>();

    /** The time when the key is destroyed, if its deletion is scheduled. */
    public Optional<Instant> deletion = Optional.empty();

    /** The time of the next automatic rotation, if rotation is enabled. */
    public Optional<Instant> nextRotation = Optional.empty();

    public int rotationDays = 365;

    /** Destroys the key after some days, unless that is cancelled. */
    public Instant scheduleDeletion(Instant now, int days) {
      var end = now.plus(Duration.ofDays(days));
      deletion = Optional.of(end);
      return end;
    }

    /** Returns the number of the key's account. */
    public String account() {
      return arn.split(":", 6)[4];
    }

    @Override
    public Kind kind() {
      return Kind.KEY;
    }

    @Override
    public String arn(String account) {
      return arn;
    }
  }

  /**
   * A version of a key.
   *
   * @param sealedSecret encrypted under the root key
   * @param onDemand true if a user requested the rotation that made it
   */
  public record KeyVersion(String sealedSecret, Instant created, boolean onDemand) {}

  /** The times when an alias was created and last changed. */
  public record Alias(Instant created, Instant updated) {}
}
