package ninebark.scrubber.check;

import java.util.Optional;
import ninebark.metadata.ExtentReference;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeOwner;

/**
 * A referenced stripe that can no longer be read.
 *
 * @param owner the object that the stripe was written for, with an encrypted key, if a shard is
 *     left with its label; the object may have been renamed or copied since
 * @param object the URL of an object that references it, for a blob of a pack
 */
public record LostStripe(
    Extent extent,
    ExtentReference reference,
    Optional<StripeOwner> owner,
    Optional<String> object) {}
