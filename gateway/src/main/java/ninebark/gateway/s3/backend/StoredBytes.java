package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.metadata.AccountId;
import ninebark.metadata.Content;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Stripes;

/** Reads the bytes of objects for work of the store itself, also archived ones. Threads: safe. */
public record StoredBytes(Stripes stripes, DataCipher cipher, ObjectKeys kmsKeys) {
  /**
   * Returns a reader for objects with a KMS key.
   *
   * @param reader the account that the policy of the key must allow to decrypt
   * @throws ninebark.gateway.http.error.S3Exception as {@link ObjectKeys#forWriting}
   */
  public StoredBytes withKmsKey(AccountId reader, String arn, EncryptionContext context)
      throws IOException {
    var other = cipher.with(kmsKeys.forReading(reader, arn, context).secret());
    return new StoredBytes(stripes.with(other), other, kmsKeys);
  }

  /**
   * Fills the rest of a buffer. No stripe buffer is held afterwards, so a slow caller delays no
   * client.
   *
   * @param content of an object without parts, a part or an annotation
   */
  public void read(Content content, long offset, ByteBuffer into) throws IOException {
    switch (content) {
      case Content.Inline(var encrypted) ->
          into.put(cipher.decrypt(encrypted), (int) offset, into.remaining());
      case Content.Striped(var extents) -> {
        try (var source =
            new ContentReader.Source(stripes.read(extents, offset, into.remaining()))) {
          for (var piece = source.next(); piece.hasRemaining(); piece = source.next()) {
            into.put(piece);
          }
        }
        if (into.hasRemaining()) {
          throw new IOException("stripes: found fewer bytes than the index expects");
        }
      }
      case Content.Parts _ -> throw new IllegalArgumentException("parts are read one by one");
    }
  }
}
