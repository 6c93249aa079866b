package ninebark.metadata.recovery;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.OldIndexCheck;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.metadata.raft.replica.RecoveredReplica;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.recovery.ContentAssembler.CompleteContent;
import ninebark.metadata.recovery.FoundStripes.Stripe;
import ninebark.metadata.recovery.Scratch.Table;
import ninebark.metadata.snapshot.IdentityCopies;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.snapshot.SnapshotReader;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/**
 * Restores the index of a cluster from its disks: first the newest snapshot of the index, then the
 * recovery records of newer shards.
 *
 * <p>The work has five steps: listing all shards, restoring the snapshot, reading the headers of
 * the stripes that the snapshot does not know, correcting the references to stripes that were
 * moved, and replaying the newer writes. The intermediate results lie in a {@link Scratch}, so the
 * heap does not grow with the store, and an interrupted recovery continues where it stopped. The
 * new index is built in a separate folder and moved into place at the end.
 *
 * @param work folder for building the index, on the file system of its final folder
 * @param replicaMode standalone, or the only initial voter of a group that others join afterwards
 * @param cipher decrypts the names of objects in shards
 * @param stripesOf creates a reader of stripes for a cluster map; the caller closes it
 */
public record IndexRecovery(
    Path work,
    ReplicaMode replicaMode,
    UUID cluster,
    DiskAccess diskAccess,
    DataCipher cipher,
    Function<ClusterMap, Stripes> stripesOf,
    RocksMemory memory,
    IndexLimits config,
    Progress progress) {
  private static final int PAGE_SIZE = 500;

  private static final Table<Start> START = Table.of('S', Start.class);

  /** The contents to replay, in their order. */
  private static final Table<CompleteContent> QUEUE = Table.of('q', CompleteContent.class);

  /**
   * The snapshot in the folder of the new index, of which all newer headers are read.
   *
   * @param newestKnownMillis as in {@link ReplayRule}
   */
  private record Start(RestoredSnapshots.Restored restored, long newestKnownMillis) {}

  public interface DiskAccess {
    Collection<? extends ShardDisk> disks();

    List<DiskLocation> locations();

    /** Refuses to go on if the map of the snapshot has machines that were left out by mistake. */
    default void requireAllOf(ClusterMap snapshot) throws IOException {}
  }

  /** Receives progress messages for the operator. */
  public interface Progress {
    void report(String step);
  }

  /**
   * Returns true if the index in this folder has ever had a cluster map; an index created by a
   * start after the loss has none. A blob of a group always has data, because none is ever created
   * next to disks that are in use.
   *
   * @throws IOException if an existing index cannot be opened
   */
  public static boolean hasData(
      Path index, ReplicaMode replicaMode, RocksMemory memory, IndexLimits config)
      throws IOException {
    if (!IndexFolder.exists(index)) {
      return false;
    }
    if (!(replicaMode instanceof ReplicaMode.Standalone)) {
      return true;
    }
    try (var opened = open(index, replicaMode, memory, config, InstantSource.system())) {
      return opened.query(new Query.ReadClusterMap()).isPresent();
    }
  }

  /** Opens a replica that no server uses, without its mirrors, to read it. */
  public static RaftIndex open(
      Path index,
      ReplicaMode replicaMode,
      RocksMemory memory,
      IndexLimits config,
      InstantSource clock)
      throws IOException {
    return RaftIndex.open(
        index,
        replicaMode,
        config,
        memory,
        clock,
        new SimpleMeterRegistry(),
        failure -> {
          throw new IllegalStateException("the index cannot continue", failure);
        });
  }

  /** Returns what {@link #recover} would do, without changing anything. */
  public RecoveryResult dryRun() throws IOException {
    try {
      return build().result;
    } finally {
      Folders.delete(work);
    }
  }

  /**
   * Restores the index.
   *
   * @param index its folder; an empty index there is replaced
   * @throws IOException if the disks have no readable snapshot, or the folder contains an index
   *     with data
   */
  @Cost.Declared(Cost.PER_PASS)
  public RecoveryResult recover(Path index) throws IOException {
    if (hasData(index, replicaMode, memory, config)) {
      throw new IOException(
          "the index in "
              + index
              + " already contains data of this cluster; recovery is only for a lost index");
    }
    var built = build();
    Folders.delete(index);
    Files.move(built.index, index, StandardCopyOption.ATOMIC_MOVE);
    Folders.fsync(index.toAbsolutePath().getParent());
    Folders.delete(work);
    return built.result;
  }

  /** Ends the renames between partitions that were merged offline. They keep their sources. */
  public static void endOpenRenames(Index index) throws IOException {
    for (var open : index.query(new Query.ListTransfers(Long.MAX_VALUE))) {
      var _ =
          index.submit(new Command.EndTransfer(open.bucket(), open.source(), open.upload(), false));
    }
  }

  /** The new index in its temporary folder. */
  private record Built(Path index, RecoveryResult result) {}

  private Built build() throws IOException {
    var reports = new ProgressReports(progress);
    var folder = diskFolder();
    try (var scratch = openScratch(folder)) {
      var inventory =
          new ShardInventory(new FoundStripes(scratch), diskAccess.disks(), cipher, reports);
      inventory.list();
      var stripes = stripesOf.apply(inventory.map(cluster, diskAccess.locations()));
      var snapshots = new RestoredSnapshots(folder, cluster, inventory, stripes, memory, reports);

      var index = folder.resolve("index");
      return new Built(index, new Build(index, inventory, stripes, reports).run(snapshots));
    }
  }

  /** Opens the results of an interrupted recovery if it can be continued, or else empty tables. */
  private Scratch openScratch(Path folder) throws IOException {
    var tables = folder.resolve("scratch");
    boolean isIncomplete;
    try (var earlier = new Scratch(tables, memory)) {
      isIncomplete = ShardInventory.isIncomplete(earlier);
    }
    if (isIncomplete) {
      progress.report("starting again, because the last recovery could not read some stripes");
      // One rename, so that a crash leaves no part of the old results.
      var discarded = work.resolve("discarded");
      Folders.delete(discarded);
      Files.move(folder, discarded, StandardCopyOption.ATOMIC_MOVE);
      Folders.delete(discarded);
    }
    return new Scratch(tables, memory);
  }

  /**
   * Returns the folder for the work with the present disks. If disks were added or written since an
   * interrupted recovery, its results are outdated, and the folder is another.
   */
  private Path diskFolder() {
    var disks =
        diskAccess.disks().stream()
            .map(disk -> disk.id() + " " + disk.incarnation() + " " + disk.status().liveBytes())
            .sorted()
            .collect(Collectors.joining("\n"));
    return work.resolve(UUID.nameUUIDFromBytes(disks.getBytes(StandardCharsets.UTF_8)).toString());
  }

  /** Builds the new index from a complete list of shards. */
  private final class Build {
    private final Path folder;
    private final ShardInventory inventory;
    private final FoundStripes found;
    private final Scratch scratch;
    private final Stripes stripes;
    private final ProgressReports reports;
    private final ReplayClock clock = new ReplayClock();
    private final Instant now = InstantSource.system().instant();

    Build(Path folder, ShardInventory inventory, Stripes stripes, ProgressReports reports) {
      this.folder = folder;
      this.inventory = inventory;
      found = inventory.found();
      scratch = found.scratch();
      this.stripes = stripes;
      this.reports = reports;
    }

    private RaftIndex openIndex() throws IOException {
      return open(folder, replicaMode, memory, config, clock);
    }

    RecoveryResult run(RestoredSnapshots snapshots) throws IOException {
      var saved = scratch.get(START, Scratch.ONLY);
      var start = saved.isPresent() ? saved.get() : restore(snapshots);
      var restored = start.restored;
      try (var index = openIndex()) {
        OldIndexCheck.check(index, work);
        var snapshotMap =
            index
                .query(new Query.ReadClusterMap())
                .orElseThrow(() -> new IOException("the snapshot of the index has no cluster map"));
        diskAccess.requireAllOf(snapshotMap);
        var rule =
            new ReplayRule(
                index.query(new Query.ReadClock()),
                index.query(new Query.ReadGcWatermark()),
                now,
                start.newestKnownMillis);
        inventory.readBlobs(index, restored.recent(), stripes);
        var relocation = new StripeRelocation(index, found);
        var map = relocation.addGroups(snapshotMap, inventory.map(cluster, diskAccess.locations()));
        var walk = relocation.relocateStripes(map, reports);
        if (walk.movedCount() > 0) {
          reports.report(
              "found " + walk.movedCount() + " stripes that were moved after the snapshot");
        }
        // The replay cannot be repeated, so a recovery that stops in it restores the snapshot
        // again.
        scratch.delete(START, Scratch.ONLY);
        scratch.fsync();
        var replay = replay(index, map, restored, relocation, rule);
        return new RecoveryResult(
            restored.oldest(),
            restored.bytes(),
            restored.manifests().size(),
            restored.skipped(),
            inventory.shardCount(),
            inventory.unreadableHeaderCount(),
            walk.unreadableCount(),
            replay.restored(),
            replay.refused(),
            replay.incomplete(),
            replay.recreatedBuckets(),
            replay.openUploads(),
            replay.totals());
      }
    }

    /**
     * Restores the newest snapshot, and reads the headers of all later stripes. The search begins
     * with the stripes of the latest dates. If a clock was once ahead, it finds an older snapshot
     * first; the newer snapshot is then among the later stripes, and replaces it.
     */
    private Start restore(RestoredSnapshots snapshots) throws IOException {
      while (true) {
        Folders.delete(folder);
        var restored = snapshots.restoreNewest();
        RecoveredReplica.create(folder, replicaMode, snapshots.rows(), memory, now);
        long newestKnownMillis;
        try (var index = openIndex()) {
          newestKnownMillis = inventory.readNewHeaders(index, restored.recent(), now);
        }
        if (snapshots.isNewest(restored)) {
          var start = new Start(restored, newestKnownMillis);
          StripeRelocation.forgetWalk(scratch);
          scratch.put(START, Scratch.ONLY, start);
          scratch.fsync();
          return start;
        }
      }
    }

    private CommandReplay replay(
        RaftIndex index,
        ClusterMap map,
        RestoredSnapshots.Restored restored,
        StripeRelocation relocation,
        ReplayRule rule)
        throws IOException {
      replayIdentityChanges(index);
      RecoveredHold.place(index, restored.oldest(), now);
      var replay = CommandReplay.begin(index, map, stripes, clock::set, now);
      found.forEachByOwner(page -> {
        var contents = ContentAssembler.find(unknown(index, page, restored, relocation), _ -> true);
        contents.incomplete().forEach(replay::addIncomplete);
        for (var content : contents.complete()) {
          boolean isLate = rule.isAfterCorrection(content, restored.takenAt(content));
          scratch.put(QUEUE, turnOf(content, isLate), content);
        }
        scratch.commit();
      });
      endOpenRenames(index);
      Supplier<String> state =
          () -> "writes replayed since the snapshot: " + replay.totals().restored().objects();
      var queue = scratch.read(QUEUE);
      for (var page = queue.next(PAGE_SIZE); !page.isEmpty(); page = queue.next(PAGE_SIZE)) {
        for (var content : page) {
          var takenAt = restored.takenAt(content);
          replay.replay(content, (put, here) -> rule.objection(content, takenAt, put, here));
          reports.sometimes(state);
        }
      }
      replay.finish();
      reports.report(state.get());
      return replay;
    }

    /** Returns the stripes of clients that the index does not have. */
    private List<Stripe> unknown(
        RaftIndex index,
        List<Stripe> page,
        RestoredSnapshots.Restored restored,
        StripeRelocation relocation)
        throws IOException {
      var known =
          Query.FindKnownStripes.inPages(index, page.stream().map(Stripe::uploadId).toList());
      var unknown = new ArrayList<Stripe>();
      for (var stripe : page) {
        if (stripe.owner().bucket() == SnapshotNames.OWNER_BUCKET
            || (stripe.isBlob() && !relocation.isUnreferenced(stripe))) {
          continue;
        }
        // An unreferenced blob of a pack that the snapshot has was deleted before the snapshot.
        boolean isKnown =
            known.contains(stripe.uploadId())
                || (stripe.isBlob() && inventory.wasPackKnown(stripe));
        // A bucket that the root partition's snapshot lacks is recovered from all its stripes, also
        // from those that newer snapshots have as garbage.
        if (!isKnown || stripe.owner().bucket() > restored.lastBucket()) {
          unknown.add(stripe);
        }
      }
      return unknown;
    }

    /** Restores the identities and encryption keys that are newer than the snapshot. */
    private void replayIdentityChanges(RaftIndex index) throws IOException {
      var copies =
          ContentAssembler.find(found.ofIndex(), stripe -> IdentityCopies.isCopy(stripe.owner()))
              .complete()
              .stream()
              .sorted(Comparator.comparing(CompleteContent::key))
              .toList();
      var reader = new SnapshotReader(stripes);
      int count = 0;
      for (var copy : copies) {
        if (IdentityCopies.replay(index, reader, copy.key(), copy.extents())) {
          count++;
        }
      }
      if (count > 0) {
        reports.report("repeated " + count + " changes of users and encryption keys");
      }
    }
  }

  /**
   * Returns the key of a content in the queue.
   *
   * @param isLate true if it was written after a clock was set back
   */
  private static byte[] turnOf(CompleteContent content, boolean isLate) {
    var last = content.extents().getLast();
    var place = FoundStripes.key(last);
    return ByteBuffer.allocate(1 + Long.BYTES + place.length + Integer.BYTES)
        .put((byte) (isLate ? 1 : 0))
        .putLong(content.createdMillis())
        .put(place)
        .putInt(last.offset())
        .array();
  }

  /**
   * Clock that dates replayed commands with their original time. Threads: one sets, others read.
   */
  private static final class ReplayClock implements InstantSource {
    private volatile Optional<Instant> now = Optional.empty();

    void set(Instant when) {
      now = Optional.of(when);
    }

    @Override
    public Instant instant() {
      return now.orElse(Instant.EPOCH);
    }
  }
}
