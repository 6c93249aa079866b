package ninebark.lifecycle.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Random;
import java.util.stream.LongStream;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the table with a map. */
class PackSizesTest {
  @Test
  @Tag("gate")
  void any_history_equals_a_map_and_an_iteration_may_remove() {
    var random = new Random(1);
    var sizes = new PackSizes();
    var model = new HashMap<StripeId, Long>();
    for (long i = 0; i < 200_000; i++) {
      var pack = new StripeId(random.nextInt(300), random.nextInt(-150, 150));
      if (random.nextInt(3) == 0) {
        assertThat(sizes.remove(pack)).isEqualTo(model.remove(pack) != null);
      } else {
        sizes.merge(pack, i, Long::sum);
        model.merge(pack, i, Long::sum);
      }
    }
    assertThat(sizes.count()).isEqualTo(model.size());
    assertThat(sizes.stream()).isSorted();
    for (var pack : sizes) {
      assertThat(sizes.find(pack)).hasValue(model.remove(pack));
      assertThat(sizes.remove(pack)).isTrue();
    }
    assertThat(model).isEmpty();
    assertThat(sizes).isEmpty();
  }

  @Test
  void a_million_packs_take_no_more_heap_than_seventy_thousand() throws IOException {
    try (var sizes = new PackSizes()) {
      for (long number = 0; number < 1_000_000; number++) {
        sizes.put(new StripeId(number, 0), number);
      }
      for (long number = 0; number < 1_000_000; number += 1_001) {
        sizes.put(new StripeId(number, 1), 0);
        assertThat(sizes.find(new StripeId(number, 0))).hasValue(number);
      }
      assertThat(sizes.count()).isEqualTo(1_001_000);
      assertThat(sizes.totalBytes()).isEqualTo(999_999L * 1_000_000 / 2);
      assertThat(sizes.heapCapacity()).isLessThan(70_000);
    }
  }

  /** An interrupt closes the file, which is the only failure that a test can cause. */
  @Test
  void a_table_whose_scratch_file_fails_says_so_and_keeps_its_entries() throws IOException {
    try (var sizes = new PackSizes()) {
      Thread.currentThread().interrupt();
      try {
        assertThatThrownBy(() ->
                LongStream.range(0, 100_000)
                    .forEach(number -> sizes.put(new StripeId(number, 0), 1)))
            .isInstanceOf(UncheckedIOException.class)
            .hasMessageContaining("temporary folder");
      } finally {
        assertThat(Thread.interrupted()).isTrue();
      }

      assertThat(sizes.totalBytes()).isPositive().isEqualTo(sizes.count());
      assertThat(sizes.contains(new StripeId(sizes.count() - 1, 0))).isTrue();
    }
  }
}
