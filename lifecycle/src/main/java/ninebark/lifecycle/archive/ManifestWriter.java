package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketView;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Query;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.provider.Provider;

/**
 * Brings an archive up to date in rounds, each of which writes at most one manifest.
 *
 * <ol>
 *   <li>{@link CatalogRuns} compacts the catalog of the last manifest.
 *   <li>{@link ChangedKeys} finds the keys that have changed, {@link RequestedWork} adds others,
 *       and {@link KeyArchiver} writes them to a new run.
 *   <li>{@link SettingsArchiver} writes the settings and identities that have changed.
 *   <li>{@link ManifestChain} uploads the manifest. It comes last, so a crash leaves only
 *       unreferenced packs.
 * </ol>
 *
 * <p>The manifest has all that the next round needs, so a new writer can continue from it.
 *
 * <p>Threads: one. Invariant: a manifest references only its new packs, those of its predecessor,
 * and those that the index references.
 */
public final class ManifestWriter {
  private final ArchiveSource source;
  private final BucketView<Bucket> allBuckets;
  private final BucketView<ChangeFeed> feeds;
  private final ManifestChain chain;
  private final WriterLimits limits;
  private final RequestedWork requested = new RequestedWork();

  /** The settings of the head; empty if all of them must be written. */
  private Optional<StoreSettings> settings = Optional.empty();

  /** See {@link LargeUploads#parts}. */
  private Map<String, Integer> finishedParts = Map.of();

  /**
   * The result of a round.
   *
   * @param manifest the newest manifest, which is the previous one if nothing has changed
   * @param hasMore true if the round has left work for the next one
   * @param damage the damage in the catalog that the round has met
   */
  public record Result(Manifest manifest, boolean hasMore, Optional<String> damage) {}

  /**
   * @param head the newest manifest of the archive
   */
  public ManifestWriter(
      ArchiveSource source, Provider provider, DataCipher cipher, Optional<Manifest> head) {
    this(source, provider, cipher, head, WriterLimits.DEFAULT);
  }

  ManifestWriter(
      ArchiveSource source,
      Provider provider,
      DataCipher cipher,
      Optional<Manifest> head,
      WriterLimits limits) {
    this.source = source;
    allBuckets =
        BucketView.ofSettings(
            source.index(), bucket -> !bucket.name().equals(SnapshotNames.BUCKET));
    feeds = BucketView.ofFeeds(source.index(), _ -> true);
    this.limits = limits;
    chain = new ManifestChain(source, provider, cipher, head);
  }

  public ManifestChain chain() {
    return chain;
  }

  public RequestedWork requested() {
    return requested;
  }

  /**
   * Runs one round.
   *
   * @param keep the retention of the archive's restore points
   * @param lockedUntil as for {@link Provider#create}
   */
  public Result write(Instant now, Duration keep, Optional<Instant> lockedUntil)
      throws IOException {
    return new Round(now, lockedUntil).write(keep);
  }

  /** The work for one manifest. */
  private final class Round {
    /** A deleted version stays at the provider until the next full run has expired. */
    private static final int FULL_RUNS_PER_RETENTION = 4;

    private final Optional<Manifest> head = chain.head();
    private final Map<Long, BucketProgress> lastProgress =
        head.map(Manifest::progress).orElse(Map.of());
    private final Map<Long, BucketProgress> progress = new HashMap<>();
    private final long beganNanos = System.nanoTime();
    private final Instant time;

    /** Decides what is due although nothing has changed. */
    private final Instant scheduled;

    private final Instant now;
    private final Optional<Instant> lockedUntil;
    private final PackWriter data;

    /** Records have packs of their own, so that the objects of a lost pack can be named. */
    private final PackWriter records;

    private final CatalogRuns runs;

    Round(Instant now, Optional<Instant> lockedUntil) {
      this.now = now;
      this.lockedUntil = lockedUntil;
      time = chain.nextTime(now);
      scheduled = source.index().activity().forSchedule(time);
      var archive = chain.openArchive();
      data = new PackWriter(archive, time, lockedUntil, 1);
      records = new PackWriter(archive, time, lockedUntil, 2);
      runs = new CatalogRuns(archive, head, records, limits, requested);
    }

    Result write(Duration keep) throws IOException {
      long lastBucket = source.index().query(new Query.ReadLastBucket());
      var buckets = includedBuckets();
      boolean beginsFullRun =
          runs.compact(buckets, scheduled.minus(keep.dividedBy(FULL_RUNS_PER_RETENTION)));
      var known = settings.filter(_ -> !beginsFullRun && !requested.needsRepair());
      boolean isBehind = addChanges(buckets);
      // After the objects, so that their KMS keys are included.
      var current =
          new SettingsArchiver(source, allBuckets, records).archive(buckets, lastBucket, known);
      var place =
          known.equals(Optional.of(current))
              ? head.orElseThrow().settings()
              : records.add(ArchiveFormat.SETTINGS, current);
      var packs = new HashMap<>(data.finish());
      packs.putAll(records.finish());
      boolean isComplete =
          !isBehind
              && !runs.hasDamage()
              && progress.values().stream().allMatch(bucket -> bucket.owedScanCount() == 0);
      var duration = Duration.ofNanos(System.nanoTime() - beganNanos);
      var next =
          new Manifest(
              source.store(),
              time,
              time.plus(duration),
              head.map(Manifest::time),
              isComplete,
              place,
              runs.list(),
              beginsFullRun ? time : head.orElseThrow().merged(),
              packs,
              progress,
              Optional.of(keep).filter(_ -> source.tier().isEmpty()),
              chain.lineage(now.plus(duration), false),
              runs.rewrite());
      var newest = isNeeded(next) ? chain.upload(next, lockedUntil) : head.orElseThrow();
      settings = Optional.of(current);
      requested.finish();
      if (runs.needsRepair()) {
        requested.repair();
      }
      return new Result(newest, isBehind || hasUnfinishedWork(next), runs.damage());
    }

    /**
     * Leaves out the buckets that a restore has created, which join the archive when their hold
     * ends. Their progress records that, so that no reader takes the manifest for the whole store.
     */
    private List<Bucket> includedBuckets() throws IOException {
      var included = new ArrayList<Bucket>();
      for (var bucket : allBuckets.list()) {
        if (bucket.isHeld() && lastProgressOf(bucket).isEmpty()) {
          progress.put(bucket.id().value(), BucketProgress.LEFT_OUT);
        } else {
          included.add(bucket);
        }
      }
      return included;
    }

    private Optional<BucketProgress> lastProgressOf(Bucket bucket) {
      return Optional.ofNullable(lastProgress.get(bucket.id().value()))
          .filter(last -> !last.equals(BucketProgress.LEFT_OUT));
    }

    /** Adds a run with the changed keys. Returns true if changes were left for the next round. */
    private boolean addChanges(List<Bucket> buckets) throws IOException {
      var run = new RunWriter(records, limits);
      var changes =
          new ChangedKeys(
              source,
              runs.catalog(),
              requested.retired(),
              time,
              limits,
              head.map(Manifest::waitingCount).orElse(0));
      changes.watchAll(buckets, feeds);
      var uploads = new LargeUploads(limits, runs::catalog, lastProgress, finishedParts);
      var archiver =
          new KeyArchiver(
              source,
              runs::catalog,
              head.map(Manifest::time).orElse(Instant.MIN),
              requested.retired(),
              data,
              run,
              uploads);
      for (var bucket : buckets) {
        long id = bucket.id().value();
        var before = lastProgressOf(bucket).orElse(BucketProgress.NEW);
        if (bucket.isHeld()) {
          // The archive keeps the bucket as it was, and a scan catches up after the hold.
          progress.put(id, before.paused());
          continue;
        }
        var keys = requested.keysOf(id);
        var after = changes.collect(bucket.id(), requested.withScan(before), keys);
        var unreadable = new ArrayList<String>();
        var waiting = new ArrayList<String>();
        for (var key : keys) {
          switch (archiver.add(key)) {
            case ARCHIVED -> {}
            case UNREADABLE -> unreadable.add(key.key());
            case WAITING -> waiting.add(key.key());
          }
        }
        progress.put(id, after.withUnfinished(unreadable, waiting));
      }
      uploads.finish(run);
      finishedParts = uploads.parts();
      run.finish().ifPresent(runs::add);
      return changes.isBehind();
    }

    private boolean isNeeded(Manifest next) {
      return requested.isManifestDue()
          || !next.newPacks().isEmpty()
          || head.filter(last ->
                  last.progress().equals(next.progress())
                      && last.keep().equals(next.keep())
                      && last.rewrite().equals(next.rewrite())
                      && last.runs().equals(next.runs())
                      && last.isComplete() == next.isComplete()
                      && last.time().plus(ManifestChain.IDLE_INTERVAL).isAfter(scheduled))
              .isEmpty();
    }

    private static boolean hasUnfinishedWork(Manifest next) {
      return next.rewrite().isPresent()
          || next.waitingCount() > 0
          || next.progress().values().stream()
              .filter(bucket -> !bucket.isPaused())
              .anyMatch(bucket -> bucket.scanAfter().isPresent() && bucket.unreadable().isEmpty());
    }
  }
}
