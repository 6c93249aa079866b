package ninebark.gateway.services.kms;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.PrincipalNames;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.IdentityDraft;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.EncryptionContext;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.gateway.s3.condition.ConditionSource;
import ninebark.gateway.s3.condition.RequestConditionValues;
import ninebark.metadata.AccountId;
import ninebark.metadata.StoreTime;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The keys of the key management service, as S3 uses them for objects. Threads: safe.
 *
 * <p>A key that was disabled, or whose policy changed, is refused in all requests that begin after
 * the change: the request pipeline brings the identities up to date, and the keys with them.
 */
public final class KmsKeys implements ObjectKeys {
  private static final Logger LOG = LoggerFactory.getLogger(KmsKeys.class);
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofHours(1);
  private static final Duration RETRY_DELAY = Duration.ofMinutes(1);

  /** Memory for parsed policies, by the characters of their texts. */
  private static final int POLICY_CACHE_CHARACTERS = 1 << 20;

  private final Identities identities;
  private final KeyFactory factory;
  private final Cache<String, Policy> policies =
      Caffeine.newBuilder()
          .maximumWeight(POLICY_CACHE_CHARACTERS)
          .<String, Policy>weigher((text, policy) -> text.length())
          .executor(Runnable::run)
          .build();

  /**
   * @param region the region in the ARNs of new keys
   */
  public KmsKeys(Identities identities, SecretBox secrets, String region) {
    this.identities = identities;
    this.factory = new KeyFactory(secrets, region);
  }

  @Override
  public EncryptionKey forWriting(S3Request request, String requested, EncryptionContext context)
      throws IOException {
    return authorized(request, requested, context, "kms:GenerateDataKey");
  }

  @Override
  public EncryptionKey forReading(S3Request request, String arn, EncryptionContext context)
      throws IOException {
    return authorized(request, arn, context, "kms:Decrypt");
  }

  @Override
  public EncryptionKey forReading(AccountId reader, String arn, EncryptionContext context)
      throws IOException {
    var _ = identities.refresh();
    var account =
        identities.accounts().named(reader.value()).orElseThrow(S3Error.ACCESS_DENIED::exception);
    var root = new Principal.Authenticated(reader, account.displayName(), "", account.rootUser());
    return authorized(
        ConditionSource.withoutBucket(root, Headers.EMPTY, RequestOrigin.NOT_SENT, Instant.now()),
        arn,
        context,
        "kms:Decrypt");
  }

  /** Returns the name of a key in other stores, each of which creates its default key itself. */
  public String nameElsewhere(String arn) {
    boolean isDefault =
        KeyName.parse(arn, "")
            .flatMap(name -> identities.key(name.account(), name.idOrAlias()))
            .filter(key -> key.managed)
            .isPresent();
    return isDefault ? S3_ALIAS : arn;
  }

  private EncryptionKey authorized(
      S3Request request, String requested, EncryptionContext context, String action)
      throws IOException {
    return authorized(
        ConditionSource.withoutBucket(
            request.principal(), request.headers(), request.origin(), request.now()),
        requested,
        context,
        action);
  }

  private EncryptionKey authorized(
      ConditionSource request, String requested, EncryptionContext context, String action)
      throws IOException {
    if (request.principal() instanceof Principal.Anonymous) {
      throw S3Error.ACCESS_DENIED.because("Requests for objects with a KMS key must be signed.");
    }
    var key = find(request.principal().account(), requested, request.now());
    authorize(request, key, context, action);
    return usable(key);
  }

  private KmsKey find(AccountId account, String requested, Instant now) throws IOException {
    var name =
        KeyName.parse(requested, account.number()).orElseThrow(S3Error.KMS_NOT_FOUND::exception);
    var found = identities.key(name.account(), name.idOrAlias());
    if (found.isEmpty() && name.equals(new KeyName(account.number(), S3_ALIAS))) {
      found = identities.change(account, draft -> find(draft, name, now));
    }
    return found.orElseThrow(S3Error.KMS_NOT_FOUND::exception);
  }

  /** Returns a key, and creates the default key of the draft's account if it is missing. */
  Optional<KmsKey> find(IdentityDraft draft, KeyName name, Instant now) {
    var found = draft.key(name.account(), name.idOrAlias());
    if (found.isEmpty() && name.equals(new KeyName(draft.account(), S3_ALIAS))) {
      var created = factory.createForS3(draft.account(), now);
      draft.add(created);
      return Optional.of(created);
    }
    return found;
  }

  /**
   * Destroys the keys of an account whose waiting period has ended, and rotates those whose time
   * has come.
   */
  void maintain(AccountId account, StoreTime time) throws IOException {
    var now = time.earliest();
    var destroyed =
        identities.change(
            account,
            draft -> {
              var due = draft.keys().stream().filter(key -> hasWaited(key, time)).toList();
              due.forEach(key -> draft.deleteKey(key.name));
              for (var key : draft.keys()) {
                if (isDue(key.nextRotation, now) && key.enabled && key.deletion.isEmpty()) {
                  var rotated = draft.editKey(key.name);
                  factory.rotate(rotated, now, false);
                  rotated.nextRotation = Optional.of(now.plus(Duration.ofDays(key.rotationDays)));
                }
              }
              return due;
            });
    destroyed.forEach(key -> LOG.info("{}: destroyed as scheduled", key.arn));
  }

  /** Returns true if the waiting period of a key's deletion has certainly ended. */
  private static boolean hasWaited(KmsKey key, StoreTime time) {
    var longest = Duration.ofDays(KmsKey.MAX_WAITING_DAYS);
    return key.deletion
        .filter(end -> !time.earliestFor(end.minus(longest), end).isBefore(end))
        .isPresent();
  }

  private static boolean isDue(Optional<Instant> time, Instant now) {
    return time.isPresent() && !now.isBefore(time.get());
  }

  /**
   * Returns a loop that destroys and rotates keys when their time has come, and completes
   * interrupted rotations of the root key.
   */
  public BackgroundLoop maintenance() {
    return new BackgroundLoop(
        "KMS key maintenance",
        Cost.CONSTANT,
        RETRY_DELAY,
        () -> {
          for (var account : identities.accounts().all()) {
            maintain(account.id(), identities.clock().time());
          }
          int _ = identities.rootKeyRotation().finish();
          return MAINTENANCE_INTERVAL;
        });
  }

  KeyFactory factory() {
    return factory;
  }

  /** Returns the names of users and roles in policies. */
  PrincipalNames principals() {
    return identities;
  }

  private EncryptionKey usable(KmsKey key) {
    if (key.deletion.isPresent()) {
      throw S3Error.KMS_INVALID_STATE.because(key.arn + " is pending deletion.");
    }
    if (!key.enabled) {
      throw S3Error.KMS_DISABLED.because(key.arn + " is disabled.");
    }
    return new EncryptionKey(key.arn, factory.open(key.sealedObjectSecret));
  }

  private void authorize(
      ConditionSource request, KmsKey key, EncryptionContext context, String action) {
    var global = KmsCall.withContext(context.pairs(), new RequestConditionValues(request));
    var own =
        Map.of(
            "kms:viaservice", factory.s3Service(),
            "kms:calleraccount", request.principal().account().number());
    var decision =
        decide(
            request.principal(),
            action,
            key,
            name -> own.containsKey(name) ? List.of(own.get(name)) : global.of(name));
    if (decision instanceof Authorizer.Decision.Deny(_, var reason)) {
      throw S3Error.ACCESS_DENIED.because(denial(request.principal(), action, key.arn, reason));
    }
  }

  /** Decides whether a principal may perform an action on a key. */
  Authorizer.Decision decide(
      Principal principal, String action, KmsKey key, ConditionValues conditions) {
    return Authorizer.decide(
        new Authorizer.AccessRequest(principal, action, key.arn, conditions),
        key.account(),
        identities.accounts().controls(key.account()),
        policies.get(key.policy, text -> Policy.parse(PolicyKind.KEY, text)));
  }

  static String denial(Principal principal, String action, String resource, String reason) {
    return "User: %s is not authorized to perform: %s on resource: %s %s"
        .formatted(principal.caller().arn(), action, resource, reason);
  }
}
