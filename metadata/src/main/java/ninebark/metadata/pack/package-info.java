/**
 * Moves stored data into new packs, and points the index at the copies. Re-encoding, compaction and
 * rebalancing all need that, so the mechanism lies below their modules, and it does not know why
 * data moves.
 *
 * <p>Start at {@link ninebark.metadata.pack.Packer}, which collects extents, has each pack written
 * and verified, and then replaces the old extents with one conditional command. An extent whose
 * object has changed meanwhile is skipped. A crash before that command leaves an unreferenced pack,
 * and a crash after it leaves ordinary garbage, so readers always find complete data.
 *
 * <p>{@code PackRewrite} feeds the packer with the blobs of existing packs that are still
 * referenced. {@code BodyPacker} applies the same method to the bodies of small objects that are
 * still in the index, and {@code TierRecall} brings a locked version back from a remote tier.
 */
package ninebark.metadata.pack;
