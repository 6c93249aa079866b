package ninebark.gateway.access.sigv4;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.Optional;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.text.Texts;

/**
 * Decodes a body with {@code aws-chunked} framing and checks the signatures of its chunks, if it
 * has any. The payload is returned as slices of the received bytes, without copying.
 *
 * <pre>
 * chunk   = hex-size [";chunk-signature=" 64-hex] CRLF payload CRLF
 * last    = "0" [";chunk-signature=" 64-hex] CRLF
 * trailer = *(name ":" value [LF] CRLF) ["x-amz-trailer-signature:" 64-hex CRLF]
 * body    = *chunk last trailer CRLF
 * </pre>
 *
 * The payload of a chunk is returned before its signature is checked, because chunks may be large.
 * Therefore nothing of a body may become visible before {@link #next} has reported its end.
 * Threads: one. Invariant: after a failure no further call succeeds.
 */
public final class AwsChunkedBody implements ByteSource {
  private static final int MAX_LINE_BYTES = 1024;
  private static final int MAX_TRAILERS = 16;
  private static final String SIGNATURE = "chunk-signature=";

  private enum Position {
    CHUNK_HEAD,
    PAYLOAD,
    CHUNK_END,
    TRAILER,
    END
  }

  private final ByteSource source;
  private final long decodedLength;
  private final Optional<ChunkSignatures> signatures;
  private final boolean trailerAllowed;
  private final MessageDigest chunkHash = Sha256.start();
  private final byte[] line = new byte[MAX_LINE_BYTES];
  private final Headers.Builder trailer = Headers.builder();
  private final StringBuilder trailerToSign = new StringBuilder();

  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private Position position = Position.CHUNK_HEAD;
  private long deliveredBytes;
  private long remainingChunkBytes;
  private String chunkSignature = "";
  private boolean trailerSigned;

  private AwsChunkedBody(
      ByteSource source,
      long decodedLength,
      Optional<ChunkSignatures> signatures,
      boolean trailerAllowed) {
    this.source = source;
    this.decodedLength = decodedLength;
    this.signatures = signatures;
    this.trailerAllowed = trailerAllowed;
  }

  /** Creates a decoder for signed chunks, whose signatures continue that of the request. */
  public static AwsChunkedBody signed(
      ByteSource source, long decodedLength, ChunkSignatures signatures, boolean trailer) {
    return new AwsChunkedBody(source, decodedLength, Optional.of(signatures), trailer);
  }

  /** Creates a decoder for chunks without signatures. */
  public static AwsChunkedBody unsigned(ByteSource source, long decodedLength) {
    return new AwsChunkedBody(source, decodedLength, Optional.empty(), true);
  }

  /** Returns the trailer. Allowed only after {@link #next} has reported the end. */
  public Headers trailer() {
    if (position != Position.END) {
      throw new IllegalStateException("the trailer is available only at the end of the body");
    }
    return trailer.build();
  }

  @Override
  public void onIdle(Runnable action) {
    source.onIdle(action);
  }

  @Override
  public ByteBuffer next() throws IOException {
    while (true) {
      switch (position) {
        case CHUNK_HEAD -> chunkHead(readLine());
        case PAYLOAD -> {
          return payload();
        }
        case CHUNK_END -> {
          if (!readLine().isEmpty()) {
            throw malformed("a chunk is longer than its size says");
          }
          position = Position.CHUNK_HEAD;
        }
        case TRAILER -> trailerLine(readLine());
        case END -> {
          return ByteBuffer.allocate(0);
        }
      }
    }
  }

  private void chunkHead(String head) {
    int semicolon = head.indexOf(';');
    var size = semicolon < 0 ? head : head.substring(0, semicolon);
    if (size.isEmpty() || size.length() > 12 || !isHex(size)) {
      throw malformed("a chunk size is not a hexadecimal number");
    }
    remainingChunkBytes = HexFormat.fromHexDigitsToLong(size);
    if (signatures.isPresent()) {
      var extension = semicolon < 0 ? "" : head.substring(semicolon + 1);
      chunkSignature =
          extension.startsWith(SIGNATURE) ? extension.substring(SIGNATURE.length()) : "";
      if (chunkSignature.length() != 64 || !isHex(chunkSignature)) {
        throw malformed("a chunk has no chunk-signature of 64 hexadecimal digits");
      }
    } else if (semicolon >= 0) {
      throw malformed("a chunk of an unsigned body has an extension");
    }
    if (remainingChunkBytes > decodedLength - deliveredBytes) {
      throw malformed("the chunks contain more than x-amz-decoded-content-length");
    }
    if (remainingChunkBytes > 0) {
      position = Position.PAYLOAD;
      return;
    }
    checkChunkSignature();
    if (deliveredBytes != decodedLength) {
      throw malformed("the chunks contain less than x-amz-decoded-content-length");
    }
    position = Position.TRAILER;
  }

  private ByteBuffer payload() throws IOException {
    refill();
    int count = (int) Math.min(remainingChunkBytes, buffer.remaining());
    var piece = buffer.slice(buffer.position(), count);
    buffer.position(buffer.position() + count);
    if (signatures.isPresent()) {
      chunkHash.update(piece.duplicate());
    }
    remainingChunkBytes -= count;
    deliveredBytes += count;
    if (remainingChunkBytes == 0) {
      checkChunkSignature();
      position = Position.CHUNK_END;
    }
    return piece;
  }

  private void checkChunkSignature() {
    if (signatures.isPresent()) {
      var hash = HexFormat.of().formatHex(chunkHash.digest());
      if (!SignatureVerifier.constantTimeEquals(signatures.get().next(hash), chunkSignature)) {
        throw S3Error.SIGNATURE_DOES_NOT_MATCH.because(
            "The signature we calculated for a chunk does not match the one you provided.");
      }
    }
  }

  private void trailerLine(String text) throws IOException {
    if (text.isEmpty()) {
      finish();
      return;
    }
    if (!trailerAllowed || trailerSigned || trailer.count() == MAX_TRAILERS) {
      throw malformedTrailer("unexpected trailer");
    }
    int colon = text.indexOf(':');
    if (colon < 1) {
      throw malformedTrailer("a trailer has no name");
    }
    var name = Texts.lowerCase(text.substring(0, colon));
    var value = text.substring(colon + 1).strip();
    if (name.equals("x-amz-trailer-signature")) {
      if (signatures.isEmpty()) {
        throw malformedTrailer("an unsigned body has a trailer signature");
      }
      if (!SignatureVerifier.constantTimeEquals(
          signatures.get().trailer(trailerToSign.toString()), value)) {
        throw S3Error.SIGNATURE_DOES_NOT_MATCH.because(
            "The signature we calculated for the trailer does not match the one you provided.");
      }
      trailerSigned = true;
      return;
    }
    if (!isToken(name)) {
      throw malformedTrailer("a trailer name is not a header name");
    }
    trailerToSign.append(name).append(':').append(value).append('\n');
    trailer.add(name, value);
  }

  private void finish() throws IOException {
    if (signatures.isPresent() && trailerAllowed && !trailerSigned) {
      throw malformedTrailer("the trailer has no signature");
    }
    // Bytes after the end are not signed, so they are refused.
    if (!buffer.hasRemaining()) {
      buffer = source.next();
    }
    if (buffer.hasRemaining()) {
      throw malformed("the body continues after its last chunk");
    }
    position = Position.END;
  }

  private void refill() throws IOException {
    if (!buffer.hasRemaining()) {
      buffer = source.next();
      if (!buffer.hasRemaining()) {
        throw malformed("the body ends before its last chunk");
      }
    }
  }

  /**
   * Reads a line up to its CRLF. In trailers an extra LF before it is accepted, because AWS's own
   * examples send one.
   */
  private String readLine() throws IOException {
    int count = 0;
    while (true) {
      refill();
      byte b = buffer.get();
      if (b == '\n') {
        if (count > 0 && line[count - 1] == '\r') {
          int end = count - 1;
          while (position == Position.TRAILER && end > 0 && line[end - 1] == '\n') {
            end--;
          }
          for (int i = 0; i < end; i++) {
            if (line[i] < ' ' || line[i] == 127) {
              throw malformed("a line contains a control character");
            }
          }
          return new String(line, 0, end, StandardCharsets.ISO_8859_1);
        }
        if (position != Position.TRAILER) {
          throw malformed("a line ends without a carriage return");
        }
      }
      if (count == MAX_LINE_BYTES) {
        throw malformed("a line is too long");
      }
      line[count++] = b;
    }
  }

  private static boolean isHex(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.digit(c, 16) < 0 || c > 'f') {
        return false;
      }
    }
    return true;
  }

  private static boolean isToken(String name) {
    return name.chars().allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-');
  }

  /** S3 has no other error for malformed chunks. */
  private static S3Exception malformed(String why) {
    return S3Error.INCOMPLETE_BODY.because("The aws-chunked body is malformed: " + why + ".");
  }

  private static S3Exception malformedTrailer(String why) {
    return S3Error.MALFORMED_TRAILER_ERROR.because(
        "The trailer of the aws-chunked body is malformed: " + why + ".");
  }
}
