package ninebark.metadata.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.metadata.rocks.AppliedPosition;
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
    "4, 2, 0, vote",
    "5, 2, 1, wait",
    "5, 3, 0, vote",
    "5, 2, 2, alarm"
  })
  void a_reverted_replica_waits_for_a_complete_member_of_each_majority(
      int members, int complete, int incomplete, String expected) {
    var others =
        IntStream.range(0, complete + incomplete)
            .mapToObj(
                i ->
                    new LogComparison.Result(
                        false,
                        new AppliedPosition(1, i),
                        Optional.empty(),
                        i < complete,
                        Optional.empty(),
                        i + 1))
            .toList();

    var floor = VoteFloor.of(members, others);

    assertThat(floor.map(found -> found.isCertain() ? "vote" : "alarm").orElse("wait"))
        .isEqualTo(expected);
    int silentCount = members - 1 - others.size();
    floor.ifPresent(
        found -> assertThat(found.term()).isEqualTo(others.size() + Math.min(1, silentCount)));
    floor.ifPresent(found -> assertThat(found.position().getIndex()).isEqualTo(others.size() - 1));
  }
}
