package ninebark.metadata.raft;

import java.util.function.ToIntFunction;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.rows.CommandFormat;
import ninebark.storagenode.record.Since;

/**
 * Feature level of a build, and the levels that its commands and queries need.
 *
 * <p>To add a command, a query, a reply, or a field or constant of one, mark it with {@link Since}
 * and the level of the next release. Raise {@link #LEVEL} to that level once for each release.
 * {@code FeatureLevelGate} then keeps it from replicas that do not know it.
 *
 * @param level the feature level of the build
 * @param requiredLevel returns the feature level that a command or query needs
 */
public record Features(int level, ToIntFunction<Object> requiredLevel) {
  /** Release 0.N.0 has level N, so all new formats until release 0.5.0 share level 5. */
  public static final int LEVEL = 5;

  public static final Features OF_THIS_BUILD = new Features(LEVEL, Features::requiredBy);

  private static int requiredBy(Object message) {
    return switch (message) {
      case Command<?> command -> CommandFormat.level(command);
      case Query<?> query -> QueryFormat.level(query);
      default ->
          throw new IllegalArgumentException("expected a command or a query, found " + message);
    };
  }
}
