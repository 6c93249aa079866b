package ninebark.gateway.services.kms;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.Alias;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.policy.PrincipalText;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.gateway.services.kms.KmsCall.Action;

/** The actions that manage keys, their aliases, policies and tags. */
final class KeyActions {
  static final String KEY_SPEC = "SYMMETRIC_DEFAULT";
  static final String KEY_USAGE = "ENCRYPT_DECRYPT";
  static final String KEY_ORIGIN = "AWS_KMS";

  private static final SortedMap<String, String> NO_CONTEXT = Collections.emptySortedMap();
  private static final String KEY_ID = "KeyId";

  /** Keys have one policy each. */
  private static final String POLICY_NAME = "default";

  private static final Pattern ALIAS = Pattern.compile("alias/[a-zA-Z0-9/_-]{1,250}");
  private static final String RESERVED_ALIAS = "alias/aws/";
  private static final int MAX_ALIASES = 50;
  private static final int MAX_DESCRIPTION_CHARACTERS = 8_192;

  /** Per account. Every gateway keeps all keys in memory. */
  private static final int MAX_KEYS = 5_000;

  private static final int MIN_ROTATION_DAYS = 90;
  private static final int MAX_ROTATION_DAYS = 2_560;
  private static final int DEFAULT_ROTATION_DAYS = 365;
  private static final int MAX_ROTATIONS_ON_DEMAND = 25;

  private KeyActions() {}

  /** Adds the actions by their names. */
  static void addTo(Map<String, Action> actions) {
    actions.put("CreateKey", KeyActions::create);
    actions.put("DescribeKey", call -> writeMetadata(call, call.key()));
    actions.put("ListKeys", KeyActions::list);
    actions.put("EnableKey", call -> notDeleted(call.edit()).enabled = true);
    actions.put("DisableKey", call -> notDeleted(call.edit()).enabled = false);
    actions.put(
        "UpdateKeyDescription", call -> notDeleted(call.edit()).description = description(call));

    actions.put("CreateAlias", KeyActions::createAlias);
    actions.put("UpdateAlias", KeyActions::updateAlias);
    actions.put(
        "DeleteAlias",
        call -> {
          var name = aliasName(call);
          editHolder(call, name).aliases.remove(name);
        });
    actions.put("ListAliases", KeyActions::listAliases);

    actions.put(
        "GetKeyPolicy",
        call -> {
          requirePolicyName(call);
          var policy = PrincipalText.replace(call.key().policy, call.keys().principals()::shown);
          call.response().put("Policy", policy).put("PolicyName", POLICY_NAME);
        });
    actions.put("PutKeyPolicy", KeyActions::putPolicy);
    actions.put(
        "ListKeyPolicies",
        call -> {
          var _ = call.key();
          call.response().put("Truncated", false).putArray("PolicyNames").add(POLICY_NAME);
        });

    actions.put("TagResource", call -> addTags(call, notDeleted(call.edit())));
    actions.put(
        "UntagResource",
        call -> {
          var key = notDeleted(call.edit());
          call.list("TagKeys").forEach(name -> key.tags.remove(name.asString("")));
        });
    actions.put(
        "ListResourceTags",
        call ->
            call.writePage(
                "Tags",
                new ArrayList<>(call.key().tags.entrySet()),
                Map.Entry::getKey,
                (item, tag) -> item.put("TagKey", tag.getKey()).put("TagValue", tag.getValue())));

    actions.put("EnableKeyRotation", KeyActions::enableRotation);
    actions.put("DisableKeyRotation", call -> editEnabled(call).nextRotation = Optional.empty());
    actions.put("RotateKeyOnDemand", KeyActions::rotate);
    actions.put("GetKeyRotationStatus", KeyActions::writeRotationStatus);
    actions.put("ListKeyRotations", KeyActions::listRotations);

    actions.put("ScheduleKeyDeletion", KeyActions::scheduleDeletion);
    actions.put(
        "CancelKeyDeletion",
        call -> {
          var key = call.edit();
          if (key.deletion.isEmpty()) {
            throw KmsException.invalidState(key.arn + " is not pending deletion.");
          }
          key.deletion = Optional.empty();
          // As at AWS: the key stays disabled until it is enabled.
          key.enabled = false;
          call.response().put(KEY_ID, key.arn);
        });
  }

  private static KmsKey notDeleted(KmsKey key) {
    if (key.deletion.isPresent()) {
      throw KmsException.invalidState(key.arn + " is pending deletion.");
    }
    return key;
  }

  /** Throws the error for a key that cannot be used now. */
  static void requireEnabled(KmsKey key) {
    if (!notDeleted(key).enabled) {
      throw new KmsException("DisabledException", key.arn + " is disabled.");
    }
  }

  private static KmsKey editEnabled(KmsCall call) {
    var key = call.edit();
    requireEnabled(key);
    return key;
  }

  private static void create(KmsCall call) {
    call.requireDefault("KeySpec", KEY_SPEC);
    call.requireDefault("CustomerMasterKeySpec", KEY_SPEC);
    call.requireDefault("KeyUsage", KEY_USAGE);
    call.requireDefault("Origin", KEY_ORIGIN);
    call.refuse("CustomKeyStoreId", "XksKeyId");
    if (call.flag("MultiRegion")) {
      throw KmsException.unsupported("Multi-Region keys are not supported: there is one region.");
    }
    call.authorize("CreateKey", "*");
    if (call.draft().keys().size() >= MAX_KEYS) {
      throw new KmsException(
          "LimitExceededException", "An account can have up to " + MAX_KEYS + " keys.");
    }
    var key = call.keys().factory().create(call.draft().account(), call.now());
    key.description = description(call);
    if (!call.tags().isEmpty()) {
      call.authorize("TagResource", "*");
      addTags(call, key);
    }
    if (call.optional("Policy").isPresent()) {
      setPolicy(call, key);
    }
    call.draft().add(key);
    writeMetadata(call, key);
  }

  private static String description(KmsCall call) {
    var description = call.optional("Description").orElse("");
    if (description.length() > MAX_DESCRIPTION_CHARACTERS) {
      throw KmsException.invalid(
          "The description has more than " + MAX_DESCRIPTION_CHARACTERS + " characters.");
    }
    return description;
  }

  private static String state(KmsKey key) {
    return key.deletion.isPresent() ? "PendingDeletion" : key.enabled ? "Enabled" : "Disabled";
  }

  private static void writeMetadata(KmsCall call, KmsKey key) {
    var metadata = call.response().putObject("KeyMetadata");
    metadata
        .put("AWSAccountId", key.account())
        .put(KEY_ID, key.name)
        .put("Arn", key.arn)
        .put("Enabled", key.deletion.isEmpty() && key.enabled)
        .put("Description", key.description)
        .put("KeyUsage", KEY_USAGE)
        .put("KeyState", state(key))
        .put("Origin", KEY_ORIGIN)
        .put("KeyManager", key.managed ? "AWS" : "CUSTOMER")
        .put("CustomerMasterKeySpec", KEY_SPEC)
        .put("KeySpec", KEY_SPEC)
        .put("MultiRegion", false);
    metadata.putArray("EncryptionAlgorithms").add(KEY_SPEC);
    KmsCall.writeTime(metadata, "CreationDate", key.created);
    key.deletion.ifPresent(time -> KmsCall.writeTime(metadata, "DeletionDate", time));
  }

  private static void list(KmsCall call) {
    call.authorize("ListKeys", "*");
    call.writePage(
        "Keys",
        call.draft().keys(),
        key -> key.name,
        (item, key) -> item.put(KEY_ID, key.name).put("KeyArn", key.arn));
  }

  private static String aliasName(KmsCall call) {
    var name = call.required("AliasName");
    if (!ALIAS.matcher(name).matches()) {
      throw new KmsException(
          "InvalidAliasNameException",
          "AliasName: found "
              + name
              + ", expected alias/ and letters, digits, slashes, underscores or hyphens");
    }
    if (name.startsWith(RESERVED_ALIAS)) {
      throw new KmsException(
          "InvalidAliasNameException", "Aliases that begin with alias/aws/ are reserved.");
    }
    call.authorize(call.action(), aliasArn(call, name));
    return name;
  }

  private static String aliasArn(KmsCall call, String name) {
    return call.keys().factory().arn(call.draft().account(), name);
  }

  private static void createAlias(KmsCall call) {
    var name = aliasName(call);
    if (call.draft().key(call.draft().account(), name).isPresent()) {
      throw new KmsException(
          "AlreadyExistsException",
          "An alias with the name " + aliasArn(call, name) + " already exists");
    }
    addAlias(editTarget(call), name, new Alias(call.now(), call.now()));
  }

  private static KmsKey editTarget(KmsCall call) {
    return notDeleted(call.edit(call.key("TargetKeyId", call.action(), NO_CONTEXT)));
  }

  private static void addAlias(KmsKey key, String name, Alias alias) {
    key.aliases.put(name, alias);
    if (key.aliases.size() > MAX_ALIASES) {
      throw new KmsException(
          "LimitExceededException", "A key can have up to " + MAX_ALIASES + " aliases.");
    }
  }

  /** Returns the key with an alias, for changing it. */
  private static KmsKey editHolder(KmsCall call, String alias) {
    var key =
        call.draft()
            .key(call.draft().account(), alias)
            .orElseThrow(
                () -> KmsException.notFound("Alias " + aliasArn(call, alias) + " is not found."));
    call.authorize(key, call.action(), NO_CONTEXT);
    return call.edit(key);
  }

  private static void updateAlias(KmsCall call) {
    var name = aliasName(call);
    var target = editTarget(call);
    var alias = editHolder(call, name).aliases.remove(name);
    addAlias(target, name, new Alias(alias.created(), call.now()));
  }

  private record NamedAlias(String name, Alias alias, KmsKey key) {}

  private static void listAliases(KmsCall call) {
    var only = call.optional(KEY_ID).map(call::find);
    if (only.isPresent()) {
      call.authorize(only.get(), "ListAliases", NO_CONTEXT);
    } else {
      call.authorize("ListAliases", "*");
    }
    // Terraform looks here for the default key of S3, which may not exist yet.
    var _ = call.find(ObjectKeys.S3_ALIAS);
    var all = new ArrayList<NamedAlias>();
    for (var key : call.draft().keys()) {
      if (only.isEmpty() || only.get().name.equals(key.name)) {
        key.aliases.forEach((name, alias) -> all.add(new NamedAlias(name, alias, key)));
      }
    }
    call.writePage(
        "Aliases",
        all,
        NamedAlias::name,
        (item, found) -> {
          item.put("AliasName", found.name())
              .put("AliasArn", aliasArn(call, found.name()))
              .put("TargetKeyId", found.key().name);
          KmsCall.writeTime(item, "CreationDate", found.alias().created());
          KmsCall.writeTime(item, "LastUpdatedDate", found.alias().updated());
        });
  }

  private static void requirePolicyName(KmsCall call) {
    var name = call.optional("PolicyName").orElse(POLICY_NAME);
    if (!name.equals(POLICY_NAME)) {
      throw KmsException.notFound("No such policy exists: " + name);
    }
  }

  private static void putPolicy(KmsCall call) {
    requirePolicyName(call);
    setPolicy(call, call.edit());
  }

  private static void setPolicy(KmsCall call, KmsKey key) {
    var text = call.required("Policy");
    try {
      Policy.parse(PolicyKind.KEY, text).validatePrincipals(call.keys().principals()::exists);
    } catch (S3Exception refused) {
      throw malformedPolicy(refused.messageWithDetail());
    }
    key.policy = PrincipalText.replace(text, call.keys().principals()::stored);
    if (!call.flag("BypassPolicyLockoutSafetyCheck") && !call.isAllowed(key, "PutKeyPolicy")) {
      throw malformedPolicy(
          "The new key policy will not allow you to update the key policy in the future.");
    }
  }

  private static KmsException malformedPolicy(String message) {
    return new KmsException("MalformedPolicyDocumentException", message);
  }

  private static void addTags(KmsCall call, KmsKey key) {
    key.tags.putAll(call.tags());
    if (key.tags.size() > IamResource.MAX_TAGS) {
      throw new KmsException(
          "LimitExceededException", "A key can have up to " + IamResource.MAX_TAGS + " tags.");
    }
    key.tags.forEach((name, value) -> {
      if (!IamResource.isTag(name, value) || name.startsWith("aws:")) {
        throw new KmsException("TagException", "The tag '" + name + "' is not valid.");
      }
    });
  }

  private static void enableRotation(KmsCall call) {
    var key = editEnabled(call);
    var days = call.number("RotationPeriodInDays", MIN_ROTATION_DAYS, MAX_ROTATION_DAYS);
    if (key.nextRotation.isEmpty() || days.isPresent()) {
      key.rotationDays = days.orElse(DEFAULT_ROTATION_DAYS);
      key.nextRotation = Optional.of(call.now().plus(Duration.ofDays(key.rotationDays)));
    }
  }

  private static void rotate(KmsCall call) {
    var key = editEnabled(call);
    long before = key.versions.values().stream().filter(version -> version.onDemand()).count();
    if (before >= MAX_ROTATIONS_ON_DEMAND) {
      throw new KmsException(
          "LimitExceededException",
          "A key can be rotated on demand up to " + MAX_ROTATIONS_ON_DEMAND + " times.");
    }
    call.keys().factory().rotate(key, call.now(), true);
    call.response().put(KEY_ID, key.arn);
  }

  private static void writeRotationStatus(KmsCall call) {
    var key = call.key();
    var response = call.response();
    boolean isEnabled = key.nextRotation.isPresent() && key.deletion.isEmpty();
    response.put(KEY_ID, key.arn).put("KeyRotationEnabled", isEnabled);
    if (isEnabled) {
      response.put("RotationPeriodInDays", key.rotationDays);
      KmsCall.writeTime(response, "NextRotationDate", key.nextRotation.get());
    }
  }

  private static void listRotations(KmsCall call) {
    var key = call.key();
    call.requireDefault("IncludeKeyMaterial", "ROTATIONS_ONLY");
    call.writePage(
        "Rotations",
        // The first version was made with the key.
        new ArrayList<>(key.versions.tailMap(1, false).entrySet()),
        entry -> String.format(Locale.ROOT, "%08d", entry.getKey()),
        (item, entry) -> {
          item.put(KEY_ID, key.arn)
              .put("RotationType", entry.getValue().onDemand() ? "ON_DEMAND" : "AUTOMATIC");
          KmsCall.writeTime(item, "RotationDate", entry.getValue().created());
        });
  }

  private static void scheduleDeletion(KmsCall call) {
    var key = notDeleted(call.edit());
    int days =
        call.number("PendingWindowInDays", KmsKey.MIN_WAITING_DAYS, KmsKey.MAX_WAITING_DAYS)
            .orElse(KmsKey.MAX_WAITING_DAYS);
    var deletion = key.scheduleDeletion(call.now(), days);
    call.response()
        .put(KEY_ID, key.arn)
        .put("KeyState", state(key))
        .put("PendingWindowInDays", days);
    KmsCall.writeTime(call.response(), "DeletionDate", deletion);
  }
}
