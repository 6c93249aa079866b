/**
 * The network protocol with which a process uses the disks of another machine. It makes a remote
 * disk look like a local one, so the code above it is the same for a single server and a cluster.
 *
 * <p>Start at {@code Message}, which lists the requests and replies, and at {@code WireFormat} for
 * the frames that carry them. The bytes of a shard come last in a frame, so that they can go
 * straight to their destination while they arrive. Many requests share a connection, and each reply
 * has the id of its request.
 *
 * <p>On the client's side, a {@code RemoteDisk} turns each call into a request. The {@code
 * NodeClient} of its node maintains the connections, and knows whether the node is reachable and in
 * which state its disks are. On the node, {@code WireServer} accepts connections, and {@code
 * ServerConnection} serves each request on a virtual thread. Both sides limit the bytes in flight,
 * so a slow disk causes back-pressure instead of filling the memory.
 *
 * <p>The same protocol carries the tasks of background work ({@code RemoteTasks}), for which
 * storage nodes also connect to each other ({@code PeerConnections}).
 */
package ninebark.storagenode.wire;
