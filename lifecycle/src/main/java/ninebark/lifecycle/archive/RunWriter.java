package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.record.RecordCodec;

/**
 * Writes one sorted run of the catalog. Its pages are listed in a table. If that table grows too
 * large, it is written and becomes a page of a higher table, as in a B-tree. So writers and readers
 * hold a few small tables, whatever the size of the run. Threads: one.
 */
final class RunWriter {
  private static final RecordCodec<CatalogEntry> ENTRY = RecordCodec.of(CatalogEntry.class);

  private final PackWriter packs;
  private final WriterLimits limits;
  private final List<CatalogEntry> page = new ArrayList<>();

  /** The open table of each height; the first lists pages of entries. */
  private final List<Table> tables = new ArrayList<>(List.of(new Table()));

  private int pageBytes;
  private long entryCount;

  private static final class Table {
    final List<Manifest.PageReference> pages = new ArrayList<>();
    final PackSizes ends = new PackSizes();

    void reference(PackRange range) {
      range.packs().forEach(pack -> ends.merge(pack, range.end(), Math::max));
    }
  }

  RunWriter(PackWriter packs, WriterLimits limits) {
    this.packs = packs;
    this.limits = limits;
  }

  /**
   * Returns a writer whose run begins with the entries of a finished run. Reads only its top table.
   */
  static RunWriter continuing(
      Archive archive, Manifest.Run run, PackWriter packs, WriterLimits limits) throws IOException {
    var writer = new RunWriter(packs, limits);
    while (writer.tables.size() <= run.height()) {
      writer.tables.add(new Table());
    }
    var top = writer.tables.getLast();
    top.pages.addAll(RunTableFormat.readPacks(archive.table(run.table()), top.ends));
    writer.entryCount = run.entryCount();
    return writer;
  }

  /** Adds an entry whose key is not before that of the last one. */
  void add(CatalogEntry entry) throws IOException {
    page.add(entry);
    entryCount++;
    entry.item().blobs().forEach(blob -> tables.getFirst().reference(blob.range()));
    pageBytes += ENTRY.encode(entry).length;
    if (pageBytes >= limits.pageBytes()) {
      endPage();
    }
  }

  long entryCount() {
    return entryCount;
  }

  private void endPage() throws IOException {
    if (!page.isEmpty()) {
      var ranges = packs.add(ArchiveFormat.PAGE, page);
      addPage(0, new Manifest.PageReference(page.getFirst().key(), page.getLast().key(), ranges));
      page.clear();
      pageBytes = 0;
    }
  }

  private void addPage(int height, Manifest.PageReference reference) throws IOException {
    if (height == tables.size()) {
      tables.add(new Table());
    }
    var table = tables.get(height);
    table.pages.add(reference);
    reference.ranges().forEach(table::reference);
    if (table.pages.size() >= limits.tablePageCount()
        || table.ends.count() >= limits.tablePackCount()) {
      endTable(height);
    }
  }

  private void endTable(int height) throws IOException {
    var table = tables.set(height, new Table());
    if (!table.pages.isEmpty()) {
      addPage(
          height + 1,
          new Manifest.PageReference(
              table.pages.getFirst().first(), table.pages.getLast().last(), write(table)));
    }
  }

  private List<PackRange> write(Table table) throws IOException {
    try (var ends = table.ends) {
      return packs.addTable(table.pages, ends);
    }
  }

  /** Returns the run; empty if it has no entries. */
  Optional<Manifest.Run> finish() throws IOException {
    endPage();
    for (int height = 0; height < tables.size() - 1; height++) {
      endTable(height);
    }
    return entryCount == 0
        ? Optional.empty()
        : Optional.of(new Manifest.Run(write(tables.getLast()), entryCount, tables.size() - 1));
  }
}
