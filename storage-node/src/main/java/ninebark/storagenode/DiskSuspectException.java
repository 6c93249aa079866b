package ninebark.storagenode;

import java.io.IOException;

/**
 * Thrown when a disk accepts no writes because a write or fsync failed. A successful probe ends
 * that.
 */
public final class DiskSuspectException extends IOException {
  private static final long serialVersionUID = 1;

  public DiskSuspectException(String message) {
    super(message);
  }

  public DiskSuspectException(String message, Throwable cause) {
    super(message, cause);
  }
}
