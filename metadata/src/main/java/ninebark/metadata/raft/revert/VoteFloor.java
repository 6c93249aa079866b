package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The position that a log must have reached to contain all that a reverted replica may have
 * acknowledged. Pure.
 *
 * <p>A committed entry is on a majority. So if the voters that cannot vouch for their logs are no
 * majority, the longest log of the others has that entry. If they are a majority although all
 * voters respond, then waiting would not help, and the longest log is the best that is left.
 *
 * <p>The replica may also have forgotten changes of the voters, so it uses the voters of the
 * longest log. A further change may be unknown to all that respond. It adds or removes only one
 * voter, so it is enough that a majority responds.
 *
 * @param term the last term in which the replica may have given a vote that it has forgotten
 * @param isCertain false if committed entries may have been lost on all replicas
 */
record VoteFloor(TermIndex position, long term, boolean isCertain) {
  /**
   * The most terms by which a candidate may have been ahead of all responses, because it does not
   * respond, or has lost its term in a power cut. For more, it would have to stand for hours
   * without reaching any other voter.
   */
  private static final long MAX_LEAD = 10_000;

  /** The comparison with another replica. Its result is empty if that replica does not respond. */
  interface Peers {
    Optional<LogComparison.Result> compare(String id, String address) throws IOException;
  }

  /**
   * Asks the voters, and those that their logs name.
   *
   * @param last the end of the reverted log
   * @param known the addresses of the voters that this log names, by their ids
   * @return empty if more voters must respond, or if the replica is no voter
   */
  static Optional<VoteFloor> find(
      String self, TermIndex last, Map<String, String> known, Peers peers) throws IOException {
    var results = new HashMap<String, Optional<LogComparison.Result>>();
    results.put(self, Optional.empty());
    var voters = known;
    var longest = last;
    while (!results.keySet().containsAll(voters.keySet())) {
      var unasked = new TreeMap<>(voters);
      unasked.keySet().removeAll(results.keySet());
      var result = peers.compare(unasked.firstKey(), unasked.firstEntry().getValue());
      results.put(unasked.firstKey(), result);
      if (result.isPresent()
          && !result.get().lacksCommit()
          && result.get().end().compareTo(longest) > 0) {
        longest = result.get().end();
        voters = result.get().voters();
      }
    }
    if (!voters.containsKey(self)) {
      return Optional.empty();
    }
    var found =
        of(
            voters.size(),
            voters.keySet().stream().flatMap(id -> results.get(id).stream()).toList());
    if (found.isPresent() && !found.get().isCertain) {
      // A replica that is being removed may have the only copy of a committed entry.
      return Optional.of(new VoteFloor(longest, found.get().term, false));
    }
    return found;
  }

  /**
   * @param voterCount including the reverted replica
   * @param others the results of the voters that have responded
   * @return empty if more voters must respond
   */
  static Optional<VoteFloor> of(int voterCount, List<LogComparison.Result> others) {
    long completeCount = others.stream().filter(LogComparison.Result::isComplete).count();
    boolean isCertain = voterCount - completeCount <= voterCount / 2;
    if (completeCount <= voterCount / 2 && others.size() < voterCount - 1) {
      return Optional.empty();
    }
    // A log that lacks a commit of this replica is either shorter, or must never win.
    var longest =
        others.stream()
            .filter(other -> !other.lacksCommit())
            .map(LogComparison.Result::end)
            .max(Comparator.naturalOrder());
    long term = others.stream().mapToLong(LogComparison.Result::term).max().orElse(0);

    return Optional.of(
        new VoteFloor(longest.orElse(TermIndex.INITIAL_VALUE), term + MAX_LEAD, isCertain));
  }

  boolean isReachedBy(TermIndex last) {
    return last.compareTo(position) >= 0;
  }
}
