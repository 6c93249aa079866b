/**
 * The configuration documents of buckets, such as their CORS, lifecycle and replication rules. Each
 * has a class with its schema, its limits and its parsed value.
 *
 * <p>The index stores a document as text, and a {@link DocumentKind} connects its name with its
 * parser. The same parser validates a document when a client puts it, and reads it when a request
 * needs it. Settings of which a bucket can have many form a {@link DocumentFamily}. Everything here
 * is pure except {@link BucketDocuments}, the cache of parsed documents. Its keys include the
 * bucket's epoch, so a change takes effect on every gateway without any invalidation.
 *
 * <p>Start at {@link DocumentKind}, and read {@link PublicAccessBlock} as a short example. The
 * package comment of {@code gateway.s3.operation} has the steps for adding a setting.
 */
package ninebark.gateway.protocol.document;
