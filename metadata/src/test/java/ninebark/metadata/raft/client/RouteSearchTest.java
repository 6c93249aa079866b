package ninebark.metadata.raft.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import ninebark.metadata.raft.client.RouteSearch.Route;
import ninebark.metadata.raft.health.GroupHealth;
import ninebark.metadata.raft.health.ProbeDelay;
import ninebark.metadata.raft.health.ProbeReply;
import org.junit.jupiter.api.Test;

class RouteSearchTest {
  private final RouteSearch search = new RouteSearch();
  private Route route = Route.to("a");

  private static ProbeReply names(String leader, long term, boolean reachesIt) {
    var server = new GroupHealth.Server("", ProbeDelay.Reading.NONE, 0, Map.of(), false, 0);
    return new ProbeReply(term, Optional.of(leader), reachesIt, server);
  }

  private Route after(int roundCount, Map<String, ProbeReply> answers) {
    for (int round = 0; round < roundCount; round++) {
      route = search.next(route, answers);
    }
    return route;
  }

  @Test
  void a_detour_lasts_until_the_leader_answers_steadily() {
    var cut = Map.of("b", names("a", 1, false), "c", names("a", 1, true));
    var healed = Map.of("a", names("a", 1, false));
    assertThat(after(1, cut).relay()).isEmpty();
    assertThat(after(1, cut).relay()).contains("c");
    assertThat(after(19, healed).relay()).contains("c");
    assertThat(after(1, healed)).isEqualTo(Route.to("a"));
  }

  @Test
  void the_leader_of_the_latest_term_counts() {
    assertThat(after(1, Map.of("a", names("a", 1, false), "b", names("b", 2, false))))
        .isEqualTo(Route.to("b"));
    assertThat(after(1, Map.of("a", names("a", 1, false)))).isEqualTo(Route.to("b"));
  }
}
