package ninebark.metadata.raft;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The position that a log must have reached to contain all that a reverted replica may have
 * acknowledged. Pure.
 *
 * <p>A committed entry is on a majority. So if the members that cannot vouch for their logs are no
 * majority, the longest log of the others has that entry. If they are a majority although all
 * members respond, then waiting would not help, and the longest log is the best that is left.
 *
 * @param term the last term in which the replica may have given a vote that it has forgotten
 * @param isCertain false if committed entries may have been lost on all replicas
 */
record VoteFloor(TermIndex position, long term, boolean isCertain) {
  /**
   * @param memberCount including the reverted replica
   * @param others the results of the members that have responded
   * @return empty if more members must respond
   */
  static Optional<VoteFloor> of(int memberCount, List<LogComparison.Result> others) {
    long completeCount = others.stream().filter(LogComparison.Result::isComplete).count();
    boolean isCertain = memberCount - completeCount <= memberCount / 2;
    if (!isCertain && others.size() < memberCount - 1) {
      return Optional.empty();
    }
    // A log that lacks a commit of this replica is either shorter, or must never win.
    var longest =
        others.stream()
            .filter(other -> !other.lacksCommit())
            .map(other -> TermIndex.valueOf(other.last().term(), other.last().index()))
            .max(Comparator.naturalOrder());
    long term = others.stream().mapToLong(LogComparison.Result::term).max().orElse(0);
    // A member that has not responded may be a candidate in the next term.
    return Optional.of(
        new VoteFloor(
            longest.orElse(TermIndex.INITIAL_VALUE),
            others.size() < memberCount - 1 ? term + 1 : term,
            isCertain));
  }

  boolean isReachedBy(TermIndex last) {
    return last.compareTo(position) >= 0;
  }
}
