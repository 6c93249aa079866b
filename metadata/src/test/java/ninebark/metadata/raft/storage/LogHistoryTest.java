package ninebark.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.raft.storage.LogHistory.EntryId;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.state.Draft;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LogHistoryTest {
  private static final int LENGTH = 8;

  /** Returns a log whose second term begins at an index, and has commands that no other log has. */
  private static List<EntryId> log(int secondTermStart, int leader) {
    return IntStream.range(0, LENGTH)
        .mapToObj(index -> {
          boolean isSecond = index >= secondTermStart;
          return new EntryId(
              new AppliedPosition(isSecond ? 2 : 1, index),
              Optional.of(isSecond ? List.of(secondTermStart, leader, index).hashCode() : index)
                  .filter(_ -> index != 0 && index != secondTermStart));
        })
        .toList();
  }

  private static LogHistory outline(List<EntryId> log, int appliedIndex) {
    var outline = new LogHistory(List.of(log.getFirst()));
    for (var entry : log.subList(1, appliedIndex + 1)) {
      outline = outline.add(entry, new Draft(new MemoryRows()));
    }
    return outline;
  }

  /**
   * A reverted machine can win the same term again. A replica knows only the position of its last
   * commit after it has installed a snapshot.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void two_logs_of_one_term_are_told_apart_however_little_has_been_applied(boolean knowsChecksum)
      throws IOException {
    var logs = new ArrayList<List<EntryId>>();
    for (int start = 1; start < LENGTH; start++) {
      logs.addAll(List.of(log(start, 1), log(start, 2)));
    }
    for (var witness : logs) {
      for (var entry : witness) {
        int end = (int) entry.index();
        var commit =
            outline(witness, end).commitOf(knowsChecksum ? entry : EntryId.at(entry.position()));
        for (var own : logs) {
          assertDecides(commit, own, !own.subList(0, end + 1).equals(witness.subList(0, end + 1)));
        }
      }
    }
  }

  private static void assertDecides(LogHistory.Commit commit, List<EntryId> own, boolean differs)
      throws IOException {
    for (int applied = 0; applied < LENGTH; applied++) {
      int purged = applied;
      LogHistory.Entries unapplied =
          index -> Optional.of(own.get((int) index)).filter(_ -> index > purged);
      assertThat(outline(own, applied).contradicts(commit, applied, unapplied))
          .as("%s against %s, applied up to %d", commit, own, applied)
          .isEqualTo(differs);
    }
  }
}
