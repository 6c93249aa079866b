package ninebark.gateway.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.policy.AttachedPolicy;
import ninebark.gateway.access.policy.Caller;
import ninebark.gateway.access.policy.ConditionValues;
import ninebark.gateway.access.policy.Permissions;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.gateway.access.principal.KeyHolder;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.protocol.document.PublicAccessBlock;
import ninebark.metadata.AccountId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares the authorizer with the flow chart of the IAM User Guide, for every combination of
 * callers and policies.
 */
class AuthorizerTest {
  private static final AccountId HERE = new AccountId("a".repeat(64));
  private static final AccountId THERE = new AccountId("b".repeat(64));

  private enum Who {
    ROOT,
    USER,
    ROLE_SESSION
  }

  /** Effect of a policy on the action. */
  private enum Says {
    ABSENT,
    NOTHING,
    ALLOW,
    DENY
  }

  /** The principal of the statement in the bucket policy. */
  private enum Names {
    ACCOUNT,
    ROLE,
    CALLER
  }

  private record Question(
      Who who,
      boolean sameAccount,
      Says own,
      Says boundary,
      Says session,
      Says bucket,
      Names names,
      Says serviceControl,
      Says resourceControl) {

    /** The flow chart, step by step. */
    boolean isAllowedByTheGuide() {
      boolean root = who == Who.ROOT;
      // The policies of the organization limit all callers, and grant nothing.
      if (limits(serviceControl) || limits(resourceControl)) {
        return false;
      }
      if (bucket == Says.DENY
          || (!root && (own == Says.DENY || boundary == Says.DENY || session == Says.DENY))) {
        return false;
      }
      boolean limited = !root && (limits(boundary) || limits(session));
      boolean byIdentity = root || (own == Says.ALLOW && !limited);
      if (!sameAccount) {
        return bucket == Says.ALLOW && byIdentity;
      }
      boolean byBucket =
          bucket == Says.ALLOW
              && switch (names) {
                case ACCOUNT -> false;
                case ROLE -> !limited;
                case CALLER -> true;
              };
      return byIdentity || byBucket;
    }

    private static boolean limits(Says says) {
      return says != Says.ABSENT && says != Says.ALLOW;
    }

    private static List<Limit> limit(Limit.Kind kind, Says says) {
      return says == Says.ABSENT ? List.of() : List.of(new Limit(kind, "l", identityPolicy(says)));
    }

    boolean isAllowed() {
      var account = sameAccount ? HERE : THERE;
      var names = new EnumMap<Names, String>(Names.class);
      names.put(Names.ACCOUNT, account.number());
      names.put(Names.ROLE, "arn:aws:iam::%s:role/r".formatted(account.number()));
      names.put(
          Names.CALLER,
          switch (who) {
            case ROOT -> "arn:aws:iam::%s:root".formatted(account.number());
            case USER -> "arn:aws:iam::%s:user/u".formatted(account.number());
            case ROLE_SESSION -> "arn:aws:sts::%s:assumed-role/r/s".formatted(account.number());
          });
      var limits = new ArrayList<>(limit(Limit.Kind.BOUNDARY, boundary));
      limits.addAll(limit(Limit.Kind.SESSION, session));
      var holder =
          new KeyHolder(
              new Caller(
                  java.util.Set.of(account.value(), account.number()),
                  names.get(Names.CALLER),
                  names.get(Names.CALLER),
                  who == Who.ROLE_SESSION
                      ? Optional.of(new Caller.Role(names.get(Names.ROLE), names.get(Names.ROLE)))
                      : Optional.empty()),
              "id",
              Optional.empty(),
              Map.of(),
              Optional.empty(),
              who == Who.ROOT
                  ? Optional.empty()
                  : Optional.of(
                      new Permissions(
                          List.of(new AttachedPolicy("p", "user/u", identityPolicy(own))), limits)),
              new AccountControls(
                  "o", limit(Limit.Kind.SERVICE_CONTROL, serviceControl), List.of()));
      return Authorizer.decide(
              new Authorizer.AccessRequest(
                  new Principal.Authenticated(account, "name", "key", holder),
                  "s3:GetObject",
                  "arn:aws:s3:::bucket/a",
                  Optional.of(
                      new BucketAccess(
                          HERE,
                          bucketPolicy(names.get(this.names)),
                          Optional.empty(),
                          PublicAccessBlock.NONE,
                          new AccountControls(
                              "o",
                              List.of(),
                              limit(Limit.Kind.RESOURCE_CONTROL, resourceControl)))),
                  Optional.empty(),
                  ConditionValues.NONE))
          instanceof Authorizer.Decision.Allow;
    }

    private static Policy identityPolicy(Says says) {
      return Policy.parse(PolicyKind.IDENTITY, document(says, ""));
    }

    private Optional<Policy> bucketPolicy(String principal) {
      return bucket == Says.ABSENT
          ? Optional.empty()
          : Optional.of(
              Policy.parse(
                  PolicyKind.BUCKET,
                  document(bucket, "\"Principal\":{\"AWS\":\"" + principal + "\"},")));
    }

    private static String document(Says says, String principal) {
      return "{\"Statement\":{%s\"Effect\":\"%s\",\"Action\":\"%s\",\"Resource\":\"arn:aws:s3:::bucket/*\"}}"
          .formatted(
              principal,
              says == Says.DENY ? "Deny" : "Allow",
              says == Says.NOTHING || says == Says.ABSENT ? "s3:PutObject" : "s3:GetObject");
    }
  }

  @Test
  @Tag("gate")
  void every_combination_of_policies_is_decided_as_the_guide_says() {
    int allowed = 0;
    int all = 0;
    var wrong = new ArrayList<Question>();
    for (var who : Who.values()) {
      for (boolean same : new boolean[] {true, false}) {
        for (var own : Says.values()) {
          for (var boundary : Says.values()) {
            for (var session : Says.values()) {
              for (var bucket : Says.values()) {
                for (var names : Names.values()) {
                  // Only sessions have a role.
                  if (names == Names.ROLE && who != Who.ROLE_SESSION) {
                    continue;
                  }
                  for (var control : Says.values()) {
                    for (boolean ofUsers : new boolean[] {true, false}) {
                      var question =
                          new Question(
                              who,
                              same,
                              own,
                              boundary,
                              session,
                              bucket,
                              names,
                              ofUsers ? control : Says.ABSENT,
                              ofUsers ? Says.ABSENT : control);
                      boolean isAllowed = question.isAllowed();
                      if (isAllowed != question.isAllowedByTheGuide()) {
                        wrong.add(question);
                      }
                      allowed += isAllowed ? 1 : 0;
                      all++;
                    }
                  }
                }
              }
            }
          }
        }
      }
    }
    assertThat(wrong).isEmpty();
    assertThat(allowed).isBetween(all / 20, all / 2);
  }
}
