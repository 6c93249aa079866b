package ninebark.metadata.pack;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;

/**
 * Copies the data of one version from a remote tier back to the disks, because it is or will be
 * locked. The provider's key can delete packs, so a lock protects nothing that lies only there. The
 * stored bytes are copied as they are, which needs no key. Threads: safe.
 *
 * @param kinds returns how uploads of a storage class are written
 * @param contentIds random 63-bit numbers
 */
public record TierRecall(
    Index index,
    Stripes stripes,
    Function<String, Optional<StripeKind>> kinds,
    LongSupplier contentIds) {
  /** Stripes that are committed together. A retry continues behind the last commit. */
  private static final int STRIPES_PER_COMMIT = 64;

  private static final int MAX_ATTEMPTS = 5;

  /**
   * Returns when all data of the version is on the disks, or the version no longer exists.
   *
   * @throws IOException if the provider cannot be read, or the disks are full
   */
  public void recall(BucketId bucket, ObjectInfo version) throws IOException {
    var name = List.of(new Query.VersionName(version.key(), version.version()));
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      var pass = new Pass(bucket, version);
      VersionExtents.forEach(index, bucket, name, pass);
      if (pass.isComplete) {
        return;
      }
    }
    throw new IOException(
        "'%s': its data cannot return from its tier now, because it is being moved"
            .formatted(version.key()));
  }

  private final class Pass implements VersionExtents.Visitor {
    private final BucketId bucket;
    private final ObjectInfo version;
    private boolean isComplete = true;

    Pass(BucketId bucket, ObjectInfo version) {
      this.bucket = bucket;
      this.version = version;
    }

    @Override
    public void visit(
        Query.VersionName name, VersionExtents.Holder holder, ExtentReference.ReferencedExtents row)
        throws IOException {
      for (var some :
          row.extents().stream().gather(Gatherers.windowFixed(STRIPES_PER_COMMIT)).toList()) {
        if (some.stream().anyMatch(extent -> extent.location() instanceof Extent.Remote)) {
          var move = new Command.ExtentMove(row.reference(), some, copy(some));
          if (!(index.submit(new Command.MoveStripes(holder.partition(), List.of(move)))
              instanceof Reply.MoveStripes.Moved)) {
            stripes.erase(move.to());
            isComplete = false;
          }
        }
      }
    }

    private List<Extent> copy(List<Extent> from) throws IOException {
      var kind =
          kinds
              .apply(version.encodingClass())
              .orElseThrow(() ->
                  new IOException(
                      "storage class " + version.encodingClass() + ": is not available"));
      var owner = new StripeOwner(bucket.value(), version.key().value(), contentIds.getAsLong(), 0);
      try (var writer = stripes.write(owner, kind)) {
        for (var stripe : from) {
          writer.copy(stripe);
        }
        return writer.finish();
      }
    }
  }
}
