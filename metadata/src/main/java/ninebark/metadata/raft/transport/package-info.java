/**
 * The gRPC connections between index replicas and their clients: frames, mutual TLS, and machines
 * whose addresses have changed. This package does not know what a request means. Start at {@link
 * ninebark.metadata.raft.transport.ReplicaService} for the server's side, and at {@code
 * ReplicaConnection} for the client's. {@code ReplicaConnection} has the timeouts and the interval
 * of reconnections.
 */
package ninebark.metadata.raft.transport;
