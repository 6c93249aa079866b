package ninebark.lifecycle.archive;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.VersionState;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Stripes;

/** The store from which an archive is written. */
public record ArchiveSource(
    UUID store,
    Index index,
    Stripes stripes,
    StoreIdentities identities,
    Optional<String> tier,
    Optional<TierOptions> tierOptions) {

  /** Creates the source of an archive with all versions. */
  public ArchiveSource(UUID store, Index index, Stripes stripes, StoreIdentities identities) {
    this(store, index, stripes, identities, Optional.empty(), Optional.empty());
  }

  /**
   * Returns the source of a tier. It has another id, so that no backup continues in the tier's
   * folder.
   */
  public ArchiveSource ofTier(String name) {
    return new ArchiveSource(
        idOfTier(store, name), index, stripes, identities, Optional.of(name), Optional.empty());
  }

  /** Returns the source of a tier whose catalog also carries the tier's options. */
  public ArchiveSource with(TierOptions options) {
    return new ArchiveSource(store, index, stripes, identities, tier, Optional.of(options));
  }

  /** Returns the id that the manifests of a store's tier have in place of the store's id. */
  public static UUID idOfTier(UUID store, String tier) {
    return UUID.nameUUIDFromBytes((store + "/" + tier).getBytes(StandardCharsets.UTF_8));
  }

  /** Delete markers are always included, so that a restore shows no deleted object. */
  boolean includes(VersionState version) {
    return tier.isEmpty()
        || version.object().stream().allMatch(info -> info.encodingClass().equals(tier.get()));
  }

  /** Returns the place of an extent that lies in this very archive. */
  Optional<PackRange> find(Extent extent) {
    return tier.filter(extent::isIn).map(_ -> PackRange.of(extent));
  }

  List<AnnotationInfo> annotations(BucketId bucket, ObjectInfo of) throws IOException {
    if (of.annotationCount() == 0) {
      return List.of();
    }
    var all =
        new Query.ListAnnotations(
            bucket,
            of.key(),
            new VersionSelector.Exactly(of.version()),
            "",
            "",
            AnnotationInfo.MAX_PER_VERSION);
    return index.query(all).hit().map(Query.AnnotationListing::annotations).orElse(List.of());
  }
}
