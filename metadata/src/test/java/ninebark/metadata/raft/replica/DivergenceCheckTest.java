package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.raft.storage.RunningDigest;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.Draft;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DivergenceCheckTest {
  /** Each letter is a digest, and the first is the replica's own. */
  @ParameterizedTest
  @CsvSource({
    "3, a, AGREED",
    "3, aab, AGREED",
    "3, abb, OUTVOTED",
    "3, ab, UNDECIDED",
    "3, abc, UNDECIDED",
    "2, ab, UNDECIDED",
    "4, aabb, UNDECIDED",
    "5, abb, UNDECIDED",
    "5, aabbb, OUTVOTED",
    "5, aaabb, AGREED"
  })
  void only_a_majority_of_all_voters_decides(
      int voterCount, String letters, DivergenceCheck.Decision decision) {
    var digests = letters.chars().asLongStream().boxed().toList();
    assertThat(DivergenceCheck.Decision.of(digests, voterCount)).isEqualTo(decision);
  }

  private static Optional<Long> digestOf(long level, boolean restarts, int... values) {
    var rows = new MemoryRows();
    var digest = new RunningDigest();
    for (int index = 0; index < values.length; index++) {
      var changes = new Draft(rows);
      changes.put(Family.SYSTEM, RowKeys.LEVEL, NumbersRow.encode(RowKeys.LEVEL, level));
      changes.put(Family.OBJECTS, new byte[1], new byte[] {(byte) values[index]});
      digest.add(index, changes);
      rows.write(changes);
      if (restarts) {
        digest = new RunningDigest();
        digest.load(rows, index);
      }
    }
    return digest.at(values.length - 1);
  }

  @Test
  void a_difference_stays_in_the_digest_after_its_row_was_overwritten() {
    assertThat(digestOf(3, true, 1, 2, 3))
        .isEqualTo(digestOf(3, false, 1, 2, 3))
        .isNotEqualTo(digestOf(3, true, 1, 9, 3));
  }

  @Test
  void the_replay_of_a_log_below_the_oldest_level_has_no_digest() {
    assertThat(digestOf(2, false, 1, 2, 3)).isEmpty();
  }
}
