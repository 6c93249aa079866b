package ninebark.gateway.events.destination;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.InputStream;

/**
 * Checks the bytes from a broker before its client library sees them. These libraries allocate any
 * length that is announced, or read lines of any length. Threads: one reader of one connection.
 */
abstract sealed class ResponseLimit {
  /**
   * Checks the next byte, from 0 to 255.
   *
   * @throws IOException if the connection must end
   */
  abstract void check(int next) throws IOException;

  /**
   * Checks the result of a read.
   *
   * @param count negative at the end of the stream
   */
  final void check(byte[] bytes, int offset, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      check(Byte.toUnsignedInt(bytes[offset + i]));
    }
  }

  /** Returns a stream that yields only checked bytes. */
  final InputStream guard(InputStream in) {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        int next = in.read();
        if (next >= 0) {
          check(next);
        }
        return next;
      }

      @Override
      public int read(byte[] bytes, int offset, int length) throws IOException {
        int count = in.read(bytes, offset, length);
        check(bytes, offset, count);
        return count;
      }

      @Override
      public int available() throws IOException {
        return in.available();
      }

      @Override
      public void close() throws IOException {
        in.close();
      }
    };
  }

  private static void require(boolean isAllowed, String expected) throws IOException {
    if (!isAllowed) {
      throw new IOException("response of the server: found another response, expected " + expected);
    }
  }

  /** MQTT 3.1.1 without subscriptions: the server sends only CONNACK, PUBACK and PINGRESP. */
  static final class Mqtt extends ResponseLimit {
    private static final int CONNACK = 2;
    private static final int PUBACK = 4;
    private static final int PINGRESP = 13;
    private static final int MAX_BODY_BYTES = 2;

    private boolean isLengthNext;
    private int bodyBytes;

    @Override
    void check(int next) throws IOException {
      if (bodyBytes > 0) {
        bodyBytes--;
      } else if (isLengthNext) {
        require(next <= MAX_BODY_BYTES, "a packet of at most 4 bytes");
        bodyBytes = next;
        isLengthNext = false;
      } else {
        int type = next >> 4;
        require(type == CONNACK || type == PUBACK || type == PINGRESP, "an acknowledgement");
        isLengthNext = true;
      }
    }
  }

  /**
   * NATS. Payloads are checked like other lines, and commands are found anywhere in a line. So the
   * check holds even if the library disagrees about where a command begins.
   */
  static final class Nats extends ResponseLimit {
    private static final int MAX_LINE_BYTES = 100_000;
    private static final Pattern MESSAGE = Pattern.compile("(?i)msg[ \\t]");
    private static final Pattern LARGE_NUMBER = Pattern.compile("[ \\t]\\d{6,}[ \\t\\r]");

    private final StringBuilder line = new StringBuilder();

    @Override
    void check(int next) throws IOException {
      if (next == '\n' && !line.isEmpty() && line.charAt(line.length() - 1) == '\r') {
        var message = MESSAGE.matcher(line);
        require(
            !message.find() || !LARGE_NUMBER.matcher(line).find(message.start()),
            "a message of less than 100 kB");
        line.setLength(0);
      } else {
        require(line.length() < MAX_LINE_BYTES, "a line of less than 100 kB");
        line.append((char) next);
      }
    }
  }

  /** RESP 2 and 3, with the types in replies to HELLO, AUTH, CLIENT, PING and XADD. */
  static final class Redis extends ResponseLimit {
    private static final int MAX_REPLY_BYTES = 16 << 10;

    /** Also limits the depth of the library's recursion. */
    private static final int MAX_REPLY_VALUES = 512;

    /** The library takes any character for a digit. */
    private static final Pattern LENGTH = Pattern.compile("-1|\\d{1,5}");

    private final StringBuilder line = new StringBuilder();
    private boolean isAfterReturn;
    private int replyBytes;
    private int replyValues;

    /** Values of the reply that were announced and have not begun. */
    private int missingValues;

    /** Rest of a bulk string, with its line end. */
    private int bulkBytes;

    @Override
    void check(int next) throws IOException {
      require(++replyBytes <= MAX_REPLY_BYTES, "a reply of at most 16 KiB");
      if (bulkBytes > 0) {
        bulkBytes--;
      } else if (isAfterReturn) {
        require(next == '\n' && !line.isEmpty(), "a line of Redis' protocol");
        checkLine();
        line.setLength(0);
        isAfterReturn = false;
      } else if (next == '\r') {
        isAfterReturn = true;
      } else {
        // The library acts on the type before the line ends.
        require(!line.isEmpty() || "+-:_$*~%>".indexOf(next) >= 0, "a string, number or list");
        line.append((char) next);
      }
      if (missingValues == 0 && bulkBytes == 0 && line.isEmpty() && !isAfterReturn) {
        replyBytes = 0;
        replyValues = 0;
      }
    }

    private void checkLine() throws IOException {
      char type = line.charAt(0);
      // The library does not count a push as an element of a list.
      require(type != '>' || missingValues == 0, "no push within a reply");
      missingValues = Math.max(0, missingValues - 1);
      if ("$*~%>".indexOf(type) < 0) {
        return;
      }
      var digits = line.substring(1);
      require(LENGTH.matcher(digits).matches(), "a reply of at most 16 KiB");
      int length = Integer.parseInt(digits);
      if (length < 0) {
        return;
      }
      if (type == '$') {
        require(length <= MAX_REPLY_BYTES, "a reply of at most 16 KiB");
        bulkBytes = length + 2;
      } else {
        int values = type == '%' ? 2 * length : length;
        missingValues += values;
        replyValues += values;
        require(replyValues <= MAX_REPLY_VALUES, "a reply of at most 512 values");
      }
    }
  }
}
