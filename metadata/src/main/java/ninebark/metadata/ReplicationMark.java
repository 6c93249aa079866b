package ninebark.metadata;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * The stored status of a version's replication to one target. A version has none until the target
 * has confirmed or refused it. It is kept among the version's headers, and clients never see it.
 *
 * @param target name of the consumer that replicates the bucket
 * @param reason why replication failed; empty otherwise. It is shortened, and only ASCII is kept
 */
public record ReplicationMark(String target, State state, String reason) {
  /** The name of the header. Replicas have it too, with the value REPLICA. */
  public static final String HEADER = "x-amz-replication-status";

  private static final int MAX_REASON_LENGTH = 400;

  public enum State {
    /** The target has confirmed the version. */
    COMPLETED,
    /** The target lacks the version, which is retried. */
    FAILED,
    /** The target had the version, and its own lifecycle rule has expired it. */
    EXPIRED
  }

  public ReplicationMark {
    reason = reason.substring(0, Math.min(reason.length(), MAX_REASON_LENGTH));
    reason = Texts.printableAscii(reason);
  }

  /** Returns the mark that a header contains, if it is one. */
  public static Optional<ReplicationMark> of(Header header) {
    if (!header.name().equals(HEADER)) {
      return Optional.empty();
    }
    var words = header.value().split(" ", 3);
    return Arrays.stream(State.values())
        .filter(state -> words.length == 3 && state.name().equals(words[0]))
        .findFirst()
        .map(state -> new ReplicationMark(words[1], state, words[2]));
  }

  /** Returns the marks of a version. */
  public static List<ReplicationMark> all(List<Header> headers) {
    return headers.stream().flatMap(header -> of(header).stream()).toList();
  }

  /** Returns the mark of a version for one target. */
  public static Optional<ReplicationMark> find(ObjectInfo version, String target) {
    return all(version.headers()).stream().filter(mark -> mark.target.equals(target)).findFirst();
  }

  public boolean hasFailed() {
    return state == State.FAILED;
  }

  public Header header() {
    return new Header(HEADER, state.name() + " " + target + " " + reason);
  }
}
