package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat.Entry;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The replicated state machine: a pure function from a log entry and the rows before it to replies
 * and changed rows.
 *
 * <p>A batch that arrives twice, because its submitter did not receive the replies, changes nothing
 * and returns the first replies. They are kept until the submitter acknowledges them, or has been
 * inactive for {@link #SUBMITTER_TIMEOUT_MILLIS} of the cluster's time.
 */
public final class IndexStateMachine {
  private static final long SUBMITTER_TIMEOUT_MILLIS = 3_600_000;

  private IndexStateMachine() {}

  /** Result of applying one log entry. */
  public sealed interface Outcome {
    /**
     * @param replies one for each command
     * @param changes to be written in one batch; empty for a repeated entry
     */
    record Evaluated(List<Reply> replies, Draft changes) implements Outcome {}

    /** The entry was applied before, and its replies are no longer kept. */
    record RepliesExpired() implements Outcome {}
  }

  public static Outcome evaluate(Entry entry, Rows before) {
    var envelope = entry.envelope();
    var draft = new Draft(before);
    var submitterKey = RowKeys.submitter(envelope.submitter());
    var known =
        draft
            .get(Family.SYSTEM, submitterKey)
            .map(value -> NumbersRow.decode(submitterKey, value, 2));
    long acknowledged = known.map(numbers -> numbers[0]).orElse(0L);
    if (envelope.sequence() <= acknowledged) {
      return new Outcome.RepliesExpired();
    }
    var repliesKey = RowKeys.replies(envelope.submitter(), envelope.sequence());
    var earlierReplies = draft.get(Family.SYSTEM, repliesKey);
    if (earlierReplies.isPresent()) {
      return new Outcome.Evaluated(
          RepliesRow.decode(repliesKey, earlierReplies.get()), new Draft(before));
    }
    var batch = new Batch(draft, envelope.timeMillis());
    // After a jump of the clock, all seem inactive.
    if (known.isEmpty()
        && !IndexState.of(before).clock().advancedTo(envelope.timeMillis()).hasJumpedRecently()) {
      removeInactiveSubmitters(batch);
    }
    var root = new RootState(batch);
    var keyspace = new KeyspaceState(batch);
    var replies = new ArrayList<Reply>(entry.commands().size());
    for (var command : entry.commands()) {
      replies.add(
          batch.bounds().hasEnded() && !(command instanceof Command.EndPartition)
              ? new Reply.Moved(batch.bounds().referral())
              : evaluate(command, root, keyspace));
    }
    root.abortUploadsOfDeletedBuckets();
    draft.put(Family.SYSTEM, repliesKey, RepliesRow.encode(repliesKey, replies));
    saveSubmitter(batch, envelope, acknowledged);
    batch.saveState();
    return new Outcome.Evaluated(replies, draft);
  }

  private static Reply evaluate(Command<?> command, RootState root, KeyspaceState keyspace) {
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
        yield keyspace.outdated(inner, epoch).orElseGet(() -> evaluate(inner, root, keyspace));
      }
    };
  }

  private static void saveSubmitter(Batch batch, Envelope envelope, long acknowledged) {
    long watermark = Math.clamp(envelope.watermark(), acknowledged, envelope.sequence() - 1);
    for (long sequence = acknowledged + 1; sequence <= watermark; sequence++) {
      batch.rows().delete(Family.SYSTEM, RowKeys.replies(envelope.submitter(), sequence));
    }
    var key = RowKeys.submitter(envelope.submitter());
    batch.rows().put(Family.SYSTEM, key, NumbersRow.encode(key, watermark, batch.clock()));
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
}
