package ninebark.storagenode;

import java.time.Duration;
import java.util.Optional;
import ninebark.storagenode.record.Since;

/**
 * State and space usage of a disk at one moment.
 *
 * @param fault the reason why the disk is suspect or offline, if known
 * @param capacityBytes the disk's size, including the reserve
 * @param usedBytes the space that all containers take, without their holes
 * @param freeBytes space for new shards, without the reserve
 * @param liveBytes records that are not garbage
 * @param reclaimableBytes erased shards whose space is about to return. If the file system cannot
 *     punch holes, it returns when it is needed
 * @param containerCount containers, including the open one
 * @param damageCount damaged records and gaps found since the start
 * @param rebuiltPercent the progress while the fault is {@link DiskFault#REBUILDING}, otherwise 0
 * @param errors present in the status that {@link Disks} return, unless an earlier release has the
 *     disk, or its machine cannot be reached
 * @param sinceVerified the time since the drive has last completed a write, which is the age of
 *     this verdict; present like the errors, while the disk is open
 */
public record DiskStatus(
    DiskState state,
    Optional<DiskFault> fault,
    long capacityBytes,
    long usedBytes,
    long freeBytes,
    long liveBytes,
    long reclaimableBytes,
    int containerCount,
    long damageCount,
    @Since(2) int rebuiltPercent,
    @Since(5) Optional<DriveErrors> errors,
    @Since(5) Optional<Duration> sinceVerified) {
  /** The status of a disk that is offline for an unknown reason. */
  public static final DiskStatus OFFLINE = offline(Optional.empty());

  /** The heap that the process of a disk needs for each of its containers. */
  public static final int HEAP_BYTES_PER_CONTAINER = 90;

  /** Deleted data is freed early on disks with less free space than this. */
  private static final long MAX_LOW_SPACE_BYTES = 16L << 30;

  /** The same for small disks, as a part of their size. A disk that is 90 % full has more. */
  private static final int LOW_SPACE_DIVISOR = 32;

  private static final int COMPACTION_UNIT_DIVISOR = 128;

  /** Creates a status without the errors and the age of the verdict. */
  public DiskStatus(
      DiskState state,
      Optional<DiskFault> fault,
      long capacityBytes,
      long usedBytes,
      long freeBytes,
      long liveBytes,
      long reclaimableBytes,
      int containerCount,
      long damageCount,
      int rebuiltPercent) {
    this(
        state,
        fault,
        capacityBytes,
        usedBytes,
        freeBytes,
        liveBytes,
        reclaimableBytes,
        containerCount,
        damageCount,
        rebuiltPercent,
        Optional.empty(),
        Optional.empty());
  }

  /** Creates the status of a disk that is not rebuilding its shard index. */
  public DiskStatus(
      DiskState state,
      Optional<DiskFault> fault,
      long capacityBytes,
      long usedBytes,
      long freeBytes,
      long liveBytes,
      long reclaimableBytes,
      int containerCount,
      long damageCount) {
    this(
        state,
        fault,
        capacityBytes,
        usedBytes,
        freeBytes,
        liveBytes,
        reclaimableBytes,
        containerCount,
        damageCount,
        0);
  }

  /** Returns this status with what is known about the drive. */
  public DiskStatus withDrive(Optional<DriveErrors> driveErrors, Optional<Duration> age) {
    return new DiskStatus(
        state,
        fault,
        capacityBytes,
        usedBytes,
        freeBytes,
        liveBytes,
        reclaimableBytes,
        containerCount,
        damageCount,
        rebuiltPercent,
        driveErrors,
        age);
  }

  /** Returns the trend of the drive's errors, which may predict its failure. */
  public DriveErrors.Trend trend() {
    return errors.orElse(DriveErrors.NONE).trend();
  }

  /**
   * Returns the most bytes of a container or a pack's shard; compaction needs space to copy them.
   */
  public static long compactionUnitBytes(long capacityBytes) {
    return capacityBytes / COMPACTION_UNIT_DIVISOR;
  }

  /** Returns the free space below which a disk of this size is nearly full. */
  public static long lowSpaceBytes(long capacityBytes) {
    return Math.min(capacityBytes / LOW_SPACE_DIVISOR, MAX_LOW_SPACE_BYTES);
  }

  /** Returns true if the disk is nearly full, even with the space of its erased shards. */
  public boolean needsSpace() {
    return state.isSound() && freeBytes + reclaimableBytes < lowSpaceBytes(capacityBytes);
  }

  /** Returns true if the disk is full, but is freeing the space of erased shards. */
  public boolean isAboutToHaveSpace() {
    return state == DiskState.FULL && fault.isEmpty() && reclaimableBytes > 0;
  }

  /** Returns true if the disk is offline only until its shard index is rebuilt. */
  public boolean isRebuilding() {
    return fault.equals(Optional.of(DiskFault.REBUILDING));
  }

  /** Returns this status without the parts that members of earlier releases cannot decode. */
  public DiskStatus forPeers() {
    return isRebuilding() || fault.equals(Optional.of(DiskFault.SHORTAGE))
        ? new DiskStatus(
            state,
            Optional.empty(),
            capacityBytes,
            usedBytes,
            freeBytes,
            liveBytes,
            reclaimableBytes,
            containerCount,
            damageCount)
        : withDrive(Optional.empty(), Optional.empty());
  }

  /** Returns the reason why the disk is suspect or offline, for operators. */
  public Optional<String> faultDescription() {
    return fault.map(reason ->
        reason.description() + (isRebuilding() ? " (" + rebuiltPercent + " % done)" : ""));
  }

  public static DiskStatus rebuilding(int percent) {
    return new DiskStatus(
        DiskState.OFFLINE, Optional.of(DiskFault.REBUILDING), 0, 0, 0, 0, 0, 0, 0, percent);
  }

  public static DiskStatus offline(Optional<DiskFault> fault) {
    return new DiskStatus(DiskState.OFFLINE, fault, 0, 0, 0, 0, 0, 0, 0);
  }
}
