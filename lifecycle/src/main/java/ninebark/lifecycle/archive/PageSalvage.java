package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.provider.DamagedObjectException;

/**
 * Finds the pages of a run whose table is damaged, in an archive of feature level 1. Such a table
 * has no mirror, and one changed bit in it would cost all objects of the run.
 *
 * <p>The writer puts the pages of a run directly before its table, and each sealed record begins
 * with a magic number. So the search goes backwards from the table, also into the writer's previous
 * packs, until it has as many entries as the manifest counts, or meets another kind of record. The
 * pages are authentic, but no digest proves that they belong to this run. So only a restore uses
 * them, and it reports the damage all the same. It uses none under a replaced root key, whose
 * holder can forge pages.
 *
 * <p>Threads: one.
 */
final class PageSalvage {
  /** Consecutive pieces overlap by so many bytes, so that none splits a magic number. */
  private static final int OVERLAP_BYTES = 8;

  private static final int MAX_PAGE_BYTES = 16 << 20;

  private final Archive archive;
  private final Manifest.Run run;
  private final Deque<Manifest.PageReference> pages = new ArrayDeque<>();
  private long entryCount;

  PageSalvage(Archive archive, Manifest.Run run) {
    this.archive = archive;
    this.run = run;
  }

  /** Returns the number of entries in the pages that were found. */
  long entryCount() {
    return entryCount;
  }

  /**
   * Returns true if the pages could only be saved with a key file in which their key is the newest.
   */
  boolean needsOlderKey() {
    var table = run.table().getFirst();
    return table.mirror().isEmpty() && archive.hasReplacedKey(table.pack());
  }

  /** Returns the last pages of the run, in their order; all of them unless more is damaged. */
  List<Manifest.PageReference> find() throws IOException {
    var table = run.table().getFirst();
    try {
      boolean hasMore =
          table.mirror().isEmpty() && !needsOlderKey() && addPages(table.pack(), table.offset());
      for (var pack = archive.names().packBefore(table.pack());
          hasMore && pack.isPresent();
          pack = archive.names().packBefore(pack.get())) {
        hasMore = addPages(pack.get(), lengthOf(pack.get()) - ArchiveFormat.TRAILER_BYTES);
      }
    } catch (DamagedObjectException _) {
      // The caller reports how many entries are missing.
    }
    return List.copyOf(pages);
  }

  private int lengthOf(StripeId pack) throws IOException {
    var name = ArchiveFormat.name(pack);
    return archive
        .provider()
        .search(
            name,
            "",
            object ->
                Optional.of(Math.clamp(object.length(), 0, PackWriter.MAX_BYTES))
                    .filter(_ -> object.name().equals(name)))
        .orElseThrow(() -> new DamagedObjectException(name, "is missing"));
  }

  /** Adds the pages that end at an offset. Returns true if earlier pages are in another pack. */
  private boolean addPages(StripeId pack, int until) throws IOException {
    int end = until;
    for (int start : recordStarts(pack, until).reversed()) {
      if (entryCount >= run.entryCount() || end - start > PackWriter.PIECE_BYTES) {
        return false;
      }
      var sealed = archive.readUnverified(pack, start, end - start);
      var entries =
          ArchiveFormat.PAGE.openUntrusted(
              archive.cipher().ofVersion(archive.cipher().newestVersion()),
              ArchiveFormat.name(pack),
              sealed,
              MAX_PAGE_BYTES);
      if (entries.isEmpty()
          || (!pages.isEmpty()
              && entries.getLast().key().compareTo(pages.getFirst().first()) > 0)) {
        return false;
      }
      var range = new PackRange(pack, start, sealed.length, Sha256.hex(sealed));
      pages.addFirst(
          new Manifest.PageReference(
              entries.getFirst().key(), entries.getLast().key(), List.of(range)));
      entryCount += entries.size();
      end = start;
    }
    return end == 0 && entryCount < run.entryCount();
  }

  private List<Integer> recordStarts(StripeId pack, int until) throws IOException {
    var starts = new ArrayList<Integer>();
    for (int from = 0; from < until; from += PackWriter.PIECE_BYTES) {
      int length = Math.min(PackWriter.PIECE_BYTES + OVERLAP_BYTES, until - from);
      var bytes = archive.readUnverified(pack, from, length);
      for (int at = 0; at < Math.min(length, PackWriter.PIECE_BYTES); at++) {
        if (ArchiveFormat.hasHeadAt(bytes, at)) {
          starts.add(from + at);
        }
      }
    }
    return starts;
  }
}
