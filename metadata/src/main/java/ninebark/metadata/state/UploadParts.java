package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.WorkBudget;
import ninebark.metadata.state.GarbageQueue.PartsHead;

/**
 * The parts of one open upload, from which its completion selects.
 *
 * <p>The rows of 10,000 large parts have a gigabyte of extents, which a completion does not need.
 * So each large row has a <i>summary</i> without extents while the upload is open. What remains is
 * done in steps, after each of which the completion is deferred: it adds the summaries of parts
 * that release 0.3.0 stored, and it discards the parts that the client has left out. Every step
 * checks the whole request again, so only a valid completion discards anything.
 *
 * <p>Threads: one.
 */
final class UploadParts {
  /** The result of checking the list of a completion. */
  sealed interface Selection {
    /** The upload now has only these parts. */
    record Selected(List<PartInfo> parts, long length) implements Selection {}

    /** The completion is refused or deferred. */
    record Stopped(Reply reply) implements Selection {}
  }

  private final Batch batch;
  private final Draft rows;
  private final BucketId bucket;
  private final long content;

  /** A step ends only after it has changed something, so that the next step gets further. */
  private boolean hasProgress;

  UploadParts(Batch batch, BucketId bucket, long content) {
    this.batch = batch;
    this.rows = batch.rows();
    this.bucket = bucket;
    this.content = content;
  }

  /** Adds a part, or replaces the part with the same number. */
  void put(int number, PartRow part) {
    var _ = discard(number);
    GarbageQueue.reference(batch, GarbageQueue.extentsOf(part.content()));
    count(1, part.length());
    var key = RowKeys.part(content, number);
    var value = part.encode(key);
    rows.put(Family.PARTS, key, value);
    summarize(part.info(number), value);
  }

  private void summarize(PartInfo part, byte[] row) {
    if (row.length >= WorkBudget.LARGE_ROW_BYTES && rows.budget().isEnforced()) {
      var key = RowKeys.partSummary(content, part.number());
      var summary =
          new PartRow(
              part.etag(),
              part.length(),
              part.lastModified().toEpochMilli(),
              part.checksums(),
              new Content.Striped(List.of()));
      rows.put(Family.PARTS, key, summary.encode(key));
      hasProgress = true;
    }
  }

  private void deleteSummary(int number) {
    var key = RowKeys.partSummary(content, number);
    if (rows.get(Family.PARTS, key).isPresent()) {
      rows.delete(Family.PARTS, key);
    }
  }

  /** Makes a part garbage, and returns false if there is no part with this number. */
  private boolean discard(int number) {
    var key = RowKeys.part(content, number);
    var part = rows.get(Family.PARTS, key).map(value -> PartRow.decode(key, value));
    if (part.isPresent()) {
      GarbageQueue.discard(batch, part.get().content());
      rows.delete(Family.PARTS, key);
      deleteSummary(number);
      count(-1, -part.get().length());
      hasProgress = true;
    }
    return part.isPresent();
  }

  private void count(int parts, long bytes) {
    PartsHead.read(rows, content).orElseThrow().plus(parts, bytes).write(rows, content);
    batch.countUploads(bucket, 0, bytes);
  }

  private Optional<PartInfo> find(int number) {
    var summaryKey = RowKeys.partSummary(content, number);
    var summary = rows.get(Family.PARTS, summaryKey);
    if (summary.isPresent()) {
      return Optional.of(PartRow.decodeInfo(summaryKey, summary.get(), number));
    }
    var key = RowKeys.part(content, number);
    var row = rows.get(Family.PARTS, key);
    var part = row.map(value -> PartRow.decodeInfo(key, value, number));
    part.ifPresent(found -> summarize(found, row.orElseThrow()));
    return part;
  }

  private boolean hasStepEnded() {
    return hasProgress && rows.budget().isSpent();
  }

  /** Checks the parts that a completion lists, and discards all others. */
  Selection select(List<Command.CompletedPart> listed) {
    if (listed.isEmpty()) {
      return new Selection.Stopped(new Reply.CompleteUpload.InvalidPart(1));
    }
    var parts = new ArrayList<PartInfo>(listed.size());
    int before = 0;
    for (var requested : listed) {
      if (hasStepEnded()) {
        return new Selection.Stopped(new Reply.Deferred());
      }
      var part = find(requested.number()).filter(found -> found.etag().equals(requested.etag()));
      if (part.isEmpty() || requested.number() <= before) {
        return new Selection.Stopped(new Reply.CompleteUpload.InvalidPart(requested.number()));
      }
      parts.add(part.get());
      before = requested.number();
    }
    for (var part : parts.subList(0, parts.size() - 1)) {
      if (part.length() < KeyspaceState.MIN_PART_BYTES) {
        return new Selection.Stopped(
            new Reply.CompleteUpload.PartTooSmall(part.number(), part.length(), part.etag()));
      }
    }
    return discardOthers(parts)
        ? new Selection.Selected(parts, parts.stream().mapToLong(PartInfo::length).sum())
        : new Selection.Stopped(new Reply.Deferred());
  }

  /** Returns false if the step has ended first. A scan would read the selected rows too. */
  private boolean discardOthers(List<PartInfo> parts) {
    var selected = parts.stream().map(PartInfo::number).collect(Collectors.toSet());
    long left = PartsHead.read(rows, content).orElseThrow().parts() - parts.size();
    for (int number = 1; number <= PartInfo.MAX_NUMBER && left > 0; number++) {
      if (hasStepEnded()) {
        return false;
      }
      if (!selected.contains(number) && discard(number)) {
        left--;
      }
    }
    return true;
  }

  /** Makes the selected parts those of an object, which finds them by their offsets. */
  void complete(List<PartInfo> parts) {
    long offset = 0;
    for (var part : parts) {
      deleteSummary(part.number());
      KeyspaceState.putPartOffset(rows, content, part.number(), offset);
      offset += part.length();
    }
    new PartsHead(parts.size(), offset, 0).write(rows, content);
  }
}
