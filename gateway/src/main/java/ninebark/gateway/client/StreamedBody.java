package ninebark.gateway.client;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/**
 * The body of a request that is read from a stream. If a request ends before all of its body was
 * sent, the JDK's client leaves the stream open, and with it the connection that it reads from.
 * {@link S3Client} closes it. Threads: safe.
 */
public final class StreamedBody implements BodyPublisher, Closeable {
  private final BodyPublisher publisher;
  private final List<InputStream> streams = new ArrayList<>(1);
  private boolean isClosed;

  /**
   * @param source opens the stream, which may be closed while another thread reads it
   * @param bytes length of the stream, greater than 0
   */
  public StreamedBody(Supplier<InputStream> source, long bytes) {
    publisher =
        BodyPublishers.fromPublisher(BodyPublishers.ofInputStream(() -> open(source)), bytes);
  }

  private InputStream open(Supplier<InputStream> source) {
    var stream = source.get();
    synchronized (streams) {
      if (!isClosed) {
        streams.add(stream);
        return stream;
      }
    }
    closeQuietly(stream);
    return InputStream.nullInputStream();
  }

  @Override
  public long contentLength() {
    return publisher.contentLength();
  }

  @Override
  public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
    publisher.subscribe(subscriber);
  }

  @Override
  public void close() {
    List<InputStream> opened;
    synchronized (streams) {
      isClosed = true;
      opened = List.copyOf(streams);
    }
    opened.forEach(StreamedBody::closeQuietly);
  }

  private static void closeQuietly(InputStream stream) {
    try {
      stream.close();
    } catch (IOException broken) {
      // Nothing more is read from it.
    }
  }
}
