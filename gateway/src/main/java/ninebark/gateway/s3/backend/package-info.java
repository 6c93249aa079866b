/**
 * Dependencies of the operations: index, stripes, storage classes and limits, and the classes that
 * store and read bodies with them. Knows no single operation.
 *
 * <p>Start at {@link ninebark.gateway.s3.backend.Backend}.
 *
 * <p>{@code Limits} has the largest upload, the size of pages and metadata, and the size up to
 * which an object is stored in the index, which comes from {@code ShortBody} in {@code
 * storagenode}. {@code BodyWriter} stores a body, and refuses it while {@code StripeStore} in
 * {@code storagenode.stripe} reports an overload. {@code ContentReader} reads it again. {@code
 * QuotaCheck} has the size from which a quota is checked before the body is read.
 */
package ninebark.gateway.s3.backend;
