package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.Bucket;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The runs of the catalog during one round, and their compaction.
 *
 * <p>Each round adds a run with its changes. When there are too many runs, the newest ones are
 * merged. From time to time, all runs are rewritten into a <i>full run</i>, which drops deleted
 * versions and so releases their packs. That takes several rounds, and {@link Manifest.Rewrite}
 * carries its position from one round to the next.
 *
 * <p>A merge skips damaged pages. It then requests a repair, whose scans archive the lost keys
 * again. Threads: one.
 */
final class CatalogRuns {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogRuns.class);
  private static final int MAX_RUNS = 12;
  private static final CatalogKey FIRST_KEY = new CatalogKey(0, "");

  private final Archive archive;
  private final Optional<Manifest> head;
  private final PackWriter records;
  private final WriterLimits limits;
  private final RequestedWork requested;
  private final List<Manifest.Run> runs;
  private Optional<Manifest.Rewrite> rewrite;
  private Optional<String> damage = Optional.empty();

  /** True if the full run of this round may have damage, so that a further one must follow. */
  private boolean isRepairOwed;

  private boolean hasDamage;

  CatalogRuns(
      Archive archive,
      Optional<Manifest> head,
      PackWriter records,
      WriterLimits limits,
      RequestedWork requested) {
    this.archive = archive;
    this.head = head;
    this.records = records;
    this.limits = limits;
    this.requested = requested;
    runs = new ArrayList<>(head.map(Manifest::runs).orElse(List.of()));
    rewrite = head.flatMap(Manifest::rewrite);
  }

  List<Manifest.Run> list() {
    return List.copyOf(runs);
  }

  void add(Manifest.Run run) {
    runs.add(run);
  }

  Optional<Manifest.Rewrite> rewrite() {
    return rewrite;
  }

  /** Describes the last damage that this round has met, even if a merge has removed it since. */
  Optional<String> damage() {
    return damage;
  }

  /** Returns true if the runs still have a page that could not be read. */
  boolean hasDamage() {
    return hasDamage;
  }

  /** Returns true if the next round must repair the catalog. */
  boolean needsRepair() {
    return hasDamage || isRepairOwed;
  }

  /**
   * Does this round's share of the compaction, and returns true if it has begun a full run.
   *
   * @param buckets the entries of all other buckets are dropped
   * @param dueUntil a full run is due unless the last one began after this time
   */
  boolean compact(List<Bucket> buckets, Instant dueUntil) throws IOException {
    if (rewrite.filter(Manifest.Rewrite::needsRepair).isPresent()) {
      requested.repair();
    }
    isRepairOwed = requested.needsRepair() && rewrite.isPresent();
    boolean beginsRewrite = rewrite.isEmpty() && isFullRunDue(dueUntil);
    if (beginsRewrite) {
      rewrite = Optional.of(new Manifest.Rewrite(runs.size(), Optional.empty(), FIRST_KEY, false));
    }
    if (rewrite.isPresent()) {
      continueRewrite(rewrite.get(), buckets);
    }
    int fixedCount = rewrite.map(Manifest.Rewrite::runCount).orElse(0);
    if (runs.size() - fixedCount >= MAX_RUNS) {
      merge(firstSmallRun(fixedCount), buckets);
    }
    return beginsRewrite;
  }

  private boolean isFullRunDue(Instant dueUntil) {
    // An archive of feature level 1 gets the second copy of its catalog from a full run.
    return requested.needsRepair()
        || head.filter(last -> last.settings().getFirst().mirror().isPresent())
            .filter(last -> last.merged().isAfter(dueUntil))
            .isEmpty();
  }

  /** Returns a new cursor over all runs. */
  Catalog catalog() {
    return catalog(runs);
  }

  private Catalog catalog(List<Manifest.Run> of) {
    return new Catalog(archive, of, this::noteDamage);
  }

  private void noteDamage(String found) {
    LOG.warn("archive: {}; it is written again", found);
    damage = Optional.of(found);
    hasDamage = true;
  }

  /**
   * Returns the start of the newest runs, of which none is larger than its successors together.
   *
   * @param fixedCount so many of the oldest runs are left out
   */
  private int firstSmallRun(int fixedCount) {
    int first = runs.size() - 2;
    long count = runs.getLast().entryCount() + runs.get(first).entryCount();
    while (first > fixedCount && runs.get(first - 1).entryCount() <= count) {
      count += runs.get(--first).entryCount();
    }
    return first;
  }

  /** Adds the next entries to the full run, and lets it replace the old runs when it has all. */
  private void continueRewrite(Manifest.Rewrite state, List<Bucket> buckets) throws IOException {
    var old = runs.subList(0, state.runCount());
    var from = state.next();
    var run = new RunWriter(records, limits);
    if (state.written().isPresent()) {
      try {
        run = RunWriter.continuing(archive, state.written().get(), records, limits);
      } catch (DamagedObjectException lost) {
        noteDamage(Failures.describe(lost));
        from = FIRST_KEY;
      }
    }
    var catalog = catalog(old);
    var next = copy(catalog, buckets, from, limits.rewriteEntryCount(), run, true);
    if (next.isEmpty()) {
      replace(old, catalog, run);
      rewrite = Optional.empty();
    } else {
      isRepairOwed |= hasDamage;
      if (hasDamage) {
        requested.repair();
      }
      rewrite =
          Optional.of(
              new Manifest.Rewrite(state.runCount(), run.finish(), next.get(), isRepairOwed));
    }
  }

  private void merge(int first, List<Bucket> buckets) throws IOException {
    var old = runs.subList(first, runs.size());
    var catalog = catalog(old);
    var run = new RunWriter(records, limits);
    var _ = copy(catalog, buckets, FIRST_KEY, Long.MAX_VALUE, run, first == 0);
    replace(old, catalog, run);
  }

  /**
   * Copies whole keys until it has read so many entries. Returns the next key; empty at the end.
   *
   * @param isOldest true if no older run can have a key that was removed
   */
  private Optional<CatalogKey> copy(
      Catalog catalog,
      List<Bucket> buckets,
      CatalogKey from,
      long maxCount,
      RunWriter run,
      boolean isOldest)
      throws IOException {
    long count = 0;
    var last = from;
    for (var bucket : buckets) {
      if (bucket.id().value() < from.bucket()) {
        continue;
      }
      catalog.select(bucket.id(), "");
      if (bucket.id().value() == from.bucket()) {
        catalog.skipTo(from.key());
      }
      for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
        if (count++ >= maxCount && !entry.get().key().equals(last)) {
          return Optional.of(entry.get().key());
        }
        last = entry.get().key();
        if (!isOldest || !(entry.get().item() instanceof Item.Removed)) {
          run.add(entry.get());
        }
      }
    }
    return Optional.empty();
  }

  /** Finishes a run that has the keys of the old runs, and puts it in their place. */
  private void replace(List<Manifest.Run> old, Catalog catalog, RunWriter run) throws IOException {
    LargeUploads.keep(catalog, head.map(Manifest::progress).orElse(Map.of()), run);
    old.clear();
    run.finish().ifPresent(old::add);
    records.upload();
    // The merged run has no damage, and the scans replace what it lacks.
    if (hasDamage) {
      requested.repair();
    }
    hasDamage = false;
  }
}
