/**
 * The protocol between storage nodes and the processes that use their disks: frames, server and
 * client. Knows nothing of stripes or placement groups. Start at {@link
 * ninebark.storagenode.wire.WireFormat}.
 *
 * <p>{@code Message} lists the requests. {@code NodeClient} keeps the connections to a node and
 * decides when it is unreachable, and {@code ServerConnection} serves the requests.
 *
 * <p>{@code NodeClient} also has the timeouts of requests. {@code StorageNodes} sets the
 * connections per node, and {@code InFlightLimit} the bytes in flight. On the server, {@code
 * WireServer} limits the connections, and {@code ServedRequests} the requests.
 */
package ninebark.storagenode.wire;
