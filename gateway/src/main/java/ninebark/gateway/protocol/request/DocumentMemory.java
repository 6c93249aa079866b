package ninebark.gateway.protocol.request;

import java.io.IOException;

/**
 * Memory for the document in a request body and for the source of a copy, reserved until the
 * request is handled.
 */
public interface DocumentMemory extends AutoCloseable {
  /** For requests of the store itself, which have their body in memory. */
  DocumentMemory OF_STORE =
      new DocumentMemory() {
        @Override
        public void reserveBody(int bytes) {}

        @Override
        public void reserveTree(int documentBytes) {}

        @Override
        public void reserveExtents(long bytes) {}

        @Override
        public void close() {}
      };

  /**
   * Reserves memory for more received bytes.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown} if there is none
   */
  void reserveBody(int bytes);

  /** Waits for the memory that parsing a document of this size needs. */
  void reserveTree(int documentBytes) throws IOException;

  /**
   * Reserves memory for the extents that a copy reads. A request that copies several objects uses
   * the same memory for one after the other.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code SlowDown} if there is none
   */
  void reserveExtents(long bytes);

  @Override
  void close();
}
