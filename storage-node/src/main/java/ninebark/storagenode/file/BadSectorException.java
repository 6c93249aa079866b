package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.storagenode.failure.Failures;

/** A drive that otherwise works cannot read some bytes of a file; see {@link IoError#confirm}. */
public final class BadSectorException extends IOException {
  private static final long serialVersionUID = 1;

  BadSectorException(IOException cause) {
    super(Failures.describe(cause), cause);
  }

  public BadSectorException(Path file) {
    super(file + ": the drive cannot read a part of this file");
  }
}
