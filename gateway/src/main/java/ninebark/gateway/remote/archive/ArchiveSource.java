package ninebark.gateway.remote.archive;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import ninebark.gateway.access.identities.IdentityTransfer;
import ninebark.metadata.AnnotationInfo;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.Stripes;

/** The store from which an archive is written. */
public record ArchiveSource(UUID store, Index index, Stripes stripes, IdentityTransfer identities) {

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
