package ninebark.lifecycle.backup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Manifest;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.text.Texts;

/**
 * The state of the backup or of a tier's archive in the index, so that each gateway can show and
 * continue it.
 *
 * <p>The state consists of encrypted rows, which change independently of each other:
 *
 * <ul>
 *   <li>The {@link BackupPlan} exists from {@code backup start} until {@code backup stop}. A tier
 *       has none.
 *   <li>A manifest is <i>sent</i> when {@link Sent} records it, which happens before its upload. It
 *       becomes the <i>head</i> when the round has read it back and saves {@link Written}. After a
 *       crash in between, the next round either finds the manifest or abandons it. {@link
 *       BackupWriter} describes how the {@link Role} changes.
 *   <li>A check is <i>unfinished</i> while it has a cursor, {@link Reading} or {@link Locking}, and
 *       ends by saving {@link Checked}. {@link Damage} exists from a failed read until a check has
 *       examined it.
 *   <li>A folder is {@linkplain #adopted adopted} from the take-over of a chain that was written
 *       elsewhere until a check has read all its packs. It is {@linkplain #isUnprotected
 *       unprotected} from the first doubt about its locks until a new chain begins with locks.
 *   <li>A restore has a {@link RestoreCursor} until it ends.
 * </ul>
 *
 * <p>What protects a folder is stored for each address, so that the backup can return to that
 * folder. All folders share the results and cursors, which therefore name their address. Work that
 * began before a move, or that another gateway has overtaken, ends with a {@link
 * SupersededException}.
 *
 * <p>Threads: safe, unless it belongs to a round.
 *
 * @param round present if all changes are conditional on that round not being overtaken
 * @param transaction present within {@link #update}
 */
record BackupState(
    Index index,
    DataCipher cipher,
    Optional<String> tier,
    Optional<KnownManifests> round,
    Optional<Reports> transaction) {
  private static final Row<BackupPlan> PLAN = Row.of("backup/plan", BackupPlan.class);
  private static final Row<Written> WRITTEN = Row.of("backup/written", Written.class);
  private static final Row<Checked> CHECKED = Row.of("backup/checked", Checked.class);
  private static final Row<Reading> READING = Row.of("backup/reading", Reading.class);
  private static final Row<Locking> LOCKING = Row.of("backup/locking", Locking.class);
  private static final Row<RestoreCursor.Saved> RESTORING =
      Row.of("backup/restoring", RestoreCursor.Saved.class);
  private static final Row<Keep> KEEP = Row.of("backup/keep", Keep.class);
  private static final Row<String> SAVED_KEY = Row.of("backup/saved-key", String.class);
  private static final Row<Sent> SENT = Row.of("backup/sent", Sent.class);
  private static final Row<String> TAKE_OVER = Row.of("backup/take-over", String.class);
  private static final Row<String> LONGER_LOCKS = Row.of("backup/longer-locks", String.class);
  private static final Row<LocksEnd> LOCKS_END = Row.of("backup/end-of-locks", LocksEnd.class);
  private static final Row<UploadLocks> UPLOAD_LOCKS =
      Row.of("backup/upload-locks", UploadLocks.class);
  private static final Row<String> UNREADABLE_LOCKS =
      Row.of("backup/unreadable-locks", String.class);
  private static final Row<String> KEY_VERSION = Row.of("backup/key-version", String.class);
  private static final Row<String> EARLIER_LOSS = Row.of("backup/earlier-loss", String.class);
  private static final Row<String> ADOPTED = Row.of("backup/adopted", String.class);
  private static final Row<String> UNPROTECTED = Row.of("backup/unprotected", String.class);
  private static final Row<Damage> DAMAGE = Row.of("backup/damage", Damage.class);

  /**
   * The manifests that the index had when a round began, and those that the round has added. A
   * round can take hours, so it must change nothing once another gateway has recorded a manifest.
   */
  record KnownManifests(BackupPlan plan, Set<Instant> times) {}

  /** Reads and changes the state. It may run several times; see {@link Reports}. */
  interface Update {
    void apply(BackupState current) throws IOException;
  }

  /** The last chosen retention. It outlives the plan. */
  record Keep(String url, Duration time) {}

  /**
   * The last extension of locks.
   *
   * @param head the moments up to this time are locked for the retention {@code keep}
   */
  record Locks(Instant extended, Instant head, Duration keep) {
    static final Locks NONE = new Locks(Instant.EPOCH, Instant.EPOCH, Duration.ZERO);

    /** Returns the end of the locks; empty if they were never extended. */
    Optional<Instant> end() {
      return equals(NONE)
          ? Optional.empty()
          : Optional.of(extended.plus(keep).plus(BackupPlan.LOCK_MARGIN));
    }
  }

  /**
   * The earliest end of some locks.
   *
   * @param head the newest manifest whose objects have these locks
   */
  record LocksEnd(Instant end, Instant head) {}

  /**
   * The locks with which manifests and their packs were uploaded, oldest first. The uploads of one
   * day share an entry.
   */
  record UploadLocks(List<LocksEnd> days) {
    private static final int MAX_DAYS = 100;
  }

  /**
   * The cursor of a check that has not ended.
   *
   * @param saved the time at which the cursor last moved
   * @param after the packs up to this id were read, if they were due
   * @param damaged those of them that were damaged
   */
  record Reading(
      String url,
      Instant began,
      Instant saved,
      boolean readsAll,
      StripeId after,
      long readBytes,
      Set<StripeId> damaged) {}

  /**
   * The cursor of an extension of locks that has not ended.
   *
   * @param isOfAllMoments false if only the packs of the newest manifest are locked
   * @param after the packs up to this id are locked for the retention, from {@code began} on
   */
  record Locking(
      String url, Instant began, Duration keep, boolean isOfAllMoments, StripeId after) {}

  private record Row<T>(String name, ArchiveFormat<T> format) {
    static <T> Row<T> of(String name, Class<T> type) {
      return new Row<>(name, new ArchiveFormat<>(name, RecordCodec.of(type)));
    }
  }

  /**
   * The result of the last round.
   *
   * @param head the newest manifest
   * @param completeUntil the backup has all changes before this time
   * @param unreadableCount keys that the store could not read
   * @param withheld a manifest that was the newest one, and that the provider then no longer had
   */
  record Written(
      String url,
      Optional<Instant> head,
      Optional<Instant> completeUntil,
      int unreadableCount,
      Optional<Instant> withheld,
      Optional<String> failure) {
    Written withFailure(Optional<String> reason) {
      return new Written(url, head, completeUntil, unreadableCount, withheld, reason);
    }
  }

  /**
   * The result of the last check.
   *
   * @param passed the last check without a problem
   * @param damaged missing or changed packs
   * @param sparse packs to compact
   * @param oldest the oldest kept manifest; those before it may have been pruned
   */
  record Checked(
      String url,
      Instant time,
      Optional<Instant> passed,
      long problemCount,
      Set<StripeId> damaged,
      Set<StripeId> sparse,
      Instant oldest,
      Locks locks,
      long versionCount,
      long storedBytes) {
    Checked with(Locks newLocks) {
      return new Checked(
          url,
          time,
          passed,
          problemCount,
          damaged,
          sparse,
          oldest,
          newLocks,
          versionCount,
          storedBytes);
    }
  }

  /** The right of this store to write to an archive. */
  enum Role {
    WRITER,
    /** Another writer is ahead, and has not yet been notified of this store. */
    LEAVING,
    /** Another writer is ahead, so this store writes nothing until a take-over. */
    EXCLUDED
  }

  /**
   * The manifests that this store has sent to one archive; see {@link OwnChain}. Release 0.1.0
   * neither reads nor updates this row, so it may be older than {@link Written}.
   *
   * @param manifests the last few, oldest first. Each is recorded before its upload
   * @param rival a manifest that another writer has added since the last take-over
   * @param abandoned the tips of the last few chains that were given up
   */
  record Sent(
      List<Manifest.Link> manifests, Role role, Optional<Instant> rival, List<Instant> abandoned) {
    static final Sent NOTHING = new Sent(List.of(), Role.WRITER, Optional.empty(), List.of());

    boolean has(Manifest.Link manifest) {
      return manifests.stream().anyMatch(link -> link.matches(manifest));
    }

    /** Returns the link to this store's manifest of a time. */
    Manifest.Link linkTo(Instant time) {
      return manifests.stream()
          .filter(link -> link.time().equals(time))
          .findFirst()
          .orElse(new Manifest.Link(time, ""));
    }

    Sent with(Role newRole, Optional<Instant> newRival) {
      return new Sent(manifests, newRole, newRival, abandoned);
    }
  }

  /**
   * Damage that a round or a read has met since the last check.
   *
   * @param first describes the first finding
   * @param packs the next check reads them
   */
  record Damage(String url, String first, Set<StripeId> packs) {
    private static final int MAX_PACKS = 100;
  }

  BackupState(Index index, DataCipher cipher) {
    this(index, cipher, Optional.empty());
  }

  BackupState(Index index, DataCipher cipher, Optional<String> tier) {
    this(index, cipher, tier, Optional.empty(), Optional.empty());
  }

  BackupState ofRound(KnownManifests known) {
    return new BackupState(index, cipher, tier, Optional.of(known), transaction);
  }

  /** Applies an update atomically, or as a part of the update that is running. */
  void update(Update update) throws IOException {
    if (transaction.isPresent()) {
      update.apply(this);
      return;
    }
    Reports.update(
        index,
        reports -> {
          var current = new BackupState(index, cipher, tier, round, Optional.of(reports));
          current.requireNotOvertaken();
          update.apply(current);
        });
  }

  /**
   * @throws SupersededException if another gateway has sent a manifest since the round began
   */
  void requireNotOvertaken() throws IOException {
    if (round.isPresent()
        && !sent(round.get().plan).manifests().stream()
            .map(Manifest.Link::time)
            .allMatch(round.get().times::contains)) {
      throw SupersededException.byAnotherGateway();
    }
  }

  private String name(Row<?> row) {
    return tier.map(PartialBackup::rows).orElse("") + row.name;
  }

  Optional<BackupPlan> plan() throws IOException {
    return read(PLAN);
  }

  Written written(BackupPlan plan) throws IOException {
    var url = plan.access().url();
    return read(WRITTEN)
        .filter(found -> found.url.equals(url))
        .orElse(
            new Written(
                url, Optional.empty(), Optional.empty(), 0, Optional.empty(), Optional.empty()));
  }

  /** Returns the time before which the archive has all changes. An idle store has no new ones. */
  Optional<Instant> completeUntil(Written written, Instant now) {
    return written
        .completeUntil()
        .map(saved -> now.minus(index.activity().withoutIdlePeriod(Duration.between(saved, now))));
  }

  Optional<Checked> checked(BackupPlan plan) throws IOException {
    return read(CHECKED).filter(found -> found.url.equals(plan.access().url()));
  }

  /**
   * A backup remembers each folder that it has used, so that it can return to it. A tier has only
   * one folder, whose address may change.
   */
  private Row<Sent> sentRow(BackupPlan plan) {
    return tier.isPresent() ? SENT : ofFolder(SENT, plan);
  }

  private static <T> Row<T> ofFolder(Row<T> row, BackupPlan plan) {
    var url = plan.access().url().getBytes(StandardCharsets.UTF_8);
    return new Row<>(row.name + "/" + Sha256.hex(url), row.format);
  }

  Sent sent(BackupPlan plan) throws IOException {
    return read(sentRow(plan)).orElse(Sent.NOTHING);
  }

  void save(BackupPlan plan, Sent sent) throws IOException {
    write(sentRow(plan), sent);
  }

  void setRole(BackupPlan plan, Role role, Optional<Instant> rival) throws IOException {
    update(current -> current.save(plan, current.sent(plan).with(role, rival)));
  }

  /** Returns the newest manifest that this store is known to have written to the archive. */
  Optional<Manifest.Link> head(BackupPlan plan) throws IOException {
    return written(plan).head().map(sent(plan)::linkTo);
  }

  /** Lets the next round make this store the only writer of the archive. */
  void requestTakeOver(BackupPlan plan) throws IOException {
    write(TAKE_OVER, plan.access().url());
  }

  boolean isTakeOverRequested(BackupPlan plan) throws IOException {
    return read(TAKE_OVER).filter(plan.access().url()::equals).isPresent();
  }

  void endTakeOver(BackupPlan plan) throws IOException {
    removeShared(TAKE_OVER, plan);
  }

  /**
   * Returns a manifest that the store continues, although it is not known to have been written to
   * this folder. The holder of the provider's key may have copied it here, with packs that are
   * damaged or not locked. So it counts as unverified until a check has locked and read them all.
   */
  Optional<Instant> adopted(BackupPlan plan) throws IOException {
    return read(ofFolder(ADOPTED, plan)).map(Instant::parse);
  }

  void adopt(BackupPlan plan, Instant manifest) throws IOException {
    update(current -> {
      current.endReading(plan);
      current.endLocking(plan);
      current.setUnprotected(plan, true);
      current.write(ofFolder(ADOPTED, plan), manifest.toString());
    });
  }

  void confirmAdopted(BackupPlan plan, Instant manifest) throws IOException {
    update(current -> {
      if (current.adopted(plan).equals(Optional.of(manifest))) {
        current.remove(ofFolder(ADOPTED, plan));
      }
    });
  }

  /**
   * Returns true if the backup continues objects that may have been without a lock at some time. An
   * intruder could have replaced them with copies that pass every check, and that the intruder can
   * make unreadable later, for example by disabling a KMS key. A later lock does not prevent that.
   */
  boolean isUnprotected(BackupPlan plan) throws IOException {
    return read(ofFolder(UNPROTECTED, plan)).isPresent();
  }

  void setUnprotected(BackupPlan plan, boolean isUnprotected) throws IOException {
    setFlag(UNPROTECTED, plan, isUnprotected);
  }

  /** Returns true if the provider has refused to show any lock to the last check. */
  boolean areLocksUnreadable(BackupPlan plan) throws IOException {
    return read(ofFolder(UNREADABLE_LOCKS, plan)).isPresent();
  }

  void setLocksUnreadable(BackupPlan plan, boolean areUnreadable) throws IOException {
    setFlag(UNREADABLE_LOCKS, plan, areUnreadable);
  }

  private void setFlag(Row<String> flag, BackupPlan plan, boolean isSet) throws IOException {
    var row = ofFolder(flag, plan);
    if (isSet == read(row).isPresent()) {
      return;
    }
    if (isSet) {
      write(row, plan.access().url());
    } else {
      remove(row);
    }
  }

  /** Returns the version of the root key with which this store has last written to the folder. */
  Optional<Integer> keyVersion(BackupPlan plan) throws IOException {
    return read(ofFolder(KEY_VERSION, plan)).map(Integer::valueOf);
  }

  void setKeyVersion(BackupPlan plan, int version) throws IOException {
    if (!keyVersion(plan).equals(Optional.of(version))) {
      write(ofFolder(KEY_VERSION, plan), Integer.toString(version));
    }
  }

  /**
   * Returns the manifest that was {@linkplain Written#withheld withheld} before the last one. It
   * also stands for all earlier losses, so it counts until it expires, even if it returns.
   */
  Optional<Instant> earlierLoss(BackupPlan plan) throws IOException {
    return read(ofFolder(EARLIER_LOSS, plan)).map(Instant::parse);
  }

  void setEarlierLoss(BackupPlan plan, Instant manifest) throws IOException {
    write(ofFolder(EARLIER_LOSS, plan), manifest.toString());
  }

  /**
   * Records until when the objects of a manifest are locked. Unlike {@link Checked}, this is known
   * before the first check, and also after the store has used another folder.
   */
  void setLocksEnd(BackupPlan plan, LocksEnd locks) throws IOException {
    write(ofFolder(LOCKS_END, plan), locks);
  }

  /** Returns the locks of the uploads that no extension has covered. */
  private List<LocksEnd> unextendedLocks(BackupPlan plan) throws IOException {
    var extended = read(ofFolder(LOCKS_END, plan)).map(LocksEnd::head).orElse(Instant.MIN);
    return read(ofFolder(UPLOAD_LOCKS, plan)).map(UploadLocks::days).orElse(List.of()).stream()
        .filter(day -> day.head.isAfter(extended))
        .toList();
  }

  /**
   * Records the locks of a manifest that is about to be uploaded, and of its packs. Only the writer
   * changes this row, and an extension records the manifest that it has covered. So it does not
   * matter how a round and an extension overlap.
   */
  void noteLock(BackupPlan plan, Manifest next, Instant end) throws IOException {
    update(current -> {
      var days = new ArrayList<LocksEnd>();
      for (var day : current.unextendedLocks(plan)) {
        // Uploads after the predecessor have failed, so no extension will cover their names.
        days.add(new LocksEnd(day.end, next.previous().filter(day.head::isAfter).orElse(day.head)));
      }
      var earliest = end;
      if (!days.isEmpty()
          && (days.size() >= UploadLocks.MAX_DAYS
              || days.getLast().end.plus(Duration.ofDays(1)).isAfter(end))) {
        earliest = Collections.min(List.of(end, days.removeLast().end));
      }
      days.add(new LocksEnd(earliest, next.time()));
      current.write(ofFolder(UPLOAD_LOCKS, plan), new UploadLocks(days));
    });
  }

  /**
   * Returns the earliest end of a lock that the newest manifest relies on. The provider cannot show
   * that a lock has run out, because an intruder can replace such an object with a locked copy.
   */
  Optional<Instant> firstLockEnd(BackupPlan plan) throws IOException {
    // Release 0.1.0 records its extensions only in the result of its check.
    var extended =
        Stream.concat(
                read(ofFolder(LOCKS_END, plan)).map(LocksEnd::end).stream(),
                checked(plan).flatMap(last -> last.locks().end()).stream())
            .max(Comparator.naturalOrder());
    return Stream.concat(extended.stream(), unextendedLocks(plan).stream().map(LocksEnd::end))
        .min(Comparator.naturalOrder());
  }

  /** Returns true if locks in the plan's folder have run out, and were not renewed since. */
  boolean haveLocksEnded(BackupPlan plan, Instant now) throws IOException {
    return firstLockEnd(plan).filter(now::isAfter).isPresent();
  }

  Optional<Damage> damage(BackupPlan plan) throws IOException {
    return read(DAMAGE).filter(found -> found.url.equals(plan.access().url()));
  }

  /** Records damage, so that the status shows it until the next check. */
  void reportDamage(BackupPlan plan, String description, Optional<StripeId> pack)
      throws IOException {
    update(current -> {
      var before = current.damage(plan);
      var packs = new HashSet<>(before.map(Damage::packs).orElse(Set.of()));
      boolean isNew = pack.isPresent() && packs.size() < Damage.MAX_PACKS && packs.add(pack.get());
      if (before.isEmpty() || isNew) {
        var first = before.map(Damage::first).orElse(Texts.withoutControls(description));
        var url = plan.access().url();
        current.writeShared(DAMAGE, url, new Damage(url, first, packs));
      }
    });
  }

  /** Forgets the damage that a check has examined, unless more was reported meanwhile. */
  void forget(BackupPlan plan, Damage examined) throws IOException {
    update(current -> {
      if (current.damage(plan).equals(Optional.of(examined))) {
        current.remove(DAMAGE);
      }
    });
  }

  /** Returns the time until which locks may last that this store set for a longer retention. */
  Instant longerLocksEnd(BackupPlan plan) throws IOException {
    return read(ofFolder(LONGER_LOCKS, plan)).map(Instant::parse).orElse(Instant.EPOCH);
  }

  void save(BackupPlan plan) throws IOException {
    update(current -> {
      var longer =
          current
              .keep()
              .filter(last -> last.url.equals(plan.access().url()))
              .filter(last -> last.time.compareTo(plan.keep()) > 0);
      if (longer.isPresent()) {
        var end = plan.requested().plus(longer.get().time).plus(BackupPlan.LOCK_MARGIN);
        if (end.isAfter(current.longerLocksEnd(plan))) {
          current.write(ofFolder(LONGER_LOCKS, plan), end.toString());
        }
      }
      current.save(new Keep(plan.access().url(), plan.keep()));
      current.write(PLAN, plan);
    });
  }

  Optional<Reading> reading(BackupPlan plan) throws IOException {
    return read(READING).filter(found -> found.url.equals(plan.access().url()));
  }

  void save(Reading cursor) throws IOException {
    writeShared(READING, cursor.url, cursor);
  }

  void endReading(BackupPlan plan) throws IOException {
    removeShared(READING, plan);
  }

  Optional<Locking> locking(BackupPlan plan) throws IOException {
    return read(LOCKING).filter(found -> found.url.equals(plan.access().url()));
  }

  /**
   * Saves the cursor of an extension of locks, unless the backup has moved to another folder. The
   * extension then goes on without a cursor, because the earlier folder may still have the only
   * complete backup.
   */
  void save(Locking cursor) throws IOException {
    update(current -> {
      if (!current.hasMovedFrom(cursor.url)) {
        current.write(LOCKING, cursor);
      }
    });
  }

  void endLocking(BackupPlan plan) throws IOException {
    update(current -> {
      if (!current.hasMovedFrom(plan.access().url())) {
        current.remove(LOCKING);
      }
    });
  }

  Optional<RestoreCursor.Saved> restoring() throws IOException {
    return read(RESTORING);
  }

  void save(RestoreCursor.Saved cursor) throws IOException {
    write(RESTORING, cursor);
  }

  void endRestoring() throws IOException {
    remove(RESTORING);
  }

  Optional<Keep> keep() throws IOException {
    return read(KEEP);
  }

  void save(Keep keep) throws IOException {
    write(KEEP, keep);
  }

  /** Returns true if the newest root key was saved at any gateway. Records that for the others. */
  boolean isRootKeySaved(BooleanSupplier isSavedHere) throws IOException {
    var label =
        "fingerprint of the root key for a Ninebark backup".getBytes(StandardCharsets.US_ASCII);
    var fingerprint = HexFormat.of().formatHex(cipher.with(label).macs(label).getLast());
    if (read(SAVED_KEY).filter(fingerprint::equals).isPresent()) {
      return true;
    }
    boolean isSaved = isSavedHere.getAsBoolean();
    if (isSaved) {
      write(SAVED_KEY, fingerprint);
    }
    return isSaved;
  }

  void save(Written written) throws IOException {
    writeShared(WRITTEN, written.url, written);
  }

  /** Records an extension of locks in the result of the last check, if there is one. */
  void saveLocks(BackupPlan plan, Locks locks) throws IOException {
    update(current -> {
      var last = current.checked(plan);
      if (last.isPresent()) {
        current.save(last.get().with(locks));
      }
    });
  }

  void save(Checked checked) throws IOException {
    writeShared(CHECKED, checked.url, checked);
  }

  /** Removes the plan and any requested take-over, which a later backup must not inherit. */
  void removePlan() throws IOException {
    update(current -> {
      current.remove(PLAN);
      current.remove(TAKE_OVER);
    });
  }

  private <T> void writeShared(Row<T> row, String url, T value) throws IOException {
    update(current -> {
      current.requireNotMovedFrom(url);
      current.write(row, value);
    });
  }

  private void removeShared(Row<?> row, BackupPlan plan) throws IOException {
    update(current -> {
      current.requireNotMovedFrom(plan.access().url());
      current.remove(row);
    });
  }

  /**
   * Protects the rows that all folders share, such as the results of the last round and check. Work
   * that began before the backup moved would otherwise overwrite what is known of the new folder.
   *
   * @throws SupersededException if the store now backs up to another folder
   */
  private void requireNotMovedFrom(String url) throws IOException {
    if (hasMovedFrom(url)) {
      throw SupersededException.byAnotherFolder();
    }
  }

  private boolean hasMovedFrom(String url) throws IOException {
    return tier.isEmpty() && plan().filter(now -> !now.access().url().equals(url)).isPresent();
  }

  private void remove(Row<?> row) throws IOException {
    put(row, "");
  }

  private void put(Row<?> row, String text) throws IOException {
    update(current -> current.transaction.orElseThrow().put(name(row), text));
  }

  private <T> Optional<T> read(Row<T> row) throws IOException {
    var found =
        transaction.isPresent()
            ? transaction.get().list(name(row))
            : index.query(new Query.ListReports(name(row)));
    return found.isEmpty() ? Optional.empty() : Optional.of(open(row, found.getFirst()));
  }

  private <T> T open(Row<T> row, Report report) throws IOException {
    return row.format.open(cipher, row.name, Base64.getDecoder().decode(report.text()));
  }

  private <T> void write(Row<T> row, T value) throws IOException {
    put(row, Base64.getEncoder().encodeToString(row.format.seal(cipher, value)));
  }
}
