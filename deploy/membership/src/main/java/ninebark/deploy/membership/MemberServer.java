package ninebark.deploy.membership;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.PeerLimits;
import ninebark.storagenode.trust.ProcessRole;
import tools.jackson.core.JacksonException;

/**
 * Serves the {@link MemberPort} of a process, and makes the tokens for it. It gives members the
 * list, and passes machines that want to join to the {@link Admission}. A single server opens that
 * port with its first token.
 *
 * <p>The port opens before the store does, because the machines need the list to find each other,
 * and the index needs a majority of them. So applicants must wait until the store has come far
 * enough to {@linkplain #admitWith provide an admission}.
 *
 * <p>Threads: safe. One lock orders all invitations and admissions.
 */
public final class MemberServer implements AutoCloseable {
  private final DataFolder folder;
  private final NinebarkConfig config;
  private final JoinOptions options;
  private final InstantSource clock;
  private final Runnable restart;
  private final MemberClient client;
  private final ReentrantLock lock = new ReentrantLock(/* fair= */ true);
  private final PeerLimits.Rate announcements = PeerLimits.announcements();
  private Optional<MemberPort> port = Optional.empty();
  private volatile Optional<MembershipFile> file = Optional.empty();
  private volatile Optional<Admission> admission = Optional.empty();
  private volatile Runnable onSurvey = () -> {};
  private volatile Consumer<Machine> onPlannedStop = _ -> {};
  private final Map<String, Function<String, Record>> topics = new ConcurrentHashMap<>();
  private final Map<String, BiFunction<Machine, String, Record>> openTopics =
      new ConcurrentHashMap<>();

  /** A token, and the machine that honours it. */
  public record Token(JoinToken token, Machine inviter, Instant expiry, Set<ProcessRole> roles) {}

  /**
   * The rights that the owner gives to the holder of a token.
   *
   * @param roles of the new machine; none for those of the machine that it replaces, or else all
   * @param replaces the name of a present or former member
   */
  public record Terms(
      Duration validity,
      Set<ProcessRole> roles,
      Optional<String> replaces,
      Set<JoinReview.Loss> acceptedLosses) {}

  /**
   * @param restart makes the server stop and start again, after which it is a member
   */
  public MemberServer(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      InstantSource clock,
      Runnable restart) {
    this(folder, config, options, clock, restart, MemberClient.OVER_NETWORK);
  }

  MemberServer(
      DataFolder folder,
      NinebarkConfig config,
      JoinOptions options,
      InstantSource clock,
      Runnable restart,
      MemberClient client) {
    this.folder = folder;
    this.config = config;
    this.options = options;
    this.clock = clock;
    this.restart = restart;
    this.client = client;
  }

  /** Opens the port of a member. */
  void open(MembershipFile member, InetSocketAddress address) throws IOException {
    close();
    port = Optional.of(Joining.listen(address, options, new Handler(member)));
    file = Optional.of(member);
  }

  /**
   * Begins to admit machines. A process calls this when it has read its keys, and again when its
   * gateway runs. A single server that has the cluster's secret then opens its port.
   */
  public void admitWith(Admission next) throws IOException {
    lock.lock();
    try {
      admission = Optional.of(next);
      if (file.isEmpty() && options.secret().isPresent() && next.gateway().isPresent()) {
        openSingle(options);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Begins to answer the questions on one topic of a {@link MemberSurvey}. Only key holders may
   * ask.
   */
  public void answer(String topic, Function<String, Record> answers) {
    topics.put(topic, answers);
  }

  /** Does the same for a topic on which a machine without keys may ask too. */
  void answerAnyMember(String topic, BiFunction<Machine, String, Record> answers) {
    openTopics.put(topic, answers);
  }

  /** Sets the action that follows each question of a {@link ListSurvey}. */
  void onSurvey(Runnable action) {
    onSurvey = action;
  }

  /** Sets the action that follows {@link MemberSurvey#announceStop} of a member. */
  public void onPlannedStop(Consumer<Machine> action) {
    onPlannedStop = action;
  }

  private void openSingle(JoinOptions own) throws IOException {
    var none = new Machines(List.of());
    var keys = MemberKeys.generate(folder.cluster(), clock.instant());
    var self = own.applicant(keys, false).admitted(none, keys.fingerprint(), Optional.empty());
    var inviting = Membership.of(Membership.Stage.INVITING, keys).with(none.with(self));
    open(new MembershipFile(folder, config, inviting), self.address());
  }

  /**
   * Makes a token, which only this machine honours.
   *
   * @param ownAddress by which others reach a single server. Another address or AZ than before ends
   *     its earlier tokens
   * @throws IllegalArgumentException with the reason if the request is invalid
   */
  public Token invite(Terms terms, Optional<InetSocketAddress> ownAddress, Optional<String> ownAz)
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
      return invite(file.orElseThrow(), terms);
    } finally {
      lock.unlock();
    }
  }

  Token invite(MembershipFile member, Terms terms) throws IOException {
    var own = member.get();
    var self = own.self();
    var replaced =
        own.machines().all().stream()
            .filter(one -> terms.replaces.equals(Optional.of(one.name())) && !one.equals(self))
            .findFirst();
    if (terms.replaces.isPresent() && replaced.isEmpty()) {
      throw new IllegalArgumentException(
          "found no other machine '%s'; 'ninebark node list' shows all"
              .formatted(terms.replaces.get()));
    }
    var roles =
        terms.roles.isEmpty() ? replaced.map(Machine::roles).orElse(ProcessRole.ALL) : terms.roles;
    var now = clock.instant();
    var token = JoinToken.make(own.keys(), self.host(), self.port());
    var invitation =
        new Membership.Invitation(
            token.secretText(),
            now.plus(terms.validity),
            admission.orElseThrow().rootKeyCount(),
            terms.replaces,
            Optional.empty(),
            roles,
            terms.acceptedLosses);
    member.update(current -> current.withInvitation(invitation, now));
    return new Token(token, self, invitation.expiry(), roles);
  }

  /**
   * Restarts the last member of a cluster as a single server, as soon as these conditions allow.
   */
  public void leaveIfAlone(Admission.Conditions ofServer) throws IOException {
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

  final class Handler implements MemberPort.Handler {
    private final MembershipFile member;

    Handler(MembershipFile member) {
      this.member = member;
    }

    @Override
    public MemberKeys keys() {
      return member.get().keys();
    }

    @Override
    public List<Credential> credentials() {
      return Stream.<Credential>concat(
              options.secret().map(Credential.ClusterSecret::new).stream(),
              member.get().invitations().stream().map(one -> new Credential.Token(one.secret())))
          .toList();
    }

    @Override
    public boolean isMember(String key) {
      return member.get().machines().isMember(key);
    }

    @Override
    public String respond(String key, Optional<Credential> credential, String request) {
      var topic = request.lines().findFirst().orElse("");
      try {
        if (openTopics.containsKey(topic) && isMember(key)) {
          var asker = member.get().machines().withKey(key).orElseThrow();
          return AdminJson.write(
              openTopics.get(topic).apply(asker, request.substring(topic.length())));
        }
        if (topics.containsKey(topic)
            && isMember(key)
            && member.get().machines().withKey(key).filter(Machine::holdsKeys).isPresent()) {
          return AdminJson.write(topics.get(topic).apply(request.substring(topic.length())));
        }
        return AdminJson.write(
            credential.isPresent() ? admit(credential.get(), key, request) : greet(key, request));
      } catch (IOException unavailable) {
        return AdminJson.write(MemberReply.notYet(Failures.describe(unavailable)));
      } catch (IllegalArgumentException | JacksonException invalid) {
        return AdminJson.write(MemberReply.refused(Failures.describe(invalid)));
      }
    }

    private MemberReply admit(Credential credential, String key, String request)
        throws IOException {
      if (!member.get().self().holdsKeys()) {
        return MemberReply.notYet("it only stores, and so admits no machines");
      }
      var applicant = AdminJson.read(request, Applicant.class);
      var inviter = new Admission.Inviter(member, client, options.secret(), clock, restart);
      lock.lock();
      try {
        return admission.isPresent()
            ? admission.get().admit(inviter, credential, key, applicant)
            : MemberReply.notYet("it is starting");
      } finally {
        lock.unlock();
      }
    }

    private MemberReply greet(String key, String request) throws IOException {
      var known = member.get().machines().withKey(key).filter(one -> !one.isRemoved());
      if (known.isEmpty()) {
        return replyToOutsider(key);
      }
      if (request.equals(MemberSurvey.STOPPING)) {
        onPlannedStop.accept(known.get());
        return MemberReply.list(member.get().authoritativeList());
      }
      if (request.isEmpty()) {
        onSurvey.run();
        return MemberReply.list(member.get().machines());
      }
      var greeting = AdminJson.read(request, Greeting.class);
      if (greeting.self().version() > known.get().version() && !announcements.allows(key)) {
        return MemberReply.notYet("this machine has changed its address too often");
      }
      member.update(now -> now.withClaim(key, greeting.self()));
      var caller = member.get().machines().withKey(key).orElse(known.get());
      // Passing on what others have said would let one misled member mislead the next.
      var list = MemberReply.list(member.get().authoritativeList());
      var cluster = admission.flatMap(Admission::cluster);
      if (greeting.newDisks().isPresent() && cluster.isPresent()) {
        var disks = PeerLimits.limitDisks(greeting.newDisks().get(), PeerLimits::limit);
        return cluster.get().addDisks(caller, disks).map(list::withDisks).orElse(list);
      }
      return greeting.isStarting() && client.probe(caller, keys()) == MemberClient.Presence.RUNNING
          ? list.withRunningTwin()
          : list;
    }

    /** A removed machine learns only that it is removed. */
    private MemberReply replyToOutsider(String key) {
      return member
          .get()
          .authoritativeList()
          .withKey(key)
          .filter(Machine::isRemoved)
          .map(own -> MemberReply.list(new Machines(List.of(own))))
          .orElseGet(() -> MemberReply.refused("it does not know this machine"));
    }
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
