/**
 * Prepares the folders and disks of a process, and derives the cluster map from them and from the
 * configuration. The package starts no process, and the codes are chosen in {@code
 * storagenode.planner}.
 *
 * <p>{@link DataFolder} has the layout of what a process stores, and the lock that keeps a second
 * process out. {@link DiskFolders} links the configured drives into it, and {@link ListedDisks}
 * decides by the identity in each folder whether it is a new disk. {@link ClusterPlan} makes the
 * first cluster map from these disks, and at each later start of a single server, {@link
 * ClusterMapUpdate} extends the map for new drives and codes.
 *
 * <p>Much of the code guards against a start with the wrong folders. For example, {@link DataDrive}
 * tells a new drive from the empty folder below one that is not mounted, and an empty index beside
 * used disks stops the start. Start at {@link DataFolder} and {@link ClusterMapUpdate}.
 */
package ninebark.deploy.setup.plan;
