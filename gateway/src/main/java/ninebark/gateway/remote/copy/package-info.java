/**
 * Copies versions and bucket settings from one S3 store to another. Start at {@link
 * ninebark.gateway.remote.copy.VersionCopier}.
 *
 * <p>{@code VersionCopier} and {@code ObjectUpload} choose the size of parts, and {@code
 * PartsCopier} how many are copied at once. {@code SourceStream} has the attempts and the timeout
 * of a read.
 */
package ninebark.gateway.remote.copy;
