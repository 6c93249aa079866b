package ninebark.gateway.events.feed;

import java.io.IOException;

/** A consumer works, but did not accept a change. It may accept others. */
public final class RefusedException extends IOException {
  private static final long serialVersionUID = 1;

  public RefusedException(String reason) {
    super(reason);
  }
}
