package ninebark.storagenode.stripe;

import java.util.OptionalLong;
import ninebark.erasure.Scheme;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.file.DiskFile;

/**
 * The size of the next pack of an upload. Pure arithmetic.
 *
 * @param length the most bytes of the object in the pack
 * @param blobLength the object's bytes in each blob but the last
 */
record UploadPackPlan(Scheme scheme, int length, int blobLength) {
  /**
   * Cuts the rest of an upload into packs of equal length, so that the last pack is not small.
   *
   * @param leftBytes the rest of the upload; empty if it is unknown
   * @param maxLength the most bytes of the object in one pack
   */
  static UploadPackPlan of(Scheme scheme, OptionalLong leftBytes, int maxLength, int blobLength) {
    long left = leftBytes.orElse(maxLength);
    long even = Math.ceilDiv(left, Math.ceilDiv(left, maxLength));
    return new UploadPackPlan(scheme, (int) even, blobLength);
  }

  /** Returns the position of a blob in the buffer, as long as no blob is compressed. */
  long offsetOf(int blob) {
    return (long) blob * EncryptedLength.of(blobLength);
  }

  /**
   * Returns the length of a buffer with room for the blobs, their table, padding and parity.
   *
   * @param keyLength the length of the object's encrypted key, which the table has for each blob
   */
  long bufferBytes(int keyLength) {
    int blobCount = Math.ceilDiv(length, blobLength);
    long blobBytes = EncryptedLength.of(length) + (long) blobCount * EncryptedLength.TAG_BYTES;
    long tableBytes =
        (blobCount + 1L) * (PackTableFormat.FIXED_BYTES + keyLength) + RecoveryRecord.MAX_BYTES;
    long shardBytes =
        Math.max((blobBytes + tableBytes) / scheme.k(), StripeShape.SHARD_TARGET_BYTES);
    return (shardBytes + DiskFile.PAGE_BYTES) * scheme.n();
  }
}
