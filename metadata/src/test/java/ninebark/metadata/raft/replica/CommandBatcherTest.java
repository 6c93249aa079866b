package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.IndexBusyException;
import ninebark.metadata.Reply;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.raft.Features;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.metadata.raft.client.CommandBatcher;
import ninebark.metadata.raft.storage.Checkpoints;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.ratis.HardState;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class CommandBatcherTest {
  private static final byte[] COMMAND = CommandFormat.encode(new Command.RaiseGcWatermark(1));

  @TempDir Path folder;

  /** Stands still unless a test advances it. */
  private final AtomicLong nanoTime = new AtomicLong();

  private CommandBatcher batcher(Function<byte[], CompletableFuture<EntryOutcome>> propose) {
    return batcher(IndexLimits.DEFAULT, nanoTime::get, propose);
  }

  private static CommandBatcher batcher(
      IndexLimits config, Function<byte[], CompletableFuture<EntryOutcome>> propose) {
    return batcher(config, System::nanoTime, propose);
  }

  private static CommandBatcher batcher(
      IndexLimits config,
      LongSupplier clock,
      Function<byte[], CompletableFuture<EntryOutcome>> propose) {
    return new CommandBatcher(
        config,
        InstantSource.system(),
        clock,
        new UUID(1, 1),
        propose,
        new IndexMetrics(new SimpleMeterRegistry()));
  }

  private static EntryOutcome done(byte[] entry) {
    var commands = EntryFormat.decode(entry).commands();
    return new EntryOutcome.Replies(Collections.nCopies(commands.size(), new Reply.Done()), 0, 0);
  }

  @Test
  void an_entry_of_unknown_outcome_is_proposed_again_unchanged() throws Exception {
    var proposed = new ArrayList<byte[]>();
    try (var batcher =
        batcher(entry -> {
          proposed.add(entry);
          return proposed.size() < 3
              ? CompletableFuture.failedFuture(new IOException("lost"))
              : CompletableFuture.completedFuture(done(entry));
        })) {
      assertThat(batcher.submit(List.of(COMMAND))).containsExactly(new Reply.Done());
    }
    assertThat(proposed).hasSize(3);
    assertThat(proposed).allSatisfy(entry -> assertThat(entry).isEqualTo(proposed.getFirst()));
  }

  @Test
  void queued_and_sent_commands_fail_after_their_timeout() throws Exception {
    var unanswered = new CompletableFuture<EntryOutcome>();
    var config = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMillis(50));
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var batcher = batcher(config, entry -> unanswered)) {
      var sent = threads.submit(() -> batcher.submit(List.of(COMMAND)));
      var queued = threads.submit(() -> batcher.submit(List.of(COMMAND, COMMAND)));
      for (var each : List.of(sent, queued)) {
        assertThatThrownBy(() -> each.get(30, TimeUnit.SECONDS))
            .hasRootCauseInstanceOf(IOException.class)
            .hasMessageContaining("did not respond within");
      }
      unanswered.complete(new EntryOutcome.RepliesExpired());
    }
  }

  @Test
  void a_command_is_not_sent_after_its_caller_has_got_a_failure() throws Exception {
    var first = new CompletableFuture<EntryOutcome>();
    var entries = new CopyOnWriteArrayList<byte[]>();
    var config = IndexLimits.DEFAULT.withSubmitTimeout(Duration.ofMillis(50));
    try (var batcher =
        batcher(
            config,
            entry -> {
              entries.add(entry);
              return first;
            })) {
      for (int call = 0; call < 2; call++) {
        assertThatThrownBy(() -> batcher.submit(List.of(COMMAND))).isInstanceOf(IOException.class);
      }

      first.complete(new EntryOutcome.RepliesExpired());
    }

    assertThat(entries).hasSize(1);
  }

  @Test
  void a_new_command_does_not_share_the_deadline_of_one_that_has_waited_long() throws Exception {
    var first = new CompletableFuture<EntryOutcome>();
    var entries = new LinkedBlockingQueue<byte[]>();
    try (var batcher =
            batcher(entry -> {
              entries.add(entry);
              return first.isDone() ? CompletableFuture.completedFuture(done(entry)) : first;
            });
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var _ = threads.submit(() -> batcher.submit(List.of(COMMAND)));
      var sent = entries.take();
      startWaiting(batcher);
      // The deadlines of the two commands differ by more than those of one entry may.
      nanoTime.addAndGet(Duration.ofMillis(3_100).toNanos());
      startWaiting(batcher);

      first.complete(done(sent));

      assertThat(EntryFormat.decode(entries.take()).commands()).hasSize(1);
    }
  }

  /** Returns when another thread waits for the reply to a command. */
  private static void startWaiting(CommandBatcher batcher) throws InterruptedException {
    var caller =
        Thread.startVirtualThread(new FutureTask<>(() -> batcher.submit(List.of(COMMAND))));
    Waiting.await(() -> caller.getState() != Thread.State.RUNNABLE);
  }

  @Test
  void closing_fails_the_waiting_calls() throws Exception {
    var usual = IndexLimits.DEFAULT;
    var config = usual.withTimeouts(usual.submitTimeout(), Duration.ofMillis(20));
    var sent = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var batcher =
          batcher(
              config,
              entry -> {
                sent.countDown();
                return new CompletableFuture<>();
              });
      var call = threads.submit(() -> batcher.submit(List.of(COMMAND)));
      assertThat(sent.await(30, TimeUnit.SECONDS)).isTrue();
      batcher.close();
      assertThatThrownBy(() -> call.get(30, TimeUnit.SECONDS))
          .hasRootCauseInstanceOf(IOException.class)
          .hasMessageContaining("closed before it replied");
    }
  }

  @Test
  void expired_replies_are_reported_as_a_failure() {
    try (var batcher =
        batcher(entry -> CompletableFuture.completedFuture(new EntryOutcome.RepliesExpired()))) {
      assertThatThrownBy(() -> batcher.submit(List.of(COMMAND)))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("no longer has the replies");
    }
  }

  @Test
  void commands_that_arrive_during_a_commit_share_the_next_entry() throws Exception {
    var first = new CompletableFuture<EntryOutcome>();
    var entries = Collections.synchronizedList(new ArrayList<byte[]>());
    var sent = new CountDownLatch(1);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var batcher =
            batcher(entry -> {
              entries.add(entry);
              sent.countDown();
              return entries.size() == 1 ? first : CompletableFuture.completedFuture(done(entry));
            })) {
      var replies = new ArrayList<java.util.concurrent.Future<List<Reply>>>();
      replies.add(threads.submit(() -> batcher.submit(List.of(COMMAND))));
      assertThat(sent.await(30, TimeUnit.SECONDS)).isTrue();
      for (int i = 0; i < 50; i++) {
        replies.add(threads.submit(() -> batcher.submit(List.of(COMMAND))));
      }
      Waiting.await(() -> batcher.queued() >= 50);
      first.complete(done(entries.getFirst()));
      for (var reply : replies) {
        assertThat(reply.get(30, TimeUnit.SECONDS)).containsExactly(new Reply.Done());
      }
    }
    assertThat(entries).hasSize(2);
    var second = EntryFormat.decode(entries.get(1));
    assertThat(second.commands()).hasSize(50);
    assertThat(second.envelope().sequence()).isEqualTo(2);
    assertThat(second.envelope().watermark()).isEqualTo(1);
  }

  @Test
  void a_client_with_many_commands_neither_delays_nor_excludes_others() throws Exception {
    var first = new CompletableFuture<EntryOutcome>();
    var entries = Collections.synchronizedList(new ArrayList<byte[]>());
    var usual = IndexLimits.DEFAULT;
    var limits =
        new IndexLimits(
            8,
            usual.queueBytes(),
            usual.submitTimeout(),
            usual.drainTimeout(),
            usual.deviceTimeout(),
            usual.snapshotEntries(),
            usual.snapshotBytes(),
            usual.logTailEntries(),
            usual.logSegmentBytes());
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var batcher =
            batcher(
                limits,
                entry -> {
                  entries.add(entry);
                  return entries.size() == 1
                      ? first
                      : CompletableFuture.completedFuture(done(entry));
                })) {
      var _ = threads.submit(() -> batcher.submit(List.of(COMMAND)));
      Waiting.await(() -> !entries.isEmpty());
      for (int i = 1; i <= 6; i++) {
        var _ = threads.submit(() -> submit(batcher, "flood", COMMAND));
        int count = i;
        Waiting.await(() -> batcher.queued() >= count);
      }
      assertThatThrownBy(() -> submit(batcher, "flood", COMMAND))
          .isInstanceOf(IndexBusyException.class);
      var other =
          threads.submit(() ->
              submit(batcher, "other", CommandFormat.encode(new Command.RaiseGcWatermark(2))));
      Waiting.await(() -> batcher.queued() >= 7);
      first.complete(done(entries.getFirst()));
      other.get(30, TimeUnit.SECONDS);
    }
    assertThat(EntryFormat.decode(entries.get(1)).commands().get(1))
        .isEqualTo(new Command.RaiseGcWatermark(2));
  }

  @Test
  void background_work_takes_a_tenth_of_the_queue_and_no_client_is_refused() throws Exception {
    var gate = new CompletableFuture<Void>();
    var entryCount = new AtomicLong();
    int queueCommands = IndexLimits.DEFAULT.queueCommands();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor();
        var batcher =
            batcher(entry -> {
              entryCount.incrementAndGet();
              return gate.thenApply(_ -> done(entry));
            })) {
      var _ = threads.submit(() -> submit(batcher, "first", COMMAND));
      Waiting.await(() -> entryCount.get() > 0);
      var expiry =
          threads.submit(() -> batcher.submit(Collections.nCopies(queueCommands, COMMAND)));
      Waiting.await(() -> batcher.queued() > 0);
      int ofBackground = batcher.queued();
      var upload = threads.submit(() -> submit(batcher, "other", COMMAND));
      Waiting.await(() -> upload.isDone() || batcher.queued() > ofBackground);
      gate.complete(null);

      assertThat(ofBackground).isEqualTo(queueCommands / 10);
      assertThat(upload.get()).hasSize(1);
      assertThat(expiry.get()).hasSize(queueCommands);
    }
  }

  @Test
  void another_client_gets_its_turn_between_the_steps_of_deferred_commands() throws Exception {
    var first = new CompletableFuture<Void>();
    var applied = new CopyOnWriteArrayList<Long>();
    // Each entry ends after one command, and command 1 needs three steps.
    Function<byte[], EntryOutcome> apply =
        entry -> {
          var commands = EntryFormat.decode(entry).commands();
          long number = ((Command.RaiseGcWatermark) commands.getFirst()).createdMillis();
          applied.add(number);
          var replies =
              new ArrayList<Reply>(Collections.nCopies(commands.size(), new Reply.Deferred()));
          if (number != 1 || Collections.frequency(applied, 1L) == 3) {
            replies.set(0, new Reply.Done());
          }
          return new EntryOutcome.Replies(replies, 0, 0);
        };
    var commands =
        Stream.of(1, 2, 3, 9)
            .map(Command.RaiseGcWatermark::new)
            .map(CommandFormat::encode)
            .toList();
    try (var batcher = batcher(entry -> first.thenApply(_ -> apply.apply(entry)));
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var large =
          threads.submit(
              () -> submit(batcher, "large", commands.get(0), commands.get(1), commands.get(2)));
      Waiting.await(() -> first.getNumberOfDependents() == 1);
      var small = threads.submit(() -> submit(batcher, "small", commands.getLast()));
      Waiting.await(() -> batcher.queued() == 1);
      first.complete(null);

      assertThat(large.get()).hasSize(3).containsOnly(new Reply.Done());
      assertThat(small.get()).containsExactly(new Reply.Done());
    }
    assertThat(applied).containsExactly(1L, 9L, 1L, 1L, 2L, 3L);
  }

  private static List<Reply> submit(CommandBatcher batcher, String user, byte[]... commands)
      throws IOException {
    return ScopedValue.where(ClientId.CURRENT, new ClientId("account", user))
        .call(() -> batcher.submit(List.of(commands)));
  }

  private static RaftReplica startAlone(
      IndexFolder folder, ReplicaRows rows, java.util.function.Consumer<Throwable> panic)
      throws java.io.IOException {
    var hardState = new HardState(folder, true);
    return RaftReplica.start(
        IndexLimits.DEFAULT,
        folder,
        new ReplicaMode.Standalone(),
        hardState,
        new RatisStateMachine(
            rows,
            new Checkpoints(folder),
            hardState,
            new ReplicaMode.Standalone(),
            Optional.empty(),
            Optional.empty(),
            Features.OF_THIS_BUILD,
            panic));
  }

  @Test
  void an_entry_that_cannot_be_applied_panics_and_is_not_skipped() throws Exception {
    var panics = Collections.synchronizedList(new ArrayList<Throwable>());
    try (var memory = new RocksMemory(1 << 20, 1 << 20);
        var index = IndexFolder.open(folder, "r1", new UUID(1, 2));
        var rows = ReplicaRows.open(index, memory);
        var replica = startAlone(index, rows, panics::add)) {
      var failed = replica.propose(new byte[] {1, 2, 3});
      var after =
          replica.propose(
              EntryFormat.encode(
                  new EntryFormat.Envelope(new UUID(1, 1), 1, 0, 5), List.of(COMMAND)));
      assertThatThrownBy(() -> failed.get(30, TimeUnit.SECONDS)).isNotNull();
      assertThatThrownBy(() -> after.get(30, TimeUnit.SECONDS)).isNotNull();
      assertThat(panics).hasSize(1);
      assertThat(panics.getFirst()).hasMessageContaining("cannot apply entry");
      assertThat(rows.applied().index())
          .as("entry 0 is internal to Raft, entry 1 is invalid, entry 2 was not reached")
          .isZero();
    }
  }
}
