package ninebark.bench.stores;

import static ninebark.bench.stores.ComparedStore.BEFORE;
import static ninebark.bench.stores.ComparedStore.MINIO;
import static ninebark.bench.stores.ComparedStore.NINEBARK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.xml.parsers.DocumentBuilderFactory;
import ninebark.bench.stores.Measurement.Figure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class StoreTablesTest {
  @TempDir private Path folder;
  private Results results = Results.NONE;

  private static Measurement of(String store, Map<Figure, List<Double>> figures) {
    return new Measurement(store, "commit 1.", figures, Optional.empty(), Optional.empty());
  }

  /** Returns rounds in which the CPU time of a request is the inverse of the rate. */
  private static Measurement rounds(String store, double... rates) {
    return of(
        store,
        Map.of(
            Figure.RATE, Arrays.stream(rates).boxed().toList(),
            Figure.CPU_MILLIS, Arrays.stream(rates).map(rate -> 1000 / rate).boxed().toList(),
            Figure.P50_MILLIS, List.of(1.5),
            Figure.P99_MILLIS, List.of(20.0)));
  }

  private static Measurement listing(String store, double objects, double fillRate) {
    var figures = new EnumMap<>(rounds(store, 9000, 9000, 9000).figures());
    figures.put(Figure.OBJECTS, List.of(objects));
    figures.put(Figure.FILL_RATE, List.of(fillRate));
    return of(store, figures);
  }

  private static Measurement flushes(String store, double each, double written, double idle) {
    return of(
        store,
        Map.of(
            Figure.FLUSHES, List.of(each),
            Figure.WRITTEN, List.of(written),
            Figure.IDLE_FLUSHES, List.of(idle)));
  }

  private void add(String load, Measurement... stores) {
    results =
        results.with(
            StoreLoad.named(load), new Results.OfLoad("today", "3 rounds", List.of(stores)));
  }

  private String page() {
    return new StoreTables(results).page("chart.svg");
  }

  private Syncing syncing(Measurement small, Measurement large) {
    add("sync-4k", small);
    add("sync-1m", large);
    return Syncing.of(results, small.store());
  }

  @Test
  void a_load_has_its_median_rate_with_the_range_its_latency_and_its_cpu_time() {
    add("put-4k", rounds(NINEBARK, 5200, 4900, 5012));
    assertThat(page())
        .contains("| PUT 4 KiB, 64 clients | 5,010/s (4,900 to 5,200) |")
        .contains("| PUT 4 KiB, 64 clients | 1.5, 20 |")
        .contains("| PUT 4 KiB, 64 clients | 0.200 |");
  }

  @Test
  void the_page_names_what_was_left_out_or_shortened_and_the_share_of_the_compilers() {
    var figures = new EnumMap<>(rounds(NINEBARK, 100, 100, 100).figures());
    figures.put(Figure.COMPILER_SHARE, List.of(0.1, 0.25, 0.3));
    add("put-16m", of(NINEBARK, figures), rounds(MINIO, 100, 100, 100));
    assertThat(page())
        .contains("| 10 (25 % compiling) | 10 |", "| 10 ms (10 to 10) (25 % compiling) |")
        .containsPattern("left out: .*`list-million`")
        .doesNotContain("`put-16m`", "-alone");

    var usual = Duration.ofSeconds(Method.USUAL_WARM_UP_SECONDS);
    var method = new Method(usual, usual, Duration.ofMillis(1500), 3, 1, usual, 1);
    assertThat(method.describe(StoreLoad.named("put-16m")))
        .isEqualTo("3 rounds of about 1.5 s (shortened from 3 s), after a warm-up of 4 s");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void the_compilers_of_a_jvm_are_found_among_its_threads() {
    var now = CompilerTime.of(List.of(ProcessHandle.current()));
    assertThat(now.compilerTicks()).isPositive().isLessThan(now.allTicks());
    assertThat(new CompilerTime(300, 60).shareSince(new CompilerTime(100, 10))).hasValue(0.25);
    assertThat(new CompilerTime(300, 5).shareSince(new CompilerTime(100, 10))).isEmpty();
  }

  @Test
  void a_wide_range_and_too_few_rounds_are_flagged() {
    add("put-4k", rounds(NINEBARK, 90, 100, 110));
    add("get-4k", rounds(NINEBARK, 90, 100, 111));
    add("mixed", rounds(NINEBARK, 100, 100));
    assertThat(page()).contains("(90 to 110) |", "(90 to 111) † |", "(100 to 100) † |");
    assertThat(new StoreTables(results).roughLoads())
        .extracting(StoreLoad::name)
        .containsExactly("get-4k", "mixed");
  }

  @Test
  void a_store_syncs_only_with_a_flush_and_the_bytes_of_each_upload_of_each_size() {
    var synced = flushes("A", 1, 1, 0);
    assertThat(syncing(synced, flushes("A", 9, 1.4, 0))).isEqualTo(Syncing.YES);
    assertThat(syncing(synced, flushes("A", 0.99, 1, 0))).isEqualTo(Syncing.NO);
    assertThat(syncing(synced, flushes("A", 2, 0.01, 0))).isEqualTo(Syncing.NO);
    assertThat(page()).contains("| **syncs before it responds** | **no** |");
  }

  @Test
  void the_flushes_of_other_programs_never_make_a_store_count_as_syncing() {
    var noisy = flushes("A", 3, 1, 2.5);
    assertThat(syncing(noisy, flushes("A", 9, 1, 0))).isEqualTo(Syncing.UNKNOWN);
    assertThat(syncing(noisy, flushes("A", 0.5, 1, 0.5))).isEqualTo(Syncing.NO);
    assertThat(syncing(of("A", Map.of()), of("A", Map.of()))).isEqualTo(Syncing.UNKNOWN);
  }

  @Test
  void flushes_and_sectors_are_the_sixteenth_and_seventh_figure_of_a_device() throws IOException {
    var file = folder.resolve("stat");
    Files.writeString(file, "  1 2 3 4 5 6 7 8 9 10 11 12 13 14 15   797596 17\n");
    assertThat(new DeviceFlushes(file).count()).isEqualTo(797_596);
    assertThat(new DeviceFlushes(file).writtenBytes()).isEqualTo(7 * 512);
  }

  @Test
  void an_aim_is_met_or_missed_only_if_all_rounds_agree() {
    add("put-64k", rounds(NINEBARK, 110, 120, 130), rounds(MINIO, 95, 100, 105));
    add("put-1m", rounds(NINEBARK, 100, 110, 120), rounds(MINIO, 95, 100, 105));
    add("put-16m", rounds(NINEBARK, 50, 50, 50), rounds(MINIO, 95, 100, 105));
    add("put-4k", rounds(NINEBARK, 50, 50, 50));
    add("first-minute", rounds(NINEBARK, 100));
    assertThat(page())
        .containsPattern("one drive: PUT 64 KiB.*\\| met: 1.20 times \\|")
        .containsPattern("one drive: PUT 1 MiB.*\\| within the ranges: 1.10 times \\|")
        .containsPattern("one drive: PUT 16 MiB.*\\| \\*\\*missed\\*\\*: 0.5 times \\|")
        .containsPattern("CPU time of PUT 16 MiB.*\\| \\*\\*missed\\*\\*: 2 times \\|")
        .containsPattern("against the warm server \\| – \\| 1.10 times .*at most 1.5 times \\| met")
        .contains("| no slower than before | – |");
  }

  @Test
  void written_bytes_are_compared_with_the_bytes_that_remain() {
    add(
        "drives",
        of(BEFORE, Map.of(Figure.WRITTEN, List.of(3.25), Figure.STORED, List.of(1.625))),
        of(NINEBARK, Map.of(Figure.WRITTEN, List.of(1.7), Figure.STORED, List.of(1.625))));
    assertThat(page())
        .containsPattern("kept \\| 2 times: 3.25 against 1.63 .*\\| 1.05 times: .*\\| met \\|");
  }

  @Test
  void a_listing_of_fewer_objects_says_so_and_gets_no_bar() {
    add("list-million", listing(NINEBARK, 1e6, 4000), listing(MINIO, 15_000, 500));
    assertThat(page())
        .contains("| 9,000 keys/s (9,000 to 9,000) | only **15,000** objects: 9,000 keys/s")
        .contains("| minutes for a million at that rate | 4.17 | 33.3 |");
    assertThat(new StoreChart(results).svg())
        .contains("uploads ended at 15,000 objects")
        .containsOnlyOnce("<path class=\"range\"");
  }

  @Test
  void uploads_for_a_listing_end_early_if_they_cannot_finish_within_the_limit() {
    var any = Duration.ofSeconds(1);
    var method = new Method(any, any, any, 3, 1_000_000, Duration.ofMinutes(8), 1);
    assertThat(method.endsFilling(Duration.ofSeconds(5), 999_000, 200)).isFalse();
    assertThat(method.endsFilling(Duration.ofSeconds(20), 990_000, 500)).isTrue();
    assertThat(method.endsFilling(Duration.ofSeconds(20), 950_000, 2500)).isFalse();
    assertThat(method.endsFilling(Duration.ofSeconds(481), 5000, 2500)).isTrue();
  }

  @Test
  void the_chart_is_well_formed_and_marks_the_uploads_of_a_store_that_does_not_sync()
      throws Exception {
    var name = "A & <B>";
    add("put-4k", rounds(NINEBARK, 1, 2, 3), rounds(name, 4, 5, 6));
    add("get-4k", rounds(NINEBARK, 1, 2, 3), rounds(name, 4, 5, 6));
    add("sync-4k", flushes(name, 0, 0, 0));
    var svg = new StoreChart(results).svg();
    var chart =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new ByteArrayInputStream(svg.getBytes(StandardCharsets.UTF_8)));
    assertThat(chart.getDocumentElement().getTextContent())
        .contains(name + " responded without syncing");
    assertThat(svg).containsOnlyOnce("<rect class=\"outlined\"");
  }

  @Test
  void a_repeated_load_replaces_only_its_own_results_and_names_its_own_build() throws IOException {
    add("put-4k", rounds(NINEBARK, 1), rounds(MINIO, 2));
    add("get-4k", rounds(NINEBARK, 3));
    var file = folder.resolve("results.json");
    results.write(file);
    assertThat(Results.read(file)).isEqualTo(results);

    var later = rounds(NINEBARK, 4).figures();
    add(
        "put-4k",
        new Measurement(NINEBARK, "commit 2.", later, Optional.empty(), Optional.empty()));
    assertThat(page()).contains("| 4/s", "| 3/s", "commit 1.", "commit 2.").doesNotContain("2/s");
  }

  @Test
  void new_numbers_replace_the_old_ones_and_keep_the_rest_of_the_page() throws IOException {
    var page = folder.resolve("page.md");
    var codecs = GeneratedPart.CODECS + "codecs\n" + GeneratedPart.END;
    var text = codecs + GeneratedPart.STORES + "%s\n" + GeneratedPart.END + "long runs\n";
    Files.writeString(page, text.replace("%s", "old"));
    GeneratedPart.of(page, GeneratedPart.STORES).replace("new\n");
    assertThat(page).hasContent(text.replace("%s", "new"));

    Files.writeString(page, "no markers\n");
    assertThatThrownBy(() -> GeneratedPart.of(page, GeneratedPart.STORES))
        .hasMessageContaining("expected the lines");
  }

  @Test
  void the_published_page_has_a_place_for_the_numbers() throws IOException {
    assertThat(Files.readString(Path.of("NUMBERS.md")))
        .containsSubsequence(
            GeneratedPart.STORES, GeneratedPart.END, GeneratedPart.CODECS, GeneratedPart.END);
  }
}
