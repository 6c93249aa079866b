package ninebark.lifecycle.backup;

import java.io.IOException;

/**
 * A round of uploads or a check of the backup has ended early, because newer work has replaced it:
 * another gateway has continued the archive, or the backup has moved to another folder. That is no
 * failure of the backup.
 */
final class SupersededException extends IOException {
  private static final long serialVersionUID = 1;

  private SupersededException(String message) {
    super(message);
  }

  static SupersededException byAnotherGateway() {
    return new SupersededException(
        "another gateway has continued the archive meanwhile, so this round is discarded");
  }

  static SupersededException byAnotherFolder() {
    return new SupersededException(
        "the backup has moved to another folder meanwhile, so the result for its earlier folder is discarded");
  }
}
