package ninebark.metadata.raft.transport;

import java.io.IOException;

/**
 * This replica does not lead, or cannot confirm that it does; the request must go to another
 * replica.
 */
public final class NotLeaderException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String leaderAddress;

  public NotLeaderException(String message) {
    this(message, "");
  }

  /**
   * @param leaderAddress host and port of the leader; empty if it is unknown
   */
  public NotLeaderException(String message, String leaderAddress) {
    super(message);
    this.leaderAddress = leaderAddress;
  }

  public String leaderAddress() {
    return leaderAddress;
  }
}
