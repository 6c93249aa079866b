/**
 * The folders and disks of a process, and the cluster map that follows from them and from its
 * configuration. The codes are chosen in {@code storagenode.planner}. Starts no process.
 *
 * <p>Start at {@link ninebark.deploy.setup.plan.ClusterPlan}.
 *
 * <p>{@code DataFolder} has the layout of the data folder, {@code ListedDisks} decides which
 * folders become disks, and {@code IndexDrives} chooses the drive for the index. {@code
 * DiskFolders} chooses among several data folders that it finds on the disks.
 */
package ninebark.deploy.setup.plan;
