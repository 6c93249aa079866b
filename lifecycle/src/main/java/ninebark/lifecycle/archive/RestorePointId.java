package ninebark.lifecycle.archive;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * The text by which an operator names exactly one restore point: {@code TIME/DIGEST}. A time alone
 * would not do, because the holder of a replaced root key can write further manifests for any time.
 *
 * @param digest the first 128 bits of the {@link Manifest#digest}, in hexadecimal
 */
public record RestorePointId(Instant time, String digest) {
  private static final int DIGITS = 32;

  public RestorePointId {
    if (!ArchiveFormat.hasName(time) || !Texts.isHex(digest, DIGITS)) {
      throw malformed(time + "/" + digest);
    }
  }

  /** Returns empty for a link of release 0.1.0, which has no digest. */
  public static Optional<RestorePointId> of(Manifest.Link link) {
    return Optional.of(link.digest())
        .filter(digest -> digest.length() >= DIGITS)
        .map(digest -> digest.substring(0, DIGITS))
        .filter(digest -> Texts.isHex(digest, DIGITS))
        .map(digest -> new RestorePointId(link.time(), digest));
  }

  /**
   * @throws IllegalArgumentException with a sentence for the operator
   */
  public static RestorePointId parse(String text) {
    int slash = text.indexOf('/');
    if (slash < 0) {
      throw malformed(text);
    }
    try {
      return new RestorePointId(Instant.parse(text.substring(0, slash)), text.substring(slash + 1));
    } catch (DateTimeException _) {
      throw malformed(text);
    }
  }

  private static IllegalArgumentException malformed(String text) {
    return new IllegalArgumentException(
        "found '%s', expected TIME/DIGEST as 'ninebark backup offline restore-points' shows it. To choose by a time alone, use --at"
            .formatted(text));
  }

  public boolean matches(Manifest manifest) {
    return manifest.time().equals(time) && manifest.digest().startsWith(digest);
  }

  @Override
  public String toString() {
    return time + "/" + digest;
  }
}
