package ninebark.metadata.rows;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.AccountId;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Tag;
import ninebark.metadata.Upload;
import ninebark.metadata.UploadId;

/**
 * An open multipart upload. Kind 'U'.
 *
 * @param foundModified time of the object that the key had at the creation; empty if it had none
 */
public record UploadRow(
    long content,
    long initiatedMillis,
    String storageClass,
    AccountId owner,
    Optional<Upload.ChecksumChoice> checksum,
    List<Header> headers,
    List<Tag> tags,
    List<Grant> grants,
    ObjectLock lock,
    List<Header> requested,
    Optional<Instant> foundModified) {
  private static final RecordRow<UploadRow> FORMAT = RecordRow.of("upload", 'U', UploadRow.class);

  public byte[] encode(byte[] key) {
    return FORMAT.encode(key, this);
  }

  public static UploadRow decode(byte[] key, byte[] value) {
    return FORMAT.decode(key, value);
  }

  public Upload upload(ObjectKey key, UploadId id) {
    return new Upload(
        key,
        id,
        Instant.ofEpochMilli(initiatedMillis),
        storageClass,
        owner,
        headers,
        checksum,
        content,
        tags,
        grants,
        lock,
        requested);
  }
}
