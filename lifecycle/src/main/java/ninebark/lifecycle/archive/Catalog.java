package ninebark.lifecycle.archive;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import ninebark.metadata.BucketId;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.provider.DamagedObjectException;

/**
 * A forward cursor over the merged runs of a manifest. It holds one page of each run, and the
 * tables above it. Threads: one.
 */
public final class Catalog {
  private static final CatalogKey END = new CatalogKey(LargeUploads.BUCKET, "");

  private final Archive archive;
  private final Consumer<String> damage;

  /** Newest first. */
  private final List<RunCursor> runs;

  private CatalogKey from = new CatalogKey(0, "");
  private CatalogKey until = END;
  private Predicate<StripeId> isRead = _ -> true;

  /** The key that is being read, and the run that has it. */
  private Optional<Position> position = Optional.empty();

  private record Position(CatalogKey key, RunCursor run) {}

  /**
   * @param damage receives the unreadable parts of the catalog, which are skipped
   */
  public Catalog(Archive archive, List<Manifest.Run> runs, Consumer<String> damage) {
    this.archive = archive;
    this.damage = damage;
    this.runs = runs.reversed().stream().map(RunCursor::new).toList();
  }

  Archive archive() {
    return archive;
  }

  /** Limits the cursor to a range of keys, both included, behind those that were read. */
  public void select(CatalogKey first, CatalogKey last) {
    from = first;
    until = last;
    position = Optional.empty();
  }

  /** Limits the cursor to a prefix behind the keys that were read. */
  public void select(BucketId bucket, String prefix) {
    var highest = Character.toString(Character.MAX_CODE_POINT).repeat(ObjectKey.MAX_BYTES / 4);
    select(
        new CatalogKey(bucket.value(), prefix), new CatalogKey(bucket.value(), prefix + highest));
  }

  /** Selects all entries, including the pieces of {@linkplain LargeUploads unfinished uploads}. */
  void selectAll() {
    select(
        new CatalogKey(0, ""),
        new CatalogKey(LargeUploads.BUCKET, Character.toString(Character.MAX_CODE_POINT)));
  }

  /** Skips the pages, and the tables below the top of a run, that begin in other packs. */
  void readOnlyFrom(Predicate<StripeId> packs) {
    isRead = packs;
  }

  /** Skips the selected keys before a key of the selected bucket. */
  public void skipTo(String key) {
    select(new CatalogKey(from.bucket(), key), until);
  }

  /** Returns the next entry, without moving on. */
  public Optional<CatalogEntry> peek() throws IOException {
    if (position.isPresent()) {
      var key = position.get().key;
      var same = position.get().run.peek().filter(entry -> entry.key().equals(key));
      if (same.isPresent()) {
        return same;
      }
      select(new CatalogKey(key.bucket(), key.key() + "\0"), until);
    }
    Optional<CatalogEntry> lowest = Optional.empty();
    for (var run : runs) {
      var entry = run.peek();
      if (entry.isPresent()
          && (lowest.isEmpty() || entry.get().key().compareTo(lowest.get().key()) < 0)) {
        lowest = entry;
        position = Optional.of(new Position(entry.get().key(), run));
      }
    }
    return lowest;
  }

  public Optional<CatalogEntry> next() throws IOException {
    return nextIf(_ -> true);
  }

  /** Returns the next entry and moves on, if the entry meets a condition. */
  public Optional<CatalogEntry> nextIf(Predicate<CatalogEntry> condition) throws IOException {
    var entry = peek().filter(condition);
    if (entry.isPresent()) {
      position.orElseThrow().run.entries.removeFirst();
    }
    return entry;
  }

  /** Returns the next part of the version that was just read. */
  public CatalogEntry.Item.Part nextPart(ObjectInfo of) throws IOException {
    return (CatalogEntry.Item.Part)
        nextIf(entry ->
                entry.key().key().equals(of.key().value())
                    && entry.item() instanceof CatalogEntry.Item.Part part
                    && part.version().equals(of.version()))
            .orElseThrow(() -> new DamagedObjectException("catalog", "lacks a part"))
            .item();
  }

  /** Returns the next annotation of the version that was just read. */
  public CatalogEntry.Item.Annotation nextAnnotation(ObjectInfo of) throws IOException {
    return (CatalogEntry.Item.Annotation)
        nextIf(entry ->
                entry.key().key().equals(of.key().value())
                    && entry.item() instanceof CatalogEntry.Item.Annotation note
                    && note.version().equals(of.version()))
            .orElseThrow(() -> new DamagedObjectException("catalog", "lacks an annotation"))
            .item();
  }

  /** A page that was not read yet: a table if its height is above 0, and otherwise entries. */
  private record Page(Manifest.PageReference reference, int height) {}

  private final class RunCursor {
    private final Manifest.Run run;
    private final Deque<Page> pages = new ArrayDeque<>();
    private final Deque<CatalogEntry> entries = new ArrayDeque<>();
    private boolean isOpen;

    RunCursor(Manifest.Run run) {
      this.run = run;
    }

    Optional<CatalogEntry> peek() throws IOException {
      if (!isOpen) {
        open();
      }
      while (true) {
        while (!entries.isEmpty() && entries.getFirst().key().compareTo(from) < 0) {
          entries.removeFirst();
        }
        if (!entries.isEmpty()
            || pages.isEmpty()
            || pages.getFirst().reference.first().compareTo(until) > 0) {
          return Optional.ofNullable(entries.peekFirst())
              .filter(entry -> entry.key().compareTo(until) <= 0);
        }
        var page = pages.removeFirst();
        if (page.reference.last().compareTo(from) >= 0
            && isRead.test(page.reference.ranges().getFirst().pack())) {
          load(page);
        }
      }
    }

    private void open() throws IOException {
      try {
        expand(run.table(), run.height());
      } catch (DamagedObjectException lost) {
        damage.accept(
            "%s, so %d records of the catalog are unknown, and objects may be missing or older"
                .formatted(lost.getMessage(), run.entryCount()));
      }
      isOpen = true;
    }

    private void expand(List<PackRange> table, int height) throws IOException {
      for (var reference : RunTableFormat.readPages(archive.table(table)).reversed()) {
        pages.addFirst(new Page(reference, height));
      }
    }

    private void load(Page unread) throws IOException {
      var page = unread.reference;
      try {
        if (unread.height > 0) {
          expand(page.ranges(), unread.height - 1);
        } else {
          entries.addAll(archive.read(ArchiveFormat.PAGE, page.ranges()));
        }
      } catch (DamagedObjectException lost) {
        damage.accept(
            "%s, so keys from '%s' to '%s' may be missing or older"
                .formatted(lost.getMessage(), page.first().key(), page.last().key()));
      }
    }
  }
}
