package ninebark.deploy.durability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;
import ninebark.erasure.Scheme;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.planner.MissingTime;
import ninebark.storagenode.planner.RebuildRate;

/**
 * The facts from which the time of a rebuild follows. Pure.
 *
 * @param disks the physical drives, without disks that have failed or are retiring
 * @param measured the last measured rebuild of each device class that had one
 * @param countedShare the part of the rates that long pauses for clients or few cores leave
 */
record Rebuilds(List<Disk> disks, Map<DeviceClass, MeasuredRebuild> measured, double countedShare) {
  Rebuilds(List<Disk> disks, Map<DeviceClass, MeasuredRebuild> measured) {
    this(disks, measured, 1);
  }

  /**
   * @param label the disk's device class in the cluster map
   * @param bytes the data that a rebuild of the disk writes
   * @param freeBytes the room for data of other disks
   * @param shardCount the shards that a rebuild of the disk writes; 0 if it is unknown
   */
  record Disk(
      Optional<String> label,
      DeviceClass deviceClass,
      long bytes,
      long freeBytes,
      long shardCount) {
    Disk(Optional<String> label, DeviceClass deviceClass, long bytes, long freeBytes) {
      this(label, deviceClass, bytes, freeBytes, 0);
    }

    /** Returns the mean length of the shards; that of full packs if it is unknown. */
    double shardBytes() {
      return shardCount > 0 && bytes > 0
          ? (double) bytes / (double) shardCount
          : MissingTime.FULL_SHARD_BYTES;
    }

    /** Returns the part of an assumed rate that these shards allow. */
    double shareOfRate() {
      return MissingTime.shareOfRate(deviceClass, shardBytes());
    }

    /**
     * Returns the disk after it has filled up, with shards like its present ones if it has many.
     */
    Disk whenFull() {
      long fullBytes = bytes + freeBytes;
      boolean isTypical = (double) bytes >= TYPICAL_FILL * (double) fullBytes;
      double newShards =
          (double) freeBytes / (isTypical ? shardBytes() : MissingTime.FULL_SHARD_BYTES);
      return new Disk(
          label, deviceClass, fullBytes, 0, shardCount == 0 ? 0 : shardCount + (long) newShards);
    }
  }

  /**
   * From this fill on, the shards of a disk show what its clients upload. An emptier disk may hold
   * little but the small uploads of the last day, which are packed later.
   */
  private static final double TYPICAL_FILL = 0.05;

  /**
   * The least time in which hard disks rebuild a shard, however short it is, once a turnover has
   * scattered the shards: one seek. It limits a measured rate, because that rebuild may have had
   * longer shards than the disks have now.
   */
  private static final double HDD_SECONDS_PER_SHARD = 0.008;

  /**
   * The bytes that a core of 2 GHz reads, verifies and decodes in a second, with all other work of
   * the server. {@code bench drives} measures the CPU time from which this follows.
   */
  private static final double SOURCE_BYTES_PER_CORE_SECOND = 400e6;

  /** Packs are rarely quite full, so a rate above this share needs no explanation. */
  private static final double NOTABLE_SHARE = 0.87;

  static Rebuilds of(
      ClusterMap map,
      Function<DiskId, DiskStatus> statuses,
      Map<DeviceClass, MeasuredRebuild> measured) {
    List<Disk> disks = new ArrayList<>();
    for (var drive :
        map.activeDomains().only(place -> !map.failed().contains(place.disk())).drives()) {
      long bytes = 0;
      long free = 0;
      for (var place : drive.folders()) {
        var status = statuses.apply(place.disk());
        bytes += status.liveBytes();
        if (!map.draining().contains(place.disk())) {
          free +=
              status.freeBytes() / drive.spaceDivisor(place, status.capacityBytes())
                  + status.reclaimableBytes();
        }
      }
      var first = drive.folders().getFirst();
      disks.add(new Disk(first.deviceClass(), first.drive().deviceClass(), bytes, free));
    }
    return new Rebuilds(disks, measured);
  }

  /** Returns the same disks with these shards, which are spread like their bytes. */
  Rebuilds withShards(long shardCount) {
    double perByte = (double) shardCount / Math.max(1, disks.stream().mapToLong(Disk::bytes).sum());
    return new Rebuilds(
        disks.stream()
            .map(disk ->
                new Disk(
                    disk.label,
                    disk.deviceClass,
                    disk.bytes,
                    disk.freeBytes,
                    Math.round(perByte * (double) disk.bytes)))
            .toList(),
        measured,
        countedShare);
  }

  Rebuilds withCountedShare(double share) {
    return new Rebuilds(disks, measured, share);
  }

  /** Limits an assumed rate to what these cores can compute from so many sources for each shard. */
  Rebuilds withCores(int coreCount, int sourceCount) {
    double rate = coreCount * SOURCE_BYTES_PER_CORE_SECOND / sourceCount;
    double share = Math.min(1, rate / MissingTime.assumedBytesPerSecond(slowestKind()));
    return isMeasured() ? this : withCountedShare(countedShare * share);
  }

  /** Returns the same disks without free space. */
  Rebuilds whenFull() {
    return new Rebuilds(disks.stream().map(Disk::whenFull).toList(), measured, countedShare);
  }

  /** Returns the disks that hold stripes of a kind. */
  Rebuilds holding(StripeKind kind) {
    return new Rebuilds(
        disks.stream()
            .filter(disk -> kind.deviceClass().isEmpty() || disk.label.equals(kind.deviceClass()))
            .toList(),
        measured,
        countedShare);
  }

  /** Returns these disks and some more like the slowest, with the data spread over all. */
  Rebuilds plus(int diskCount) {
    if (diskCount == 0) {
      return this;
    }
    var like = slowest();
    int count = disks.size() + diskCount;
    long moved = like.bytes * diskCount / Math.max(1, count);
    var each =
        new Disk(
            like.label,
            like.deviceClass,
            like.bytes - moved,
            like.freeBytes + moved,
            like.shardCount * disks.size() / Math.max(1, count));
    return new Rebuilds(Collections.nCopies(count, each), measured, countedShare);
  }

  /**
   * Returns the time for the slowest disk, with the wait for a new drive unless others take over.
   *
   * @param cluster empty for a single server
   */
  MissingTime missingTime(
      Scheme scheme, Optional<RebuildRate> cluster, Duration detection, Duration replacement) {
    var failed = slowest();
    var others = new ArrayList<>(disks);
    others.remove(failed);
    others.removeIf(disk -> !disk.label.equals(failed.label) || disk.freeBytes == 0);
    boolean isTakenOver =
        others.size() >= scheme.n()
            && others.stream().mapToLong(Disk::freeBytes).sum() >= failed.bytes
            && canSpread(failed, others, scheme);
    return new MissingTime(
        detection,
        isTakenOver ? Duration.ZERO : replacement,
        failed.bytes,
        cluster
            .map(rate -> bytesPerSecond(failed, scheme, rate, isTakenOver))
            .orElseGet(() -> bytesPerSecond(failed)));
  }

  /**
   * Returns true if the other disks can hold all data without two shards of a stripe on one disk.
   * The free space of a disk that has a shard of every stripe does not help, however large it is.
   */
  private static boolean canSpread(Disk failed, List<Disk> others, Scheme scheme) {
    long positionBytes = (failed.bytes + others.stream().mapToLong(Disk::bytes).sum()) / scheme.n();
    return others.stream()
            .mapToLong(disk -> Math.min(disk.bytes + disk.freeBytes, positionBytes))
            .sum()
        >= positionBytes * scheme.n();
  }

  /** Returns the time in which a new AZ gets the shards of a destroyed one. */
  Duration ofAz(Scheme scheme, RebuildRate cluster) {
    var like = slowest();
    // If drives are rebuilt more slowly than the model says, an AZ is too.
    double share =
        Math.min(1, bytesPerSecond(like, scheme, cluster, true) / cluster.ofDrive(scheme));
    long bytes = (long) (cluster.drivesPerAz() * (double) like.bytes);
    return new MissingTime(Duration.ZERO, Duration.ZERO, bytes, share * cluster.ofAz(scheme))
        .rebuild();
  }

  /** Returns the kind of the drive whose rebuild takes longest. */
  DeviceClass slowestKind() {
    return slowest().deviceClass;
  }

  /** Returns the time in which the slowest disk is rebuilt. */
  Duration longest() {
    var failed = slowest();
    return new MissingTime(Duration.ZERO, Duration.ZERO, failed.bytes, bytesPerSecond(failed))
        .rebuild();
  }

  /** Returns true if the rate of the slowest disk was measured. */
  boolean isMeasured() {
    return measured.containsKey(slowest().deviceClass);
  }

  /** Returns the mean length of the slowest disk's shards, if they make its rebuild much slower. */
  OptionalDouble shortShardBytes() {
    var disk = slowest();
    return disk.shareOfRate() < NOTABLE_SHARE
        ? OptionalDouble.of(disk.shardBytes())
        : OptionalDouble.empty();
  }

  private Disk slowest() {
    return disks.stream()
        .max(Comparator.comparingDouble(disk -> disk.bytes / bytesPerSecond(disk)))
        .orElse(new Disk(Optional.empty(), DeviceClass.HDD, 0, 0));
  }

  private double bytesPerSecond(Disk disk) {
    return countedShare
        * Math.min(
            scatteredRate(disk, MissingTime.assumedBytesPerSecond(disk.deviceClass)),
            seekLimit(disk));
  }

  /** A rebuild that many drives have shared does not show how fast a single new drive fills. */
  private double bytesPerSecond(
      Disk disk, Scheme scheme, RebuildRate cluster, boolean isTakenOver) {
    double model = isTakenOver ? cluster.ofDrive(scheme) : cluster.ofNewDrive(scheme);
    double rate =
        isTakenOver
            ? scatteredRate(disk, model)
            : Math.min(scatteredRate(disk, model), disk.shareOfRate() * model);
    double writers = Math.max(1, model / MissingTime.assumedBytesPerSecond(disk.deviceClass));
    return countedShare * Math.min(rate, writers * seekLimit(disk));
  }

  /**
   * Returns the rate once a turnover has scattered the shards. A fast rebuild may have found them
   * side by side, so short shards lower a measured rate too, though not below what is assumed for
   * them.
   */
  private double scatteredRate(Disk disk, double assumed) {
    double found =
        Optional.ofNullable(measured.get(disk.deviceClass))
            .map(MeasuredRebuild::bytesPerSecond)
            .orElse(assumed);
    return Math.min(found, disk.shareOfRate() * Math.max(found, assumed));
  }

  /** Returns the rate that the seeks of one drive allow. */
  private static double seekLimit(Disk disk) {
    return disk.deviceClass == DeviceClass.HDD && disk.shardCount > 0 && disk.bytes > 0
        ? (double) disk.bytes / (HDD_SECONDS_PER_SHARD * (double) disk.shardCount)
        : Double.POSITIVE_INFINITY;
  }
}
