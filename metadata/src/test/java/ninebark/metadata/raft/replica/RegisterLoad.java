package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.IntStream;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.KeyHistory;
import ninebark.metadata.fixture.KeyHistory.Step;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Soak;

/**
 * Clients that write, delete and read the same keys until they are closed. The results must be
 * those of a single register for each key, and no request may fail or be applied twice.
 */
public final class RegisterLoad implements AutoCloseable {
  private final long seed;
  private final int maxPauseMillis;
  private final BucketId bucket;
  private final List<KeyHistory> registers = new ArrayList<>();
  private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger values = new AtomicInteger();
  private final List<Thread> threads = new ArrayList<>();

  /** Time of the last acknowledged write to each register. */
  private final AtomicLongArray written;

  /** Longest request in milliseconds, by register. */
  final AtomicLongArray slowest;

  private volatile boolean stopped;

  /**
   * @param clients one for each thread
   */
  RegisterLoad(long seed, List<? extends Index> clients, BucketId bucket, int registerCount) {
    this(seed, clients, bucket, registerCount, Soak.choose(20, 4));
  }

  /**
   * @param maxPauseMillis limit of the random pause of a client after each request
   */
  RegisterLoad(
      long seed,
      List<? extends Index> clients,
      BucketId bucket,
      int registerCount,
      int maxPauseMillis) {
    this.maxPauseMillis = maxPauseMillis;
    this.seed = seed;
    this.bucket = bucket;
    written = new AtomicLongArray(registerCount);
    slowest = new AtomicLongArray(registerCount);
    for (int i = 0; i < registerCount; i++) {
      registers.add(new KeyHistory());
    }
    for (int i = 0; i < clients.size(); i++) {
      int number = i;
      threads.add(Thread.ofPlatform().start(() -> work(number, clients.get(number))));
    }
  }

  /** Returns the key of a register; the keys are in the order of their numbers. */
  static ObjectKey key(int register) {
    return new ObjectKey("register-" + (char) ('a' + register));
  }

  private void work(int number, Index index) {
    var random = new Random(seed + number);
    run(() -> {
      for (int i = 0; !stopped; i++) {
        int register = i % registers.size();
        long called = System.nanoTime();
        switch (random.nextInt(4)) {
          case 0 -> delete(index, register, called);
          case 1 -> read(index, register, called);
          case 2 -> write(index, register, called);
          default -> writeOnce(index, key(register).value() + "-once-" + number + "-" + i);
        }
        slowest.accumulateAndGet(register, (System.nanoTime() - called) / 1_000_000, Math::max);
        Pace.pause(Duration.ofMillis(random.nextInt(maxPauseMillis)));
      }
    });
  }

  public interface Work {
    void run() throws IOException, InterruptedException;
  }

  /** Runs work whose failure is one of the load. */
  void run(Work work) {
    try {
      work.run();
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      failures.add(e);
    }
  }

  private void write(Index index, int register, long called) throws IOException {
    int value = values.incrementAndGet();
    var object = RaftIndexTest.object("" + value);
    var reply =
        index.submit(new Command.PutObject(bucket, key(register), object, Precondition.NONE));
    assertThat(reply).isInstanceOf(Reply.PutObject.Stored.class);
    registers.get(register).completed(new Step.Write(value), called, System.nanoTime());
    written.set(register, called);
  }

  private void delete(Index index, int register, long called) throws IOException {
    var _ = index.submit(new Command.DeleteObject(bucket, key(register), Precondition.NONE));
    registers.get(register).completed(new Step.Delete(), called, System.nanoTime());
  }

  private void read(Index index, int register, long called) throws IOException {
    int value =
        index
            .query(new Query.ReadObject(bucket, key(register)))
            .hit()
            .map(found -> Integer.parseInt(text(found.content())))
            .orElse((int) KeyHistory.ABSENT);
    registers.get(register).completed(new Step.Read(value), called, System.nanoTime());
  }

  static String text(Content content) {
    return new String(((Content.Inline) content).bytes(), StandardCharsets.UTF_8);
  }

  /** Writes a key that no other client writes. If it existed, the command was applied twice. */
  private void writeOnce(Index index, String key) throws IOException {
    var reply =
        index.submit(
            new Command.PutObject(
                bucket, new ObjectKey(key), RaftIndexTest.object(key), new Precondition.Absent()));
    if (!(reply instanceof Reply.PutObject.Stored)) {
      throw new AssertionError(key + " was answered " + reply);
    }
    acknowledged.add(key);
  }

  /**
   * Waits for a write that was submitted after this moment, and returns the milliseconds until its
   * response.
   */
  long untilWritten(long moment) throws Exception {
    TestGroup.await(
        "a write",
        () -> registers().anyMatch(i -> written.get(i) - moment > 0) ? Boolean.TRUE : pending());
    return (System.nanoTime() - moment) / 1_000_000;
  }

  /** The same for a write to each register. */
  long untilAllWritten(long moment) throws Exception {
    TestGroup.awaitPatiently("writes to all registers", () -> areAllWritten(moment) ? true : null);
    return (System.nanoTime() - moment) / 1_000_000;
  }

  boolean areAllWritten(long moment) {
    var _ = pending();
    return registers().allMatch(i -> written.get(i) - moment > 0);
  }

  private IntStream registers() {
    return IntStream.range(0, registers.size());
  }

  private Boolean pending() {
    if (!failures.isEmpty()) {
      throw new AssertionError("a client failed", failures.peek());
    }
    // No such write yet.
    return null;
  }

  /** Requires that all results are correct, and all acknowledged objects exist. */
  void check(Index index) throws IOException {
    assertThat(failures).isEmpty();
    for (var key : acknowledged) {
      assertThat(index.query(new Query.HeadObject(bucket, new ObjectKey(key))).hit())
          .as("acknowledged " + key)
          .isPresent();
    }
    int operations = 0;
    for (var register : registers) {
      assertThat(register.violation()).as("seed " + seed).isEmpty();
      operations += register.size();
    }
    System.out.println(
        "MEASURED %d acknowledged objects exist once, %d operations on %d registers linearizable"
            .formatted(acknowledged.size(), operations, registers.size()));
  }

  @Override
  public void close() {
    stopped = true;
    threads.forEach(Uninterruptibly::join);
  }
}
