package ninebark.gateway.protocol.archive;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;

/** Detects and removes the compression of an archive: gzip, Snappy, or S2, which extends Snappy. */
public final class Decompression {
  private static final int BUFFER_BYTES = 64 * 1024;

  private static final int BYTES_PER_STEP = 4;

  private Decompression() {}

  /**
   * Returns the decompressed bytes of a source.
   *
   * @param maxBytes the most bytes that are returned; an archive with more is refused
   */
  public static InputStream of(ByteSource source, long maxBytes) throws IOException {
    var in = new BufferedInputStream(new SourceStream(source), BUFFER_BYTES);
    in.mark(SnappyStream.IDENTIFIER_BYTES);
    var start = in.readNBytes(SnappyStream.IDENTIFIER_BYTES);
    in.reset();
    if (SnappyStream.isIdentifier(start)) {
      return new Limited(new SnappyStream(in), maxBytes);
    }
    boolean isGzip = start.length > 2 && start[0] == 0x1F && start[1] == (byte) 0x8B;
    return new Limited(isGzip ? gzip(in) : in, maxBytes);
  }

  private static InputStream gzip(InputStream in) throws IOException {
    try {
      return new GZIPInputStream(in, BUFFER_BYTES);
    } catch (ZipException | EOFException damaged) {
      throw damaged();
    }
  }

  static S3Exception damaged() {
    return TarReader.invalid("its compressed data is damaged");
  }

  /** Reads a source as a stream. */
  private static final class SourceStream extends InputStream {
    private final ByteSource source;
    private ByteBuffer piece = ByteBuffer.allocate(0);
    private boolean ended;

    SourceStream(ByteSource source) {
      this.source = source;
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      if (length == 0) {
        return 0;
      }
      if (!piece.hasRemaining() && !ended) {
        piece = source.next();
        ended = !piece.hasRemaining();
      }
      if (ended) {
        return -1;
      }
      int count = Math.min(length, piece.remaining());
      piece.get(into, offset, count);
      return count;
    }
  }

  /** Limits the decompressed bytes, so that a small upload cannot occupy the server for long. */
  private static final class Limited extends InputStream {
    private final InputStream in;
    private long remaining;

    Limited(InputStream in, long maxBytes) {
      this.in = in;
      this.remaining = maxBytes;
    }

    @Override
    public int read() throws IOException {
      var one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      try {
        int count = in.read(into, offset, length);
        remaining -= Math.max(count, 0);
        RequestBudget.current().spend(Math.max(count, 0) / BYTES_PER_STEP);
        if (remaining < 0) {
          Arrays.fill(into, offset, offset + count, (byte) 0);
          throw TarReader.invalid("it is larger than the largest upload when it is decompressed");
        }
        return count;
      } catch (ZipException | EOFException damaged) {
        throw damaged();
      }
    }
  }
}
