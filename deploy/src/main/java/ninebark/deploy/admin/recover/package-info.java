/**
 * Recovery of a lost index or store: the nodes that are asked for the index, the hold that follows
 * each restore, and what the commands print.
 *
 * <p>The index itself is rebuilt in {@code metadata.recovery}, and a backup is restored in {@code
 * lifecycle.backup}, where {@code StoreRecovery} chooses the order of the archives.
 */
package ninebark.deploy.admin.recover;
