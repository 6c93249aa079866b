/**
 * Authentication within a cluster: its authority, the certificates of its nodes, and TLS. Knows
 * nothing of the protocols above it. Start at {@link ninebark.storagenode.trust.ClusterSecurity}.
 *
 * <p>{@code ClusterAuthority} issues the certificates and sets their validity, and {@code
 * PeerLimits} bounds what another machine may send. {@code UnprovedConnections} chooses which
 * unauthenticated connection is closed when there are too many. Who is admitted is decided in
 * {@code deploy.membership}, and HTTPS for clients is in {@code gateway.http}.
 */
package ninebark.storagenode.trust;
