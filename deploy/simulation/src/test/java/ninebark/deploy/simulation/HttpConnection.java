package ninebark.deploy.simulation;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;

/**
 * A connection of a client to an HTTP server, which is kept after a request. Threads: one at a
 * time. Only its own process may use it.
 */
final class HttpConnection implements AutoCloseable {
  /** A response with its body. */
  record Response(int status, Headers headers, byte[] body) {
    String text() {
      return new String(body, StandardCharsets.UTF_8);
    }

    /** Returns the content of the first element with this name; empty if it is no document. */
    Optional<String> element(String name) {
      if (headers.first("content-type").filter(type -> type.contains("xml")).isEmpty()) {
        return Optional.empty();
      }
      var document = text();
      int start = document.indexOf("<" + name + ">");
      int end = document.indexOf("</" + name + ">", start);
      return start < 0 || end < 0
          ? Optional.empty()
          : Optional.of(document.substring(start + name.length() + 2, end));
    }
  }

  private static final int CONTINUE = 100;

  /** Servers close connections that are idle for longer. */
  private static final Duration MAX_IDLE = Duration.ofSeconds(60);

  private record Open(SimulatedSockets.Stream stream, HttpReader reader) {}

  private final Scheduler scheduler;
  private final InetSocketAddress server;
  private Optional<Open> open = Optional.empty();
  private long usedNanos;

  HttpConnection(Scheduler scheduler, InetSocketAddress server) {
    this.scheduler = scheduler;
    this.server = server;
  }

  /**
   * Sends a request and returns its response. After a failure, its outcome is unknown.
   *
   * @param target path and query, percent-encoded
   * @param waits true to send the body only when the server wants it
   * @param timeout of the whole request
   */
  Response send(
      String method, String target, Headers headers, byte[] body, boolean waits, Duration timeout)
      throws IOException {
    long endNanos = scheduler.nanoTime() + timeout.toNanos();
    try {
      if (scheduler.nanoTime() - usedNanos > MAX_IDLE.toNanos()) {
        close();
      }
      if (open.isEmpty()) {
        var connected = SimulatedSockets.connect(server, timeout);
        open = Optional.of(new Open(connected, new HttpReader(connected)));
      }
      var stream = open.get().stream;
      var reader = open.get().reader;
      reader.setEnd(endNanos);
      var head = ByteBuffer.wrap(head(method, target, headers, body.length, waits));
      boolean isSent = stream.write(head, endNanos);
      var response = waits ? Optional.of(response(reader, method)) : Optional.<Response>empty();
      if (response.isEmpty() || response.get().status() == CONTINUE) {
        isSent &= stream.write(ByteBuffer.wrap(body), endNanos);
        response = Optional.of(response(reader, method));
      }
      usedNanos = scheduler.nanoTime();
      var last = response.get();
      if (!isSent || last.headers.first("connection").filter("close"::equals).isPresent()) {
        close();
      }
      return last;
    } catch (IOException | RuntimeException failure) {
      close();
      throw failure;
    }
  }

  private static byte[] head(
      String method, String target, Headers headers, int length, boolean waits) {
    var text = new StringBuilder(method).append(' ').append(target);
    text.append(" HTTP/1.1\r\ncontent-length: ").append(length).append("\r\n");
    if (waits) {
      text.append("expect: 100-continue\r\n");
    }
    for (int at = 0; at < headers.count(); at++) {
      text.append(headers.name(at)).append(": ").append(headers.value(at)).append("\r\n");
    }
    return text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  private static Response response(HttpReader reader, String method) throws IOException {
    int status = Integer.parseInt(reader.readLine().substring(9, 12));
    var headers = reader.readHeaders();
    boolean isEmpty = method.equals("HEAD") || status == CONTINUE || status == 204 || status == 304;
    return new Response(status, headers, isEmpty ? new byte[0] : reader.readBody(headers));
  }

  @Override
  public void close() throws IOException {
    if (open.isPresent()) {
      var closing = open.get().stream;
      open = Optional.empty();
      closing.close();
    }
  }
}
