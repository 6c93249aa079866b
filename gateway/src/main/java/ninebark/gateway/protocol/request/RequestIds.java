package ninebark.gateway.protocol.request;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.ThreadLocalRandom;

/** Creates the ids of requests, which clients see in {@code x-amz-request-id}. */
public final class RequestIds {
  private static final char[] HEX = "0123456789ABCDEF".toCharArray();

  private RequestIds() {}

  public static String next() {
    long bits = ThreadLocalRandom.current().nextLong();
    var text = new char[16];
    for (int i = 0; i < text.length; i++) {
      text[i] = HEX[(int) (bits >>> (4 * i)) & 15];
    }
    return new String(text);
  }

  /**
   * Returns the value of {@code x-amz-id-2}. It is derived from the id, so events and logs can name
   * it without storing it.
   */
  public static String extended(String id) {
    return Base64.getEncoder().encodeToString(id.getBytes(StandardCharsets.US_ASCII));
  }
}
