package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Random;
import ninebark.metadata.fixture.MemoryRows;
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
}
