package ninebark.lifecycle.pack;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.lifecycle.rules.BucketWalk;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.Query;
import ninebark.metadata.Reencoding;
import ninebark.metadata.Reencoding.Counts;
import ninebark.metadata.Reencoding.Stage;
import ninebark.metadata.StoreTime;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.Packs;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves versions into packs with the encoding of their storage class: those older than a day by
 * itself, and those of a class when an operator starts it. Versions with the right encoding are not
 * rewritten, so a retry is cheap.
 *
 * <p>New versions are found in the {@link ReencodingQueue}. A walk over all buckets is needed only
 * after a change of encodings, and each day while the store has remote tiers. It also runs once a
 * month, to pack stripes that had no others to share a pack with. A walk saves its progress in the
 * index, so that it continues after a crash or in another process.
 *
 * <p>The worker's {@link Backlog} raises its rate beside clients. It also prolongs the time that
 * data spends in the code of uploads, from which the nines are calculated.
 *
 * <p>Threads: one of its own, started by {@link #start}. {@link #runOnce} may also be called
 * directly, by one thread at a time; the other methods by any thread.
 */
public final class ReencodingWorker implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReencodingWorker.class);

  /** The least pause after a round without work. */
  private static final Duration PAUSE = Duration.ofSeconds(2);

  /** The queue is served this many times a day. More runs would write more small packs. */
  public static final int RUNS_PER_DAY = 24;

  /** Bounds the memory of the queue's batches, each of which can write many packs at once. */
  public static final int MAX_BATCHES_AT_ONCE = 16;

  /** Days between two walks over all versions while the queue finds the new ones. */
  public static final int WALK_DAYS = 30;

  private final Index index;
  private final Stripes stripes;
  private final Supplier<ClusterMap> map;
  private final TransitionWorker transitions;
  private final Runnable onFinished;
  private final InstantSource clock;
  private final LifecycleConfig config;
  private final Counter rewrittenBytes;
  private final Counter failures;
  private final BackgroundLoop loop;

  private final Packs.Throttle throttle;
  private final ReencodingQueue queue;

  /** The time at which the oldest unfinished work was due, or will be. */
  private volatile Optional<Instant> dueAt = Optional.empty();

  private Deadline nextMeasurement = Deadline.after(Duration.ZERO);

  /** Set before the worker thread starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /**
   * @param onFinished called at the end of each run
   */
  public ReencodingWorker(
      Index index,
      Stripes stripes,
      Supplier<ClusterMap> map,
      TransitionWorker transitions,
      Runnable onFinished,
      InstantSource clock,
      LifecycleConfig config,
      MeterRegistry meters) {
    this.index = index;
    this.stripes = stripes;
    this.map = map;
    this.transitions = transitions;
    this.onFinished = onFinished;
    this.clock = clock;
    this.config = config;
    rewrittenBytes =
        Counter.builder("ninebark.reencoding.bytes")
            .description(
                "Bytes that were re-encoded, or moved out of placement groups with earlier codes")
            .register(meters);
    failures =
        Counter.builder("ninebark.reencoding.failures")
            .description("Versions that could not be re-encoded")
            .register(meters);
    loop = new BackgroundLoop("re-encoding", Cost.PER_PASS, config.interval(), this::runIfLeader);
    loop.reportBacklog(this::backlog);
    transitions.follow(this::backlog);
    throttle = transitions.throttleFor(this::backlog);
    queue = new ReencodingQueue(index, this::batch, clock, config.pageCount());
  }

  /**
   * @param isBackgroundLeader returns true while this process re-encodes; called before each pass
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    loop.start(index.activity());
  }

  /**
   * Starts to re-encode a storage class, from the first bucket on.
   *
   * @return false if the storage class is not available
   */
  public boolean startClass(String storageClass) throws IOException {
    if (!storageClass.equals(Reencoding.ALL)
        && !transitions.classOrder().available().contains(storageClass)) {
      return false;
    }
    index.submit(new Command.SaveReencoding(start(storageClass)));
    return true;
  }

  private Reencoding start(String storageClass) {
    return Reencoding.start(storageClass, clock.instant(), transitions.encoding());
  }

  /**
   * Returns the age of the oldest data that should have been re-encoded. It is late after a day.
   */
  public Backlog backlog() {
    return dueAt
        .map(due -> Backlog.since(due, clock.instant(), config.dayLength()))
        .orElse(Backlog.NONE);
  }

  /** Returns the time for which data now stays in the code of uploads. */
  public Duration timeInUploadCode() {
    return config.dayLength().plus(backlog().age());
  }

  /** Reads the backlog from the index, which every gateway needs for its nines. */
  public void measureBacklog() throws IOException {
    var day = config.dayLength();
    var queued = queue.oldest().map(oldest -> oldest.plus(day));
    // The walk for some versions is due a day after the last complete walk, which covered those
    // that were a day old.
    var walked =
        last(Reencoding.ALL)
            .filter(run -> !isComplete(run))
            .map(run ->
                run.createdAfter().equals(Instant.EPOCH)
                    ? run.started()
                    : run.createdAfter().plus(day.multipliedBy(2)));
    dueAt = Stream.concat(queued.stream(), walked.stream()).min(Comparator.naturalOrder());
    nextMeasurement = Deadline.after(config.interval());
  }

  private Optional<Reencoding> last(String storageClass) throws IOException {
    return status().stream()
        .filter(run -> run.storageClass().equals(storageClass))
        .filter(run -> !StoreTime.isInFuture(run.started(), clock.instant()))
        .findFirst();
  }

  private static boolean isComplete(Reencoding run) {
    return run.stage() == Stage.FINISHED && run.counts().failed() == 0;
  }

  /**
   * Starts a walk over all classes if one is due. Of the versions that the walk before or the queue
   * has covered, it only packs those that are not in packs. It covers them again if that walk was
   * stopped, failed for some versions, or the encodings have changed since.
   */
  private void startWalk() throws IOException {
    var next = start(Reencoding.ALL);
    var upTo = next.started().minus(config.dayLength());
    var last = last(Reencoding.ALL).filter(run -> run.encoding().equals(next.encoding()));
    if (last.filter(run -> run.stage() == Stage.RUNNING || run.started().isAfter(upTo))
        .isPresent()) {
      return;
    }
    var covered =
        last.map(run -> isComplete(run) ? run.createdBefore() : run.createdAfter())
            .orElse(Instant.EPOCH);
    if (last.filter(ReencodingWorker::isComplete).isPresent()
        && index.query(new Query.ReadLedgerStatus()).sinceMillis() <= covered.toEpochMilli()) {
      var due = last.get().started().plus(config.dayLength().multipliedBy(WALK_DAYS));
      if (!next.started().isBefore(due) || hasTiers()) {
        index.submit(new Command.SaveReencoding(next.between(upTo, upTo)));
      }
    } else {
      index.submit(new Command.SaveReencoding(next.between(covered, upTo)));
    }
  }

  /** Drains, locks and copies move the data of tiers, although its versions are not queued. */
  private boolean hasTiers() {
    var remote = transitions.remoteClasses();
    return remote.names().stream().anyMatch(remote::isRemote);
  }

  /** Starts a run of the queue if something is due. */
  private void startQueuedRun() throws IOException {
    var next = start(Reencoding.QUEUED);
    var day = config.dayLength();
    var last = last(Reencoding.QUEUED);
    var pause =
        last.map(earlier -> Duration.between(earlier.started(), next.started())).orElse(day);
    boolean isDue = dueAt.filter(due -> !due.isAfter(next.started())).isPresent();
    // A daily run finds the entries from a clock that was ahead, and clears an outdated failure.
    boolean isUnfinished =
        dueAt.isPresent() || last.filter(earlier -> !isComplete(earlier)).isPresent();
    var run = next.between(Instant.EPOCH, next.started().minus(day));
    if (last.filter(earlier -> earlier.stage() == Stage.RUNNING).isEmpty()
        && pause.compareTo(shortestPause()) >= 0
        && (isDue || (pause.compareTo(day) >= 0 && isUnfinished))) {
      index.submit(new Command.SaveReencoding(run));
    }
  }

  /** With very short days, failing runs must not follow each other without any pause. */
  private Duration shortestPause() {
    return Collections.max(List.of(config.dayLength().dividedBy(RUNS_PER_DAY), PAUSE));
  }

  /** Stops re-encoding a storage class after the current batch. */
  public void stopClass(String storageClass) throws IOException {
    for (var reencoding : status()) {
      if (reencoding.storageClass().equals(storageClass) && reencoding.stage() == Stage.RUNNING) {
        index.submit(new Command.SaveReencoding(reencoding.withStage(Stage.STOPPED)));
      }
    }
  }

  /** Returns the latest re-encoding of each storage class. */
  public List<Reencoding> status() throws IOException {
    return index.query(new Query.ListReencodings());
  }

  private Duration runIfLeader() throws IOException {
    if (nextMeasurement.left().isZero()) {
      measureBacklog();
    } else {
      // The change that has caused this round may have queued a version.
      var _ = loop.dueIn(nextMeasurement.left());
    }
    if (!isBackgroundLeader.getAsBoolean()) {
      return PAUSE;
    }
    if (runOnce()) {
      return Duration.ZERO;
    }
    dueAt
        .map(due -> Duration.between(clock.instant(), due))
        .ifPresent(left -> loop.dueIn(left.isPositive() ? left : shortestPause()));
    return PAUSE;
  }

  /**
   * Processes one batch of each running re-encoding.
   *
   * @return true if there is more to do at once
   */
  public boolean runOnce() throws IOException {
    startWalk();
    startQueuedRun();
    boolean more = false;
    for (var reencoding : status()) {
      // No extent can move until a split of the index is trimmed.
      if (reencoding.stage() == Stage.RUNNING
          && index.query(new Query.CountUntrimmedPartitions()) == 0) {
        boolean isQueued = reencoding.storageClass().equals(Reencoding.QUEUED);
        index.submit(
            new Command.SaveReencoding(
                isQueued ? runQueuedBatch(reencoding) : runBatch(reencoding)));
        more = true;
      }
    }
    if (more) {
      measureBacklog();
    }
    return more;
  }

  /** Processes one batch and returns the new progress. */
  private Reencoding runBatch(Reencoding reencoding) throws IOException {
    var buckets = index.query(new Query.ListAllBuckets(reencoding.bucket(), 1));
    if (buckets.isEmpty()) {
      return finished(reencoding);
    }
    var bucket = buckets.getFirst();
    var afterKey = reencoding.afterKey().filter(_ -> bucket.id().equals(reencoding.bucket()));
    var walk =
        new BucketWalk.Versions(index, bucket.id(), List.of(""), afterKey, config.pageCount());
    // A recovery without the index finds snapshots by the owner in their shards.
    var page =
        bucket.name().equals(SnapshotNames.BUCKET) ? List.<LifecycleCandidate>of() : walk.next();
    if (page.isEmpty()) {
      return reencoding.advancedTo(
          new BucketId(bucket.id().value() + 1), Optional.empty(), reencoding.counts());
    }
    var batch = batch(bucket, reencoding);
    var counts = Counts.ZERO;
    for (int pageCount = 1; !page.isEmpty(); pageCount++) {
      batch.add(page);
      boolean isDue = batch.isFull() || pageCount >= config.internal().pagesPerTurn();
      // Progress can be saved only behind the last version of a key.
      if (isDue && walk.lastKey().equals(Optional.of(page.getLast().key()))) {
        break;
      }
      if (batch.isFull()) {
        counts = counts.plus(batch.finish());
        batch = batch(bucket, reencoding);
      }
      page = walk.next();
    }
    counts = counts.plus(batch.finish());
    count(counts);
    return reencoding.advancedTo(bucket.id(), walk.lastKey(), reencoding.counts().plus(counts));
  }

  private Reencoding runQueuedBatch(Reencoding run) throws IOException {
    var counts = queue.runBatch(run, stripes.packs().writerCount());
    counts.ifPresent(this::count);
    return counts
        .map(more -> run.advancedTo(run.bucket(), Optional.empty(), run.counts().plus(more)))
        .orElseGet(() -> finished(run));
  }

  /** Adds to the metric of re-encoded bytes, which includes those of a {@link GroupEvacuation}. */
  public void countBytes(long bytes) {
    rewrittenBytes.increment((double) bytes);
  }

  private void count(Counts counts) {
    countBytes(counts.rewrittenBytes());
    failures.increment((double) counts.failed());
  }

  private Reencoding finished(Reencoding run) {
    if (!run.counts().equals(Counts.ZERO)) {
      LOG.info(
          "re-encoding: {} versions of {} examined, {} re-encoded, {} failed",
          run.counts().examined(),
          switch (run.storageClass()) {
            case Reencoding.ALL -> "all classes";
            case Reencoding.QUEUED -> "the queue";
            default -> run.storageClass();
          },
          run.counts().rewritten(),
          run.counts().failed());
    }
    onFinished.run();
    return run.withStage(Stage.FINISHED);
  }

  private ReencodingBatch batch(Bucket bucket, Reencoding run) throws IOException {
    transitions.remoteClasses().refresh();
    return new ReencodingBatch(
        index, stripes, map.get(), transitions, bucket, run, clock, throttle);
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stops after the current batch. */
  @Override
  public void close() {
    loop.close();
  }
}
