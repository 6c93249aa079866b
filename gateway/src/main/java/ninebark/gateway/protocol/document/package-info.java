/**
 * The configuration documents of buckets: their schemas, checks and parsed values. The index stores
 * the original text. Pure, except for {@link ninebark.gateway.protocol.document.BucketDocuments},
 * the cache of parsed documents.
 *
 * <p>Start at {@link ninebark.gateway.protocol.document.DocumentKind}. Each document's class has
 * its limits, such as {@code LifecycleDocument}, {@code CorsDocument} and {@code TagSet}. {@code
 * ReplicationDocument} chooses among rules by their priority.
 */
package ninebark.gateway.protocol.document;
