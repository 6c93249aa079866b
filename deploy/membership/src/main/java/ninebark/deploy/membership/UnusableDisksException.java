package ninebark.deploy.membership;

import java.io.IOException;

/** New disks cannot be added to the cluster map, and trying again would not help. */
final class UnusableDisksException extends IOException {
  private static final long serialVersionUID = 1;

  UnusableDisksException(String message) {
    super(message);
  }
}
