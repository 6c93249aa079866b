package ninebark.metadata.raft.client;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Upgrade;
import ninebark.metadata.raft.Features;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses commands and queries of a new release until its upgrade is finished. Until then the
 * previous release can return, which could not read them. The index stores the feature level in
 * use. This level never falls, so it also holds while a replica is offline.
 *
 * <p>An upgrade is finished by {@link #finish}. A single server also finishes it by itself after
 * the {@link Upgrade#TRIAL_TIME}. A cluster leaves that to its gateways, because only they know the
 * members without a replica. A new store uses the level of its first release at once.
 *
 * <p>Threads: one of its own polls the replicas; callers wait for a running check.
 */
public final class FeatureLevelGate implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FeatureLevelGate.class);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(20);
  private static final Duration IDLE_INTERVAL = Duration.ofDays(1);

  /** The replicas of a starting cluster become available one after the other. */
  private static final Duration STARTUP_TIME = Duration.ofSeconds(10);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /**
   * Time for which a failed check is remembered, so that waiting commands do not each query the
   * replicas.
   */
  private static final Duration REFUSAL_LIFETIME = Duration.ofSeconds(1);

  private final Index index;

  /** The replicas; empty if the only one is in this process. */
  private final Optional<IndexVoters> voters;

  private final ReentrantLock lock = new ReentrantLock();
  private final BackgroundLoop loop;
  private final Deadline startupEnd = Deadline.after(STARTUP_TIME);
  private final Features features;
  private volatile long clusterLevel = Upgrade.OLDEST_LEVEL;

  /** End of the trial time of a single server; empty until it has begun. */
  private Optional<Deadline> trialEnd = Optional.empty();

  private IOException refusal = new IOException("replicas not queried yet");
  private Deadline refusalEnd = Deadline.after(Duration.ZERO);

  public FeatureLevelGate(Index index, Optional<IndexVoters> voters, Features features) {
    this.index = index;
    this.voters = voters;
    this.features = features;
    loop = new BackgroundLoop("feature-level", Cost.CONSTANT, POLL_INTERVAL, this::run);
  }

  public void start() {
    loop.start(index.activity());
  }

  private Duration run() {
    if (clusterLevel >= features.level()) {
      return IDLE_INTERVAL;
    }
    lock.lock();
    try {
      readLevel();
      if (clusterLevel >= features.level()) {
        return IDLE_INTERVAL;
      }
      if (voters.isPresent() || index.query(new Query.ReadClusterMap()).isEmpty()) {
        return POLL_INTERVAL; // A cluster, or a new store; see beginStore().
      }
      if (trialEnd.isEmpty()) {
        trialEnd = Optional.of(Deadline.after(Upgrade.TRIAL_TIME));
        LOG.info(
            "this server runs a new release. Its new features begin with 'ninebark"
                + " upgrade finish', or after {} days; until then the previous release can return",
            Upgrade.TRIAL_TIME.toDays());
      } else if (trialEnd.get().left().isZero()) {
        raise();
      }
    } catch (IOException failure) {
      LOG.debug("the feature level cannot be read or raised now", failure);
    } finally {
      lock.unlock();
    }
    return POLL_INTERVAL;
  }

  /**
   * Returns if the level in use includes the command or query. Outside an upgrade it costs nothing.
   *
   * @throws IOException if the upgrade is not finished
   */
  public void require(Object message) throws IOException {
    if (clusterLevel >= features.level()) {
      return;
    }
    if (message instanceof Command.PublishClusterMap
        || (message instanceof Command.ChangeClusterMap change && change.delta().epoch() == 1)) {
      beginStore();
    }
    int level = features.requiredLevel().applyAsInt(message);
    while (level > clusterLevel) {
      try {
        require(level, message.getClass().getSimpleName());
        return;
      } catch (IOException failure) {
        if (startupEnd.left().isZero()) {
          throw failure;
        }
      }
      Interruptibly.sleep(RETRY_INTERVAL, "interrupted while querying the replicas of the index");
    }
  }

  /**
   * Answers a new query that clients need during an upgrade by a query of the previous release,
   * which returns a whole part instead of a slice. Empty if the query needs no such emulation.
   */
  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  public <R> Optional<R> emulate(Query<R> query) throws IOException {
    if (clusterLevel >= Query.ReadSlice.LEVEL || !(query instanceof Query.ReadSlice read)) {
      return Optional.empty();
    }
    var parts = index.query(new Query.ReadParts(read.content(), read.offset(), 1));
    return Optional.of((R) parts.stream().findFirst().flatMap(read::within));
  }

  /** An index that is not set up yet has stored no level. */
  private void readLevel() throws IOException {
    clusterLevel = Math.max(index.query(new Query.ReadFeatureLevel()), Upgrade.OLDEST_LEVEL);
  }

  /**
   * Gives a new store the level of this release, and with it the ledger, before it gets its first
   * cluster map.
   */
  private void beginStore() throws IOException {
    if (index.query(new Query.ReadClusterMap()).isEmpty()) {
      var obstacle = finish().obstacle();
      if (obstacle.isPresent()) {
        throw new IOException("a new store needs all replicas of its index: " + obstacle.get());
      }
    }
  }

  private void require(int level, String message) throws IOException {
    lock.lock();
    try {
      if (level > clusterLevel && refusalEnd.left().isZero()) {
        refresh(level);
      }
      if (level > clusterLevel) {
        throw new IOException(
            "%s: needs feature level %d of the index, %s"
                .formatted(message, level, Failures.describe(refusal)),
            refusal);
      }
    } finally {
      lock.unlock();
    }
  }

  private void refresh(int level) {
    try {
      readLevel();
      if (level > clusterLevel) {
        requireReplicas();
        throw new IOException(
            "which is not in use yet; 'ninebark upgrade finish' ends the upgrade");
      }
    } catch (IOException failure) {
      refusal = failure;
      refusalEnd = Deadline.after(REFUSAL_LIFETIME);
    }
  }

  /** Requires that all replicas run this release or a later one. */
  private void requireReplicas() throws IOException {
    if (voters.isEmpty()) {
      return;
    }
    for (var voter : voters.get().list()) {
      long known;
      try {
        known = voters.get().client().queryReplica(voter.id(), new Query.ReadReplicaFeatureLevel());
      } catch (IOException failure) {
        throw new IOException(
            "replica %s does not report its feature level: %s"
                .formatted(voter.id(), Failures.describe(failure)),
            failure);
      }
      if (known < features.level()) {
        throw new IOException(
            "replica %s runs an older release; upgrade it first".formatted(voter.id()));
      }
    }
  }

  private void raise() throws IOException {
    boolean isNewStore = index.query(new Query.ReadClusterMap()).isEmpty();
    index.submit(new Command.RaiseFeatureLevel(features.level()));
    clusterLevel = features.level();
    refusalEnd = Deadline.after(Duration.ZERO);
    if (!isNewStore) {
      LOG.info(
          "the index uses the formats of feature level {}, which older releases cannot read",
          clusterLevel);
    }
  }

  /** Returns the state of the upgrade to this release. */
  public Upgrade state() throws IOException {
    lock.lock();
    try {
      readLevel();
      var obstacle = Optional.<String>empty();
      if (clusterLevel < features.level()) {
        try {
          requireReplicas();
        } catch (IOException found) {
          obstacle = Optional.of(Failures.describe(found));
        }
      }
      return new Upgrade(clusterLevel, features.level(), obstacle);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Uses all features of this release from now on, unless a replica lacks them, and returns the
   * state afterwards.
   */
  public Upgrade finish() throws IOException {
    lock.lock();
    try {
      var state = state();
      if (state.isFinished() || state.obstacle().isPresent()) {
        return state;
      }
      raise();
      return state();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void close() {
    loop.close();
  }
}
