package ninebark.lifecycle.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the invariant of {@link RestoreEvidence} with random archives under Object Lock: whatever
 * an intruder adds, a search returns the real restore point, asks, or reports a problem.
 *
 * <p>The intruder has the provider's key, all replaced root keys, and the folders of copies of the
 * server and of other stores. All times lie on a small grid, so that names often collide.
 */
@Tag("gate")
class RestorePointSearchTest {
  private static final Instant START = Instant.parse("2027-01-01T00:00:00Z");
  private static final int GRID_SECONDS = 16;
  private static final UUID STORE = new UUID(0, 1);
  private static final List<RootKeys.Version> KEYS =
      Stream.generate(RootKeys.Version::random).limit(3).toList();
  private static final List<DataCipher> KEY_FILES =
      Stream.of(1, 2, 3)
          .map(count -> new DataCipher(new RootKeys("test", KEYS.subList(0, count), _ -> {})))
          .toList();

  @Test
  void nothing_that_an_intruder_adds_changes_the_restore_point_without_a_question()
      throws IOException {
    int seedCount = Soak.choose(600, 30_000);
    int answeredCount = 0;
    for (int seed = 0; seed < seedCount; seed++) {
      var history = new History(seed);
      history.attack();
      for (var moment : List.of(Optional.<Instant>empty(), Optional.of(history.anyTime()))) {
        int keyVersion = history.random.nextInt(4) > 0 ? history.newestKey() : history.anyKey();
        var found = history.search(keyVersion, moment);
        if (found.isPresent()) {
          assertThat(found).as("seed %d at %s", seed, moment).isEqualTo(history.expected(moment));
          answeredCount++;
        }
      }
    }
    assertThat(answeredCount).as("searches that did not ask").isGreaterThan(seedCount / 10);
  }

  @Test
  void an_undisturbed_archive_needs_no_question() throws IOException {
    for (int seed = 0; seed < 100; seed++) {
      var history = new History(seed);
      var kept = history.real.subList(history.prunedCount, history.real.size());
      assertThat(history.search(history.newestKey(), Optional.empty()))
          .as("seed %d", seed)
          .contains(kept.getLast().manifest());
      var earlier = history.any(kept).manifest();
      if (earlier.lineage().isPresent()) {
        assertThat(history.search(history.newestKey(), Optional.of(earlier.time())))
            .as("seed %d", seed)
            .contains(earlier);
      }
    }
  }

  /** The archive of a store, which may begin with release 0.1.0, and may rotate its key twice. */
  private static final class History {
    final SplittableRandom random;
    final MemoryProvider provider = new MemoryProvider();
    final List<StoredManifest> real = new ArrayList<>();
    final List<StoredManifest> known = new ArrayList<>();
    final int prunedCount;

    History(int seed) throws IOException {
      random = new SplittableRandom(seed);
      int count = random.nextInt(1, 6);
      int oldCount = random.nextBoolean() ? 0 : random.nextInt(count + 1);
      int key = 0;
      var time = START;
      for (int at = 0; at < count; at++) {
        time = time.plusSeconds(random.nextInt(1, 4));
        boolean endsKey = at + 1 < count && key + 1 < KEYS.size() && random.nextInt(3) == 0;
        var link = real.isEmpty() ? Optional.<StoredManifest>empty() : Optional.of(real.getLast());
        real.add(manifest(STORE, time, link, key, at >= oldCount, endsKey, List.of()));
        key += endsKey ? 1 : 0;
      }
      known.addAll(real);
      prunedCount = random.nextBoolean() ? 0 : random.nextInt(count);
      for (var stored : real.subList(prunedCount, count)) {
        add(stored, false);
      }
    }

    int newestKey() {
      return real.getLast().keyVersion();
    }

    int anyKey() {
      return random.nextInt(newestKey() + 1);
    }

    Instant anyTime() {
      return START.plusSeconds(random.nextInt(GRID_SECONDS));
    }

    <T> T any(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private StoredManifest manifest(
        UUID store,
        Instant time,
        Optional<StoredManifest> previous,
        int keyVersion,
        boolean hasLineage,
        boolean endsKey,
        List<Instant> abandoned) {
      var digest = previous.map(stored -> stored.manifest().digest()).orElse("");
      return new StoredManifest(
          new Manifest(
              store,
              time,
              time,
              previous.map(StoredManifest::time),
              true,
              List.of(),
              List.of(),
              // Distinguishes the content of each manifest.
              Instant.ofEpochMilli(random.nextLong(1L << 40)),
              Map.of(),
              Map.of(),
              Optional.empty(),
              Optional.of(
                      new Manifest.Lineage(digest, time, abandoned, endsKey, provider.address()))
                  .filter(_ -> hasLineage),
              Optional.empty()),
          keyVersion);
    }

    /** Adds the names of a manifest, or a newer version to those that exist. */
    private void add(StoredManifest stored, boolean isGarbled) throws IOException {
      var elsewhere = new MemoryProvider();
      new Archive(elsewhere, KEY_FILES.getLast()).manifests().create(stored, Optional.empty());
      elsewhere.objects.forEach((name, intact) -> {
        var bytes = isGarbled ? Arrays.copyOf(intact, intact.length - 1) : intact;
        if (provider.objects.putIfAbsent(name, bytes) != null) {
          provider.planted.computeIfAbsent(name, _ -> new ArrayList<>()).addFirst(bytes);
        }
      });
    }

    void attack() throws IOException {
      for (int count = random.nextInt(1, 4); count > 0; count--) {
        switch (random.nextInt(newestKey() == 0 ? 2 : 5)) {
          case 0 -> copyFromAnotherFolder();
          case 1 -> add(any(known), random.nextBoolean());
          default -> forge();
        }
      }
      if (random.nextBoolean()) {
        provider.streamed = List::reversed;
      }
    }

    /**
     * Adds parts of a chain that branches off anywhere but at the newest real manifest. A branch
     * from there would be a true continuation, which no reader can distinguish.
     */
    private void copyFromAnotherFolder() throws IOException {
      int shared = random.nextInt(real.size());
      var previous =
          shared == 0 ? Optional.<StoredManifest>empty() : Optional.of(real.get(shared - 1));
      var store = shared > 0 || random.nextBoolean() ? STORE : new UUID(0, 2);
      boolean hasLineage =
          real.get(shared).manifest().lineage().isPresent() || random.nextBoolean();
      // Without digests, the link to a name of the very same millisecond is a true link too.
      int offset = real.getFirst().manifest().lineage().isPresent() ? 0 : 7;
      var time = previous.map(StoredManifest::time).orElse(START).plusMillis(offset);
      for (int count = random.nextInt(1, 4); count > 0; count--) {
        time = time.plusSeconds(random.nextInt(1, 8));
        var next = manifest(store, time, previous, newestKey(), hasLineage, false, List.of());
        if (random.nextInt(3) > 0) {
          add(next, random.nextInt(4) == 0);
        }
        previous = Optional.of(next);
      }
    }

    /** Adds any manifest under a replaced key. */
    private void forge() throws IOException {
      var time = random.nextBoolean() ? anyTime() : any(real).time();
      var previous = Optional.of(any(known)).filter(stored -> stored.time().isBefore(time));
      var forged =
          manifest(
              STORE,
              time,
              previous,
              random.nextInt(newestKey()),
              random.nextBoolean(),
              random.nextBoolean(),
              random.nextBoolean() ? List.of() : List.of(any(known).time()));
      known.add(forged);
      add(forged, false);
    }

    Optional<Manifest> expected(Optional<Instant> moment) {
      return real.reversed().stream()
          .map(StoredManifest::manifest)
          .filter(manifest -> !manifest.time().isAfter(moment.orElse(Instant.MAX)))
          .findFirst();
    }

    /** Returns empty if the search asks, fails or reports a problem. */
    Optional<Manifest> search(int keyVersion, Optional<Instant> moment) {
      var archive = new Archive(provider, KEY_FILES.get(keyVersion));
      try {
        var found = new RestorePointSearch(archive, moment, Optional.empty()).run();
        return Optional.of(found.manifest()).filter(_ -> found.problems().isEmpty());
      } catch (IOException _) {
        return Optional.empty();
      }
    }
  }
}
