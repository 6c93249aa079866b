package ninebark.gateway.services.kms;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.s3.backend.ObjectKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kms.KmsClient;
import software.amazon.awssdk.services.kms.model.AlreadyExistsException;
import software.amazon.awssdk.services.kms.model.DataKeySpec;
import software.amazon.awssdk.services.kms.model.DisabledException;
import software.amazon.awssdk.services.kms.model.DryRunOperationException;
import software.amazon.awssdk.services.kms.model.IncorrectKeyException;
import software.amazon.awssdk.services.kms.model.InvalidCiphertextException;
import software.amazon.awssdk.services.kms.model.KeyMetadata;
import software.amazon.awssdk.services.kms.model.KeySpec;
import software.amazon.awssdk.services.kms.model.KeyState;
import software.amazon.awssdk.services.kms.model.KmsException;
import software.amazon.awssdk.services.kms.model.KmsInvalidStateException;
import software.amazon.awssdk.services.kms.model.MalformedPolicyDocumentException;
import software.amazon.awssdk.services.kms.model.NotFoundException;
import software.amazon.awssdk.services.kms.model.RotationType;
import software.amazon.awssdk.services.kms.model.Tag;
import software.amazon.awssdk.services.kms.model.UnsupportedOperationException;

/** Keys, as the AWS SDK manages and uses them. */
@org.junit.jupiter.api.Tag("gate")
class KmsApiTest {
  private static final String ROOT = TestStore.ROOT.number();
  private static final SdkBytes SECRET = SdkBytes.fromUtf8String("the secret of an application");

  private static TestStore store;
  private static KmsClient kms;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    kms = kms(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
  }

  @AfterAll
  static void close() {
    kms.close();
    store.close();
  }

  private static KmsClient kms(String accessKey, String secret) {
    return kms(store.endpoint(), accessKey, secret);
  }

  private static KmsClient kms(URI endpoint, String accessKey, String secret) {
    return KmsClient.builder()
        .endpointOverride(endpoint)
        .region(Region.US_EAST_1)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(
            StaticCredentialsProvider.create(AwsBasicCredentials.create(accessKey, secret)))
        .build();
  }

  /** Returns a client of a new user with one statement in its policy; empty for none. */
  private static KmsClient user(String name, String statement) {
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName(name));
      if (!statement.isEmpty()) {
        iam.putUserPolicy(r -> r.userName(name).policyName("p").policyDocument(policy(statement)));
      }
      var key = iam.createAccessKey(r -> r.userName(name)).accessKey();
      return kms(key.accessKeyId(), key.secretAccessKey());
    }
  }

  private static String policy(String statement) {
    return "{\"Version\":\"2012-10-17\",\"Statement\":[{" + statement + "}]}";
  }

  private static String userArn(String name) {
    return "arn:aws:iam::" + ROOT + ":user/" + name;
  }

  private static KeyMetadata create() {
    return kms.createKey().keyMetadata();
  }

  private static SdkBytes encrypt(String key) {
    return kms.encrypt(r -> r.keyId(key).plaintext(SECRET)).ciphertextBlob();
  }

  private static SdkBytes decrypt(KmsClient client, SdkBytes ciphertext) {
    return client.decrypt(r -> r.ciphertextBlob(ciphertext)).plaintext();
  }

  private static void assertDenied(Runnable request, String reason) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            KmsException.class,
            refused -> {
              assertThat(refused.awsErrorDetails().errorCode()).isEqualTo("AccessDeniedException");
              assertThat(refused.awsErrorDetails().errorMessage()).contains(reason);
            });
  }

  @Test
  void a_key_has_a_description_tags_aliases_and_the_policy_of_its_account() {
    var key =
        kms.createKey(r ->
                r.description("for logs").tags(Tag.builder().tagKey("team").tagValue("a").build()))
            .keyMetadata();
    assertThat(key.arn()).isEqualTo("arn:aws:kms:us-east-1:" + ROOT + ":key/" + key.keyId());
    assertThat(key.creationDate()).isBetween(Instant.now().minusSeconds(60), Instant.now());
    assertThat(kms.describeKey(r -> r.keyId(key.arn())).keyMetadata()).isEqualTo(key);
    assertThat(kms.listKeysPaginator().keys()).anyMatch(each -> each.keyArn().equals(key.arn()));

    kms.createAlias(r -> r.aliasName("alias/Logs").targetKeyId(key.keyId()));
    assertThatThrownBy(() -> kms.createAlias(r -> r.aliasName("alias/Logs").targetKeyId(key.arn())))
        .isInstanceOf(AlreadyExistsException.class);
    var other = create();
    kms.updateAlias(r -> r.aliasName("alias/Logs").targetKeyId(other.arn()));
    assertThat(kms.listAliases(r -> r.keyId(key.keyId())).aliases()).isEmpty();
    assertThat(kms.describeKey(r -> r.keyId("alias/Logs")).keyMetadata()).isEqualTo(other);
    kms.deleteAlias(r -> r.aliasName("alias/Logs"));
    assertThatThrownBy(() -> encrypt("alias/Logs")).isInstanceOf(NotFoundException.class);

    kms.updateKeyDescription(r -> r.keyId(key.keyId()).description("for more"));
    assertThat(kms.describeKey(r -> r.keyId(key.keyId())).keyMetadata().description())
        .isEqualTo("for more");
    kms.tagResource(
        r -> r.keyId(key.keyId()).tags(Tag.builder().tagKey("stage").tagValue("b").build()));
    kms.untagResource(r -> r.keyId(key.keyId()).tagKeys("team"));
    assertThat(kms.listResourceTags(r -> r.keyId(key.keyId())).tags())
        .containsExactly(Tag.builder().tagKey("stage").tagValue("b").build());
    assertThat(kms.getKeyPolicy(r -> r.keyId(key.keyId())).policy())
        .contains("arn:aws:iam::" + ROOT + ":root");
    assertThat(kms.listKeyPolicies(r -> r.keyId(key.keyId())).policyNames())
        .containsExactly("default");
  }

  @Test
  void data_is_decrypted_only_unchanged_and_with_its_context() {
    var key = create();
    var context = Map.of("tenant", "a", "purpose", "b");
    var ciphertext =
        kms.encrypt(r -> r.keyId(key.arn()).plaintext(SECRET).encryptionContext(context))
            .ciphertextBlob();
    var decrypted = kms.decrypt(r -> r.ciphertextBlob(ciphertext).encryptionContext(context));
    assertThat(decrypted.plaintext()).isEqualTo(SECRET);
    assertThat(decrypted.keyId()).isEqualTo(key.arn());

    assertThatThrownBy(() -> decrypt(kms, ciphertext))
        .isInstanceOf(InvalidCiphertextException.class);
    var other = create();
    assertThatThrownBy(() ->
            kms.decrypt(
                r -> r.ciphertextBlob(ciphertext).encryptionContext(context).keyId(other.arn())))
        .isInstanceOf(IncorrectKeyException.class);
    var bytes = ciphertext.asByteArray();
    bytes[bytes.length - 1] ^= 1;
    assertThatThrownBy(() ->
            kms.decrypt(
                r -> r.ciphertextBlob(SdkBytes.fromByteArray(bytes)).encryptionContext(context)))
        .isInstanceOf(InvalidCiphertextException.class);

    var moved =
        kms.reEncrypt(r ->
            r.ciphertextBlob(ciphertext)
                .sourceEncryptionContext(context)
                .destinationKeyId(other.keyId()));
    assertThat(moved.sourceKeyId()).isEqualTo(key.arn());
    assertThat(moved.keyId()).isEqualTo(other.arn());
    assertThat(decrypt(kms, moved.ciphertextBlob())).isEqualTo(SECRET);
  }

  @Test
  void data_keys_are_random_and_can_be_decrypted() {
    var key = create();
    var dataKey = kms.generateDataKey(r -> r.keyId(key.keyId()).keySpec(DataKeySpec.AES_256));
    assertThat(dataKey.plaintext().asByteArray()).hasSize(32);
    assertThat(decrypt(kms, dataKey.ciphertextBlob())).isEqualTo(dataKey.plaintext());
    var sealed = kms.generateDataKeyWithoutPlaintext(r -> r.keyId(key.keyId()).numberOfBytes(20));
    assertThat(decrypt(kms, sealed.ciphertextBlob()).asByteArray()).hasSize(20);
    assertThat(kms.generateRandom(r -> r.numberOfBytes(7)).plaintext().asByteArray()).hasSize(7);
    assertThatThrownBy(() -> kms.encrypt(r -> r.keyId(key.arn()).plaintext(SECRET).dryRun(true)))
        .isInstanceOf(DryRunOperationException.class);
  }

  @Test
  void a_rotated_key_still_decrypts_what_it_encrypted_before() {
    var key = create();
    var before = encrypt(key.arn());
    kms.rotateKeyOnDemand(r -> r.keyId(key.keyId()));
    assertThat(decrypt(kms, before)).isEqualTo(SECRET);
    assertThat(decrypt(kms, encrypt(key.arn()))).isEqualTo(SECRET);
    assertThat(kms.listKeyRotations(r -> r.keyId(key.keyId())).rotations())
        .singleElement()
        .satisfies(each -> assertThat(each.rotationType()).isEqualTo(RotationType.ON_DEMAND));

    assertThat(kms.getKeyRotationStatus(r -> r.keyId(key.keyId())).keyRotationEnabled()).isFalse();
    kms.enableKeyRotation(r -> r.keyId(key.keyId()));
    var status = kms.getKeyRotationStatus(r -> r.keyId(key.keyId()));
    assertThat(status.keyRotationEnabled()).isTrue();
    assertThat(status.rotationPeriodInDays()).isEqualTo(365);
    assertThat(status.nextRotationDate()).isAfter(Instant.now().plus(Duration.ofDays(364)));
    kms.disableKeyRotation(r -> r.keyId(key.keyId()));
    assertThat(kms.getKeyRotationStatus(r -> r.keyId(key.keyId())).keyRotationEnabled()).isFalse();
  }

  @Test
  void a_disabled_or_deleted_key_neither_encrypts_nor_decrypts() {
    var key = create();
    var ciphertext = encrypt(key.arn());
    kms.disableKey(r -> r.keyId(key.keyId()));
    assertThatThrownBy(() -> encrypt(key.arn())).isInstanceOf(DisabledException.class);
    assertThatThrownBy(() -> decrypt(kms, ciphertext)).isInstanceOf(DisabledException.class);
    kms.enableKey(r -> r.keyId(key.keyId()));
    assertThat(decrypt(kms, ciphertext)).isEqualTo(SECRET);

    var scheduled = kms.scheduleKeyDeletion(r -> r.keyId(key.keyId()).pendingWindowInDays(7));
    assertThat(scheduled.deletionDate())
        .isBetween(Instant.now().plus(Duration.ofDays(6)), Instant.now().plus(Duration.ofDays(7)));
    assertThatThrownBy(() -> decrypt(kms, ciphertext)).isInstanceOf(KmsInvalidStateException.class);
    kms.cancelKeyDeletion(r -> r.keyId(key.keyId()));
    assertThat(kms.describeKey(r -> r.keyId(key.keyId())).keyMetadata().keyState())
        .isEqualTo(KeyState.DISABLED);
  }

  @Test
  void a_disabled_key_stops_at_once_at_every_gateway() throws IOException {
    var key = create();
    var gateway = store.secondGateway(store.index);
    var endpoint = URI.create("http://127.0.0.1:" + gateway.address().getPort());
    try (var second = kms(endpoint, TestStore.ACCESS_KEY, TestStore.SECRET_KEY)) {
      second.encrypt(r -> r.keyId(key.arn()).plaintext(SECRET));
      kms.disableKey(r -> r.keyId(key.keyId()));
      assertThatThrownBy(() -> second.encrypt(r -> r.keyId(key.arn()).plaintext(SECRET)))
          .isInstanceOf(DisabledException.class);
    } finally {
      gateway.close(Duration.ZERO);
    }
  }

  @Test
  void the_policies_of_users_and_of_the_key_decide_together() {
    var key = create();
    var ciphertext = encrypt(key.arn());
    try (var reader =
            user(
                "reader",
                "\"Effect\":\"Allow\",\"Action\":\"kms:Decrypt\",\"Resource\":\"%s\""
                    .formatted(key.arn()));
        var guest = user("guest", "");
        var stranger = kms(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      assertThat(decrypt(reader, ciphertext)).isEqualTo(SECRET);
      assertDenied(
          () -> reader.encrypt(r -> r.keyId(key.arn()).plaintext(SECRET)),
          "is not authorized to perform: kms:Encrypt on resource: " + key.arn());
      assertDenied(() -> reader.createKey(), "kms:CreateKey");
      assertDenied(() -> decrypt(guest, ciphertext), "no identity-based policy allows");
      assertDenied(() -> decrypt(stranger, ciphertext), "no resource-based policy allows");

      var onlyGuest =
          policy(
              "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"%s\"},\"Action\":\"kms:*\",\"Resource\":\"*\",\"Condition\":{\"StringEquals\":{\"kms:EncryptionContext:Tenant\":\"a\"}}"
                  .formatted(userArn("guest")));
      kms.putKeyPolicy(r -> r.keyId(key.keyId()).policy(onlyGuest));
      assertDenied(() -> decrypt(guest, ciphertext), "no resource-based policy allows");
      var bound =
          guest
              .encrypt(r ->
                  r.keyId(key.arn()).plaintext(SECRET).encryptionContext(Map.of("Tenant", "a")))
              .ciphertextBlob();
      assertThat(bound).isNotNull();
      assertThat(kms.getKeyPolicy(r -> r.keyId(key.keyId())).policy()).isEqualTo(onlyGuest);
      assertDenied(() -> decrypt(reader, ciphertext), "no resource-based policy allows");
      assertDenied(() -> decrypt(kms, ciphertext), "no resource-based policy allows");
      // The account's root user can always replace the policy.
      kms.putKeyPolicy(r ->
          r.keyId(key.keyId())
              .policy(
                  policy(
                      "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"%s\"},\"Action\":\"kms:*\",\"Resource\":\"*\""
                          .formatted(ROOT))));
      assertThat(decrypt(kms, ciphertext)).isEqualTo(SECRET);
    }
  }

  @Test
  void another_account_needs_the_policies_of_both_sides() {
    var key = create();
    var ciphertext = encrypt(key.arn());
    try (var stranger = kms(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      var both =
          policy(
              "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":[\"%s\",\"%s\"]},\"Action\":\"kms:*\",\"Resource\":\"*\""
                  .formatted(ROOT, TestStore.OTHER.number()));
      kms.putKeyPolicy(r -> r.keyId(key.keyId()).policy(both));
      assertThat(decrypt(stranger, ciphertext)).isEqualTo(SECRET);
      assertThatThrownBy(() -> stranger.disableKey(r -> r.keyId(key.arn())))
          .isInstanceOf(NotFoundException.class)
          .hasMessageContaining("another account");
      // Aliases and ids without an account belong to the caller's.
      assertThatThrownBy(() -> stranger.describeKey(r -> r.keyId(key.keyId())))
          .isInstanceOf(NotFoundException.class);
    }
  }

  @Test
  void a_user_whose_policy_denies_a_key_cannot_use_it() {
    var key = create();
    try (var denied =
        user("denied", "\"Effect\":\"Deny\",\"Action\":\"kms:Decrypt\",\"Resource\":\"*\"")) {
      var allowing =
          policy(
              "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":[\"%s\",\"%s\"]},\"Action\":\"kms:*\",\"Resource\":\"*\""
                  .formatted(ROOT, userArn("denied")));
      kms.putKeyPolicy(r -> r.keyId(key.keyId()).policy(allowing));
      var ciphertext = denied.encrypt(r -> r.keyId(key.keyId()).plaintext(SECRET)).ciphertextBlob();
      assertDenied(() -> decrypt(denied, ciphertext), "explicit deny");
    }
  }

  @Test
  void a_policy_that_locks_its_author_out_or_names_nobody_is_refused() {
    var key = create();
    try (var admin =
        user("admin", "\"Effect\":\"Allow\",\"Action\":\"kms:*\",\"Resource\":\"*\"")) {
      var onlyDecrypt =
          policy(
              "\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"*\"},\"Action\":\"kms:Decrypt\",\"Resource\":\"*\"");
      assertThatThrownBy(() -> admin.putKeyPolicy(r -> r.keyId(key.keyId()).policy(onlyDecrypt)))
          .isInstanceOf(MalformedPolicyDocumentException.class)
          .hasMessageContaining("will not allow you to update the key policy");
      assertThatThrownBy(() ->
              admin.putKeyPolicy(r ->
                  r.keyId(key.keyId())
                      .policy(onlyDecrypt.replace("\"*\"}", "\"" + userArn("x") + "\"}"))))
          .isInstanceOf(MalformedPolicyDocumentException.class)
          .hasMessageContaining("Invalid principal");
    }
  }

  @Test
  void everything_else_is_refused_with_a_reason() {
    assertThatThrownBy(() -> kms.createKey(r -> r.keySpec(KeySpec.RSA_2048)))
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining("symmetric encryption keys only");
    assertThatThrownBy(() -> kms.getPublicKey(r -> r.keyId("x")))
        .isInstanceOf(UnsupportedOperationException.class)
        .hasMessageContaining("GetPublicKey");
    assertThatThrownBy(() -> kms.describeKey(r -> r.keyId("unknown")))
        .isInstanceOf(NotFoundException.class);
    try (var stranger = kms("AKIAUNKNOWN", "x")) {
      assertThatThrownBy(stranger::listKeys)
          .isInstanceOfSatisfying(
              KmsException.class,
              refused ->
                  assertThat(refused.awsErrorDetails().errorCode())
                      .isEqualTo("UnrecognizedClientException"));
    }
  }

  @Test
  void the_default_key_of_s3_can_be_seen_but_not_changed() {
    var key = kms.describeKey(r -> r.keyId(ObjectKeys.S3_ALIAS)).keyMetadata();
    assertThat(key.keyManagerAsString()).isEqualTo("AWS");
    assertDenied(() -> kms.scheduleKeyDeletion(r -> r.keyId(key.keyId())), "");
    assertDenied(() -> kms.putKeyPolicy(r -> r.keyId(key.keyId()).policy("{}")), "managed");
    assertDenied(() -> encrypt(key.arn()), "kms:Encrypt");
  }

  /** Otherwise, data of the newest version could not be decrypted. */
  @Test
  void an_old_archive_of_identities_does_not_replace_a_key_with_newer_versions() {
    var id = kms.createKey(r -> {}).keyMetadata().keyId();
    var http = SignedHttp.root(store);
    var archive = http.get("/minio/admin/v3/export-iam");
    kms.rotateKeyOnDemand(r -> r.keyId(id));
    var text = SdkBytes.fromUtf8String("text");
    var encrypted = kms.encrypt(r -> r.keyId(id).plaintext(text)).ciphertextBlob();
    assertThat(http.send("PUT", "/minio/admin/v3/import-iam", archive.bytes()).status())
        .isEqualTo(200);
    assertThat(kms.decrypt(r -> r.ciphertextBlob(encrypted)).plaintext()).isEqualTo(text);
  }

  @Test
  void a_parameter_that_an_action_does_not_read_satisfies_no_condition() {
    var key = create().keyId();
    var conditions =
        """
        "Effect":"Allow","Action":"kms:*","Resource":"*",
        "Condition":{"StringEquals":{"kms:EncryptionContext:team":"red"}}},
        {"Effect":"Allow","Action":"kms:*","Resource":"*",
        "Condition":{"StringEquals":{"aws:RequestTag/team":"red"}}},
        {"Effect":"Allow","Action":"kms:UntagResource","Resource":"*",
        "Condition":{"ForAllValues:StringEquals":{"aws:TagKeys":"note"}}
        """;
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("red"));
      iam.putUserPolicy(r -> r.userName("red").policyName("p").policyDocument(policy(conditions)));
      var own = iam.createAccessKey(r -> r.userName("red")).accessKey();
      var red = SignedHttp.of(store, "kms", own.accessKeyId(), own.secretAccessKey());
      var context = "\"EncryptionContext\":{\"team\":\"red\"}";
      var tags = "\"Tags\":[{\"TagKey\":\"team\",\"TagValue\":\"red\"}]";
      record Request(String action, String parameters, boolean isAllowed) {}
      for (var request :
          List.of(
              new Request("GenerateDataKey", context + ",\"NumberOfBytes\":16", true),
              new Request("GenerateDataKey", tags + ",\"NumberOfBytes\":16", false),
              new Request("TagResource", tags, true),
              new Request("UntagResource", "\"TagKeys\":[\"note\"]", true),
              new Request("UntagResource", "\"TagKeys\":[\"team\"]", false),
              new Request("ScheduleKeyDeletion", context, false),
              new Request("ScheduleKeyDeletion", tags, false))) {
        var response =
            red.post(
                "/",
                "{\"KeyId\":\"%s\",%s}".formatted(key, request.parameters),
                "x-amz-target: TrentService." + request.action);
        assertThat(response.status()).as("%s", request).isEqualTo(request.isAllowed ? 200 : 400);
      }
    }
  }
}
