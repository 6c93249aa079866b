package ninebark.gateway.services.kms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.DocumentMemory;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.EncryptionContext;
import ninebark.gateway.s3.backend.ObjectKeys;
import ninebark.metadata.AccountId;
import ninebark.metadata.StoreTime;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys as S3 uses them for objects. */
@Tag("gate")
class KmsKeysTest {
  private static final SecretBox SECRETS = new SecretBox(new byte[32]);
  private static final KeyFactory FACTORY = new KeyFactory(SECRETS, "us-east-1");

  private static TestStore store;
  private static Identities identities;
  private static KmsKeys keys;

  @BeforeAll
  static void open() throws IOException {
    store = TestStore.start();
    identities =
        Identities.open(TestStore.accounts(), store.index, SECRETS, (_, _) -> {}, Instant::now);
    keys = new KmsKeys(identities, SECRETS, "us-east-1");
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static Principal rootOf(AccountId account) {
    return identities.principal("arn:aws:iam::" + account.number() + ":root").orElseThrow();
  }

  private static S3Request request(Principal principal) {
    return new S3Request(
        S3Operation.PUT_OBJECT,
        "id",
        principal,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        QueryParameters.NONE,
        Headers.EMPTY,
        Payload.NONE,
        new NoMemory(),
        new RequestOrigin(Optional.empty(), true, Optional.empty(), ""),
        Instant.now());
  }

  private static final class NoMemory implements DocumentMemory {
    @Override
    public void reserveBody(int bytes) {}

    @Override
    public void reserveTree(int documentBytes) {}

    @Override
    public void reserveExtents(long bytes) {}

    @Override
    public void close() {}
  }

  private static KmsKey create() throws IOException {
    return identities.change(
        TestStore.ROOT,
        draft -> {
          var key = FACTORY.create(draft.account(), Instant.now());
          draft.add(key);
          return key;
        });
  }

  private static void change(KmsKey key, Consumer<KmsKey> edit) throws IOException {
    var _ =
        identities.change(
            TestStore.ROOT,
            draft -> {
              edit.accept(draft.editKey(key.name));
              return key;
            });
  }

  private static void assertRefused(S3Error error, Principal principal, String requested) {
    assertThatThrownBy(
            () -> keys.forWriting(request(principal), requested, EncryptionContext.EMPTY))
        .isInstanceOfSatisfying(
            S3Exception.class, refused -> assertThat(refused.error()).isEqualTo(error));
  }

  @Test
  void each_account_has_a_default_key_that_is_made_once() throws IOException {
    var mine =
        keys.forWriting(
            request(rootOf(TestStore.ROOT)), ObjectKeys.S3_ALIAS, EncryptionContext.EMPTY);
    var again =
        keys.forReading(request(rootOf(TestStore.ROOT)), mine.arn(), EncryptionContext.EMPTY);
    var other =
        keys.forWriting(
            request(rootOf(TestStore.OTHER)), ObjectKeys.S3_ALIAS, EncryptionContext.EMPTY);

    assertThat(mine.secret()).hasSize(32).isEqualTo(again.secret()).isNotEqualTo(other.secret());
    assertThat(mine.arn()).contains(":" + TestStore.ROOT.number() + ":key/");
    assertRefused(S3Error.ACCESS_DENIED, rootOf(TestStore.OTHER), mine.arn());
  }

  @Test
  void a_disabled_deleted_or_unknown_key_is_refused_with_the_errors_of_s3() throws IOException {
    var key = create();
    var root = rootOf(TestStore.ROOT);
    assertThat(keys.forWriting(request(root), key.name, EncryptionContext.EMPTY).arn())
        .isEqualTo(key.arn);

    change(key, each -> each.enabled = false);
    assertRefused(S3Error.KMS_DISABLED, root, key.arn);
    change(key, each -> each.deletion = Optional.of(Instant.now()));
    assertRefused(S3Error.KMS_INVALID_STATE, root, key.arn);
    assertRefused(S3Error.KMS_NOT_FOUND, root, "alias/unknown");
    assertRefused(S3Error.KMS_NOT_FOUND, root, "arn:aws:s3:::bucket");
  }

  @Test
  void keys_are_rotated_and_destroyed_when_their_time_has_come() throws IOException {
    var key = create();
    var root = rootOf(TestStore.ROOT);
    var secret = keys.forWriting(request(root), key.arn, EncryptionContext.EMPTY).secret();
    var start = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    change(key, each -> each.nextRotation = Optional.of(start.plus(Duration.ofDays(90))));
    keys.maintain(TestStore.ROOT, StoreTime.at(start.plus(Duration.ofDays(89)).toEpochMilli()));
    assertThat(stored(key)).hasValueSatisfying(each -> assertThat(each.versions).hasSize(1));
    keys.maintain(TestStore.ROOT, StoreTime.at(start.plus(Duration.ofDays(90)).toEpochMilli()));
    assertThat(stored(key)).hasValueSatisfying(each -> assertThat(each.versions).hasSize(2));
    // Objects stay readable.
    assertThat(keys.forReading(request(root), key.arn, EncryptionContext.EMPTY).secret())
        .isEqualTo(secret);

    change(key, each -> each.deletion = Optional.of(start.plus(Duration.ofDays(97))));
    keys.maintain(TestStore.ROOT, StoreTime.at(start.plus(Duration.ofDays(96)).toEpochMilli()));
    var wrongClock = start.plus(Duration.ofDays(400)).toEpochMilli();
    keys.maintain(
        TestStore.ROOT,
        StoreTime.at(start.plus(Duration.ofDays(96)).toEpochMilli()).advancedTo(1, wrongClock));
    assertThat(stored(key)).isPresent();
    keys.maintain(TestStore.ROOT, StoreTime.at(start.plus(Duration.ofDays(97)).toEpochMilli()));
    assertThat(stored(key)).isEmpty();
    assertRefused(S3Error.KMS_NOT_FOUND, root, key.arn);
  }

  private static Optional<KmsKey> stored(KmsKey key) {
    return identities.key(TestStore.ROOT.number(), key.name);
  }

  @Test
  void a_request_without_signature_cannot_use_a_key() throws IOException {
    assertRefused(S3Error.ACCESS_DENIED, new Principal.Anonymous(), create().arn);
    assertRefused(S3Error.ACCESS_DENIED, new Principal.Anonymous(), ObjectKeys.S3_ALIAS);
  }
}
