package ninebark.gateway.s3.backend;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.UnreadableException;

/**
 * Reads a range of a version, and continues at its new place if its data was moved and erased
 * meanwhile. Re-encoding and compaction do that to downloads that outlast the grace time. Threads:
 * one.
 */
public final class ResumingReader implements StripeReader {
  private final Backend backend;
  private final BucketId bucket;
  private final ObjectInfo version;
  private final long end;
  private final ContentSlice first;
  private StripeReader reader;
  private long offset;

  /** The offset at which the version was last looked up again. */
  private OptionalLong resumed = OptionalLong.empty();

  /**
   * @param first the location of the range when the request began
   */
  public ResumingReader(
      Backend backend,
      BucketId bucket,
      ObjectInfo version,
      ContentSlice first,
      long offset,
      long length)
      throws IOException {
    this.backend = backend;
    this.bucket = bucket;
    this.offset = offset;
    this.version = version;
    this.first = first;
    end = offset + length;
    reader = ContentReader.open(backend, first, offset, length);
  }

  @Override
  public Optional<Piece> next() throws IOException {
    try {
      var piece = reader.next();
      if (piece.isPresent()) {
        offset += piece.get().bytes().remaining();
      }
      return piece;
    } catch (UnreadableException failure) {
      if (resumed.equals(OptionalLong.of(offset))) {
        throw failure;
      }
      var now =
          backend
              .query(
                  new Query.ReadObject(
                      bucket, version.key(), new VersionSelector.Exactly(version.version())))
              .hit()
              .filter(found ->
                  found.info().etag().equals(version.etag())
                      && found.info().lastModified().equals(version.lastModified()))
              .map(found -> ContentSlice.of(found.content(), offset, end - offset))
              .filter(found ->
                  found.content() instanceof Content.Parts
                      || !found.equals(first.narrow(offset, end - offset, Integer.MAX_VALUE)))
              .orElseThrow(() -> failure);
      var previous = reader;
      reader = ContentReader.open(backend, now, offset, end - offset);
      resumed = OptionalLong.of(offset);
      previous.close();
      return next();
    }
  }

  @Override
  public void prefetch() {
    reader.prefetch();
  }

  @Override
  public void close() {
    reader.close();
  }
}
