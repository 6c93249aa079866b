package ninebark.deploy.simulation.consensus;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.KeyHistory;
import ninebark.metadata.raft.client.DemandExchange;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.storagenode.failure.Failures;

/**
 * Clients that read and write a few keys, at each server and at a gateway. They use the same
 * methods as the store, so their histories cover each way in which a replica may answer a read.
 */
final class Load {
  private static final AccountId OWNER = new AccountId("owner");

  /** A split separates the first key from the second. */
  static final List<ObjectKey> KEYS = List.of(new ObjectKey("first"), new ObjectKey("second"));

  private final Schedule schedule;
  private final List<KeyHistory> histories = List.of(new KeyHistory(), new KeyHistory());
  private final int pauseMillis;

  /** For each key, when the newest successful write and read were called. */
  private final long[] writtenAt = new long[KEYS.size()];

  private final long[] readAt = new long[KEYS.size()];

  /** The moment of the call of the newest successful write at the gateway. */
  long gatewayWrittenAt;

  private long valueCount;
  long eventCount;
  Optional<BucketId> bucket = Optional.empty();

  /** Selects the machines whose clients send requests. */
  Predicate<Machine> hasClients = _ -> true;

  /** The machines that were idle when their clients last looked. */
  final Set<String> idle = new HashSet<>();

  Load(Schedule schedule) {
    this.schedule = schedule;
    pauseMillis = 500 << schedule.random.nextInt(schedule.hasOpening() ? 3 : 4);
  }

  void createBucket(Index index) throws IOException {
    bucket =
        Optional.of(
            switch (index.submit(
                new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1"))) {
              case Reply.CreateBucket.Created(var created) -> created.id();
              case Reply.CreateBucket.AlreadyExists(var existing) -> existing.id();
              case Reply.CreateBucket.TooManyBuckets refused ->
                  throw schedule.fail(refused.toString());
            });
  }

  /** Starts the clients of a server, and checks its replicas until it is closed. */
  void runAt(Machine server, SelfRepairingIndex replica) {
    run(
        server,
        PartitionedIndex.beside(
            replica,
            schedule.everyServer,
            Schedule.TRANSPORT,
            schedule.limits,
            InstantSource.system()));
    while (server.index.isPresent()) {
      Map.copyOf(server.replicas)
          .forEach((group, each) -> schedule.invariants(group).checkState(server, each));
      if (replica.hasFoundDamage()) {
        throw schedule.fail(server + " takes itself for damaged");
      }
      schedule.sleep(Duration.ofMillis(200));
    }
  }

  private void exchangeDemand(Machine machine, Index index) {
    try {
      var voters = IndexVoters.connect(schedule.everyServer, Schedule.TRANSPORT);
      new DemandExchange(index, voters.client(), schedule.founders::peers, machine.id, () -> {})
          .start();
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  void run(Machine machine, Index index) {
    if (schedule.hasIdlePeriod()) {
      exchangeDemand(machine, index);
    }
    for (boolean writes : List.of(true, false)) {
      machine.process.start(
          "client",
          () -> {
            while (true) {
              schedule.sleep(Duration.ofMillis(schedule.random.nextInt(pauseMillis)));
              var _ = index.activity().isIdle() ? idle.add(machine.id) : idle.remove(machine.id);
              if (bucket.isPresent() && hasClients.test(machine)) {
                index.activity().noteDemand();
                var request = new Request(machine, writes, schedule.scheduler.elapsed());
                unserved.add(request);
                if (request(index, schedule.random.nextInt(KEYS.size()), writes)) {
                  unserved.remove(request);
                }
              }
            }
          });
    }
  }

  record Request(Machine machine, boolean writes, Duration called) {}

  /** The requests that are running or have failed. */
  final List<Request> unserved = new ArrayList<>();

  private record Pending(int key, long called) {}

  /** The writes without a response, by their values. Their clients may have been killed. */
  private final Map<Long, Pending> pending = new TreeMap<>();

  private final Set<Long> seen = new HashSet<>();

  private boolean request(Index index, int key, boolean writes) {
    try {
      if (writes) {
        write(index, key, now());
      } else {
        read(index, key, now());
      }
      schedule.count("requests");
      return true;
    } catch (IOException failure) {
      schedule.log("a request failed: {}", Failures.describe(failure));
      return false;
    }
  }

  private void write(Index index, int key, long called) throws IOException {
    long value = ++valueCount;
    var body = new Content.Inline(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    var object =
        new NewObject(
            new ETag("e" + value), Long.BYTES, "STANDARD", OWNER, List.of(), List.of(), body);
    pending.put(value, new Pending(key, called));
    var put = new Command.PutObject(bucket.orElseThrow(), KEYS.get(key), object, Precondition.NONE);
    if (index.submit(put) instanceof Reply.PutObject.Stored) {
      pending.remove(value);
      histories.get(key).completed(new KeyHistory.Step.Write(value), called, now());
      writtenAt[key] = Math.max(writtenAt[key], called);
      if (schedule.machine().equals(schedule.gateway)) {
        gatewayWrittenAt = called;
      }
    }
  }

  private void read(Index index, int key, long called) throws IOException {
    long value =
        index
            .query(new Query.ReadObject(bucket.orElseThrow(), KEYS.get(key)))
            .hit()
            .map(found -> ByteBuffer.wrap(((Content.Inline) found.content()).bytes()).getLong())
            .orElse(KeyHistory.ABSENT);
    seen.add(value);
    histories.get(key).completed(new KeyHistory.Step.Read(value), called, now());
    readAt[key] = Math.max(readAt[key], called);
  }

  /** Returns a new moment in the order of calls and responses. */
  long now() {
    return ++eventCount;
  }

  /** Returns true if each key was written and read since a moment. */
  boolean hasProgressedSince(long moment) {
    return LongStream.concat(LongStream.of(writtenAt), LongStream.of(readAt))
        .allMatch(called -> called > moment);
  }

  void requireLinearizable() {
    // A write that was neither acknowledged nor read explains nothing.
    pending.keySet().retainAll(seen);
    pending.forEach((value, write) ->
        histories.get(write.key).unacknowledged(new KeyHistory.Step.Write(value), write.called));
    for (var history : histories) {
      var violation = history.violation();
      if (violation.isPresent()) {
        throw schedule.fail("a history is not linearizable: " + violation.get());
      }
    }
  }
}
