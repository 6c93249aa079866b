/**
 * Access to file systems and to the drives below them. The package knows nothing of shards.
 *
 * <p>Start at {@link ninebark.storagenode.file.DiskFiles}, the interface through which a disk reads
 * and writes its files. Neither the content of a file nor its name is durable before an explicit
 * fsync. {@code RealDiskFiles} implements the interface, with a limit on open files and with Linux
 * calls that Java lacks, for example to punch holes. Tests substitute a simulated disk that loses
 * power, fills up, fails or returns wrong data.
 *
 * <p>The package also interprets failures, because the right reaction depends on the cause. {@code
 * IoError} distinguishes a bad sector and a failed drive from a {@code Shortage} of space, inodes
 * or file descriptors. A shortage ends by itself and never counts as damage, and a {@code Reserve}
 * lets the store start and delete meanwhile. A device that hangs returns no error at all, so {@code
 * StalledDevices} probes for that.
 *
 * <p>Finally, {@code Drives} finds the physical drives below a folder. That is how the store knows
 * which of its disks fail together.
 */
package ninebark.storagenode.file;
