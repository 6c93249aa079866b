package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Versioning;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Interrupts checks and restores, and counts the requests that their continuation repeats. */
@Tag("gate")
class InterruptedWorkTest {
  private final MemoryProvider provider = new MemoryProvider();
  private final Map<String, Integer> requests = new ConcurrentHashMap<>();
  private SmallStore store;

  @BeforeEach
  void createStore() throws IOException {
    store =
        SmallStore.empty(provider, List.of(RootKeys.Version.random())).withBucket(Versioning.OFF);
  }

  /** Returns the names of at least so many packs, all of which are needed. */
  private List<String> writePacks(int count) throws IOException {
    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(2), true, store.now);
    while (packs().size() < count) {
      store.put("key " + packs().size(), "text");
      var _ = store.backUp();
    }
    return List.copyOf(packs());
  }

  private Set<String> packs() {
    return provider.objects.tailMap(ArchiveFormat.PACKS).keySet();
  }

  /** Counts requests of a kind by their names, and fails for one name. */
  private void count(String kind, String failing) {
    requests.clear();
    provider.observer =
        request -> {
          if (request.equals(kind + " " + failing)) {
            throw new IOException("killed");
          }
          if (request.startsWith(kind)) {
            requests.merge(request.substring(kind.length() + 1), 1, Integer::sum);
          }
        };
  }

  @Test
  void a_check_continues_at_its_cursor_and_remembers_the_damage_before_it() throws IOException {
    var packs = writePacks(2 * ContentCheck.PACKS_PER_CURSOR + 50);
    provider.objects.get(packs.get(100))[0] ^= 1;
    count("read", packs.get(2 * ContentCheck.PACKS_PER_CURSOR + 20));
    assertThatThrownBy(store::check).hasMessageContaining("killed");
    assertThat(store.state.checked(store.plan)).isEmpty();

    count("read", "");
    assertThat(store.check().toString())
        .contains("Continuing the check", packs.get(100) + ": was changed");
    assertThat(requests)
        .containsKeys(
            packs.subList(2 * ContentCheck.PACKS_PER_CURSOR, packs.size()).toArray(String[]::new));
    // The catalog and 20 samples are read again.
    assertThat(packs.subList(0, 2 * ContentCheck.PACKS_PER_CURSOR))
        .filteredOn(requests::containsKey)
        .hasSizeLessThan(60);

    count("read", packs.getLast());
    assertThatThrownBy(store::check).hasMessageContaining("killed");
    assertThat(requests)
        .as("the next check begins at the first pack")
        .containsKeys(packs.subList(0, 200).toArray(String[]::new));
    assertThat(BackupCheck.isDue(store.plan, store.state, store.now)).isFalse();
    assertThat(BackupCheck.isDue(store.plan, store.state, store.now.plus(Duration.ofHours(2))))
        .isTrue();
  }

  @Test
  void a_check_keeps_the_damage_that_another_gateway_has_found_meanwhile() throws IOException {
    var pack = writePacks(10).getFirst();
    // The permission is asked after all reads.
    PartialBackup.Permission otherCheck =
        () -> {
          provider.objects.get(pack)[0] ^= 1;
          assertThat(store.check().toString()).contains(pack + ": was changed");
          return true;
        };
    var time = StoreTime.at(store.now.toEpochMilli());
    var options = new BackupCheck.Options(Duration.ZERO, Duration.ZERO, otherCheck);
    new BackupCheck(provider, store.state, store.plan, () -> true, new Transcript(), time, options)
        .run(false);

    assertThat(store.status()).anyMatch(problem -> problem.contains("at its last check"));
    var checked = store.state.checked(store.plan).orElseThrow();
    assertThat(checked.passed()).isEmpty();
    assertThat(checked.damaged()).map(ArchiveFormat::name).containsExactly(pack);

    provider.objects.get(pack)[0] ^= 1;
    assertThat(store.check().problemCount()).isZero();
    assertThat(store.status()).noneMatch(problem -> problem.contains("at its last check"));
  }

  @Test
  void a_restore_that_another_gateway_repeats_meanwhile_keeps_the_order_of_versions()
      throws Exception {
    store.withBucket(Versioning.ENABLED);
    for (int count = 0; count < 4; count++) {
      store.put("a", "text " + count);
      store.delete("a");
      store.put("b", "text " + count);
      var _ = store.backUp();
    }
    var readsLeft = new AtomicInteger();
    for (int before = 0; readsLeft.get() <= 0; before++) {
      var successor = store.successor();
      readsLeft.set(before + 1);
      provider.observer =
          _ -> {
            if (readsLeft.decrementAndGet() == 0) {
              assertThatCode(successor::restore).doesNotThrowAnyException();
            }
          };
      var _ = successor.restore();
      assertThat(successor.contents()).as("after %d reads", before).isEqualTo(store.contents());
      assertThat(successor.versionIds()).isEqualTo(store.versionIds());
    }
  }

  @Test
  void a_check_reads_packs_at_the_same_time() throws IOException {
    var _ = writePacks(10);
    var readers = ConcurrentHashMap.<Thread>newKeySet();
    provider.observer =
        request -> {
          if (request.startsWith("read " + ArchiveFormat.PACKS)
              && Thread.currentThread().isVirtual()) {
            readers.add(Thread.currentThread());
            Waiting.await(() -> readers.size() > 1);
          }
        };
    assertThat(store.check().problemCount()).isZero();
    assertThat(readers).hasSizeGreaterThan(1);
  }

  @Test
  void an_extension_of_locks_continues_at_its_cursor_and_leaves_no_pack_out() throws IOException {
    var packs = writePacks(LockExtension.LOCKS_PER_CURSOR + 100);
    store.now = store.now.plus(Duration.ofDays(7));
    count("lock", packs.getLast());
    assertThat(store.check().toString()).contains("locks were not extended");

    // A lasting failure must not keep the packs before the cursor from their next extension.
    store.now = store.now.plus(Duration.ofDays(7));
    var began = store.now;
    assertThat(store.check().toString()).contains("locks were not extended");

    store.now = store.now.plus(Duration.ofHours(5));
    count("lock", "");
    assertThat(store.check().problemCount()).isZero();
    assertThat(requests).hasSizeLessThan(packs.size() - LockExtension.LOCKS_PER_CURSOR + 5);
    var end = store.plan.lockedUntil(began).orElseThrow();
    assertThat(packs)
        .allSatisfy(pack -> assertThat(provider.locks.get(pack)).isAfterOrEqualTo(end));
    assertThat(store.state.checked(store.plan).orElseThrow().locks().extended()).isEqualTo(began);
  }

  @Test
  void a_restore_continues_at_its_cursor_and_the_next_begins_again() throws Exception {
    for (int count = 0; count < 10_500; count++) {
      store.put("key %05d".formatted(count), "text");
    }
    var _ = store.backUp();
    var before = Set.copyOf(packs());
    store.put("last", "x".repeat(10_000));
    var _ = store.backUp();
    var data =
        packs().stream()
            .filter(pack -> !before.contains(pack) && provider.objects.get(pack).length > 10_000)
            .findFirst();
    var successor = store.successor();
    count("read", data.orElseThrow());
    assertThat(successor.restore().toString()).contains("killed");

    // Only a restore that looks at this key again would bring it back.
    successor.delete("key 00000");
    count("read", "");
    assertThat(successor.restore().toString())
        .contains("continuing an interrupted restore at 'key 10000'", "10501 of 10501 versions")
        .doesNotContain("problem:");
    assertThat(successor.index.query(new Query.CountObjects(successor.bucket())).objects())
        .isEqualTo(10_500);
    assertThat(successor.state.restoring()).isEmpty();
  }
}
