package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/**
 * The files of one disk. Names are relative, with {@code /} between folder and file.
 *
 * <p>Nothing is durable before it is fsynced: {@link DiskFile#force} fsyncs a file's content,
 * {@link #fsyncFolder} its name.
 *
 * <p>Threads: safe for any number.
 */
public interface DiskFiles {
  /** Returns the folder's name for messages. */
  String description();

  /** Opens an existing file for reading and, unless the file system is read-only, for writing. */
  DiskFile open(String name) throws IOException;

  /** Returns an existing file that its writer has finished. It is opened when it is used. */
  DiskFile finished(String name) throws IOException;

  /** Creates and opens a new file. */
  DiskFile create(String name) throws IOException;

  boolean exists(String name);

  /**
   * Returns the identity of an existing file or folder. Another file with the same name, earlier or
   * later, has another identity.
   */
  Object inode(String name) throws IOException;

  /**
   * Returns the identity like {@link #inode}, and keeps it the same while the disk is {@linkplain
   * #lock locked}. Some file systems, such as mergerfs and FAT, give a file a new number whenever
   * the kernel has dropped it from its cache.
   */
  default Object lastingInode(String name) throws IOException {
    return inode(name);
  }

  /** Fails if the file system is read-only or denies write access. */
  void checkWritable() throws IOException;

  /** Returns the names of the files in a folder; none if the folder does not exist. */
  List<String> list(String folder) throws IOException;

  void makeFolder(String folder) throws IOException;

  void delete(String name) throws IOException;

  void rename(String from, String to) throws IOException;

  /** Fsyncs the names in a folder; {@code ""} is the disk's own folder. */
  void fsyncFolder(String folder) throws IOException;

  /**
   * Locks the disk for this instance until the result is closed. Fails if another holds the lock.
   * Closing the result also closes the files that a failed write has left open.
   */
  Closeable lock(String name) throws IOException;

  /** Returns true if the file system was read-only at {@link #lock}, so the disk is only read. */
  default boolean isLockedReadOnly() {
    return false;
  }

  DeviceClass deviceClass();

  /** Returns the device and mount point of the folder. */
  default Drive drive() {
    return Drive.UNKNOWN;
  }

  /** Returns the space with which the disk can be opened and emptied on a full file system. */
  default Reserve reserve() {
    return Reserve.NONE;
  }

  /** Returns true if the holes that a file already has may still take their space. */
  default boolean keepsSpaceOfHoles() {
    return false;
  }

  /** Waits until the free space reflects all fsynced writes and deletions, which Btrfs delays. */
  default void updateFreeSpace() {}

  long capacityBytes() throws IOException;

  long usableBytes() throws IOException;
}
