package ninebark.gateway.protocol.replication;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.ReplicationHeader;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.record.RecordCodec;

/**
 * The beginning of the body of {@code StoreVersions}. The bytes of the records follow it, in their
 * order. Pure.
 *
 * <pre>
 * offset  bytes  field (big-endian)
 *      0      4  magic "NBrv"
 *      4      1  version, 1
 *      5      4  n
 *      9      n  {@link Records}, as {@link RecordCodec} writes them
 *    9+n     32  SHA-256 of all bytes before
 * </pre>
 *
 * <p>A header repeats the SHA-256, so that the signature covers the records of a streamed body too.
 * The records contain the checksums of their bytes.
 */
public final class ReplicationFormat {
  /** Most records in a request; the index commits as many together. */
  public static final int MAX_RECORDS = 64;

  /** The element of the response with the number of records that the target has now. */
  public static final String STORED = "Stored";

  /** Number of bytes before the records. */
  public static final int HEAD_BYTES = 9;

  /** Twice what an object with 10,000 parts needs. */
  private static final int MAX_RECORD_BYTES = 1 << 20;

  private static final int MAGIC = 0x4E427276;
  private static final byte VERSION = 1;
  private static final int DIGEST_BYTES = 32;
  private static final RecordCodec<Records> CODEC = RecordCodec.of(Records.class);

  private ReplicationFormat() {}

  /**
   * The records of a request.
   *
   * @param hasBytes false for an offer, which asks the target if it needs the bytes
   */
  public record Records(List<ReplicationRecord> all, boolean hasBytes) {}

  public static byte[] encode(Records records) {
    var encoded = CODEC.encode(records);
    var frame = ByteBuffer.allocate(HEAD_BYTES + encoded.length + DIGEST_BYTES);
    frame.putInt(MAGIC).put(VERSION).putInt(encoded.length).put(encoded);
    var digest = Sha256.start();
    digest.update(frame.array(), 0, frame.position());
    return frame.put(digest.digest()).array();
  }

  /** Returns the headers of the request whose body begins with these encoded records. */
  public static Headers headers(byte[] encoded) {
    var digest = HexFormat.of().formatHex(encoded, encoded.length - DIGEST_BYTES, encoded.length);
    return ReplicationHeader.VALUE.and(
        Headers.builder().add(ReplicationHeader.RECORDS_DIGEST, digest).build());
  }

  /**
   * Returns the number of bytes that {@link #decode} needs after the head.
   *
   * @throws S3Exception {@code InvalidRequest}
   */
  public static int restBytes(byte[] head) {
    var fields = ByteBuffer.wrap(head);
    if (fields.getInt() != MAGIC) {
      throw invalid("found another magic number");
    }
    int version = fields.get();
    if (version != VERSION) {
      throw invalid("found version %d, expected %d. Upgrade this site".formatted(version, VERSION));
    }
    int length = fields.getInt();
    if (length < 0 || length > MAX_RECORD_BYTES) {
      throw invalid("found %d bytes, expected at most %d".formatted(length, MAX_RECORD_BYTES));
    }
    return length + DIGEST_BYTES;
  }

  /**
   * Returns the records of a request. Their values are not validated.
   *
   * @throws S3Exception {@code BadDigest}, {@code InvalidRequest}
   */
  public static Records decode(byte[] head, byte[] rest, Headers request) {
    int length = rest.length - DIGEST_BYTES;
    var digest = Sha256.start();
    digest.update(head);
    digest.update(rest, 0, length);
    var computed = HexFormat.of().formatHex(digest.digest());
    if (!computed.equals(HexFormat.of().formatHex(rest, length, rest.length))
        || !computed.equals(request.first(ReplicationHeader.RECORDS_DIGEST).orElse(""))) {
      throw S3Error.BAD_DIGEST.because("The records of versions were changed on their way.");
    }
    Records records;
    try {
      records = CODEC.decode(Arrays.copyOf(rest, length));
    } catch (IOException malformed) {
      throw invalid(Failures.describe(malformed));
    }
    if (records.all().isEmpty() || records.all().size() > MAX_RECORDS) {
      throw invalid("found %d, expected 1 to %d".formatted(records.all().size(), MAX_RECORDS));
    }
    return records;
  }

  /** Returns the error for records that no source sends. */
  public static S3Exception invalid(String reason) {
    return S3Error.INVALID_REQUEST.because("Records of versions: " + reason + ".");
  }
}
