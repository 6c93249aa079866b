package ninebark.lifecycle.archive;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.record.Since;

/**
 * The state of a store at one moment. Its catalog lists all versions in sorted runs, as an LSM tree
 * does: a full run, then runs with the keys that changed since. The newest run with a key has all
 * its versions. Everything is referenced with its SHA-256, so the manifest authenticates the whole
 * state.
 *
 * <p>Each manifest names its predecessor, so the manifests of one writer form a chain. The order of
 * restore points is their order in that chain.
 *
 * @param time the name of the manifest, which is always later than that of its predecessor. It is
 *     the time before which the manifest has all changes, unless a clock was wrong
 * @param finished it has no change after this time
 * @param previous the time of the manifest before
 * @param isComplete false if changes from before that time were still waiting, apart from the keys
 *     that the progress {@linkplain BucketProgress#waiting names}
 * @param settings holds {@link StoreSettings}
 * @param runs oldest first
 * @param merged when the writing of the newest full run began
 * @param newPacks the lengths of the packs that were written with this manifest
 * @param progress by bucket id
 * @param keep the retention of a backup at that time
 * @param lineage empty at feature level 1
 * @param rewrite the next full run, while it is unfinished
 */
public record Manifest(
    UUID store,
    Instant time,
    Instant finished,
    Optional<Instant> previous,
    boolean isComplete,
    List<PackRange> settings,
    List<Run> runs,
    Instant merged,
    Map<StripeId, Long> newPacks,
    Map<Long, BucketProgress> progress,
    Optional<Duration> keep,
    @Since(2) Optional<Lineage> lineage,
    @Since(2) Optional<Rewrite> rewrite) {
  /**
   * The place of a manifest in the history of its store.
   *
   * @param previousDigest the {@link Manifest#digest} of the predecessor; empty text without one.
   *     By it, a manifest under the newest root key vouches for those under replaced keys
   * @param clock the store's clock when the manifest was finished. Unlike the name, it may go back
   * @param abandoned the newest manifests of other chains, which a restore no longer offers: failed
   *     uploads of this store, and the chains that an operator has given up by a take-over
   * @param endsKey true if the root key was rotated, so that the successors need its next version
   * @param folder the address to which the manifest was written. A reader at another address has a
   *     manifest that was moved or copied there
   */
  public record Lineage(
      String previousDigest,
      Instant clock,
      List<Instant> abandoned,
      boolean endsKey,
      String folder) {}

  /**
   * A full run that is written over several rounds, so that restore points go on meanwhile, and a
   * restart repeats only one round. Readers of the catalog ignore it.
   *
   * @param runCount the full run will replace so many of the oldest runs
   * @param written has their entries before {@code next}; empty if there are none
   * @param needsRepair true if damage was found since it began, so that it may lack entries
   */
  public record Rewrite(
      int runCount, Optional<Run> written, CatalogKey next, boolean needsRepair) {}

  /**
   * Identifies a manifest.
   *
   * @param digest its {@link Manifest#digest}; empty text if only the time is known
   */
  public record Link(Instant time, String digest) {
    public boolean matches(Manifest manifest) {
      return manifest.time.equals(time) && (digest.isEmpty() || digest.equals(manifest.digest()));
    }

    /** Returns true if this link names the manifest that has the other link. */
    public boolean matches(Link other) {
      return other.time.equals(time) && (digest.isEmpty() || digest.equals(other.digest));
    }
  }

  /**
   * A sorted run, with the place of its {@link RunTable}.
   *
   * @param height 0 if the pages of that table have entries; otherwise each is a table whose height
   *     is one less
   */
  public record Run(List<PackRange> table, long entryCount, @Since(2) int height) {}

  /**
   * The pages of a run. {@link RunTableFormat} must follow each change of this record.
   *
   * @param packs the end of the last referenced range in each pack
   */
  public record RunTable(List<PageReference> pages, Map<StripeId, Integer> packs) {}

  /** The place of a list of entries. */
  public record PageReference(CatalogKey first, CatalogKey last, List<PackRange> ranges) {}

  /** Returns the SHA-256 of the encoded manifest, in hexadecimal. */
  public String digest() {
    return ArchiveFormat.MANIFEST.digest(this);
  }

  public Link link() {
    return new Link(time, digest());
  }

  public Optional<Link> previousLink() {
    return previous.map(at -> new Link(at, lineage.map(Lineage::previousDigest).orElse("")));
  }

  /** Returns the store's clock when the manifest was finished, as well as that is known. */
  public Instant clock() {
    return lineage.map(Lineage::clock).orElse(finished);
  }

  /** See {@link Lineage#abandoned}. */
  public List<Instant> abandoned() {
    return lineage.map(Lineage::abandoned).orElse(List.of());
  }

  /** See {@link Lineage#endsKey}. */
  public boolean endsKey() {
    return lineage.filter(Lineage::endsKey).isPresent();
  }

  /** Returns the address to which the manifest was written; empty at feature level 1. */
  public Optional<String> folder() {
    return lineage.map(Lineage::folder);
  }

  /**
   * Returns the runs whose packs must be kept: those of the catalog, and an unfinished full run.
   */
  List<Run> referencedRuns() {
    return Stream.concat(runs.stream(), rewrite.flatMap(Rewrite::written).stream()).toList();
  }

  /** Returns true if no change from before the manifest's time was still waiting. */
  public boolean hasAllChanges() {
    return isComplete && waitingCount() == 0;
  }

  /** Returns the number of keys whose large versions were still being uploaded. */
  public int waitingCount() {
    return progress.values().stream().mapToInt(bucket -> bucket.waiting().size()).sum();
  }

  /** Returns the number of keys with a version that the store could not read. */
  public int unreadableCount() {
    return progress.values().stream().mapToInt(bucket -> bucket.unreadable().size()).sum();
  }
}
