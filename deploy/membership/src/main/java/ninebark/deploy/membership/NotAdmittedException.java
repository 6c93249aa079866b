package ninebark.deploy.membership;

import java.io.IOException;

/** The cluster has refused or removed this machine, so starting it again does not help. */
public final class NotAdmittedException extends IOException {
  private static final long serialVersionUID = 1;

  public NotAdmittedException(String message) {
    super(message);
  }
}
