package ninebark.gateway.s3.backend;

import java.io.IOException;
import ninebark.gateway.s3.S3Request;
import ninebark.metadata.AccountId;

/** Keys of the key management service that encrypt objects. */
public interface ObjectKeys {
  /** The key of an account with which S3 encrypts if a request names none. */
  String S3_ALIAS = "alias/aws/s3";

  /**
   * A key for objects.
   *
   * @param arn names the key in responses, and later to {@link #forReading}
   * @param secret 32 random bytes from which the keys of objects are derived. They belong to the
   *     key from its creation to its deletion; rotation does not change them.
   */
  @SuppressWarnings("ArrayRecordComponent")
  record EncryptionKey(String arn, byte[] secret) {
    /** Omits the secret. */
    @Override
    public String toString() {
      return "EncryptionKey[" + arn + "]";
    }
  }

  /**
   * Returns the key for an object that a request writes. The principal needs {@code
   * kms:GenerateDataKey}.
   *
   * @param requested a key id or alias of the principal's account, or an ARN; {@link #S3_ALIAS} is
   *     created when it is first needed
   * @throws ninebark.gateway.http.error.S3Exception {@code AccessDenied}, {@code
   *     KMS.NotFoundException}, {@code KMS.DisabledException}, {@code KMS.KMSInvalidStateException}
   */
  EncryptionKey forWriting(S3Request request, String requested, EncryptionContext context)
      throws IOException;

  /**
   * Returns the key of an object that a request reads. The principal needs {@code kms:Decrypt}.
   *
   * @param arn the key of the object
   * @throws ninebark.gateway.http.error.S3Exception as {@link #forWriting}
   */
  EncryptionKey forReading(S3Request request, String arn, EncryptionContext context)
      throws IOException;

  /** Returns the key of an object that the store itself reads for the root user of an account. */
  EncryptionKey forReading(AccountId reader, String arn, EncryptionContext context)
      throws IOException;
}
