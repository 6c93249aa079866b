package ninebark.metadata.raft;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Partition;
import ninebark.metadata.Reply;

/** A key belongs to another partition; the request had no effect. */
public final class MovedException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Optional<Partition> next;

  /**
   * @param next the next partition, which may have been split since; empty if the key is before the
   *     one that was asked
   */
  public MovedException(Optional<Partition> next) {
    super("the key belongs to another partition of the index");
    this.next = next;
  }

  /** Returns the replies unless one of them says that its command concerns another partition. */
  public static <R extends Reply> List<R> requireHere(List<R> replies) throws MovedException {
    // The type of the reply is that of the command, except for this reply.
    for (Reply reply : List.<Reply>copyOf(replies)) {
      if (reply instanceof Reply.Moved(var next)) {
        throw new MovedException(next);
      }
    }
    return replies;
  }

  public Optional<Partition> next() {
    return next;
  }
}
