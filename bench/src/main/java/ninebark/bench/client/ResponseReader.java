package ninebark.bench.client;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.net.ProtocolException;
import java.util.Arrays;
import java.util.Optional;
import ninebark.storagenode.failure.Failures;

/** Collects or verifies the responses of one connection, one after the other. Threads: one. */
final class ResponseReader {
  private static final int MAX_COLLECTED_BYTES = 64 * 1024 * 1024;

  private final ContentPattern pattern;
  private Request request = Request.of("GET", "/");
  private Optional<HttpResponse> head = Optional.empty();
  private byte[] collected = new byte[1024];
  private int collectedCount;
  private long received;
  private String wrong = "";

  ResponseReader(ContentPattern pattern) {
    this.pattern = pattern;
  }

  /** Prepares for the response to a request. */
  void expect(Request next) {
    request = next;
    head = Optional.empty();
    collectedCount = 0;
    received = 0;
    wrong = "";
  }

  /** Returns true if the response has no body, whatever its headers say. */
  boolean isBodyless() {
    return request.method().equals("HEAD");
  }

  boolean started() {
    return head.isPresent();
  }

  /** Returns true if the connection can be used for another request. */
  boolean keepAlive() {
    var response = head.orElseThrow();
    boolean endsWithConnection =
        received > 0
            && !HttpUtil.isContentLengthSet(response)
            && !HttpUtil.isTransferEncodingChunked(response);
    return HttpUtil.isKeepAlive(response) && !endsWithConnection;
  }

  Outcome outcome() {
    if (!wrong.isEmpty()) {
      return new Outcome.WrongBytes(wrong);
    }
    var headers = head.orElseThrow().headers();
    return new Outcome.Answer(
        head.get().status().code(),
        headers.get(HttpHeaderNames.ETAG, ""),
        headers.get("x-amz-version-id", ""),
        collected,
        collectedCount);
  }

  /** Adds the next part of a response. Returns true if the response is complete. */
  boolean add(HttpObject part) throws ProtocolException {
    if (part.decoderResult().isFailure()) {
      throw new ProtocolException(Failures.describe(part.decoderResult().cause()));
    }
    if (part instanceof HttpResponse response) {
      head = Optional.of(response);
    }
    if (part instanceof HttpContent content) {
      take(content.content());
    }
    if (!(part instanceof LastHttpContent)
        || head.orElseThrow().status().codeClass() == HttpStatusClass.INFORMATIONAL) {
      return false;
    }
    if (wrong.isEmpty()
        && isExpectedBody()
        && request.reading() instanceof BodyHandling.Verify expected
        && received != expected.length()) {
      wrong = received + " bytes received, expected " + expected.length();
    }
    return true;
  }

  private boolean isExpectedBody() {
    return head.orElseThrow().status().codeClass() == HttpStatusClass.SUCCESS;
  }

  private void take(ByteBuf bytes) throws ProtocolException {
    int count = bytes.readableBytes();
    if (!isExpectedBody() || request.reading() instanceof BodyHandling.Collect) {
      if (collectedCount + (long) count > MAX_COLLECTED_BYTES) {
        throw new ProtocolException(
            "response document larger than " + MAX_COLLECTED_BYTES + " bytes");
      }
      if (collectedCount + count > collected.length) {
        collected =
            Arrays.copyOf(collected, Math.max(collected.length * 2, collectedCount + count));
      }
      bytes.getBytes(bytes.readerIndex(), collected, collectedCount, count);
      collectedCount += count;
    } else if (request.reading() instanceof BodyHandling.Verify expected) {
      int within = Math.clamp(expected.length() - received, 0, count);
      if (wrong.isEmpty()
          && !pattern.matches(
              expected.variant(),
              expected.offset() + received,
              bytes,
              bytes.readerIndex(),
              within)) {
        wrong = "wrong data between offsets " + received + " and " + (received + within);
      }
    }
    received += count;
  }
}
