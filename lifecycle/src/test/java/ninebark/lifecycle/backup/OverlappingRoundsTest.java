package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.RacingIndex;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.provider.ProviderAccess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A gateway continues a round or a check of the backup, although another gateway has become the
 * background leader meanwhile. Each test lets that happen at every read of the first gateway.
 */
@Tag("gate")
class OverlappingRoundsTest {
  private static final List<RootKeys.Version> KEY = List.of(RootKeys.Version.random());

  /** The work that a gateway still does in a folder that the backup has left. */
  enum Work {
    ROUND,
    FIRST_ROUND_THAT_FAILS,
    ROUND_THAT_FINDS_A_LOSS,
    TAKE_OVER,
    CHECK
  }

  /** After twenty rounds, the index has forgotten the first manifests of the other gateway. */
  @ParameterizedTest
  @CsvSource({"1, false, false", "1, true, false", "1, false, true", "20, false, false"})
  void the_backup_keeps_one_chain_wherever_another_gateway_overtakes_a_round(
      int roundCount, boolean readFails, boolean hasObjectLock) throws Exception {
    atEachRead(fixture -> {
      var store = fixture.store;
      store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, hasObjectLock, store.now);
      store.backUp();
      store.put("ledger", "second");
      var failure =
          fixture.interrupt(
              store::backUp,
              () -> {
                // This creates a new writer, while the old one is still in its round.
                store.restart();
                for (int round = 0; round < roundCount; round++) {
                  store.put("key-" + round, "text");
                  store.backUp();
                }
                if (readFails) {
                  throw new IOException("timed out while another gateway took over");
                }
              });

      failure.ifPresent(found -> assertThat(found).hasMessageContaining("another gateway"));
      assertThat(store.state.written(store.plan).head()).contains(store.now);
      assertSound(store);
    });
  }

  @Test
  void an_overtaken_round_does_not_undo_a_take_over() throws Exception {
    atEachRead(fixture -> {
      var store = fixture.store;
      store.backUp();
      var copy = store.copy(fixture.provider);
      copy.put("ledger", "written by a copy");
      copy.backUp();
      store.now = copy.now;

      var _ =
          fixture.interrupt(
              store::backUp,
              () -> {
                store.restart();
                store.takeOver();
              });

      if (fixture.wasInterrupted()) {
        var check = store.check();
        assertThat(check.problemCount()).isZero();
        assertThat(store.status()).isEmpty();
        assertSound(store);
      }
    });
  }

  @ParameterizedTest
  @EnumSource
  void work_in_an_earlier_folder_does_not_hide_what_is_known_of_the_new_folder(Work work)
      throws Exception {
    atEachRead(fixture -> {
      var store = fixture.store;
      store.backUp();
      store.put("ledger", "second");
      switch (work) {
        case ROUND, CHECK -> {}
        // The store returns to this folder, so it has no result of a round here.
        case FIRST_ROUND_THAT_FAILS -> store.state.save(writtenTo("between", store.now));
        case ROUND_THAT_FINDS_A_LOSS ->
            fixture.provider.objects.keySet().removeIf(name -> name.startsWith("packs/"));
        case TAKE_OVER -> store.state.requestTakeOver(store.plan);
      }
      store.state.save(store.plan);
      var rows = new AtomicReference<List<Report>>();

      var _ =
          fixture.interrupt(
              work == Work.CHECK ? store::check : store::backUp,
              () -> {
                moveToDamagedFolder(store);
                rows.set(sharedRowsOf(store));
                if (work == Work.FIRST_ROUND_THAT_FAILS) {
                  throw new IOException("the earlier provider has timed out");
                }
              });

      if (fixture.wasInterrupted()) {
        assertThat(sharedRowsOf(store)).isEqualTo(rows.get());
      }
    });
  }

  /** The evidence may be gone later, because the store or an intruder sets the locks again. */
  @ParameterizedTest
  @CsvSource({"CHECK, true", "CHECK, false", "ROUND, true", "ROUND, false"})
  void outdated_work_still_records_that_locks_were_removed(Work work, boolean moves)
      throws Exception {
    atEachRead(fixture -> {
      var store = fixture.store;
      store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
      store.backUp();
      fixture.provider.locks.clear();

      var _ =
          fixture.interrupt(
              work == Work.CHECK ? store::check : store::backUp,
              () -> {
                if (moves) {
                  moveToDamagedFolder(store);
                } else {
                  recordManifestOfAnotherGateway(store);
                }
              });

      if (fixture.hasAskedForLock) {
        assertThat(store.state.isUnprotected(store.plan)).isTrue();
      }
    });
  }

  @Test
  void a_check_of_an_earlier_folder_completes_and_records_its_extension_of_locks()
      throws Exception {
    atEachRead(fixture -> {
      var store = fixture.store;
      store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
      store.backUp();
      store.now = store.now.plus(Duration.ofDays(7));

      var _ = fixture.interrupt(store::check, () -> moveToDamagedFolder(store));

      assertThat(store.state.firstLockEnd(store.plan)).isEqualTo(store.plan.lockedUntil(store.now));
    });
  }

  @Test
  void stopping_the_backup_withdraws_a_take_over_whose_start_has_failed() throws Exception {
    var store = SmallStore.empty(new MemoryProvider(), KEY);
    store.state.requestTakeOver(store.plan);

    try (var commands = store.commands()) {
      assertThat(commands.disable()).isEmpty();
    }

    assertThat(store.state.isTakeOverRequested(store.plan)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_round_that_is_overtaken_just_before_any_of_its_commands_changes_nothing(
      boolean hasObjectLock) throws Exception {
    for (int passedCount = 0; ; passedCount++) {
      var store = SmallStore.empty(new MemoryProvider(), KEY).withBucket(Versioning.ENABLED);
      store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, hasObjectLock, store.now);
      store.backUp();
      store.put("ledger", "first");
      var racing = new RacingIndex(store.index);
      var rowsOfRival = new ArrayList<Report>();
      store.restart(racing);
      racing.afterCommands(
          passedCount,
          () -> {
            store.restart();
            store.put("ledger", "second");
            store.backUp();
            rowsOfRival.addAll(store.index.query(new Query.ListReports("")));
          });

      var failure = catchThrowable(store::backUp);

      if (rowsOfRival.isEmpty()) {
        assertThat(failure).isNull();
        assertThat(passedCount).isGreaterThan(1);
        return;
      }
      assertThat(failure).isInstanceOf(SupersededException.class);
      assertThat(store.index.query(new Query.ListReports(""))).isEqualTo(rowsOfRival);
      assertSound(store);
    }
  }

  private static void recordManifestOfAnotherGateway(SmallStore store) throws IOException {
    var sent = store.state.sent(store.plan);
    var links = new ArrayList<>(sent.manifests());
    links.add(new Manifest.Link(store.now.plusSeconds(1), ""));
    store.state.save(
        store.plan, new BackupState.Sent(links, sent.role(), sent.rival(), sent.abandoned()));
  }

  /** Starts a backup in another folder, and records a loss and a requested take-over there. */
  private static void moveToDamagedFolder(SmallStore store) throws IOException {
    var url = "another folder";
    var plan = new BackupPlan(new ProviderAccess(url, "", ""), SmallStore.KEEP, false, store.now);
    var state = store.state;
    // Any check records this, whatever its folder.
    assertThat(state.isRootKeySaved(() -> true)).isTrue();
    state.removePlan();
    state.save(plan);
    state.requestTakeOver(plan);
    state.save(writtenTo(url, store.now));
    state.reportDamage(plan, "a pack is missing", Optional.empty());
    state.save(
        new BackupState.Checked(
            url,
            store.now,
            Optional.empty(),
            1,
            Set.of(),
            Set.of(),
            store.now,
            BackupState.Locks.NONE,
            0,
            0));
  }

  private static BackupState.Written writtenTo(String url, Instant time) {
    var lost = Optional.of(time.minusSeconds(1));
    return new BackupState.Written(
        url, Optional.of(time), Optional.of(time), 0, lost, Optional.empty());
  }

  /** Returns the rows that all folders share. The name of any other row has a third part. */
  private static List<Report> sharedRowsOf(SmallStore store) throws IOException {
    return store.index.query(new Query.ListReports("backup/")).stream()
        .filter(row -> row.name().matches("backup/[^/]+"))
        .toList();
  }

  /** Asserts that the backup goes on, reports no problem, and restores without a question. */
  private static void assertSound(SmallStore store) throws Exception {
    assertThat(store.status()).isEmpty();
    store.backUp();
    assertThat(store.status()).isEmpty();
    var restored = store.successor();
    for (var report : List.of(store.check(), restored.restore())) {
      assertThat(report.problemCount()).as("%s", report).isZero();
    }
    assertThat(restored.contents()).isEqualTo(store.contents());
  }

  private interface Scenario {
    void run(Fixture fixture) throws Exception;
  }

  private interface Interruption {
    void run() throws IOException;
  }

  /** Runs a scenario with a new store for each read, until its work has no further read. */
  private static void atEachRead(Scenario scenario) throws Exception {
    int readNumber = 0;
    Fixture fixture;
    do {
      fixture = new Fixture(++readNumber);
      try {
        scenario.run(fixture);
      } catch (AssertionError failure) {
        throw new AssertionError("interrupted at read " + readNumber, failure);
      }
    } while (fixture.wasInterrupted());
    assertThat(readNumber).isGreaterThan(2);
  }

  /** A store with one object, whose work is interrupted at one read from its provider. */
  private static final class Fixture {
    final MemoryProvider provider = new MemoryProvider();
    final SmallStore store;
    volatile boolean hasAskedForLock;
    private final AtomicInteger readsLeft;

    Fixture(int readNumber) throws IOException {
      readsLeft = new AtomicInteger(readNumber);
      store = SmallStore.empty(provider, KEY).withBucket(Versioning.ENABLED);
      store.put("ledger", "first");
    }

    /** Runs the work, and returns its failure. */
    Optional<Throwable> interrupt(Callable<?> work, Interruption interruption) {
      provider.observer =
          request -> {
            if (request.startsWith("retention")) {
              hasAskedForLock = true;
            }
            if (readsLeft.decrementAndGet() == 0) {
              interruption.run();
            }
          };
      var failure = Optional.ofNullable(catchThrowable(work::call));
      provider.observer = _ -> {};
      failure.ifPresent(found -> assertThat(found).isInstanceOf(IOException.class));
      return failure;
    }

    boolean wasInterrupted() {
      return readsLeft.get() <= 0;
    }
  }
}
