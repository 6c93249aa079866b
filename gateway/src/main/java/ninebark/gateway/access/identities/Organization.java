package ninebark.gateway.access.identities;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.identities.IamResource.Control;
import ninebark.gateway.access.identities.IamResource.KeyLimits;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.Member;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.policy.Permissions.Limit;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.access.policy.PolicyKind;
import ninebark.gateway.access.principal.AccountControls;
import ninebark.metadata.AccountId;

/** The accounts of the store with the policies that limit them. Pure. */
public final class Organization {
  /** Id of the policy that allows everything. New accounts have it. */
  public static final String FULL_ACCESS = "p-FullAWSAccess";

  static final String FULL_ACCESS_DOCUMENT = everything("Allow");

  private static final Policy ALLOW_ALL = parse(FULL_ACCESS_DOCUMENT);
  static final Policy DENY_ALL = parse(everything("Deny"));

  private Organization() {}

  private static String everything(String effect) {
    return "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Sid\":\"%sAll\",\"Effect\":\"%s\",\"Action\":\"*\",\"Resource\":\"*\"}]}"
        .formatted(effect, effect);
  }

  private static Policy parse(String document) {
    return Policy.parse(PolicyKind.IDENTITY, document);
  }

  /**
   * Returns the id of the organization, which consists of all accounts.
   *
   * @param owner number of the account that owns the store
   */
  public static String id(String owner) {
    return "o-" + owner;
  }

  /** Returns the id of the root, to which policies for all accounts are attached. */
  public static String root(String owner) {
    return "r-" + owner;
  }

  /** Returns all accounts with their limits. The account that owns the store has none. */
  static Accounts accounts(Account owner, List<Member> members, List<Control> controls) {
    var number = owner.id().number();
    var all = new ArrayList<Account>();
    all.add(
        new Account(
            owner.id(),
            owner.displayName(),
            owner.keys(),
            new AccountControls(id(number), List.of(), List.of())));
    for (var member : members) {
      all.add(
          new Account(
              new AccountId(member.canonicalId),
              member.displayName,
              Map.of(),
              controls(number, member, controls)));
    }
    return new Accounts(all);
  }

  private static AccountControls controls(String owner, Member member, List<Control> controls) {
    if (member.closed) {
      return new AccountControls(
          id(owner),
          List.of(new Limit(Limit.Kind.SERVICE_CONTROL, "of closed accounts", DENY_ALL)),
          List.of(new Limit(Limit.Kind.RESOURCE_CONTROL, "of closed accounts", DENY_ALL)));
    }
    // Each level must allow an action.
    return new AccountControls(
        id(owner),
        List.of(
            new Limit(
                Limit.Kind.SERVICE_CONTROL,
                "of all accounts",
                attached(Control.Type.SERVICE_CONTROL_POLICY, controls, List.of(root(owner)))),
            new Limit(
                Limit.Kind.SERVICE_CONTROL,
                "of account " + member.name,
                attached(Control.Type.SERVICE_CONTROL_POLICY, controls, List.of(member.name)))),
        // Resource control policies only deny.
        List.of(
            new Limit(
                Limit.Kind.RESOURCE_CONTROL,
                "of account " + member.name,
                attached(
                        Control.Type.RESOURCE_CONTROL_POLICY,
                        controls,
                        List.of(root(owner), member.name))
                    .and(ALLOW_ALL))));
  }

  /** Returns the policies of a type at any of these targets, as one policy. */
  private static Policy attached(Control.Type type, List<Control> controls, List<String> targets) {
    var all = new Policy(List.of());
    for (var control : controls) {
      if (control.type == type && targets.stream().anyMatch(control.targets::contains)) {
        all = all.and(control.policy().withLabel(control.title));
      }
    }
    return all;
  }

  /** Adds an account of the configuration, with the keys of its root user. */
  static void add(IdentityDraft owner, Account configured, SecretBox secrets, Instant now) {
    var member = new Member();
    member.canonicalId = configured.id().value();
    member.displayName = configured.displayName();
    member.created = now;
    configured
        .keys()
        .forEach((id, secret) ->
            member.keys.add(
                new UserKey(
                    id,
                    secrets.seal(SecretBox.Purpose.ACCESS_KEY, secret),
                    true,
                    now,
                    KeyLimits.NONE,
                    Optional.empty())));
    add(owner, member);
  }

  /** Adds an account that may do everything. */
  public static void add(IdentityDraft owner, Member member) {
    member.name = new AccountId(member.canonicalId).number();
    member.id = member.name;
    owner.of(member.name).add(member);
    allowEverything(owner, member);
  }

  /** Attaches the policy that allows everything to a new account, and to the root if it is new. */
  private static void allowEverything(IdentityDraft owner, Member member) {
    if (!owner.has(Kind.CONTROL, Organization.FULL_ACCESS)) {
      var created = new Control();
      created.name = Organization.FULL_ACCESS;
      created.id = created.name;
      created.title = "FullAWSAccess";
      created.description = "Allows access to every operation";
      created.document = Organization.FULL_ACCESS_DOCUMENT;
      created.targets.add(Organization.root(owner.account()));
      owner.add(created);
    }
    ((Control) owner.edit(Kind.CONTROL, Organization.FULL_ACCESS)).targets.add(member.name);
  }
}
