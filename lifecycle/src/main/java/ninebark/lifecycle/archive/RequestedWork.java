package ninebark.lifecycle.archive;

import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.StripeId;

/**
 * The work that the next round of a {@link ManifestWriter} must do although no change feed asks for
 * it. Checks and tiers add to it, and it stays until a round has succeeded. Threads: one.
 */
public final class RequestedWork {
  private static final int MAX_TOUCHED = 10_000;

  private final NavigableSet<CatalogKey> touched = new TreeSet<>();
  private Set<StripeId> retired = Set.of();

  /** True at first, because the work that was requested before a restart is unknown. */
  private boolean needsScan = true;

  private boolean needsRepair;
  private boolean isManifestDue;

  RequestedWork() {}

  /** Makes the next round write a manifest, also if nothing has changed. */
  public void requireManifest() {
    isManifestDue = true;
  }

  /**
   * Archives a key with the next manifest, although no change feed names it. Ignores it if many are
   * waiting.
   */
  public void touch(BucketId bucket, ObjectKey key) {
    if (touched.size() < MAX_TOUCHED) {
      touched.add(new CatalogKey(bucket.value(), key.value()));
    }
  }

  /** Archives the blobs of these packs again, so that later manifests do not need the packs. */
  public void retire(Set<StripeId> packs) {
    retired = Set.copyOf(packs);
    needsScan |= !packs.isEmpty();
  }

  /** Retires further packs. */
  public void retireAlso(Set<StripeId> packs) {
    if (!packs.isEmpty()) {
      retire(Stream.concat(retired.stream(), packs.stream()).collect(Collectors.toSet()));
    }
  }

  /**
   * Rewrites the settings and the readable part of the catalog, and scans all buckets for the rest.
   */
  public void repair() {
    needsRepair = true;
  }

  boolean isManifestDue() {
    return isManifestDue;
  }

  boolean needsRepair() {
    return needsRepair;
  }

  Set<StripeId> retired() {
    return retired;
  }

  /** Returns a new set with the touched keys of a bucket. */
  NavigableSet<CatalogKey> keysOf(long bucket) {
    return new TreeSet<>(
        touched.subSet(new CatalogKey(bucket, ""), new CatalogKey(bucket + 1, "")));
  }

  /** Returns the progress of a bucket with the scan that this work needs. */
  BucketProgress withScan(BucketProgress before) {
    if (needsRepair) {
      return before.afterGap();
    }
    return needsScan ? before.scanning() : before;
  }

  /** Forgets what a round has done. Packs stay retired, because a scan takes many rounds. */
  void finish() {
    touched.clear();
    needsScan = false;
    needsRepair = false;
    isManifestDue = false;
  }
}
