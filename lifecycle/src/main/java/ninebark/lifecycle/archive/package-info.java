/**
 * The archive format: packs and manifests at a provider. {@link
 * ninebark.lifecycle.archive.Manifest} describes it, {@link
 * ninebark.lifecycle.archive.ManifestWriter} writes it, and {@link
 * ninebark.lifecycle.archive.Archive} reads it. {@link ninebark.lifecycle.archive.Chains} decides
 * which manifests may be trusted. {@code RestorePointSearch} chooses the one to restore.
 *
 * <p>{@code ChangedKeys} decides when all keys are scanned, and {@code WriterLimits} and {@code
 * PackWriter} have the sizes. {@code CatalogRuns} limits the runs of a catalog, {@code
 * ManifestWriter} sets how often a full run is written, and {@code ManifestChain} how often an idle
 * store writes a manifest. When a round runs and which restore points are kept is decided in {@code
 * lifecycle.backup} and {@code lifecycle.tier}.
 */
package ninebark.lifecycle.archive;
