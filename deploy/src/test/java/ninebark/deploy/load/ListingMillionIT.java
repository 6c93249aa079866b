package ninebark.deploy.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.fixture.ManyKeys;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.gateway.http.message.PercentCoding;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lists a million keys under one prefix, in a thousand folders of a thousand. Without {@code
 * -Dninebark.rates=true} there are 250 folders, because a million keys take minutes.
 */
@Tag("soak")
class ListingMillionIT {
  private static final int KEYS = ManyKeys.FOLDER_KEYS;

  /**
   * Virtual machines differ by more than a factor of two, so by default the rates are only printed.
   */
  private static final boolean RATES = Boolean.getBoolean("ninebark.rates");

  private static final int FOLDERS = RATES ? 1000 : 250;

  @TempDir Path folder;

  @Test
  void a_store_with_many_keys_starts_and_lists_fast() throws Exception {
    var data = folder.resolve("data");
    try (var store = StoreProcess.start(data, StoreProcess.Options.LAUNCHED);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("million"));
      assertThat(store.stop()).isZero();
    }
    ManyKeys.fill(data.resolve("index"), "million", FOLDERS);

    var began = Instant.now();
    try (var store = StoreProcess.start(data, StoreProcess.Options.LAUNCHED);
        var http = new SignedClient(store.endpoint())) {
      var list = new Pages(http);
      list.page("list-type=2&max-keys=1&prefix=p%2F");
      var start = Duration.between(began, Instant.now());
      var startCpu = ProcessHandle.of(store.pid()).flatMap(java -> java.info().totalCpuDuration());

      // The best of several listings counts, because the machine may be busy. One is enough if no
      // rate is required.
      double p50 = Double.MAX_VALUE;
      double p99 = Double.MAX_VALUE;
      double keysPerSecond = 0;
      for (int round = 0;
          round < (RATES ? 6 : 1) && (round < 3 || p99 >= 20 || keysPerSecond <= 200_000);
          round++) {
        list.nanos.clear();
        var walkBegan = System.nanoTime();
        int keys = walk(list);
        keysPerSecond = Math.max(keysPerSecond, keys / ((System.nanoTime() - walkBegan) / 1e9));
        assertThat(keys).isEqualTo(FOLDERS * KEYS);
        var nanos = list.nanos.stream().mapToLong(Long::longValue).sorted().toArray();
        p50 = Math.min(p50, nanos[nanos.length / 2] / 1e6);
        p99 = Math.min(p99, nanos[nanos.length * 99 / 100] / 1e6);
      }

      double rowsBefore = store.metric("ninebark_index_listing_rows_total");
      var folders = list.page("list-type=2&delimiter=%2F&prefix=p%2F");
      double rows = store.metric("ninebark_index_listing_rows_total") - rowsBefore;
      assertThat(count(folders, "<CommonPrefixes>")).isEqualTo(FOLDERS);
      System.out.printf(
          "%d keys: start to first listing %d ms, page of 1,000 p50 %.1f ms, p99 %.1f ms,"
              + " walk %.0f keys/s, %.0f rows for %d prefixes%n",
          FOLDERS * KEYS, start.toMillis(), p50, p99, keysPerSecond, rows, FOLDERS);
      assertThat(rows)
          .describedAs("rows touched for %d rolled-up prefixes", FOLDERS)
          .isBetween(FOLDERS * 1.0, FOLDERS * 1.1);
      // A start that read all keys would need more, however busy the machine is.
      assertThat(startCpu.orElseThrow()).isLessThan(Duration.ofSeconds(10));
      if (RATES) {
        assertThat(start).isLessThan(Duration.ofSeconds(10));
        assertThat(p99).describedAs("p99 of a page of 1,000, in ms").isLessThan(20);
        assertThat(keysPerSecond).isGreaterThan(200_000);
      }
      assertThat(http.retryCount()).isZero();
      assertThat(store.stop()).isZero();
    }
  }

  private static int walk(Pages list) throws Exception {
    int keys = 0;
    Optional<String> token = Optional.of("");
    while (token.isPresent()) {
      var page =
          list.page(
              (token.get().isEmpty()
                      ? ""
                      : "continuation-token=" + PercentCoding.encode(token.get()) + "&")
                  + "list-type=2&prefix=p%2F");
      keys += count(page, "<Key>");
      token = between(page, "<NextContinuationToken>", "</NextContinuationToken>");
    }
    return keys;
  }

  /** Sends signed listing requests and measures their latencies. */
  private static final class Pages {
    final List<Long> nanos = new ArrayList<>();
    private final SignedClient client;

    Pages(SignedClient client) {
      this.client = client;
    }

    String page(String query) throws IOException, InterruptedException {
      long began = System.nanoTime();
      var answer = client.send("GET", "/million", query, new byte[0]);
      nanos.add(System.nanoTime() - began);
      return answer.body();
    }
  }

  private static int count(String text, String what) {
    int count = 0;
    for (int at = text.indexOf(what); at >= 0; at = text.indexOf(what, at + what.length())) {
      count++;
    }
    return count;
  }

  private static Optional<String> between(String text, String from, String to) {
    int start = text.indexOf(from);
    return start < 0
        ? Optional.empty()
        : Optional.of(text.substring(start + from.length(), text.indexOf(to, start)));
  }
}
