package ninebark.lifecycle.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.CatalogEntry.Blob;
import ninebark.lifecycle.archive.CatalogEntry.Item;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackSizes;
import ninebark.metadata.EncryptionHeaders;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.units.Amounts;

/**
 * The part of a {@link BackupCheck} that reads: the packs whose day has come, the catalog, and a
 * sample of the objects. It deletes nothing. Threads: one.
 */
final class ContentCheck implements AutoCloseable {
  /** Each pack is read once in so many days. */
  private static final int READ_DAYS = 30;

  /** Each read holds a piece of 4 MiB in the heap, twice while it is received. */
  private static final int PARALLEL_READS =
      Math.clamp(Runtime.getRuntime().maxMemory() >> 26, 2, 16);

  /** The cursor moves after so many packs were read. */
  static final int PACKS_PER_CURSOR = 256;

  /** After so long, the packs before a cursor no longer count as just verified. */
  private static final Duration CURSOR_EXPIRED = Duration.ofDays(7);

  private static final int SAMPLE_COUNT = 20;

  private static final int SMALL_PACK_BYTES = 1 << 20;

  /** The most packs that one check hands over for repair, and for compaction. */
  private static final int MAX_RETIRED = 10_000;

  private final Archive archive;
  private final BackupState state;
  private final BackupPlan plan;
  private final Transcript transcript;
  private final InstantSource clock;
  private final CheckHistory history;
  private final Optional<BackupState.Reading> cursor;
  private final boolean readsAll;
  private final PackSizes damaged = new PackSizes();

  /** The bytes of objects that the newest manifest needs in each pack. */
  private final PackSizes liveBytes = new PackSizes();

  /** Blobs for the trial restore, in an order that differs with each check. */
  private final NavigableMap<UUID, Blob> sample = new TreeMap<>();

  /** The start of this check, or of the interrupted check that it continues. */
  private final Instant began;

  private long versionCount;

  private long readBytes;

  /**
   * The starting point of a check.
   *
   * @param cursor that of an interrupted check, if this check continues it
   */
  record Start(Instant began, boolean readsAll, Optional<BackupState.Reading> cursor) {
    static Start of(Optional<BackupState.Reading> saved, boolean readsAll, Instant now) {
      return saved
          .filter(found -> found.readsAll() || !readsAll)
          .filter(found -> Duration.between(found.saved(), now).abs().compareTo(CURSOR_EXPIRED) < 0)
          .map(found -> new Start(found.began(), found.readsAll(), saved))
          .orElse(new Start(now, readsAll, Optional.empty()));
    }
  }

  ContentCheck(
      Archive archive,
      BackupState state,
      BackupPlan plan,
      Transcript transcript,
      InstantSource clock,
      CheckHistory history,
      Start start) {
    this.archive = archive;
    this.state = state;
    this.plan = plan;
    this.transcript = transcript;
    this.clock = clock;
    this.history = history;
    began = start.began;
    readsAll = start.readsAll;
    cursor = start.cursor;
    readBytes = cursor.map(BackupState.Reading::readBytes).orElse(0L);
  }

  boolean readsAll() {
    return readsAll;
  }

  /** Returns true if this check reads each copy of the manifest. */
  boolean readsManifest(Instant time) {
    return readsAll || hasItsDay(time.toEpochMilli());
  }

  void run(Manifest head, KeptManifests kept, PackSizes listed) throws IOException {
    checkPacks(kept.packs(), listed);
    // The daily check of a tier would download its data once more for that.
    if (readsAll || !archive.isTier()) {
      kept.checkDigests(this::reportDamaged);
    }
    checkCatalog(head, kept.packs(), listed);
    restoreSample();
  }

  private void checkPacks(PackSizes needed, PackSizes listed) throws IOException {
    var due = new ArrayList<StripeId>();
    for (var pack : needed) {
      var length = listed.find(pack);
      boolean wasPassed =
          cursor
              .filter(at -> pack.compareTo(at.after()) <= 0 && !at.damaged().contains(pack))
              .isPresent();
      if (length.isEmpty() || length.getAsLong() < needed.find(pack).orElseThrow()) {
        reportDamaged(
            pack,
            new DamagedObjectException(
                ArchiveFormat.name(pack), length.isEmpty() ? "is missing" : "is truncated"));
      } else if (wasPassed ? history.isSuspected(pack) : readsAll || needsReading(pack)) {
        due.add(pack);
      }
      if (due.size() == PACKS_PER_CURSOR) {
        readPacks(due, listed);
        // A cursor must not pass damage that it cannot record, nor forget any that lies ahead.
        if (damaged.count() <= MAX_RETIRED
            && cursor.stream().allMatch(at -> pack.compareTo(at.after()) > 0)) {
          state.save(
              new BackupState.Reading(
                  plan.access().url(),
                  began,
                  clock.instant(),
                  readsAll,
                  pack,
                  readBytes,
                  damaged.stream().collect(Collectors.toSet())));
        }
        due.clear();
      }
    }
    readPacks(due, listed);
  }

  private void readPacks(List<StripeId> packs, PackSizes listed) throws IOException {
    var failures = new ConcurrentSkipListMap<StripeId, DamagedObjectException>();
    try (var requests = new ParallelRequests(PARALLEL_READS)) {
      for (var pack : packs) {
        long length = listed.find(pack).orElseThrow();
        requests.start(() -> {
          try {
            archive.verify(pack, length);
          } catch (DamagedObjectException lost) {
            failures.put(pack, lost);
          }
        });
        readBytes += length;
        transcript.setProgress(Amounts.bytes(readBytes) + " read");
      }
      requests.await();
    }
    failures.forEach(this::reportDamaged);
  }

  private void reportDamaged(StripeId pack, IOException reason) {
    reportDamaged(pack, Failures.describe(reason));
  }

  private void reportDamaged(StripeId pack, String reason) {
    if (!damaged.contains(pack)) {
      damaged.put(pack, 0);
      transcript.problem(reason);
    }
  }

  /** Returns true if the pack's day has come, or if the pack is suspected of damage. */
  private boolean needsReading(StripeId pack) {
    return hasItsDay(pack.serial()) || history.isSuspected(pack);
  }

  /** Returns true if the day of the object with this number has come since the last check. */
  private boolean hasItsDay(long number) {
    long days =
        Math.max(1, day(began) - day(history.last().map(BackupState.Checked::time).orElse(began)));
    return Math.floorMod(day(began) - number % READ_DAYS, READ_DAYS) < days;
  }

  private static long day(Instant time) {
    return ChronoUnit.DAYS.between(Instant.EPOCH, time);
  }

  private void checkCatalog(Manifest head, PackSizes kept, PackSizes listed) throws IOException {
    try {
      var settings = archive.settings(head);
      var catalog = new Catalog(archive, head.runs(), transcript::problem);
      for (var each : settings.buckets()) {
        var name = each.bucket().name() + "/";
        head.progress()
            .get(each.bucket().id().value())
            .unreadable()
            .forEach(key -> transcript.problem(name + key + ": this store could not read it"));
        catalog.select(each.bucket().id(), "");
        for (var entry = catalog.next(); entry.isPresent(); entry = catalog.next()) {
          if (archive.isTier()) {
            checkBlobs(entry.get().item(), kept);
          }
          checkItem(name + entry.get().key().key(), entry.get().item(), listed);
        }
        for (var document : each.documents().values()) {
          var _ = archive.document(document);
        }
      }
      var _ = archive.identities(settings);
    } catch (DamagedObjectException lost) {
      transcript.problem("users or settings: " + lost.getMessage());
    }
  }

  /**
   * Returns true if a pack is read today, and the holder of a replaced root key could have forged
   * its trailer.
   */
  boolean needsDigests(StripeId pack) {
    return isDue(pack) && archive.hasReplacedKey(pack);
  }

  private boolean isDue(StripeId pack) {
    return (readsAll || needsReading(pack)) && !damaged.contains(pack);
  }

  /**
   * Compares blobs with their digests. A tier can have packs that no kept manifest names as new,
   * because the index still points into the packs of a manifest that the provider has lost.
   */
  private void checkBlobs(Item item, PackSizes kept) throws IOException {
    for (var blob : item.blobs()) {
      var pack = blob.range().pack();
      if (isDue(pack) && (archive.hasReplacedKey(pack) || !kept.contains(pack))) {
        try {
          var _ = archive.read(blob.range());
        } catch (DamagedObjectException lost) {
          reportDamaged(pack, lost);
        }
      }
    }
  }

  private void checkItem(String name, Item item, PackSizes listed) {
    versionCount += item instanceof Item.Version || item instanceof Item.Marker ? 1 : 0;
    for (var blob : item.blobs()) {
      var pack = blob.range().pack();
      liveBytes.merge(pack, blob.range().length(), Long::sum);
      if (!listed.contains(pack)) {
        damaged.put(pack, 0);
      }
    }
    if (item.blobs().stream().anyMatch(blob -> damaged.contains(blob.range().pack()))) {
      transcript.problem(
          name + ": needs a damaged pack; it is uploaded again if this store can read it");
    } else if (item instanceof Item.Version(var info, var blobs)
        && !blobs.isEmpty()
        && EncryptionHeaders.among(info.headers()).isEmpty()) {
      sample.put(UUID.randomUUID(), blobs.getLast());
      if (sample.size() > SAMPLE_COUNT) {
        sample.pollLastEntry();
      }
    }
  }

  private void restoreSample() throws IOException {
    for (var blob : sample.values()) {
      try {
        var _ = blob.decode(archive.cipher(), archive.read(blob.range()));
      } catch (DamagedObjectException | WrongKeyException lost) {
        reportDamaged(blob.range().pack(), lost);
      }
    }
  }

  /**
   * Saves the result of the whole check.
   *
   * @param compactBefore only older packs are handed over for compaction
   */
  void save(PackSizes packs, Instant oldest, BackupState.Locks locks, Instant compactBefore)
      throws IOException {
    long problemCount = transcript.page(Integer.MAX_VALUE).problemCount();
    var sparse =
        liveBytes.stream()
            .filter(pack -> packs.contains(pack) && pack.created().isBefore(compactBefore))
            .filter(pack ->
                2 * liveBytes.find(pack).orElseThrow()
                    < Math.max(SMALL_PACK_BYTES, packs.find(pack).orElseThrow()));
    var neededFirst =
        Stream.concat(
            damaged.stream().filter(liveBytes::contains),
            damaged.stream().filter(pack -> !liveBytes.contains(pack)));
    var result =
        new BackupState.Checked(
            plan.access().url(),
            began,
            problemCount == 0
                ? Optional.of(began)
                : history.last().flatMap(BackupState.Checked::passed),
            problemCount,
            neededFirst.limit(MAX_RETIRED).collect(Collectors.toSet()),
            sparse.limit(MAX_RETIRED).collect(Collectors.toSet()),
            oldest,
            locks,
            versionCount,
            packs.totalBytes());
    state.update(current ->
        current.save(
            current
                .checked(plan)
                .filter(other -> other.problemCount() > 0 && history.isOvertakenBy(other))
                .map(other -> withProblemsOf(other, result))
                .orElse(result)));
    state.endReading(plan);
    if (history.reported().isPresent()) {
      state.forget(plan, history.reported().get());
    }
  }

  /**
   * Keeps the problems that a check at another gateway has found meanwhile, because this check may
   * not have read those packs.
   */
  private static BackupState.Checked withProblemsOf(
      BackupState.Checked other, BackupState.Checked own) {
    return new BackupState.Checked(
        own.url(),
        own.time(),
        other.passed(),
        Math.max(own.problemCount(), other.problemCount()),
        Stream.concat(other.damaged().stream(), own.damaged().stream())
            .distinct()
            .limit(MAX_RETIRED)
            .collect(Collectors.toSet()),
        own.sparse(),
        own.oldest(),
        own.locks(),
        own.versionCount(),
        own.storedBytes());
  }

  void noteSummary(KeptManifests kept) {
    transcript.note(
        "Checked %s since %s, %s and %s. Read %s of packs, and decrypted %s."
            .formatted(
                Amounts.count(kept.count(), "manifest"),
                kept.oldest(),
                Amounts.count(kept.packs().count(), "pack"),
                Amounts.count(versionCount, "version"),
                Amounts.bytes(readBytes),
                Amounts.count(sample.size(), "sample")));
  }

  @Override
  public void close() throws IOException {
    try (damaged) {
      liveBytes.close();
    }
  }
}
