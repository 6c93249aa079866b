package ninebark.gateway.s3;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.storagenode.StripeReader;

/** The response of a handler. */
public record S3Response(int status, Headers headers, Body body) {
  public sealed interface Body {
    record Empty() implements Body {}

    /** A small body in memory. */
    @SuppressWarnings("ArrayRecordComponent")
    record Buffered(byte[] bytes) implements Body {}

    /**
     * A body that is read while it is sent.
     *
     * @param stored the stored data that it is read from; empty if it comes from another store
     */
    record Streamed(long length, RangeReader content, Optional<Content> stored) implements Body {}

    /**
     * A body of unknown length, which may go on as long as the client listens.
     *
     * @param onEnd runs once, also if the client has gone before the writer is called
     */
    record Live(LiveWriter writer, Runnable onEnd) implements Body {}

    /** Writes a live body, and returns at its end. */
    interface LiveWriter {
      void write(LiveOutput out) throws IOException;
    }

    /** Sends bytes at once. Fails if the client has gone. */
    interface LiveOutput {
      void send(byte[] bytes) throws IOException;
    }

    /**
     * Reads a range of the body. If a client is too slow, its buffer is released and the bytes are
     * read again later.
     */
    interface RangeReader {
      StripeReader read(long offset, long length) throws IOException;
    }
  }

  private static final Body EMPTY = new Body.Empty();

  public static S3Response of(int status, Headers headers) {
    return new S3Response(status, headers, EMPTY);
  }

  public static S3Response noContent() {
    return of(204, Headers.EMPTY);
  }

  public static S3Response ok() {
    return of(200, Headers.EMPTY);
  }

  public static S3Response xml(XmlWriter document) {
    return xml(document, Headers.EMPTY);
  }

  public static S3Response xml(XmlWriter document, Headers headers) {
    return new S3Response(
        200,
        Headers.builder().add("content-type", "application/xml").build().and(headers),
        new Body.Buffered(document.bytes()));
  }

  public static Headers.Builder etag(ETag etag) {
    return Headers.builder().add("etag", etag.quoted());
  }
}
