package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes files whose acknowledged bytes were fsynced before. A failure then loses nothing, and the
 * system frees the descriptor all the same, so the caller goes on to close its other files.
 */
public final class Closing {
  private static final Logger LOG = LoggerFactory.getLogger(Closing.class);

  private Closing() {}

  /** Closes a file, and logs a failure with the given place, such as the folder of its disk. */
  public static void closeOrLog(Closeable file, String place) {
    try {
      file.close();
    } catch (IOException failure) {
      LOG.warn("{}: a file could not be closed", place, failure);
    }
  }
}
