/**
 * Explains the redundancy of an object: its stripes, the disks of their shards, and the failures
 * that make it unreadable.
 *
 * <p>Start at {@link ninebark.deploy.admin.explain.ExplainEndpoints}.
 */
package ninebark.deploy.admin.explain;
