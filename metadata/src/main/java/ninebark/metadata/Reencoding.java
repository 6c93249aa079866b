package ninebark.metadata;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Progress of re-encoding a storage class with its current scheme.
 *
 * @param storageClass the class, {@link #ALL} or {@link #QUEUED}
 * @param started identifies one run for the class
 * @param encoding the encodings of all classes when the run started
 * @param createdAfter older versions had the right encoding before the run
 * @param createdBefore newer versions are left to a later run
 * @param bucket the first bucket that is not completed
 * @param afterKey the key of that bucket after which the run continues
 */
public record Reencoding(
    String storageClass,
    Instant started,
    String encoding,
    Instant createdAfter,
    Instant createdBefore,
    Stage stage,
    BucketId bucket,
    Optional<ObjectKey> afterKey,
    Counts counts) {
  /** Stands for all classes: the runs that start by themselves and examine all versions. */
  public static final String ALL = "all";

  /** Stands for the runs that examine only the versions in the queue of the {@link Ledger}. */
  public static final String QUEUED = "queued";

  /**
   * Returns the run that describes re-encoding best: a failed one, a running one, or else the
   * newest. A run that an operator has started counts only while it runs.
   */
  public static Optional<Reencoding> current(List<Reencoding> runs) {
    return runs.stream()
        .filter(run ->
            run.storageClass.equals(ALL)
                || run.storageClass.equals(QUEUED)
                || run.stage == Stage.RUNNING)
        .max(
            Comparator.<Reencoding, Boolean>comparing(run -> run.counts.failed > 0)
                .thenComparing(run -> run.stage == Stage.RUNNING)
                .thenComparing(Reencoding::started));
  }

  public enum Stage {
    RUNNING,
    STOPPED,
    FINISHED
  }

  /**
   * Counts of the run so far.
   *
   * @param examined versions of the class
   * @param rewritten versions written with the current scheme
   * @param rewrittenBytes their total length
   * @param failed versions that could not be rewritten and are unchanged
   */
  public record Counts(long examined, long rewritten, long rewrittenBytes, long failed) {
    public static final Counts ZERO = new Counts(0, 0, 0, 0);

    public Counts plus(Counts more) {
      return new Counts(
          examined + more.examined,
          rewritten + more.rewritten,
          rewrittenBytes + more.rewrittenBytes,
          failed + more.failed);
    }
  }

  /** Returns the progress of a new run over versions of any age. */
  public static Reencoding start(String storageClass, Instant now, String encoding) {
    return new Reencoding(
        storageClass,
        now,
        encoding,
        Instant.EPOCH,
        now,
        Stage.RUNNING,
        new BucketId(0),
        Optional.empty(),
        Counts.ZERO);
  }

  /** Returns the same run limited to versions created in this time. */
  public Reencoding between(Instant after, Instant before) {
    return new Reencoding(
        storageClass, started, encoding, after, before, stage, bucket, afterKey, counts);
  }

  /** Returns true if the run covers a version of this age. */
  public boolean covers(Instant created) {
    return created.isAfter(createdAfter) && !created.isAfter(createdBefore);
  }

  public Reencoding withStage(Stage other) {
    return new Reencoding(
        storageClass,
        started,
        encoding,
        createdAfter,
        createdBefore,
        other,
        bucket,
        afterKey,
        counts);
  }

  /** Returns the progress at a later position. */
  public Reencoding advancedTo(BucketId bucket, Optional<ObjectKey> key, Counts sum) {
    return new Reencoding(
        storageClass, started, encoding, createdAfter, createdBefore, stage, bucket, key, sum);
  }
}
