package ninebark.deploy.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.process.OpenResources;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.trust.Credential;
import ninebark.storagenode.trust.JoinToken;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;
import ninebark.storagenode.trust.ProcessRole;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The promises of tokens and secrets, with real connections and files, but without stores. */
@Tag("gate")
class JoiningTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final String SECRET = "0123456789abcdef0123456789abcdef";
  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;

  @TempDir Path folder;
  private final OpenResources resources = new OpenResources();
  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final AtomicInteger restartCount = new AtomicInteger();
  private final RootKeys rootKeys = RootKeys.of(RootKeys.Version.random().key());
  private final RootCredentials credentials =
      new RootCredentials(
          "ROOT", " a secret\\n with a backslash", RootCredentials.Source.ENVIRONMENT);
  private final InetSocketAddress address = freeAddress();
  private DataFolder data;
  private MembershipFile file;
  private MemberServer server;
  private Map<String, String> environment = Map.of();
  private Optional<String> obstacle = Optional.empty();
  private Optional<Admission.Cluster> cluster = Optional.empty();

  @BeforeEach
  void createServer() throws IOException {
    data = resources.add(DataFolder.open(folder.resolve("first")));
    server =
        resources.add(
            new MemberServer(
                data,
                CONFIG,
                withSecret(SECRET, address),
                now::get,
                restartCount::incrementAndGet));
    startGateway();
  }

  @AfterEach
  void close() {
    resources.close();
  }

  private void startGateway() throws IOException {
    server.admitWith(
        new Admission(
            new Admission.StoreKeys(
                data.rootKey(CONFIG, environment), rootKeys, Optional.of(credentials)),
            Optional.of(new Admission.Gateway(() -> obstacle, (_, _, _, _, _) -> "", cluster))));
  }

  /** Makes the server a running member, whose list is only in its file. */
  private void beMember() throws IOException {
    var keys = MemberKeys.generate(data.cluster(), Instant.now());
    var self = Machine.of("first", "a", address, keys.fingerprint(), ProcessRole.ALL);
    var own = Membership.of(Membership.Stage.MEMBER, keys).with(new Machines(List.of(self)));
    file = new MembershipFile(data, CONFIG, own);
    server.open(file, address);
    cluster =
        Optional.of(
            new Admission.Cluster() {
              @Override
              public boolean isGrowing() {
                return false;
              }

              @Override
              public Optional<Set<DiskId>> addDisks(Machine machine, List<DiskLocation> disks) {
                return Optional.of(Set.of());
              }

              @Override
              public Machines machines() {
                return file.get().machines();
              }

              @Override
              public void add(Machine machine, Set<JoinReview.Loss> accepted) throws IOException {
                file.learn(new Machines(List.of(machine)));
              }

              @Override
              public Optional<String> removeReplaced(Machine machine) throws IOException {
                add(machine.removed(), Set.of());
                return Optional.empty();
              }
            });
    startGateway();
  }

  private static InetSocketAddress freeAddress() {
    try {
      return InetSocketAddress.createUnresolved("127.0.0.1", FreePorts.findConsecutive(3));
    } catch (IOException none) {
      throw new UncheckedIOException(none);
    }
  }

  private static JoinOptions withToken(JoinToken token, InetSocketAddress own) {
    return new JoinOptions(
        Optional.of(token),
        Optional.empty(),
        List.of(),
        Optional.of(own),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Set.of(),
        false);
  }

  private static JoinOptions withSecret(
      String secret, InetSocketAddress own, InetSocketAddress... peers) {
    return new JoinOptions(
        Optional.empty(),
        Optional.of(secret),
        List.of(peers),
        Optional.of(own),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Set.of(),
        false);
  }

  private JoinToken invite() throws IOException {
    return invite(Set.of(), Optional.empty());
  }

  private JoinToken invite(Set<ProcessRole> roles, Optional<String> replaces) throws IOException {
    var terms = new MemberServer.Terms(HOUR, roles, replaces, Set.of());
    return server.invite(terms, Optional.empty(), Optional.empty()).token();
  }

  private Membership join(String name, JoinToken token) throws IOException {
    return join(name, withToken(token, freeAddress()));
  }

  private Membership join(String name, JoinOptions options) throws IOException {
    try (var own = DataFolder.open(folder.resolve(name))) {
      return Joining.run(own, CONFIG, options, Map.of()).orElseThrow();
    }
  }

  private static MemberKeys strangerKeys() throws IOException {
    return MemberKeys.generate(UUID.randomUUID(), Instant.now());
  }

  /** Asks the first machine to admit a machine with these keys at this address. */
  private MemberReply apply(MemberKeys keys, MemberPort.Peer peer, InetSocketAddress own)
      throws IOException {
    var applicant = withSecret(SECRET, own).applicant(keys, false);
    return MemberClient.OVER_NETWORK.apply(address, keys, peer, applicant);
  }

  /** A port that answers every caller as a member would, and has none of the secrets. */
  private record Impostor(MemberKeys keys, List<String> requests) implements MemberPort.Handler {
    @Override
    public List<Credential> credentials() {
      return List.of();
    }

    @Override
    public boolean isMember(String key) {
      return true;
    }

    @Override
    public String respond(String key, Optional<Credential> credential, String request) {
      requests.add(request);
      return AdminJson.write(MemberReply.list(new Machines(List.of())));
    }
  }

  private Impostor listen(InetSocketAddress at, MemberKeys keys) throws IOException {
    var handler = new Impostor(keys, new CopyOnWriteArrayList<>());
    resources.add(MemberPort.open(Machine.joinAddress(at), handler));
    return handler;
  }

  @Test
  void a_token_gives_a_machine_the_cluster_and_all_its_keys() throws IOException {
    beMember();
    var joined = join("second", invite());

    assertThat(joined.machines()).isEqualTo(file.get().machines());
    assertThat(joined.machines().members()).hasSize(2);
    try (var second = DataFolder.open(folder.resolve("second"))) {
      assertThat(second.cluster()).isEqualTo(data.cluster());
      assertThat(Membership.read(second.root())).contains(joined);
      assertThat(second.rootKey(CONFIG, Map.of()).require(() -> {}).newest().key())
          .isEqualTo(rootKeys.newest().key());
      assertThat(RootCredentials.find(Map.of(), second.credentials()).orElseThrow().secretKey())
          .isEqualTo(credentials.secretKey());
    }
  }

  @Test
  void a_token_admits_one_machine_which_may_repeat_its_interrupted_request() throws IOException {
    beMember();
    var token = invite();
    var own = withToken(token, freeAddress());
    var joined = join("second", own);
    // The machine stopped before it had saved the reply.
    Membership.of(Membership.Stage.JOINING, joined.keys()).write(folder.resolve("second"));

    assertThatThrownBy(() -> join("third", token))
        .isInstanceOf(NotAdmittedException.class)
        .hasMessageContaining("has used the token");
    assertThat(folder.resolve("third/root.key")).doesNotExist();
    assertThat(join("second", own)).isEqualTo(joined);
    assertThat(Membership.read(data.root()).orElseThrow().invitations())
        .as("a restart of the member does not make the token valid again")
        .allMatch(invitation -> invitation.usedBy().isPresent());
  }

  @Test
  void a_token_expires_and_the_machine_can_join_with_a_new_token() throws IOException {
    beMember();
    var token = invite();
    now.set(now.get().plus(HOUR).plusSeconds(1));

    assertThatThrownBy(() -> join("second", token)).hasMessageContaining("the token has expired");
    assertThatThrownBy(() -> join("second", JoinOptions.NONE))
        .hasMessageContaining("has begun to join");
    assertThat(join("second", invite()).machines().members()).hasSize(2);
  }

  @Test
  void a_rotation_of_the_root_key_ends_the_unused_tokens() throws IOException {
    beMember();
    var token = invite();
    rootKeys.add(RootKeys.Version.random());

    assertThatThrownBy(() -> join("second", token)).hasMessageContaining("root key was replaced");
    assertThat(join("second", invite()).machines().members()).hasSize(2);
  }

  @Test
  void a_machine_sends_nothing_to_a_server_of_another_authority() throws IOException {
    var other = freeAddress();
    var impostor = listen(other, strangerKeys());
    var token = JoinToken.make(strangerKeys(), "127.0.0.1", other.getPort());

    assertThatThrownBy(() -> join("second", token))
        .hasMessageContaining("does not belong to the cluster of this token");
    assertThat(impostor.requests).isEmpty();
  }

  @Test
  void a_former_member_with_the_authority_can_neither_admit_a_machine_nor_read_its_token()
      throws IOException {
    var other = freeAddress();
    var keys = strangerKeys();
    var impostor = listen(other, keys);
    var token = JoinToken.make(keys, "127.0.0.1", other.getPort());

    assertThatThrownBy(() -> join("second", token)).hasMessageContaining("not know this token");
    assertThat(impostor.requests).singleElement().asString().doesNotContain(token.secretText());
  }

  @Test
  void a_caller_without_a_secret_gets_neither_keys_nor_the_list() throws IOException {
    beMember();
    var member = new MemberPort.Peer.WithKey(file.get().keys().fingerprint());

    var reply = apply(strangerKeys(), member, freeAddress());
    assertThat(reply).isEqualTo(MemberReply.refused("it does not know this machine"));
    var guess = new MemberPort.Peer.WithSecret(SECRET + "x");
    assertThatThrownBy(() -> apply(strangerKeys(), guess, address))
        .hasMessageContaining("another secret");
    assertThat(file.get().machines().members()).hasSize(1);
  }

  @Test
  void a_root_key_that_is_in_no_file_goes_to_no_machine_that_would_write_it() throws IOException {
    beMember();
    environment = Map.of(RootKey.VARIABLE, "ab".repeat(32));
    startGateway();

    assertThatThrownBy(() -> join("second", invite())).hasMessageContaining("'key-service'");
    assertThat(folder.resolve("second/root.key")).doesNotExist();
  }

  @Test
  void a_single_server_changes_only_when_a_machine_with_a_token_can_be_reached()
      throws IOException {
    var peer = new MemberPort.Peer.WithToken(invite());
    var keys = strangerKeys();
    var own = freeAddress();

    assertThat(apply(keys, peer, own).reason()).contains("cannot reach this machine");
    assertThat(Membership.read(data.root())).isEmpty();
    assertThat(restartCount).hasValue(0);

    var _ = listen(own, keys);
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(apply(keys, peer, own).secrets()).isEmpty();
    }
    assertThat(Membership.read(data.root()).orElseThrow().stage())
        .isEqualTo(Membership.Stage.CONVERTING);
    assertThat(restartCount).hasValue(1);
  }

  @Test
  void an_empty_machine_at_the_address_of_a_member_replaces_it_under_a_new_name()
      throws IOException {
    beMember();
    var options = withSecret(SECRET, freeAddress(), address);
    var before = join("second", options).self();

    var after = join("emptied", options);
    assertThat(after.self().name()).isNotEqualTo(before.name());
    assertThat(after.self().az()).isEqualTo(before.az());
    assertThat(after.machines().removed()).containsExactly(before.removed());
  }

  @Test
  void an_emptied_machine_keeps_its_az_after_an_attempt_that_only_removed_its_former_self()
      throws IOException {
    beMember();
    var options = withSecret(SECRET, freeAddress(), address);
    var before = join("second", options).self();
    file.learn(new Machines(List.of(before.removed())));

    assertThat(join("emptied", options).self().az()).isEqualTo(before.az());
  }

  @Test
  void a_token_removes_only_the_machine_that_it_names() throws IOException {
    beMember();
    var own = freeAddress();
    var before = join("second", withToken(invite(), own)).self();

    assertThatThrownBy(() -> join("third", withToken(invite(), own)))
        .hasMessageContaining("--replace " + before.name());
    assertThat(file.get().machines().members()).contains(before);

    var named = invite(Set.of(), Optional.of(before.name()));
    assertThat(join("third", withToken(named, own)).machines().removed())
        .containsExactly(before.removed());
  }

  @Test
  void a_token_also_expires_for_a_machine_that_has_tried_it_without_being_admitted()
      throws IOException {
    var peer = new MemberPort.Peer.WithToken(invite());
    var keys = strangerKeys();
    var own = freeAddress();
    var _ = listen(own, keys);
    assertThat(apply(keys, peer, own).reason()).contains("starting");

    now.set(now.get().plus(HOUR).plusSeconds(1));

    assertThat(apply(keys, peer, own).reason()).contains("has expired");
  }

  @Test
  void the_secret_converts_no_server_that_would_refuse_to_make_a_token() throws IOException {
    obstacle = Optional.of("objects are still moving");
    var keys = strangerKeys();
    var own = freeAddress();
    var _ = listen(own, keys);

    var reply = apply(keys, new MemberPort.Peer.WithSecret(SECRET), own);

    assertThat(reply).isEqualTo(MemberReply.notYet("objects are still moving"));
    assertThat(Membership.read(data.root())).isEmpty();
    assertThat(restartCount).hasValue(0);
  }

  @Test
  void the_first_peer_founds_no_cluster_while_another_peer_has_one() throws IOException {
    beMember();
    var own = freeAddress();

    var joined = join("second", withSecret(SECRET, own, own, address));
    assertThat(joined.keys().cluster()).isEqualTo(data.cluster());
    assertThat(FirstMember.isMarked(folder.resolve("second/index"))).isFalse();
  }

  @Test
  void a_removed_machine_is_locked_out_although_it_can_sign_any_certificate() throws Exception {
    beMember();
    var second = join("second", invite());
    var own = file.get().keys();
    var trust =
        own.credentials(
                "first",
                ProcessRole.ALL,
                Instant.now(),
                (key, claimed) -> file.get().machines().confirm(key, claimed))
            .trust(Set.of(ProcessRole.GATEWAY), ProcessRole.STORAGE);
    var genuine = chain(second.keys(), second.self().name());
    trust.checkClientTrusted(genuine, "EC");

    file.learn(new Machines(List.of(second.self().removed())));
    // An outdated list does not bring the machine back.
    file.learn(second.machines());
    var newKeys = strangerKeys().withAuthority(own.authorityCertificate(), own.authorityKey());
    for (var chain : List.of(genuine, chain(second.keys(), "first"), chain(newKeys, "first"))) {
      assertThatThrownBy(() -> trust.checkClientTrusted(chain, "EC"))
          .hasMessageContaining("not on the list");
      assertThatThrownBy(() -> trust.checkServerTrusted(chain, "UNKNOWN"))
          .hasMessageContaining("not on the list");
    }
    var withToken = new MemberPort.Peer.WithToken(invite());
    assertThat(apply(second.keys(), withToken, freeAddress()).reason()).contains("was removed");
  }

  private X509Certificate[] chain(MemberKeys keys, String name) throws IOException {

    return new X509Certificate[] {
      keys.credentials(name, ProcessRole.ALL, Instant.now(), (_, _) -> true).certificate()
    };
  }

  @Test
  void members_accept_each_other_whatever_their_clocks_show() throws Exception {
    var keys = strangerKeys();
    var trust =
        keys.credentials("first", ProcessRole.ALL, Instant.now(), (_, _) -> true)
            .trust(Set.of(ProcessRole.INDEX), ProcessRole.INDEX);
    for (var clock : List.of(Instant.EPOCH, Instant.now().plus(Duration.ofDays(20 * 365)))) {
      var wrong = keys.credentials("second", ProcessRole.ALL, clock, (_, _) -> true);
      trust.checkClientTrusted(new X509Certificate[] {wrong.certificate()}, "EC");
      trust.checkServerTrusted(new X509Certificate[] {wrong.certificate()}, "UNKNOWN");
    }
    assertThatThrownBy(() -> trust.checkClientTrusted(chain(strangerKeys(), "first"), "EC"))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void a_member_with_a_forged_list_gets_the_real_one_with_a_new_token() throws IOException {
    beMember();
    var own = freeAddress();
    var node = join("node", withToken(inviteStorage(), own));
    var thief = Machine.of("thief", "a", freeAddress(), "key of a thief", ProcessRole.ALL);
    var forged = node.with(node.machines().with(thief).with(file.get().self().removed()));
    forged.write(folder.resolve("node"));

    assertThat(join("node", withToken(inviteStorage(), own))).isEqualTo(forged);
    assertThatThrownBy(() -> rejoin("node", JoinToken.make(strangerKeys(), "127.0.0.1", 1)))
        .hasMessageContaining("belongs to another cluster");
    assertThat(rejoin("node", inviteStorage())).isEqualTo(node);
    assertThat(Membership.read(folder.resolve("node"))).contains(node);
  }

  private Membership rejoin(String name, JoinToken token) throws IOException {
    var none = Optional.<String>empty();
    return join(
        name,
        new JoinOptions(
            Optional.of(token),
            none,
            List.of(),
            Optional.empty(),
            none,
            none,
            none,
            Set.of(),
            true));
  }

  @Test
  void a_clone_is_refused_if_another_member_reaches_its_original() throws IOException {
    beMember();
    var own = freeAddress();
    var second = join("second", withToken(invite(), own));
    var folderOfClone = resources.add(DataFolder.open(folder.resolve("clone")));
    // As behind NAT, the clone keeps its address, and so it does not look for the original itself.
    ThrowingCallable start =
        () -> {
          try (var port =
              new MemberServer(folderOfClone, CONFIG, JoinOptions.NONE, now::get, () -> {})) {
            var copy = new MembershipFile(folderOfClone, CONFIG, second);
            var exchange = new ListExchange(copy, MemberClient.OVER_NETWORK, List.of());
            new OwnEntry(copy, JoinOptions.NONE, exchange, port).update();
          }
        };
    assertThatCode(start).doesNotThrowAnyException();

    var _ = listen(own, second.keys());

    assertThatThrownBy(start).hasMessageContaining("is a clone");
  }

  @Test
  void a_machine_that_accepts_connections_and_says_nothing_does_not_count_as_stopped()
      throws IOException {
    var keys = strangerKeys();
    var machine = Machine.of("b", "b", freeAddress(), keys.fingerprint(), ProcessRole.ALL);
    var client = MemberClient.OVER_NETWORK;
    assertThat(client.probe(machine, keys)).isEqualTo(MemberClient.Presence.ABSENT);

    try (var _ =
        new ServerSocket(machine.joinAddress().getPort(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(client.probe(machine, keys)).isEqualTo(MemberClient.Presence.UNKNOWN);
    }

    var _ = listen(machine.address(), keys);
    assertThat(client.probe(machine, keys)).isEqualTo(MemberClient.Presence.RUNNING);
  }

  @Test
  void a_member_cannot_change_its_address_without_end() throws IOException {
    beMember();
    var node = join("node", inviteStorage());

    for (int version = 1; version <= 30; version++) {
      var moved = node.self().changed(JoinOptions.parseAddress("n" + version), Set.of(), version);
      var greeting = AdminJson.write(new Greeting(moved, Optional.empty(), false));
      var _ = MemberClient.OVER_NETWORK.ask(file.get().self(), node.keys(), greeting);
    }

    assertThat(file.get().machines().withKey(node.self().key()).orElseThrow().version())
        .isBetween(10L, 29L);
  }

  @Test
  void a_damaged_membership_is_refused_and_never_taken_for_a_single_server() throws IOException {
    Membership.of(Membership.Stage.MEMBER, strangerKeys()).write(data.root());
    var saved = data.root().resolve(DataFolder.MEMBERSHIP);
    Files.writeString(saved, Files.readString(saved).replace("\"member\"", "\"joining\""));

    assertThatThrownBy(() -> Membership.read(data.root())).hasMessageContaining("is damaged");
  }

  private JoinToken inviteStorage() throws IOException {
    return invite(Set.of(ProcessRole.STORAGE), Optional.empty());
  }

  @Test
  void a_machine_that_only_stores_gets_no_key_however_it_asks() throws IOException {
    beMember();
    var token = inviteStorage();
    var options = withToken(token, freeAddress());
    var keys = join("node", options).keys();
    var modest = options.applicant(keys, true);

    for (var applicant : List.of(modest, modest.withRoles(ProcessRole.ALL))) {
      for (var peer :
          List.of(new MemberPort.Peer.WithToken(token), new MemberPort.Peer.WithSecret(SECRET))) {
        assertThat(
                MemberPort.ask(
                    Machine.joinAddress(address), keys, peer, AdminJson.write(applicant), HOUR))
            .doesNotContain(
                file.get().keys().authorityKey(),
                HexFormat.of().formatHex(rootKeys.newest().key()),
                "backslash");
      }
    }
  }

  @Test
  void the_list_decides_the_roles_of_a_member_and_not_its_certificate() throws Exception {
    beMember();
    var node = join("node", inviteStorage());
    var own = file.get().keys();
    var trust =
        own.credentials("first", ProcessRole.ALL, Instant.now(), file.get().machines()::confirm)
            .trust(ProcessRole.ALL, ProcessRole.STORAGE);
    trust.checkClientTrusted(chain(node.keys(), node.self().name()), "EC");

    // A removed machine could pass the authority's key on.
    var forged =
        chain(
            node.keys().withAuthority(own.authorityCertificate(), own.authorityKey()),
            node.self().name());
    assertThatThrownBy(() -> trust.checkClientTrusted(forged, "EC"))
        .hasMessageContaining("not on the list");
  }
}
