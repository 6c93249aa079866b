package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.identities.IamResource;
import ninebark.gateway.access.identities.IamResource.KeyUse;
import ninebark.gateway.access.identities.IamResource.Kind;
import ninebark.gateway.access.identities.IamResource.User;
import ninebark.gateway.access.identities.IamResource.UserKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The last uses of access keys, noted by two gateways. */
@Tag("gate")
class KeyUsesTest {
  private static final int USERS = 230;

  private TestStore store;
  private Identities gateway;
  private Identities other;
  private Instant now = Instant.parse("2026-12-21T12:00:00Z");

  @BeforeEach
  void open() throws IOException {
    store = TestStore.start();
    gateway = openGateway();
    other = openGateway();
    var _ =
        gateway.change(
            TestStore.ROOT,
            draft -> {
              for (int i = 0; i < USERS; i++) {
                var user = new User();
                user.name = "user-" + i;
                user.id = "AIDA" + i;
                user.keys.add(
                    new UserKey(
                        "AKIA" + i, "", true, now, IamResource.KeyLimits.NONE, Optional.empty()));
                draft.add(user);
              }
              return draft;
            });
  }

  @AfterEach
  void close() {
    store.close();
  }

  private Identities openGateway() throws IOException {
    return Identities.open(
        TestStore.accounts(), store.index, new SecretBox(new byte[32]), (_, _) -> {}, () -> now);
  }

  private Optional<KeyUse> lastUse(int user) throws IOException {
    return other
        .change(TestStore.ROOT, draft -> (User) draft.get(Kind.USER, "user-" + user))
        .keys
        .getFirst()
        .lastUse();
  }

  @Test
  void the_first_use_is_stored_at_once_and_later_ones_every_hour() throws IOException {
    gateway.noteUse("AKIA1", "s3", "eu-1");
    gateway.storeKeyUses();
    var first = new KeyUse(now, "s3", "eu-1");
    assertThat(lastUse(1)).contains(first);
    assertThat(lastUse(2)).isEmpty();

    now = now.plus(Duration.ofMinutes(59));
    long epoch = gateway.epoch();
    gateway.noteUse("AKIA1", "iam", "eu-2");
    gateway.storeKeyUses();
    assertThat(lastUse(1)).contains(first);
    assertThat(gateway.epoch()).isEqualTo(epoch);

    now = now.plus(Duration.ofMinutes(2));
    gateway.noteUse("AKIA1", "iam", "eu-2");
    gateway.storeKeyUses();
    assertThat(lastUse(1)).contains(new KeyUse(now, "iam", "eu-2"));
  }

  @Test
  void an_older_use_of_another_gateway_replaces_no_newer_one() throws IOException {
    other.noteUse("AKIA1", "s3", "old");
    now = now.plus(Duration.ofHours(2));
    gateway.noteUse("AKIA1", "s3", "new");
    gateway.storeKeyUses();
    other.storeKeyUses();
    assertThat(lastUse(1)).contains(new KeyUse(now, "s3", "new"));
  }

  @Test
  void the_uses_of_many_keys_are_stored_in_few_changes() throws IOException {
    long epoch = gateway.epoch();
    IntStream.range(0, USERS).forEach(user -> gateway.noteUse("AKIA" + user, "s3", ""));
    gateway.noteUse("AKIAUNKNOWN", "s3", "");
    gateway.storeKeyUses();
    for (int user = 0; user < USERS; user++) {
      assertThat(lastUse(user)).isPresent();
    }
    assertThat(gateway.epoch() - epoch).isEqualTo(3);
  }

  @Test
  void a_deleted_key_stays_deleted() throws IOException {
    gateway.noteUse("AKIA1", "s3", "");
    var _ =
        other.change(
            TestStore.ROOT,
            draft -> {
              draft.delete(Kind.USER, "user-1");
              return draft;
            });
    gateway.storeKeyUses();
    boolean exists = other.change(TestStore.ROOT, draft -> draft.has(Kind.USER, "user-1"));
    assertThat(exists).isFalse();
  }
}
