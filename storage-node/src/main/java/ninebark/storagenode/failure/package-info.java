/**
 * Failures in words for users, and the waiting time after a fault. Knows nothing of the store, so
 * that every package can use it.
 */
package ninebark.storagenode.failure;
