package ninebark.lifecycle.garbage;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NearlyFullDisksTest {
  private static final long CAPACITY = 100_000;
  private static final DiskStatus FULL =
      new DiskStatus(DiskState.FULL, Optional.empty(), CAPACITY, CAPACITY, 0, CAPACITY, 0, 1, 0);

  private static final DiskStatus HALF_FULL =
      new DiskStatus(DiskState.UP, Optional.empty(), CAPACITY, 0, CAPACITY / 2, 0, 0, 1, 0);

  @Test
  void uploads_wait_for_a_search_of_the_packs_only_after_much_garbage_was_erased() {
    var index = new MemoryIndex();
    var stripes = new MemoryStripes(100);
    var progress = new CompactionProgress();
    var compactor =
        new PackCompactor(
            index,
            stripes,
            stripes::map,
            _ -> FULL,
            _ -> Packs.Throttle.NONE,
            progress,
            InstantSource.system(),
            LifecycleConfig.DEFAULT,
            new SimpleMeterRegistry());
    try (compactor) {
      compactor.request();
      compactor.start(() -> true);
      Waiting.await(() -> !progress.isSearchDue());
    }
    // Only the choice of garbage uses snapshots and running reads.
    var disks = new NearlyFullDisks(() -> List.of(FULL), index, null, null, () -> true, progress);

    disks.noteErasure(CAPACITY / 200);
    assertThat(disks.isReclaiming()).isFalse();

    disks.noteErasure(CAPACITY / 200);
    assertThat(disks.isReclaiming()).isTrue();
  }

  /** A process with one disk, whose index has a replica that takes its snapshots at once. */
  private static final class Member implements ForwardingIndex {
    Instant now = Instant.parse("2026-01-01T00:00:00Z");
    final MemoryIndex index = new MemoryIndex(() -> now);
    final GarbageUsers users = new GarbageUsers(Optional.empty(), Optional.empty());
    final List<GarbageUsers.Question> questions = new ArrayList<>();
    DiskStatus disk = FULL;
    Optional<String> fullReason = Optional.empty();
    final NearlyFullDisks disks =
        new NearlyFullDisks(
            () -> List.of(disk),
            this,
            new GarbageSurvey(index, users, this::ask),
            users,
            () -> false,
            new CompactionProgress());

    @Override
    public Index index() {
      return index;
    }

    @Override
    public Optional<String> fullReason() {
      return fullReason;
    }

    private GarbageSurvey.Answers ask(GarbageUsers.Question question) {
      questions.add(question);
      var answer = new GarbageUsers.Answer(question.round(), Set.of(0L), false, Set.of());
      return new GarbageSurvey.Answers(List.of(answer), true);
    }

    void delete(int bytes) {
      var owner = new AccountId("a");
      var reply =
          index.submit(new Command.CreateBucket(new BucketName("bucket"), owner, "us-east-1"));
      var bucket = ((Reply.CreateBucket.Created) reply).bucket().id();
      var extent = new Extent(new StripeId(now.toEpochMilli(), 1), new GroupId(0), bytes, bytes);
      var content = new Content.Striped(List.of(extent));
      var object =
          new NewObject(new ETag("e"), bytes, "STANDARD", owner, List.of(), List.of(), content);
      var key = new ObjectKey("key");
      index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
      index.submit(new Command.DeleteObject(bucket, key, Precondition.NONE));
      now = now.plusSeconds(1);
    }
  }

  @Test
  void garbage_is_erased_early_only_while_a_disk_is_nearly_full() {
    var member = new Member();
    assertThat(member.disks.isNeeded()).isTrue();
    member.disk = HALF_FULL;
    assertThat(member.disks.isNeeded()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"999, false, false", "1000, false, true", "1000, true, false"})
  void uploads_wait_and_a_survey_begins_if_a_hundredth_is_garbage_and_the_index_has_space(
      int garbageBytes, boolean isIndexFull, boolean isFreed) throws IOException {
    var member = new Member();
    member.delete(garbageBytes);
    member.fullReason = Optional.of("its drive is full").filter(_ -> isIndexFull);

    assertThat(member.disks.isReclaiming()).isEqualTo(isFreed);
    assertThat(member.disks.prepare()).isEqualTo(isFreed);

    long unusedBefore = member.disks.unused(member.index).beforeMillis();
    assertThat(member.index.query(new Query.ListGarbage(unusedBefore, 10)))
        .hasSize(isFreed ? 1 : 0);
    assertThat(member.questions).hasSize(isFreed ? 1 : 0).allMatch(GarbageUsers.Question::isUrgent);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_uploads_of_another_process_wait_if_the_leader_says_that_it_frees_space(
      boolean isUrgent) {
    var member = new Member();

    var _ = member.users.answer(new GarbageUsers.Question("round", isUrgent));

    assertThat(member.disks.isReclaiming()).isEqualTo(isUrgent);
  }
}
