package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import ninebark.gateway.client.ListedVersion;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.background.BandwidthLimit;

/**
 * Reads a range of an object from the old store. If the connection breaks or stands still, it
 * continues with another request for the rest. Threads: one; another thread may close it.
 */
public final class SourceStream extends InputStream {
  /** The most requests without a byte in between. */
  private static final int ATTEMPTS = 5;

  /** Time without a byte after which a connection counts as broken. */
  public static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

  private final S3Client store;
  private final String target;
  private final ListedVersion version;
  private final BandwidthLimit throttle;
  private final long end;
  private final Duration idleTimeout;

  private long position;
  private int attempts;
  private volatile InputStream response = InputStream.nullInputStream();
  private boolean isOpen;
  private volatile boolean isClosed;

  /**
   * @param target path and query of the version
   * @param start first byte
   * @param end byte after the last one
   * @param idleTimeout {@link #IDLE_TIMEOUT}, or less in tests
   */
  public SourceStream(
      S3Client store,
      String target,
      ListedVersion version,
      long start,
      long end,
      BandwidthLimit throttle,
      Duration idleTimeout) {
    this.store = store;
    this.target = target;
    this.version = version;
    this.position = start;
    this.end = end;
    this.throttle = throttle;
    this.idleTimeout = idleTimeout;
  }

  @Override
  public int read() throws IOException {
    var one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    if (length == 0) {
      return 0;
    }
    while (position < end) {
      try {
        if (!isOpen) {
          open();
        }
        int count = receive(into, offset, (int) Math.min(length, end - position));
        if (count > 0) {
          attempts = 0;
          position += count;
          throttle.await(count);
          return count;
        }
        endResponse();
      } catch (S3Client.RequestRefusedException permanent) {
        throw permanent;
      } catch (IOException broken) {
        endResponse();
        if (isClosed || attempts >= ATTEMPTS) {
          throw broken;
        }
      } catch (InterruptedException stopped) {
        throw Interruptibly.failure("stopped");
      }
    }
    return -1;
  }

  /** Like {@link InputStream#read}, with the timeout that the JDK's client lacks for bodies. */
  private int receive(byte[] into, int offset, int length) throws IOException {
    var source = response;
    var arrival = new CompletableFuture<Void>();
    var _ =
        arrival
            .orTimeout(idleTimeout.toMillis(), TimeUnit.MILLISECONDS)
            .exceptionally(late -> {
              closeQuietly(source);
              return null;
            });
    try {
      return source.read(into, offset, length);
    } finally {
      arrival.complete(null);
    }
  }

  private static void closeQuietly(InputStream stalled) {
    try {
      stalled.close();
    } catch (IOException broken) {
      // The reader gets an exception as well, and sends another request.
    }
  }

  private void open() throws IOException, InterruptedException {
    if (++attempts > ATTEMPTS) {
      throw new IOException("the old store sends only a part of " + version);
    }
    var headers =
        Headers.builder()
            .add("range", "bytes=" + position + "-" + (end - 1))
            .add("if-match", "\"" + version.etag() + "\"")
            .build();
    response =
        store
            .send("GET", target, headers, new WebClient.Streamed<>(BodyHandlers.ofInputStream()))
            .body();
    isOpen = true;
    if (isClosed) {
      throw new IOException("closed");
    }
  }

  private void endResponse() throws IOException {
    isOpen = false;
    response.close();
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    response.close();
  }
}
