package ninebark.deploy.membership;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.deploy.status.Roster;
import ninebark.metadata.raft.Features;

/**
 * What each member says about its process, whatever its roles are.
 *
 * @param featureLevel that of its release; 0 for releases before 0.5.0, which refuse the question
 * @param isChanging true while it starts or stops
 */
public record MemberState(long featureLevel, boolean isChanging) {
  private static final String TOPIC = "state";
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** Lets the other members ask this one. */
  public static void announce(MemberServer server, boolean isChanging) {
    server.answer(TOPIC, _ -> new MemberState(Features.LEVEL, isChanging));
  }

  /** Returns the other members that do not respond now, or that are starting or stopping. */
  public static Set<String> notServing(MembershipFile file) {
    return others(file).entrySet().stream()
        .filter(one -> one.getValue().map(MemberState::isChanging).orElse(true))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }

  /** Returns why it is not certain that all members run this release or a later one. */
  public static Optional<String> obstacleToUpgrade(MembershipFile file) {
    return obstacleToUpgrade(others(file));
  }

  /** Does the same for the answers of members, of which those of silent members are empty. */
  public static Optional<String> obstacleToUpgrade(Map<String, Optional<MemberState>> members) {
    var older = new TreeSet<String>();
    var silent = new TreeSet<String>();
    members.forEach((name, state) -> {
      if (state.isEmpty()) {
        silent.add(name);
      } else if (state.get().featureLevel < Features.LEVEL) {
        older.add(name);
      }
    });
    if (!older.isEmpty()) {
      return Optional.of(
          "an older release runs on " + Roster.list(older) + "; upgrade all machines first");
    }
    return Optional.of(
            "the release of "
                + Roster.list(silent)
                + " is unknown; start or remove each machine that does not respond")
        .filter(_ -> !silent.isEmpty());
  }

  private static Map<String, Optional<MemberState>> others(MembershipFile file) {
    var own = file.get();
    var others = own.machines().members().stream().filter(one -> !one.equals(own.self())).toList();
    var replies = new MemberSurvey(file).ask(others, TOPIC, TIMEOUT, MemberState.class);
    var states = new HashMap<String, Optional<MemberState>>();
    others.forEach(one -> states.put(one.name(), Optional.ofNullable(replies.get(one))));
    return states;
  }
}
