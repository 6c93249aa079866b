package ninebark.metadata;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/**
 * Checks the files of an index replica while it is in use.
 *
 * <p>Threads: safe for any number; calls block.
 */
public interface IndexInspector {
  /**
   * Result of one inspection.
   *
   * @param damage a sentence for each fault
   */
  record Inspection(long bytesRead, List<String> damage) {
    public Inspection {
      damage = List.copyOf(damage);
    }

    public Inspection plus(Inspection other) {
      return new Inspection(
          bytesRead + other.bytesRead,
          Stream.concat(damage.stream(), other.damage.stream()).toList());
    }
  }

  /** Reads and checks all of the replica's files, without repairing them. */
  Inspection inspect() throws IOException;

  /** Returns true if a query found damage since the last inspection. */
  default boolean hasFoundDamage() {
    return false;
  }
}
