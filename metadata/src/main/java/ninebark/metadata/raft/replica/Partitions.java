package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.Command;
import ninebark.metadata.IndexInspector;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.InvitationFormat;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.failure.Failures;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's replicas of data partitions.
 *
 * <p>When the entry that splits a partition is applied, its rows are copied by hard links. Later
 * entries are applied meanwhile, but reach the disk only when the copy is durable. So each replica
 * creates the new partition from the same state, also if it crashes meanwhile: it then finds the
 * split as its last applied entry, or applies it again. A server that gets a partition later is
 * invited by its leader, and so is one that lost its replica.
 *
 * <p>Threads: the updater's begins a copy, others finish it and start replicas.
 */
final class Partitions implements IndexInspector, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

  /**
   * The steps of a split, a merge and a move on one server, in their order. A crash may follow each
   * of them.
   */
  enum Step {
    /** The split is applied, but not flushed. */
    APPLIED,
    /** The rows are copied; the copy has no name yet. */
    COPIED,
    /** The new partition has its folder. */
    CREATED,
    /** The copied rows have become those of the new partition. */
    BEGUN,
    /** The replica of the new partition runs. */
    STARTED,
    /** A partition is merged away; its predecessor lacks its keys. */
    ENDED,
    /** The predecessor has absorbed its keys. */
    TAKEN,
    /** A partition names other servers. */
    PLACED,
    /** The new server has an empty folder. */
    INVITED,
    /** It has installed a snapshot. */
    RECEIVED,
    /** The leader has changed the voters. */
    JOINED,
    /** The old replica is closed, and its folder has lost its name. */
    LEFT
  }

  /** Receives each completed step; tests crash there. */
  interface Observer {
    void completed(Step step);
  }

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /** Rows that one entry removes, so that every entry is applied quickly. */
  private static final int TRIMMED_ROWS = 200;

  /**
   * Pause after such an entry, as a multiple of the time that it took. So busy replicas trim more
   * slowly, and have time for requests.
   */
  private static final int TRIM_PAUSE_FACTOR = 4;

  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);

  private final PartitionFolders folders;
  private final Observer observer;
  private final Map<UUID, PartitionReplica> replicas = new ConcurrentHashMap<>();

  /** The groups whose invitation is being handled. */
  private final Set<UUID> joining = ConcurrentHashMap.newKeySet();

  private final BackgroundLoop trimLoop =
      new BackgroundLoop("partition-trim", Cost.PER_CHANGE, RETRY_INTERVAL, this::trim);

  /** The range of each partition when it had no rows of others left. */
  private final Map<UUID, PartitionBounds> trimmed = new HashMap<>();

  /** Set before the folders are listed, and read after one was created: so none is forgotten. */
  private volatile Optional<IndexServer> server = Optional.empty();

  private boolean isClosed;

  Partitions(PartitionFolders folders, Observer observer) {
    this.folders = folders;
    this.observer = observer;
  }

  /** Completes a split that was the last applied entry before a crash, or of a snapshot. */
  void complete(ReplicaRows rows) throws IOException {
    var split = rows.store().live().get(Family.SYSTEM, RowKeys.SPLIT_POSITION);
    if (split.isEmpty()) {
      return;
    }
    var numbers = NumbersRow.decode(RowKeys.SPLIT_POSITION, split.get(), 2);
    if (rows.applied().equals(new AppliedPosition(numbers[0], numbers[1]))) {
      var created = create(rows);
      try {
        created.join();
      } catch (CompletionException failed) {
        throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
      }
    }
  }

  /**
   * Begins to create this server's replica of the partition that the last applied entry split from
   * these rows. The keys that stay need not wait for it.
   *
   * @return complete when its folder is durable. After a failure, the rows are never flushed again
   */
  CompletableFuture<Void> create(ReplicaRows rows) throws IOException {
    observer.completed(Step.APPLIED);
    if (ReplicaResync.precedesJoin(rows.folder().path(), rows.applied().index())) {
      // This server may have had the new partition before it lost its files.
      return CompletableFuture.completedFuture(null);
    }
    var row = rows.store().live().get(Family.SYSTEM, RowKeys.SPLIT).orElseThrow();
    var created = RecordRow.PARTITION.decode(RowKeys.SPLIT, row).own().orElseThrow();
    return rows.store()
        .copyInBackground(copy -> {
          if (folders.create(created, copy) && server.isPresent()) {
            Thread.ofPlatform().name("index-partition").start(() -> startCreated(created.group()));
          }
        });
  }

  /**
   * Prepares the rows of a replica that is being opened.
   *
   * @return its mode; the given one unless its rows are those of a split
   */
  ReplicaMode begin(IndexFolder folder, ReplicaRows rows, ReplicaMode joining) throws IOException {
    var self = joining.replicaId();
    return folders
        .begin(folder, rows)
        .filter(own -> own.replicaIds().contains(self))
        .<ReplicaMode>map(
            own -> new ReplicaMode.InitialVoter(IndexGroup.of(own), self, joining.transport()))
        .orElse(joining);
  }

  /** Notes an applied entry that changed a partition, but did not split it. */
  void changed(PartitionBounds before, PartitionBounds after) {
    boolean absorbs = !after.next().equals(before.next());
    observer.completed(after.hasEnded() ? Step.ENDED : absorbs ? Step.TAKEN : Step.PLACED);
  }

  /** Notes that these rows were replaced by a snapshot. */
  void received(ReplicaRows rows) throws IOException {
    observer.completed(Step.RECEIVED);
    complete(rows);
  }

  private void startCreated(UUID group) {
    try {
      start(group);
      var started = Optional.ofNullable(replicas.get(group)).flatMap(PartitionReplica::running);
      if (started.isPresent()) {
        started.get().standIfFirstCandidate(server.orElseThrow().root());
      }
    } catch (IOException | RuntimeException e) {
      // The other replicas are a majority, and their leader invites this server.
      LOG.error("index replica in {}: cannot start it", folders.of(group), e);
    }
  }

  /** Starts the replicas of all partitions, and from now on those of new ones. */
  void startAll(IndexServer on) throws IOException {
    server = Optional.of(on);
    for (var group : folders.list()) {
      start(group);
    }
    trimLoop.start(on.options().activity());
  }

  private synchronized void start(UUID group) throws IOException {
    if (!isClosed && !replicas.containsKey(group)) {
      replicas.put(group, PartitionReplica.start(group, folders, server.orElseThrow()));
      observer.completed(Step.STARTED);
    }
  }

  /** Handles the invitation of a leader, which retries it until the replica responds. */
  CompletableFuture<byte[]> accept(byte[] invitation) {
    var done = new CompletableFuture<byte[]>();
    Thread.ofPlatform()
        .daemon()
        .name("index-partition")
        .start(() -> {
          try {
            join(InvitationFormat.decode(invitation));
            done.complete(new byte[0]);
          } catch (IOException e) {
            LOG.warn("cannot start the replica of a partition yet: {}", e.getMessage());
            done.completeExceptionally(e);
          } catch (RuntimeException e) {
            LOG.error("cannot start the replica of a partition", e);
            done.completeExceptionally(e);
          }
        });
    return done;
  }

  private void join(Partition partition) throws IOException {
    var group = partition.group();
    if (!joining.add(group)) {
      return;
    }
    try {
      if (needsFolder(partition)) {
        // This may take long, so it holds no lock.
        var standing = server.orElseThrow().standing(group);
        synchronized (this) {
          if (!isClosed) {
            folders.createEmpty(group, standing);
            start(group);
          }
        }
      }
    } finally {
      joining.remove(group);
    }
  }

  /** Returns true if this server has no replica of a partition, and none is to come. */
  private synchronized boolean needsFolder(Partition partition) throws IOException {
    forgetDeleted();
    if (replicas.containsKey(partition.group())) {
      return false;
    }
    if (Files.exists(folders.of(partition.group()))) {
      start(partition.group());
      return false;
    }
    return !isClosed && all().stream().noneMatch(each -> willSplit(each, partition));
  }

  /**
   * Returns true if a replica has not applied the split yet, which would give it the rows at once.
   */
  private static boolean willSplit(RaftIndex replica, Partition created) {
    // One that still waits for its own rows has no range.
    return replica.leader().isPresent()
        && replica.hasRows()
        && replica.bounds().contains(created.from());
  }

  private synchronized void forgetDeleted() throws IOException {
    for (var each : Map.copyOf(replicas).entrySet()) {
      if (each.getValue().isDeleted()) {
        replicas.remove(each.getKey());
        each.getValue().close();
      }
    }
  }

  private List<RaftIndex> all() {
    var all = new ArrayList<>(running());
    all.add(server.orElseThrow().root());
    return all;
  }

  /** Removes rows of other partitions from those that this process leads. */
  private Duration trim() throws IOException {
    forgetDeleted();
    var all = all();
    trimmed.keySet().retainAll(all.stream().map(RaftIndex::group).toList());
    long began = System.nanoTime();
    boolean isFinished = true;
    for (var each : all) {
      var bounds = each.bounds();
      // An index that was never split has nothing to remove.
      if (each.isLeader()
          && !bounds.hasEnded()
          && !bounds.equals(trimmed.getOrDefault(each.group(), PartitionBounds.ALL))) {
        if (each.submit(new Command.TrimPartition(TRIMMED_ROWS)).isFinished()) {
          trimmed.put(each.group(), bounds);
        } else {
          isFinished = false;
        }
      }
    }
    return isFinished
        ? IDLE_INTERVAL
        : Duration.ofNanos(
            Math.min(IDLE_INTERVAL.toNanos(), TRIM_PAUSE_FACTOR * (System.nanoTime() - began)));
  }

  /** Returns the number of further replicas that fit into this process's memory. */
  long room() {
    long most =
        IndexLimits.maxDataPartitions(
            Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    return Math.max(0, most - replicas.size());
  }

  /**
   * Returns true if a split has created a replica here that has not had a leader yet. Until then,
   * the other servers need the entry of the split, because a snapshot gives them no replica, and
   * only a leader could invite them.
   */
  boolean awaitsFirstLeader() {
    try {
      return !replicas.keySet().containsAll(folders.list())
          || running().stream().anyMatch(RaftIndex::hasOnlyRowsOfSplit);
    } catch (IOException unreadable) {
      LOG.warn("cannot list the partitions of the index", unreadable);
      return true;
    }
  }

  /** Returns the replicas that run and are healthy. */
  List<RaftIndex> running() {
    return replicas.values().stream().flatMap(each -> each.running().stream()).toList();
  }

  @Override
  public boolean hasFoundDamage() {
    return replicas.values().stream().anyMatch(PartitionReplica::hasFoundDamage);
  }

  @Override
  public Inspection inspect() throws IOException {
    var found = new Inspection(0, List.of());
    for (var each : replicas.values()) {
      found = found.plus(each.inspect());
    }
    return found;
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      isClosed = true;
    }
    trimLoop.close();
    // A replica that cannot flush its rows must not keep the others running.
    var failures = new ArrayList<IOException>();
    for (var each : replicas.values()) {
      try {
        each.close();
      } catch (IOException failure) {
        failures.add(failure);
      }
    }
    if (!failures.isEmpty()) {
      failures.stream().skip(1).forEach(failures.getFirst()::addSuppressed);
      throw failures.getFirst();
    }
  }
}
