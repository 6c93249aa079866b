package ninebark.metadata;

import ninebark.storagenode.text.Texts;

/** Id of a multipart upload: 32 hex digits that cannot be guessed. */
public record UploadId(String value) implements Comparable<UploadId> {

  public UploadId {
    if (!isLegal(value)) {
      throw new IllegalArgumentException(
          "upload id: expected 32 hex digits, found '" + value + "'");
    }
  }

  public static boolean isLegal(String text) {
    return Texts.isHex(text, 32);
  }

  @Override
  public int compareTo(UploadId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
