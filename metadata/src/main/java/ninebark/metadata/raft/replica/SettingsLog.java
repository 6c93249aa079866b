package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import ninebark.metadata.raft.GroupVoters;
import ninebark.metadata.rows.EntryFormat;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The newest change of buckets and identities in the root partition's log on this server, committed
 * or not.
 *
 * <p>The servers of the other partitions have replicas of the root partition, too. A leader there
 * asks a majority of them for its newest change, while it asks whether it still leads. A committed
 * change is in the log of at least one voter of each majority. So if the leader's own replica has
 * applied the newest one, its rows have all settings that were acknowledged before.
 *
 * <p>Threads: safe.
 */
final class SettingsLog {
  /** Newer than all changes: the settings must be read from the root partition's leader. */
  static final long UNKNOWN = Long.MAX_VALUE;

  /** Entries that are inspected at once; they are still in memory. */
  private static final long MAX_INSPECTED = 2_000;

  /** The log of the root partition's replica. */
  interface Entries {
    /** Returns the index behind the last entry. */
    long end();

    /** Returns the term and index of an entry; empty if the log does not have it (any more). */
    Optional<TermIndex> find(long index);

    /** Returns true if an entry may change settings, or the voters of the group. */
    boolean mayChangeSettings(long index) throws IOException;
  }

  private final Entries log;
  private final Supplier<GroupVoters> voters;
  private final boolean isComplete;

  /** The last entry that was inspected. */
  private Optional<TermIndex> inspected = Optional.empty();

  private long newest;

  /**
   * @param isComplete false while the replica is re-synced, and lacks entries that it had before
   */
  SettingsLog(Entries log, Supplier<GroupVoters> voters, boolean isComplete) {
    this.log = log;
    this.voters = voters;
    this.isComplete = isComplete;
  }

  static SettingsLog of(RaftServer.Division first, boolean isComplete) {
    return new SettingsLog(
        new RatisEntries(first), () -> GroupVoters.of(first.getRaftConf()), isComplete);
  }

  private record RatisEntries(RaftServer.Division first) implements Entries {
    @Override
    public long end() {
      return first.getRaftLog().getNextIndex();
    }

    @Override
    public Optional<TermIndex> find(long index) {
      return Optional.ofNullable(first.getRaftLog().getTermIndex(index));
    }

    @Override
    public boolean mayChangeSettings(long index) throws IOException {
      var entry = first.getRaftLog().get(index);
      return entry == null
          || entry.hasConfigurationEntry()
          || (entry.hasStateMachineLogEntry()
              && EntryFormat.mayChangeSettings(
                  entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer()));
    }
  }

  /** Returns true if the root partition's group has these voters. */
  boolean hasVoters(GroupVoters others) {
    return voters.get().equals(others);
  }

  /** Returns true if these replicas are a majority of the root partition's group. */
  boolean isMajority(Set<RaftPeerId> replicas) {
    return voters.get().isMajority(replicas);
  }

  /**
   * Returns true if this server has all settings that were acknowledged before a majority was
   * asked.
   *
   * @param appliedIndex the last entry that this server had applied before
   * @param newestOfOthers the newest change that the other voters of the majority have
   */
  boolean isCurrent(long appliedIndex, long newestOfOthers) {
    return Math.max(newestOfOthers, newestChange()) <= appliedIndex;
  }

  /**
   * Returns the index of the newest entry that changed settings, or a later one. Each entry is
   * inspected once.
   */
  synchronized long newestChange() {
    if (!isComplete) {
      return UNKNOWN;
    }
    try {
      return inspect();
    } catch (IllegalStateException closed) {
      // This server was removed from the index, and may still lead partitions.
      return UNKNOWN;
    }
  }

  private long inspect() {
    long last = log.end() - 1;
    var end = log.find(last);
    if (!continues(last)) {
      newest = last;
    } else {
      for (long index = inspected.get().getIndex() + 1; index <= last; index++) {
        if (mayChangeSettings(index)) {
          newest = index;
        }
      }
    }
    // If entries were replaced meanwhile, this entry is not found again.
    inspected = end;
    return newest;
  }

  /** Returns true if no entry was replaced by that of another leader since the last inspection. */
  private boolean continues(long last) {
    return inspected
        .filter(before -> last - before.getIndex() <= MAX_INSPECTED)
        .filter(before -> log.find(before.getIndex()).equals(inspected))
        .isPresent();
  }

  private boolean mayChangeSettings(long index) {
    try {
      return log.mayChangeSettings(index);
    } catch (IOException unreadable) {
      return true;
    }
  }
}
