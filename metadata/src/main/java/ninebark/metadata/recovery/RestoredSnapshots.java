package ninebark.metadata.recovery;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.raft.replica.RecoveredReplica;
import ninebark.metadata.recovery.ContentAssembler.CompleteContent;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.snapshot.Snapshot;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.snapshot.SnapshotReader;
import ninebark.metadata.state.PartitionState;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.RocksMemory;

/**
 * Finds the newest readable snapshots of the partitions of an index among the stripes, and restores
 * them as the rows of one partition. Threads: one.
 */
final class RestoredSnapshots {

  private final Path work;
  private final UUID cluster;
  private final ShardInventory inventory;
  private final SnapshotReader reader;
  private final RocksMemory memory;
  private final ProgressReports progress;

  /** The reasons why snapshots could not be used, by the keys of their manifests. */
  private final Map<String, String> unusable = new LinkedHashMap<>();

  /** The snapshot of a partition other than the root partition, which begins at this key. */
  record Other(KeyPosition from, Instant takenAt) {}

  /**
   * The restored snapshots.
   *
   * @param takenAt the time of the root partition's snapshot, which has {@code bytes}
   * @param others in the order of their keys
   * @param lastBucket later buckets are newer than the root partition's, so none has their keys
   * @param manifests their keys, by the numbers of the partitions
   * @param skipped newer snapshots that could not be used, with the reasons
   */
  record Restored(
      Instant takenAt,
      long bytes,
      List<Other> others,
      long lastBucket,
      Map<Long, String> manifests,
      List<String> skipped) {
    Instant oldest() {
      return Stream.concat(Stream.of(takenAt), others.stream().map(Other::takenAt))
          .min(Comparator.naturalOrder())
          .orElseThrow();
    }

    /** Returns the time since which one partition may know a stripe that another lacks. */
    Instant recent() {
      return oldest().minus(ReplayRule.MAX_COMMIT_TIME);
    }

    /** Returns the time of the snapshot that has, or would have, this key. */
    Instant takenAt(CompleteContent content) {
      if (others.isEmpty() || content.bucket() > lastBucket) {
        return takenAt;
      }
      var position = new KeyPosition(new BucketId(content.bucket()), new ObjectKey(content.key()));
      return others.reversed().stream()
          .filter(other -> other.from.compareTo(position) <= 0)
          .findFirst()
          .map(Other::takenAt)
          .orElse(takenAt);
    }
  }

  RestoredSnapshots(
      Path folder,
      UUID cluster,
      ShardInventory inventory,
      Stripes stripes,
      RocksMemory memory,
      ProgressReports progress) {
    work = folder.resolve("snapshots");
    this.cluster = cluster;
    this.inventory = inventory;
    reader = new SnapshotReader(stripes);
    this.memory = memory;
    this.progress = progress;
  }

  /** Returns the folder with the result of {@link #restoreNewest}. */
  Path rows() {
    return work.resolve("rows");
  }

  /** Returns the newest manifest among the headers that were read. Their keys are in sequence. */
  private Optional<CompleteContent> newestKnown(long partition, Set<String> without)
      throws IOException {
    return ContentAssembler.find(
            inventory.found().ofIndex(),
            stripe -> SnapshotNames.isManifest(stripe.owner(), partition))
        .complete()
        .stream()
        .filter(manifest -> !without.contains(manifest.key()))
        .max(Comparator.comparing(CompleteContent::key));
  }

  /** Reads further headers until it finds a manifest. */
  private Optional<CompleteContent> search(long partition, Set<String> without) throws IOException {
    var manifest = newestKnown(partition, without);
    while (manifest.isEmpty() && inventory.readOlderHeaders()) {
      manifest = newestKnown(partition, without);
    }
    return manifest;
  }

  /** Returns true if the headers that were read since show no newer snapshot. */
  boolean isNewest(Restored restored) throws IOException {
    for (var used : restored.manifests.entrySet()) {
      if (newestKnown(used.getKey(), unusable.keySet())
          .filter(manifest -> manifest.key().compareTo(used.getValue()) > 0)
          .isPresent()) {
        return false;
      }
    }
    return true;
  }

  /** Restores the newest readable snapshots into {@link #rows}. */
  Restored restoreNewest() throws IOException {
    while (true) {
      Folders.delete(work);
      var manifest = search(0, unusable.keySet()).orElseThrow(this::noSnapshot);
      try {
        return mergePartitions(manifest.key(), restore(manifest, rows()));
      } catch (IOException failure) {
        skip(manifest, failure);
      }
    }
  }

  /** A shortage ends the recovery instead, because an older snapshot would lose changes for it. */
  private void skip(CompleteContent manifest, IOException failure) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw failure;
    }
    var damage = Damage.orRethrow(failure);
    unusable.put(manifest.key(), manifest.key() + ": " + Failures.describe(damage));
  }

  private IOException noSnapshot() {
    return new IOException(
        "the disks contain no readable snapshot of the index"
            + (unusable.isEmpty() ? "" : "; tried " + String.join(", ", unusable.values()))
            + (inventory.hasEmptyPositions()
                ? "; some disks with shards of a snapshot seem to be missing: in a cluster,"
                    + " list all its storage nodes under 'cluster.nodes'"
                : ""));
  }

  private Snapshot restore(CompleteContent manifest, Path into) throws IOException {
    var snapshot = reader.manifest(manifest.extents(), manifest.key());
    if (!snapshot.cluster().equals(cluster)) {
      throw new IOException("it belongs to cluster " + snapshot.cluster());
    }
    progress.report(
        "restoring the index snapshot of %s, %s bytes"
            .formatted(snapshot.takenAt(), snapshot.bytes()));
    reader.restore(snapshot, into);
    return snapshot;
  }

  /**
   * Adds the other partitions to the root partition, because the new index has a single replica and
   * one partition. It can be split again.
   */
  private Restored mergePartitions(String manifest, Snapshot first) throws IOException {
    var others = new ArrayList<Other>();
    var manifests = new HashMap<>(Map.of(0L, manifest));
    try (var merged = RocksRowStore.open(rows(), memory)) {
      long lastBucket = PartitionState.lastBucket(merged.live());
      // All are restored first, because the time of the oldest decides which renames are undone.
      var folders = new ArrayList<Path>();
      var next = PartitionState.boundsOf(merged.live()).next();
      while (next.isPresent()) {
        long number = next.get().number();
        var folder = work.resolve("partition-" + number);
        var takenAt = restorePartition(number, folder, manifests).takenAt();
        folders.add(folder);
        try (var partition = RocksRowStore.open(folder, memory)) {
          var bounds = PartitionState.boundsOf(partition.live());
          // The keys of a partition that was merged away were written in its predecessor since.
          var before = others.isEmpty() ? first.takenAt() : others.getLast().takenAt;
          others.add(
              new Other(
                  next.get().from(),
                  bounds.hasEnded() && before.isBefore(takenAt) ? before : takenAt));
          next = bounds.next();
        }
      }
      var restored =
          new Restored(
              first.takenAt(),
              first.bytes(),
              others,
              lastBucket,
              manifests,
              List.copyOf(unusable.values()));
      if (!folders.isEmpty()) {
        // Gateways date renames, and leaders date snapshots.
        RecoveredReplica.merge(
            merged, folders, restored.oldest().minus(Snapshot.CLOCK_MARGIN).toEpochMilli(), memory);
        progress.report("merged " + (folders.size() + 1) + " partitions of the index into one");
      }
      merged.flush();
      return restored;
    }
  }

  /**
   * @param manifests receives the key of the manifest that was used
   */
  private Snapshot restorePartition(long partition, Path into, Map<Long, String> manifests)
      throws IOException {
    while (true) {
      var manifest =
          search(partition, unusable.keySet())
              .orElseThrow(
                  () -> new IOException("partition " + partition + " has no readable snapshot"));
      try {
        manifests.put(partition, manifest.key());
        return restore(manifest, into);
      } catch (IOException failure) {
        skip(manifest, failure);
        Folders.delete(into);
      }
    }
  }
}
