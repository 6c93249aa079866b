/**
 * The interface to a provider, which is another S3 store that holds a backup or a remote tier. It
 * lies in this low module because its two sides may not depend on each other: {@code lifecycle}
 * writes the archives, and {@code gateway} has the S3 client.
 *
 * <p>Start at {@link ninebark.storagenode.provider.Provider}. A provider is not trusted, so callers
 * must authenticate all that they read from it.
 */
package ninebark.storagenode.provider;
