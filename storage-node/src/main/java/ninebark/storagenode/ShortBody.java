package ninebark.storagenode;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The encrypted body of a small object, as the index stores it: a random id, then the encrypted
 * bytes and their tag.
 *
 * <p>{@link DataCipher} encrypts it exactly as it would encrypt a stripe with that id. So the bytes
 * after the id can become a blob of a pack without any key, even if only the client has the key.
 * The encryption id of such an extent is random, and says nothing about the time of its upload.
 */
@SuppressWarnings("ArrayRecordComponent") // The array is never changed or compared.
public record ShortBody(byte[] encrypted) {
  /** The greatest length before encryption. */
  public static final int MAX_BYTES = 16 << 10;

  /** Describes the stored bytes of a body that is not empty. */
  public StoredForm form() {
    var id = ByteBuffer.wrap(encrypted);
    int length = DataCipher.bodyLength(encrypted);
    return new StoredForm(new StripeId(id.getLong(), id.getLong()), length, length);
  }

  /** Returns the bytes that an extent with this body stores. */
  public byte[] storedBytes() {
    return Arrays.copyOfRange(encrypted, StripeId.BYTES, encrypted.length);
  }
}
