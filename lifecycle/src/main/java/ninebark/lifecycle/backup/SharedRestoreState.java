package ninebark.lifecycle.backup;

/**
 * The state that the restores of all archives of one command share.
 *
 * @param copies the data that stays in tiers instead of being downloaded
 * @param sample the keys to restore, which are all keys except in a rehearsal
 */
record SharedRestoreState(TierCopies copies, RestoreAttempt attempt, RestoreSample sample) {}
