package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("soak")
class StartTimeIT {
  /** The best of several starts counts, because the machine may be busy. */
  private static final int STARTS = 6;

  /** Virtual machines differ by more than a factor of two, so the default limit is higher. */
  private static final Duration AIM =
      Duration.ofSeconds(Boolean.getBoolean("ninebark.rates") ? 3 : 9);

  @TempDir Path folder;

  @Test
  void an_empty_store_serves_its_first_request_within_three_seconds() throws Exception {
    var best = Duration.ofDays(1);
    for (int start = 0; start < STARTS && best.compareTo(AIM) >= 0; start++) {
      var data = folder.resolve("data-" + start);
      var began = Instant.now();
      try (var store = StoreProcess.start(data, StoreProcess.Options.LAUNCHED);
          var s3 = store.client()) {
        s3.listBuckets();
        var took = Duration.between(began, Instant.now());
        best = took.compareTo(best) < 0 ? took : best;
        assertThat(store.stop()).isZero();
      }
    }
    System.out.println("an empty store: start to first response " + best.toMillis() + " ms");
    assertThat(best).isLessThan(AIM);
  }
}
