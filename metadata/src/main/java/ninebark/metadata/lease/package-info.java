/**
 * Elects the background leader, the one gateway that runs cluster-wide work such as scrubbing,
 * lifecycle rules and garbage collection. {@link ninebark.metadata.lease.BackgroundLeader} acquires
 * a lease from the index and renews it while the cluster is in use, and workers ask it whether they
 * should run.
 *
 * <p>The lease only avoids duplicate work, and safety never depends on it. A suspended process may
 * still believe that it leads, so each worker's changes must be conditional or idempotent.
 */
package ninebark.metadata.lease;
