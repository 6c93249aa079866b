/**
 * The operator's side of recovering a lost index or store. The index is rebuilt in {@code
 * metadata.recovery}, a backup is restored in {@code lifecycle.backup}, and the command is {@code
 * RecoverCommand} in {@code deploy}.
 *
 * <p>{@link RecoveryNodes} and {@link RecoverySources} name what is left to recover from. A
 * recovered index may lack the last changes, so the store is then on <i>hold</i>: it serves
 * clients, but its background work deletes and sends nothing. {@link HeldWork} finds out what that
 * work would do, and {@link HoldDialog} shows it and asks before it releases the hold through
 * {@link RecoveryEndpoints}. {@link LostWritesReport} lists the writes that only a kept replica
 * still has.
 *
 * <p>Start at {@link HoldDialog}.
 */
package ninebark.deploy.admin.recover;
