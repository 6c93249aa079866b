package ninebark.metadata.raft.health;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.health.ProbeDelay.Reading;

/**
 * Evaluates the voters of one Raft group by comparing them. A voter is <em>impaired</em> only if a
 * majority of the group is much better off. So nothing is impaired if all drives are slow, if all
 * machines are overloaded, or if the group cannot do without the voter.
 *
 * @param servers the last report of each voter that has ever sent one, and of the leader, by its id
 * @param current the voters whose reports are recent; only they count towards a majority
 */
public record GroupHealth(int voterCount, Map<String, Server> servers, Set<String> current) {
  /** A smaller {@link ProbeDelay} is not worth an election. */
  static final long MIN_DELAY_MILLIS = 600;

  private static final int OUTLIER_FACTOR = 5;
  private static final int BUSY_FACTOR = 3;

  /** Only a voter that no longer answers exceeds this delay, because finished waits fade. */
  private static final long MAX_PATIENCE_MILLIS = 6_000;

  /** The sums alone would exaggerate a small difference near the grace time. */
  private static final int MEAN_FACTOR = 3;

  /** Below this free space, a replica leaves the entries to a majority that has more. */
  private static final long LOW_BYTES = IndexFolder.MIN_FREE_BYTES / 2;

  /** Below this free space, the next file of the log might end the process. */
  public static final long MIN_FREE_BYTES = 8L << 20;

  /**
   * The measurements of one server.
   *
   * @param process changes with each start, so that the delays of a downtime do not count
   *     afterwards
   * @param drive the {@link ProbeDelay} of its index drive
   * @param links the same for its links. Each is listed by the id of the server at its other end,
   *     and by the process that last answered there; release 0.3.0 knows only the latter.
   * @param staysAway true if it would rather not lead
   * @param busyMillis the time for which its monitor has recently waited for a processor
   */
  public record Server(
      String process,
      Reading drive,
      long freeBytes,
      Map<String, Reading> links,
      boolean staysAway,
      long busyMillis) {
    /** Stands in for the report of a server that has never answered. */
    static final Server UNREACHED =
        new Server("", Reading.NONE, Long.MAX_VALUE, Map.of(), false, 0);
  }

  enum Impairment {
    LINK("most other machines reach it late or not at all"),
    SPACE("its index drive is full"),
    DRIVE("its index drive is slow or hangs");

    final String description;

    Impairment(String description) {
      this.description = description;
    }
  }

  Optional<Impairment> impairment(String voter) {
    return Stream.of(Impairment.values()).filter(kind -> isImpaired(voter, kind)).findFirst();
  }

  private boolean isImpaired(String voter, Impairment kind) {
    Predicate<Server> isBetterOff = witness -> isBetterOff(witness, voter, kind);
    return current.stream().map(servers::get).anyMatch(isBetterOff)
        && isMajority(isBetterOff.or(other -> kind == Impairment.LINK && isUnaware(other, voter)));
  }

  /**
   * Returns true if a server probes others, but not this voter, because it lacks the entry that
   * added the voter. It may never get that entry from a leader that it cannot reach, so it sides
   * with those who have measured.
   */
  private boolean isUnaware(Server other, String voter) {
    var process = servers.getOrDefault(voter, Server.UNREACHED).process;
    return !other.process.equals(process)
        && !other.links.isEmpty()
        && !other.links.containsKey(voter)
        && !other.links.containsKey(process);
  }

  private boolean isBetterOff(Server witness, String voter, Impairment kind) {
    var suspect = servers.getOrDefault(voter, Server.UNREACHED);
    return switch (kind) {
      case SPACE ->
          suspect.freeBytes <= IndexFolder.MIN_FREE_BYTES
              && witness.freeBytes > IndexFolder.MIN_FREE_BYTES;
      case DRIVE -> isOutlier(witness, suspect.drive, witness.drive);
      case LINK -> {
        // The witnesses may have reached different processes of a silent voter, or none at all.
        var delay =
            witness.links.getOrDefault(
                current.contains(voter) || !witness.links.containsKey(voter)
                    ? suspect.process
                    : voter,
                Reading.NONE);
        yield isMajority(other ->
            isOutlier(
                witness,
                delay,
                other.process.equals(witness.process)
                    ? Reading.NONE
                    : witness.links.getOrDefault(other.process, delay)));
      }
    };
  }

  /** A witness that is overloaded itself is more patient, because the leader has the most work. */
  private static boolean isOutlier(Server witness, Reading delay, Reading ofPeer) {
    return delay.sumMillis() >= Math.min(BUSY_FACTOR * witness.busyMillis, MAX_PATIENCE_MILLIS)
        && delay.sumMillis() >= Math.max(MIN_DELAY_MILLIS, OUTLIER_FACTOR * ofPeer.sumMillis())
        && delay.meanMillis() >= MEAN_FACTOR * ofPeer.meanMillis();
  }

  private boolean isMajority(Predicate<Server> condition) {
    return current.stream().map(servers::get).filter(condition).count() > voterCount / 2;
  }

  boolean staysAway(String voter) {
    return servers.containsKey(voter) && servers.get(voter).staysAway;
  }

  /** Returns those of these voters that may lead. Voters that stay away move to the end. */
  public List<String> successors(List<String> voters) {
    return voters.stream()
        .filter(voter -> impairment(voter).isEmpty())
        .sorted(Comparator.comparing(this::staysAway))
        .toList();
  }

  /** Returns true if a voter with this free space must take no more entries. */
  boolean dropsBehind(long freeBytes) {
    return freeBytes < MIN_FREE_BYTES
        || (freeBytes < LOW_BYTES && isMajority(other -> other.freeBytes >= LOW_BYTES));
  }
}
