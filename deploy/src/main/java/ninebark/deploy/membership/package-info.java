/**
 * The members of a cluster: who they are, which roles they have, and how they join, move and leave.
 * Every process of a cluster is a member. This package does not know the parts of a running store.
 *
 * <p>Start at {@link ninebark.deploy.membership.Member}.
 *
 * <ul>
 *   <li>The list of members is {@code Machines}, which also decides how many machines vote in the
 *       index, and which. {@code VoterUpkeep} adds this machine's replica accordingly.
 *   <li>To join, a machine needs a token from {@code MemberServer}. {@code MachineEndpoints} has
 *       the default and the maximum lifetime of a token. {@code Joining} presents the token, {@code
 *       AdmissionDecision} decides, and {@code JoinReview} refuses a join that would harm the
 *       store.
 *   <li>{@code NodeCommand} and {@code ListChanges} remove machines, including stolen ones.
 *   <li>{@code MapUpkeep} lets the disks and codes of the cluster map follow the list, as {@code
 *       MemberMap} plans it.
 *   <li>A machine that cannot read the index gets the list from the others, through {@code
 *       ListExchange} and {@code ListVote}.
 *   <li>{@code FirstMember} and {@code LastMember} turn a single server into a cluster and back,
 *       and {@code Survivor} continues after the majority is lost.
 * </ul>
 *
 * <p>Certificates and TLS between members are in {@code storagenode.trust}.
 */
package ninebark.deploy.membership;
