package ninebark.metadata;

import java.util.List;
import java.util.stream.Stream;

/**
 * An HTTP header that is stored with an object: {@code Content-Type}, {@code Cache-Control} and
 * others, and user metadata with lower-case names, {@code x-amz-meta-*}. Each char of the value is
 * one byte of the HTTP header.
 *
 * <p>Clients get each header byte for byte, except the marks of replication: see {@link #shown}.
 */
public record Header(String name, String value) {
  /** The header of versions that a source has replicated to this store. */
  public static final Header REPLICA = new Header(ReplicationMark.HEADER, "REPLICA");

  private static final String CHANGED = "CHANGED ";
  private static final Header FAILED = new Header(ReplicationMark.HEADER, "FAILED");

  /** Returns stored headers as clients see them: without marks, but with the status FAILED. */
  public static List<Header> shown(List<Header> stored) {
    for (var header : stored) {
      if (header.isMark()) {
        var others = stored.stream().filter(each -> !each.isMark());
        return ReplicationMark.all(stored).stream().anyMatch(ReplicationMark::hasFailed)
            ? Stream.concat(others, Stream.of(FAILED)).toList()
            : others.toList();
      }
    }
    return stored;
  }

  /** Returns stored headers for a new version, which has not been replicated. */
  public static List<Header> withoutReplication(List<Header> stored) {
    return stored.stream().filter(each -> !each.name.equals(ReplicationMark.HEADER)).toList();
  }

  /**
   * Returns stored headers with the time at which tags or ACL were changed at this site. By that, a
   * comparison of two sites lets the last writer win.
   */
  public static List<Header> withChangeTime(List<Header> stored, long millis) {
    var time = new Header(ReplicationMark.HEADER, CHANGED + millis);
    return Stream.concat(stored.stream().filter(each -> !each.isChangeTime()), Stream.of(time))
        .toList();
  }

  /** Returns that time in milliseconds since 1970; 0 if the version has none. */
  public static long changeTime(List<Header> stored) {
    return stored.stream()
        .filter(Header::isChangeTime)
        .mapToLong(each -> Long.parseLong(each.value.substring(CHANGED.length())))
        .findFirst()
        .orElse(0);
  }

  private boolean isChangeTime() {
    return name.equals(ReplicationMark.HEADER) && value.startsWith(CHANGED);
  }

  private boolean isMark() {
    return isChangeTime() || ReplicationMark.of(this).isPresent();
  }
}
