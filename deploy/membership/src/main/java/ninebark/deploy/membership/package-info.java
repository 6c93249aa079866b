/**
 * The members of a cluster: who they are, which roles they have, and how they join, move and leave.
 * Every process of a cluster is a member. This package does not know the parts of a running store.
 *
 * <p>Everything follows from one list, {@link Machines}, on which the index is the only authority.
 * A member must know the others before it can reach the index, so it keeps a copy in its {@link
 * Membership} file. If it cannot read the index, it asks the others ({@link ListExchange}) and
 * follows their majority ({@link ListVote}), because one of them may have been stolen.
 *
 * <p>A new machine presents a token or the cluster's secret ({@link Joining}) to the {@link
 * MemberServer} of a member. There, {@link AdmissionDecision} decides, {@link JoinReview} refuses a
 * join that would harm the store, and {@link Admission} hands over the keys. {@link ListChanges}
 * adds and removes the entries of the list. The new member reports its disks to any gateway, which
 * only records them ({@link DiskConsent}). {@link MapUpkeep} of the background leader then makes
 * the disks and codes of the cluster map follow the list, for all waiting machines together ({@link
 * DiskAdditions}), and {@link VoterUpkeep} adds this member's replica to the voters if the list
 * calls for it. Each step is derived from the stored state, so it is simply repeated after a crash.
 *
 * <p>{@link FirstMember} and {@link LastMember} turn a single server into a cluster and back, and
 * {@link Survivor} continues after the majority is lost. Start at {@link Member}. Certificates and
 * TLS between members are in {@code storagenode.trust}.
 */
package ninebark.deploy.membership;
