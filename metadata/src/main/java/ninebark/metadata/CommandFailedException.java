package ninebark.metadata;

import java.io.IOException;

/**
 * A bug in the state machine made a command fail. That command had no effect; others that were
 * submitted with it were applied.
 */
public final class CommandFailedException extends IOException {
  private static final long serialVersionUID = 1L;

  public CommandFailedException() {
    super("the index failed to apply a command; the log of its replicas has the cause");
  }
}
