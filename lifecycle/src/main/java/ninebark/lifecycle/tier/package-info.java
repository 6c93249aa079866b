/**
 * Remote tiers, which are storage classes whose data lies at a provider instead of on the disks. A
 * tier is a backup of one class with one more step: once the provider has a version, the index
 * points at that copy, and the local shards become garbage.
 *
 * <p>Start at {@link ninebark.lifecycle.tier.TierWorker}, which runs a {@code TierFolder} for each
 * tier. A round uploads the packs and then the manifest. {@code Offload} reads the data back, and
 * only then replaces the extents in the index. So at every instant, a version is either on the
 * disks or can be restored from the provider and the root key alone.
 *
 * <p>The provider then has the only copy, so deleting there needs care. Unreferenced packs are
 * pruned by the check of {@code lifecycle.backup}, and only after a delay. A {@code FolderClaim}
 * fences off a former owner of the archive when another store takes it over.
 *
 * <p>Every gateway reads remote extents through {@link ninebark.lifecycle.tier.Tiers}, and {@code
 * TierCommands} adds, drains and removes tiers.
 */
package ninebark.lifecycle.tier;
