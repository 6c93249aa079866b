package ninebark.lifecycle.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Manifests and records with which the holder of a replaced root key tries to fill the heap. */
class ForgedSizesTest {
  private static final Instant TIME = Instant.parse("2027-01-01T00:00:00Z");
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  private static final List<RootKeys.Version> KEYS =
      List.of(RootKeys.Version.random(), RootKeys.Version.random());

  private final MemoryProvider provider = new MemoryProvider();
  private final Archive forger =
      new Archive(provider, new DataCipher(new RootKeys("old", KEYS.subList(0, 1), _ -> {})));
  private final Archive reader =
      new Archive(provider, new DataCipher(new RootKeys("new", KEYS, _ -> {})));

  private RestorePointId plant(Instant time, List<Manifest.Run> runs, String text, String folder)
      throws IOException {
    var manifest =
        new Manifest(
            new UUID(0, 1),
            time,
            time,
            Optional.empty(),
            true,
            List.of(),
            runs,
            time,
            Map.of(),
            Map.of(1L, BucketProgress.NEW.withUnfinished(List.of(text), List.of())),
            Optional.empty(),
            Optional.of(new Manifest.Lineage("", time, List.of(), false, folder)),
            Optional.empty());
    forger.manifests().create(new StoredManifest(manifest, 0), Optional.empty());
    return RestorePointId.of(manifest.link()).orElseThrow();
  }

  private void readCatalog(List<Manifest.Run> runs) throws IOException {
    var chosen = RestorePointSearch.readChosen(reader, plant(TIME, runs, "", ""));
    var _ = new Catalog(reader, chosen.manifest().runs(), _ -> {}).next();
  }

  @Test
  void a_record_that_inflates_beyond_its_share_of_the_heap_is_refused() throws IOException {
    int runCount = 256;
    var packs = new PackWriter(forger, TIME, Optional.empty(), 1);
    var key = new CatalogKey(1, "x".repeat((int) (HEAP_BYTES / 16 / runCount)));
    var run = new RunWriter(packs, WriterLimits.DEFAULT);
    run.add(new CatalogEntry(key, new CatalogEntry.Item.Removed()));
    var runs = Collections.nCopies(runCount, run.finish().orElseThrow());
    packs.upload();

    assertThatThrownBy(() -> readCatalog(runs)).hasMessageContaining("may have forged");
  }

  @Test
  void a_record_with_huge_ranges_is_refused_before_it_is_read() {
    var range = new PackRange(forger.names().pack(1, 1), 0, Integer.MAX_VALUE, "");
    var run = new Manifest.Run(List.of(range), 1, 0);

    assertThatThrownBy(() -> readCatalog(List.of(run))).hasMessageContaining("may have forged");
  }

  @Test
  void tables_of_any_height_are_refused() {
    var run = new Manifest.Run(List.of(), 1, Integer.MAX_VALUE);

    assertThatThrownBy(() -> readCatalog(List.of(run))).hasMessageContaining("is forged");
  }

  @Test
  void a_large_manifest_is_read_alone() throws IOException {
    var id = plant(TIME, List.of(), "x".repeat(5 << 20), "");

    assertThat(reader.manifests().readIfSmall(TIME, 0)).isEmpty();
    assertThat(
            new Chains(reader, reader.manifests().list(), (_, _) -> {})
                .next(Instant.MIN)
                .map(step -> step.summary().id()))
        .contains(id);
  }

  @Test
  void a_forged_address_can_neither_be_long_nor_control_the_terminal() throws IOException {
    var time = TIME;
    for (var folder : List.of("x".repeat(5_000), "\u001b[2J")) {
      time = time.plusSeconds(1);
      var id = plant(time, List.of(), "", folder);
      assertThatThrownBy(() -> RestorePointSearch.readChosen(reader, id))
          .hasMessageContaining("no intact restore point");
    }
  }

  @Test
  @Tag("soak")
  void manifests_that_together_exceed_the_heap_only_make_a_restore_ask() throws IOException {
    int length = (int) Math.min(HEAP_BYTES / 40, 60 << 20);
    for (int count = 0; count < Math.min(64, HEAP_BYTES / length + 4); count++) {
      var _ = plant(TIME.plus(Duration.ofSeconds(count)), List.of(), "x".repeat(length), "");
    }

    assertThatThrownBy(new RestorePointSearch(reader, Optional.empty(), Optional.empty())::run)
        .isInstanceOf(AmbiguousRestorePointException.class);
  }
}
