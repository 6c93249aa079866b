package ninebark.lifecycle.pack;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.pack.Packer;
import ninebark.metadata.snapshot.LostSnapshotFiles;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.Backlog;

/**
 * Moves all data out of placement groups to which nothing is written any more.
 *
 * <p>The {@link ReencodingWorker} moves most of the data first, because it knows the storage class
 * of each version. It leaves out new versions, the parts of unfinished uploads and index snapshots.
 * So this class then packs whatever is left with the code of one class. A new version of another
 * class gets its own code when it is a day old, as usual.
 *
 * <p>A walk reads only the stripes that the {@link Ledger} lists in these groups. It therefore
 * needs no saved progress: after a restart, the stripes that have moved are no longer listed.
 *
 * <p>Threads: one.
 */
public final class GroupEvacuation {
  /** A walk is followed by a pause of this many times its duration, up to {@link #MAX_PAUSE}. */
  private static final int PAUSE_FACTOR = 2;

  private static final Duration MAX_PAUSE = Duration.ofHours(1);

  private final Index index;
  private final Stripes stripes;
  private final Supplier<ClusterMap> map;
  private final TransitionWorker transitions;
  private final String storageClass;
  private final Packs.Throttle throttle;
  private final LongConsumer onMoved;

  /** The end of the pause after the last walk. */
  private Deadline nextWalk = Deadline.after(Duration.ZERO);

  /**
   * @param storageClass the class whose long-term code the remaining data gets
   * @param onMoved receives the stored length of each extent that has moved
   */
  public GroupEvacuation(
      Index index,
      Stripes stripes,
      Supplier<ClusterMap> map,
      TransitionWorker transitions,
      String storageClass,
      LongConsumer onMoved) {
    this.onMoved = onMoved;
    this.index = index;
    this.stripes = stripes;
    this.map = map;
    this.transitions = transitions;
    this.storageClass = storageClass;
    throttle = transitions.throttleFor(() -> Backlog.NONE);
  }

  /** Returns true if re-encoding has had its turn, and the pause after the last walk is over. */
  public boolean mayWalk() throws IOException {
    return nextWalk.left().isZero() && !isReencoding();
  }

  /** Moves the referenced extents out of these groups; returns true if it found any. */
  public boolean walk(Set<GroupId> groups) throws IOException {
    long began = System.nanoTime();
    try {
      return moveReferenced(groups);
    } finally {
      // Data that cannot be read, or drives without room, must not cause one walk after another.
      long pauseNanos = Math.min(PAUSE_FACTOR * (System.nanoTime() - began), MAX_PAUSE.toNanos());
      nextWalk = Deadline.after(Duration.ofNanos(pauseNanos));
    }
  }

  /**
   * Returns true until the re-encoding of all objects with the new codes has finished or was
   * stopped.
   */
  private boolean isReencoding() throws IOException {
    return index.query(new Query.ListReencodings()).stream()
        .noneMatch(run ->
            run.storageClass().equals(Reencoding.ALL)
                && run.encoding().equals(transitions.encoding())
                && run.stage() != Reencoding.Stage.RUNNING);
  }

  private boolean moveReferenced(Set<GroupId> groups) throws IOException {
    Predicate<Extent> isLeaving = extent -> groups.contains(extent.group());
    LostSnapshotFiles.deleteRetiring(index, isLeaving);
    var target = Packs.Target.of(map.get().groups(transitions.kinds().get(storageClass)), false);
    var packer =
        new Packer(
            index, stripes, target, throttle, blob -> onMoved.accept(blob.extent().storedLength()));
    boolean hasFound = false;
    var encoding = transitions.encoding();
    for (var group : groups) {
      var page = stripesAfter(new Ledger.Position(group, new StripeId(0, 0)));
      for (; !page.isEmpty(); page = stripesAfter(page.getLast())) {
        if (!encoding.equals(transitions.encoding())) {
          // These groups may be in use again, for example because a drain was cancelled.
          packer.flush(isLeaving);
          return true;
        }
        for (var found : Query.FindReferences.forAll(index, page)) {
          hasFound = true;
          packer.add(new Packer.Source(found.partition(), found.row(), found.extent()));
        }
        if (packer.sourceCount() >= Packer.MAX_SOURCES
            || packer.bytes() >= ReencodingBatch.MAX_BYTES) {
          packer.flush(isLeaving);
        }
      }
    }
    packer.flush(isLeaving);
    return hasFound;
  }

  /** Returns the next stripes of the same group. */
  private List<Ledger.Position> stripesAfter(Ledger.Position last) throws IOException {
    return index
        .query(new Query.ListStripes(Optional.of(last), Query.FindReferences.BATCH_SIZE))
        .stream()
        .map(Ledger.Stripe::position)
        .filter(position -> position.group().equals(last.group()))
        .toList();
  }
}
