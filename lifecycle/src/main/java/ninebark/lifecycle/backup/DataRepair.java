package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.metadata.Command;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionState;
import ninebark.metadata.pack.Packer;
import ninebark.metadata.pack.VersionExtents;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.UnreadableException;

/**
 * Replaces the unreadable stripes of an existing version by those of an archive. It works on locked
 * versions too. Threads: one.
 */
final class DataRepair {
  /** Further stripes are left to the next restore. */
  private static final int MAX_STRIPES = 100_000;

  private final VersionImport version;
  private final VersionImport.Bytes bytes;
  private final Map<StoredForm, Packer.Source> unreadable = new HashMap<>();
  private long unreadableCount;
  private long repairedCount;

  DataRepair(VersionImport version, VersionImport.Bytes bytes) {
    this.version = version;
    this.bytes = bytes;
  }

  /** Reads all data of the version. */
  void findUnreadable() throws IOException {
    VersionExtents.forEach(
        version.target().index(),
        version.bucket().id(),
        List.of(VersionState.of(version.info()).name()),
        (_, holder, row) -> {
          for (var extent : row.extents()) {
            try {
              long _ = version.target().stripes().storedCrc32c(extent);
            } catch (UnreadableException _) {
              if (++unreadableCount <= MAX_STRIPES) {
                unreadable.put(
                    StoredForm.of(extent),
                    new Packer.Source(holder.partition(), row.reference(), extent));
              }
            }
          }
        });
  }

  /** Takes those blobs that are unreadable here. */
  void offer(List<Blob> blobs) throws IOException {
    for (var blob : blobs) {
      if (blob.stripe().filter(unreadable::containsKey).isPresent()) {
        replace(blob.stripe().get(), version.store(blob, bytes));
      } else if (blob.stripe().isEmpty() && !unreadable.isEmpty()) {
        // The body may have moved from the index into a pack since it was archived.
        var body = new ShortBody(bytes.of(blob));
        if (DataCipher.bodyLength(body.encrypted()) > 0 && unreadable.containsKey(body.form())) {
          replace(body.form(), version.store(body));
        }
      }
    }
  }

  private void replace(StoredForm form, List<Extent> copy) throws IOException {
    var lost = unreadable.remove(form);
    var move = new Command.ExtentMove(lost.reference(), List.of(lost.extent()), copy);
    if (!move.to().equals(move.from())) {
      var _ =
          version.submit(
              new Command.MoveStripes(lost.partition(), List.of(move)),
              Reply.MoveStripes.Moved.class);
      repairedCount++;
    }
  }

  /** Returns true if data was replaced. Fails if some is still unreadable. */
  boolean finish() throws IOException {
    if (repairedCount < unreadableCount) {
      throw new VersionImport.RefusedException(
          "its data here is unreadable, and could not be replaced; delete that version, and repeat the restore");
    }
    return repairedCount > 0;
  }
}
