package ninebark.metadata.message;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.Reply;
import ninebark.storagenode.record.RecordCodec;

/** The outcome of one log entry, for its submitter: {@link MessageEnvelope} with magic "NBIR". */
public final class OutcomeFormat {
  private static final int MAGIC = 0x4e424952;
  private static final RecordCodec<EntryOutcome> CODEC = RecordCodec.of(EntryOutcome.class);

  private OutcomeFormat() {}

  public sealed interface EntryOutcome {
    /**
     * @param logNanos time at the leader until a majority of the replicas had fsynced the entry
     * @param applyNanos time in which the leader applied it
     */
    record Replies(List<Reply> replies, long logNanos, long applyNanos) implements EntryOutcome {}

    /** The entry was applied before, and its replies are no longer kept. */
    record RepliesExpired() implements EntryOutcome {}
  }

  public static byte[] encode(EntryOutcome outcome) {
    return MessageEnvelope.seal(MAGIC, CODEC, outcome);
  }

  public static EntryOutcome decode(byte[] message) throws IOException {
    return MessageEnvelope.open("reply", MAGIC, CODEC, message);
  }
}
