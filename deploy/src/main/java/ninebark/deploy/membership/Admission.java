package ninebark.deploy.membership;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.deploy.admin.status.Links;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;

/**
 * Makes tokens, and serves the {@link MemberPort} of a server: it admits new machines, and gives
 * members the list. A single server opens that port with its first token, and stays as it is until
 * a machine really asks to join.
 *
 * <p>Threads: safe; one machine is admitted at a time.
 */
public final class Admission implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Admission.class);
  private static final int MAX_INVITATIONS = 100;
  private static final String NEW_TOKEN = "; make a new one with 'ninebark node invite'";

  /** An expired token is remembered for so long, to say why it is refused. */
  private static final Duration REMEMBERED = Duration.ofDays(1);

  private final DataFolder folder;
  private final NinebarkConfig config;
  private final JoinOptions options;
  private final InstantSource clock;
  private final Runnable restart;
  private final ReentrantLock lock = new ReentrantLock();
  private Optional<MemberPort> port = Optional.empty();
  private volatile Optional<MembershipFile> file = Optional.empty();
  private volatile Optional<StoreKeys> storeKeys = Optional.empty();
  private volatile Optional<Cluster> cluster = Optional.empty();
  private volatile Optional<JoinReview> review = Optional.empty();
  private volatile Conditions conditions = Optional::empty;
  private volatile Supplier<Links> links = () -> Links.NONE;

  /** The keys of the store, which a new machine receives unless it only stores. */
  public record StoreKeys(
      RootKey place, RootKeys versions, Optional<RootCredentials> credentials) {}

  /** The changes of the list and of the cluster map, which only a running gateway makes. */
  public interface Cluster {
    /** Returns the newest list. */
    Machines machines() throws IOException;

    /** Adds a member for all machines, or throws if another machine has just taken its name. */
    void add(Machine machine) throws IOException;

    /**
     * Removes a member in whose place another machine joins.
     *
     * @return the reason if it is refused
     */
    Optional<String> removeReplaced(Machine machine) throws IOException;

    /** Adds new disks of a member to the cluster map, and returns all its disks in that map. */
    Set<DiskId> addDisks(Machine machine, List<DiskLocation> disks) throws IOException;
  }

  /** The conditions of a store for becoming a cluster, and for members with only some roles. */
  public interface Conditions {
    /** Returns the reason why they are not met now. */
    Optional<String> obstacle() throws IOException;
  }

  /** A token, and the machine that honours it. */
  public record Token(JoinToken token, Machine inviter, Instant expiry, Set<ProcessRole> roles) {}

  /**
   * @param restart makes the server stop and start again, after which it is a member
   */
  public Admission(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      InstantSource clock,
      Runnable restart) {
    this.folder = folder;
    this.config = config;
    this.options = options;
    this.clock = clock;
    this.restart = restart;
  }

  /** Opens the port of a member. */
  public void open(MembershipFile member) throws IOException {
    open(member, member.get().self().address());
  }

  void open(MembershipFile member, InetSocketAddress address) throws IOException {
    close();
    port = Optional.of(Joining.listen(address, options, new Handler(member)));
    file = Optional.of(member);
  }

  /** Opens the port of a single server that has the cluster's secret. */
  public void openForSecret(Conditions ofServer) throws IOException {
    conditions = ofServer;
    if (file.isEmpty() && options.secret().isPresent()) {
      openSingle(options);
    }
  }

  private void openSingle(JoinOptions own) throws IOException {
    var none = new Machines(List.of());
    var keys = MemberKeys.generate(folder.cluster(), clock.instant());
    var self = own.applicant(keys, false).admitted(none, keys.fingerprint(), Optional.empty());
    open(
        new MembershipFile(
            folder, config, Membership.of(Membership.Stage.INVITING, keys).with(none.with(self))));
  }

  public void setStoreKeys(StoreKeys keys) {
    storeKeys = Optional.of(keys);
  }

  public void setReview(JoinReview ofStore) {
    review = Optional.of(ofStore);
  }

  public void setLinks(Supplier<Links> own) {
    links = own;
  }

  public void setCluster(Cluster running) {
    cluster = Optional.of(running);
  }

  /**
   * Makes a token, which only this machine honours.
   *
   * @param roles of the new machine; none for those of the machine that it replaces, or else all
   * @param ownAddress by which others reach a single server. Another address or AZ than before ends
   *     its earlier tokens
   * @throws IllegalArgumentException with the reason if the request is invalid
   */
  public Token invite(
      Duration validity,
      Set<ProcessRole> roles,
      Optional<String> replaces,
      Optional<InetSocketAddress> ownAddress,
      Optional<String> ownAz,
      Set<JoinReview.Loss> acceptedLosses)
      throws IOException {
    lock.lock();
    try {
      var before = file.map(MembershipFile::get);
      boolean differs =
          before.isEmpty()
              || ownAddress.filter(one -> !one.equals(before.get().self().address())).isPresent()
              || ownAz.filter(one -> !one.equals(before.get().self().az())).isPresent();
      if (differs) {
        if (before.filter(one -> one.stage() != Membership.Stage.INVITING).isPresent()) {
          throw new IllegalArgumentException(
              "this machine is a member already: its AZ cannot change, and its address changes with 'ninebark server --cluster-address'");
        }
        openSingle(options.with(ownAddress, ownAz));
      }
      return invite(file.orElseThrow(), validity, roles, replaces, acceptedLosses);
    } finally {
      lock.unlock();
    }
  }

  private Token invite(
      MembershipFile member,
      Duration validity,
      Set<ProcessRole> wished,
      Optional<String> replaces,
      Set<JoinReview.Loss> acceptedLosses)
      throws IOException {
    var own = member.get();
    var self = own.self();
    if (replaces.isPresent()
        && own.machines().member(replaces.get()).filter(one -> !one.equals(self)).isEmpty()) {
      throw new IllegalArgumentException(
          "found no other machine '%s'; 'ninebark status' lists all".formatted(replaces.get()));
    }
    var roles =
        wished.isEmpty()
            ? replaces.flatMap(own.machines()::member).map(Machine::roles).orElse(ProcessRole.ALL)
            : wished;
    var now = clock.instant();
    var invitations = new ArrayList<>(own.invitations());
    invitations.removeIf(one -> one.expiry().plus(REMEMBERED).isBefore(now));
    if (invitations.size() >= MAX_INVITATIONS) {
      invitations.removeFirst();
    }
    var token = JoinToken.make(own.keys(), self.host(), self.port());
    var expiry = now.plus(validity);
    invitations.add(
        new Membership.Invitation(
            token.secretText(),
            expiry,
            rootKeyCount(),
            replaces,
            Optional.empty(),
            roles,
            acceptedLosses));
    member.update(current -> current.withInvitations(invitations));
    return new Token(token, self, expiry, roles);
  }

  /**
   * Restarts the last member of a cluster as a single server, as soon as these conditions allow.
   */
  public void leaveIfAlone(Conditions ofServer) throws IOException {
    if (!lock.tryLock()) {
      return;
    }
    try {
      var member = file.filter(one -> LastMember.isLeftAlone(one.get(), clock.instant()));
      if (member.isPresent() && ofServer.obstacle().isEmpty()) {
        member.get().update(now -> now.with(Membership.Stage.LEAVING));
        restart.run();
      }
    } finally {
      lock.unlock();
    }
  }

  private int rootKeyCount() {
    return storeKeys.orElseThrow().versions().versions().size();
  }

  private final class Handler implements MemberPort.Handler {
    private final MembershipFile member;

    Handler(MembershipFile member) {
      this.member = member;
    }

    @Override
    public MemberKeys keys() {
      return member.get().keys();
    }

    @Override
    public List<String> secrets() {
      return Stream.concat(
              options.secret().stream(),
              member.get().invitations().stream().map(Membership.Invitation::secret))
          .toList();
    }

    @Override
    public String respond(String key, Optional<String> secret, String request) {
      if (request.equals(LinkSurvey.REQUEST) && member.get().machines().isMember(key)) {
        return AdminJson.write(links.get());
      }
      try {
        return AdminJson.write(
            secret.isPresent() ? admit(member, key, secret.get(), request) : greet(key, request));
      } catch (IOException unavailable) {
        return AdminJson.write(MemberReply.notYet(Failures.describe(unavailable)));
      } catch (IllegalArgumentException | JacksonException invalid) {
        return AdminJson.write(MemberReply.refused(Failures.describe(invalid)));
      }
    }

    private MemberReply greet(String key, String request) throws IOException {
      if (request.isEmpty() || !member.get().machines().isMember(key)) {
        return list(key);
      }
      var greeting = AdminJson.read(request, Greeting.class);
      member.update(now -> now.with(now.machines().withClaim(key, greeting.self())));
      if (greeting.newDisks().isEmpty() || cluster.isEmpty()) {
        return list(key);
      }
      var caller = member.get().machines().withKey(key).orElseThrow();
      return list(key).withDisks(cluster.get().addDisks(caller, greeting.newDisks().get()));
    }

    /** A removed machine learns only that it is removed. */
    private MemberReply list(String key) {
      var machines = member.get().machines();
      return machines
          .withKey(key)
          .map(one -> MemberReply.list(one.isRemoved() ? new Machines(List.of(one)) : machines))
          .orElseGet(() -> MemberReply.refused("it does not know this machine"));
    }
  }

  private MemberReply admit(MembershipFile member, String key, String secret, String request)
      throws IOException {
    if (!member.get().self().holdsKeys()) {
      return MemberReply.notYet("it only stores, and so admits no machines");
    }
    var invitation =
        member.get().invitations().stream().filter(one -> one.secret().equals(secret)).findFirst();
    var applicant = withGrantedRoles(AdminJson.read(request, Applicant.class), key, invitation);
    lock.lock();
    try {
      return admit(member, key, secret, applicant);
    } finally {
      lock.unlock();
    }
  }

  /** An invitation decides the roles. A machine with the cluster's secret chooses its own. */
  private static Applicant withGrantedRoles(
      Applicant applicant, String key, Optional<Membership.Invitation> invitation) {
    var wished = applicant.roles();
    var granted =
        invitation
            .map(Membership.Invitation::roles)
            .orElse(wished.isEmpty() ? ProcessRole.ALL : wished);
    if (!wished.isEmpty() && !wished.equals(granted)) {
      throw new IllegalArgumentException(
          "the token is for the roles %s, but this machine was started with %s; leave out --roles"
              .formatted(ProcessRole.describe(granted), ProcessRole.describe(wished)));
    }
    if (!granted.equals(ProcessRole.ALL)
        && !MemberKeys.fingerprint(applicant.publicKey()).equals(key)) {
      throw new IllegalArgumentException(
          "only release 0.3.0 or later can join with some of the roles");
    }
    if (invitation.isPresent() && applicant.converted().isPresent()) {
      throw new IllegalArgumentException(
          "a conversion needs the cluster's secret instead of a token");
    }
    return applicant.withRoles(granted);
  }

  private MemberReply admit(MembershipFile member, String key, String secret, Applicant applicant)
      throws IOException {
    var invitation =
        member.get().invitations().stream().filter(one -> one.secret().equals(secret)).findFirst();
    if (invitation.flatMap(one -> one.usedBy()).filter(user -> !user.equals(key)).isPresent()) {
      return MemberReply.refused("another machine has used the token" + NEW_TOKEN);
    }
    if (storeKeys.isEmpty() || member.get().stage() == Membership.Stage.LEAVING) {
      return MemberReply.notYet("it is starting");
    }
    if (storeKeys.get().place().isProtected()
        && !applicant.protectsRootKey()
        && !applicant.roles().equals(Set.of(ProcessRole.STORAGE))) {
      return MemberReply.refused(
          "no file of this cluster has the root key as plain text, so this machine needs the same"
              + " 'key-service', or the same "
              + RootKey.VARIABLE);
    }
    var machines = cluster.isPresent() ? cluster.get().machines() : member.get().machines();
    var known = machines.withKey(key);
    if (known.isPresent()) {
      return known.get().isRemoved()
          ? MemberReply.refused("this machine was removed; it can join only with empty folders")
          : welcome(member, known.get(), applicant);
    }
    return applicant.converted().isPresent()
        ? convert(member, key, applicant)
        : admitNew(member, machines, key, applicant, invitation);
  }

  /** Admits a process in its {@link Conversion}. The index gets its entry when it runs again. */
  private MemberReply convert(MembershipFile member, String key, Applicant applicant)
      throws IOException {
    if (!applicant.converted().orElseThrow().cluster().equals(folder.cluster())) {
      return MemberReply.refused(
          "the data folder of this process belongs to another cluster. If it is new, remove the section 'cluster' from its configuration");
    }
    var added = applicant.admitted(member.get().machines(), key, Optional.empty());
    requireReachable(member, applicant, key);
    member.learn(new Machines(List.of(added)));
    LOG.info("process {} is converted to a member", added.name());
    return welcome(member, added, applicant);
  }

  private MemberReply admitNew(
      MembershipFile member,
      Machines machines,
      String key,
      Applicant applicant,
      Optional<Membership.Invitation> invitation)
      throws IOException {
    if (!member.get().self().has(ProcessRole.GATEWAY)) {
      return MemberReply.notYet("it has no gateway, and so admits no new machines");
    }
    // These checks come before any change, so that a wrong option costs no token and no restart.
    if (invitation.isPresent()) {
      requireValid(invitation.get());
      requireFreeAddress(machines, applicant, invitation.get());
    }
    // A member of release 0.2.0 would grant all roles to any machine on the list.
    if (member.get().stage() == Membership.Stage.INVITING
        || !applicant.roles().equals(ProcessRole.ALL)) {
      var obstacle = conditions.obstacle();
      if (obstacle.isPresent()) {
        return MemberReply.notYet(obstacle.get());
      }
    }
    var _ = applicant.admitted(machines, key, Optional.empty());
    requireReachable(member, applicant, key);
    // A gateway that is still starting has no review yet, and must not admit without it below.
    boolean isRunning = cluster.isPresent();
    var result = review(member, machines, key, applicant, invitation);
    if (invitation.isPresent()) {
      markUsed(member, invitation.get(), key);
    }
    if (member.get().stage() == Membership.Stage.INVITING) {
      member.update(now -> now.with(Membership.Stage.CONVERTING));
      restart.run();
    }
    if (!isRunning) {
      return MemberReply.notYet("it is starting as a member of the cluster");
    }
    var reply = add(member, machines, key, applicant, invitation);
    return reply.outcome() == MemberReply.Outcome.GRANTED ? reply.withReason(result) : reply;
  }

  /** Machines with the cluster's secret join unattended, so their operator cannot be asked. */
  private String review(
      MembershipFile member,
      Machines machines,
      String key,
      Applicant applicant,
      Optional<Membership.Invitation> invitation)
      throws IOException {
    if (review.isEmpty()) {
      return "";
    }
    var replaced = replaced(machines, applicant, invitation).stream().findFirst();
    var added = applicant.admitted(machines, key, replaced);
    var next = replaced.map(old -> machines.with(old.removed())).orElse(machines).with(added);
    return review
        .get()
        .check(
            member.get().self(),
            next,
            added,
            applicant.drives(),
            invitation
                .map(Membership.Invitation::acceptedLosses)
                .orElse(Set.of(JoinReview.Loss.values())));
  }

  private static List<Machine> replaced(
      Machines machines, Applicant applicant, Optional<Membership.Invitation> invitation) {
    return machines.all().stream()
        .filter(
            one ->
                invitation.isPresent()
                    ? invitation.get().replaces().equals(Optional.of(one.name()))
                    : one.address().equals(applicant.address()))
        .sorted(Comparator.comparing(Machine::isRemoved))
        .toList();
  }

  private void requireValid(Membership.Invitation invitation) {
    if (clock.instant().isAfter(invitation.expiry())) {
      throw new IllegalArgumentException("the token has expired" + NEW_TOKEN);
    }
    // The holder of a stolen root key could have made the token, and would receive the new key.
    if (invitation.rootKeyCount() < rootKeyCount()) {
      throw new IllegalArgumentException(
          "the token was made before the root key was replaced" + NEW_TOKEN);
    }
  }

  /**
   * A token replaces only the machine that it names. Another member may just be switched off, while
   * DHCP has given its address to the new machine.
   */
  private static void requireFreeAddress(
      Machines machines, Applicant applicant, Membership.Invitation invitation) {
    for (var member : machines.members()) {
      if (member.address().equals(applicant.address())
          && !invitation.replaces().equals(Optional.of(member.name()))) {
        throw new IllegalArgumentException(
            ("%1$s is the address of the member %2$s. Use another address, or if %2$s is lost for"
                    + " good, a token of 'ninebark node invite --replace %2$s'")
                .formatted(HostPort.format(member.address()), member.name()));
      }
    }
  }

  private static void markUsed(MembershipFile member, Membership.Invitation used, String key)
      throws IOException {
    var invitations = new ArrayList<>(member.get().invitations());
    invitations.set(
        invitations.indexOf(used),
        new Membership.Invitation(
            used.secret(),
            used.expiry(),
            used.rootKeyCount(),
            used.replaces(),
            Optional.of(key),
            used.roles(),
            used.acceptedLosses()));
    member.update(now -> now.withInvitations(invitations));
  }

  /** A member that others cannot reach would take its share of the data out of their reach. */
  private static void requireReachable(MembershipFile member, Applicant applicant, String key)
      throws IOException {
    try {
      var _ =
          MemberReply.ask(
              applicant.address(), member.get().keys(), new MemberPort.Peer.WithKey(key), "");
    } catch (IOException unreachable) {
      throw new IOException(
          "it cannot reach this machine at %s; check --cluster-address and the firewall: %s"
              .formatted(
                  HostPort.format(Machine.joinAddress(applicant.address())),
                  Failures.describe(unreachable)),
          unreachable);
    }
  }

  /**
   * Adds a machine in the place that its token names. With the cluster's secret, it replaces the
   * member whose address it has, and gets its AZ even if an earlier attempt has removed it already.
   */
  private MemberReply add(
      MembershipFile member,
      Machines machines,
      String key,
      Applicant applicant,
      Optional<Membership.Invitation> invitation)
      throws IOException {
    var replaced = replaced(machines, applicant, invitation);
    for (var old : replaced) {
      var refusal = cluster.orElseThrow().removeReplaced(old);
      if (refusal.isPresent()) {
        return MemberReply.notYet(refusal.get());
      }
    }
    var added = applicant.admitted(machines, key, replaced.stream().findFirst());
    cluster.orElseThrow().add(added);
    LOG.info(
        "machine {} at {} in {} joins the cluster",
        added.name(),
        HostPort.format(added.address()),
        added.az());
    return welcome(member, added, applicant);
  }

  private MemberReply welcome(MembershipFile member, Machine admitted, Applicant applicant)
      throws IOException {
    var own = member.get();
    return MemberReply.admitted(own.machines(), secretsFor(admitted, applicant, own.keys()));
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
    var keys = storeKeys.orElseThrow();
    var root =
        keys.credentials()
            .orElseThrow(() -> new IOException("it lacks the keys of the root account"));
    return new MemberReply.Secrets(
        authority,
        own.authorityKey(),
        keys.versions().versions().stream()
            .map(version -> HexFormat.of().formatHex(version.key()))
            .toList(),
        keys.place().hasBackup(),
        root.accessKey(),
        root.secretKey(),
        Optional.empty());
  }

  @Override
  public void close() throws IOException {
    if (port.isPresent()) {
      port.get().close();
      port = Optional.empty();
      file = Optional.empty();
    }
  }
}
