package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Ledger;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.Upgrade;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.record.Since;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The lists and queues of the ledger, from which workers take their work. */
class LedgerQueuesTest {
  private final TestPartition root = TestPartition.withBucket();

  private List<Ledger.DueVersion> due() {
    return root.query(new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 99));
  }

  private List<String> dueKeys() {
    return due().stream().map(each -> each.entry().name().key().value()).toList();
  }

  private void emptyQueue() {
    root.submit(
        new Command.RemoveQueuedVersions(due().stream().map(Ledger.DueVersion::entry).toList()));
  }

  private void pass() {
    root.now = root.now.plusSeconds(1);
  }

  private void transition(String key, Command.NewLocation location) {
    var seen = root.head(key);
    var target =
        new Command.LifecycleTarget.Current(
            seen.version(), seen.lastModified(), seen.etag(), seen.tags());
    long epoch = root.bucket(BUCKET).epoch();
    assertThat(
            root.submit(
                new Command.Transition(
                    BUCKET, key(key), epoch, target, "STANDARD", "GLACIER", location)))
        .isEqualTo(new Reply.Transition.Done());
  }

  @Test
  void a_version_is_queued_for_reencoding_when_it_gets_other_stripes_or_another_class() {
    List.of("tagged", "copied", "replaced", "annotated", "moved").forEach(root::put);
    root.put("tiny", new Content.Inline(new byte[1]));
    root.put("tiny-annotated", new Content.Inline(new byte[1]));
    assertThat(dueKeys()).containsExactly("annotated", "copied", "moved", "replaced", "tagged");
    emptyQueue();
    pass();

    root.submit(
        new Command.SetTags(
            BUCKET, key("tagged"), VersionSelector.CURRENT, List.of(new Tag("a", "b"))));
    root.copy("copied", "copied");
    root.put("replaced");
    root.annotate("annotated");
    root.annotate("tiny-annotated");
    transition("moved", new Command.NewLocation.Unchanged());

    assertThat(dueKeys()).containsExactly("annotated", "moved", "replaced", "tiny-annotated");
  }

  @Test
  void an_entry_leaves_the_queue_with_its_data_and_not_with_its_date() {
    List.of("copied", "deleted", "replaced").forEach(root::put);
    long first = root.now.toEpochMilli();
    pass();

    root.copy("copied", "copied");
    root.delete("deleted");
    root.put("replaced");

    assertThat(due())
        .map(each -> each.entry().name().key() + " " + (each.entry().queuedMillis() - first))
        .containsExactly("copied 0", "replaced 1000");
  }

  @Test
  void a_short_body_waits_to_be_packed_and_is_not_queued_again_by_that() {
    int length = Content.Inline.MAX_STAYING_BYTES + 1;
    List.of("packed", "replaced")
        .forEach(key -> root.put(key, new Content.Inline(new byte[length])));
    assertThat(dueKeys()).containsExactly("packed", "replaced");
    emptyQueue();
    pass();
    var name = new Query.VersionName(key("packed"), VersionId.NULL);
    long content =
        root.query(new Query.ReadBodies(BUCKET, List.of(name))).found().getFirst().content();
    var stripe = new Extent(root.newStripe().stripe(), new GroupId(1), length, 8_192);

    assertThat(
            root.submit(
                new Command.MoveBodies(
                    0, BUCKET, List.of(new Command.BodyMove(name, content, stripe)))))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of()));
    root.put("replaced");

    assertThat(dueKeys()).containsExactly("replaced");
  }

  @Test
  void the_queue_is_read_in_pages_up_to_a_time_and_says_which_versions_are_current() {
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    var first = root.now;
    for (int count = 0; count < 3; count++) {
      root.put("key");
      pass();
    }
    var all = due();

    assertThat(all)
        .map(each -> each.version().orElseThrow().status())
        .containsExactly(
            new LifecycleCandidate.Status.Noncurrent(first.plusSeconds(1), 0),
            new LifecycleCandidate.Status.Noncurrent(first.plusSeconds(2), 0),
            new LifecycleCandidate.Status.Current(false));
    var after = Optional.of(all.getFirst().entry());
    assertThat(
            root.query(new Query.ListDueVersions(after, all.getLast().entry().queuedMillis(), 9)))
        .containsExactly(all.get(1));
    assertThat(root.query(new Query.ListDueVersions(after, 0, 9))).isEmpty();
  }

  @Test
  void packs_and_stripes_are_listed_in_pages() {
    for (int number = 0; number < 3; number++) {
      root.put("key" + number, new Content.Striped(root.newPack(1)));
    }
    int rank = Ledger.QueuedPack.SMALL_RANK;
    var stripes = root.query(new Query.ListStripes(Optional.empty(), 9));
    var packs = root.query(new Query.ListPacks(Optional.empty(), 9));
    var queued = root.query(new Query.ListQueuedPacks(rank, rank, Optional.empty(), 9));
    var first = stripes.getFirst().position();

    assertThat(root.query(new Query.ListStripes(Optional.of(first), 1)))
        .containsExactly(stripes.get(1));
    assertThat(root.query(new Query.ListPacks(Optional.of(first.stripe()), 1)))
        .containsExactly(packs.get(1));
    assertThat(root.query(new Query.ListQueuedPacks(0, rank, Optional.of(queued.getFirst()), 1)))
        .containsExactly(queued.get(1));
  }

  @Test
  void repair_is_not_sent_to_parts_that_another_partition_has_got_and_may_have_erased() {
    var stripe = root.newStripe();
    root.putInParts("z", List.of(stripe));
    var find = new Query.FindReferences(List.of(Ledger.Position.of(stripe)));
    assertThat(root.query(new Query.ReadLedgerStatus()).isSplit()).isFalse();

    var next = root.splitAndTrim("m");

    assertThat(root.query(find)).isEmpty();
    assertThat(next.query(find))
        .map(Ledger.Reference::partition)
        .containsExactly(next.bounds().number());
    assertThat(root.query(new Query.ReadLedgerStatus()).isSplit()).isTrue();
  }

  @Test
  void a_new_store_begins_its_ledger_with_its_feature_level_and_an_old_log_with_its_own_entry() {
    for (int level : List.of(Upgrade.OLDEST_LEVEL, MemoryRows.NEWEST_LEVEL)) {
      var store = TestPartition.atLevel(Since.FIRST);
      store.submit(new Command.RaiseFeatureLevel(level));
      store.submit(new Command.RaiseFeatureLevel(Since.FIRST));

      boolean isNew = level > Upgrade.OLDEST_LEVEL;
      assertThat(store.query(new Query.ReadFeatureLevel())).isEqualTo(level);
      assertThat(store.query(new Query.ReadLedgerStatus()))
          .isEqualTo(
              new Ledger.Status(isNew, isNew ? store.now.toEpochMilli() : Long.MAX_VALUE, false));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, RUNNING, 0, true",
    "0, STOPPED, 0, false",
    "0, FINISHED, 0, false",
    "0, RUNNING, -1, false",
    "0, STOPPED, 1, true",
    "1000, RUNNING, 0, true",
    "1000, RUNNING, 999, false"
  })
  void progress_of_reencoding_neither_revives_a_run_nor_replaces_a_later_one_with_a_true_date(
      int knownHours, Reencoding.Stage stage, int nextHours, boolean isSaved) {
    var known =
        Reencoding.start("STANDARD", root.now.plus(Duration.ofHours(knownHours)), "known")
            .withStage(stage);
    var next = Reencoding.start("STANDARD", root.now.plus(Duration.ofHours(nextHours)), "next");

    root.submit(new Command.SaveReencoding(known));
    root.submit(new Command.SaveReencoding(next));

    assertThat(root.query(new Query.ListReencodings())).containsExactly(isSaved ? next : known);
  }
}
