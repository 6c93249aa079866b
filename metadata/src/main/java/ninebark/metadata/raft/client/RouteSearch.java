package ninebark.metadata.raft.client;

import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.raft.health.ProbeReply;

/**
 * Finds a client's way to the leader from rounds of probes: directly, or through a replica that
 * reaches the leader. Threads: one.
 */
final class RouteSearch {
  /** Rounds without an answer of the leader, after which requests take a detour. */
  private static final int SILENT_ROUNDS = 2;

  /** Rounds in a row in which the leader must answer to end a detour. */
  private static final int STEADY_ROUNDS = 20;

  /** The addresses of the supposed leader, and of the replica that forwards requests to it. */
  record Route(String leader, Optional<String> relay) {
    static Route to(String leader) {
      return new Route(leader, Optional.empty());
    }
  }

  private Optional<String> leader = Optional.empty();
  private long term;
  private int silentRounds;
  private int steadyRounds;

  /** Returns the leader that the replicas have named last, which the next round must probe. */
  Optional<String> leader() {
    return leader;
  }

  /**
   * Returns the route to take after a round.
   *
   * @param answers by the address of each replica that has answered
   */
  Route next(Route route, Map<String, ProbeReply> answers) {
    var newest =
        answers.values().stream()
            .filter(reply -> reply.leader().isPresent() && reply.term() >= term)
            .max(Comparator.comparingLong(ProbeReply::term));
    var named = newest.flatMap(ProbeReply::leader);
    if (named.isEmpty()) {
      return route;
    }
    term = newest.orElseThrow().term();
    if (!named.equals(leader)) {
      leader = named;
      silentRounds = 0;
    }
    var address = named.get();
    if (answers.containsKey(address)) {
      silentRounds = 0;
      return route.leader.equals(address) && ++steadyRounds < STEADY_ROUNDS
          ? route
          : Route.to(address);
    }
    steadyRounds = 0;
    var detours =
        answers.keySet().stream()
            .filter(each -> answers.get(each).reachesLeader())
            .filter(each -> answers.get(each).leader().equals(named))
            .sorted()
            .map(each -> new Route(address, Optional.of(each)))
            .toList();
    return ++silentRounds < SILENT_ROUNDS || detours.isEmpty() || detours.contains(route)
        ? route
        : detours.getFirst();
  }
}
