package ninebark.metadata.raft;

import java.io.IOException;

/**
 * This replica does not lead, or cannot confirm that it does; the request must go to another
 * replica.
 */
final class NotLeaderException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String leaderAddress;

  NotLeaderException(String message) {
    this(message, "");
  }

  /**
   * @param leaderAddress host and port of the leader; empty if it is unknown
   */
  NotLeaderException(String message, String leaderAddress) {
    super(message);
    this.leaderAddress = leaderAddress;
  }

  String leaderAddress() {
    return leaderAddress;
  }
}
