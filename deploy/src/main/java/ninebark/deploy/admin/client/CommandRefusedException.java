package ninebark.deploy.admin.client;

import java.io.IOException;

/** The server refuses a command in its current state; a later attempt may succeed. */
public final class CommandRefusedException extends IOException {
  private static final long serialVersionUID = 1;

  CommandRefusedException(String reason) {
    super(reason);
  }
}
