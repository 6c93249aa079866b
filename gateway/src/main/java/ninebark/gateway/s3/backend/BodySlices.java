package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.ByteSource;

/** Reads a body as slices of known lengths, one after another. Threads: one. */
public final class BodySlices implements ByteSource {
  private final ByteSource body;
  private ByteBuffer piece = ByteBuffer.allocate(0);

  /** Bytes of the current slice that were not read. */
  private long remaining;

  public BodySlices(ByteSource body) {
    this.body = body;
  }

  /** Begins the next slice, which {@link #next} then returns. */
  public void begin(long length) throws IOException {
    skipRest();
    remaining = length;
  }

  /** Returns the next slice as an array. */
  public byte[] read(int length) throws IOException {
    begin(length);
    var bytes = ByteBuffer.allocate(length);
    while (remaining > 0) {
      bytes.put(next());
    }
    return bytes.array();
  }

  /** Discards the rest of the current slice. */
  public void skipRest() throws IOException {
    // The writer that has set the action is closed.
    body.onIdle(() -> {});
    while (remaining > 0) {
      var _ = next();
    }
  }

  /** Returns true if the body has no bytes after the current slice. */
  public boolean isLast() throws IOException {
    skipRest();
    return !piece.hasRemaining() && !body.next().hasRemaining();
  }

  @Override
  public ByteBuffer next() throws IOException {
    if (remaining == 0) {
      return ByteBuffer.allocate(0);
    }
    if (!piece.hasRemaining()) {
      piece = body.next();
      if (!piece.hasRemaining()) {
        throw S3Error.INCOMPLETE_BODY.exception();
      }
    }
    int count = (int) Math.min(remaining, piece.remaining());
    var slice = piece.slice(piece.position(), count);
    piece.position(piece.position() + count);
    remaining -= count;
    return slice;
  }

  @Override
  public void onIdle(Runnable action) {
    body.onIdle(action);
  }
}
