package ninebark.storagenode;

import java.io.IOException;

/** Thrown when a disk holds other bytes than were written. */
public final class ShardDamagedException extends IOException {
  private static final long serialVersionUID = 1;

  public ShardDamagedException(String message) {
    super(message);
  }
}
