package ninebark.metadata;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/**
 * State of the upgrade to the release of this process. Until it is finished, the previous release
 * can return.
 *
 * @param levelInUse feature level that the index uses
 * @param newLevel feature level of this release
 * @param obstacle the reason why the upgrade cannot be finished now
 */
public record Upgrade(long levelInUse, long newLevel, Optional<String> obstacle) {
  /**
   * The level of release 0.3.0, which every store has reached. Only the state machine still knows
   * lower levels: a new replica may replay a log from its first entry, and must get exactly the
   * rows that the other replicas got under an earlier release.
   */
  public static final int OLDEST_LEVEL = 3;

  /** Time to try a new release before its upgrade finishes by itself. */
  public static final Duration TRIAL_TIME = Duration.ofDays(7);

  public boolean isFinished() {
    return levelInUse >= newLevel;
  }

  /**
   * Refuses an index that uses features of a later release.
   *
   * @param index name of the index in the message
   */
  public static void requireKnown(String index, long usedLevel, long knownLevel)
      throws IOException {
    if (usedLevel > knownLevel) {
      throw new IOException(
          ("%s: uses feature level %d, but this release knows %d. The upgrade was finished: start"
                  + " the newer release again")
              .formatted(index, usedLevel, knownLevel));
    }
  }
}
