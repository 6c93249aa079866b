package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.IndexVotersTest;
import ninebark.metadata.raft.replica.PartitionCrash.Change;
import ninebark.metadata.raft.replica.PartitionCrash.Role;
import ninebark.metadata.raft.replica.Partitions.Step;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.ratis.HostedGroups;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Seeds;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Splits, merges and moves of partitions under load, with Ratis and RocksDB, also with crashes. */
@Tag("gate")
class PartitionSplitTest {
  private static final int CLIENTS = 2;
  private static final int REGISTERS = 8;

  private static final IndexLimits PATIENT =
      IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(5));

  /** Crashes that run at the same time; each has up to four servers, and needs a processor. */
  private static final int PARALLEL_CRASHES =
      Math.clamp(Runtime.getRuntime().availableProcessors(), 1, 4);

  @TempDir Path folder;

  private final long seed = Seeds.choose();
  private final Random random = new Random(seed);
  private final List<PartitionedIndex> clients = new ArrayList<>();
  private IndexGroup group;
  private Bucket bucket;

  private void connect(IndexGroup replicas) throws IOException {
    group = replicas;
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          PartitionedIndex.connect(
              group,
              TestGroup.PLAINTEXT,
              PATIENT,
              InstantSource.system(),
              new SimpleMeterRegistry()));
    }
    bucket = GroupTest.bucket(clients.getFirst());
  }

  @AfterEach
  void disconnect() throws Exception {
    for (var client : clients) {
      client.close();
    }
  }

  private RegisterLoad load() {
    return new RegisterLoad(seed, clients, bucket.id(), REGISTERS);
  }

  private Command.SplitPartition splitAt(int register) {
    var from = new KeyPosition(bucket.id(), RegisterLoad.key(register));
    return new Command.SplitPartition(from, UUID.randomUUID(), group.replicas());
  }

  private void split(int register) throws IOException {
    var reply = clients.getFirst().submit(splitAt(register));
    assertThat(reply).isInstanceOf(Reply.SplitPartition.Split.class);
  }

  private void check(RegisterLoad load, Callable<List<String>> stateHashes) throws Exception {
    load.check(clients.getLast());
    TestGroup.awaitPatiently(
        "equal replicas of each partition",
        () -> new HashSet<>(stateHashes.call()).size() == 1 ? true : null);
  }

  @Test
  void a_keyspace_is_split_under_load() throws Exception {
    try (var replicas = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      replicas.startAll();
      connect(replicas.group);
      var load = load();
      try (load) {
        load.untilAllWritten(System.nanoTime());
        // The second split is one of the new partition.
        for (int register = 3; register <= 6; register += 3) {
          for (int i = 0; i < REGISTERS; i++) {
            load.slowest.set(i, 0);
          }
          long moment = System.nanoTime();
          split(register);
          load.untilAllWritten(System.nanoTime());
          System.out.printf(
              "MEASURED split at %d: all partitions written after %d ms, slowest requests in ms"
                  + " %s%n",
              register, (System.nanoTime() - moment) / 1_000_000, load.slowest);
        }
      }
      check(load, () -> replicas.replicas().stream().map(RaftIndex::stateHashes).toList());
      for (var root : replicas.replicas()) {
        assertThat(root.dataPartitions())
            .as("the partitions, which need the root's reserve on a full drive")
            .extracting(RaftIndex::reserve)
            .containsOnly(root.reserve());
      }
      assertThat(replicas.panics).isEmpty();
    }
  }

  /** The new partition is a copy of the rows as they are after the whole entry. */
  @ParameterizedTest
  @ValueSource(strings = {"a trim", "an earlier split", "a later split"})
  @SuppressWarnings("unchecked") // The commands have different replies.
  void no_key_is_lost_if_a_split_is_submitted_together_with(String other) throws Exception {
    try (var replicas = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      replicas.startAll();
      connect(replicas.group);
      replicas.commonHash();
      var client = clients.getFirst();
      client.submit(new Command.RaiseFeatureLevel(Features.OF_THIS_BUILD.level()));
      var keys = IntStream.range(0, REGISTERS).mapToObj(RegisterLoad::key).toList();
      client.submitAll(
          keys.stream().map(key -> RaftIndexTest.put(bucket, key.value(), "kept")).toList());
      Command<?> second =
          switch (other) {
            case "a trim" -> new Command.TrimPartition(1_000);
            case "an earlier split" -> splitAt(2);
            default -> splitAt(6);
          };

      client.submitAll((List<Command<Reply>>) (List<?>) List.of(splitAt(4), second));

      for (var key : keys) {
        assertThat(client.query(new Query.HeadObject(bucket.id(), key)).hit())
            .as(key.value())
            .isPresent();
      }
      assertThat(replicas.panics).isEmpty();
    }
  }

  @Test
  void the_keys_that_stay_are_served_while_all_replicas_stand_still_at_any_step() throws Exception {
    // The first step is the entry itself.
    var steps = Change.SPLIT.steps.subList(1, Change.SPLIT.steps.size());
    var replicasAndTest = new Phaser(4);
    try (var replicas = new TestGroup(folder, 3, IndexLimits.DEFAULT)) {
      replicas.splits =
          step -> {
            if (steps.contains(step)) {
              replicasAndTest.arriveAndAwaitAdvance();
              replicasAndTest.arriveAndAwaitAdvance();
            }
          };
      replicas.startAll();
      connect(replicas.group);
      replicas.commonHash();
      var client = clients.getLast();
      try {
        split(4);
        for (var step : steps) {
          replicasAndTest.awaitAdvanceInterruptibly(replicasAndTest.arrive(), 1, TimeUnit.MINUTES);
          var key = RegisterLoad.key(0).value() + step;
          client.submit(RaftIndexTest.put(bucket, key, "written"));
          assertThat(client.query(new Query.HeadObject(bucket.id(), new ObjectKey(key))).hit())
              .as(key)
              .isPresent();
          replicasAndTest.arriveAndAwaitAdvance();
        }
      } finally {
        replicasAndTest.forceTermination();
      }
      client.submit(RaftIndexTest.put(bucket, RegisterLoad.key(4).value(), "moved"));
      assertThat(replicas.panics).isEmpty();
    }
  }

  /** Ratis logs each other refusal with a stack trace, and each split has a late replica. */
  @Test
  void a_replica_that_has_not_started_is_only_not_ready() {
    var id = RaftGroupIdProto.newBuilder().setId(RaftGroupId.randomId().toByteString());
    var request = RaftRpcRequestProto.newBuilder().setRaftGroupId(id).build();
    assertThatThrownBy(() -> new HostedGroups(null).receiver(request))
        .isInstanceOf(ServerNotReadyException.class);
  }

  @Test
  void a_new_partition_elects_a_leader_although_one_replica_missed_the_split_and_another_died()
      throws Exception {
    var limits = IndexLimits.DEFAULT.withSnapshots(20, 1 << 20, 5, 64 << 10);
    var dying = new CompletableFuture<String>();
    var death = new CompletableFuture<Void>();
    try (var replicas = new TestGroup(folder, 3, limits)) {
      for (var id : List.of("r1", "r2", "r3")) {
        replicas.splits =
            step -> {
              if (step == Partitions.Step.COPIED && id.equals(dying.join())) {
                death.join();
              }
            };
        replicas.start(id);
      }
      connect(replicas.group);
      replicas.commonHash();
      var absent = replicas.follower();
      replicas.stop(absent);
      dying.complete(replicas.leader());
      try {
        split(4);
        // These entries would make the remaining follower purge the split from its log.
        for (int i = 0; i < 100; i++) {
          var key = RegisterLoad.key(0).value() + i;
          clients.getFirst().submit(RaftIndexTest.put(bucket, key, "x".repeat(8_000)));
        }
      } finally {
        replicas.crash(List.of(dying.join()), () -> death.complete(null));
      }

      replicas.start(absent);

      TestGroup.await(
          "a leader of the new partition",
          () ->
              replicas.replicas().stream()
                  .flatMap(root -> root.dataPartitions().stream())
                  .filter(RaftIndex::isLeader)
                  .findAny()
                  .orElse(null));
    }
  }

  @Test
  void a_replica_that_missed_a_split_joins_the_new_partition() throws Exception {
    var limits = IndexLimits.DEFAULT.withSnapshots(20, 1 << 20, 5, 64 << 10);
    try (var replicas = new TestGroup(folder, 3, limits)) {
      replicas.startAll();
      connect(replicas.group);
      replicas.commonHash();
      replicas.stop("r3");
      split(4);
      // The log is purged, so the replica receives a snapshot instead of the entry with the split.
      var body = "x".repeat(8_000);
      for (int i = 0; i < 60; i++) {
        var key = RegisterLoad.key(i % REGISTERS).value() + i;
        clients.getFirst().submit(RaftIndexTest.put(bucket, key, body));
      }
      for (var id : List.of("r1", "r2")) {
        IndexVotersTest.awaitPurgedLog(
            clients.getFirst(), bucket, replicas.folderOf(id), replicas.folderOf("r3"));
      }
      replicas.start("r3");
      TestGroup.awaitPatiently(
          "three equal replicas of both partitions",
          () -> {
            var hashes =
                replicas.replicas().stream().map(RaftIndex::stateHashes).distinct().toList();
            return hashes.size() == 1 && hashes.getFirst().length() > 64 + 64 ? true : null;
          });
      assertThat(replicas.panics).isEmpty();
    }
  }

  @Test
  void acknowledged_writes_survive_a_sample_of_crashes() throws Exception {
    var both = List.of(Role.LEADER, Role.FOLLOWER);
    survive(
        List.of(
            // The replica without a folder must not vote for the late one.
            new PartitionCrash(
                Change.SPLIT,
                Optional.empty(),
                true,
                both,
                Optional.of(Role.FOLLOWER),
                Role.LEADER),
            // The late replica must continue the log of the other replica.
            new PartitionCrash(
                Change.SPLIT, Optional.empty(), true, both, Optional.empty(), Role.LEADER),
            new PartitionCrash(
                Change.MERGE, Optional.of(Step.ENDED), true, both, Optional.empty(), Role.FOLLOWER),
            new PartitionCrash(
                Change.MOVE,
                Optional.of(Step.JOINED),
                false,
                List.of(Role.FOLLOWER, Role.JOINER),
                Optional.of(Role.JOINER),
                Role.FOLLOWER)));
  }

  /** Takes hours. -Dcrashes=N runs so many in the order of the seed, -Dcrash=A,B those numbers. */
  @Test
  @Tag("soak")
  void acknowledged_writes_survive_every_crash() throws Exception {
    var all = new ArrayList<>(PartitionCrash.all());
    var numbers = System.getProperty("crash");
    if (numbers == null) {
      Collections.shuffle(all, random);
      survive(all.subList(0, Integer.getInteger("crashes", all.size())));
    } else {
      survive(Arrays.stream(numbers.split(",")).map(Integer::valueOf).map(all::get).toList());
    }
  }

  private void survive(List<PartitionCrash> crashes) throws Exception {
    var all = PartitionCrash.all();
    var failures = new ConcurrentLinkedQueue<String>();
    try (var threads = Executors.newFixedThreadPool(PARALLEL_CRASHES)) {
      for (var crash : crashes) {
        int number = all.indexOf(crash);
        var name = "-Dcrash=%d of %d, %s".formatted(number, all.size(), crash);
        threads.execute(() -> {
          try {
            var place = folder.resolve("crash-" + number);
            crash.run(place, seed);
            Folders.delete(place);
            System.out.println("MEASURED survived " + name);
          } catch (Exception | AssertionError failure) {
            new AssertionError(name, failure).printStackTrace();
            failures.add(name + ": " + failure);
          }
        });
      }
    }
    assertThat(failures).isEmpty();
  }

  @Test
  @Tag("soak")
  void partitions_are_merged_under_load() throws Exception {
    // So partitions that were merged away are removed soon.
    var limits = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMillis(500));
    try (var replicas = new TestGroup(folder, 3, limits)) {
      replicas.startAll();
      connect(replicas.group);
      var load = load();
      try (load) {
        for (int register = 6; register >= 2; register -= 2) {
          split(register);
          load.untilAllWritten(System.nanoTime());
        }
        while (clients.getFirst().partitions().size() > 1) {
          for (int i = 0; i < REGISTERS; i++) {
            load.slowest.set(i, 0);
          }
          // Any partition except the first.
          var bounds = bounds(1 + random.nextInt(clients.getFirst().partitions().size() - 1));
          var changing = Thread.ofPlatform().start(() -> load.run(() -> changeLeaders(replicas)));
          merge(bounds.own().orElseThrow().group());
          changing.join();
          load.untilAllWritten(System.nanoTime());
          System.out.printf(
              "MEASURED merge of partition %d, slowest requests in ms %s%n",
              bounds.number(), load.slowest);
        }
      }
      load.check(clients.getLast());
      for (var replica : replicas.group.peers()) {
        var partitions = replicas.folderOf(replica.id()).resolve("partitions");
        TestGroup.awaitPatiently(
            "no files of partitions that were merged away",
            () -> {
              try (var left = Files.list(partitions)) {
                return left.findAny().isEmpty() ? true : null;
              }
            });
      }
      var _ = replicas.commonHash();
      assertThat(replicas.panics).isEmpty();
    }
  }

  /** Prints how long requests wait for a split, in a JVM that has made some. */
  @Test
  @Tag("soak")
  void a_partition_is_split_again_and_again() throws Exception {
    try (var replicas =
        new TestGroup(folder, 3, IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMillis(500)))) {
      replicas.startAll();
      connect(replicas.group);
      var load = load();
      try (load) {
        for (int round = 0; round < Integer.getInteger("splits", 20); round++) {
          load.untilAllWritten(System.nanoTime());
          for (int i = 0; i < REGISTERS; i++) {
            load.slowest.set(i, 0);
          }
          split(4);
          load.untilAllWritten(System.nanoTime());
          System.out.println("MEASURED split at 4, slowest requests in ms " + load.slowest);
          merge(bounds(1).own().orElseThrow().group());
        }
      }
      load.check(clients.getLast());
    }
  }

  /** Lets another replica lead each partition. */
  private static void changeLeaders(TestGroup replicas) {
    for (var replica : replicas.replicas()) {
      var all = new ArrayList<>(List.of(replica));
      replica.others().forEach(other -> all.add((RaftIndex) other));
      for (var each : all) {
        var voters = each.groupVoters();
        var successor =
            voters.responsive().stream().filter(id -> !id.equals(voters.leader())).findFirst();
        if (each.isLeader() && successor.isPresent()) {
          try {
            each.voters().transferLeadership(successor.get());
          } catch (IOException refused) {
            System.out.println("the leader stays: " + refused.getMessage());
          }
        }
      }
    }
  }

  private PartitionBounds bounds(int position) throws IOException {
    return clients.getFirst().partitions().get(position).query(new Query.ReadPartitionBounds());
  }

  /** Waits until the last split is finished, and merges a partition with the one before it. */
  private void merge(UUID ended) throws Exception {
    TestGroup.awaitPatiently(
        "a merge",
        () ->
            clients.getFirst().submit(new Command.EndPartition(ended))
                    instanceof Reply.EndPartition.Ended
                ? true
                : null);
  }
}
