/**
 * The archive format: packs and manifests at a provider. {@link
 * ninebark.gateway.remote.archive.Manifest} describes it, {@link
 * ninebark.gateway.remote.archive.ManifestWriter} writes it, and {@link
 * ninebark.gateway.remote.archive.Archive} reads it. The package knows no schedule and no
 * retention.
 */
package ninebark.gateway.remote.archive;
