package ninebark.storagenode.file;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Decides whether a failure to use some files shows that they are damaged or lost. A {@link
 * Shortage} never does, because it says nothing about the files, and giving them up for it would
 * turn a state that ends by itself into a loss. All other failures do.
 */
public final class Damage {
  private Damage() {}

  /** Work that fails if its files are damaged. */
  public interface Reading<T> {
    T read() throws IOException;
  }

  /**
   * Returns the result of a reading, or reports the damage and returns nothing.
   *
   * @throws IOException if the state of the files remains unknown
   */
  public static <T> Optional<T> readIfSound(Reading<T> reading, Consumer<IOException> onDamage)
      throws IOException {
    try {
      return Optional.of(reading.read());
    } catch (IOException failure) {
      onDamage.accept(orRethrow(failure));
      return Optional.empty();
    }
  }

  /** Returns a failure that shows damage, and throws any other. */
  public static <E extends Exception> E orRethrow(E failure) throws IOException {
    if (IoError.of(failure) == IoError.SHORTAGE) {
      throw failure instanceof IOException checked ? checked : new IOException(failure);
    }
    return failure;
  }
}
