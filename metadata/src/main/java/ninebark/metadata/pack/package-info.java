/**
 * Moves extents into new packs, for re-encoding, compaction and rebalancing. It does not know why
 * an extent moves. Start with {@link ninebark.metadata.pack.Packer}.
 */
package ninebark.metadata.pack;
