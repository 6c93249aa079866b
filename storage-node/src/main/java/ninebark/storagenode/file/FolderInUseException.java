package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.Path;

/** Thrown when another process has locked the folder. */
public final class FolderInUseException extends IOException {
  private static final long serialVersionUID = 1;

  FolderInUseException(Path folder) {
    super(folder + " is in use by another Ninebark process; stop that process first");
  }
}
