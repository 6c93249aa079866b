package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.HugeObject;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.PrivateFields;
import ninebark.metadata.raft.client.RemoteIndex;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
public class GroupTest {
  @TempDir Path folder;

  public static Bucket bucket(Index index) throws IOException {
    return switch (index.submit(
        new Command.CreateBucket(
            new BucketName("bucket"), new ninebark.metadata.AccountId("owner"), "us-east-1"))) {
      case Reply.CreateBucket.Created(var bucket) -> bucket;
      case Reply.CreateBucket.AlreadyExists(var bucket) -> bucket;
      case Reply.CreateBucket.TooManyBuckets tooMany -> throw new AssertionError(tooMany);
    };
  }

  private static String body(Index index, Bucket bucket, String key) throws IOException {
    var found = index.query(new Query.ReadObject(bucket.id(), new ObjectKey(key))).hit();
    return new String(
        ((Content.Inline) found.orElseThrow().content()).bytes(),
        java.nio.charset.StandardCharsets.UTF_8);
  }

  @Test
  void a_leader_that_applies_nothing_is_replaced_although_its_drive_and_links_respond()
      throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect()) {
      group.startAll();
      var bucket = bucket(remote);
      group.commonHash();
      var _ = remote.finishUpgrade();
      var stuck = group.replica(group.leader());
      var rows = (ReplicaRows) PrivateFields.get(stuck, "rows");
      var write =
          new FutureTask<>(
              () -> remote.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED)));
      // Each applied entry needs this lock.
      synchronized (rows.digest()) {
        Thread.startVirtualThread(write);
        TestGroup.await("the stall is reported", () -> stuck.health().staysAway().orElse(null));
        TestGroup.await("a successor", () -> stuck.isLeader() ? null : group.leader());
        assertThat(write.get()).isInstanceOf(Reply.ChangeBucket.Changed.class);
      }
      group.commonHash();
    }
  }

  @Test
  void ranges_of_parts_are_located_before_the_upgrade_is_finished() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect(Features.OF_THIS_BUILD)) {
      group.startAll();
      var extent =
          new Extent(new StripeId(System.currentTimeMillis(), 1), new GroupId(1), 4 << 20, 1 << 20);
      var object = new HugeObject(bucket(remote), new ObjectKey("huge"), 2);
      object.upload(remote, _ -> new Content.Striped(List.of(extent, extent, extent)));
      var read = new Query.ReadSlice(object.complete(remote), 17 << 20, 1_000, 9);
      var expected = new ContentSlice(16 << 20, new Content.Striped(List.of(extent)));

      assertThat(remote.query(new Query.ReadFeatureLevel())).isLessThan(Query.ReadSlice.LEVEL);
      assertThat(remote.query(read)).contains(expected);
      assertThat(group.replica("r1").query(read)).contains(expected);

      TestGroup.await(
          "a finished upgrade", () -> remote.finishUpgrade().isFinished() ? true : null);
      assertThat(remote.query(read)).contains(expected);
    }
  }

  private static final int THIS_LEVEL = Features.OF_THIS_BUILD.level();
  private static final int NEXT_LEVEL = THIS_LEVEL + 1;

  /** Features of the next version, in which versioning and the count of objects are new. */
  private static final Features NEXT_VERSION =
      new Features(
          NEXT_LEVEL,
          message ->
              message instanceof Command.SetVersioning || message instanceof Query.CountObjects
                  ? NEXT_LEVEL
                  : 1);

  @Test
  void new_commands_are_refused_until_all_replicas_are_upgraded_and_the_upgrade_is_finished()
      throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect(NEXT_VERSION)) {
      group.startAll();
      var bucket = bucket(remote);
      // A new replica reports its feature level only after it has learned of a committed entry.
      group.commonHash();
      var enable = new Command.SetVersioning(bucket.id(), Versioning.ENABLED);
      var count = new Query.CountObjects(bucket.id());

      for (var peer : List.of("r1", "r2", "r3")) {
        assertThatThrownBy(() -> remote.submit(enable))
            .hasMessageContaining("SetVersioning: needs feature level %d of the index", NEXT_LEVEL)
            .hasMessageContaining("upgrade it first");
        assertThatThrownBy(() -> remote.query(count)).hasMessageContaining("CountObjects: needs");
        assertThat(remote.query(new Query.FindBucket(bucket.name()))).contains(bucket);
        assertThat(remote.query(new Query.ReadFeatureLevel())).isEqualTo(1);
        group.stop(peer);
        group.start(peer, NEXT_VERSION);
      }

      // Until the upgrade is finished, the previous release can return. A client remembers for some
      // seconds which replicas are old.
      TestGroup.await(
          "the last replica's new level",
          () ->
              catchThrowable(() -> remote.submit(enable)).getMessage().contains("upgrade finish")
                  ? true
                  : null);
      group.stop("r1");
      group.start("r1");
      assertThat(remote.finishUpgrade().obstacle().orElseThrow())
          .isEqualTo("replica r1 runs an older release; upgrade it first");
      group.stop("r1");
      group.start("r1", NEXT_VERSION);

      TestGroup.await(
          "a finished upgrade", () -> remote.finishUpgrade().isFinished() ? true : null);
      assertThat(remote.submit(enable)).isInstanceOf(Reply.ChangeBucket.Changed.class);
      assertThat(remote.query(count).objects()).isZero();
      assertThat(remote.query(new Query.ReadFeatureLevel())).isEqualTo(NEXT_LEVEL);

      // The level also holds while a replica is offline, and for new clients.
      group.stop("r3");
      try (var later = group.connect(NEXT_VERSION)) {
        assertThat(later.submit(enable)).isInstanceOf(Reply.ChangeBucket.Changed.class);
      }
    }
  }

  @Test
  void the_previous_release_stops_at_the_log_entry_that_finished_the_upgrade() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect(NEXT_VERSION)) {
      for (var peer : List.of("r1", "r2", "r3")) {
        group.start(peer, NEXT_VERSION);
      }
      var _ = bucket(remote);
      group.commonHash();
      // The rows of this replica keep level 1, as after a crash before their flush.
      group.stop("r3");
      remote.submit(new Command.RaiseFeatureLevel(NEXT_LEVEL));

      group.start("r3");

      var panic = TestGroup.await("a refusal", () -> group.panics.stream().findAny().orElse(null));
      assertThat(panic)
          .rootCause()
          .hasMessageContaining(
              "uses feature level %d, but this release knows %d", NEXT_LEVEL, THIS_LEVEL);
      group.stop("r3");
      group.start("r3", NEXT_VERSION);
      group.commonHash();
    }
  }

  @Test
  void a_write_of_any_process_is_visible_to_all_others() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect()) {
      group.startAll();
      var bucket = bucket(remote);
      var all = new java.util.ArrayList<Index>(group.replicas());
      all.add(remote);
      for (int i = 0; i < 20; i++) {
        var writer = all.get(i % all.size());
        writer.submit(RaftIndexTest.put(bucket, "key", "body " + i));
        for (var reader : all) {
          assertThat(body(reader, bucket, "key")).isEqualTo("body " + i);
        }
      }
      group.commonHash();
      assertThat(group.panics).isEmpty();
    }
  }

  @Test
  void a_follower_whose_log_hangs_counts_as_lagging_until_it_has_caught_up() throws Exception {
    var hook = "SegmentedRaftLogWorker.runWorker";
    var disk = new CompletableFuture<Boolean>();
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      var bucket = bucket(group.replica("r1"));
      group.commonHash();
      group.stop("r3");
      group.replica("r1").submit(RaftIndexTest.put(bucket, "key", "body"));
      CodeInjectionForTesting.put(hook, (_, _, _) -> disk.join());
      try {
        group.start("r3");
        awaitLagging(group, Set.of("r3"));
        assertThat(group.replica(group.leader()).groupVoters().isComplete()).isFalse();
      } finally {
        CodeInjectionForTesting.remove(hook);
        disk.complete(true);
      }
      group.commonHash();
      awaitLagging(group, Set.of());
    }
  }

  private static void awaitLagging(TestGroup group, Set<String> ids) throws Exception {
    TestGroup.awaitPatiently(
        "the lagging replicas " + ids,
        () -> group.replica(group.leader()).groupVoters().lagging().equals(ids) ? true : null);
  }

  @Test
  void a_leader_hands_over_to_a_chosen_replica() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.startAll();
      var bucket = bucket(group.replica("r1"));
      group.replica("r1").submit(RaftIndexTest.put(bucket, "key", "body"));
      var leader = group.replica(group.leader());
      var successor =
          TestGroup.await(
              "a follower that responds",
              () ->
                  leader.groupVoters().responsive().stream()
                      .filter(id -> !group.replica(id).isLeader())
                      .findFirst()
                      .orElse(null));
      leader.voters().transferLeadership(successor);
      TestGroup.await("the new leader", () -> group.replica(successor).isLeader() ? true : null);
      assertThat(body(group.replica("r1"), bucket, "key")).isEqualTo("body");
    }
  }

  @Test
  void batched_queries_each_get_their_own_response() throws Exception {
    var meters = new SimpleMeterRegistry();
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect(meters);
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      group.startAll();
      var bucket = bucket(remote);
      for (int key = 0; key < 10; key++) {
        remote.submit(RaftIndexTest.put(bucket, "key" + key, "body " + key));
      }
      var readers =
          IntStream.range(0, 500)
              .<Callable<String>>mapToObj(i -> () -> body(remote, bucket, "key" + i % 10))
              .toList();
      TestGroup.await(
          "batched queries",
          () -> {
            var bodies = threads.invokeAll(readers);
            for (int i = 0; i < bodies.size(); i++) {
              assertThat(bodies.get(i).get()).isEqualTo("body " + i % 10);
            }
            var together = meters.get("ninebark.index.batch.queries").summary();
            return together.max() > 10 ? true : null;
          });
    }
  }

  @Test
  void exactly_one_of_many_conditional_puts_from_all_processes_succeeds() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      group.startAll();
      var bucket = bucket(remote);
      var all = new java.util.ArrayList<Index>(group.replicas());
      all.add(remote);
      var puts =
          IntStream.range(0, 400)
              .<Callable<Reply.PutObject>>mapToObj(i ->
                  () ->
                      all.get(i % all.size())
                          .submit(
                              new Command.PutObject(
                                  bucket.id(),
                                  new ObjectKey("key"),
                                  RaftIndexTest.object("x"),
                                  new Precondition.Absent())))
              .toList();
      int stored = 0;
      for (var put : threads.invokeAll(puts)) {
        stored += put.get() instanceof Reply.PutObject.Stored ? 1 : 0;
      }
      assertThat(stored).isEqualTo(1);
    }
  }

  @Test
  void a_stopped_leader_is_replaced_and_a_minority_accepts_no_changes() throws Exception {
    var timeout = IndexLimits.DEFAULT.withSubmitTimeout(java.time.Duration.ofSeconds(1));
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT);
        var remote = group.connect();
        var clientWithTimeout = group.connect(timeout)) {
      group.startAll();
      var bucket = bucket(remote);
      remote.submit(RaftIndexTest.put(bucket, "a", "1"));
      // A replica without any entry could not elect another leader.
      group.commonHash();
      var first = group.leader();
      group.stop(first);
      remote.submit(RaftIndexTest.put(bucket, "b", "2"));
      assertThat(body(remote, bucket, "a")).isEqualTo("1");
      var second = group.leader();
      group.stop(second);
      assertThatThrownBy(() -> clientWithTimeout.submit(RaftIndexTest.put(bucket, "c", "3")))
          .isInstanceOf(IOException.class);
      assertThatThrownBy(() -> body(clientWithTimeout, bucket, "b"))
          .isInstanceOf(IOException.class);
      group.start(first);
      assertThat(body(remote, bucket, "b")).isEqualTo("2");
      group.start(second);
      group.commonHash();
    }
  }

  @Test
  void without_tls_only_loopback_addresses_are_accepted() {
    var far = new IndexPeer("r1", "192.0.2.1", 4000, "az1");
    var group = new IndexGroup(UUID.randomUUID(), List.of(far));
    assertThatThrownBy(() ->
            RemoteIndex.connect(
                group,
                TestGroup.PLAINTEXT,
                IndexLimits.DEFAULT,
                java.time.InstantSource.system(),
                new io.micrometer.core.instrument.simple.SimpleMeterRegistry()))
        .hasMessageContaining("without TLS, index replicas must listen on loopback");
  }

  @Test
  void a_folder_of_another_replica_or_group_is_refused() throws Exception {
    try (var group = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      group.start("r1");
      group.stop("r1");
      var place = group.folderOf("r1");
      try (var other = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
        assertThat(other.folderOf("r1")).isEqualTo(place);
        assertThatThrownBy(() -> other.start("r1")).hasMessageContaining("belongs to the group");
      }
    }
  }
}
