package ninebark.lifecycle.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.MemoryIdentities;
import ninebark.lifecycle.backup.RecoveryRequest;
import ninebark.lifecycle.backup.RestoreTarget;
import ninebark.lifecycle.backup.Restores;
import ninebark.metadata.AccountId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.metadata.pack.TierRecall;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.provider.ProviderAccess;
import org.junit.jupiter.api.Test;

/** The options of a tier come back with a recovery. */
class TierOptionsTest {
  private static final String TIER = "COLD";
  private static final String LOCAL_KEY = "local";
  private static final ProviderAccess ACCESS =
      new ProviderAccess("http://provider/cold", "id", "secret");

  private final MemoryProvider provider = new MemoryProvider();
  private final DataCipher cipher =
      new DataCipher(new RootKeys("test", List.of(RootKeys.Version.random()), _ -> {}));
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");

  /** A store in memory, whose tier works only when a test calls it. */
  private final class Server {
    final UUID id = UUID.randomUUID();
    final MemoryIndex index;
    final MemoryStripes stripes = new MemoryStripes(1 << 20);
    final MemoryIdentities identities = new MemoryIdentities(new AccountId("a".repeat(64)));
    final Tiers tiers;
    final TierCommands commands;

    Server() {
      index = new MemoryIndex(() -> now, new MemoryRows());
      tiers = new Tiers(index, cipher, (_, _, _) -> provider, () -> now, new SimpleMeterRegistry());
      commands = new TierCommands(tiers, id, LOCAL_KEY);
    }

    void addAndUpload(TierAdmin.Settings settings) throws Exception {
      commands.add(settings, LOCAL_KEY);
      now = now.plusSeconds(60);
      var setup =
          new TierWorker.Setup(
              new ArchiveSource(id, index, stripes, identities),
              Duration.ofMinutes(1),
              Duration.ofHours(4),
              Packs.Throttle.NONE,
              new TierRecall(index, stripes, _ -> Optional.empty(), () -> 1),
              () -> true,
              () -> true);
      boolean _ =
          new TierFolder(tiers, tiers.require(TIER), setup, () -> false).upload(new Semaphore(1));
    }

    /** Runs {@code recover store}, and returns its lines. */
    List<String> takeOver() throws Exception {
      var target =
          new RestoreTarget(
              index, stripes, cipher, _ -> Optional.empty(), identities, () -> 1, true, commands);
      try (var restores = new Restores(target, (_, _, _) -> provider)) {
        restores.recover(
            new RecoveryRequest(
                Optional.empty(),
                Map.of(TIER, ACCESS),
                Optional.empty(),
                List.of(),
                List.of(),
                false,
                true));
        Waiting.await(Duration.ofMinutes(3), () -> !restores.isRunning());
        var report = restores.job().page(0).orElseThrow();
        assertThat(report.problemCount()).as("%s", report).isZero();
        return report.lines();
      }
    }

    void assertHas(String price) throws IOException {
      // The text of the settings omits the options, so a failure must name the fields.
      assertThat(tiers.require(TIER).settings())
          .usingRecursiveComparison()
          .isEqualTo(settings(price, Optional.empty()));
    }
  }

  private static TierAdmin.Settings settings(String price, Optional<Boolean> takesLocked) {
    return new TierAdmin.Settings(
        TIER,
        ACCESS.url(),
        ACCESS.accessKeyId(),
        ACCESS.secret(),
        Optional.of("GLACIER_IR"),
        Optional.of(Duration.ofDays(90).toSeconds()),
        Optional.of(price),
        takesLocked);
  }

  @Test
  void the_last_options_return_except_the_permission_for_locked_versions() throws Exception {
    var lost = new Server();
    lost.addAndUpload(settings("5", Optional.of(true)));
    lost.addAndUpload(settings("6.5", Optional.of(true)));

    var successor = new Server();
    var _ = successor.takeOver();
    successor.assertHas("6.5");

    successor.commands.add(settings("7", Optional.empty()), LOCAL_KEY);
    var _ = successor.takeOver();
    successor.assertHas("7");
  }
}
