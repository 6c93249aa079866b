package ninebark.gateway.remote.archive;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.gateway.access.identities.IdentityTransfer;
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
    UUID store, Index index, Stripes stripes, IdentityTransfer identities, Selection selection) {
  /** Chooses the content of an archive. */
  public interface Selection {
    Selection ALL = (_, _) -> true;

    boolean includes(BucketId bucket, VersionState version) throws IOException;

    /** Returns the place of an extent that the provider has already; empty to upload it. */
    default Optional<PackRange> find(Extent extent) {
      return Optional.empty();
    }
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
