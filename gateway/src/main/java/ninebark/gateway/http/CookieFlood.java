package ninebark.gateway.http;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import ninebark.storagenode.text.Texts;

/**
 * Discards the cookies of a request whose head is too large. A page on any port of the host can set
 * so many cookies that the browser could no longer reach this server, which uses no cookie at all.
 */
final class CookieFlood {
  private static final String NAME = "\r\ncookie:";

  private CookieFlood() {}

  /**
   * Removes as much of the value of the header {@code Cookie} as has arrived.
   *
   * @param received begins with a head, which does not end within its first {@code headBytes}
   * @return false if there is nothing to remove
   */
  static boolean drop(ByteBuf received, int headBytes) {
    int start = received.readerIndex();
    int name =
        Texts.lowerCase(received.toString(start, headBytes, StandardCharsets.ISO_8859_1))
            .indexOf(NAME);
    if (name < 0) {
      return false;
    }
    var before = new byte[name + NAME.length()];
    int value = start + before.length;
    int lineEnd =
        received.forEachByte(
            value, received.writerIndex() - value, each -> each != '\r' && each != '\n');
    int length = (lineEnd < 0 ? received.writerIndex() : lineEnd) - value;
    received
        .getBytes(start, before)
        .setBytes(start + length, before)
        .skipBytes(length)
        .discardReadBytes();
    return length > 0;
  }
}
