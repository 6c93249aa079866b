/**
 * Read-through: buckets that have an origin, which is a bucket of the store that this store
 * replaces. Applications see the objects of both while they are copied.
 *
 * <p>The index knows which keys were written or deleted here. Only the others are read from the
 * origin, and a copy of one is committed only if it is still missing. Start reading at {@link
 * ninebark.gateway.s3.origin.ReadThroughIndex}. Only {@link
 * ninebark.gateway.s3.origin.OriginClient} knows the protocol of the other store.
 */
package ninebark.gateway.s3.origin;
