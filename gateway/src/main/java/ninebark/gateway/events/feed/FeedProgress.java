package ninebark.gateway.events.feed;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Index;

/** The progress of one consumer in one feed. Threads: one at a time. */
final class FeedProgress {
  /**
   * Minimum time between two saved positions, each of which costs a commit. After a crash, what was
   * sent since then is sent again.
   */
  private static final long SAVE_NANOS = Duration.ofSeconds(2).toNanos();

  private final Index index;
  private final Recipient recipient;
  private final long partition;

  /** Number of the last change that was received. Newer than the one in the list of feeds. */
  private long position;

  private long read;
  private long saved;
  private long savedNanos = System.nanoTime();

  FeedProgress(Index index, Recipient recipient, ChangeFeed feed) {
    this.index = index;
    this.recipient = recipient;
    partition = feed.partition();
    position = recipient.positionIn(feed);
    read = position;
    saved = position;
  }

  /** Returns the number of the last change that was read. */
  long read() {
    return read;
  }

  void noteRead(long sequence) {
    read = sequence;
  }

  /** Notes the last received change, and saves it unless a position was saved a moment ago. */
  void noteReceived(long sequence) throws IOException {
    position = sequence;
    if (position > saved && System.nanoTime() - savedNanos > SAVE_NANOS) {
      save(false);
    }
  }

  /** Begins another delivery, after the position in the list of feeds or a newer one. */
  void restart(long listed) {
    position = listed == ChangeFeed.NOTHING ? listed : Math.max(position, listed);
    read = position;
    saved = listed;
  }

  /** Ends a delivery. The changes that were read but not received must be read again. */
  void rewind(long received) {
    position = received;
    read = received;
  }

  /** Goes on after a gap of which the consumer has learned. */
  void skip(Consumer.Gap gap) throws IOException {
    read = gap.next() - 1;
    position = read;
    save(gap.first() == 0);
  }

  /**
   * @param hasExisting true if the consumer has got what existed before the first change
   */
  void save(boolean hasExisting) throws IOException {
    saved = position;
    savedNanos = System.nanoTime();
    var received = Map.of(recipient.name(), position);
    var _ =
        index.submit(new Command.SaveReceived(partition, recipient.id(), received, hasExisting));
  }
}
