package ninebark.storagenode;

import ninebark.storagenode.record.Since;

/** The reason why a disk is suspect or offline. */
public enum DiskFault {
  REPLACED("its drive is being replaced"),
  MISSING("its folder is gone or no longer mounted"),
  CHANGED("its folder contains an old copy, or data of another disk"),
  UNREADABLE("its folder cannot be read: permission denied"),
  READ_ONLY("its file system is read-only"),
  IO_ERROR("its device returns I/O errors"),
  STALLED("its device does not respond"),
  SLOW("its device takes seconds for each write"),
  CLOSING("its files are being closed, so that its drive can be replaced"),
  OCCUPIED("the file system in its place has files; a new disk needs an empty one"),
  @Since(2)
  REBUILDING("its shard index is being rebuilt"),
  /** Not sent to machines with an earlier release, for which the disk is just full or offline. */
  @Since(4)
  SHORTAGE("it lacks free space, inodes, quota or file descriptors");

  private final String description;

  DiskFault(String description) {
    this.description = description;
  }

  /**
   * Returns true for the states of a disk between its release and its new drive. Their descriptions
   * must never be reworded, because the status of released servers names them in no other way, and
   * {@code disk replace} follows them there.
   */
  public boolean isOfReplacement() {
    return this == CLOSING || this == REPLACED || this == OCCUPIED;
  }

  /** Returns a description for operators, beginning with "its" or "it". */
  public String description() {
    return description;
  }
}
