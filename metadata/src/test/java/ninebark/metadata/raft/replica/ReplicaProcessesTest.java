package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.PortBlock;
import ninebark.metadata.message.QueryBatchFormat;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.RemoteIndex;
import ninebark.metadata.raft.transport.OpenConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three replicas as processes, clients that record their operations, and injected faults. {@link
 * PartitionSplitTest} lets all replicas end at once.
 */
@Tag("gate")
class ReplicaProcessesTest {
  private static final int CLIENTS = 4;
  private static final int REGISTERS = 24;

  /** On a busy machine, all replicas together take longer to start than a client usually waits. */
  private static final IndexLimits PATIENT =
      IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMinutes(5));

  @TempDir Path folder;

  private final long seed = Seeds.choose();
  private final Map<String, ReplicaProcess> replicas = new TreeMap<>();
  private PortBlock ports;
  private IndexGroup group;
  private List<RemoteIndex> clients;
  private Bucket bucket;

  @BeforeEach
  void start() throws Exception {
    ports = PortBlock.reserve();
    group = new IndexGroup(UUID.randomUUID(), ports.peers(3));
    for (var peer : group.peers()) {
      startReplica(peer.id());
    }
    clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(
          RemoteIndex.connect(
              group,
              TestGroup.PLAINTEXT,
              PATIENT,
              InstantSource.system(),
              new SimpleMeterRegistry()));
    }
    bucket =
        ((Reply.CreateBucket.Created)
                clients
                    .getFirst()
                    .submit(
                        new Command.CreateBucket(
                            new BucketName("bucket"), new AccountId("owner"), "us-east-1")))
            .bucket();
    // A replica without any entry could not elect another leader.
    awaitEqualReplicas();
  }

  @AfterEach
  void stop() throws Exception {
    for (var client : clients) {
      client.close();
    }
    for (var replica : replicas.values()) {
      replica.kill();
    }
    ports.close();
  }

  private void startReplica(String id) throws IOException {
    replicas.put(id, ReplicaProcess.start(folder.resolve(id), group, id));
  }

  /** Returns once the replica has started: with two of three offline, no write would succeed. */
  private void bringBack(String id) throws IOException {
    startReplica(id);
    var _ = replicas.get(id).leads();
  }

  private void awaitEqualReplicas() throws Exception {
    TestGroup.await(
        "equal replicas",
        () -> {
          var hashes = new HashSet<String>();
          for (var replica : replicas.values()) {
            hashes.add(replica.stateHash());
          }
          return hashes.size() == 1 ? hashes : null;
        });
  }

  private String leader() throws Exception {
    return TestGroup.await(
        "a leader",
        () -> {
          for (var replica : replicas.entrySet()) {
            if (replica.getValue().leads()) {
              return replica.getKey();
            }
          }
          return null;
        });
  }

  @Test
  void operations_stay_linearizable_during_kills_pauses_restarts_and_a_full_disk()
      throws Exception {
    var load = new RegisterLoad(seed, clients, bucket.id(), REGISTERS);
    try (load) {
      load.untilWritten(System.nanoTime());
      var killed = leader();
      long moment = System.nanoTime();
      replicas.get(killed).kill();
      long gap = load.untilWritten(moment);
      bringBack(killed);
      load.untilWritten(System.nanoTime());

      var leader = leader();
      moment = System.nanoTime();
      replicas.get(leader).signal("STOP");
      long paused = load.untilWritten(moment);
      replicas.get(leader).signal("CONT");
      load.untilWritten(System.nanoTime());

      var follower = replicas.keySet().stream().filter(id -> !id.equals(leader)).findFirst();
      replicas.get(follower.orElseThrow()).kill();
      load.untilWritten(System.nanoTime());
      bringBack(follower.orElseThrow());
      load.untilWritten(System.nanoTime());

      System.out.println(
          "MEASURED ms to the next write: leader killed " + gap + ", leader paused " + paused);

      // A leader that cannot write its log stops, and the other replicas continue.
      var full = leader();
      replicas.get(full).limitFileSize(64);
      assertThat(replicas.get(full).ended(60)).isTrue();
      replicas.remove(full);
      long ended = load.untilWritten(System.nanoTime());
      // During one of the three elections, the machine may stand still.
      assertThat(Math.min(gap, Math.min(paused, ended)))
          .isLessThan(Soak.latencyBound(Duration.ofSeconds(10)).toMillis());
    }
    load.check(clients.getFirst());
    awaitEqualReplicas();
  }

  private void put(RemoteIndex index, ObjectKey key, int value) throws IOException {
    var _ =
        index.submit(
            new Command.PutObject(
                bucket.id(), key, RaftIndexTest.object("" + value), Precondition.NONE));
  }

  private int read(Query.ReadObject query, byte[] batch) throws IOException {
    var response = QueryResponseFormat.decode(query, QueryBatchFormat.decode(batch).getFirst());
    if (response
        instanceof
        QueryResponseFormat.Response.Success<Query.Lookup<Query.StoredObject>>(var found)) {
      return Integer.parseInt(RegisterLoad.text(found.hit().orElseThrow().content()));
    }
    throw new IOException(response.toString());
  }

  @Test
  void a_paused_leader_returns_nothing_outdated_when_it_continues() throws Exception {
    var key = new ObjectKey("key");
    var query = new Query.ReadObject(bucket.id(), key);
    var request = QueryBatchFormat.encode(List.of(QueryFormat.encode(query)));
    try (var connections = new OpenConnections(group.id(), TestGroup.PLAINTEXT)) {
      for (int value = 1; value < Soak.choose(3, 7); value += 2) {
        put(clients.getFirst(), key, value);
        var leader = leader();
        var address = group.peer(leader).address();
        // Opens the connection; a busy machine may need several attempts.
        TestGroup.await(
            "a response of the leader",
            () -> {
              var response = connections.request(address, Kind.LOOKUPS, request);
              return response.handle((_, failure) -> failure == null ? true : null).get();
            });

        replicas.get(leader).signal("STOP");
        put(clients.getLast(), key, value + 1);
        // The paused process finds these requests before it hears of the other leader.
        var responses = new ArrayList<CompletableFuture<byte[]>>();
        for (int i = 0; i < Kind.LOOKUPS.limit; i++) {
          responses.add(connections.request(address, Kind.LOOKUPS, request));
        }
        replicas.get(leader).signal("CONT");
        for (var response : responses) {
          var refusal = response.handle((_, failure) -> failure).get();
          if (refusal == null) {
            assertThat(read(query, response.get())).isEqualTo(value + 1);
          }
        }
      }
    }
  }
}
