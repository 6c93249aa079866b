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

  /** The mark of a replica whose tags or ACL a client of this store has changed last. */
  public static final Header MODIFIED = new Header(ReplicationMark.HEADER, "MODIFIED");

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

  private boolean isMark() {
    return equals(MODIFIED) || ReplicationMark.of(this).isPresent();
  }
}
