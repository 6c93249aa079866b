package ninebark.gateway.access.identities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.identities.Identities.Change;
import ninebark.gateway.access.sigv4.AccessKeys.AccessKey;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rotation of the root key, with the identities of several gateways. */
@Tag("gate")
class RootKeyRotationTest {
  private static final byte[] FIRST = new byte[RootKeys.KEY_BYTES];
  private static final int USERS = 230;

  /** There are an MFA device and a destination, and a configured account has a stored key too. */
  private static final int SECRETS = USERS + 3;

  @TempDir private Path folder;
  private final RocksMemory memory = new RocksMemory(32 << 20, 32 << 20);
  private RaftIndex index;
  private Instant now = Instant.now();

  /** Opens an index without a gateway, which would complete rotations in the background. */
  @BeforeEach
  void open() throws IOException {
    index = StandaloneIndex.open(folder, IndexLimits.DEFAULT, memory);
  }

  @AfterEach
  void close() throws IOException {
    index.close();
    memory.close();
  }

  private Identities gateway(RootKeys keys) throws IOException {
    return Identities.open(
        TestStore.accounts(), index, new SecretBox(keys), (_, _) -> {}, () -> now);
  }

  private static void addUsers(Identities identities, RootKeys keys) throws IOException {
    var secrets = new SecretBox(keys);
    var _ =
        identities.change(
            TestStore.ROOT,
            draft -> {
              for (int i = 0; i < USERS; i++) {
                var user = new IamResource.User();
                user.name = "user-" + i;
                user.id = "AIDA" + i;
                user.keys.add(
                    new IamResource.UserKey(
                        "AKIA" + i,
                        secrets.seal(SecretBox.Purpose.ACCESS_KEY, "secret-" + i),
                        true,
                        Instant.EPOCH,
                        IamResource.KeyLimits.NONE,
                        Optional.empty()));
                draft.add(user);
              }
              var device = new IamResource.MfaDevice();
              device.name = "phone";
              device.sealedSeed = secrets.seal(SecretBox.Purpose.MFA_SEED, "seed");
              draft.add(device);
              return draft;
            });
    identities.setDestination("queue", Optional.of("declaration"));
  }

  private static List<String> secrets(Identities identities) throws IOException {
    var _ = identities.refresh();
    return IntStream.range(0, USERS)
        .mapToObj(i -> identities.find("AKIA" + i, Optional.empty()))
        .flatMap(Optional::stream)
        .map(AccessKey::secret)
        .toList();
  }

  @Test
  void all_gateways_use_the_new_key_and_the_old_one_opens_no_secret() throws IOException {
    var keys = RootKeys.of(FIRST);
    var rotating = gateway(keys);
    addUsers(rotating, keys);
    var otherKeys = RootKeys.of(FIRST);
    var other = gateway(otherKeys);

    assertThat(rotating.rootKeyRotation().rotate()).isEqualTo(SECRETS);

    assertThat(secrets(other)).hasSize(USERS).isEqualTo(secrets(rotating));
    assertThat(otherKeys.newest().key()).isEqualTo(keys.newest().key()).isNotEqualTo(FIRST);
    assertThat(other.destinations()).containsEntry("queue", "declaration");
    var old = new SecretBox(FIRST);
    var sealed =
        rotating.commit(base ->
            new Change<>(
                base.rows().values().stream()
                    .flatMap(row -> row.accessKeys().stream())
                    .map(IamResource.UserKey::sealedSecret)
                    .toList(),
                Map.of()));
    assertThat(sealed)
        .hasSize(SECRETS - 2)
        .allMatch(text -> old.open(SecretBox.Purpose.ACCESS_KEY, text).isEmpty());
    var seed =
        rotating.commit(base ->
            new Change<>(
                base.rows().values().stream()
                    .filter(IamResource.MfaDevice.class::isInstance)
                    .map(row -> ((IamResource.MfaDevice) row).sealedSeed)
                    .findFirst()
                    .orElseThrow(),
                Map.of()));
    assertThat(old.open(SecretBox.Purpose.MFA_SEED, seed)).isEmpty();
    assertThat(new SecretBox(keys).open(SecretBox.Purpose.MFA_SEED, seed)).contains("seed");
  }

  @Test
  void another_gateway_completes_an_interrupted_rotation() throws IOException {
    var keys = RootKeys.of(FIRST);
    var interrupted = gateway(keys);
    addUsers(interrupted, keys);
    var created = RootKeys.Version.random();
    var _ =
        interrupted.commit(base ->
            new Change<>(
                created,
                RootKeyRotation.row(
                    base.rootKeys().withNew(new SecretBox(keys), List.of(created), now))));

    var other = gateway(RootKeys.of(FIRST));
    assertThat(secrets(other)).hasSize(USERS);
    assertThat(other.rootKeyRotation().finish()).isEqualTo(SECRETS);
    assertThat(interrupted.rootKeyRotation().finish()).isZero();
    assertThat(secrets(interrupted)).hasSize(USERS);
  }

  @Test
  void the_old_key_leads_to_the_new_one_for_thirty_days() throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    addUsers(gateway, keys);
    int _ = gateway.rootKeyRotation().rotate();
    now = now.plus(Duration.ofDays(29));
    int _ = gateway.rootKeyRotation().finish();
    assertThat(secrets(gateway(RootKeys.of(FIRST)))).hasSize(USERS);

    now = now.plus(Duration.ofDays(2));
    int _ = gateway.rootKeyRotation().finish();
    assertThatThrownBy(() -> gateway(RootKeys.of(FIRST)))
        .hasMessageContaining("is not the current root key");
    assertThat(secrets(gateway(keys))).hasSize(USERS);
  }

  @Test
  void a_version_from_the_configuration_of_one_gateway_reaches_the_others() throws IOException {
    var keys = RootKeys.of(FIRST);
    var running = gateway(keys);
    addUsers(running, keys);
    var given =
        new RootKeys(
            "given", List.of(new RootKeys.Version(FIRST), RootKeys.Version.random()), _ -> {});
    var restarted = gateway(given);
    assertThat(restarted.rootKeyRotation().finish()).isEqualTo(SECRETS);
    assertThat(secrets(running)).hasSize(USERS);
    assertThat(keys.newest().key()).isEqualTo(given.newest().key());
  }

  @Test
  void session_tokens_work_until_they_expire() throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    addUsers(gateway, keys);
    var token =
        new Session(
                "ASIA1",
                "secret",
                TestStore.ROOT.number(),
                "",
                "",
                "",
                List.of(),
                Map.of(),
                Map.of(),
                now,
                now.plus(Duration.ofDays(300)),
                TestStore.ACCESS_KEY)
            .seal(new SecretBox(keys));
    int _ = gateway.rootKeyRotation().rotate();
    now = now.plus(Duration.ofHours(35));
    assertThat(gateway.find("ASIA1", Optional.of(token))).isPresent();
    now = now.plus(Duration.ofHours(2));
    // The first gateway has the token in its cache.
    for (var each : List.of(gateway, gateway(keys))) {
      assertThatThrownBy(() -> each.find("ASIA1", Optional.of(token)))
          .hasMessageContaining("token");
    }
  }

  @Test
  void a_rotation_can_end_the_sessions_under_all_earlier_keys_at_every_gateway()
      throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    var other = gateway(RootKeys.of(FIRST));
    var first = tokenOfRootUser(keys.newest());
    int _ = gateway.rootKeyRotation().rotate();
    var second = tokenOfRootUser(keys.newest());
    var _ = other.refresh();
    for (var each : List.of(gateway, other)) {
      assertThat(each.find("ASIA1", first)).isPresent();
      assertThat(each.find("ASIA1", second)).isPresent();
    }

    int _ = gateway.rootKeyRotation().rotateAndEndSessions();

    // Neither a clock that is behind nor a later rotation brings them back.
    now = now.minus(Duration.ofHours(1));
    var third = tokenOfRootUser(keys.newest());
    int _ = gateway.rootKeyRotation().rotate();
    var _ = other.refresh();
    for (var each : List.of(gateway, other, gateway(RootKeys.of(FIRST)))) {
      assertThat(each.find("ASIA1", third)).isPresent();
      for (var ended : List.of(first, second)) {
        assertThatThrownBy(() -> each.find("ASIA1", ended)).hasMessageContaining("token");
      }
    }
  }

  @Test
  void a_key_that_the_operator_adds_ends_the_sessions_before_any_can_be_renewed()
      throws IOException {
    var keys = RootKeys.of(FIRST);
    var running = gateway(keys);
    var old = tokenOfRootUser(keys.newest());
    assertThat(running.find("ASIA1", old)).isPresent();
    now = now.plusSeconds(1);
    var added = RootKeys.Version.random();

    var restarted = gateway(new RootKeys("variable", List.of(keys.newest(), added), _ -> {}));

    var _ = running.refresh();
    for (var each : List.of(restarted, running)) {
      assertThat(each.find("ASIA1", tokenOfRootUser(added))).isPresent();
      assertThatThrownBy(() -> each.find("ASIA1", old)).hasMessageContaining("token");
    }
  }

  @Test
  void a_login_that_is_forged_with_a_future_date_is_not_renewed_under_the_new_key()
      throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    var sessions = new ConsoleSessions(gateway, new SecretBox(keys));
    var real = sessions.login(tokenOfRootUser(keys.newest()).orElseThrow());
    var nextYear = now.plus(Duration.ofDays(365));
    var forged = sessions.login(tokenOfRootUser(keys.newest(), "ASIA1", nextYear).orElseThrow());
    int _ = gateway.rootKeyRotation().rotate();
    now = now.plus(Duration.ofMinutes(45));

    assertThat(sessions.renewed(sessions.open(real, now).orElseThrow(), now)).isPresent();
    assertThat(sessions.renewed(sessions.open(forged, now).orElseThrow(), now)).isEmpty();
  }

  @Test
  void a_forged_session_cannot_pass_for_a_configured_key_such_as_that_of_the_command_line()
      throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    var id = TestStore.accounts().owner().keys().keySet().iterator().next();

    assertThatThrownBy(() -> gateway.find(id, tokenOfRootUser(keys.newest(), id, now)))
        .hasMessageContaining("token");
  }

  @Test
  void a_key_that_the_lost_store_had_replaced_forges_no_session_after_a_recovery()
      throws IOException {
    var keys = RootKeys.of(FIRST);
    var gateway = gateway(keys);
    var own = tokenOfRootUser(keys.newest());
    var saved = List.of(RootKeys.Version.random(), RootKeys.Version.random());

    gateway.rootKeyRotation().adopt(saved);

    assertThat(gateway.rootKeyRotation().missing(saved)).isEmpty();
    for (var each : List.of(gateway, gateway(RootKeys.of(FIRST)))) {
      assertThat(each.find("ASIA1", own)).isPresent();
      assertThat(each.find("ASIA1", tokenOfRootUser(keys.newest()))).isPresent();
      for (var version : saved) {
        assertThatThrownBy(() -> each.find("ASIA1", tokenOfRootUser(version)))
            .hasMessageContaining("token");
      }
    }
  }

  @Test
  void a_replaced_key_forges_no_session_in_a_new_store_that_starts_with_the_saved_key()
      throws IOException {
    var saved = List.of(RootKeys.Version.random(), RootKeys.Version.random());
    var gateway = gateway(new RootKeys("saved", saved, _ -> {}));

    assertThat(gateway.find("ASIA1", tokenOfRootUser(saved.getLast()))).isPresent();
    assertThatThrownBy(() -> gateway.find("ASIA1", tokenOfRootUser(saved.getFirst())))
        .hasMessageContaining("token");
  }

  /** Returns a token that needs no secret but one version of the root key. */
  private Optional<String> tokenOfRootUser(RootKeys.Version version) {
    return tokenOfRootUser(version, "ASIA1", now);
  }

  private Optional<String> tokenOfRootUser(RootKeys.Version version, String id, Instant issued) {
    return Optional.of(
        new Session(
                id,
                "secret",
                TestStore.ROOT.number(),
                "",
                "",
                "",
                List.of(),
                Map.of(),
                Map.of(),
                issued,
                now.plus(Duration.ofHours(1)),
                Session.DIRECTORY)
            .seal(new SecretBox(version.key())));
  }
}
