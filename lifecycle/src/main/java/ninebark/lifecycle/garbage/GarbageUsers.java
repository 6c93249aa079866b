package ninebark.lifecycle.garbage;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.Content;
import ninebark.metadata.Garbage;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Extent;

/**
 * The users of deleted data in one process, which answer the questions of {@link GarbageSurvey}.
 *
 * <p>Deleted data has two users. Requests that began before the deletion may still send it. The
 * newest index snapshot may reference it, and {@code recover index} needs what it references,
 * because the data may only have been re-encoded. Workers such as the backup do not count: when a
 * read fails, they look the version up again in their next round.
 *
 * <p>A round of the survey concerns only data that was deleted before its first question was sent.
 * So whatever begins here after that question has arrived cannot use the data, and no clocks need
 * to agree. A process that has forgotten a round only takes it for a later one.
 *
 * <p>Threads: safe.
 */
public final class GarbageUsers {
  /** Covers the time between two urgent questions. */
  private static final Duration URGENCY_TIME = Duration.ofSeconds(5);

  private final Optional<IndexSnapshots> snapshots;
  private final Optional<ClientReads> reads;
  private Optional<String> round = Optional.empty();
  private long roundBeganNanos;
  private volatile Deadline urgentUntil = Deadline.after(Duration.ZERO);

  /** The running requests of clients, which may still read data that was deleted. Threads: safe. */
  public interface ClientReads {
    /**
     * Returns true if a request that began before this {@link System#nanoTime} may still look up
     * objects.
     */
    boolean anyUndecidedSince(long nanos);

    /** Returns the contents that are being sent to clients. */
    List<Content> sending();
  }

  /**
   * The request of the background leader. Members exchange it and its answer as JSON.
   *
   * @param isUrgent true while the leader is freeing the space of nearly full disks
   */
  public record Question(String round, boolean isUrgent) {}

  /**
   * @param round that of the question, which the refusal of an earlier release lacks
   * @param partitions those of which this process has taken a snapshot since the round began
   * @param hasEarlierRequests true if a request from before the round may still look up objects
   * @param sending the ids of the contents and stripes that are being sent to clients
   */
  public record Answer(
      String round, Set<Long> partitions, boolean hasEarlierRequests, Set<Long> sending) {
    boolean isSending(Garbage garbage) {
      return garbage.parts().filter(sending::contains).isPresent()
          || Stream.concat(garbage.extents().stream(), garbage.sharedPacks().stream())
              .anyMatch(extent -> sending.contains(idOf(extent)));
    }
  }

  /**
   * @param snapshots empty in a process without an index replica
   * @param reads empty in a process without a gateway
   */
  public GarbageUsers(Optional<IndexSnapshots> snapshots, Optional<ClientReads> reads) {
    this.snapshots = snapshots;
    this.reads = reads;
  }

  /** Answers from memory, and requests the snapshots that the round still lacks. */
  public synchronized Answer answer(Question question) {
    if (!round.equals(Optional.of(question.round))) {
      round = Optional.of(question.round);
      roundBeganNanos = System.nanoTime();
    }
    if (question.isUrgent) {
      urgentUntil = Deadline.after(URGENCY_TIME);
    }
    // The order matters, because a request may begin to send between the two calls.
    boolean hasEarlierRequests =
        reads.filter(all -> all.anyUndecidedSince(roundBeganNanos)).isPresent();
    var sending = reads.map(ClientReads::sending).orElse(List.of());
    snapshots.ifPresent(own -> own.requestAfter(roundBeganNanos));
    return new Answer(
        question.round,
        snapshots.map(own -> own.takenAfter(roundBeganNanos)).orElse(Set.of()),
        hasEarlierRequests,
        sending.stream().flatMap(GarbageUsers::idsOf).collect(Collectors.toSet()));
  }

  /** Returns true if the leader has just said that it is freeing space. */
  boolean isLeaderReclaiming() {
    return !urgentUntil.left().isZero();
  }

  private static Stream<Long> idsOf(Content content) {
    return switch (content) {
      case Content.Inline _ -> Stream.empty();
      case Content.Striped(var extents) -> extents.stream().map(GarbageUsers::idOf);
      case Content.Parts parts -> Stream.of(parts.contentId());
    };
  }

  /** Returns a short id of a stripe. A collision only keeps garbage for longer. */
  private static long idOf(Extent extent) {
    return Long.reverse(extent.stripe().createdMillis()) ^ extent.stripe().serial();
  }
}
