package ninebark.metadata.mirror;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import ninebark.metadata.mirror.Quorum.Witness;

/** The server must not write, because the drives that it lacks could continue another history. */
public final class MissingDrivesException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String drives;

  MissingDrivesException(List<Witness> missing) {
    this(names(missing));
  }

  private MissingDrivesException(String drives) {
    super(
        "the server waits for the drives of "
            + drives
            + ", because it needs more than half of the drives with which it ran last, and these"
            + " are missing, read-only or failing. Mount them for writing, and name all of them. For drives that stay read-only, see"
            + " deploy/docs/operations/RECOVERY.md. If they are lost for good, stop the server and run"
            + " 'ninebark recover index' (in a cluster with --from-replica), which first says what may be lost");
    this.drives = drives;
  }

  static String names(List<Witness> missing) {
    return missing.stream()
        .map(one -> one.folder().isEmpty() ? "the other disks" : one.folder())
        .distinct()
        .sorted()
        .collect(Collectors.joining(", "));
  }

  /** Returns the folders of the missing drives, as text. */
  public String drives() {
    return drives;
  }
}
