package ninebark.bench.stores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import ninebark.bench.report.Report;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreTablesTest {
  private static final StoreLoad PUT = StoreLoad.ALL.getFirst();

  @TempDir private Path folder;

  /** Returns a round of one second, in which the server used half a core. */
  private static Report.Run round(long requests) {
    var latency = new Report.Latency(0, 1500, 0, 20_000, 0, 0);
    var total =
        new Report.Measured("put", requests, 0, 0, (double) requests, 0, 0, latency, List.of());
    return new Report.Run("", 1, total, List.of(), List.of(), 0, 0, Map.of(7L, 0.5));
  }

  private static StoreTables tables(Double... flushes) {
    var store = new MeasuredStore("A", "", "", Map.of(), Map.of(7L, "server"), false, () -> {});
    var runs = Map.of(PUT, List.of(round(9000), round(1000), round(5012)));
    return new StoreTables(
        List.of(PUT), List.of(new StoreTables.Column(store, runs, List.of(flushes))));
  }

  @Test
  void a_load_has_its_median_rate_with_the_range_its_latency_and_its_cpu_time() {
    assertThat(tables().all())
        .contains("| PUT 4 KiB, 64 clients | 5,010/s (1,000 to 9,000) |")
        .contains("| PUT 4 KiB, 64 clients | 1.5, 20 |")
        .contains("| PUT 4 KiB, 64 clients | 0.0999 |");
    assertThat(tables().headline()).isEqualTo("PUT 4 KiB, 64 clients: **5,010/s**.\n");
  }

  @Test
  void a_store_is_called_synced_only_with_a_flush_for_each_upload_of_each_size() {
    assertThat(tables(1.0, 9.0).all()).contains("| 1 and 9: synced |");
    assertThat(tables(3.0, 0.01).all()).contains("**not synced**");
    assertThat(tables().all()).contains("unknown").doesNotContain("synced");
  }

  @Test
  void flushes_are_the_sixteenth_figure_of_a_device() throws IOException {
    var file = folder.resolve("stat");
    Files.writeString(file, "  1 2 3 4 5 6 7 8 9 10 11 12 13 14 15   797596 17\n");
    assertThat(new DeviceFlushes(file).count()).isEqualTo(797_596);
  }

  @Test
  void new_numbers_replace_the_old_ones_and_keep_the_rest_of_the_page() throws IOException {
    var page = folder.resolve("page.md");
    var text = "top\n" + GeneratedPart.BEGIN + "%s\n" + GeneratedPart.END + "long runs\n";
    Files.writeString(page, text.replace("%s", "old"));
    GeneratedPart.of(page).replace("new\n");
    assertThat(page).hasContent(text.replace("%s", "new"));

    Files.writeString(page, "no markers\n");
    assertThatThrownBy(() -> GeneratedPart.of(page)).hasMessageContaining("expected the lines");
  }

  @Test
  void both_published_pages_have_a_place_for_the_numbers() throws IOException {
    for (var page : List.of("NUMBERS.md", "../README.md")) {
      assertThat(Files.readString(Path.of(page)))
          .containsSubsequence(GeneratedPart.BEGIN, GeneratedPart.END);
    }
  }
}
