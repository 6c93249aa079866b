/**
 * Packs, the large stripes that hold the data of many objects. {@link
 * ninebark.lifecycle.pack.ReencodingWorker} moves data into packs when it is a day old, and {@link
 * ninebark.lifecycle.pack.PackCompactor} rewrites the emptiest packs.
 *
 * <p>This package decides what is packed, and when. {@link ninebark.metadata.pack} moves the
 * extents in the index, and {@link ninebark.storagenode.Packs} writes the bytes.
 *
 * <p>{@code GarbageBudget} has the share of deleted data that packs may keep, and {@code Ledger} in
 * {@code metadata} ranks the packs. {@code ReencodingWorker} has the age of data and the frequency
 * of runs, {@code ReencodingBatch} the size of a batch, and {@code PackCompactor} the pause between
 * searches.
 */
package ninebark.lifecycle.pack;
