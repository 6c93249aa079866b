/**
 * The members of a cluster: who they are, which roles they have, and how they join, move and leave.
 * Every process of a cluster is a member. This package does not know the parts of a running store.
 *
 * <p>Start at {@link ninebark.deploy.membership.Member}.
 */
package ninebark.deploy.membership;
