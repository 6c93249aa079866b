/**
 * Decides which data moves into packs, and when. Small uploads are written as stripes of their own,
 * with a code that is fast to write. A pack holds many of them in one large stripe with the
 * long-term code of their class, so that scrubbing and repair handle few large shards. {@code
 * metadata.pack} performs the moves.
 *
 * <p>Start at {@link ninebark.lifecycle.pack.ReencodingWorker}, which packs versions when they are
 * a day old. It finds them in a queue of the index ({@code ReencodingQueue}), so its work follows
 * the uploads and not the size of the store. Only occasionally, for example after a change of
 * codes, does it walk all buckets. {@code GroupEvacuation} moves what is then left in placement
 * groups that are no longer written to.
 *
 * <p>A pack is immutable, so a deleted blob keeps its space. {@code PackCompactor} copies the live
 * blobs out of the emptiest packs until the remaining garbage is within the {@code GarbageBudget},
 * which trades unused space against copying.
 */
package ninebark.lifecycle.pack;
