/**
 * The folders and disks of a process, and the cluster map that follows from them and from its
 * configuration. The codes are chosen in {@code storagenode.planner}. Starts no process.
 *
 * <p>Start at {@link ninebark.deploy.setup.plan.ClusterPlan}.
 */
package ninebark.deploy.setup.plan;
