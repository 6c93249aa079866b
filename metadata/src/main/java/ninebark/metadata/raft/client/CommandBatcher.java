package ninebark.metadata.raft.client;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.CommandFailedException;
import ninebark.metadata.IndexBusyException;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.OutcomeFormat.EntryOutcome;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMetrics;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairQueue;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Batches commands into as few log entries as possible: while one entry is being committed, the
 * next one fills. If an entry ends early because its budget of work is spent, its remaining
 * commands return to the queue, where other clients get their turn.
 *
 * <p>Threads: safe; callers block. If no entry is in flight, the calling thread sends the next one,
 * so a single command is not delayed. Commands that arrive meanwhile are sent by the batcher's own
 * thread. Clients take turns, so a client with many commands does not delay the others. Invariant:
 * the commands of a client enter the log in the order in which they were submitted.
 */
public final class CommandBatcher implements AutoCloseable {
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(10), Duration.ofMillis(160));

  /** Leaves room for the commands of other clients beside those that take a whole entry. */
  private static final int MIN_ENTRY_COMMANDS = 64;

  /** A call shares no entry with one that gives up so much earlier, because both fail together. */
  private static final long MAX_SPREAD_NANOS = Duration.ofSeconds(3).toNanos();

  private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final IndexLimits config;
  private final StoreClock clock;
  private final LongSupplier nanoTime;
  private final UUID submitter;
  private final Function<byte[], CompletableFuture<EntryOutcome>> propose;
  private final IndexMetrics metrics;
  private final BackgroundShare background;
  private final ScheduledExecutorService sender =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("index-batcher").factory());

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition idle = lock.newCondition();
  private final FairQueue<QueuedCommand> queue = new FairQueue<>();
  private final TreeMap<Long, InFlightEntry> inFlight = new TreeMap<>();
  private long queuedBytes;
  private long lastSequence;
  private int inFlightCount;
  private boolean closed;
  private boolean isCheckScheduled;

  /** Falls after an entry has ended early, so that the log gets few commands several times. */
  private int maxEntryCommands = IndexLimits.MAX_ENTRY_COMMANDS;

  /**
   * @param clock the time that entries carry
   * @param nanoTime the clock of deadlines, which is {@link System#nanoTime} except in tests
   */
  public CommandBatcher(
      IndexLimits config,
      InstantSource clock,
      LongSupplier nanoTime,
      UUID submitter,
      Function<byte[], CompletableFuture<EntryOutcome>> propose,
      IndexMetrics metrics) {
    this.config = config;
    this.clock = StoreClock.of(clock);
    this.nanoTime = nanoTime;
    this.submitter = submitter;
    this.propose = propose;
    this.metrics = metrics;
    background = new BackgroundShare(config, this::enqueue);
  }

  /** Schedules the next check of the deadlines if any call waits. The caller holds the lock. */
  private void scheduleCheck() {
    if (!isCheckScheduled && !(queue.isEmpty() && inFlight.isEmpty()) && !sender.isShutdown()) {
      isCheckScheduled = true;
      long millis =
          Math.min(config.submitTimeout().dividedBy(4).toMillis(), MAX_CHECK_INTERVAL.toMillis());
      var _ = sender.schedule(this::failOverdue, millis + 1, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Commands submitted together, and their replies. The caller waits without a timer, because one
   * timer for each call would cost as much as the rest of the wait. Instead {@link #failOverdue}
   * checks the deadlines periodically.
   */
  private static final class Call {
    private final Thread caller = Thread.currentThread();
    private final ClientId client = ClientId.current();
    private final Reply[] replies;
    private final AtomicInteger remaining;
    private final long deadlineNanos;
    private volatile boolean ended;

    /** Times of the last entry with commands of this call: of sending, in the log, of applying. */
    private long sentNanos;

    private long logNanos;
    private long applyNanos;
    private volatile String failure = "";

    Call(int commands, long deadlineNanos) {
      this.replies = new Reply[commands];
      this.remaining = new AtomicInteger(commands);
      this.deadlineNanos = deadlineNanos;
    }

    /** Notes the times before the replies are complete, which makes them visible to the caller. */
    void setTimes(long sent, long log, long apply) {
      sentNanos = sent;
      logNanos = log;
      applyNanos = apply;
    }

    void trace(long startNanos) {
      var trace = Trace.current();
      if (trace.isRecording()) {
        long logged = sentNanos + logNanos;
        trace.add(StepKind.INDEX_QUEUE, "", startNanos, sentNanos);
        trace.add(StepKind.INDEX_LOG, "", sentNanos, logged);
        trace.add(StepKind.INDEX_APPLY, "", logged, logged + applyNanos);
      }
    }

    void complete(int position, Reply reply) {
      replies[position] = reply;
      if (remaining.decrementAndGet() == 0) {
        end();
      }
    }

    void fail(String reason) {
      failure = reason;
      end();
    }

    private void end() {
      ended = true;
      LockSupport.unpark(caller);
    }

    List<Reply> await() throws IOException {
      while (!ended) {
        LockSupport.park(this);
        if (Thread.currentThread().isInterrupted()) {
          throw new InterruptedIOException("interrupted; the outcome of the change is unknown");
        }
      }
      if (!failure.isEmpty()) {
        throw new IOException(failure);
      }
      return Arrays.asList(replies);
    }
  }

  /** One queued command. The array is never changed, and two such records are never compared. */
  @SuppressWarnings("ArrayRecordComponent")
  private record QueuedCommand(Call call, int position, byte[] command) {}

  /** One entry that was proposed and not yet committed. */
  @SuppressWarnings("ArrayRecordComponent")
  private record InFlightEntry(
      long sequence,
      byte[] bytes,
      List<QueuedCommand> commands,
      long sentNanos,
      long deadlineNanos,
      AtomicInteger retryCount) {}

  /** Submits commands and returns their replies in the same order. */
  @SuppressWarnings("unchecked")
  public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
      throws IOException {
    if (commands.isEmpty()) {
      return List.of();
    }
    long start = nanoTime.getAsLong();
    var encoded = new ArrayList<byte[]>(commands.size());
    for (var command : commands) {
      encoded.add(CommandFormat.encode(command));
      metrics.submitted(command);
    }
    var replies = (List<R>) submit(encoded);
    metrics.commits().record(nanoTime.getAsLong() - start, TimeUnit.NANOSECONDS);
    return replies;
  }

  /** Submits encoded commands and returns their replies in the same order. */
  public List<Reply> submit(List<byte[]> commands) throws IOException {
    return ClientId.CURRENT.isBound() ? enqueue(commands) : background.submit(commands);
  }

  private List<Reply> enqueue(List<byte[]> commands) throws IOException {
    long bytes = 0;
    for (var command : commands) {
      if (command.length > config.maxCommandBytes()) {
        throw new IOException(
            "command: has %s bytes, expected at most %s"
                .formatted(command.length, config.maxCommandBytes()));
      }
      bytes += command.length;
    }
    long start = nanoTime.getAsLong();
    var call = new Call(commands.size(), start + config.submitTimeout().toNanos());
    var client = call.client;
    lock.lock();
    try {
      if (closed) {
        throw new IOException("the index is closed");
      }
      if (isFull(client, commands.size(), bytes)) {
        metrics.refused();
        throw new IndexBusyException(
            ("the index's queue is full: %s commands with %s bytes are waiting,"
                    + " expected at most %s commands with %s bytes")
                .formatted(queue.size(), queuedBytes, config.queueCommands(), config.queueBytes()));
      }
      for (int at = 0; at < commands.size(); at++) {
        queue.add(client, new QueuedCommand(call, at, commands.get(at)));
      }
      queuedBytes += bytes;
      scheduleCheck();
    } finally {
      lock.unlock();
    }
    sendQueued();
    var replies = call.await();
    call.trace(start);
    for (var reply : replies) {
      if (reply instanceof Reply.Failed) {
        throw new CommandFailedException();
      }
    }
    return replies;
  }

  /** The last quarter of the queue is for clients that have no command in it. */
  private boolean isFull(ClientId client, int commandCount, long bytes) {
    if (queue.isEmpty()) {
      return false;
    }
    long quarters = queue.contains(client) ? 3 : 4;
    return queue.size() + commandCount > config.queueCommands() * quarters / 4
        || queuedBytes + bytes > config.queueBytes() * quarters / 4;
  }

  /** Fails calls whose deadline has passed, whether their commands are queued or in flight. */
  private void failOverdue() {
    var overdue = new ArrayList<Call>();
    lock.lock();
    try {
      long now = nanoTime.getAsLong();
      Stream.concat(
              queue.stream(), inFlight.values().stream().flatMap(entry -> entry.commands.stream()))
          .map(QueuedCommand::call)
          .filter(call -> now - call.deadlineNanos > 0)
          .forEach(overdue::add);
      isCheckScheduled = false;
      scheduleCheck();
    } finally {
      lock.unlock();
    }
    overdue.forEach(call ->
        call.fail(
            "the index did not respond within "
                + config.submitTimeout()
                + "; the outcome of the change is unknown"));
  }

  /** Sends queued commands while fewer than the maximum number of entries are in flight. */
  private void sendQueued() {
    while (true) {
      InFlightEntry next;
      lock.lock();
      try {
        removeFailed();
        if (queue.isEmpty() || inFlightCount >= IndexFolder.ENTRIES_IN_FLIGHT) {
          return;
        }
        next = pack();
        inFlightCount++;
      } finally {
        lock.unlock();
      }
      send(next);
    }
  }

  /**
   * Removes the next commands if their callers have got a failure. These may have retried them
   * elsewhere, and written something newer since, which a late command would replace.
   */
  private void removeFailed() {
    while (!queue.isEmpty() && queue.peek().call.ended) {
      queuedBytes -= queue.remove().command.length;
    }
    if (queue.isEmpty()) {
      idle.signalAll();
    }
  }

  private InFlightEntry pack() {
    // The entry is not sent again after the first deadline of its calls. That caller has got a
    // failure then, and may have written something newer, which the late entry would replace.
    long deadline = queue.peek().call.deadlineNanos;
    var commands = new ArrayList<QueuedCommand>();
    long size = EntryFormat.OVERHEAD_BYTES;
    while (!queue.isEmpty() && commands.size() < maxEntryCommands) {
      int more = EntryFormat.COMMAND_OVERHEAD_BYTES + queue.peek().command.length;
      boolean isMuchLater = queue.peek().call.deadlineNanos - deadline > MAX_SPREAD_NANOS;
      if (!commands.isEmpty() && (isMuchLater || size + more > config.maxEntryBytes())) {
        break;
      }
      var queued = queue.remove();
      queuedBytes -= queued.command.length;
      size += more;
      commands.add(queued);
      deadline = queued.call.deadlineNanos - deadline < 0 ? queued.call.deadlineNanos : deadline;
      removeFailed();
    }
    long sequence = ++lastSequence;
    long watermark = inFlight.isEmpty() ? sequence - 1 : inFlight.firstKey() - 1;
    var envelope = new Envelope(submitter, sequence, watermark, clock.stamp());
    var bytes =
        EntryFormat.encode(envelope, commands.stream().map(QueuedCommand::command).toList());
    metrics.packed(commands.size(), bytes.length);
    var entry =
        new InFlightEntry(
            sequence, bytes, commands, nanoTime.getAsLong(), deadline, new AtomicInteger());
    inFlight.put(sequence, entry);
    return entry;
  }

  private void send(InFlightEntry entry) {
    var _ =
        propose
            .apply(entry.bytes)
            .whenComplete((outcome, failure) -> onOutcome(entry, outcome, failure));
  }

  /**
   * Runs on a thread of Ratis: it only wakes the callers, and leaves the rest to the batcher's
   * thread.
   */
  private void onOutcome(InFlightEntry entry, EntryOutcome outcome, Throwable failure) {
    if (failure != null) {
      retry(entry, failure);
      return;
    }
    switch (outcome) {
      case EntryOutcome.Replies(var replies, long log, long apply) -> {
        int finishedCount =
            (int) replies.stream().takeWhile(reply -> !(reply instanceof Reply.Deferred)).count();
        requeue(entry.commands, finishedCount);
        for (int at = 0; at < finishedCount; at++) {
          var queued = entry.commands.get(at);
          queued.call.setTimes(entry.sentNanos, log, apply);
          queued.call.complete(queued.position, replies.get(at));
        }
      }
      case EntryOutcome.RepliesExpired() ->
          failAll(entry, "the index no longer has the replies to this change");
    }
    onFinished(entry);
  }

  /** Returns the deferred commands of an entry to the front of the queue. */
  private void requeue(List<QueuedCommand> commands, int finishedCount) {
    var deferred = commands.subList(finishedCount, commands.size());
    lock.lock();
    try {
      int fitting = deferred.isEmpty() ? maxEntryCommands : finishedCount;
      maxEntryCommands =
          Math.clamp(2L * fitting, MIN_ENTRY_COMMANDS, IndexLimits.MAX_ENTRY_COMMANDS);
      for (var queued : deferred.reversed()) {
        if (!queued.call.ended) {
          queue.putBack(queued.call.client, queued);
          queuedBytes += queued.command.length;
        }
      }
      if (finishedCount == 0) {
        // The first command works in steps, between which the others must get their turn.
        queue.endTurn(commands.getFirst().call.client);
      }
    } finally {
      lock.unlock();
    }
  }

  private void onFinished(InFlightEntry entry) {
    boolean more;
    lock.lock();
    try {
      inFlight.remove(entry.sequence);
      inFlightCount--;
      more = !queue.isEmpty();
      idle.signalAll();
    } finally {
      lock.unlock();
    }
    if (more) {
      sender.execute(this::sendQueued);
    }
  }

  /**
   * Proposes the same entry again. If it was applied after all, the state machine returns the first
   * replies.
   */
  private void retry(InFlightEntry entry, Throwable failure) {
    boolean giveUp;
    lock.lock();
    try {
      giveUp = closed || nanoTime.getAsLong() > entry.deadlineNanos;
    } finally {
      lock.unlock();
    }
    if (giveUp || sender.isShutdown()) {
      failAll(
          entry,
          "the index cannot commit the change, its outcome is unknown: "
              + Failures.describe(failure));
      onFinished(entry);
    } else {
      metrics.retried();
      CompletableFuture.delayedExecutor(
              BACKOFF.pause(entry.retryCount.getAndIncrement()).toNanos(),
              TimeUnit.NANOSECONDS,
              sender)
          .execute(() -> send(entry));
    }
  }

  private static void failAll(InFlightEntry entry, String reason) {
    entry.commands.forEach(queued -> queued.call.fail(reason));
  }

  public int queued() {
    lock.lock();
    try {
      return queue.size();
    } finally {
      lock.unlock();
    }
  }

  /** Refuses new commands and waits for the queued ones. */
  @Override
  public void close() {
    close(config.drainTimeout());
  }

  /** Refuses new commands, and fails those that have no outcome after this time. */
  public void close(Duration drain) {
    lock.lock();
    try {
      if (closed) {
        return;
      }
      closed = true;
      awaitIdle(drain);
      // From here on nothing checks the deadlines of the remaining calls.
      queue.stream()
          .forEach(
              queued -> queued.call.fail("the index was closed before it accepted the change"));
      queue.clear();
      inFlight
          .values()
          .forEach(entry ->
              failAll(
                  entry,
                  "the index was closed before it replied, the outcome of the change is"
                      + " unknown"));
    } finally {
      lock.unlock();
    }
    sender.shutdown();
  }

  private void awaitIdle(Duration drain) {
    try {
      long left = drain.toNanos();
      while ((inFlightCount > 0 || !queue.isEmpty()) && left > 0) {
        left = idle.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
