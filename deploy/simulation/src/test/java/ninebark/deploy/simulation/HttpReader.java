package ninebark.deploy.simulation;

import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import ninebark.gateway.http.message.Headers;

/** Reads the messages of HTTP from a connection. Threads: one at a time. */
final class HttpReader {
  private static final int MAX_LINE_BYTES = 1 << 16;

  private final SimulatedSockets.Stream stream;
  private final ByteBuffer received = ByteBuffer.allocate(1 << 16).limit(0);
  private long endNanos;

  HttpReader(SimulatedSockets.Stream stream) {
    this.stream = stream;
  }

  /** Sets the time until which the next message must have arrived. */
  void setEnd(long nanos) {
    endNanos = nanos;
  }

  private byte read() throws IOException {
    if (!received.hasRemaining()) {
      received.clear();
      int count = stream.read(received, endNanos);
      received.flip();
      if (count < 0) {
        throw new EOFException("the connection ended within a message");
      }
    }
    return received.get();
  }

  byte[] read(int length) throws IOException {
    var bytes = new byte[length];
    for (int at = 0; at < length; ) {
      bytes[at++] = read();
      int more = Math.min(received.remaining(), length - at);
      received.get(bytes, at, more);
      at += more;
    }
    return bytes;
  }

  String readLine() throws IOException {
    var line = new StringBuilder();
    for (byte next = read(); next != '\n'; next = read()) {
      line.append((char) next);
      if (line.length() > MAX_LINE_BYTES) {
        throw new IOException("a line of the head does not end");
      }
    }
    return line.substring(0, line.length() - 1);
  }

  Headers readHeaders() throws IOException {
    var headers = Headers.builder();
    for (var line = readLine(); !line.isEmpty(); line = readLine()) {
      int colon = line.indexOf(':');
      headers.add(line.substring(0, colon), line.substring(colon + 1).strip());
    }
    return headers.build();
  }

  /** Reads a body of known length, or one in chunks. */
  byte[] readBody(Headers headers) throws IOException {
    if (!headers.has("transfer-encoding")) {
      return read(Integer.parseInt(headers.first("content-length").orElse("0")));
    }
    var body = new ByteArrayOutputStream();
    for (int length = -1; length != 0; ) {
      length = Integer.parseInt(readLine(), 16);
      body.write(read(length));
      var _ = readLine();
    }
    return body.toByteArray();
  }
}
