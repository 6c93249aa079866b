/**
 * The format in which backups and remote tiers lie at a provider, with its writer and its reader.
 * When to write, and what to keep, is decided in {@code lifecycle.backup} and {@code
 * lifecycle.tier}.
 *
 * <p>An archive consists of encrypted packs and manifests, none of which is ever overwritten. Start
 * at {@link ninebark.lifecycle.archive.Manifest}, which is the state of the store at one moment.
 * Its catalog lists the versions in sorted runs, as an LSM tree does, so a new manifest adds only a
 * run with the keys that have changed. {@code ArchiveFormat} documents the names and the bytes.
 *
 * <p>{@code ManifestWriter} brings an archive up to date in rounds. {@code ChangedKeys} finds the
 * work in the change feeds and by scans, and {@code KeyArchiver} uploads the bytes that the archive
 * lacks. The manifest is uploaded last, so a crash leaves only unreferenced packs.
 *
 * <p>The provider is not trusted, and an intruder may have its access key. So a manifest has the
 * digest of everything that it references, and names its predecessor. {@code Archive} verifies what
 * it reads, {@code Chains} decides which manifests belong to the archive, and {@code
 * RestorePointSearch} chooses the one to restore, or asks the operator if the evidence is
 * ambiguous. The module's DECISIONS.md has the threat model.
 */
package ninebark.lifecycle.archive;
