package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.ShortBody;

/** Reads the bodies of small objects for re-encoding, and replaces them by blobs of a pack. */
final class InlineBodies {
  /** Keeps a page below a mebibyte. */
  private static final int VERSIONS_PER_PAGE = 50;

  private InlineBodies() {}

  static Query.Bodies read(Rows rows, Query.ReadBodies read) {
    var bounds = PartitionState.boundsOf(rows);
    var found = new ArrayList<Query.Body>();
    int count = 0;
    for (var name : read.versions()) {
      if (count == VERSIONS_PER_PAGE
          || (count > 0 && !bounds.contains(new KeyPosition(read.bucket(), name.key())))) {
        break;
      }
      count++;
      var version = find(new KeyVersions(rows, read.bucket(), name.key()), name);
      if (version.isPresent()
          && version.get().row().place() instanceof ObjectRow.Place.Inline(long number)) {
        var key = RowKeys.content(number);
        if (RecordRow.CONTENT.decode(key, rows.get(Family.CONTENTS, key).orElseThrow())
            instanceof Content.Inline(var bytes)) {
          found.add(
              new Query.Body(
                  name,
                  version.get().row().info(name.key()).encodingClass(),
                  number,
                  new ShortBody(bytes)));
        }
      }
    }
    return new Query.Bodies(bounds.number(), count, found);
  }

  static Reply.MoveStripes move(Batch batch, Command.MoveBodies command) {
    var moves = command.moves();
    if (KeyspaceState.isTooLate(batch, moves.stream().map(Command.BodyMove::to).toList())) {
      return new Reply.MoveStripes.BelowGcWatermark();
    }
    var bucket = batch.bucket(command.bucket());
    // A merge renumbers the contents, and until a split is trimmed, a row may belong elsewhere.
    if (bucket.isEmpty()
        || command.partition() != batch.bounds().number()
        || !PartitionTrim.isDone(batch.rows())) {
      return new Reply.MoveStripes.ReferenceChanged();
    }
    var skipped = new ArrayList<Integer>();
    for (int at = 0; at < moves.size(); at++) {
      if (!replace(batch, bucket.get(), moves.get(at))) {
        skipped.add(at);
      }
    }
    return skipped.size() == moves.size()
        ? new Reply.MoveStripes.ReferenceChanged()
        : new Reply.MoveStripes.Moved(skipped);
  }

  private static boolean replace(Batch batch, Bucket bucket, Command.BodyMove move) {
    var name = move.version();
    var stack = new VersionStack(batch, bucket, name.key());
    var version =
        find(stack.versions(), name)
            .filter(found -> found.row().place().equals(new ObjectRow.Place.Inline(move.content())))
            .filter(found -> found.row().length() == move.to().length());
    // A rename to another partition has begun with the body, so it has protected no stripe.
    if (version.isEmpty() || Transfers.find(batch.rows(), bucket.id(), name.key()).isPresent()) {
      return false;
    }
    var content = new Content.Striped(List.of(move.to()));
    GarbageQueue.reference(batch, content.extents());
    long number = batch.nextContent();
    var key = RowKeys.content(number);
    batch.rows().put(Family.CONTENTS, key, RecordRow.CONTENT.encode(key, content));
    stack.replaceBytes(
        version.get(), version.get().row().withPlace(new ObjectRow.Place.Striped(number)));
    return true;
  }

  private static Optional<StoredVersion.ObjectVersion> find(
      KeyVersions versions, Query.VersionName name) {
    return versions
        .find(new VersionSelector.Exactly(name.id()))
        .filter(StoredVersion.ObjectVersion.class::isInstance)
        .map(StoredVersion.ObjectVersion.class::cast);
  }
}
