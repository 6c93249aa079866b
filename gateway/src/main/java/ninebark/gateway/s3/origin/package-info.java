/**
 * Lets a bucket read through to its <i>origin</i>, a bucket of the store that this store replaces.
 * Applications can therefore switch to this store at once, and see the objects of both while they
 * are copied.
 *
 * <p>The handlers of such a bucket get a {@link ReadThroughIndex} in place of the index. It looks
 * up missing keys at the origin, lists both stores in a {@link MergedListing}, and has {@link
 * ObjectFetcher} copy an object before a command depends on it. A download copies a small object
 * first, and reads a large one from the origin while its copy runs.
 *
 * <p>The index knows which keys were written or deleted here. Only the others are read from the
 * origin, and a copy is committed only if its key is still missing, so it never undoes a client's
 * change. Start at {@link ReadThroughIndex}. Only {@link OriginClient} knows the protocol of the
 * other store.
 */
package ninebark.gateway.s3.origin;
