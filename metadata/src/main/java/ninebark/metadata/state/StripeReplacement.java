package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.GarbageQueue.PartsHead;
import ninebark.storagenode.Extent;

/**
 * Replaces extents by others with the same data, in the rows that reference them. Versions, their
 * times and their locks stay as they are, so no client sees a change. Threads: one.
 */
final class StripeReplacement {
  private StripeReplacement() {}

  /**
   * The row that contains a reference.
   *
   * @param extents its extents, to which the moves are applied
   * @param replace writes the row with other content
   */
  private record Location(List<Extent> extents, Consumer<Content> replace) {
    Location(Content content, Consumer<Content> replace) {
      this(new ArrayList<>(GarbageQueue.extentsOf(content)), replace);
    }

    void write() {
      replace.accept(new Content.Striped(extents));
    }
  }

  static Reply.MoveStripes evaluate(Batch batch, Command.MoveStripes command) {
    var moves = command.moves();
    if (moves.stream().anyMatch(move -> KeyspaceState.isTooLate(batch, move.to()))) {
      return new Reply.MoveStripes.BelowGcWatermark();
    }
    // Until then, a row may belong to the other partition of a split.
    if (!PartitionTrim.isDone(batch.rows())) {
      return new Reply.MoveStripes.ReferenceChanged();
    }
    // A rename to another partition may read a row before or after this command.
    boolean isRenaming = !Transfers.begunBefore(batch.rows(), Long.MAX_VALUE).isEmpty();
    // A large part may have a thousand consecutive moves, for which it is decoded and written only
    // once.
    Optional<Location> location = Optional.empty();
    Optional<Location> changed = Optional.empty();
    var skipped = new ArrayList<Integer>();
    var garbage = new LinkedHashMap<Optional<Long>, List<Extent>>();
    for (int i = 0; i < moves.size(); i++) {
      var move = moves.get(i);
      if (i == 0 || !move.reference().equals(moves.get(i - 1).reference())) {
        changed.ifPresent(Location::write);
        changed = Optional.empty();
        location = find(batch.rows(), move.reference());
      }
      if (location.isEmpty() || !replace(location.get().extents(), move)) {
        skipped.add(i);
        continue;
      }
      changed = location;
      GarbageQueue.reference(batch, move.to());
      var parts = partsOf(move.reference());
      if (parts.filter(content -> isNeededElsewhere(batch, content)).isPresent()) {
        GarbageQueue.keepElsewhere(batch, move.from());
      }
      if (isRenaming) {
        GarbageQueue.keepElsewhere(batch, move.to());
      }
      garbage.computeIfAbsent(parts, _ -> new ArrayList<>()).addAll(move.from());
    }
    changed.ifPresent(Location::write);
    garbage.forEach((parts, extents) -> GarbageQueue.discard(batch, extents, parts));
    return garbage.isEmpty()
        ? new Reply.MoveStripes.ReferenceChanged()
        : new Reply.MoveStripes.Moved(skipped);
  }

  /** Returns false if the row does not have the old extents. */
  private static boolean replace(List<Extent> extents, Command.ExtentMove move) {
    int at = Collections.indexOfSubList(extents, move.from());
    if (at < 0 || move.from().isEmpty() || Extent.length(move.from()) != Extent.length(move.to())) {
      return false;
    }
    extents.subList(at, at + move.from().size()).clear();
    extents.addAll(at, move.to());
    return true;
  }

  private static Optional<Long> partsOf(ExtentReference reference) {
    return reference instanceof ExtentReference.PartReference(long content, int _)
        ? Optional.of(content)
        : Optional.empty();
  }

  /** Returns true if objects of another partition may have the same parts. */
  private static boolean isNeededElsewhere(Batch batch, long content) {
    return PartsHead.read(batch.rows(), content).orElseThrow().owner() != PartsHead.Owner.THIS;
  }

  private static Optional<Location> find(Draft rows, ExtentReference reference) {
    return switch (reference) {
      case ExtentReference.ContentReference(long number) -> {
        var key = RowKeys.content(number);
        yield rows.get(Family.CONTENTS, key)
            .map(value -> RecordRow.CONTENT.decode(key, value))
            .map(content ->
                new Location(
                    content,
                    other -> rows.put(Family.CONTENTS, key, RecordRow.CONTENT.encode(key, other))));
      }
      case ExtentReference.PartReference(long content, int number) -> {
        var key = RowKeys.part(content, number);
        var ofThis =
            PartsHead.read(rows, content).filter(head -> head.owner() != PartsHead.Owner.OTHER);
        yield ofThis
            .flatMap(_ -> rows.get(Family.PARTS, key))
            .map(value -> PartRow.decode(key, value))
            .map(part ->
                new Location(
                    part.content(),
                    other -> rows.put(Family.PARTS, key, part.withContent(other).encode(key))));
      }
      case ExtentReference.AnnotationReference(long set, var name) -> {
        var key = RowKeys.annotation(set, name);
        yield rows.get(Family.ANNOTATIONS, key)
            .map(value -> AnnotationRow.decode(key, value))
            .map(annotation ->
                new Location(
                    annotation.content(),
                    other ->
                        rows.put(
                            Family.ANNOTATIONS, key, annotation.withContent(other).encode(key))));
      }
    };
  }
}
