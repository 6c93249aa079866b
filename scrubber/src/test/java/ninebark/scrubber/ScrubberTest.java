package ninebark.scrubber;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubbedStore;
import ninebark.scrubber.state.PendingDamage;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.fixture.FailingCalls;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens the scrubber of a gateway, and gives it commands, while the index fails. */
class ScrubberTest {
  private static final Instant NOW = Instant.parse("2026-11-21T00:00:00Z");

  private final MemoryCluster cluster = new MemoryCluster(Scheme.rs(6, 3), 9, 4, new Random(1));

  private MemoryIndex newIndex() {
    var index = new MemoryIndex(() -> NOW);
    index.submit(new Command.PublishClusterMap(cluster.map));
    return index;
  }

  private Scrubber open(Index index, boolean leads, Optional<Path> journal) throws IOException {
    return Scrubber.open(
        journal,
        new ScrubbedStore(
            new CurrentClusterMap(index, index.query(new Query.ReadClusterMap()).orElseThrow()),
            new MemoryDisks(cluster::disk),
            cluster.tasks,
            index,
            () -> new IndexInspector.Inspection(0, List.of())),
        RepairConfig.DEFAULT,
        ScrubConfig.DEFAULT,
        () -> 0,
        () -> leads,
        () -> NOW,
        new SimpleMeterRegistry());
  }

  @Test
  @Tag("gate")
  void the_journal_of_release_0_3_0_is_deleted_only_when_the_index_has_its_content(
      @TempDir Path parent) throws IOException {
    var hex = Files.readString(Path.of("src/test/resources/golden/journal.hex"));
    var folder = parent.resolve("scrub");
    FailingCalls.sweep(calls -> {
      var journal = Files.createDirectories(folder).resolve("journal");
      Files.write(journal, HexFormat.of().parseHex(hex.replaceAll("\\s", "")));
      var index = newIndex();

      try {
        open(calls.of(Index.class, index), false, Optional.of(folder)).close();
      } catch (IOException _) {
        // The process starts again.
      }
      try (var restarted = open(index, false, Optional.of(folder))) {
        assertThat(restarted.statistics().rebuilds()).containsKey(DeviceClass.HDD);
      }

      assertThat(folder).doesNotExist();
      assertThat(new PendingDamage(index, List::of).of(new GroupId(0)).listed()).hasSize(2);
      assertThat(index.query(new Query.ListReports(Report.SCRUB + "progress/"))).hasSize(1);
    });
  }

  @Test
  void a_pause_that_is_reported_as_done_has_reached_the_leader() {
    for (boolean leads : List.of(false, true)) {
      FailingCalls.sweep(calls -> {
        var index = newIndex();
        try (var asked = open(calls.of(Index.class, index), leads, Optional.empty())) {
          var until = asked.scrub().pause();

          assertThat(asked.scrub().pausedUntil()).contains(until);
          try (var other = open(index, !leads, Optional.empty())) {
            assertThat((leads ? asked : other).scrub().pausedUntil()).contains(until);
          }
        } catch (IOException reported) {
          assertThat(reported).hasMessageContaining("a test has failed");
        }
      });
    }
  }

  @Test
  void rows_that_cannot_be_decoded_do_not_keep_the_scrubber_from_starting() throws IOException {
    var index = newIndex();
    Reports.save(index, Report.SCRUB + "commands", "not Base64!");
    Reports.save(index, Report.SCRUB + "progress/node-0", "AAAA");

    try (var scrubber = open(index, true, Optional.empty())) {
      assertThat(scrubber.scrub().pausedUntil()).isEmpty();
      assertThat(scrubber.scrub().status().disks()).hasSize(9).allMatch(disk -> disk.pass() == 1);
    }
  }
}
