package ninebark.scrubber.scrub;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.scrubber.repair.RepairRequests;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.scrubber.throttle.ClientLoad;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link DiskScrub} for each disk and an {@link IndexScrub}. Their progress and the commands
 * of the operator lie in the {@link SharedScrubState}.
 *
 * <p>Threads: a virtual thread for each disk, one for the index and one that saves the progress.
 * The public methods are safe for any.
 */
public final class ScrubScheduler implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubScheduler.class);

  /** Least time between two writes of the progress; after a crash that much is read again. */
  private static final Duration NOTE_INTERVAL = Duration.ofSeconds(10);

  /** Time between two checks whether this process has become the background leader. */
  private static final Duration LEADER_INTERVAL = Duration.ofSeconds(1);

  /** In a large cluster the progress is shared less often, so that its cost for the index stays. */
  private static final Duration SHARE_INTERVAL_PER_NODE = Duration.ofSeconds(1);

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  /**
   * The state of one disk's scrub.
   *
   * @param slowPass the time that a pass needs, if the disk is too slow for its interval
   */
  public record DiskProgress(
      DiskId disk,
      String az,
      DiskState state,
      int pass,
      boolean done,
      long checkedBytes,
      long heldBytes,
      long checkedShardCount,
      long damageCount,
      double bytesPerSecond,
      Instant began,
      Instant finish,
      Instant oldestUnverified,
      Optional<Duration> slowPass) {}

  /**
   * The state of scrubbing.
   *
   * @param pausedUntil the end of the pause, empty if there is none
   */
  public record Status(
      Optional<Instant> pausedUntil, List<DiskProgress> disks, IndexProgress index) {}

  /**
   * The state of the scrub of the index files.
   *
   * @param pass the number of passes since the start
   * @param checkedBytes the bytes that the last pass read
   * @param ended the end of the last pass
   * @param damage the damaged places that the last pass found
   */
  public record IndexProgress(
      int pass, long checkedBytes, Optional<Instant> ended, List<String> damage) {
    public IndexProgress {
      damage = List.copyOf(damage);
    }
  }

  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final InstantSource clock;
  private final ScrubControl control;
  private final IndexScrub indexScrub;
  private final Function<DiskLocation, DiskScrub> newScrub;
  private final Map<DiskId, DiskScrub> scrubs = new ConcurrentHashMap<>();
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private final SharedScrubState shared;
  private final Activity.Watch watch = new Activity.Watch();

  /** Guards the shared state and the next three fields; held while the index is asked. */
  private final ReentrantLock sharing = new ReentrantLock();

  /** True while this process leads, and has read the progress of the previous leader. */
  private volatile boolean isCurrent;

  private Deadline nextSharing = Deadline.after(Duration.ZERO);
  private SharedScrubState.Commands commands;

  /**
   * @param load the load by clients, to which scrubbing yields
   * @param control the operator's commands; closed with this object
   */
  public ScrubScheduler(
      ScrubConfig config,
      ScrubbedStore store,
      ClientLoad load,
      ScrubControl control,
      InstantSource clock,
      RepairRequests repairs,
      MeterRegistry meters)
      throws IOException {
    this.clock = clock;
    this.control = control;
    map = store.map();
    disks = store.disks()::disk;
    shared = new SharedScrubState(store.index());
    isCurrent = control.isBackgroundLeader();
    Map<DiskId, ScrubProgress> saved = new HashMap<>();
    shared.readProgress().forEach(progress -> saved.put(progress.disk(), progress));
    // A request from before the start of this process was applied by the leader of that time.
    commands = shared.readCommands();
    commands.pausedUntil().ifPresent(control::pauseUntil);

    var parity = new ParityCheck(map, store.tasks(), repairs, clock, meters);
    var checks =
        new DiskScrub.Checks(disks, store.disks()::inspector, store.tasks(), parity, repairs);
    var throttle =
        new DiskScrub.Throttle(new ScrubRate(config.maxBytesPerSecond()), load::isBusy, control);
    newScrub =
        place -> {
          var disk = place.disk();
          var progress = saved.getOrDefault(disk, ScrubProgress.first(disk, clock.instant()));
          var schedule =
              new DiskScrub.Schedule(
                  config.interval(store.disks().deviceClass(disk)),
                  config.startDelay(),
                  firstGroup(disk, map.get()));
          var metrics = new ScrubMetrics.OfDisk(meters, place);
          var scrub = new DiskScrub(progress, schedule, checks, throttle, clock, metrics);
          scrub.setCurrent(isCurrent);
          metrics.follow(scrub, clock);
          return scrub;
        };
    addScrubs();
    indexScrub = new IndexScrub(store.replica(), config, control, clock, meters);
    threads.add(Thread.ofVirtual().name("scrub-index").unstarted(indexScrub::run));
    threads.add(Thread.ofVirtual().name("scrub-progress").unstarted(this::shareRegularly));
  }

  /**
   * Returns the group at which passes of a disk begin. Disks that share stripes begin at different
   * groups, so that they are not all read at one stripe at once.
   */
  private static GroupId firstGroup(DiskId disk, ClusterMap map) {
    int groups = map.groups().stream().mapToInt(group -> group.id().value() + 1).max().orElse(1);
    return new GroupId(Math.floorMod(disk.hashCode(), groups));
  }

  public void begin() {
    threads.forEach(Thread::start);
  }

  /** Adds a scrub for each new disk of the map; returns their threads, not yet started. */
  private List<Thread> addScrubs() {
    List<Thread> added = new ArrayList<>();
    for (var place : map.get().disks()) {
      if (!scrubs.containsKey(place.disk())) {
        var scrub = newScrub.apply(place);
        scrubs.put(place.disk(), scrub);
        added.add(Thread.ofVirtual().name("scrub-" + place.disk()).unstarted(scrub::run));
      }
    }
    threads.addAll(added);
    return added;
  }

  /** Ends a pause and begins a pass of every disk and a consistency check at once. */
  public void start() throws IOException {
    shareCommands(Optional.of(clock.instant()), Optional.empty(), control::start);
    LOG.info("a scrub of all disks was requested");
  }

  /**
   * Pauses until {@link #resume}, or until the pause limit has passed.
   *
   * @return the end of the pause
   */
  public Instant pause() throws IOException {
    var until = clock.instant().plus(ScrubConfig.MAX_PAUSE);
    shareCommands(Optional.empty(), Optional.of(until), () -> control.pauseUntil(until));
    LOG.info("scrub is paused until {}", until);
    return until;
  }

  public void resume() throws IOException {
    shareCommands(Optional.empty(), Optional.empty(), control::resume);
    LOG.info("scrub is resumed");
  }

  /** Returns the end of the pause, empty if there is none. */
  public Optional<Instant> pausedUntil() {
    return control.pausedUntil();
  }

  public Status status() {
    var now = clock.instant();
    List<DiskProgress> progress = new ArrayList<>();
    for (var place : map.get().disks()) {
      var scrub = scrubs.get(place.disk());
      if (scrub != null) {
        progress.add(progress(scrub, place, now));
      }
    }
    return new Status(control.pausedUntil(), List.copyOf(progress), indexScrub.progress());
  }

  /** Returns how many damaged places were found on all disks since the start. */
  public long damageCount() {
    return scrubs.values().stream().mapToLong(DiskScrub::damageCount).sum();
  }

  private DiskProgress progress(DiskScrub scrub, DiskLocation place, Instant now) {
    var progress = scrub.progress();
    long storedBytes = scrub.heldBytes();
    double rate =
        Math.max(
            scrub.bytesPerSecond(), ScrubRate.floor(progress, storedBytes, scrub.interval(), now));
    return new DiskProgress(
        progress.disk(),
        place.az(),
        disks.apply(progress.disk()).map(ShardDisk::state).orElse(DiskState.OFFLINE),
        progress.pass(),
        progress.isDone(),
        progress.bytes(),
        storedBytes,
        progress.shardCount(),
        progress.damageCount(),
        scrub.bytesPerSecond(),
        progress.began(),
        progress.ended().orElseGet(() -> ScrubRate.finish(progress, storedBytes, rate, now)),
        progress.oldestUnverified(storedBytes),
        scrub.slowPass(storedBytes));
  }

  private void shareRegularly() {
    try {
      boolean isDue = true;
      while (!control.isClosed()) {
        addScrubs().forEach(Thread::start);
        // In an idle store, running passes are saved only once an hour.
        if (isDue
            || !isCurrent
            || !control.isBackgroundLeader()
            || scrubs.values().stream().allMatch(scrub -> scrub.progress().isDone())) {
          share(false);
        }
        isDue = control.await(isCurrent ? NOTE_INTERVAL : LEADER_INTERVAL, watch);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Saves the progress in the index if this process leads, and otherwise follows the progress
   * there.
   *
   * @param isLast true when the process ends
   */
  private void share(boolean isLast) {
    sharing.lock();
    try {
      boolean leads = control.isBackgroundLeader();
      if (!leads) {
        setCurrent(false);
      }
      if (isLast ? !isCurrent : leads == isCurrent && !nextSharing.left().isZero()) {
        watch.dueIn(nextSharing.left());
        return;
      }
      var byNode = progressByNode();
      var interval = SHARE_INTERVAL_PER_NODE.multipliedBy(byNode.size());
      nextSharing =
          Deadline.after(interval.compareTo(NOTE_INTERVAL) > 0 ? interval : NOTE_INTERVAL);
      List<ScrubProgress> ofLeader = List.of();
      if (isCurrent) {
        shared.saveProgress(byNode);
      } else {
        ofLeader = shared.readProgress();
      }
      // The commands come first, so that a scrub can see that the leader has begun a requested
      // pass.
      followCommands(shared.readCommands());
      for (var saved : ofLeader) {
        Optional.ofNullable(scrubs.get(saved.disk())).ifPresent(scrub -> scrub.adopt(saved));
      }
      setCurrent(leads);
    } catch (IOException unavailable) {
      // Other workers report an index that does not respond.
      LOG.debug("the progress of scrubbing was not shared", unavailable);
    } finally {
      sharing.unlock();
    }
  }

  private void setCurrent(boolean current) {
    isCurrent = current;
    scrubs.values().forEach(scrub -> scrub.setCurrent(current));
  }

  private Map<String, List<ScrubProgress>> progressByNode() {
    Map<String, List<ScrubProgress>> byNode = new TreeMap<>();
    for (var place : map.get().disks()) {
      var scrub = scrubs.get(place.disk());
      if (scrub != null) {
        byNode.computeIfAbsent(place.node(), _ -> new ArrayList<>()).add(scrub.progress());
      }
    }
    return byNode;
  }

  /** Applies what an operator has asked of another gateway. */
  private void followCommands(SharedScrubState.Commands saved) {
    var before = commands;
    commands = saved;
    if (!before.requested().equals(saved.requested())) {
      control.start();
    }
    if (!saved.equals(before)) {
      saved.pausedUntil().ifPresentOrElse(control::pauseUntil, control::resume);
    }
  }

  /**
   * Saves a command for the other gateways, and applies it here.
   *
   * @throws IOException if the index fails and another gateway scrubs, so that the command may have
   *     no effect
   */
  private void shareCommands(
      Optional<Instant> requested, Optional<Instant> pausedUntil, Runnable apply)
      throws IOException {
    sharing.lock();
    try {
      try {
        commands = shared.saveCommands(requested, pausedUntil);
      } catch (IOException failure) {
        if (!control.isBackgroundLeader()) {
          throw failure;
        }
        LOG.warn(
            "the command applies only to this gateway, because the index did not save it", failure);
      }
      apply.run();
    } finally {
      sharing.unlock();
    }
  }

  /** Saves the progress if this process leads, so that the next leader repeats nothing. */
  public void saveProgress() {
    share(true);
  }

  @Override
  public List<Worker> workers() {
    return Stream.concat(Stream.of(indexScrub), scrubs.values().stream())
        .flatMap(owner -> owner.workers().stream())
        .toList();
  }

  /** Stops after the current reads. */
  @Override
  public void close() {
    control.close();
    long until = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
    for (var thread : threads) {
      try {
        if (thread.isAlive()) {
          thread.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime())));
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
