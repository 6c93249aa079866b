package ninebark.deploy.admin.scrub;

import java.io.IOException;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.scrubber.check.ConsistencyChecker;
import ninebark.scrubber.check.LostStripe;
import ninebark.scrubber.repair.Repairer;
import ninebark.scrubber.scrub.ScrubScheduler;
import ninebark.scrubber.state.CheckProgress;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.StripeOwner;

/** The state of scrubbing, repair and the consistency check, as {@code GET /scrub} returns it. */
record ScrubView(
    Instant at,
    Optional<Instant> pausedUntil,
    List<Disk> disks,
    IndexFiles index,
    Repair repair,
    Check check) {
  /**
   * The scrub of one disk. While a pass is not done, its finish is the time by which it will be.
   *
   * @param name the name by which people know the disk; absent before release 0.5.0
   */
  record Disk(
      String disk,
      Optional<String> name,
      String az,
      DiskState state,
      int pass,
      boolean done,
      long checkedBytes,
      long heldBytes,
      long checkedShards,
      long damaged,
      long bytesPerSecond,
      Instant began,
      Instant finish,
      Instant oldestUnverified) {}

  /** The scrub of the index files; {@code finished} is empty before the first pass. */
  record IndexFiles(int pass, long checkedBytes, Optional<Instant> finished, List<String> damage) {}

  /** The repair of stripes, which wait by how many more disks they can lose. */
  record Repair(
      Map<Integer, Integer> waitingByRemainingRedundancy,
      int running,
      Optional<Instant> oldest,
      int offlineDisks,
      int failedDisks,
      boolean networkEvent,
      long repairedShards,
      long readBytes,
      long writtenBytes) {}

  /** The comparison of index and disks: the pass that runs, the last complete one, its losses. */
  record Check(Optional<Pass> running, Optional<Pass> finished, List<Lost> lost) {}

  /**
   * @param position "index", the id of a disk, or "end"
   */
  record Pass(
      int pass, Instant began, Optional<Instant> ended, String position, Map<Count, Long> counts) {}

  /** A stripe that cannot be read any more, and the object that it was written for, if known. */
  record Lost(String group, String stripe, long bytes, Optional<String> object) {}

  /**
   * @param buckets names of the buckets by their numbers, as far as they are known
   * @param cipher decrypts the names of objects in shards
   */
  static ScrubView of(
      Instant now,
      ScrubScheduler.Status scrub,
      Repairer.Status repair,
      ConsistencyChecker.Status check,
      Map<DiskId, String> diskNames,
      Map<Long, String> buckets,
      DataCipher cipher) {
    var index = scrub.index();
    return new ScrubView(
        now,
        scrub.pausedUntil(),
        scrub.disks().stream().map(disk -> disk(disk, diskNames)).toList(),
        new IndexFiles(index.pass(), index.checkedBytes(), index.ended(), index.damage()),
        new Repair(
            new TreeMap<>(repair.openByRemainingRedundancy()),
            repair.runningCount(),
            repair.oldest(),
            repair.offlineDiskCount(),
            repair.failedDiskCount(),
            repair.networkEvent(),
            repair.repairedShardCount(),
            repair.readBytes(),
            repair.writtenBytes()),
        new Check(
            check.running().map(ScrubView::pass),
            check.finished().map(ScrubView::pass),
            check.lost().stream().map(lost -> lost(lost, buckets, cipher)).toList()));
  }

  private static Disk disk(ScrubScheduler.DiskProgress disk, Map<DiskId, String> names) {
    return new Disk(
        disk.disk().toString(),
        Optional.ofNullable(names.get(disk.disk())),
        disk.az(),
        disk.state(),
        disk.pass(),
        disk.done(),
        disk.checkedBytes(),
        disk.heldBytes(),
        disk.checkedShardCount(),
        disk.damageCount(),
        Math.round(disk.bytesPerSecond()),
        disk.began(),
        disk.finish(),
        disk.oldestUnverified());
  }

  private static Pass pass(CheckProgress progress) {
    var counts = new EnumMap<Count, Long>(Count.class);
    for (var count : Count.values()) {
      counts.put(count, progress.tally().get(count));
    }
    return new Pass(
        progress.pass(),
        progress.began(),
        progress.ended(),
        switch (progress.position()) {
          case CheckProgress.Position.AtStart _, CheckProgress.Position.InLedger _ -> "index";
          case CheckProgress.Position.OnDisk(var disk, var _) -> disk.toString();
          case CheckProgress.Position.AtEnd() -> "end";
        },
        counts);
  }

  private static Lost lost(LostStripe lost, Map<Long, String> buckets, DataCipher cipher) {
    return new Lost(
        lost.extent().group().toString(),
        lost.extent().stripe().toString(),
        lost.extent().length(),
        lost.owner().map(owner -> name(owner, buckets, cipher)).or(lost::object));
  }

  private static String name(StripeOwner owner, Map<Long, String> buckets, DataCipher cipher) {
    var bucket = buckets.getOrDefault(owner.bucket(), "(bucket " + owner.bucket() + ")");
    try {
      return "s3://" + bucket + "/" + cipher.decrypt(owner).key();
    } catch (IOException unreadable) {
      return "an object of " + bucket;
    }
  }
}
