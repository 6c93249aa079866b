package ninebark.metadata;

import java.io.IOException;
import java.nio.file.Path;

/** The refusal of a store that has not completed its upgrade to {@link Upgrade#OLDEST_LEVEL}. */
public final class StoreTooOldException extends IOException {
  private static final long serialVersionUID = 1;

  public StoreTooOldException(Path folder) {
    super(
        folder
            + ": this store is too old for this release, and its data was not changed. Upgrade it"
            + " with release 0.3.0 first: start that release, run 'ninebark upgrade finish', wait"
            + " until its worker 'index ledger' has finished, and stop it normally. See"
            + " deploy/docs/reference/COMPATIBILITY.md, 'Older stores'");
  }
}
