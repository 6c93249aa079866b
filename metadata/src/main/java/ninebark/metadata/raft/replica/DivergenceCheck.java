package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import ninebark.metadata.FailedCommands;
import ninebark.metadata.Query;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the {@code RunningDigest} of a replica with those of the other voters. They differ after
 * a bug, a fault of the memory, or if two builds apply a command differently. A replica that
 * differs from a majority counts as damaged and is resynced, even if it leads.
 *
 * <p>Threads: one of its own runs the check; any may read the result.
 */
final class DivergenceCheck implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DivergenceCheck.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** No replica can know by itself that it differs, so each asks regularly. */
  private static final int ROUNDS_PER_COMPARISON = 20;

  private final RaftIndex index;
  private final ReplicaRows rows;
  private final BackgroundLoop loop;
  private volatile FailedCommands failed = FailedCommands.NONE;
  private volatile boolean hasDiverged;
  private int roundsLeft;

  /** The applied index of the previous round, which the other voters have probably reached. */
  private long sampleIndex = -1;

  enum Decision {
    AGREED,
    OUTVOTED,
    UNDECIDED;

    /**
     * @param digests those of the voters that have responded, beginning with this replica's
     */
    static Decision of(List<Long> digests, int voterCount) {
      return digests.stream()
          .filter(digest -> Collections.frequency(digests, digest) > voterCount / 2)
          .findFirst()
          .map(ofMajority -> ofMajority.equals(digests.getFirst()) ? AGREED : OUTVOTED)
          .orElse(Set.copyOf(digests).size() == 1 ? AGREED : UNDECIDED);
    }
  }

  DivergenceCheck(RaftIndex index, ReplicaRows rows) {
    this.index = index;
    this.rows = rows;
    loop = new BackgroundLoop("index divergence check", Cost.PER_PASS, INTERVAL, this::run);
  }

  void start() {
    loop.start(index.activity());
  }

  private Duration run() {
    try {
      var now = rows.read(new Query.ReadFailedCommands());
      if (!now.equals(failed)) {
        // After a crash, another build might replay the entry with another outcome.
        rows.flush();
        failed = now;
        roundsLeft = 0;
      }
      if (--roundsLeft < 0 && sampleIndex >= 0) {
        compare();
        roundsLeft = ROUNDS_PER_COMPARISON;
      }
    } catch (IOException unavailable) {
      LOG.debug("cannot compare this replica with its peers", unavailable);
    }
    sampleIndex = rows.applied().index();
    return INTERVAL;
  }

  private void compare() throws IOException {
    var own = rows.digest().at(sampleIndex);
    if (own.isPresent()) {
      compareDigests(own.get());
    }
  }

  private void compareDigests(long own) throws IOException {
    var others = new ArrayList<>(index.peers());
    if (hasDiverged
        || others.size() == 1
        || !others.removeIf(peer -> peer.getId().toString().equals(rows.folder().replica()))) {
      return;
    }
    var query = new Query.ReadReplicaDigest(sampleIndex);
    var addresses = others.stream().map(RaftPeer::getAddress).toList();
    var digests = new ArrayList<>(List.of(own));
    index
        .voters()
        .client()
        .queryEach(addresses, query)
        .values()
        .forEach(digest -> digest.ifPresent(digests::add));
    var decision = Decision.of(digests, others.size() + 1);
    if (decision != Decision.AGREED) {
      LOG.error(
          "index replica in {}: differs from its peers at entry {}. The digests are {}, beginning with its own",
          rows.folder().path(),
          sampleIndex,
          digests);
      boolean isOutvoted = decision == Decision.OUTVOTED;
      try {
        if (isOutvoted) {
          index.resign();
        }
        index.reportDivergence(isOutvoted);
      } finally {
        // The resync would interrupt the report, but must not depend on it.
        hasDiverged = isOutvoted;
        index.activity().noteDemand();
      }
    }
  }

  boolean hasDiverged() {
    return hasDiverged;
  }

  /** Returns the number of failed commands, at most a second ago. */
  long failedCount() {
    return failed.count();
  }

  @Override
  public void close() {
    loop.close();
  }
}
