/**
 * The steps of comparing and copying between two S3 stores, both of which are reached as a client.
 * Most serve migrations, while replication uses only the copying of settings.
 *
 * <p>{@link Differences} lists both stores in the order of their keys, and {@link KeyComparison}
 * decides for each key which versions are missing or extra. {@link VersionCopier} copies one
 * version with its metadata, tags and lock. It reads through a {@link SourceStream}, which resumes
 * after a broken connection, and writes long objects in parts with {@link ObjectUpload}. {@link
 * BucketCopier} copies each {@link BucketSetting}, and reports what it cannot copy as an {@link
 * Omission}.
 *
 * <p>Start at {@link KeyComparison} and {@link VersionCopier}.
 */
package ninebark.gateway.remote.copy;
