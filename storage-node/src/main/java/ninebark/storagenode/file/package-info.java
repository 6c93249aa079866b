/**
 * The file operations of a disk. Tests replace them with a simulated disk that loses power, fills
 * up, returns wrong data or fails.
 *
 * <p>Knows nothing of shards. Start at {@link ninebark.storagenode.file.DiskFiles}.
 *
 * <p>{@code Drives} and {@code BlockDevices} find the physical drives below a folder, and whether
 * they are flash or hard disks. {@code Shortage} recognizes a lack of space, inodes or file
 * descriptors, and {@code Reserve} holds space back for that case. {@code StalledDevices} has the
 * time after which its probe counts a device as stalled, and {@code RealDiskFiles} limits the idle
 * open files.
 */
package ninebark.storagenode.file;
