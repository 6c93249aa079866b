package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import ninebark.erasure.checksum.Crc;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.protocol.digest.BodyDigests;
import ninebark.gateway.protocol.request.Payload;
import ninebark.metadata.Bucket;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Reply;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the body of an object or part durably: a small one in an array that travels inside the
 * commit, a larger one in stripes. The stored body is invisible until it is committed.
 */
public record BodyWriter(Backend backend) {
  private static final Logger LOG = LoggerFactory.getLogger(BodyWriter.class);

  private static final Content NOT_STORED_YET = new Content.Inline(new byte[0]);

  public record Stored(
      Content content, BodyDigests.Result digests, Checksum checksum, long length) {}

  /** Compares digests after the last byte has arrived and before the writer waits for the disks. */
  private interface Verification {
    Checksum verify(BodyDigests.Result digests);
  }

  public StripeOwner ownerOfObject(Bucket bucket, ObjectKey key) {
    return new StripeOwner(bucket.id().value(), key.value(), backend.contentIds().getAsLong(), 0);
  }

  /**
   * Stores the body of a request and verifies it against the client's digests.
   *
   * @param recoveryRecord supplies the record that is written with the last stripe, when all bytes
   *     are known, but not yet durable
   */
  public Stored storeBody(
      Payload payload,
      ClientDigests clientDigests,
      StripeOwner owner,
      String storageClass,
      Function<Stored, RecoveryRecord> recoveryRecord)
      throws IOException {
    checkLength(payload);
    var source = payload.source();
    var length = payload.decodedLength();
    if (payload.isDelimited()) {
      // Reads ahead, so that a small body of unknown length is stored in the index, too.
      var head = new PeekedSource(source, Limits.INLINE_BYTES + 1);
      length = head.isComplete() ? OptionalLong.of(head.length()) : OptionalLong.empty();
      source = head;
    }
    return store(
        source,
        length,
        payload.signedSha256().isPresent(),
        clientDigests.toCompute(),
        digests -> clientDigests.verify(payload, digests),
        owner,
        storageClass,
        recoveryRecord);
  }

  /** Keeps the body of a request in memory, and verifies it against the client's digests. */
  public Stored bufferBody(Payload payload, ClientDigests clientDigests) throws IOException {
    return inline(
        payload.source(),
        (int) payload.length(),
        payload.signedSha256().isPresent(),
        clientDigests.toCompute(),
        digests -> clientDigests.verify(payload, digests));
  }

  /** Stores a copy of data that is already in the store. */
  public Stored storeCopy(
      ByteSource source,
      long length,
      Algorithm algorithm,
      StripeOwner owner,
      String storageClass,
      Function<Stored, RecoveryRecord> recoveryRecord)
      throws IOException {
    return store(
        source,
        OptionalLong.of(length),
        false,
        Set.of(algorithm),
        digests -> digests.checksum(algorithm).orElseThrow(),
        owner,
        storageClass,
        recoveryRecord);
  }

  /**
   * Checks that the body has a length within the limits.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code EntityTooLarge}; {@code
   *     MissingContentLength}
   */
  public void checkLength(Payload payload) {
    if (!payload.isDelimited()) {
      checkedLength(payload.length());
    }
  }

  /**
   * Refuses an upload that needs stripes while the disks are overloaded. It must be called before
   * the request has any effect.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown}
   */
  public void checkLoad(Payload payload) {
    if (payload.decodedLength().orElse(Long.MAX_VALUE) > Limits.INLINE_BYTES
        && backend.stripes().isOverloaded()) {
      throw S3Error.SLOW_DOWN.exception();
    }
  }

  public long checkedLength(long length) {
    if (length > backend.limits().maxPutBytes()) {
      throw S3Error.ENTITY_TOO_LARGE
          .with("ProposedSize", length)
          .with("MaxSizeAllowed", backend.limits().maxPutBytes());
    }
    return length;
  }

  /**
   * Stores a body inline or in stripes, depending on its length.
   *
   * @param length empty if the length is unknown until the source ends
   */
  private Stored store(
      ByteSource source,
      OptionalLong length,
      boolean signed,
      Set<Algorithm> algorithms,
      Verification verification,
      StripeOwner owner,
      String storageClass,
      Function<Stored, RecoveryRecord> recoveryRecord)
      throws IOException {
    return length.orElse(Long.MAX_VALUE) <= Limits.INLINE_BYTES
        ? inline(source, (int) length.getAsLong(), signed, algorithms, verification)
        : striped(
            source, length, signed, algorithms, verification, owner, storageClass, recoveryRecord);
  }

  private Stored inline(
      ByteSource source,
      int length,
      boolean signed,
      Set<Algorithm> algorithms,
      Verification verification)
      throws IOException {
    var bytes = new byte[length];
    var buffer = ByteBuffer.wrap(bytes);
    try (var digests = new BodyDigests(length, signed, algorithms)) {
      transfer(
          source,
          OptionalLong.of(length),
          piece -> {
            // Computes the digests from the array that is encrypted for the commit.
            int from = buffer.position();
            buffer.put(piece);
            digests.update(buffer.slice(from, buffer.position() - from));
          });
      var result = digests.finish();
      var checksum = verification.verify(result);
      return new Stored(
          new Content.Inline(backend.cipher().encrypt(bytes)), result, checksum, length);
    }
  }

  private Stored striped(
      ByteSource source,
      OptionalLong length,
      boolean signed,
      Set<Algorithm> algorithms,
      Verification verification,
      StripeOwner owner,
      String storageClass,
      Function<Stored, RecoveryRecord> recoveryRecord)
      throws IOException {
    var computed = EnumSet.of(Algorithm.CRC64NVME);
    computed.addAll(algorithms);
    // Browser uploads have no known length and may be large.
    long maxLength = length.orElse(Long.MAX_VALUE);
    var kinds = backend.storageClasses().available(storageClass);
    try (StripeWriter writer =
            backend.stripes().write(owner, kinds.kind(), kinds.longTermKind(), length);
        var digests = new BodyDigests(maxLength, signed, computed)) {
      source.onIdle(writer::pause);
      long stored =
          transfer(
              source,
              length,
              piece -> {
                digests.updateAsync(piece);
                writer.write(piece);
                digests.await();
              });
      var result = digests.finish();
      // Verifies before waiting for the disks: closing an unfinished writer erases its stripes.
      var checksum = verification.verify(result);
      writer.setRecoveryRecord(
          recoveryRecord.apply(new Stored(NOT_STORED_YET, result, checksum, stored)));
      var extents = writer.finish();
      checkWrittenData(result, writer.crc64(), extents, owner);
      return new Stored(new Content.Striped(extents), result, checksum, stored);
    }
  }

  /**
   * The end-to-end check: the stripe writer's checksum, computed from the buffers that were written
   * to disk, must match the checksum of the received bytes.
   */
  private void checkWrittenData(
      BodyDigests.Result received, long storedCrc64, List<Extent> extents, StripeOwner owner)
      throws IOException {
    var expected = received.checksum(Algorithm.CRC64NVME).orElseThrow().value();
    var stored = Base64.getEncoder().encodeToString(Crc.CRC64NVME.bytes(storedCrc64));
    if (!stored.equals(expected)) {
      backend.corruptedBodies().increment();
      LOG.error(
          "{}: found CRC64NVME {} in the written data, expected {} as received; erasing {}",
          owner,
          stored,
          expected,
          extents);
      backend.stripes().erase(extents);
      throw S3Error.INTERNAL_ERROR.exception();
    }
  }

  private interface Sink {
    /** Consumes the whole piece. The source reuses the buffer afterwards. */
    void accept(ByteBuffer bytes) throws IOException;
  }

  /** Passes all bytes of the source to the sink and returns their number. */
  private long transfer(ByteSource source, OptionalLong length, Sink sink) throws IOException {
    long maxLength = length.orElse(backend.limits().maxPutBytes());
    long count = 0;
    for (var piece = source.next(); piece.hasRemaining(); piece = source.next()) {
      count += piece.remaining();
      if (count > maxLength && length.isEmpty()) {
        var _ = checkedLength(count);
      }
      if (count > maxLength) {
        throw S3Error.INCOMPLETE_BODY.because(
            "The request body is longer than the length that the request declares.");
      }
      sink.accept(piece);
    }
    if (length.isPresent() && count < maxLength) {
      throw S3Error.INCOMPLETE_BODY.exception();
    }
    return count;
  }

  /**
   * Commits a stored body. Erases its data if the index refuses the commit.
   *
   * @param accepted the type of the reply to a successful commit
   */
  public <R extends Reply> R commit(Command<R> command, Stored stored, Class<? extends R> accepted)
      throws IOException {
    var reply = backend.submit(command);
    if (!accepted.isInstance(reply) && stored.content() instanceof Content.Striped(var extents)) {
      backend.stripes().erase(extents);
    }
    return reply;
  }

  /**
   * Returns the error for a body that was committed so late that GC may have removed its data, or
   * that its placement group is closed.
   */
  public static S3Exception committedTooLate() {
    return S3Error.UNFINISHED.because(
        "The request was not committed, because it exceeded the maximum age or the store changed"
            + " its erasure codes meanwhile. Please try again.");
  }
}
