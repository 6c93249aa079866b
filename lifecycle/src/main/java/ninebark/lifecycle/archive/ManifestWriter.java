package ninebark.lifecycle.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.Provider;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings an archive up to date, one manifest at a time. Packs come first and the manifest last, so
 * a crash leaves only unreferenced packs.
 *
 * <p>Threads: one. Invariant: a manifest references only its new packs, those of its predecessor,
 * and those that the index references.
 */
public final class ManifestWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ManifestWriter.class);
  private static final int BUCKETS_PAGE = 1_000;
  private static final int MAX_RUNS = 12;
  private static final int MAX_TOUCHED = 10_000;
  private static final CatalogKey FIRST_KEY = new CatalogKey(0, "");

  /** Leaves two centuries until the first name of a pack that a listing would miss. */
  private static final Instant LATEST_FOREIGN_TIME = Instant.parse("2300-01-01T00:00:00Z");

  /** An idle store writes manifests too, so that a restore shows how recent the archive is. */
  public static final Duration IDLE_INTERVAL = Duration.ofHours(1);

  private final ArchiveSource source;
  private final Provider provider;
  private final DataCipher cipher;

  private final NavigableSet<CatalogKey> touched = new TreeSet<>();

  private Optional<Manifest> head;

  /** The settings of the head; empty if all of them must be written. */
  private Optional<StoreSettings> settings = Optional.empty();

  private Set<StripeId> retired = Set.of();
  private boolean needsScan = true;
  private WriterLimits limits = WriterLimits.DEFAULT;
  private Map<String, Integer> finishedParts = Map.of();
  private boolean needsRepair;
  private boolean hasMore;
  private Optional<Duration> keep = Optional.empty();

  /** The time of the last manifest that was sent. The provider may have it despite a failure. */
  private long sentMillis;

  private Journal journal = _ -> {};
  private OptionalInt keyVersion = OptionalInt.empty();
  private boolean isManifestDue;
  private List<Instant> abandoned = List.of();
  private Optional<String> damage = Optional.empty();

  /** Learns of each manifest before the provider does, and may prevent its upload by failing. */
  public interface Journal {
    void beforeUpload(Manifest manifest) throws IOException;
  }

  /**
   * @param head the newest manifest of the archive
   */
  public ManifestWriter(
      ArchiveSource source, Provider provider, DataCipher cipher, Optional<Manifest> head) {
    this.source = source;
    this.provider = provider;
    this.cipher = cipher;
    this.head = head;
    sentMillis = head.map(last -> last.time().toEpochMilli()).orElse(0L);
  }

  /** Replaces the default sizes, so that a test needs little data. */
  void setLimits(WriterLimits limits) {
    this.limits = limits;
  }

  /** Retires further packs. */
  public void retireAlso(Set<StripeId> packs) {
    if (!packs.isEmpty()) {
      retire(Stream.concat(retired.stream(), packs.stream()).collect(Collectors.toSet()));
    }
  }

  public void setJournal(Journal newJournal) {
    journal = newJournal;
  }

  /** Sets the version of the root key for later manifests. The default is its newest version. */
  public void setKeyVersion(int number) {
    keyVersion = OptionalInt.of(number);
  }

  /** Makes the next round write a manifest, also if nothing has changed. */
  public void requireManifest() {
    isManifestDue = true;
  }

  /**
   * Gives later manifests names after this time, unless it is so late that a forger could use it to
   * push them beyond the last valid name.
   */
  public void continueAfter(Instant time) {
    long limit =
        Math.max(LATEST_FOREIGN_TIME.toEpochMilli(), sentMillis + IDLE_INTERVAL.toMillis());
    if (time.toEpochMilli() <= limit) {
      sentMillis = Math.max(sentMillis, time.toEpochMilli());
    }
  }

  /** Makes the next manifest {@linkplain Manifest.Lineage#abandoned abandon} these manifests. */
  public void abandon(List<Instant> tips) {
    abandoned = List.copyOf(tips);
    tips.forEach(this::continueAfter);
    isManifestDue |= !tips.isEmpty();
  }

  /** Returns the damage in the catalog that the last round has met. */
  public Optional<String> damage() {
    return damage;
  }

  /** Writes the newest manifest again, as its own successor. */
  public Manifest repeat(Instant now, Optional<Instant> lockedUntil) throws IOException {
    return repeat(now, lockedUntil, false);
  }

  /**
   * Repeats the newest manifest as the last one under a version of the root key that was replaced.
   * So a reader or a copy of the server that has only this version learns that the chain goes on.
   */
  public void endKey(Instant now, Optional<Instant> lockedUntil) throws IOException {
    // A holder of the replaced key can occupy the next names.
    new Archive(provider, cipher, source.tier())
        .manifests()
        .forEach(
            Optional.of(Instant.ofEpochMilli(sentMillis)),
            (time, _) -> {
              if (time.toEpochMilli() == sentMillis + 1) {
                sentMillis++;
              }
            });
    var _ = repeat(now, lockedUntil, true);
  }

  private Manifest repeat(Instant now, Optional<Instant> lockedUntil, boolean endsKey)
      throws IOException {
    var last = head.orElseThrow();
    var time = Instant.ofEpochMilli(sentMillis + 1);
    return upload(
        new Manifest(
            last.store(),
            time,
            Collections.max(List.of(time, last.finished())),
            Optional.of(last.time()),
            last.isComplete(),
            last.settings(),
            last.runs(),
            last.merged(),
            Map.of(),
            last.progress(),
            last.keep(),
            lineage(now, endsKey),
            last.rewrite()),
        lockedUntil);
  }

  /**
   * Begins a chain with an incomplete manifest that has no objects, and uploads no pack.
   *
   * @param other provides the settings, which each manifest must have
   */
  public Manifest writeEmpty(Manifest other, Instant now, Optional<Instant> lockedUntil)
      throws IOException {
    var time = Instant.ofEpochMilli(sentMillis + 1);
    return upload(
        new Manifest(
            source.store(),
            time,
            time,
            Optional.empty(),
            false,
            other.settings(),
            List.of(),
            time,
            Map.of(),
            // The store may continue this manifest, and must then scan each bucket from its start.
            other.progress().keySet().stream()
                .collect(Collectors.toMap(id -> id, _ -> BucketProgress.NEW)),
            other.keep(),
            lineage(now, false),
            Optional.empty()),
        lockedUntil);
  }

  private Optional<Manifest.Lineage> lineage(Instant clock, boolean endsKey) {
    return Optional.of(
        new Manifest.Lineage(
            head.map(Manifest::digest).orElse(""), clock, abandoned, endsKey, provider.address()));
  }

  private Manifest upload(Manifest next, Optional<Instant> lockedUntil) throws IOException {
    var manifests = new Archive(provider, cipher, source.tier()).manifests();
    journal.beforeUpload(next);
    sentMillis = Math.max(sentMillis, next.time().toEpochMilli());
    int version = keyVersion.orElseGet(cipher::newestVersion);
    manifests.create(new StoredManifest(next, version), lockedUntil);
    try {
      head = Optional.of(manifests.read(next.time(), version, next.link()::matches).manifest());
    } catch (DamagedObjectException lost) {
      throw new IOException(
          "the provider does not return the manifest that it has just accepted", lost);
    }
    abandoned = List.of();
    return head.orElseThrow();
  }

  public Optional<Manifest> head() {
    return head;
  }

  /** Sets the retention that later manifests record. */
  public void setKeep(Duration retention) {
    keep = Optional.of(retention);
  }

  /** Archives the blobs of these packs again, so that later manifests do not need the packs. */
  public void retire(Set<StripeId> packs) {
    retired = Set.copyOf(packs);
    needsScan |= !packs.isEmpty();
  }

  /**
   * Rewrites the settings and the readable part of the catalog, and scans all buckets for the rest.
   */
  public void repair() {
    needsRepair = true;
  }

  /**
   * Archives a key with the next manifest, although no change feed names it. Ignores it if many are
   * waiting.
   */
  public void touch(BucketId bucket, ObjectKey key) {
    if (touched.size() < MAX_TOUCHED) {
      touched.add(new CatalogKey(bucket.value(), key.value()));
    }
  }

  /** Returns true if the last manifest has left work for the next one. */
  public boolean hasMore() {
    return hasMore;
  }

  /**
   * Archives changes, and returns the newest manifest. That is the previous one if nothing has
   * changed.
   *
   * @param mergeInterval time between full runs, which release the packs of deleted versions
   * @param lockedUntil as for {@link Provider#create}
   */
  public Manifest write(Instant now, Duration mergeInterval, Optional<Instant> lockedUntil)
      throws IOException {
    damage = Optional.empty();
    return new Round(nextTime(now), now, lockedUntil).write(mergeInterval);
  }

  /**
   * Returns the name of the next manifest. Names never go back, so they stay ahead of a clock that
   * was corrected. They then advance at half the speed of the clock until it has caught up, because
   * full runs, scans and the retention are measured by names, and must go on meanwhile.
   */
  private Instant nextTime(Instant now) {
    long millis = Math.max(now.toEpochMilli(), sentMillis + 1);
    var ahead = head.filter(last -> last.lineage().isPresent() && last.time().isAfter(now));
    if (ahead.isPresent()) {
      long step = Duration.between(ahead.get().clock(), now).toMillis() / 2;
      millis =
          Math.max(
              millis, ahead.get().time().toEpochMilli() + Math.min(step, IDLE_INTERVAL.toMillis()));
    }
    return Instant.ofEpochMilli(millis);
  }

  private List<Bucket> buckets() throws IOException {
    var all = new ArrayList<Bucket>();
    List<Bucket> page;
    do {
      page =
          source
              .index()
              .query(
                  new Query.ListAllBuckets(
                      new BucketId(all.isEmpty() ? 0 : all.getLast().id().value() + 1),
                      BUCKETS_PAGE));
      all.addAll(page);
    } while (page.size() == BUCKETS_PAGE);
    all.removeIf(bucket -> bucket.name().equals(SnapshotNames.BUCKET));
    return all;
  }

  /** The work for one manifest. */
  private final class Round {
    private final Archive archive = new Archive(provider, cipher, source.tier());
    private final List<Manifest.Run> runs =
        new ArrayList<>(head.map(Manifest::runs).orElse(List.of()));
    private final Map<Long, BucketProgress> progress = new HashMap<>();
    private final long beganNanos = System.nanoTime();
    private final Instant time;
    private final Instant now;
    private final Optional<Instant> lockedUntil;
    private final PackWriter data;
    private final Map<Long, BucketProgress> lastProgress =
        head.map(Manifest::progress).orElse(Map.of());

    /** Records have packs of their own, so that the objects of a lost pack can be named. */
    private final PackWriter records;

    private Optional<Manifest.Rewrite> rewrite = head.flatMap(Manifest::rewrite);

    /** True if the full run of this round may have damage, so that a further one must follow. */
    private boolean isRepairOwed;

    private boolean hasDamage;
    private boolean isBehind;

    Round(Instant time, Instant now, Optional<Instant> lockedUntil) {
      this.time = time;
      this.now = now;
      this.lockedUntil = lockedUntil;

      data = new PackWriter(archive, time, lockedUntil, 1);
      records = new PackWriter(archive, time, lockedUntil, 2);
    }

    Manifest write(Duration mergeInterval) throws IOException {
      long lastBucket = source.index().query(new Query.ReadLastBucket());
      var buckets = includedBuckets();
      needsRepair |= rewrite.filter(Manifest.Rewrite::needsRepair).isPresent();
      isRepairOwed = needsRepair && rewrite.isPresent();
      boolean beginsRewrite = rewrite.isEmpty() && isFullRunDue(mergeInterval);
      if (beginsRewrite) {
        rewrite =
            Optional.of(new Manifest.Rewrite(runs.size(), Optional.empty(), FIRST_KEY, false));
      }
      if (rewrite.isPresent()) {
        continueRewrite(rewrite.get(), buckets);
      }
      int fixedCount = rewrite.map(Manifest.Rewrite::runCount).orElse(0);
      if (runs.size() - fixedCount >= MAX_RUNS) {
        merge(firstSmallRun(fixedCount), buckets);
      }
      var known = settings.filter(_ -> !beginsRewrite && !needsRepair);
      addChanges(buckets);
      // After the objects, so that their KMS keys are included.
      var current = settings(buckets, lastBucket, known);
      var place =
          known.equals(Optional.of(current))
              ? head.orElseThrow().settings()
              : records.add(ArchiveFormat.SETTINGS, current);
      var packs = new HashMap<>(data.finish());
      packs.putAll(records.finish());
      boolean isComplete =
          !isBehind
              && !hasDamage
              && progress.values().stream().allMatch(bucket -> bucket.owedScanCount() == 0);
      var duration = Duration.ofNanos(System.nanoTime() - beganNanos);
      commit(
          new Manifest(
              source.store(),
              time,
              time.plus(duration),
              head.map(Manifest::time),
              isComplete,
              place,
              runs,
              beginsRewrite ? time : head.orElseThrow().merged(),
              packs,
              progress,
              keep,
              lineage(now.plus(duration), false),
              rewrite));
      settings = Optional.of(current);
      return head.orElseThrow();
    }

    /**
     * Leaves out the buckets that a restore has created, which join the archive when their hold
     * ends. Their progress records that, so that no reader takes the manifest for the whole store.
     */
    private List<Bucket> includedBuckets() throws IOException {
      var included = new ArrayList<Bucket>();
      for (var bucket : buckets()) {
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

    private void commit(Manifest next) throws IOException {
      boolean isIdle =
          next.newPacks().isEmpty()
              && head.filter(
                      last ->
                          last.progress().equals(progress)
                              && last.keep().equals(keep)
                              && last.rewrite().equals(rewrite)
                              && last.runs().equals(runs)
                              && last.isComplete() == next.isComplete()
                              && last.time().plus(IDLE_INTERVAL).isAfter(time))
                  .isPresent();
      if (!isIdle || isManifestDue) {
        var _ = upload(next, lockedUntil);
      }
      isManifestDue = false;
      touched.clear();
      needsScan = false;
      needsRepair = hasDamage || isRepairOwed;
      hasMore =
          isBehind
              || rewrite.isPresent()
              || next.waitingCount() > 0
              || progress.values().stream()
                  .filter(bucket -> !bucket.isPaused())
                  .anyMatch(
                      bucket -> bucket.scanAfter().isPresent() && bucket.unreadable().isEmpty());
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

    private boolean isFullRunDue(Duration mergeInterval) {
      // After an upgrade, a full run gives the whole catalog its second copy.
      return needsRepair
          || head.filter(last -> last.settings().getFirst().mirror().isPresent())
              .filter(last -> last.merged().plus(mergeInterval).isAfter(time))
              .isEmpty();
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
        needsRepair |= hasDamage;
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
    private void replace(List<Manifest.Run> old, Catalog catalog, RunWriter run)
        throws IOException {
      LargeUploads.keep(catalog, lastProgress, run);
      old.clear();
      run.finish().ifPresent(old::add);
      records.upload();
      // The merged run has no damage, and the scans replace what it lacks.
      needsRepair |= hasDamage;
      hasDamage = false;
    }

    private void addChanges(List<Bucket> buckets) throws IOException {
      var run = new RunWriter(records, limits);
      var changes =
          new ChangedKeys(
              source,
              catalog(runs),
              retired,
              time,
              limits,
              head.map(Manifest::waitingCount).orElse(0));
      var uploads = new LargeUploads(limits, () -> catalog(runs), lastProgress, finishedParts);
      var archiver =
          new KeyArchiver(
              source,
              catalog(runs),
              head.map(Manifest::time).orElse(Instant.MIN),
              retired,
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
        var keys =
            new TreeSet<>(touched.subSet(new CatalogKey(id, ""), new CatalogKey(id + 1, "")));
        var after =
            changes.collect(
                bucket.id(),
                needsRepair ? before.afterGap() : needsScan ? before.scanning() : before,
                keys);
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
      isBehind = changes.isBehind();
    }

    private StoreSettings settings(
        List<Bucket> buckets, long lastBucket, Optional<StoreSettings> known) throws IOException {
      var unchanged = new HashMap<Bucket, StoreSettings.OfBucket>();
      known.ifPresent(last -> last.buckets().forEach(each -> unchanged.put(each.bucket(), each)));
      // Versioning or Object Lock may have been turned on for an object of this manifest.
      var newest = buckets().stream().collect(Collectors.toMap(Bucket::id, bucket -> bucket));
      var described = new ArrayList<StoreSettings.OfBucket>();
      for (var listed : buckets) {
        var bucket = newest.getOrDefault(listed.id(), listed);
        described.add(unchanged.containsKey(bucket) ? unchanged.get(bucket) : describe(bucket));
      }
      long epoch =
          source.index().query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
      var identities =
          known.filter(last -> last.identityEpoch() == epoch).isPresent()
              ? known.get().identities()
              : records.add(
                  ArchiveFormat.IDENTITIES,
                  new StoreSettings.IdentityDocuments(source.identities().export()));
      var tierOptions = source.tierOptions();
      return new StoreSettings(described, epoch, identities, lastBucket, tierOptions);
    }

    private StoreSettings.OfBucket describe(Bucket bucket) throws IOException {
      var documents = new HashMap<DocumentName, List<PackRange>>();
      for (var name : bucket.documents().stream().filter(StoreSettings::isRestored).toList()) {
        var text = source.index().query(new Query.ReadDocument(bucket.id(), name));
        if (text.isPresent()) {
          documents.put(name, records.add(ArchiveFormat.DOCUMENT, text.get()));
        }
      }
      var notified =
          source.index().query(new Query.FindFeeds(bucket.id())).stream()
              .limit(1)
              .flatMap(feed -> feed.positions().keySet().stream())
              .filter(name -> !ChangeFeed.isReplication(name))
              .collect(Collectors.toSet());
      return new StoreSettings.OfBucket(bucket, documents, notified);
    }
  }
}
