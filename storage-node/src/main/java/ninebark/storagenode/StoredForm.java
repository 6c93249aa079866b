package ninebark.storagenode;

/**
 * Describes the stored bytes of an extent, wherever they lie.
 *
 * @param length the object's bytes
 * @param plainLength the bytes after compression and before encryption
 */
public record StoredForm(StripeId encryptionId, int length, int plainLength) {
  public StoredForm {
    if (plainLength < 1 || plainLength > length) {
      throw new IllegalArgumentException(length + " bytes cannot be stored as " + plainLength);
    }
  }

  public static StoredForm of(Extent extent) {
    return new StoredForm(extent.encryptionId(), extent.length(), extent.plainLength());
  }

  public int storedLength() {
    return EncryptedLength.of(plainLength);
  }
}
