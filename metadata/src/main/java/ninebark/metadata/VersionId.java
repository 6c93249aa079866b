package ninebark.metadata;

import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * Id of one version of an object, as clients see it.
 *
 * <p>The state machine assigns increasing numbers, so the newest version of a key has the highest
 * number. Clients see 32 hex digits that contain the number and the creation time. Copied versions
 * keep the ids of the other store.
 */
public sealed interface VersionId {
  /** Id of objects in a bucket without versioning; a key has at most one such version. */
  record Null() implements VersionId {
    @Override
    public String text() {
      return "null";
    }
  }

  /**
   * @param millis creation time by the cluster clock
   * @param number increases with each version in the index
   */
  record Numbered(long millis, long number) implements VersionId {
    public Numbered {
      if (millis < 0 || number < 1) {
        throw new IllegalArgumentException(
            "version id: expected a time from 0 and a number from 1, found %s and %s"
                .formatted(millis, number));
      }
    }

    @Override
    public String text() {
      return HexFormat.of().toHexDigits(millis) + HexFormat.of().toHexDigits(number);
    }
  }

  /** Id that another store assigned, or that no other store may assign. */
  record Imported(String text) implements VersionId {
    private static boolean isLegal(String text) {
      return Texts.consistsOf(text, 16, 128, c -> Texts.isAlphanumericOr("._~+-", c));
    }

    public Imported {
      if (!isLegal(text)) {
        throw new IllegalArgumentException(
            "version id: expected 16 to 128 characters that need no escape in a URL");
      }
    }
  }

  VersionId NULL = new Null();

  /**
   * Returns an id for a bucket to which another store copies its versions, which may have the same
   * number and time.
   *
   * @param bucketCreated distinguishes the buckets of both stores
   */
  static VersionId unique(long millis, long number, Instant bucketCreated) {
    return new Imported(
        new Numbered(millis, number).text()
            + HexFormat.of().toHexDigits(bucketCreated.toEpochMilli()));
  }

  /** Returns the id as in the parameter {@code versionId}. */
  String text();

  /**
   * Returns true if the id contains the position among the versions of the key. Ids of other stores
   * do not, also if the other store is a Ninebark.
   *
   * @param number the position of the version
   */
  static boolean containsNumber(VersionId id, long number) {
    return id instanceof Numbered(_, long own) && own == number;
  }

  /** Returns nothing if the text is no valid version id. */
  static Optional<VersionId> parse(String text) {
    if (text.equals("null")) {
      return Optional.of(NULL);
    }
    if (text.length() == 32 && text.chars().allMatch(VersionId::isLowerHex)) {
      long millis = HexFormat.fromHexDigitsToLong(text, 0, 16);
      long number = HexFormat.fromHexDigitsToLong(text, 16, 32);
      if (millis >= 0 && number > 0) {
        return Optional.of(new Numbered(millis, number));
      }
    }
    return Imported.isLegal(text) ? Optional.of(new Imported(text)) : Optional.empty();
  }

  private static boolean isLowerHex(int c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
  }
}
