package ninebark.gateway.access.identities;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.Rate;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.ManagedPolicy;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.ReplicatedIdentities.Sent;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two stores that copy changes of their identities to each other. */
@Tag("gate")
class ReplicatedIdentitiesTest {
  private static final String ACCOUNT = TestStore.ROOT.number();

  private Site first;
  private Site second;

  /** A store with a clock and a root key of its own. */
  private static final class Site {
    private final SecretBox secrets;
    private final Identities identities;
    private final List<String> messages = new ArrayList<>();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private Sent sent = Sent.NOTHING;

    Site(int rootKey) throws IOException {
      var key = new byte[32];
      key[0] = (byte) rootKey;
      secrets = new SecretBox(key);
      identities =
          Identities.open(
              TestStore.accounts(), new MemoryIndex(), secrets, (_, _) -> {}, () -> now);
    }

    void change(Consumer<IdentityDraft> action) throws IOException {
      now = now.plusMillis(1);
      var _ =
          identities.change(
              TestStore.ROOT,
              draft -> {
                action.accept(draft);
                return draft;
              });
    }

    void changeUser(String name, Consumer<User> action) throws IOException {
      change(draft -> action.accept((User) draft.edit(Kind.USER, name)));
    }

    void addUser(String name, String... keys) throws IOException {
      change(draft -> {
        var user = new User();
        for (var key : keys) {
          user.keys.add(key(key));
        }
        draft.add(user, name, now);
      });
    }

    UserKey key(String id) {
      return UserKey.of(id, "secret-" + id, true, now, IamResource.KeyLimits.NONE, secrets);
    }

    void removeUser(String name) throws IOException {
      change(draft -> draft.delete(Kind.USER, name));
    }

    void sendTo(Site other) throws Exception {
      if (identities.shared().hasChanged(sent) || !sent.different().isEmpty()) {
        sent =
            identities
                .shared()
                .send(
                    sent,
                    changes -> {
                      messages.add(changes);
                      return IamResourceFormat.encode(other.identities.shared().merge(changes));
                    });
      }
    }

    boolean accepts(String key) throws IOException {
      return identities
          .find(key, Optional.empty())
          .filter(found -> found.secret().equals("secret-" + key))
          .isPresent();
    }

    Map<String, Optional<String>> documents() {
      var documents = new TreeMap<String, Optional<String>>();
      var base = identities.snapshot();
      for (var name : base.rows().keySet()) {
        documents.put(name, ReplicatedIdentity.of(base, name, secrets).document());
      }
      return documents;
    }
  }

  @BeforeEach
  void open() throws IOException {
    first = new Site(1);
    second = new Site(2);
  }

  private void exchange() throws Exception {
    for (int round = 0; round < 3; round++) {
      first.sendTo(second);
      second.sendTo(first);
    }
  }

  @Test
  void the_other_site_can_send_the_certificates_of_a_destination_but_cannot_name_a_file()
      throws Exception {
    var withText = "{\"authority\":\"-----BEGIN CERTIFICATE-----\"}";
    first.identities.setDestination("text", Optional.of(withText));
    first.identities.setDestination("public", Optional.of("{\"authority\":null}"));
    first.identities.setDestination("file", Optional.of("{\"authority\":\"file:///etc/ca\"}"));
    exchange();

    assertThat(second.identities.destinations()).containsOnlyKeys("text", "public");
    assertThat(first.sent.different().values()).singleElement().asString().contains("a file");

    first.now = first.now.plusMillis(1);
    first.identities.setDestination("file", Optional.of(withText));
    exchange();

    assertThat(second.identities.destinations()).containsEntry("file", withText);
    assertThat(first.sent.different()).isEmpty();
  }

  @Test
  void a_user_has_the_same_key_at_the_other_site_until_the_user_is_removed() throws Exception {
    first.addUser("anna", "anna-key");
    exchange();
    assertThat(second.accepts("anna-key")).isTrue();
    first.removeUser("anna");
    exchange();
    assertThat(second.accepts("anna-key")).isFalse();
    assertThat(first.accepts("anna-key")).isFalse();
  }

  @Test
  void revoked_rights_stay_revoked_although_the_other_site_changed_the_user_later()
      throws Exception {
    first.addUser("anna", "lost", "disabled", "kept");
    first.changeUser("anna", user -> user.attachedPolicies.add(BuiltInPolicies.ADMINISTRATOR));
    exchange();
    first.changeUser(
        "anna",
        user -> {
          user.keys.removeIf(key -> key.id().equals("lost"));
          user.keys.replaceAll(key -> key.id().equals("disabled") ? key.withActive(false) : key);
          user.attachedPolicies.clear();
        });
    second.now = second.now.plus(Duration.ofHours(1));
    second.identities.noteUse("disabled", "s3", "");
    second.identities.storeKeyUses();
    second.changeUser("anna", user -> user.keys.add(second.key("new")));
    second.changeUser("anna", user -> user.tags.put("team", "web"));
    exchange();
    for (var site : List.of(first, second)) {
      assertThat(site.accepts("lost")).isFalse();
      assertThat(site.accepts("disabled")).isFalse();
      assertThat(site.accepts("kept")).isTrue();
      assertThat(site.accepts("new")).isTrue();
      assertThat(site.documents().get(ACCOUNT + "/user/anna").orElseThrow())
          .contains("web")
          .doesNotContain("Administrator");
    }
  }

  @Test
  void a_key_stays_revoked_although_the_other_site_has_renamed_its_user() throws Exception {
    first.addUser("anna", "lost", "kept");
    exchange();
    first.change(draft -> {
      var anna = (User) draft.edit(Kind.USER, "anna");
      draft.delete(Kind.USER, "anna");
      anna.name = "anna2";
      draft.add(anna);
    });
    second.changeUser("anna", user -> user.keys.removeIf(key -> key.id().equals("lost")));
    exchange();
    for (var site : List.of(first, second)) {
      assertThat(site.accepts("lost")).isFalse();
      assertThat(site.accepts("kept")).isTrue();
      assertThat(site.documents()).containsKey(ACCOUNT + "/user/anna2");
      assertThat(site.documents()).doesNotContainKey(ACCOUNT + "/user/anna");
    }
  }

  @Test
  void two_users_of_the_same_name_stay_apart_until_one_is_removed() throws Exception {
    first.addUser("backup", "key-1");
    second.addUser("backup", "key-2");
    exchange();
    assertThat(first.sent.different()).containsKey(ACCOUNT + "/user/backup");
    assertThat(first.accepts("key-1") && second.accepts("key-2")).isTrue();
    assertThat(first.accepts("key-2") || second.accepts("key-1")).isFalse();
    first.removeUser("backup");
    exchange();
    assertThat(first.sent.different()).isEmpty();
    assertThat(first.accepts("key-2") && second.accepts("key-2")).isTrue();
  }

  @Test
  void no_copy_takes_the_access_key_of_another_user_or_the_root_user() throws Exception {
    second.addUser("ben", "common");
    first.addUser("eve", "common", "own");
    // A store with other root keys can have such a user.
    first.changeUser("eve", user -> user.keys.add(first.key(TestStore.ACCESS_KEY)));
    first.sendTo(second);
    assertThat(first.sent.different().get(ACCOUNT + "/user/eve")).contains("another user");
    assertThat(second.accepts("own")).isTrue();
    assertThat(second.documents().get(ACCOUNT + "/user/eve").orElseThrow())
        .doesNotContain("common", TestStore.ACCESS_KEY);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void both_sites_end_equal_after_any_changes_cuts_and_repeated_messages(long seed)
      throws Exception {
    var random = new Random(seed);
    var revoked = new HashSet<String>();
    var sites = List.of(first, second);
    for (int step = 0; step < 150; step++) {
      int at = random.nextInt(2);
      var site = sites.get(at);
      site.now = site.now.plusMillis(random.nextInt(50));
      switch (random.nextInt(12)) {
        case 0 -> site.sendTo(sites.get(1 - at));
        case 1 -> {
          if (!site.messages.isEmpty()) {
            var old = site.messages.get(random.nextInt(site.messages.size()));
            var _ = sites.get(1 - at).identities.shared().merge(old);
          }
        }
        case 2 ->
            site.identities.setRate(
                new Rate.Target(ACCOUNT, Rate.Scope.ACCOUNT, ""),
                random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(new Rate(Optional.of(1L + step), Optional.empty())));
        case 3 -> changePolicy(site, at, step, random);
        default -> changeUser(site, at, step, random, revoked);
      }
    }
    exchange();
    assertThat(first.documents()).isEqualTo(second.documents());
    assertThat(first.sent.different()).isEmpty();
    for (var key : revoked) {
      assertThat(first.accepts(key)).describedAs(key).isFalse();
      assertThat(second.accepts(key)).describedAs(key).isFalse();
    }
    long epoch = first.identities.epoch();
    exchange();
    assertThat(first.identities.epoch()).isEqualTo(epoch);
  }

  private static void changePolicy(Site site, int at, int step, Random random) throws IOException {
    site.change(draft -> {
      var name = "policy-" + at;
      if (!draft.has(Kind.POLICY, name)) {
        var policy = new ManagedPolicy();
        policy.replaceDocument("text " + step, "", site.now);
        draft.add(policy, name, site.now);
      } else if (random.nextInt(3) == 0) {
        draft.delete(Kind.POLICY, name);
      } else {
        ((ManagedPolicy) draft.edit(Kind.POLICY, name))
            .replaceDocument("text " + step, "", site.now);
      }
    });
  }

  /** Creates, changes or removes a user. Each name is created at one site only. */
  private static void changeUser(Site site, int at, int step, Random random, Set<String> revoked)
      throws IOException {
    var name = "user-" + random.nextInt(4);
    var row = site.identities.snapshot().find(ACCOUNT + "/user/" + name);
    var added = "key-" + step;
    if (row.isEmpty()) {
      if (name.hashCode() % 2 == at) {
        site.addUser(name, added);
      }
      return;
    }
    if (random.nextInt(8) == 0) {
      row.get().accessKeys().forEach(key -> revoked.add(key.id()));
      site.removeUser(name);
      return;
    }
    site.changeUser(
        name,
        user -> {
          switch (random.nextInt(6)) {
            case 0 -> user.keys.add(site.key(added));
            case 1 -> {
              if (!user.keys.isEmpty()) {
                revoked.add(user.keys.removeFirst().id());
              }
            }
            case 2 ->
                user.keys.replaceAll(key -> {
                  revoked.add(key.id());
                  return key.withActive(false);
                });
            case 3 -> user.groups.add("group-" + random.nextInt(3));
            case 4 -> user.groups.clear();
            default -> user.tags.put("tag-" + random.nextInt(3), "" + step);
          }
        });
  }
}
