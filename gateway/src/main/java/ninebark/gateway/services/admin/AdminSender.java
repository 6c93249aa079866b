package ninebark.gateway.services.admin;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.protocol.request.RequestOrigin;

/**
 * The sender of an administrative command, who already has the right of its endpoint.
 *
 * <p>That right concerns the store. A command that changes or sends away what an account owns also
 * needs the matching right on that bucket or key, so the account's policies have their say. The
 * only exception is {@link AdminAction#IMPORT_IDENTITIES}, with which a user of the root account
 * may act for every account anyway.
 */
public record AdminSender(
    Principal.Authenticated principal,
    RequestOrigin origin,
    ConditionValues conditions,
    Identities identities,
    BucketRights buckets) {

  /**
   * Requires an action of S3 on a bucket.
   *
   * @param key {@code *} for an action on all its objects, and otherwise empty
   */
  public void require(String action, String bucket, String key) throws IOException {
    if (!actsForAllAccounts()
        && !buckets.isAllowed(principal, origin, action, Optional.of(bucket), key)) {
      throw denied(action, "bucket " + bucket);
    }
  }

  /** Requires an action of KMS on a key. */
  public void require(String action, KmsKey key) {
    var decision =
        Authorizer.decide(
            new Authorizer.AccessRequest(principal, action, key.arn, conditions),
            key.account(),
            identities.accounts().controls(key.account()),
            Policy.parse(PolicyKind.KEY, key.policy));
    if (!(decision instanceof Authorizer.Decision.Allow) && !actsForAllAccounts()) {
      throw denied(action, key.arn);
    }
  }

  private boolean actsForAllAccounts() {
    var request =
        new Authorizer.AccessRequest(
            principal, AdminAction.IMPORT_IDENTITIES.iamName(), "*", conditions);
    return identities.ownsStore(principal.account())
        && Authorizer.decide(request) instanceof Authorizer.Decision.Allow;
  }

  private S3Exception denied(String action, String resource) {
    return S3Error.ACCESS_DENIED.because(
        "User: %s is not authorized to perform: %s on %s, which this command needs too"
            .formatted(principal.caller().arn(), action, resource));
  }
}
