package ninebark.lifecycle.tier;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Index;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.RacingIndex;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.fixture.MemoryProvider;
import org.junit.jupiter.api.Test;

/** Another gateway changes a tier between a writer's last read and its command. */
class TierRacesTest {
  private static final String TIER = "COLD";
  private static final String KEY = "local";
  private static final UUID STORE = new UUID(0, 1);

  private final MemoryIndex index = new MemoryIndex();
  private final RacingIndex racing = new RacingIndex(index);
  private final MemoryProvider provider = new MemoryProvider();
  private final AtomicLong seconds = new AtomicLong();
  private final TierCommands writer = commands(racing);
  private final TierCommands rival = commands(index);

  private TierCommands commands(Index connection) {
    return new TierCommands(
        new Tiers(
            connection,
            new DataCipher(new byte[32]),
            (_, _, _) -> provider,
            () -> Instant.ofEpochSecond(seconds.incrementAndGet()),
            new SimpleMeterRegistry()),
        STORE,
        KEY);
  }

  private static TierAdmin.Settings withSecret(String secret) {
    return TierAdmin.Settings.of(TIER, "http://provider/cold", "id", secret);
  }

  private Tier stored() throws IOException {
    return rival.tiers().require(TIER);
  }

  @Test
  void a_new_secret_does_not_end_a_drain() throws IOException {
    writer.add(withSecret("old"), KEY);
    racing.beforeNextCommand(() -> rival.drain(TIER));
    writer.add(withSecret("new"), KEY);

    assertThat(stored().stage()).isEqualTo(Tier.Stage.DRAINING);
    assertThat(stored().settings().secret()).isEqualTo("new");
  }

  @Test
  void neither_a_drain_nor_its_end_brings_an_old_secret_back() throws IOException {
    writer.add(withSecret("first"), KEY);
    racing.beforeNextCommand(() -> rival.add(withSecret("second"), KEY));
    writer.drain(TIER);
    assertThat(stored().settings().secret()).isEqualTo("second");

    racing.beforeNextCommand(() -> rival.add(withSecret("third"), KEY));
    writer.resume(TIER);
    assertThat(stored().settings().secret()).isEqualTo("third");
  }

  @Test
  void of_two_new_tiers_with_one_name_the_second_is_refused() throws IOException {
    racing.beforeNextCommand(() -> rival.add(withSecret("first"), KEY));
    assertThatIOException()
        .isThrownBy(() -> writer.add(withSecret("second"), KEY))
        .withMessageContaining("meanwhile");
    assertThat(stored().settings().secret()).isEqualTo("first");
  }

  @Test
  void a_late_removal_leaves_a_new_tier_of_the_same_name() throws IOException {
    writer.add(withSecret("old"), KEY);
    var old = stored();
    racing.beforeNextCommand(() -> {
      assertThat(rival.tiers().delete(old)).isTrue();
      rival.add(withSecret("new"), KEY);
    });

    assertThat(writer.tiers().delete(old)).isFalse();
    assertThat(stored().settings().secret()).isEqualTo("new");
  }
}
