package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.BandwidthLimit;

/**
 * The body of a request with one encoded record and its bytes, which are read while they are sent.
 * Threads: one; another thread may close it.
 */
final class RecordStream extends InputStream {
  /** The most bytes in memory. */
  static final int WINDOW_BYTES = 1 << 20;

  private final VersionSender.Outgoing outgoing;
  private final BandwidthLimit throttle;
  private final Consumer<IOException> onUnreadable;

  /** The encoded record at first, then the bytes that end at {@link #offset}. */
  private ByteBuffer window;

  private long offset;
  private volatile boolean isClosed;

  /**
   * @param onUnreadable gets a failure to read the bytes, which the HTTP client would report like a
   *     failure of the target
   */
  RecordStream(
      byte[] encoded,
      VersionSender.Outgoing outgoing,
      BandwidthLimit throttle,
      Consumer<IOException> onUnreadable) {
    this.window = ByteBuffer.wrap(encoded);
    this.outgoing = outgoing;
    this.throttle = throttle;
    this.onUnreadable = onUnreadable;
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int at, int length) throws IOException {
    if (isClosed) {
      throw new IOException("the request has ended");
    }
    if (!window.hasRemaining()) {
      if (offset == outgoing.length()) {
        return -1;
      }
      fill();
    }
    int count = Math.min(length, window.remaining());
    window.get(into, at, count);
    Interruptibly.await(() -> throttle.await(count), "the server is stopping");
    return count;
  }

  private void fill() throws IOException {
    int count = (int) Math.min(WINDOW_BYTES, outgoing.length() - offset);
    window = offset == 0 ? ByteBuffer.allocate(count) : window.clear().limit(count);
    try {
      outgoing.read(offset, window);
    } catch (IOException unreadable) {
      onUnreadable.accept(unreadable);
      throw unreadable;
    }
    window.flip();
    offset += count;
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
