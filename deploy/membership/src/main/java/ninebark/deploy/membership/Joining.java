package ninebark.deploy.membership;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.StoreTooOldException;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes an empty machine a member: it asks a member to admit it, or founds a cluster with its
 * peers. Its key is saved before it asks, so an interrupted start asks again as the same machine.
 */
public final class Joining implements MemberPort.Handler {
  private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final int QUICK_ATTEMPTS = 7;

  /** Longer than the restart of a single server that becomes the first member. */
  private static final Duration TOKEN_TIMEOUT = Duration.ofMinutes(5);

  /** Time for the name of a container that has just started to resolve to that container. */
  private static final Duration ADDRESS_TIMEOUT = Duration.ofMinutes(2);

  private final DataFolder folder;
  private final NinebarkConfig config;
  private final JoinOptions options;
  private final RootKey rootKey;
  private final MemberKeys keys;
  private final Applicant self;

  /** The last reason for which each peer has not admitted this machine. */
  private final Map<InetSocketAddress, String> reasons = new HashMap<>();

  private Joining(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      RootKey rootKey,
      MemberKeys keys,
      Applicant self)
      throws IOException {

    this.folder = folder;
    this.config = config;
    this.options = options;
    this.rootKey = rootKey;
    this.keys = keys;
    this.self = self;
  }

  /**
   * Returns the membership of a server, after joining a cluster if its options ask for that. The
   * data folder then belongs to the cluster of the result.
   *
   * @return empty for a single server
   */
  public static Optional<Membership> run(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      Map<String, String> environment)
      throws IOException {
    var saved = Membership.read(folder.root());
    var rootKey = folder.rootKey(config, environment);
    if (saved.filter(one -> one.stage() != Membership.Stage.JOINING).isPresent()) {
      if (options.rejoins() && options.token().isPresent()) {
        return Optional.of(fetchList(folder, config, options, rootKey, saved.get()));
      }
      return options.rejoins() && !saved.get().self().holdsKeys()
          ? Optional.of(rejoin(folder, config, options, rootKey, saved.get()))
          : saved;
    }
    // Before release 0.3.0, the processes of a cluster could do without a membership.
    if (config.cluster().internal().describeProcess()
        || Files.exists(folder.root().resolve("node-disks"))) {
      throw new StoreTooOldException(folder.root());
    }
    if (staysSingle(folder, options, saved.isPresent())) {
      return Optional.empty();
    }
    var pending = saved;
    if (pending.isEmpty()) {
      var keys = MemberKeys.generate(folder.cluster(), Instant.now());
      pending = Optional.of(Membership.of(Membership.Stage.JOINING, keys));
      pending.get().write(folder.root());
    }
    var keys = pending.get().keys();
    var self = options.applicant(keys, rootKey.isProtected()).withDrives(drives(folder, config));
    var joined = new Joining(folder, config, options, rootKey, keys, self).join();
    joined.write(folder.root());
    return Optional.of(joined);
  }

  /**
   * Gives a machine that only stores a new authority and a new list. It keeps its key and disks.
   */
  private static Membership rejoin(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      RootKey rootKey,
      Membership saved)
      throws IOException {
    var was = saved.self();
    var address = options.address().orElseThrow();
    var converted = new Applicant.Converted(folder.cluster(), Optional.empty());
    var self = Applicant.of(saved, address, Optional.of(converted));
    var granted = new Joining(folder, config, options, rootKey, saved.keys(), self).join();
    // The recovered index has the former entry, which must not win.
    var joined =
        granted
            .with(granted.machines().with(was.changed(address, was.roles(), was.version() + 1)))
            .withDisks(saved.disks(), saved.newDisks());
    joined.write(folder.root());
    return joined;
  }

  /**
   * Replaces a member's copy of the list by that of the gateway that has made a token. The token is
   * the owner's word that this gateway is honest, which the copy can no longer show.
   */
  private static Membership fetchList(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      RootKey rootKey,
      Membership saved)
      throws IOException {
    var token = options.token().orElseThrow();
    if (!token.isOf(saved.keys())) {
      throw new NotAdmittedException("the token belongs to another cluster than this machine");
    }
    var self =
        Applicant.of(saved, options.address().orElse(saved.ownClaim().address()), Optional.empty());
    var joining = new Joining(folder, config, options, rootKey, saved.keys(), self);
    try (var _ = listen(self.address(), options, joining)) {
      var corrected = saved.with(joining.withToken(token).machines().orElseThrow());
      corrected.write(folder.root());
      LOG.info("this machine has the present list of members; start it without --rejoin next time");
      return corrected;
    }
  }

  private static List<Drive> drives(DataFolder folder, NinebarkConfig config) {
    return config.disks().isEmpty()
        ? Collections.nCopies(config.cluster().diskCount(), Drives.of(folder.root()))
        : config.disks().stream().map(Drives::of).toList();
  }

  private Membership join() throws IOException {
    try (var _ = listen(self.address(), options, this)) {
      return options.token().isPresent()
          ? admitted(withToken(options.token().get()))
          : withSecret(options.secret().orElseThrow());
    }
  }

  /** Returns true for a single server, and refuses options that fit neither it nor a new member. */
  private static boolean staysSingle(DataFolder folder, JoinOptions options, boolean hasBegun)
      throws IOException {
    boolean hasStore = IndexFolder.exists(folder.index()) || LocalDisks.wereUsed(folder.root());
    if (options.joins() && !hasStore) {
      return false;
    }
    if (hasBegun) {
      throw new IOException(
          hasStore
              ? "the conversion of this process has begun: start it again with its former configuration file"
              : "this machine has begun to join a cluster: start it again with --join and a token. To start a store of its own instead, delete "
                  + folder.root());
    }
    if (Files.exists(folder.formerMember())) {
      // Its service may still have the options with which it once joined.
      options
          .token()
          .ifPresent(_ ->
              LOG.warn(
                  "the token is ignored, because this machine has become a single server; remove --join or {}",
                  JoinOptions.TOKEN_VARIABLE));
      return true;
    }
    if (options.token().isPresent()) {
      throw new IOException(
          folder.root()
              + ": found a store, expected empty folders for a machine that joins. Two stores"
              + " cannot be merged; 'ninebark migrate' copies one into the other. To start this store, remove --join or "
              + JoinOptions.TOKEN_VARIABLE);
    }
    if (!options.roles().isEmpty() && !options.roles().equals(ProcessRole.ALL)) {
      throw new NotAdmittedException(
          "found --roles, but this machine belongs to no cluster; join one with empty folders and a token of 'ninebark node invite --roles %s'"
              .formatted(ProcessRole.describe(options.roles())));
    }
    if (!options.peers().isEmpty() && options.secret().isEmpty()) {
      throw new NotAdmittedException(
          "found --peers, but this machine belongs to no cluster; to form one, also set "
              + JoinOptions.SECRET_VARIABLE);
    }
    return true;
  }

  /** Opens the {@link MemberPort} of the machine with this address. */
  public static MemberPort listen(
      InetSocketAddress address, JoinOptions options, MemberPort.Handler handler)
      throws IOException {
    var deadline = Deadline.after(options.secret().isPresent() ? ADDRESS_TIMEOUT : Duration.ZERO);
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return MemberPort.open(Machine.joinAddress(address), handler);
      } catch (IOException failure) {
        if (deadline.left().isZero()) {
          throw failure;
        }
        if (isFirst) {
          LOG.warn("waiting for the address of this machine: {}", Failures.describe(failure));
        }
      }
      pause();
    }
  }

  /** Returns the reply that grants the request. */
  private MemberReply withToken(JoinToken token) throws IOException {
    var member = InetSocketAddress.createUnresolved(token.host(), token.port());
    var deadline = Deadline.after(TOKEN_TIMEOUT);
    while (true) {
      MemberReply reply;
      try {
        reply = ask(member, new MemberPort.Peer.WithToken(token));
      } catch (MemberPort.UnknownPeerException unknown) {
        reply =
            MemberReply.refused(
                Failures.describe(unknown) + "; make a new token with 'ninebark node invite'");
      }
      if (reply.outcome() == MemberReply.Outcome.GRANTED) {
        return reply;
      }
      if (reply.outcome() == MemberReply.Outcome.REFUSED || deadline.left().isZero()) {
        var message =
            "%s has not admitted this machine: %s"
                .formatted(HostPort.format(member), reply.reason());
        throw reply.outcome() == MemberReply.Outcome.REFUSED
            ? new NotAdmittedException(message)
            : new IOException(message);
      }
      report(member, reply);
      pause();
    }
  }

  private Membership withSecret(String secret) throws IOException {
    boolean isFirst = options.peers().getFirst().equals(self.address());
    if (isFirst && !self.roles().isEmpty() && !self.roles().contains(ProcessRole.INDEX)) {
      throw new NotAdmittedException(
          "the first machine of --peers founds the cluster, so it needs the role index");
    }
    var others = options.peers().stream().filter(peer -> !peer.equals(self.address())).toList();
    for (int attempt = 1; ; attempt++) {
      var waiting = new ArrayList<MemberReply.Waiting>();
      for (var peer : others) {
        MemberReply reply;
        try {
          reply = ask(peer, new MemberPort.Peer.WithSecret(secret));
        } catch (MemberPort.UnknownPeerException unknown) {
          reply = MemberReply.refused(Failures.describe(unknown));
        }
        if (reply.outcome() == MemberReply.Outcome.GRANTED) {
          return admitted(reply);
        }
        reply.waiting().ifPresent(waiting::add);
        report(peer, reply);
      }
      // A peer that does not respond may have the cluster, so all of them must say that they don't.
      if (isFirst && waiting.size() == others.size()) {
        return options.rejoins() ? foundAgain(waiting) : found(waiting);
      }
      // Peers that start together are soon ready.
      pause(RETRY_INTERVAL.dividedBy(Math.max(1, QUICK_ATTEMPTS - attempt)));
    }
  }

  private MemberReply ask(InetSocketAddress address, MemberPort.Peer peer)
      throws MemberPort.UnknownPeerException {
    try {
      return MemberClient.OVER_NETWORK.apply(address, keys, peer, self);
    } catch (MemberPort.UnknownPeerException unknown) {
      throw unknown;
    } catch (IOException offline) {
      return MemberReply.notYet(
          "its port %d cannot be reached: %s%s"
              .formatted(
                  Machine.joinAddress(address).getPort(),
                  Failures.describe(offline),
                  peer instanceof MemberPort.Peer.WithToken
                      ? "; that is normal while a single server restarts by itself for its first join, but if you have restarted it, make a new token"
                      : ""));
    }
  }

  private void report(InetSocketAddress peer, MemberReply reply) {
    if (!reply.reason().equals(reasons.put(peer, reply.reason()))) {
      LOG.info("waiting to join through {}: {}", HostPort.format(peer), reply.reason());
    }
  }

  private Membership admitted(MemberReply reply) throws IOException {
    var secrets = reply.secrets().orElseThrow();
    // An interrupted start may have begun to found a cluster.
    FirstMember.unmark(folder.index());
    if (!secrets.rootKeys().isEmpty()) {
      rootKey.receive(secrets.rootKeys(), secrets.hasRootKeyBackup());
      RootCredentials.write(
          config.cluster().credentials().orElse(folder.credentials()),
          secrets.accessKey(),
          secrets.secretKey());
    }
    var joined =
        Membership.of(
                Membership.Stage.MEMBER,
                secrets.certificate().isPresent()
                    ? keys.withCertificate(
                        secrets.authorityCertificate(), secrets.certificate().get())
                    : keys.withAuthority(secrets.authorityCertificate(), secrets.authorityKey()))
            .with(reply.machines().orElseThrow());
    folder.assign(joined.keys().cluster());
    LOG.info("joined the cluster as {} in {}", joined.self().name(), joined.self().az());
    reply.reason().lines().forEach(LOG::info);
    return joined;
  }

  /**
   * Founds a cluster with all peers as members, so that its first cluster map has all their disks.
   * They get its secrets when they ask next.
   */
  private Membership found(List<MemberReply.Waiting> peers) throws IOException {
    var machines = new Machines(List.of());
    machines = machines.with(self.admitted(machines, keys.fingerprint(), Optional.empty()));
    for (var peer : peers) {
      if (peer.applicant().converted().isPresent()) {
        throw new NotAdmittedException(
            "the peer %s has a store, so the first of --peers must be an index replica of that store"
                .formatted(peer.applicant().name()));
      }
      machines = machines.with(peer.applicant().admitted(machines, peer.key(), Optional.empty()));
    }
    var _ = rootKey.obtain(() -> {});
    folder.assign(keys.cluster());
    FirstMember.mark(folder.index());
    LOG.info("all peers are empty: this machine founds a cluster with them");
    return Membership.of(Membership.Stage.MEMBER, keys).with(machines);
  }

  /**
   * Gives a new authority to the cluster of peers that only store. This machine does not begin an
   * index, so it waits for {@code ninebark recover index}.
   */
  private Membership foundAgain(List<MemberReply.Waiting> peers) throws IOException {
    var clusters =
        peers.stream()
            .map(peer -> peer.applicant().converted().map(Applicant.Converted::cluster))
            .distinct()
            .toList();
    if (clusters.size() != 1 || clusters.getFirst().isEmpty()) {
      throw new NotAdmittedException(
          "with --rejoin, all other peers must be the remaining machines of one cluster");
    }
    var _ = rootKey.require(() -> {});
    var authority = MemberKeys.generate(clusters.getFirst().get(), Instant.now());
    // The recovered index will name the lost members, whose name or address this machine may have.
    var key = keys.fingerprint();
    var name = "%.56s-%.6s".formatted(self.name(), key);
    var machines =
        new Machines(
            List.of(
                new Machine(
                    name,
                    self.az().orElse(name),
                    self.host(),
                    self.port(),
                    key,
                    false,
                    self.roles(),
                    0,
                    Optional.of(self.uniqueRaftAddress(key)),
                    false)));
    for (var peer : peers) {
      machines = machines.with(peer.applicant().admitted(machines, peer.key(), Optional.empty()));
    }
    folder.assign(authority.cluster());
    return Membership.of(
            Membership.Stage.MEMBER,
            keys.withAuthority(authority.authorityCertificate(), authority.authorityKey()))
        .with(machines);
  }

  static void pause() throws IOException {
    pause(RETRY_INTERVAL);
  }

  private static void pause(Duration time) throws IOException {
    Interruptibly.sleep(time, "interrupted while waiting for the other machines");
  }

  @Override
  public MemberKeys keys() {
    return keys;
  }

  @Override
  public List<Credential> credentials() {
    return options.secret().<Credential>map(Credential.ClusterSecret::new).stream().toList();
  }

  @Override
  public boolean isMember(String key) {
    return false;
  }

  @Override
  public String respond(String key, Optional<Credential> credential, String request) {
    return AdminJson.write(
        credential.isPresent()
            ? MemberReply.waiting(new MemberReply.Waiting(self, keys.fingerprint()))
            : MemberReply.notYet("it is no member yet"));
  }
}
