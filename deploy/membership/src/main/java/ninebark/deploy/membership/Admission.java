package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.PeerLimits;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits machines to a cluster: it gathers the facts for the {@link AdmissionDecision}, carries the
 * decision out, and hands over the keys. A single server stays as it is until a machine really asks
 * to join, and then restarts as the first member.
 *
 * <p>Threads: one at a time, which the lock of the {@link MemberServer} ensures.
 *
 * @param gateway empty until the gateway of this process runs. Until then, only the founders of a
 *     cluster and machines that rejoin are served, without which the index cannot begin
 */
public record Admission(StoreKeys keys, Optional<Gateway> gateway) {
  private static final Logger LOG = LoggerFactory.getLogger(Admission.class);

  /** The keys of the store, which a new machine receives unless it only stores. */
  public record StoreKeys(
      RootKey place, RootKeys versions, Optional<RootCredentials> credentials) {}

  /**
   * The parts of a running store that a new machine concerns.
   *
   * @param cluster empty in a single server
   */
  public record Gateway(Conditions conditions, Review review, Optional<Cluster> cluster) {}

  /** The changes of the list and of the cluster map, which only a running gateway makes. */
  public interface Cluster {
    /** Reads the list from the index. */
    Machines machines() throws IOException;

    /**
     * Adds a member for all machines, or throws if another machine has just taken its name.
     *
     * @param accepted the losses that its first disks may cause
     */
    void add(Machine machine, Set<JoinReview.Loss> accepted) throws IOException;

    /**
     * Removes a member in whose place another machine joins.
     *
     * @return the reason if it is refused
     */
    Optional<String> removeReplaced(Machine machine) throws IOException;

    /**
     * Asks for new disks of a member to be added to the cluster map. The request is idempotent.
     *
     * @return all its disks in that map; empty while some wait for their turn
     * @throws IOException with the reason if they will not be added
     */
    Optional<Set<DiskId>> addDisks(Machine machine, List<DiskLocation> disks) throws IOException;

    /** Returns true if the disks of an admitted machine are not in the cluster map yet. */
    boolean isGrowing();
  }

  /** The conditions of a store for becoming a cluster, and for members with only some roles. */
  public interface Conditions {
    /** Returns the reason why they are not met now. */
    Optional<String> obstacle() throws IOException;
  }

  /** Plans a join before anything is changed. */
  public interface Review {
    /**
     * Returns lines on the store before and after the join; none if it adds no known drives.
     *
     * @param next the list with the new machine, in which a machine that it replaces is removed
     * @throws IllegalArgumentException with the reason if the join is refused
     */
    String check(
        Machine inviter,
        Machines next,
        Machine joining,
        List<Drive> drives,
        Set<JoinReview.Loss> accepted)
        throws IOException;
  }

  /**
   * The machine that admits.
   *
   * @param secret the cluster's secret, if the machine was started with it
   * @param restart makes the server stop and start again, after which it is a member
   */
  record Inviter(
      MembershipFile file,
      MemberClient client,
      Optional<String> secret,
      InstantSource clock,
      Runnable restart) {}

  int rootKeyCount() {
    return keys.versions().versions().size();
  }

  Optional<Cluster> cluster() {
    return gateway.flatMap(Gateway::cluster);
  }

  /**
   * @param key the fingerprint of the key that the caller has proved
   */
  MemberReply admit(Inviter inviter, Credential credential, String key, Applicant applicant)
      throws IOException {
    var file = inviter.file;
    var machines =
        cluster().isPresent() ? cluster().get().machines() : file.get().authoritativeList();
    var decision =
        new AdmissionDecision(
            file.get().keys().cluster(),
            file.get(),
            machines,
            cluster().isPresent(),
            inviter.secret,
            rootKeyCount(),
            keys.place().isProtected(),
            inviter.clock.instant());
    return switch (decision.decide(credential, key, applicant)) {
      case AdmissionDecision.Refused(var reason) -> MemberReply.refused(reason);
      case AdmissionDecision.NotYet(var reason) -> MemberReply.notYet(reason);
      case AdmissionDecision.Known(var machine, var invitation) -> {
        markUsed(file, invitation, machine);
        yield welcome(file.get(), machine, applicant);
      }
      case AdmissionDecision.Converted(var machine) -> {
        requireReachable(inviter, machine);
        file.learn(new Machines(List.of(machine)));
        LOG.info("machine {} has rejoined", machine.name());
        yield welcome(file.get(), machine, applicant);
      }
      case AdmissionDecision.Granted granted ->
          gateway.isEmpty()
              ? MemberReply.notYet("it is starting as a member of the cluster")
              : join(inviter, gateway.get(), machines, granted, applicant);
    };
  }

  /** All checks come before any change, so that a wrong option costs no token and no restart. */
  private MemberReply join(
      Inviter inviter,
      Gateway running,
      Machines machines,
      AdmissionDecision.Granted granted,
      Applicant applicant)
      throws IOException {
    var file = inviter.file;
    var added = granted.machine();
    boolean isSingleServer = file.get().stage() == Membership.Stage.INVITING;
    if (isSingleServer) {
      var obstacle = running.conditions.obstacle();
      if (obstacle.isPresent()) {
        return MemberReply.notYet(obstacle.get());
      }
    }
    requireReachable(inviter, added);
    var removed = new Machines(granted.replaced().stream().map(Machine::removed).toList());
    // The preview of one machine in a crowd would be wrong, and would keep the next ones waiting.
    // The background leader reviews the disks of machines that only store again anyway.
    boolean needsNoReview =
        granted.invitation().isEmpty()
            && !added.holdsKeys()
            && granted.replaced().isEmpty()
            && running.cluster.filter(Cluster::isGrowing).isPresent();
    var result =
        needsNoReview
            ? "Its drives are added together with those of other new machines."
            : running.review.check(
                file.get().self(),
                machines.merge(removed).with(added),
                added,
                PeerLimits.limitDisks(applicant.drives(), PeerLimits::limit),
                granted.acceptedLosses());
    markUsed(file, granted.invitation(), added);
    if (isSingleServer) {
      file.update(now -> now.with(Membership.Stage.CONVERTING));
      inviter.restart.run();
    }
    if (running.cluster.isEmpty()) {
      return MemberReply.notYet("it is starting as a member of the cluster");
    }
    for (var old : granted.replaced()) {
      var refusal = removeReplaced(inviter, running.cluster.get(), old);
      if (refusal.isPresent()) {
        return MemberReply.notYet(refusal.get());
      }
    }
    running.cluster.get().add(added, granted.acceptedLosses());
    LOG.info(
        "machine {} at {} in {} joins the cluster",
        added.name(),
        HostPort.format(added.address()),
        added.az());
    // Nobody watches a machine that joins with the secret, so it is only warned.
    var warning =
        applicant
            .withRoles(added.roles())
            .forgottenAz(machines)
            .filter(_ -> granted.replaced().isEmpty())
            .map("WARNING: %s.%n"::formatted);
    return welcome(file.get(), added, applicant).withReason(warning.orElse("") + result);
  }

  /**
   * Silence does not show that the old machine has stopped, so it is never the reason for its
   * removal. Either the owner has named it in the token, or the new machine has just proved its own
   * key at the old machine's address.
   */
  private static Optional<String> removeReplaced(Inviter inviter, Cluster cluster, Machine old)
      throws IOException {
    if (old.isRemoved()) {
      return Optional.empty();
    }
    return inviter.client.probe(old, inviter.file.get().keys()) == MemberClient.Presence.RUNNING
        ? Optional.of(ListChanges.stillRuns(old))
        : cluster.removeReplaced(old);
  }

  private static void markUsed(
      MembershipFile file, Optional<Membership.Invitation> invitation, Machine user)
      throws IOException {
    if (invitation.isPresent()) {
      file.update(now -> now.withUsed(invitation.get(), user.key()));
    }
  }

  /** A member that others cannot reach would take its share of the data out of their reach. */
  private static void requireReachable(Inviter inviter, Machine joining) throws IOException {
    try {
      var _ = inviter.client.ask(joining, inviter.file.get().keys(), "");
    } catch (IOException unreachable) {
      throw new IOException(
          "it cannot reach this machine at %s; check --cluster-address and the firewall: %s"
              .formatted(HostPort.format(joining.joinAddress()), Failures.describe(unreachable)),
          unreachable);
    }
  }

  private MemberReply welcome(Membership own, Machine admitted, Applicant applicant)
      throws IOException {
    return MemberReply.admitted(
        own.authoritativeList(), secretsFor(admitted, applicant, own.keys()));
  }

  /** Only the entry on the list decides what a machine receives, whatever its request says. */
  private MemberReply.Secrets secretsFor(Machine admitted, Applicant applicant, MemberKeys own)
      throws IOException {
    var authority = own.authorityCertificate();
    if (!admitted.holdsKeys()) {
      var certificate =
          own.sign(applicant.publicKey(), admitted.name(), admitted.roles(), Instant.now());
      return new MemberReply.Secrets(
          authority, "", List.of(), false, "", "", Optional.of(certificate));
    }
    if (admitted.isConverted()) {
      return new MemberReply.Secrets(
          authority, own.authorityKey(), List.of(), false, "", "", Optional.empty());
    }
    var root =
        keys.credentials()
            .orElseThrow(() -> new IOException("it lacks the keys of the root account"));
    return new MemberReply.Secrets(
        authority,
        own.authorityKey(),
        keys.versions().versions().stream()
            .map(version -> HexFormat.of().formatHex(version.key()))
            .toList(),
        keys.place().hasBackup(keys.versions()),
        root.accessKey(),
        root.secretKey(),
        Optional.empty());
  }
}
