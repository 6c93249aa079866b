package ninebark.metadata.state;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import ninebark.metadata.Command;
import ninebark.metadata.FailedCommands;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.EntryFormat.Entry;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;

/**
 * The replicated state machine: a pure function from a log entry and the rows before it to replies
 * and changed rows.
 *
 * <p>Entries are idempotent. A batch that arrives twice, because its submitter did not receive the
 * replies, changes nothing and returns the first replies. They are kept until the submitter
 * acknowledges them, or has been inactive for {@link #SUBMITTER_TIMEOUT_MILLIS} of the cluster's
 * time.
 *
 * <p>An entry ends when it has spent its {@link WorkBudget}. Its first command always runs, and
 * those behind the end get {@link Reply.Deferred}, so that the commands of other clients come
 * first.
 *
 * <p>A split or a merge has an entry to itself, and the commands that would share it are deferred
 * too. A new partition is a copy of the rows after the whole entry, so a trim or a second split
 * would take keys from it. Likewise, the ledger attributes all new rows of an entry to its merge.
 *
 * <p>Invariant: no command stops the state machine. One that throws has no effect and gets {@link
 * Reply.Failed}; the others of its entry are applied.
 */
public final class IndexStateMachine {
  private static final long SUBMITTER_TIMEOUT_MILLIS = 3_600_000;

  private final Entry entry;
  private final Envelope envelope;
  private final byte[] repliesKey;
  private final BooleanSupplier hasBudget;

  /**
   * Position of the entry's first split or merge. Empty if it has none, or if replicas of release
   * 0.3.0 may apply the entry too, which cannot defer a command.
   */
  private final OptionalInt rangeChange;

  /** The last batch whose replies the submitter had acknowledged; empty for a new submitter. */
  private final Optional<Long> acknowledged;

  private IndexStateMachine(Entry entry, Rows before) {
    this.entry = entry;
    hasBudget = () -> RootState.featureLevelOf(before) >= WorkBudget.LEVEL;
    rangeChange =
        IntStream.range(0, entry.commands().size())
            .filter(at ->
                entry.commands().get(at).has(Command.Trait.CHANGES_RANGE)
                    && hasBudget.getAsBoolean())
            .findFirst();
    envelope = entry.envelope();
    repliesKey = RowKeys.replies(envelope.submitter(), envelope.sequence());
    var key = RowKeys.submitter(envelope.submitter());
    acknowledged = before.get(Family.SYSTEM, key).map(row -> NumbersRow.decode(key, row, 2)[0]);
  }

  /** Result of applying one log entry. */
  public sealed interface Outcome {
    /**
     * @param replies one for each command
     * @param changes to be written in one batch; empty for a retried entry
     * @param failures for the log; they are no part of the replicated state
     */
    record Evaluated(List<Reply> replies, Draft changes, List<Failure> failures)
        implements Outcome {}

    /** The entry was applied before, and its replies are no longer kept. */
    record RepliesExpired() implements Outcome {}
  }

  /**
   * An unexpected exception.
   *
   * @param step name of the command, or of other work that an entry does
   */
  public record Failure(String step, RuntimeException cause) {}

  /**
   * @throws RuntimeException only if rows cannot be read or are damaged. Other replicas may have no
   *     such fault, so this replica must stop.
   */
  public static Outcome evaluate(Entry entry, Rows before) {
    return new IndexStateMachine(entry, before).evaluate(before);
  }

  private Outcome evaluate(Rows before) {
    if (envelope.sequence() <= acknowledged.orElse(0L)) {
      return new Outcome.RepliesExpired();
    }
    var earlierReplies = before.get(Family.SYSTEM, repliesKey);
    if (earlierReplies.isPresent()) {
      return new Outcome.Evaluated(
          RepliesRow.decode(repliesKey, earlierReplies.get()), new Draft(before), List.of());
    }
    try {
      return applyTogether(before);
    } catch (RuntimeException failure) {
      rethrowMachineFault(failure);
      return applySeparately(before);
    }
  }

  /** Applies all commands in one batch, which writes the rows that they share only once. */
  private Outcome applyTogether(Rows before) {
    var batch = new Batch(new Draft(WorkBudget.limit(before, hasBudget)), envelope.stamp());
    var replies = new ArrayList<Reply>(entry.commands().size());
    for (var command : entry.commands()) {
      replies.add(hasEnded(batch.rows(), replies) ? new Reply.Deferred() : apply(command, batch));
    }
    cleanUp(batch);
    return new Outcome.Evaluated(replies, finish(batch, replies).over(before), List.of());
  }

  private boolean hasEnded(Rows rows, List<Reply> replies) {
    return !replies.isEmpty()
        && (rows.budget().isSpent() || replies.size() >= rangeChange.orElse(Integer.MAX_VALUE));
  }

  /** Applies each command in a batch of its own, and discards the batches that fail. */
  private Outcome applySeparately(Rows before) {
    var draft = new Draft(before);
    var budgeted = WorkBudget.limit(draft, hasBudget);
    var failures = new ArrayList<Failure>();
    var replies = new ArrayList<Reply>();
    for (var command : entry.commands()) {
      Function<Batch, Reply> step =
          batch -> {
            var reply = apply(command, batch);
            // A reply that cannot be stored fails its command, not the entry.
            var _ = RepliesRow.encode(repliesKey, List.of(reply));
            return reply;
          };
      replies.add(
          hasEnded(budgeted, replies)
              ? new Reply.Deferred()
              : attempt(nameOf(command), step, replies.size(), budgeted, draft, failures));
    }
    Function<Batch, Reply> cleanUp =
        batch -> {
          cleanUp(batch);
          return new Reply.Done();
        };
    var _ =
        attempt(
            "clean-up",
            cleanUp,
            replies.size(),
            WorkBudget.limit(draft, hasBudget),
            draft,
            failures);
    draft.add(finish(new Batch(new Draft(draft), envelope.stamp()), replies));
    return new Outcome.Evaluated(replies, draft, failures);
  }

  /** Adds either all changes of a step to the draft, or only the record of its failure. */
  private Reply attempt(
      String name,
      Function<Batch, Reply> step,
      int position,
      Rows budgeted,
      Draft draft,
      List<Failure> failures) {
    try {
      var batch = new Batch(new Draft(budgeted), envelope.stamp());
      var reply = step.apply(batch);
      batch.saveState();
      draft.add(batch.rows());
      return reply;
    } catch (RuntimeException failure) {
      rethrowMachineFault(failure);
      failures.add(new Failure(name, failure));
      var failed = failedCommandsOf(draft);
      long checksum = failed.checksum();
      for (long part :
          new long[] {
            envelope.submitter().getLeastSignificantBits(), envelope.sequence(), position
          }) {
        checksum = checksum * 1_000_003 + part;
      }
      draft.put(
          Family.SYSTEM,
          RowKeys.FAILED,
          NumbersRow.encode(RowKeys.FAILED, failed.count() + 1, checksum));
      return new Reply.Failed();
    }
  }

  private static void rethrowMachineFault(RuntimeException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof IOException
          || (cause instanceof DamagedRowException damage && !damage.isReplicated())
          || cause instanceof VirtualMachineError) {
        throw failure;
      }
    }
  }

  static FailedCommands failedCommandsOf(Rows rows) {
    return rows.get(Family.SYSTEM, RowKeys.FAILED)
        .map(row -> NumbersRow.decode(RowKeys.FAILED, row, 2))
        .map(numbers -> new FailedCommands(numbers[0], numbers[1]))
        .orElse(FailedCommands.NONE);
  }

  /** Returns the kind of a command without its values, which may be secret. */
  private static String nameOf(Command<?> command) {
    return switch (command) {
      case Command.Root<?> _, Command.Keyspace<?> _ -> command.getClass().getSimpleName();
      case Command.Requested requested -> nameOf(requested.command());
      case Command.Transferred transferred -> nameOf(transferred.command());
      case Command.InPartition(long _, var bytes) -> nameOf(CommandFormat.decode(bytes));
    };
  }

  private Reply apply(Command<?> command, Batch batch) {
    var reply =
        batch.bounds().hasEnded() && !(command instanceof Command.EndPartition)
            ? new Reply.Moved(batch.bounds().referral())
            : apply(command, new RootState(batch), new KeyspaceState(batch));
    // These replies may name thousands of documents of a bucket, whose row is read only once.
    if (command instanceof Command.Settings<?>) {
      batch.rows().budget().countRow(RepliesRow.encode(repliesKey, List.of(reply)).length);
    }
    return reply;
  }

  private static Reply apply(Command<?> command, RootState root, KeyspaceState keyspace) {
    return switch (command) {
      case Command.Root<?> r -> root.evaluate(r);
      case Command.Keyspace<?> k -> keyspace.evaluate(k, Optional.empty());
      case Command.Requested(var requester, var remembered, var each) ->
          remembered.isPresent() && !keyspace.isCurrent(remembered.get(), each)
              ? new Reply.SettingsChanged()
              : keyspace.evaluate(each, requester);
      case Command.Transferred transferred -> keyspace.evaluateTransferred(transferred);
      case Command.InPartition(long epoch, var bytes) -> {
        var inner = CommandFormat.decode(bytes);
        yield keyspace.outdated(inner, epoch).orElseGet(() -> apply(inner, root, keyspace));
      }
    };
  }

  private void cleanUp(Batch batch) {
    // The clean-up must not share an entry with a split either. It would find no more uploads of a
    // deleted bucket in the smaller range, and forget that bucket before the rows are copied.
    if (rangeChange.equals(OptionalInt.of(0))) {
      return;
    }
    // After a jump of the clock, all submitters seem inactive.
    if (acknowledged.isEmpty() && !batch.hasClockJumpedRecently()) {
      removeInactiveSubmitters(batch);
    }
    new RootState(batch).abortUploadsOfDeletedBuckets();
  }

  /** Saves the replies and the state of a batch, and returns all its changes. */
  private Draft finish(Batch batch, List<Reply> replies) {
    var rows = batch.rows();
    rows.put(Family.SYSTEM, repliesKey, RepliesRow.encode(repliesKey, replies));
    long before = acknowledged.orElse(0L);
    long watermark = Math.clamp(envelope.watermark(), before, envelope.sequence() - 1);
    for (long sequence = before + 1; sequence <= watermark; sequence++) {
      rows.delete(Family.SYSTEM, RowKeys.replies(envelope.submitter(), sequence));
    }
    var key = RowKeys.submitter(envelope.submitter());
    rows.put(Family.SYSTEM, key, NumbersRow.encode(key, watermark, batch.clock()));
    batch.saveState();
    return rows;
  }

  /** Deletes the saved replies of submitters whose processes have ended. */
  private static void removeInactiveSubmitters(Batch batch) {
    var rows = batch.rows();
    for (var row : rows.all(Family.SYSTEM, RowKeys.submitters())) {
      long last = NumbersRow.decode(row.key(), row.value(), 2)[1];
      if (batch.clock() - last > SUBMITTER_TIMEOUT_MILLIS) {
        var submitter = RowKeys.submitterOf(row.key());
        rows.all(Family.SYSTEM, RowKeys.repliesOf(submitter))
            .forEach(reply -> rows.delete(Family.SYSTEM, reply.key()));
        rows.delete(Family.SYSTEM, row.key());
      }
    }
  }

  /** Returns the changes of an entry from a copy of a log. The entries of Raft itself are empty. */
  public static Draft changesOf(byte[] entry, Rows rows) throws IOException {
    return entry.length > 0
            && evaluate(EntryFormat.decode(entry), rows) instanceof Outcome.Evaluated evaluated
        ? evaluated.changes()
        : new Draft(rows);
  }
}
