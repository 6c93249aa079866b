/**
 * Copies versions and bucket settings from one S3 store to another. Start at {@link
 * ninebark.gateway.remote.copy.VersionCopier}.
 */
package ninebark.gateway.remote.copy;
