/**
 * The command {@code ninebark lab cluster}, which runs a test cluster on one machine and lets parts
 * of it fail. Real clusters are administered in {@code admin.node}.
 *
 * <p>{@link LocalCluster} starts ordinary members as separate processes, each with a folder of its
 * own. All state is in these folders, so a later {@link ClusterCommand} can find a process again to
 * kill or restart it. To simulate network partitions, {@link Networks} puts each process into a
 * Linux network namespace, which needs root. Start at {@link LocalCluster}.
 */
package ninebark.deploy.admin.cluster;
