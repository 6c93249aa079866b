/**
 * The command {@code ninebark node}, with which an operator invites, lists, drains and removes the
 * machines of a cluster.
 *
 * <p>{@link NodeCommand} sends the requests, and {@link MachineEndpoints} answers them. What
 * concerns the list of members is done in {@link ninebark.deploy.membership}, and what concerns the
 * disks of a machine by the endpoints of {@code admin.disk}.
 */
package ninebark.deploy.admin.node;
