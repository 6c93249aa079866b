package ninebark.metadata.raft.revert;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.metadata.rocks.AppliedPosition;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VoteFloorTest {
  @ParameterizedTest
  @CsvSource({
    "1, 0, 0, alarm",
    "2, 0, 0, wait",
    "2, 1, 0, vote",
    "2, 0, 1, alarm",
    "3, 1, 0, wait",
    "3, 2, 0, vote",
    "3, 1, 1, alarm",
    "4, 1, 0, wait",
    "4, 2, 0, wait",
    "4, 2, 1, vote",
    "4, 3, 0, vote",
    "5, 2, 1, wait",
    "5, 3, 0, vote",
    "5, 2, 2, alarm"
  })
  void a_reverted_replica_waits_for_a_complete_voter_of_each_majority(
      int voters, int complete, int incomplete, String expected) {
    var others =
        IntStream.range(0, complete + incomplete)
            .mapToObj(i -> result(i, i < complete, ""))
            .toList();

    var floor = VoteFloor.of(voters, others);

    assertThat(floor.map(found -> found.isCertain() ? "vote" : "alarm").orElse("wait"))
        .isEqualTo(expected);

    floor.ifPresent(found -> assertThat(found.term()).isEqualTo(others.size() + 10_000));
    floor.ifPresent(found -> assertThat(found.position().getIndex()).isEqualTo(others.size() - 1));
  }

  /** The reverted replica a knows only b and c. Meanwhile d has replaced c, and b lags. */
  @ParameterizedTest
  @CsvSource({"bc, -1", "cd, -1", "bd, 9", "bcd, 9"})
  void it_asks_the_voters_of_the_longest_log(String online, long expected) throws IOException {
    var logs =
        Map.of(
            "b", result(5, true, "abd"), "c", result(3, true, "abcd"), "d", result(9, true, "abd"));

    var floor =
        VoteFloor.find(
            "a",
            TermIndex.valueOf(1, 1),
            voters("abc"),
            (id, _) -> Optional.of(logs.get(id)).filter(_ -> online.contains(id)));

    assertThat(floor.map(found -> found.position().getIndex()).orElse(-1L)).isEqualTo(expected);
  }

  @Test
  void a_replica_that_is_being_removed_counts_if_no_remaining_voter_can_vouch() throws IOException {
    var floor =
        VoteFloor.find(
            "a",
            TermIndex.valueOf(1, 1),
            voters("ab"),
            (_, _) -> Optional.of(result(5, true, "a")));

    assertThat(floor.map(VoteFloor::position)).contains(TermIndex.valueOf(1, 5));
  }

  private static LogComparison.Result result(long index, boolean isComplete, String voters) {
    return new LogComparison.Result(
        false,
        new AppliedPosition(1, index),
        Optional.empty(),
        isComplete,
        Optional.empty(),
        index + 1,
        voters(voters));
  }

  private static Map<String, String> voters(String ids) {
    return ids.chars().mapToObj(Character::toString).collect(Collectors.toMap(id -> id, id -> id));
  }
}
