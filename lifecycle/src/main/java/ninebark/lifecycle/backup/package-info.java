/**
 * Keeps a continuous backup of the whole store at a provider, and restores from it. The format
 * belongs to {@code lifecycle.archive}. Start at {@link ninebark.lifecycle.backup.Backup}, which
 * runs the first two of the following three activities on the background leader. Their progress
 * lies in the index ({@code BackupState}), so any gateway can show or continue them.
 *
 * <p><b>Writing.</b> {@code BackupWriter} adds a restore point about every 30 seconds while the
 * store changes. Before each round it compares the provider with what this store has sent, so that
 * it notices a loss, or a copy of the server that writes to the same archive.
 *
 * <p><b>Checking.</b> {@code BackupCheck} finds the packs that the kept restore points need ({@code
 * KeptManifests}), extends their Object Lock if the provider has it, and reads data back. Only if
 * {@code PruningDecision} allows it does {@code Pruning} then delete the rest.
 *
 * <p><b>Restoring.</b> {@code StoreRestore} restores one archive, as far as the pure {@code
 * RestoreDecision} allows, and {@code StoreRecovery} combines the backup and the remote tiers in
 * the right order. A restore is idempotent, and puts what it restores on hold, so that background
 * work does not act on a half-restored store. {@code Rehearsals} runs the same code into a
 * temporary store and compares the result with the live one.
 *
 * <p>Remote tiers reuse the writing and the checking through {@code PartialBackup}.
 */
package ninebark.lifecycle.backup;
