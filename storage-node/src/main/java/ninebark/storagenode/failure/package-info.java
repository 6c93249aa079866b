/** Failures in words for users. Knows nothing of the store, so that every package can use it. */
package ninebark.storagenode.failure;
