package ninebark.gateway.access.identities;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import ninebark.gateway.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.iam.model.IamException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.MFADelete;
import software.amazon.awssdk.services.s3.model.MFADeleteStatus;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;

/** Authenticator apps, with which users confirm what a stolen access key alone may not do. */
@Tag("gate")
class MfaTest {
  private static final String ADMINISTRATOR = "arn:aws:iam::aws:policy/AdministratorAccess";

  private static TestStore store;
  private static IamClient iam;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    iam = store.iam();
  }

  @AfterAll
  static void close() {
    iam.close();
    store.close();
  }

  /** A user who may do everything, and an authenticator app whose next codes are unused. */
  private record Person(AwsCredentials key, String serial, String seed, long enabledAt) {
    static Person create(String name) {
      iam.createUser(r -> r.userName(name));
      iam.attachUserPolicy(r -> r.userName(name).policyArn(ADMINISTRATOR));
      var key = iam.createAccessKey(r -> r.userName(name)).accessKey();
      var device = iam.createVirtualMFADevice(r -> r.virtualMFADeviceName(name)).virtualMFADevice();
      var seed = device.base32StringSeed().asString(StandardCharsets.US_ASCII);
      return new Person(
          AwsBasicCredentials.create(key.accessKeyId(), key.secretAccessKey()),
          device.serialNumber(),
          seed,
          enable(name, device.serialNumber(), seed));
    }

    /** Returns the step of the second code. */
    private static long enable(String name, String serial, String seed) {
      while (true) {
        long step = OneTimeCodes.stepAt(Instant.now());
        try {
          iam.enableMFADevice(r ->
              r.userName(name)
                  .serialNumber(serial)
                  .authenticationCode1(OneTimeCodes.code(seed, step - 1))
                  .authenticationCode2(OneTimeCodes.code(seed, step)));
          return step;
        } catch (IamException refused) {
          // The first code expires when the next step begins.
          if (OneTimeCodes.stepAt(Instant.now()) == step) {
            throw refused;
          }
        }
      }
    }

    /** Returns the code that is accepted already, although its interval has not begun. */
    String nextCode() {
      return OneTimeCodes.code(seed, enabledAt + 1);
    }

    S3Client s3() {
      return TestStore.sdk(store.endpoint(), key);
    }

    StsClient sts() {
      return StsClient.builder()
          .endpointOverride(store.endpoint())
          .region(Region.US_EAST_1)
          .httpClientBuilder(UrlConnectionHttpClient.builder())
          .credentialsProvider(StaticCredentialsProvider.create(key))
          .build();
    }
  }

  /** The last six digits of the values in appendix B of RFC 6238. */
  @ParameterizedTest
  @CsvSource({"59,287082", "1111111109,081804", "1234567890,005924", "20000000000,353130"})
  void codes_equal_those_of_the_standard(long seconds, String code) {
    var seed = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
    assertThat(OneTimeCodes.code(seed, OneTimeCodes.stepAt(Instant.ofEpochSecond(seconds))))
        .isEqualTo(code);
  }

  @Test
  void a_policy_can_require_temporary_keys_with_a_code_that_works_once() {
    var ann = Person.create("ann");
    iam.putUserPolicy(r ->
        r.userName("ann")
            .policyName("mfa")
            .policyDocument(
                "{\"Version\":\"2012-10-17\",\"Statement\":{\"Effect\":\"Deny\",\"Action\":\"s3:*\",\"Resource\":\"*\",\"Condition\":{\"BoolIfExists\":{\"aws:MultiFactorAuthPresent\":\"false\"},\"Null\":{\"aws:MultiFactorAuthAge\":\"true\"}}}}"));
    try (var s3 = ann.s3();
        var sts = ann.sts()) {
      assertThatThrownBy(s3::listBuckets).hasMessageContaining("explicit deny");
      var code = ann.nextCode();
      var issued =
          sts.getSessionToken(r -> r.serialNumber(ann.serial()).tokenCode(code)).credentials();
      try (var session =
          TestStore.sdk(
              store.endpoint(),
              AwsSessionCredentials.create(
                  issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken()))) {
        session.listBuckets();
      }
      assertThatThrownBy(
              () -> sts.getSessionToken(r -> r.serialNumber(ann.serial()).tokenCode(code)))
          .hasMessageContaining("invalid MFA one time pass code");
    }
  }

  @Test
  void versions_of_a_bucket_with_mfa_delete_are_deleted_with_a_code_only() {
    var ben = Person.create("ben");
    try (var s3 = ben.s3();
        var root = store.sdk()) {
      root.createBucket(r -> r.bucket("mfa"));
      s3.putBucketVersioning(r ->
          r.bucket("mfa")
              .mfa(ben.serial() + " " + ben.nextCode())
              .versioningConfiguration(
                  v -> v.status(BucketVersioningStatus.ENABLED).mfaDelete(MFADelete.ENABLED)));
      assertThat(root.getBucketVersioning(r -> r.bucket("mfa")).mfaDelete())
          .isEqualTo(MFADeleteStatus.ENABLED);

      var version =
          s3.putObject(r -> r.bucket("mfa").key("a"), RequestBody.fromString("x")).versionId();
      s3.deleteObject(r -> r.bucket("mfa").key("a"));
      for (var client : new S3Client[] {s3, root}) {
        assertThatThrownBy(
                () -> client.deleteObject(r -> r.bucket("mfa").key("a").versionId(version)))
            .isInstanceOf(S3Exception.class)
            .hasMessageContaining("MFA delete enabled");
      }
      // The code was used already.
      assertThatThrownBy(() ->
              s3.deleteObject(r ->
                  r.bucket("mfa")
                      .key("a")
                      .versionId(version)
                      .mfa(ben.serial() + " " + ben.nextCode())))
          .hasMessageContaining("invalid MFA one time pass code");
      assertThatThrownBy(() ->
              root.putBucketVersioning(r ->
                  r.bucket("mfa")
                      .versioningConfiguration(v ->
                          v.status(BucketVersioningStatus.ENABLED).mfaDelete(MFADelete.DISABLED))))
          .hasMessageContaining("x-amz-mfa");
      assertThat(root.listObjectVersions(r -> r.bucket("mfa")).versions()).hasSize(1);

      var eve = Person.create("eve");
      try (var other = eve.s3()) {
        other.deleteObject(r ->
            r.bucket("mfa").key("a").versionId(version).mfa(eve.serial() + " " + eve.nextCode()));
      }
      assertThat(root.listObjectVersions(r -> r.bucket("mfa")).versions()).isEmpty();
    }
  }

  @Test
  void a_device_refuses_even_correct_codes_after_too_many_wrong_ones() {
    var secrets = new SecretBox(new byte[32]);
    var check = new MfaCheck(secrets);
    var device = new IamResource.MfaDevice();
    device.sealedSeed = secrets.seal(SecretBox.Purpose.MFA_SEED, "GEZDGNBVGY3TQOJQ");
    var now = Instant.parse("2026-12-21T00:00:00Z");
    var correct = OneTimeCodes.code("GEZDGNBVGY3TQOJQ", OneTimeCodes.stepAt(now));
    for (int i = 0; i < 5; i++) {
      assertThatThrownBy(() -> check.accept(device, "wrong", now)).hasMessageContaining("invalid");
    }
    assertThatThrownBy(() -> check.accept(device, correct, now)).hasMessageContaining("later");
    var later = now.plusSeconds(60);
    check.accept(device, OneTimeCodes.code("GEZDGNBVGY3TQOJQ", OneTimeCodes.stepAt(later)), later);
    assertThat(Map.of("last", device.lastStep)).containsEntry("last", OneTimeCodes.stepAt(later));
  }
}
