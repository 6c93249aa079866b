package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.gateway.http.message.ByteSource;

/** A source whose first bytes are buffered, to find out whether the body is small. Threads: one. */
public final class PeekedSource implements ByteSource {
  private final ByteSource source;
  private final ByteBuffer buffer;
  private final boolean isComplete;

  /** The rest of the last piece, which did not fit into the buffer. */
  private ByteBuffer rest = ByteBuffer.allocate(0);

  /** Reads up to {@code maxBytes} bytes. */
  public PeekedSource(ByteSource source, int maxBytes) throws IOException {
    this.source = source;
    this.buffer = ByteBuffer.allocate(maxBytes);
    boolean isComplete = false;
    while (buffer.hasRemaining() && !isComplete) {
      rest = source.next();
      isComplete = !rest.hasRemaining();
      int count = Math.min(buffer.remaining(), rest.remaining());
      buffer.put(rest.slice(rest.position(), count));
      rest.position(rest.position() + count);
    }
    buffer.flip();
    this.isComplete = isComplete;
  }

  /** Returns true if the buffer holds the whole body. */
  public boolean isComplete() {
    return isComplete;
  }

  /** Returns the number of buffered bytes. */
  public long length() {
    return buffer.limit();
  }

  @Override
  public void onIdle(Runnable action) {
    source.onIdle(action);
  }

  @Override
  public ByteBuffer next() throws IOException {
    if (buffer.hasRemaining()) {
      var first = buffer.slice();
      buffer.position(buffer.limit());
      return first;
    }
    if (rest.hasRemaining()) {
      var second = rest.slice();
      rest = ByteBuffer.allocate(0);
      return second;
    }
    return isComplete ? ByteBuffer.allocate(0) : source.next();
  }
}
