package ninebark.metadata;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An HTTP header that is stored with an object: {@code Content-Type}, {@code Cache-Control} and
 * others, and user metadata with lower-case names, {@code x-amz-meta-*}. Each char of the value is
 * one byte of the HTTP header.
 *
 * <p>Clients get each header byte for byte, except the {@linkplain #notReplicated marks} of failed
 * copies: see {@link #shown}.
 */
public record Header(String name, String value) {
  private static final Header FAILED = new Header("x-amz-replication-status", "FAILED");

  /** Returns the mark of a version that cannot be copied to a target. Each target has its own. */
  public static Header notReplicated(String target) {
    return new Header(FAILED.name, FAILED.value + " " + target);
  }

  /** Returns the target if this is a {@linkplain #notReplicated mark}. */
  public Optional<String> failedTarget() {
    return name.equals(FAILED.name) && value.startsWith(FAILED.value + " ")
        ? Optional.of(value.substring(FAILED.value.length() + 1))
        : Optional.empty();
  }

  /** Returns stored headers as clients see them, with S3's one status in the place of all marks. */
  public static List<Header> shown(List<Header> stored) {
    for (var header : stored) {
      if (header.failedTarget().isPresent()) {
        var others = stored.stream().filter(each -> each.failedTarget().isEmpty());
        return Stream.concat(others, Stream.of(FAILED)).toList();
      }
    }
    return stored;
  }
}
