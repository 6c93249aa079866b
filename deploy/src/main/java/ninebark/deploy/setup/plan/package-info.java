/**
 * The plan of a cluster from its configuration: disks, nodes, storage classes and schemes, and the
 * folders where a process keeps its data. Starts no process.
 *
 * <p>Start at {@link ninebark.deploy.setup.plan.ClusterPlan}.
 */
package ninebark.deploy.setup.plan;
