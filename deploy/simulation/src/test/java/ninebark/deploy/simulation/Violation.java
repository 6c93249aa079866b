package ninebark.deploy.simulation;

import java.io.Serial;

/** A broken guarantee of the store. */
public final class Violation extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  public Violation(String message) {
    super(message);
  }
}
