package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.message.ByteSource;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.Query;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.UnreadableException;

/**
 * Reads a byte range of one object, which is stored inline, in stripes, or in parts. The extents of
 * parts are looked up while reading, a small slice at a time. Threads: one.
 */
public final class ContentReader implements StripeReader {
  /** With full stripes, a download asks the index once for every 128 MiB. */
  private static final int MAX_SLICE_EXTENTS = 32;

  /** A short range asks for one extent for so many bytes, which allows for short stripes. */
  private static final int RANGE_BYTES_PER_EXTENT = 1 << 20;

  /** The heap that an extent takes in its largest form, which is that of a remote tier. */
  private static final int EXTENT_HEAP_BYTES = 400;

  private final Backend backend;
  private final Content.Parts content;
  private long offset;
  private long remaining;
  private Optional<StripeReader> sliceReader = Optional.empty();

  private ContentReader(Backend backend, Content.Parts content, long offset, long length) {
    this.backend = backend;
    this.content = content;
    this.offset = offset;
    this.remaining = length;
  }

  /**
   * Returns the most memory that the extents take while {@code length} bytes of this content are
   * read. The request must reserve it.
   */
  public static long extentBytes(Content content, long length) {
    long count =
        switch (content) {
          case Content.Inline _ -> 0;
          case Content.Striped(var extents) -> extents.size();
          case Content.Parts _ -> sliceLimit(length);
        };
    return count * EXTENT_HEAP_BYTES;
  }

  private static int sliceLimit(long length) {
    // Even two bytes can lie in two extents.
    return (int) Math.min(MAX_SLICE_EXTENTS, 2 + length / RANGE_BYTES_PER_EXTENT);
  }

  /** Opens {@code length} bytes of a slice, starting at this offset in its object. */
  public static StripeReader open(Backend backend, ContentSlice slice, long offset, long length)
      throws IOException {
    return open(backend, slice.content(), offset - slice.offset(), length);
  }

  /** Opens {@code length} bytes starting at {@code offset}. */
  public static StripeReader open(Backend backend, Content content, long offset, long length)
      throws IOException {
    return switch (content) {
      case Content.Inline(var encrypted) ->
          inline(backend.cipher().decrypt(encrypted), (int) offset, (int) length);
      case Content.Striped(var extents) -> backend.stripes().read(extents, offset, length);
      case Content.Parts parts -> new ContentReader(backend, parts, offset, length);
    };
  }

  private static StripeReader inline(byte[] bytes, int offset, int length) {
    return new StripeReader() {
      private boolean returned = length == 0;

      @Override
      public Optional<Piece> next() {
        if (returned) {
          return Optional.empty();
        }
        returned = true;
        return Optional.of(pieceOf(ByteBuffer.wrap(bytes, offset, length)));
      }

      @Override
      public void close() {}
    };
  }

  private static Piece pieceOf(ByteBuffer bytes) {
    return new Piece() {
      @Override
      public ByteBuffer bytes() {
        return bytes;
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public Optional<Piece> next() throws IOException {
    while (true) {
      if (sliceReader.isPresent()) {
        var piece = sliceReader.get().next();
        if (piece.isPresent()) {
          return piece;
        }
        sliceReader.get().close();
        sliceReader = Optional.empty();
      }
      if (remaining == 0) {
        return Optional.empty();
      }
      openSlice();
    }
  }

  @Override
  public void prefetch() {
    sliceReader.ifPresent(StripeReader::prefetch);
  }

  private void openSlice() throws IOException {
    var slice =
        backend
            .query(new Query.ReadSlice(content, offset, remaining, sliceLimit(remaining)))
            .filter(found -> found.end() > offset)
            .orElseThrow(() ->
                new UnreadableException(
                    "content " + content.contentId() + ": found no part at byte " + offset));
    long count = Math.min(remaining, slice.end() - offset);
    sliceReader = Optional.of(open(backend, slice, offset, count));
    offset += count;
    remaining -= count;
  }

  @Override
  public void close() {
    sliceReader.ifPresent(StripeReader::close);
    sliceReader = Optional.empty();
  }

  /**
   * Adapts a stripe reader to a source for {@link BodyWriter}. Each piece is released when the next
   * one is requested.
   */
  public static final class Source implements ByteSource, AutoCloseable {
    private final StripeReader reader;
    private Optional<Piece> current = Optional.empty();

    public Source(StripeReader reader) {
      this.reader = reader;
    }

    @Override
    public ByteBuffer next() throws IOException {
      // A copy does not notice by itself that its client has left.
      RequestBudget.current().requireClient();
      current.ifPresent(Piece::close);
      current = reader.next();
      return current
          .map(piece -> piece.bytes().duplicate())
          .orElseGet(() -> ByteBuffer.allocate(0));
    }

    @Override
    public void close() {
      current.ifPresent(Piece::close);
      current = Optional.empty();
      reader.close();
    }
  }
}
