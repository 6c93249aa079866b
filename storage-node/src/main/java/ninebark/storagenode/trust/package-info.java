/**
 * Lets the machines of a cluster authenticate each other. The package provides keys, certificates
 * and TLS, whereas the cluster's membership code decides who is admitted.
 *
 * <p>Start at {@link ninebark.storagenode.trust.ClusterSecurity}, from which the protocols between
 * members get their mutual TLS. Each member has a permanent key pair ({@code MemberKeys}) and a
 * certificate of the cluster's own authority, which names its node and its roles. Many members can
 * sign such certificates, so a signature alone proves little: {@code Credentials} accepts a peer
 * only while its key is on the list of members.
 *
 * <p>A new machine is on no list yet. It calls the {@code MemberPort} of a member, and proves there
 * that it knows a secret, usually that of a {@code JoinToken}. Even a member may have been taken
 * over, so {@code PeerLimits} bounds what it may say about itself.
 *
 * <p>The package also has the helpers that other connections share, for PEM files, the certificates
 * of servers and the resolution of host names.
 */
package ninebark.storagenode.trust;
