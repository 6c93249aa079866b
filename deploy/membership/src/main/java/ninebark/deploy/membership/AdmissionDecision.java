package ninebark.deploy.membership;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.ProcessRole;

/**
 * Decides whether a machine is admitted to a cluster, and with which roles. Pure.
 *
 * <p>The caller has proved a credential, but that was before it waited for its turn, and the
 * invitations may have changed meanwhile. So the decision looks the credential up itself, in the
 * state that {@link Admission} has read under its lock. A credential that is not found there is
 * refused. In particular, a token without an invitation never counts as the cluster's secret.
 *
 * <p>A token is valid until it expires or the root key is replaced, and only for the first key that
 * uses it. Its invitation sets the roles, the machine to replace and the accepted losses. A machine
 * with the cluster's secret starts unattended, so it chooses its own roles, replaces the member
 * whose address it has, and needs no consent to a loss.
 *
 * @param own the membership of the machine that decides, with its invitations
 * @param machines the newest list of members
 * @param isIndexRead true if that list has just been read from the index, which takes a running
 *     gateway
 * @param secret the cluster's secret, if this machine was started with it
 * @param rootKeyCount the number of versions that the root key has now
 * @param isRootKeyProtected true if no file of the cluster has the root key as plain text
 */
record AdmissionDecision(
    UUID cluster,
    Membership own,
    Machines machines,
    boolean isIndexRead,
    Optional<String> secret,
    int rootKeyCount,
    boolean isRootKeyProtected,
    Instant now) {
  private static final String NEW_TOKEN = "; make a new token with 'ninebark node invite'";

  sealed interface Outcome {}

  /** The request will never be granted. */
  record Refused(String reason) implements Outcome {}

  /** The request may be granted soon, or by another member. */
  record NotYet(String reason) implements Outcome {}

  /** The machine is a member already, and gets the reply again that it may have missed. */
  record Known(Machine machine, Optional<Membership.Invitation> invitation) implements Outcome {}

  /** A process that belongs to this cluster already is admitted without the index. */
  record Converted(Machine machine) implements Outcome {}

  /**
   * A new machine may join, if the store can take its drives.
   *
   * @param replaced the present or former members whose place it takes
   */
  record Granted(
      Machine machine,
      List<Machine> replaced,
      Set<JoinReview.Loss> acceptedLosses,
      Optional<Membership.Invitation> invitation)
      implements Outcome {}

  /**
   * @param key the fingerprint of the key that the caller has proved
   */
  Outcome decide(Credential credential, String key, Applicant applicant) {
    try {
      return switch (credential) {
        case Credential.Token(var proved) ->
            own.invitations().stream()
                .filter(invitation -> invitation.secret().equals(proved))
                .findFirst()
                .map(invitation -> withToken(invitation, key, applicant))
                .orElse(new Refused("it does not know this token" + NEW_TOKEN));
        case Credential.ClusterSecret(var proved) ->
            secret.equals(Optional.of(proved))
                ? withSecret(key, applicant)
                : new Refused("it has another secret");
      };
    } catch (IllegalArgumentException invalid) {
      return new Refused(Failures.describe(invalid));
    }
  }

  private Outcome withToken(Membership.Invitation invitation, String key, Applicant applicant) {
    if (invitation.usedBy().filter(user -> !user.equals(key)).isPresent()) {
      return new Refused("another machine has used the token" + NEW_TOKEN);
    }
    if (now.isAfter(invitation.expiry())) {
      return new Refused("the token has expired" + NEW_TOKEN);
    }
    // The holder of a stolen root key could have made the token, and would receive the new key.
    if (invitation.rootKeyCount() < rootKeyCount) {
      return new Refused("the token was made before the root key was replaced" + NEW_TOKEN);
    }
    if (applicant.converted().isPresent()) {
      return new Refused(
          "a machine that has a store needs the cluster's secret instead of a token");
    }
    return obstacle(key, applicant, invitation.roles())
        .or(() -> machines.withKey(key).map(known -> repeated(known, invitation)))
        .orElseGet(() -> invited(invitation, key, applicant));
  }

  /** This machine's own copy of the list may lack the removal of the caller. */
  private Outcome repeated(Machine known, Membership.Invitation invitation) {
    return isIndexRead ? new Known(known, Optional.of(invitation)) : new NotYet("it is starting");
  }

  private Outcome invited(Membership.Invitation invitation, String key, Applicant applicant) {
    if (!applicant.roles().isEmpty() && !applicant.roles().equals(invitation.roles())) {
      return new Refused(
          "the token is for the roles %s, but this machine was started with %s; leave out --roles"
              .formatted(
                  ProcessRole.describe(invitation.roles()),
                  ProcessRole.describe(applicant.roles())));
    }
    var replaced =
        machines.all().stream()
            .filter(one -> invitation.replaces().equals(Optional.of(one.name())))
            .toList();
    // Another member may just be switched off, while DHCP has given its address to this machine.
    for (var member : machines.members()) {
      if (member.address().equals(applicant.address()) && !replaced.contains(member)) {
        return new Refused(
            ("%1$s is the address of the member %2$s. Use another address, or if %2$s is lost for"
                    + " good, a token of 'ninebark node invite --replace %2$s'")
                .formatted(HostPort.format(member.address()), member.name()));
      }
    }
    var forgottenAz = applicant.withRoles(invitation.roles()).forgottenAz(machines);
    if (replaced.isEmpty() && forgottenAz.isPresent()) {
      return new Refused(
          forgottenAz.get() + ". Start it again with --az and one of these names, or a new name");
    }
    return new Granted(
        applicant
            .withRoles(invitation.roles())
            .admitted(machines, key, replaced.stream().findFirst()),
        replaced,
        invitation.acceptedLosses(),
        Optional.of(invitation));
  }

  private Outcome withSecret(String key, Applicant applicant) {
    var roles = applicant.roles().isEmpty() ? ProcessRole.ALL : applicant.roles();
    return obstacle(key, applicant, roles)
        .or(() -> machines.withKey(key).map(known -> new Known(known, Optional.empty())))
        .orElseGet(() -> unattended(key, applicant.withRoles(roles)));
  }

  private Outcome unattended(String key, Applicant applicant) {
    if (applicant.converted().isPresent()) {
      return applicant.converted().get().cluster().equals(cluster)
          ? new Converted(applicant.admitted(machines, key, Optional.empty()))
          : new Refused(
              "the data folder of this process belongs to another cluster. If it is new, remove the section 'cluster' from its configuration");
    }
    if (!own.self().has(ProcessRole.GATEWAY)) {
      return new NotYet("it has no gateway, and so admits no new machines");
    }
    // Former members count, so that the machine gets the AZ even after an interrupted attempt.
    var replaced =
        machines.all().stream()
            .filter(one -> one.address().equals(applicant.address()))
            .sorted(Comparator.comparing(Machine::isRemoved))
            .toList();
    return new Granted(
        applicant.admitted(machines, key, replaced.stream().findFirst()),
        replaced,
        Set.of(JoinReview.Loss.values()),
        Optional.empty());
  }

  /**
   * Returns the reason to refuse this caller, regardless of its credential.
   *
   * @param roles those that it gets unless it is a member already
   */
  private Optional<Outcome> obstacle(String key, Applicant applicant, Set<ProcessRole> roles) {
    if (!MemberKeys.fingerprint(applicant.publicKey()).equals(key)) {
      return Optional.of(
          new Refused(
              "the request does not name the key of this machine; it needs release 0.3.0 or later"));
    }
    var known = machines.withKey(key);
    if (known.filter(Machine::isRemoved).isPresent()) {
      return Optional.of(
          new Refused("this machine was removed; it can join only with empty folders"));
    }
    if (own.stage() == Membership.Stage.LEAVING) {
      return Optional.of(new NotYet("it is starting"));
    }
    boolean getsRootKey =
        !known.map(Machine::roles).orElse(roles).equals(Set.of(ProcessRole.STORAGE));
    if (getsRootKey && isRootKeyProtected && !applicant.protectsRootKey()) {
      return Optional.of(
          new Refused(
              "no file of this cluster has the root key as plain text, so this machine needs the"
                  + " same 'key-service', or the same "
                  + RootKey.VARIABLE));
    }
    return Optional.empty();
  }
}
