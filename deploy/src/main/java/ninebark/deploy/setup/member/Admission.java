package ninebark.deploy.setup.member;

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
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
  private volatile Conditions conditions = Optional::empty;

  /** The keys of the store, which a new machine receives. */
  public record StoreKeys(RootKey place, RootKeys versions, RootCredentials credentials) {}

  /** The changes of the list that need the index. */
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
  }

  /** The conditions of a single server for becoming the first member. */
  public interface Conditions {
    /** Returns the reason why it cannot become a member now. */
    Optional<String> obstacle() throws IOException;
  }

  /** A token, and the machine that honours it. */
  public record Token(JoinToken token, Machine inviter, Instant expiry) {}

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
    port = Optional.of(Joining.listen(member.get().self().address(), options, new Handler(member)));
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
    var self = own.applicant(false).admitted(none, keys.fingerprint(), Optional.empty());
    close();
    open(
        new MembershipFile(
            folder, config, Membership.of(Membership.Stage.INVITING, keys).with(none.with(self))));
  }

  public void setStoreKeys(StoreKeys keys) {
    storeKeys = Optional.of(keys);
  }

  public void setCluster(Cluster running) {
    cluster = Optional.of(running);
  }

  /**
   * Makes a token, which only this machine honours.
   *
   * @param ownAddress by which others reach a single server. Another address or AZ than before ends
   *     its earlier tokens
   * @throws IllegalArgumentException with the reason if the request is invalid
   */
  public Token invite(
      Duration validity,
      Optional<String> replaces,
      Optional<InetSocketAddress> ownAddress,
      Optional<String> ownAz)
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
          throw new IllegalArgumentException("the address and the AZ of a member cannot change");
        }
        openSingle(options.with(ownAddress, ownAz));
      }
      return invite(file.orElseThrow(), validity, replaces);
    } finally {
      lock.unlock();
    }
  }

  private Token invite(MembershipFile member, Duration validity, Optional<String> replaces)
      throws IOException {
    var own = member.get();
    var self = own.self();
    if (replaces.isPresent()
        && own.machines().member(replaces.get()).filter(one -> !one.equals(self)).isEmpty()) {
      throw new IllegalArgumentException(
          "found no other machine '%s'; 'ninebark status' lists all".formatted(replaces.get()));
    }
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
            token.secretText(), expiry, rootKeyCount(), replaces, Optional.empty()));
    member.update(current -> current.withInvitations(invitations));
    return new Token(token, self, expiry);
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
      return AdminJson.write(
          secret.isPresent() ? admit(member, key, secret.get(), request) : list(key));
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

  private MemberReply admit(MembershipFile member, String key, String secret, String request) {
    lock.lock();
    try {
      return admit(member, key, secret, AdminJson.read(request, Applicant.class));
    } catch (IOException unavailable) {
      return MemberReply.notYet(Failures.describe(unavailable));
    } catch (IllegalArgumentException invalid) {
      return MemberReply.refused(Failures.describe(invalid));
    } finally {
      lock.unlock();
    }
  }

  private MemberReply admit(MembershipFile member, String key, String secret, Applicant applicant)
      throws IOException {
    var invitation =
        member.get().invitations().stream().filter(one -> one.secret().equals(secret)).findFirst();
    if (invitation.flatMap(one -> one.usedBy()).filter(user -> !user.equals(key)).isPresent()) {
      return MemberReply.refused("another machine has used the token" + NEW_TOKEN);
    }
    if (storeKeys.isEmpty()) {
      return MemberReply.notYet("it is starting");
    }
    if (storeKeys.get().place().isProtected() && !applicant.protectsRootKey()) {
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
          : welcome(member);
    }
    if (invitation.filter(one -> clock.instant().isAfter(one.expiry())).isPresent()) {
      return MemberReply.refused("the token has expired" + NEW_TOKEN);
    }
    // The holder of a stolen root key could have made the token, and would receive the new key.
    if (invitation.filter(one -> one.rootKeyCount() < rootKeyCount()).isPresent()) {
      return MemberReply.refused("the token was made before the root key was replaced" + NEW_TOKEN);
    }
    // These checks come before any change, so that a wrong option costs no token and no restart.
    if (invitation.isPresent()) {
      requireFreeAddress(machines, applicant, invitation.get());
    }
    if (member.get().stage() == Membership.Stage.INVITING) {
      var obstacle = conditions.obstacle();
      if (obstacle.isPresent()) {
        return MemberReply.notYet(obstacle.get());
      }
    }
    var _ = applicant.admitted(machines, key, Optional.empty());
    requireReachable(member, applicant, key);
    if (invitation.isPresent()) {
      markUsed(member, invitation.get(), key);
    }
    if (member.get().stage() == Membership.Stage.INVITING) {
      member.update(now -> now.with(Membership.Stage.CONVERTING));
      restart.run();
    }
    if (cluster.isEmpty()) {
      return MemberReply.notYet("it is starting as a member of the cluster");
    }
    return add(member, machines, key, applicant, invitation);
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
            used.secret(), used.expiry(), used.rootKeyCount(), used.replaces(), Optional.of(key)));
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
    var replaced =
        machines.all().stream()
            .filter(
                one ->
                    invitation.isPresent()
                        ? invitation.get().replaces().equals(Optional.of(one.name()))
                        : one.address().equals(applicant.address()))
            .sorted(Comparator.comparing(Machine::isRemoved))
            .toList();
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
    return welcome(member);
  }

  private MemberReply welcome(MembershipFile member) throws IOException {
    var own = member.get();
    var keys = storeKeys.orElseThrow();
    return MemberReply.admitted(
        own.machines(),
        new MemberReply.Secrets(
            own.keys().authorityCertificate(),
            own.keys().authorityKey(),
            keys.versions().versions().stream()
                .map(version -> HexFormat.of().formatHex(version.key()))
                .toList(),
            keys.place().hasBackup(),
            keys.credentials().accessKey(),
            keys.credentials().secretKey()));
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
