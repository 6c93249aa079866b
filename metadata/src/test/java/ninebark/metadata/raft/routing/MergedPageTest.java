package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MergedPageTest {
  private final List<TreeMap<Integer, Integer>> partitions = new ArrayList<>();
  private final TreeMap<Integer, Integer> expected = new TreeMap<>();
  private long readCount;

  private void fill(int partitionCount, int entryCount, IntUnaryOperator partitionOfEntry) {
    partitions.clear();
    expected.clear();
    readCount = 0;
    IntStream.range(0, partitionCount).forEach(_ -> partitions.add(new TreeMap<>()));
    for (int entry = 0; entry < entryCount; entry++) {
      // Two partitions have an entry for most keys.
      partitions.get(partitionOfEntry.applyAsInt(entry)).merge(entry / 2, entry, Integer::sum);
      expected.merge(entry / 2, entry, Integer::sum);
    }
  }

  private List<Entry<Integer, Integer>> readAll(int limit) throws IOException {
    var all = new ArrayList<Entry<Integer, Integer>>();
    while (true) {
      var page =
          new MergedPage<Integer, Entry<Integer, Integer>>(
              all.isEmpty() ? Optional.empty() : Optional.of(all.getLast().getKey()),
              limit,
              Entry::getKey,
              (one, other) -> Map.entry(one.getKey(), one.getValue() + other.getValue()));
      for (var partition : partitions) {
        page.add(
            (after, count) -> {
              var entries =
                  partition.tailMap(after.orElse(-1), false).entrySet().stream()
                      .limit(count)
                      .toList();
              readCount += entries.size();
              return entries;
            },
            partitions.size());
      }
      var entries = page.finish();
      all.addAll(entries);
      if (entries.size() < limit) {
        return all;
      }
    }
  }

  @Test
  void the_pages_have_each_key_once_with_the_sum_of_all_partitions() throws IOException {
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      int count = 1 + random.nextInt(6);
      fill(count, random.nextInt(80), _ -> random.nextInt(1 + random.nextInt(count)));

      assertThat(readAll(1 + random.nextInt(12)))
          .as("seed %s", seed)
          .containsExactlyElementsOf(expected.entrySet());
    }
  }

  /**
   * Twenty partitions hold two billion objects. A whole page from each would read 20 times as much.
   */
  @Test
  void twenty_partitions_read_each_entry_less_than_twice() throws IOException {
    var random = new Random(1);
    for (var spread : List.<IntUnaryOperator>of(_ -> random.nextInt(20), entry -> entry / 2_000)) {
      fill(20, 40_000, spread);

      assertThat(readAll(1_000)).hasSize(20_000);
      assertThat(readCount).isLessThan(2L * partitions.stream().mapToInt(Map::size).sum());
    }
  }
}
