package ninebark.gateway.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.gateway.access.policy.AttachedPolicy;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.metadata.AccountId;
import ninebark.metadata.Grant;
import ninebark.metadata.Grant.Permission;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares decisions about buckets and objects with ACLs with the three contexts of the S3 User
 * Guide, for every combination of callers, owners, grants and policies.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-auth-workflow-object-operation.html">
 *     How Amazon S3 authorizes a request for an object operation</a>
 */
class AclDecisionTest {
  private static final AccountId BUCKET_OWNER = new AccountId("a".repeat(64));
  private static final AccountId WRITER = new AccountId("b".repeat(64));
  private static final AccountId THIRD = new AccountId("c".repeat(64));

  private enum Who {
    ANONYMOUS,
    ROOT,
    USER_WITHOUT_POLICY,
    USER_WITH_ALLOW,
    USER_WITH_DENY
  }

  private enum Operation {
    GET_OBJECT("s3:GetObject", Permission.READ),
    LIST_BUCKET("s3:ListBucket", Permission.READ),
    PUT_OBJECT("s3:PutObject", Permission.WRITE),
    PUT_BUCKET_ACL("s3:PutBucketAcl", Permission.WRITE_ACP);

    private final String action;
    private final Permission needed;

    Operation(String action, Permission needed) {
      this.action = action;
      this.needed = needed;
    }
  }

  private enum Grantee {
    NOBODY,
    THE_ACCOUNT,
    AUTHENTICATED,
    EVERYBODY
  }

  private enum Says {
    NOTHING,
    ALLOW,
    DENY
  }

  /**
   * @param objectOwner the owner of the object that is read; other operations concern the bucket
   * @param bucketSays the effect of the bucket policy, for everyone
   */
  private record Access(
      Operation operation,
      Who who,
      AccountId account,
      AccountId objectOwner,
      Says bucketSays,
      Grantee grantee,
      Permission permission,
      boolean ignoresPublicAcls) {

    /** The guide's user context, bucket context and object context. */
    boolean isAllowedByTheGuide() {
      boolean signed = who != Who.ANONYMOUS;
      boolean granted =
          (permission == operation.needed || permission == Permission.FULL_CONTROL)
              && switch (grantee) {
                case NOBODY -> false;
                case THE_ACCOUNT -> signed;
                case AUTHENTICATED -> signed && !ignoresPublicAcls;
                case EVERYBODY -> !ignoresPublicAcls;
              };
      var owner = operation == Operation.GET_OBJECT ? objectOwner : BUCKET_OWNER;
      boolean bucketOwnerDecides = owner.equals(BUCKET_OWNER);
      boolean bucketPolicyAllows = bucketOwnerDecides && bucketSays == Says.ALLOW;
      boolean owned = signed && account.equals(owner);

      boolean userContext =
          switch (who) {
            case ANONYMOUS, ROOT, USER_WITH_ALLOW -> true;
            case USER_WITHOUT_POLICY ->
                owned && (bucketPolicyAllows || (granted && grantee != Grantee.THE_ACCOUNT));
            case USER_WITH_DENY -> false;
          };
      boolean bucketContext = bucketSays != Says.DENY;
      boolean objectContext = owned || granted || bucketPolicyAllows;
      return userContext && bucketContext && objectContext;
    }

    boolean isAllowed() {
      var grants =
          grantee == Grantee.NOBODY
              ? List.<Grant>of()
              : List.of(
                  new Grant(
                      switch (grantee) {
                        case NOBODY, THE_ACCOUNT -> account.value();
                        case AUTHENTICATED -> AccessControlList.AUTHENTICATED_USERS;
                        case EVERYBODY -> AccessControlList.ALL_USERS;
                      },
                      permission));
      boolean concernsObject = operation == Operation.GET_OBJECT;
      return Authorizer.decide(
              new Authorizer.AccessRequest(
                  principal(),
                  operation.action,
                  "arn:aws:s3:::bucket/a",
                  Optional.of(
                      new BucketAccess(
                          BUCKET_OWNER,
                          policy(PolicyKind.BUCKET, bucketSays),
                          Optional.of(
                              new AccessControlList(
                                  BUCKET_OWNER, concernsObject ? List.of() : grants)),
                          new PublicAccessBlock(false, ignoresPublicAcls, false, false),
                          AccountControls.NONE)),
                  concernsObject
                      ? Optional.of(new AccessControlList(objectOwner, grants))
                      : Optional.empty(),
                  ConditionValues.NONE))
          instanceof Authorizer.Decision.Allow;
    }

    private Principal principal() {
      if (who == Who.ANONYMOUS) {
        return new Principal.Anonymous();
      }
      var own =
          switch (who) {
            case USER_WITH_ALLOW -> Says.ALLOW;
            case USER_WITH_DENY -> Says.DENY;
            case ANONYMOUS, ROOT, USER_WITHOUT_POLICY -> Says.NOTHING;
          };
      return new Principal.Authenticated(
          account,
          "name",
          "key",
          new KeyHolder(
              new Caller(
                  Set.of(account.value(), account.number()),
                  "arn:aws:iam::" + account.number() + ":user/u",
                  "AIDAU",
                  Optional.empty()),
              "id",
              Optional.empty(),
              Map.of(),
              Optional.empty(),
              who == Who.ROOT
                  ? Optional.empty()
                  : Optional.of(
                      new Permissions(
                          policy(PolicyKind.IDENTITY, own).stream()
                              .map(policy -> new AttachedPolicy("p", "user/u", policy))
                              .toList(),
                          List.of())),
              AccountControls.NONE));
    }

    private static Optional<Policy> policy(PolicyKind kind, Says says) {
      return says == Says.NOTHING
          ? Optional.empty()
          : Optional.of(
              Policy.parse(
                  kind,
                  "{\"Statement\":{%s\"Effect\":\"%s\",\"Action\":\"s3:*\",\"Resource\":\"arn:aws:s3:::bucket/*\"}}"
                      .formatted(
                          kind == PolicyKind.BUCKET ? "\"Principal\":\"*\"," : "",
                          says == Says.DENY ? "Deny" : "Allow")));
    }
  }

  @Test
  @Tag("gate")
  void every_combination_of_grants_and_policies_is_decided_as_the_guide_says() {
    int allowed = 0;
    int all = 0;
    for (var operation : Operation.values()) {
      for (var access : combinations(operation)) {
        assertThat(access.isAllowed())
            .as(access.toString())
            .isEqualTo(access.isAllowedByTheGuide());
        allowed += access.isAllowed() ? 1 : 0;
        all++;
      }
    }
    assertThat(allowed).isBetween(all / 10, all / 2);
  }

  private static List<Access> combinations(Operation operation) {
    var combinations = new ArrayList<Access>();
    for (var who : Who.values()) {
      for (var account : List.of(BUCKET_OWNER, WRITER, THIRD)) {
        for (var objectOwner : List.of(BUCKET_OWNER, WRITER)) {
          for (var bucketSays : Says.values()) {
            for (var grantee : Grantee.values()) {
              for (var permission : Permission.values()) {
                for (boolean ignores : new boolean[] {true, false}) {
                  combinations.add(
                      new Access(
                          operation,
                          who,
                          account,
                          objectOwner,
                          bucketSays,
                          grantee,
                          permission,
                          ignores));
                }
              }
            }
          }
        }
      }
    }
    return combinations;
  }
}
