package ninebark.metadata.mirror;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.storagenode.file.Reserve;

/** The rows of the replica that is mirrored. */
public interface MirroredRows {
  AppliedPosition applied();

  /** Returns the reserve on the file system of the replica. */
  Reserve reserve();

  /** Waits until the rows have applied this entry of the log. */
  void awaitApplied(long index, long deadlineNanos) throws IOException;

  /** Copies the rows as they are at some moment after this call. */
  void copy(Path into) throws IOException;

  /**
   * Returns the length of the tables that a copy would have now; empty while the rows are replaced
   * or closed. It waits for no device.
   */
  Optional<Long> tableBytes() throws IOException;
}
