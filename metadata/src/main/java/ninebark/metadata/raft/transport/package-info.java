/**
 * The gRPC connections between index replicas and their clients. The package moves requests as
 * bytes, and does not know what they mean.
 *
 * <p>Start at {@link ninebark.metadata.raft.transport.ReplicaService}, which serves them on the
 * port of the Raft server, and then read {@code ReplicaConnection} for the client's side. Ratis'
 * own client opens a stream for each request, which is expensive. These classes keep their streams
 * open instead, and match each response to its request by the number in its {@code ReplicaFrame}.
 *
 * <p>The rest applies to Ratis' own connections too: {@code IndexTransport} sets up mutual TLS,
 * {@code AcceptedPeers} cuts off a member that was removed after its handshake, and {@code
 * MovedReplicas} finds machines whose addresses have changed.
 */
package ninebark.metadata.raft.transport;
