package ninebark.lifecycle.garbage;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.metadata.snapshot.SnapshotConfig;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A model-based test that runs random histories of downloads, deletions, snapshots, silent gateways
 * and their restarts.
 */
class GarbageSurveyTest {
  private static final ObjectKey KEY = new ObjectKey("key");

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final Reads own = new Reads();
  private final Reads other = new Reads();
  private GarbageUsers peer = other.users();
  private boolean isPeerSilent;
  private String askedRound = "";
  private String snapshotRound = "";
  private final GarbageSurvey survey = new GarbageSurvey(index, own.users(), this::askPeers);
  private BucketId bucket;
  private long stripeCount;

  /** The requests of one gateway, with the contents that they have found. */
  private static final class Reads implements GarbageUsers.ClientReads {
    final TreeMap<Long, Content> undecided = new TreeMap<>();
    final Deque<Content> sending = new ArrayDeque<>();

    GarbageUsers users() {
      return new GarbageUsers(Optional.empty(), Optional.of(this));
    }

    @Override
    public boolean anyUndecidedSince(long nanos) {
      return undecided.floorKey(nanos) != null;
    }

    @Override
    public List<Content> sending() {
      return List.copyOf(sending);
    }
  }

  /** The peers are a gateway, and an index replica that always answers. */
  private GarbageSurvey.Answers askPeers(GarbageUsers.Question question) {
    askedRound = question.round();
    var replica =
        new GarbageUsers.Answer(
            askedRound, askedRound.equals(snapshotRound) ? Set.of(0L) : Set.of(), false, Set.of());
    return new GarbageSurvey.Answers(
        isPeerSilent ? List.of(replica) : List.of(replica, peer.answer(question)), !isPeerSilent);
  }

  @BeforeEach
  void createBucket() {
    var reply =
        index.submit(
            new Command.CreateBucket(new BucketName("bucket"), new AccountId("a"), "us-east-1"));
    bucket = ((Reply.CreateBucket.Created) reply).bucket().id();
  }

  @Test
  void garbage_is_released_if_and_only_if_no_request_and_no_snapshot_uses_it() throws IOException {
    var random = new Random(Seeds.choose());
    var current = overwrite();
    var inSnapshot = current;
    for (int step = 0; step < 5_000; step++) {
      var reads = random.nextBoolean() ? own : other;
      now = now.plusMillis(random.nextInt(2));
      switch (random.nextInt(14)) {
        case 0, 1 -> current = overwrite();
        case 2 -> reads.undecided.put(System.nanoTime(), current);
        case 3, 4 ->
            Optional.ofNullable(reads.undecided.pollLastEntry())
                .ifPresent(read -> reads.sending.add(read.getValue()));
        case 5, 6 -> reads.sending.poll();
        case 7 -> isPeerSilent = !isPeerSilent;
        case 8 -> peer = other.users();
        case 9, 10 -> {
          inSnapshot = current;
          snapshotRound = askedRound;
        }
        case 11 -> survey.askSnapshots();
        default -> survey.askAll(true);
      }
      var used = new ArrayList<>(List.of(inSnapshot));
      for (var each : List.of(own, other)) {
        used.addAll(each.undecided.values());
        used.addAll(each.sending);
      }
      assertThat(eraseUnused()).as("step %d", step).doesNotContainAnyElementsOf(used);
    }

    for (var each : List.of(own, other)) {
      each.undecided.clear();
      each.sending.clear();
    }
    isPeerSilent = false;
    finishRounds();
    var _ = eraseUnused();
    assertThat(index.query(new Query.CountGarbage()).objects()).isZero();
  }

  @Test
  void a_silent_gateway_prevents_early_erasure_but_does_not_extend_the_grace_time()
      throws IOException {
    var _ = overwrite();
    var _ = overwrite();
    long deletedMillis = now.toEpochMilli();
    isPeerSilent = true;

    finishRounds();

    assertThat(eraseUnused()).isEmpty();
    assertThat(survey.inNoSnapshotBefore()).isGreaterThan(deletedMillis);
  }

  @Test
  void a_round_under_a_clock_that_was_ahead_releases_no_later_deletion() throws IOException {
    var _ = overwrite();
    now = now.plus(Duration.ofDays(1));
    finishRounds();
    now = now.minus(Duration.ofDays(1));

    var _ = overwrite();

    assertThat(eraseUnused()).isEmpty();
  }

  @Test
  void garbage_is_released_only_when_every_partition_has_a_new_snapshot() throws IOException {
    var bounds =
        new PartitionBounds(
            Optional.of(new Partition(7, new UUID(0, 7), List.of(), new KeyPosition(bucket, KEY))),
            Optional.empty());
    var second =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return index;
          }

          @Override
          @SuppressWarnings("unchecked")
          public <R> R query(Query<R> query) {
            return query instanceof Query.ReadPartitionBounds ? (R) bounds : index.query(query);
          }
        };
    var first = new MemoryIndex(() -> now);
    var both =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return first;
          }

          @Override
          public List<Index> partitions() {
            return List.of(first, second);
          }
        };
    var taken = new HashSet<>(Set.of(0L));
    GarbageSurvey.Peers replica =
        question ->
            new GarbageSurvey.Answers(
                List.of(new GarbageUsers.Answer(question.round(), taken, false, Set.of())), true);
    var ofBoth = new GarbageSurvey(both, own.users(), replica);

    ofBoth.askAll(true);
    assertThat(ofBoth.unused(second).beforeMillis()).isZero();
    assertThat(ofBoth.inNoSnapshotBefore()).isZero();

    taken.add(7L);
    ofBoth.askAll(true);
    assertThat(ofBoth.unused(second).beforeMillis()).isEqualTo(now.toEpochMilli());
    assertThat(ofBoth.inNoSnapshotBefore()).isEqualTo(now.toEpochMilli());
  }

  /** Each round costs a snapshot, and a slow snapshot would never end a round that restarts. */
  @Test
  void a_round_is_followed_by_another_only_when_it_has_ended_and_there_is_new_garbage()
      throws IOException {
    survey.askAll(true);
    var first = askedRound;
    survey.askAll(true);
    survey.askSnapshots();
    snapshotRound = first;
    survey.askAll(true);
    survey.askAll(false);
    assertThat(askedRound).isEqualTo(first);

    survey.askAll(true);
    assertThat(askedRound).isNotEqualTo(first);
  }

  @Test
  void a_download_keeps_no_garbage_but_its_own() throws IOException {
    var contents = new ArrayList<Content>();
    for (int count = 0; count < 4; count++) {
      contents.add(overwrite());
    }
    other.sending.add(contents.get(1));

    finishRounds();

    assertThat(eraseUnused()).containsExactly(contents.get(0), contents.get(2));
  }

  @Test
  void a_replica_takes_a_snapshot_for_a_round_and_does_not_count_it_for_the_next(
      @TempDir Path folder) throws IOException {
    var replica =
        new IndexSnapshots.Source() {
          @Override
          public boolean isLeader() {
            return true;
          }

          @Override
          public void copyRows(Path into) throws IOException {
            Files.writeString(Files.createDirectory(into).resolve("000001.sst"), "rows");
          }

          @Override
          public Inspection inspect() {
            return new Inspection(0, List.of());
          }
        };
    var storage =
        new IndexSnapshots.Storage(
            new MemoryStripes(100),
            "STANDARD",
            () -> StripeKind.of(Scheme.rs(6, 2)),
            new AtomicLong(1)::getAndIncrement);
    var snapshots =
        new IndexSnapshots(
            folder.resolve("work"),
            replica,
            index,
            storage,
            new UUID(1, 1),
            SnapshotConfig.DEFAULT,
            () -> now,
            new SimpleMeterRegistry());
    var users = new GarbageUsers(Optional.of(snapshots), Optional.empty());
    var question = new GarbageUsers.Question("first", false);
    try (snapshots) {
      var _ = snapshots.take();
      assertThat(users.answer(question).partitions()).isEmpty();

      snapshots.start();

      // Without a request, the next snapshot would be due in a minute.
      Waiting.await(Duration.ofSeconds(50), () -> users.answer(question).partitions().contains(0L));
    }
    assertThat(users.answer(new GarbageUsers.Question("second", false)).partitions()).isEmpty();
  }

  private void finishRounds() throws IOException {
    now = now.plusMillis(1);
    for (int count = 0; count < 4; count++) {
      survey.askAll(true);
      snapshotRound = askedRound;
    }
  }

  private List<Content> eraseUnused() throws IOException {
    var unused = survey.unused(index);
    var rows =
        index.query(new Query.ListGarbage(unused.beforeMillis(), 1_000)).stream()
            .filter(unused.isRead().negate())
            .toList();
    if (!rows.isEmpty()) {
      index.submit(new Command.RemoveGarbage(rows.stream().map(Garbage::id).toList()));
    }
    return rows.stream().<Content>map(row -> new Content.Striped(row.extents())).toList();
  }

  private Content overwrite() {
    var stripe = new StripeId(now.toEpochMilli(), ++stripeCount);
    var content = new Content.Striped(List.of(new Extent(stripe, new GroupId(0), 100, 100)));
    var object =
        new NewObject(
            new ETag("e"), 100, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    index.submit(new Command.PutObject(bucket, KEY, object, Precondition.NONE));
    return content;
  }
}
