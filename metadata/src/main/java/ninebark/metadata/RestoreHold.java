package ninebark.metadata;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Keeps background work away from restored data until the operator agrees.
 *
 * <p>A store that is half restored looks like a store whose clients have deleted the other half. An
 * old version looks current and expires, a backup records the gaps, and a tier prunes what seems to
 * be unreferenced. So every restore and recovery places a hold before it changes anything, and only
 * {@code ninebark recover resume} releases it.
 *
 * <p>The hold is stored in the index, so it applies to all gateways and survives restarts. Each
 * restored bucket has the document {@link DocumentName#HELD}, and reports record what else is held.
 * Storing the document changes the bucket's epoch, so the state machine also refuses the lifecycle
 * actions that were decided just before. Threads: safe.
 */
public record RestoreHold(Index index) {
  private static final String ROWS = "recovery/hold/";
  private static final String UNFINISHED = "unfinished";
  private static final String IDENTITY_EPOCH = "identity-epoch";
  private static final String LAST_BUCKET = "last-bucket";
  private static final String TIERS = "tier/";
  private static final String LOST_WRITES = "lost-writes/";
  private static final String NOTES = "notes/";
  private static final String BACKUP_MISSING = "recovery/backup-missing";
  private static final String RESUMED = "recovery/resumed";
  private static final String YES = "yes";

  /** The work that a hold stops. Each scope includes the scopes before it. */
  public enum Scope {
    /** Whatever changes or sends the objects of held buckets, and all pruning at providers. */
    BUCKETS,
    /** Also all writing to the backup, the tiers and second sites. */
    STORE,
    /** Also garbage collection, because a recovered index may not know all data on the disks. */
    DISKS
  }

  /**
   * The hold at one moment.
   *
   * @param scope empty if nothing is held
   * @param isUnfinished true if the last restore is running, was interrupted, or had problems
   * @param identityEpoch epoch of the newest identities that were restored, in the lost store
   * @param lastBucket highest bucket id that a recovered index has given out
   * @param restoredTiers tiers whose catalogs are restored completely, so that they may be resumed
   * @param lostWrites the index replicas that have found acknowledged writes to be lost
   */
  public record State(
      Optional<Scope> scope,
      boolean isUnfinished,
      long identityEpoch,
      long lastBucket,
      Set<String> restoredTiers,
      Set<String> lostWrites) {
    public boolean covers(Scope work) {
      return scope.filter(held -> held.compareTo(work) >= 0).isPresent();
    }
  }

  public State state() throws IOException {
    Map<String, String> rows =
        index.query(new Query.ListReports(ROWS)).stream()
            .collect(Collectors.toMap(row -> row.name().substring(ROWS.length()), Report::text));
    return new State(
        List.of(Scope.values()).reversed().stream()
            .filter(scope -> rows.containsKey(scope.name()))
            .findFirst(),
        rows.containsKey(UNFINISHED),
        Long.parseLong(rows.getOrDefault(IDENTITY_EPOCH, "0")),
        Long.parseLong(rows.getOrDefault(LAST_BUCKET, "0")),
        namesAfter(TIERS, rows),
        namesAfter(LOST_WRITES, rows));
  }

  private static Set<String> namesAfter(String prefix, Map<String, String> rows) {
    return rows.keySet().stream()
        .filter(name -> name.startsWith(prefix))
        .map(name -> name.substring(prefix.length()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the condition under which a worker runs: its own, and that no hold covers its work.
   * While the index does not respond, the work counts as held.
   */
  public BooleanSupplier unlessHeld(Scope work, BooleanSupplier condition) {
    return () -> {
      try {
        return condition.getAsBoolean() && !state().covers(work);
      } catch (IOException _) {
        return false;
      }
    };
  }

  /**
   * Returns the creation time before which an unreferenced stripe may be erased. While writes are
   * lost, none may, because it could be the data of such a write.
   */
  public long orphanWatermark() throws IOException {
    return state().lostWrites().isEmpty()
        ? index.query(new Query.ReadLowestGcWatermark())
        : Long.MIN_VALUE;
  }

  /** Returns the held buckets. Without a hold, that costs one lookup. */
  public List<Bucket> buckets() throws IOException {
    return state().covers(Scope.BUCKETS)
        ? AllBuckets.withDocument(index, DocumentName.HELD)
        : List.of();
  }

  /** Returns a test whether a bucket is held now, for callers whose copy of it may be old. */
  public Predicate<BucketId> isHeld() throws IOException {
    return buckets().stream().map(Bucket::id).collect(Collectors.toSet())::contains;
  }

  /** Places the hold, or widens it. This must come before {@link #hold} of any bucket. */
  public void place(Scope scope) throws IOException {
    save(ROWS + scope.name(), YES);
  }

  /** Holds the store, because a replica has found that the index lost writes. */
  public void placeForLostWrites(String replica) throws IOException {
    Reports.update(
        index,
        reports -> {
          reports.put(ROWS + Scope.DISKS.name(), YES);
          reports.put(ROWS + LOST_WRITES + replica, YES);
        });
  }

  /** Holds a bucket, or replaces the record of its hold. */
  public void hold(BucketId bucket, HeldBucket held) throws IOException {
    var reply = index.submit(new Command.PutDocument(bucket, DocumentName.HELD, held.text()));
    if (!(reply instanceof Reply.ChangeBucket.Changed)) {
      throw new IOException("bucket " + bucket + ": cannot be put on hold: " + reply);
    }
  }

  public Optional<HeldBucket> find(BucketId bucket) throws IOException {
    var text = index.query(new Query.ReadDocument(bucket, DocumentName.HELD));
    return text.isPresent() ? Optional.of(HeldBucket.parse(text.get())) : Optional.empty();
  }

  public void setUnfinished(boolean isUnfinished) throws IOException {
    save(ROWS + UNFINISHED, isUnfinished ? YES : "");
  }

  public void setIdentityEpoch(long epoch) throws IOException {
    save(ROWS + IDENTITY_EPOCH, Long.toString(epoch));
  }

  public void setLastBucket(long id) throws IOException {
    save(ROWS + LAST_BUCKET, Long.toString(id));
  }

  public void setTierRestored(String tier, boolean isRestored) throws IOException {
    save(ROWS + TIERS + tier, isRestored ? YES : "");
  }

  /** Returns what a restore has noted under a name, for the later restores of this hold. */
  public Optional<String> noteOfRestore(String name) throws IOException {
    return index.query(new Query.ListReports(noteRow(name))).stream().map(Report::text).findFirst();
  }

  public void setNoteOfRestore(String name, String text) throws IOException {
    save(noteRow(name), text);
  }

  /** Ends with a slash, so that no name is a prefix of another. */
  private static String noteRow(String name) {
    return ROWS + NOTES + name + "/";
  }

  /** Forgets which tiers were restored, because the index was replaced since. */
  public void forgetSources() throws IOException {
    Reports.update(index, reports -> reports.deleteAll(ROWS + TIERS));
  }

  /**
   * Ends the hold. An interrupted release can be repeated, because the row by which held buckets
   * are found is deleted last.
   *
   * @throws IOException also if the hold has changed meanwhile, because the operator has not seen
   *     its new reason
   */
  public void release() throws IOException {
    var released = index.query(new Query.ListReports(ROWS));
    if (state().covers(Scope.STORE)) {
      save(RESUMED, YES);
    }
    for (var bucket : buckets()) {
      var _ = index.submit(new Command.DeleteDocument(bucket.id(), DocumentName.HELD));
    }
    Reports.update(
        index,
        reports -> {
          var rows = reports.list(ROWS);
          if (!released.containsAll(rows)) {
            throw heldAgain();
          }
          // The names of scopes are in capitals, so they sort first.
          rows.reversed().forEach(row -> reports.delete(row.name()));
        });
    // A restore at another gateway may have held a bucket since, which only a row makes visible.
    if (!AllBuckets.withDocument(index, DocumentName.HELD).isEmpty()) {
      place(Scope.BUCKETS);
      throw heldAgain();
    }
  }

  private static IOException heldAgain() {
    return new IOException(
        "the store was put on hold again meanwhile; see 'ninebark status', and then repeat the command");
  }

  /**
   * Returns true if the operator has ever ended a hold of the whole store. Since then, the store
   * has a history of its own, which the archives of the lost store do not know.
   */
  public boolean wasResumed() throws IOException {
    return !index.query(new Query.ListReports(RESUMED)).isEmpty();
  }

  /**
   * Records that the store was restored and has no backup of its own, or that the operator has
   * started or declined one. This outlives the hold.
   */
  public void setBackupMissing(boolean isMissing) throws IOException {
    save(BACKUP_MISSING, isMissing ? YES : "");
  }

  public boolean isBackupMissing() throws IOException {
    return !index.query(new Query.ListReports(BACKUP_MISSING)).isEmpty();
  }

  private void save(String name, String text) throws IOException {
    Reports.save(index, name, text);
  }
}
