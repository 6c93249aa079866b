package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.metadata.Versioning;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A gateway loses the background lease during a round of the backup, which it still continues. */
@Tag("gate")
class OverlappingRoundsTest {
  private static final List<RootKeys.Version> KEY = List.of(RootKeys.Version.random());

  /** After twenty rounds, the index has forgotten the first manifests of the other gateway. */
  @ParameterizedTest
  @CsvSource({"1, 1, false", "2, 1, false", "2, 1, true", "1, 20, false", "2, 20, false"})
  void the_backup_keeps_one_chain_wherever_another_gateway_overtakes_a_round(
      int level, int roundCount, boolean readFails) throws Exception {
    int readNumber = 1;
    while (overtakeAtRead(readNumber, level, roundCount, readFails)) {
      readNumber++;
    }
    assertThat(readNumber).isGreaterThan(3);
  }

  /** Returns false if a round has fewer reads at the provider. */
  private static boolean overtakeAtRead(
      int readNumber, int level, int roundCount, boolean readFails) throws Exception {
    var provider = new MemoryProvider();
    var store = SmallStore.empty(provider, KEY, level).withBucket(Versioning.ENABLED);
    store.put("ledger", "first");
    store.backUp();
    store.put("ledger", "second");
    var readCount = new AtomicInteger();
    provider.observer =
        _ -> {
          if (readCount.incrementAndGet() == readNumber) {
            writeAtAnotherGateway(store, roundCount);
            if (readFails) {
              throw new IOException("timed out while another gateway took over");
            }
          }
        };
    try {
      store.backUp();
    } catch (IOException overtaken) {
      assertThat(overtaken).hasMessageContaining("another gateway");
    }
    provider.observer = _ -> {};

    assertThat(store.state.written(store.plan).head()).contains(store.now);
    assertThat(store.status()).as("overtaken at read %d", readNumber).isEmpty();
    store.backUp();
    assertThat(store.status()).as("overtaken at read %d", readNumber).isEmpty();
    var restored = store.successor();
    for (var report : List.of(store.check(), restored.restore())) {
      assertThat(report.problemCount()).as("overtaken at read %d: %s", readNumber, report).isZero();
    }
    assertThat(restored.contents()).isEqualTo(store.contents());
    return readCount.get() >= readNumber;
  }

  private static void writeAtAnotherGateway(SmallStore store, int roundCount) throws IOException {
    // This creates a new writer, while the old one is still in its round.
    store.restart();
    for (int round = 0; round < roundCount; round++) {
      store.put("key-" + round, "text");
      store.backUp();
    }
  }
}
