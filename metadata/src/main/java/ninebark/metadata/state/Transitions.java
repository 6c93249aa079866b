package ninebark.metadata.state;

import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Command.NewLocation;
import ninebark.metadata.Content;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.GarbageQueue.PartsHead;
import ninebark.storagenode.Extent;

/**
 * Applies transitions: references the rewritten stripes if the version and its bytes are still what
 * the transition read. So a transition never overwrites a concurrent write, tag change or deletion.
 * Stripes that other objects share are kept for them. Threads: one.
 */
final class Transitions {
  private final Batch batch;
  private final Draft rows;
  private final Command.Transition transition;

  private Transitions(Batch batch, Command.Transition transition) {
    this.batch = batch;
    this.rows = batch.rows();
    this.transition = transition;
  }

  static Reply.Transition evaluate(Batch batch, Bucket bucket, Command.Transition transition) {
    if (bucket.epoch() != transition.bucketEpoch()) {
      return new Reply.Transition.EpochChanged();
    }
    return new Transitions(batch, transition).evaluate(bucket);
  }

  private Reply.Transition evaluate(Bucket bucket) {
    if (isTooLate()) {
      return new Reply.Transition.BelowGcWatermark();
    }
    var stack = new VersionStack(batch, bucket, transition.key());
    var existing =
        findTarget(stack.versions())
            .filter(stored -> stored.row().storageClass().equals(transition.fromClass()))
            .filter(stored -> isUnusedSinceDecision(stored.row()));
    var place = existing.flatMap(stored -> newPlace(stored.row()));
    if (place.isEmpty()) {
      return new Reply.Transition.TargetChanged();
    }
    var row = row(existing.get().row(), place.get());
    if (place.get().equals(existing.get().row().place())) {
      stack.rewrite(existing.get(), row);
    } else {
      stack.replaceBytes(existing.get(), row);
    }
    batch.markTiered(bucket.id(), transition.toClass());
    return new Reply.Transition.Done();
  }

  private boolean isUnusedSinceDecision(ObjectRow row) {
    return transition
        .tierChange()
        .filter(shift -> !KeyspaceState.accessHistory(row).lastAccess().equals(shift.lastAccess()))
        .isEmpty();
  }

  private ObjectRow row(ObjectRow previous, ObjectRow.Place place) {
    var to = transition.toClass();
    if (transition.tierChange().isPresent()) {
      var history =
          KeyspaceState.accessHistory(previous).withTier(transition.tierChange().get().to());
      return previous.inClass(to, Optional.of(history), place);
    }
    if (to.equals(transition.fromClass())) {
      return previous.withPlace(place);
    }
    boolean tiered = to.equals(AccessTier.STORAGE_CLASS);
    return previous.inClass(
        to, tiered ? Optional.of(AccessHistory.startingAt(batch.now())) : Optional.empty(), place);
  }

  private boolean isTooLate() {
    return switch (transition.newLocation()) {
      case NewLocation.Inline(), NewLocation.Unchanged() -> false;
      case NewLocation.Stripes(var _, var now, _) -> KeyspaceState.isTooLate(batch, now);
      case NewLocation.Parts(long _, long _, var parts) ->
          parts.stream().anyMatch(part -> KeyspaceState.isTooLate(batch, part.extents()));
    };
  }

  private Optional<StoredVersion.ObjectVersion> findTarget(KeyVersions versions) {
    return switch (transition.target()) {
      case LifecycleTarget.Current current -> TargetCheck.current(versions, current);
      case LifecycleTarget.Noncurrent noncurrent ->
          TargetCheck.noncurrent(versions, noncurrent)
              .flatMap(existing ->
                  existing instanceof StoredVersion.ObjectVersion stored
                      ? Optional.of(stored)
                      : Optional.empty());
    };
  }

  /**
   * Returns where the bytes are after the transition; empty if the version's bytes are not the ones
   * that were read.
   */
  private Optional<ObjectRow.Place> newPlace(ObjectRow row) {
    return switch (transition.newLocation()) {
      case NewLocation.Inline() ->
          row.place() instanceof ObjectRow.Place.Inline inline
              ? Optional.of(inline)
              : Optional.empty();
      case NewLocation.Unchanged() -> Optional.of(row.place());
      case NewLocation.Stripes stripes ->
          row.place() instanceof ObjectRow.Place.Striped(long number)
              ? newPlace(number, stripes)
              : Optional.empty();
      case NewLocation.Parts parts ->
          row.place() instanceof ObjectRow.Place.Parts(long content, int _)
                  && content == parts.oldContentId()
              ? newPlace(parts)
              : Optional.empty();
    };
  }

  private Optional<ObjectRow.Place> newPlace(long number, NewLocation.Stripes stripes) {
    var from = RowKeys.content(number);
    var previous = RecordRow.CONTENT.decode(from, rows.get(Family.CONTENTS, from).orElseThrow());
    if (!(previous instanceof Content.Striped(var extents))
        || extents.isEmpty()
        || !extents.getFirst().stripe().equals(stripes.oldFirstStripe())
        || Extent.length(extents) != Extent.length(stripes.extents())) {
      return Optional.empty();
    }
    GarbageQueue.reference(batch, stripes.extents());
    var now = new Content.Striped(stripes.extents());
    if (transition.fromClass().equals(transition.toClass())
        && transition.tierChange().isEmpty()
        && !stripes.unshares()) {
      // Copies that share the stripes get the new ones, too, but not those of other partitions.
      if (rows.get(Family.CONTENTS, RowKeys.contentShares(number)).isPresent()
          && !PartitionTrim.isDone(rows)) {
        GarbageQueue.keepElsewhere(batch, extents);
      }
      GarbageQueue.discard(batch, previous);
      rows.put(Family.CONTENTS, from, RecordRow.CONTENT.encode(from, now));
      return Optional.of(new ObjectRow.Place.Striped(number));
    }
    long next = batch.nextContent();
    var to = RowKeys.content(next);
    rows.put(Family.CONTENTS, to, RecordRow.CONTENT.encode(to, now));
    return Optional.of(new ObjectRow.Place.Striped(next));
  }

  /**
   * Parts keep their numbers, ETags and checksums; each is written as a new row under the new
   * content id.
   */
  private Optional<ObjectRow.Place> newPlace(NewLocation.Parts moved) {
    var written = new HashMap<Integer, List<Extent>>();
    moved.parts().forEach(part -> written.put(part.number(), part.extents()));
    var parts = rows.all(Family.PARTS, RowKeys.parts(moved.oldContentId()));
    for (var row : parts) {
      var part = PartRow.decode(row.key(), row.value());
      int number = RowKeys.partNumberOf(row.key());
      if (part.content() instanceof Content.Striped
          && Extent.length(written.getOrDefault(number, List.of())) != part.length()) {
        return Optional.empty();
      }
    }
    long content = KeyspaceState.unusedContentId(rows, moved.newContentId());
    long offset = 0;
    for (var row : parts) {
      var part = PartRow.decode(row.key(), row.value());
      int number = RowKeys.partNumberOf(row.key());
      var bytes = part.content();
      if (bytes instanceof Content.Striped) {
        GarbageQueue.reference(batch, written.get(number));
        bytes = new Content.Striped(written.get(number));
      }
      var key = RowKeys.part(content, number);
      rows.put(Family.PARTS, key, part.withContent(bytes).encode(key));
      KeyspaceState.putPartOffset(rows, content, number, offset);
      offset += part.length();
    }
    new PartsHead(parts.size(), offset, 0).write(rows, content);
    return Optional.of(new ObjectRow.Place.Parts(content, parts.size()));
  }
}
