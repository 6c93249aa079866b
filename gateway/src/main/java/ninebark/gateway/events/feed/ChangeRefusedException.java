package ninebark.gateway.events.feed;

import java.io.IOException;

/** A consumer works, but did not accept a change. It may accept others. */
public final class ChangeRefusedException extends IOException {
  private static final long serialVersionUID = 1;

  public ChangeRefusedException(String reason) {
    super(reason);
  }
}
