package ninebark.gateway.services.kms;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Base64;
import java.util.UUID;
import ninebark.gateway.access.identities.IamResource.Alias;
import ninebark.gateway.access.identities.IamResource.KeyVersion;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.s3.backend.ObjectKeys;

/**
 * Creates keys and reads their secrets. Threads: safe.
 *
 * @param region the region in the ARNs of new keys
 */
record KeyFactory(SecretBox secrets, String region) {
  private static final int SECRET_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Returns a new key with the default policy. */
  KmsKey create(String account, Instant now) {
    return create(account, UUID.randomUUID(), now);
  }

  private KmsKey create(String account, UUID id, Instant now) {
    var key = new KmsKey();
    key.name = id.toString();
    key.arn = arn(account, "key/" + key.name);
    key.created = now;
    key.policy = defaultPolicy(account);
    key.sealedObjectSecret = newSecret();
    key.versions.put(1, new KeyVersion(newSecret(), now, false));
    return key;
  }

  /**
   * Returns a new key with which S3 encrypts if a request names none. Its id depends only on the
   * account, so it is the same at both sites. Its secrets are random.
   */
  KmsKey createForS3(String account, Instant now) {
    var name = (account + "/" + ObjectKeys.S3_ALIAS).getBytes(StandardCharsets.UTF_8);
    var key = create(account, UUID.nameUUIDFromBytes(name), now);
    key.managed = true;
    key.description = "Default key that protects my S3 objects when no other key is defined";
    key.policy = s3Policy(account);
    key.aliases.put(ObjectKeys.S3_ALIAS, new Alias(now, now));
    return key;
  }

  /** Returns a policy that leaves all decisions to the policies of the account. */
  private static String defaultPolicy(String account) {
    return """
    {
      "Version" : "2012-10-17",
      "Id" : "key-default-1",
      "Statement" : [ {
        "Sid" : "Enable IAM User Permissions",
        "Effect" : "Allow",
        "Principal" : {
          "AWS" : "arn:aws:iam::%s:root"
        },
        "Action" : "kms:*",
        "Resource" : "*"
      } ]
    }\
    """
        .formatted(account);
  }

  /** Returns a policy that allows the account to use a key through S3, and to look at it. */
  private String s3Policy(String account) {
    return """
    {
      "Version" : "2012-10-17",
      "Id" : "auto-s3-2",
      "Statement" : [ {
        "Sid" : "Allow access through S3 for all principals in the account that are authorized \
    to use S3",
        "Effect" : "Allow",
        "Principal" : {
          "AWS" : "*"
        },
        "Action" : [ "kms:Encrypt", "kms:Decrypt", "kms:ReEncrypt*", "kms:GenerateDataKey*", \
    "kms:DescribeKey" ],
        "Resource" : "*",
        "Condition" : {
          "StringEquals" : {
            "kms:CallerAccount" : "%1$s",
            "kms:ViaService" : "%2$s"
          }
        }
      }, {
        "Sid" : "Allow direct access to key metadata to the account",
        "Effect" : "Allow",
        "Principal" : {
          "AWS" : "arn:aws:iam::%1$s:root"
        },
        "Action" : [ "kms:Describe*", "kms:Get*", "kms:List*" ],
        "Resource" : "*"
      } ]
    }\
    """
        .formatted(account, s3Service());
  }

  /** Returns the ARN of a key or alias. */
  String arn(String account, String resource) {
    return "arn:aws:kms:" + region + ":" + account + ":" + resource;
  }

  /** Gives a key a new version. The old ones continue to decrypt. */
  void rotate(KmsKey key, Instant now, boolean onDemand) {
    key.versions.put(key.versions.lastKey() + 1, new KeyVersion(newSecret(), now, onDemand));
  }

  /** Returns the name of S3 in conditions on {@code kms:ViaService}. */
  String s3Service() {
    return "s3." + region + ".amazonaws.com";
  }

  private String newSecret() {
    var secret = new byte[SECRET_BYTES];
    RANDOM.nextBytes(secret);
    return secrets.seal(SecretBox.Purpose.KMS_KEY, Base64.getEncoder().encodeToString(secret));
  }

  /** Decrypts a secret of a key. */
  byte[] open(String sealedSecret) {
    return Base64.getDecoder()
        .decode(
            secrets
                .open(SecretBox.Purpose.KMS_KEY, sealedSecret)
                .orElseThrow(
                    () -> new IllegalStateException("the secret of a KMS key: cannot decrypt it")));
  }
}
