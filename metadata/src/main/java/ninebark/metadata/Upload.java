package ninebark.metadata;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.StripeOwner;

/**
 * An open multipart upload.
 *
 * @param checksum algorithm and kind, if the client chose them at its creation
 * @param contentId id of its parts in the headers of their stripes
 * @param tags of the completed object
 * @param grants access control list of the completed object
 * @param lock of the completed object, as requested by the client
 * @param requested headers of the request that created it, which policies also test for its parts,
 *     and its condition
 */
public record Upload(
    ObjectKey key,
    UploadId id,
    Instant initiated,
    String storageClass,
    AccountId owner,
    List<Header> headers,
    Optional<ChecksumChoice> checksum,
    long contentId,
    List<Tag> tags,
    List<Grant> grants,
    ObjectLock lock,
    List<Header> requested) {
  /** Checksum that the completed object will have. */
  public record ChecksumChoice(Checksum.Algorithm algorithm, Checksum.Kind kind) {}

  public Upload {
    headers = List.copyOf(headers);
    tags = List.copyOf(tags);
    grants = List.copyOf(grants);
    requested = List.copyOf(requested);
  }

  /** Returns the owner that is recorded in the stripes of a part. */
  public StripeOwner ownerOfPart(BucketId bucket, int number) {
    return new StripeOwner(
        bucket.value(), key.value(), contentId, StripeOwner.offsetOfPart(number));
  }
}
