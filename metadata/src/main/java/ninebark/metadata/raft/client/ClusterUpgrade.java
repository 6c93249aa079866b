package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.metadata.Index;
import ninebark.metadata.Upgrade;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finishes an upgrade only when all members run the new release, because a member with an older one
 * could not read the new formats. Without a command, it does so once the trial time has passed
 * since that was first seen.
 *
 * <p>Threads: safe; one of its own.
 */
public final class ClusterUpgrade implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterUpgrade.class);
  private static final Duration INTERVAL = Duration.ofMinutes(10);

  private final Index index;
  private final Supplier<Optional<String>> obstacleOfMembers;
  private final Duration trialTime;
  private final BackgroundLoop loop =
      new BackgroundLoop("upgrade", Cost.CONSTANT, INTERVAL, this::run);
  private Optional<Deadline> trialEnd = Optional.empty();
  private boolean isFinished;

  /**
   * @param obstacleOfMembers asks all members, and returns why they may not all run this release
   */
  public ClusterUpgrade(
      Index index, Supplier<Optional<String>> obstacleOfMembers, Duration trialTime) {
    this.index = index;
    this.obstacleOfMembers = obstacleOfMembers;
    this.trialTime = trialTime;
  }

  public void start() {
    loop.start(index.activity());
  }

  /** Returns the state of an upgrade, with the obstacle that the members put in its way. */
  public static Upgrade state(Index index, Supplier<Optional<String>> obstacleOfMembers)
      throws IOException {
    var ofIndex = index.upgrade();
    return ofIndex.isFinished()
        ? ofIndex
        : new Upgrade(
            ofIndex.levelInUse(),
            ofIndex.newLevel(),
            obstacleOfMembers.get().or(ofIndex::obstacle));
  }

  /** Finishes an upgrade unless it has an obstacle, and returns the state afterwards. */
  public static Upgrade finish(Index index, Supplier<Optional<String>> obstacleOfMembers)
      throws IOException {
    var state = state(index, obstacleOfMembers);
    return state.obstacle().isPresent() ? state : index.finishUpgrade();
  }

  /** Runs one round, and returns the time until the next. */
  public Duration run() throws IOException {
    if (isFinished) {
      return INTERVAL;
    }
    var state = state(index, obstacleOfMembers);
    isFinished = state.isFinished();
    if (isFinished || state.obstacle().isPresent()) {
      return INTERVAL;
    }
    if (trialEnd.isEmpty()) {
      trialEnd = Optional.of(Deadline.after(trialTime));
      LOG.info(
          "all machines run the new release. Its new features begin with 'ninebark upgrade finish', or after {}; until then the previous release can return",
          Amounts.span(trialTime));
    } else if (trialEnd.get().left().isZero()) {
      isFinished = index.finishUpgrade().isFinished();
    }
    return INTERVAL;
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
  }
}
