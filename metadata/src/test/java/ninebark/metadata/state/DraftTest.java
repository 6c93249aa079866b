package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.storagenode.record.Since;
import org.junit.jupiter.api.Test;

class DraftTest {
  private static final int KEYS = 8;

  private static void change(Draft rows, Random random) {
    for (int i = random.nextInt(KEYS); i > 0; i--) {
      byte[] key = {(byte) random.nextInt(KEYS)};
      if (random.nextBoolean()) {
        rows.put(Family.VERSIONS, key, new byte[] {(byte) random.nextInt()});
      } else {
        rows.delete(Family.VERSIONS, key);
      }
    }
  }

  private static Optional<String> text(Optional<Row> row) {
    return row.map(found -> found.key()[0] + "=" + found.value()[0]);
  }

  @Test
  void the_last_row_of_a_range_is_the_last_one_that_a_scan_finds() {
    var random = new Random(1);
    for (int round = 0; round < 2_000; round++) {
      var base = new MemoryRows(Since.FIRST);
      var earlier = new Draft(base);
      change(earlier, random);
      base.write(earlier);
      var draft = new Draft(base);
      change(draft, random);
      byte low = (byte) random.nextInt(KEYS);
      byte high = (byte) random.nextInt(low, KEYS);

      var last = draft.last(Family.VERSIONS, new byte[] {high}, new byte[] {low});

      var all = draft.first(KEYS, Family.VERSIONS, new byte[] {low}, new byte[] {high, 0});
      assertThat(text(last)).isEqualTo(text(all.reversed().stream().findFirst()));
    }
  }

  private static List<String> rest(Cursor cursor) {
    var rows = new ArrayList<String>();
    for (; cursor.isValid(); cursor.next()) {
      rows.add(
          Arrays.toString(Arrays.copyOf(cursor.key(), cursor.keyLength()))
              + Arrays.toString(Arrays.copyOf(cursor.value(), cursor.valueLength())));
    }
    return rows;
  }

  @Test
  void a_scan_of_two_drafts_finds_the_rows_that_writing_them_in_turn_would_leave() {
    var random = new Random(1);
    for (int round = 0; round < 500; round++) {
      var base = new MemoryRows(Since.FIRST);
      var stored = new Draft(base);
      change(stored, random);
      base.write(stored);
      var earlier = new Draft(base);
      change(earlier, random);
      var later = new Draft(earlier);
      change(later, random);
      var written = base.copy();
      written.write(earlier);
      written.write(later);
      byte[] from = {(byte) random.nextInt(KEYS / 2)};
      byte[] until = {(byte) random.nextInt(KEYS / 2, KEYS)};
      byte[] sought = {(byte) random.nextInt(KEYS)};

      for (var rows : List.of(later, earlier.plus(later), later.over(earlier))) {
        try (var found = rows.scan(Family.VERSIONS, from, until);
            var expected = written.scan(Family.VERSIONS, from, until)) {
          assertThat(rest(found)).isEqualTo(rest(expected));
          found.seek(sought);
          expected.seek(sought);
          assertThat(rest(found)).isEqualTo(rest(expected));
        }
      }
    }
  }

  @Test
  void writes_and_deletions_count_as_changes_of_their_own_rows_only() {
    var draft = new Draft(new MemoryRows(Since.FIRST));
    draft.put(Family.VERSIONS, new byte[] {1}, new byte[0]);
    draft.delete(Family.PARTS, new byte[] {2});

    assertThat(Stream.of(Family.values()).filter(draft::isChanged))
        .containsExactlyInAnyOrder(Family.VERSIONS, Family.PARTS);
    assertThat(Stream.of(Family.values()).filter(family -> draft.isChanged(family, new byte[] {2})))
        .containsExactly(Family.PARTS);
  }
}
