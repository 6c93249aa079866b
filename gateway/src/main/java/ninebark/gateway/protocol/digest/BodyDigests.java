package ninebark.gateway.protocol.digest;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.checksum.Sha256;
import ninebark.metadata.Checksum;
import ninebark.metadata.Checksum.Algorithm;
import ninebark.metadata.ETag;
import ninebark.storagenode.Uninterruptibly;

/**
 * Computes all digests of one body together, piece by piece, while each piece is in the CPU cache.
 * MD5 and SHA-256 cost more than everything else that happens to a body. So the SHA-256 of a large
 * body gets its own thread, given more than one core.
 *
 * <p>Threads: one.
 */
public final class BodyDigests implements AutoCloseable {
  /**
   * Bytes hashed at a time: small enough to stay in the first-level cache from one digest to the
   * next.
   */
  private static final int STEP_BYTES = 16 * 1024;

  /**
   * Hashing a shorter body, or a shorter piece, takes less time than handing it to another thread.
   */
  private static final long ASYNC_BODY_BYTES = 1 << 20;

  private static final int ASYNC_PIECE_BYTES = 16 * 1024;

  private static final boolean MANY_CORES = Runtime.getRuntime().availableProcessors() > 1;

  private final MessageDigest md5 = JdkDigests.md5();
  private final Optional<MessageDigest> sha256;
  private final boolean sha256Async;
  private final Map<Algorithm, ChecksumStream> checksums = new EnumMap<>(Algorithm.class);
  private final boolean md5IsChecksum;
  private Optional<byte[]> copyBuffer = Optional.empty();

  /** Adds a piece to the SHA-256 and reads the caller's bytes until it has ended. */
  private Optional<Thread> asyncSha256 = Optional.empty();

  /**
   * @param length length of the body
   * @param signed true if the signature covers the SHA-256 of the body
   */
  public BodyDigests(long length, boolean signed, Set<Algorithm> algorithms) {
    // One SHA-256 serves both the signature and a SHA-256 checksum, and MD5 is always computed.
    boolean needsSha256 = signed || algorithms.contains(Algorithm.SHA256);
    this.sha256 = needsSha256 ? Optional.of(Sha256.start()) : Optional.empty();
    this.md5IsChecksum = algorithms.contains(Algorithm.MD5);
    for (var algorithm : algorithms) {
      if (algorithm != Algorithm.SHA256 && algorithm != Algorithm.MD5) {
        checksums.put(algorithm, ChecksumStream.start(algorithm));
      }
    }
    this.sha256Async = needsSha256 && MANY_CORES && length >= ASYNC_BODY_BYTES;
  }

  /** Adds the remaining bytes without moving the buffer's position. */
  public void update(ByteBuffer bytes) {
    updateAsync(bytes);
    await();
  }

  /**
   * Like {@link #update}, but digests may still read the bytes when this method returns. The caller
   * must not change them until {@link #await} returns.
   */
  public void updateAsync(ByteBuffer bytes) {
    boolean async = sha256Async && bytes.remaining() >= ASYNC_PIECE_BYTES;
    if (async) {
      var piece = bytes.duplicate();
      asyncSha256 =
          Optional.of(Thread.ofVirtual().name("sha-256").start(() -> sha256.get().update(piece)));
    }
    var view = bytes.duplicate();
    while (view.hasRemaining()) {
      var heap = copyBuffer(view);
      md5.update(heap.duplicate());
      if (sha256.isPresent() && !async) {
        sha256.get().update(heap.duplicate());
      }
      for (var checksum : checksums.values()) {
        checksum.update(heap.duplicate());
      }
    }
  }

  /** Returns the next bytes in a heap buffer. */
  private ByteBuffer copyBuffer(ByteBuffer from) {
    int count = Math.min(STEP_BYTES, from.remaining());
    if (from.hasArray()) {
      var heap = from.slice(from.position(), count);
      from.position(from.position() + count);
      return heap;
    }
    // Each digest would copy direct memory for itself; one copy here serves all of them.
    if (copyBuffer.isEmpty()) {
      copyBuffer = Optional.of(new byte[STEP_BYTES]);
    }
    from.get(copyBuffer.get(), 0, count);
    return ByteBuffer.wrap(copyBuffer.get(), 0, count);
  }

  /** Waits until no digest reads the caller's bytes any more. */
  public void await() {
    asyncSha256.ifPresent(Uninterruptibly::join);
    asyncSha256 = Optional.empty();
  }

  public Result finish() {
    await();
    var values = new ArrayList<Checksum>();
    var sha = sha256.map(MessageDigest::digest);
    sha.ifPresent(bytes -> values.add(fullObject(Algorithm.SHA256, bytes)));
    var md5Bytes = md5.digest();
    if (md5IsChecksum) {
      values.add(fullObject(Algorithm.MD5, md5Bytes));
    }
    checksums.forEach((algorithm, stream) -> values.add(fullObject(algorithm, stream.finish())));
    return new Result(
        HexFormat.of().formatHex(md5Bytes),
        sha.map(bytes -> HexFormat.of().formatHex(bytes)),
        values);
  }

  private static Checksum fullObject(Algorithm algorithm, byte[] value) {
    return new Checksum(
        algorithm, Checksum.Kind.FULL_OBJECT, Base64.getEncoder().encodeToString(value));
  }

  @Override
  public void close() {
    await();
  }

  /**
   * @param sha256Hex present if the signature or a checksum needs it
   * @param checksums checksums of the whole body
   */
  public record Result(String md5Hex, Optional<String> sha256Hex, List<Checksum> checksums) {
    public ETag etag() {
      return new ETag(md5Hex);
    }

    public Optional<Checksum> checksum(Algorithm algorithm) {
      for (var each : checksums) {
        if (each.algorithm() == algorithm) {
          return Optional.of(each);
        }
      }
      return Optional.empty();
    }
  }
}
