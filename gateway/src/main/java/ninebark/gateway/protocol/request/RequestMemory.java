package ninebark.gateway.protocol.request;

import java.io.IOException;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.storagenode.FairSemaphore;

/**
 * Memory for the documents that requests send, so that all together stay bounded. Threads: safe.
 */
public final class RequestMemory {
  /** Memory for all documents that are parsed at one time. */
  private static final int MAX_PARSED_BYTES = 64 << 20;

  private final FairSemaphore parsed = new FairSemaphore(MAX_PARSED_BYTES);

  /** Reserves memory until a request ends, or refuses the request. */
  public static void reserve(Exchange exchange, long bytes) {
    if (!exchange.reserve(bytes)) {
      throw S3Error.SLOW_DOWN.exception();
    }
  }

  /** Returns the memory for the document of one request. */
  public DocumentMemory of(Exchange exchange) {
    return new ParsedDocument(exchange);
  }

  /** Memory for the XML document of one request: its bytes and the parsed tree. Threads: one. */
  private final class ParsedDocument implements DocumentMemory {
    /**
     * Size of a parsed tree relative to its document: an empty element takes 4 bytes in the
     * document.
     */
    private static final int TREE_FACTOR = 32;

    /** The largest parsed tree; the number of its elements is limited. */
    private static final int MAX_TREE_BYTES = 24 << 20;

    private final Exchange exchange;
    private long parsedBytes;
    private long extentBytes;

    ParsedDocument(Exchange exchange) {
      this.exchange = exchange;
    }

    @Override
    public void reserveBody(int bytes) {
      // The bytes are collected in a growing array, then copied into one of the final length.
      reserve(exchange, 2L * bytes);
    }

    @Override
    public void reserveTree(int documentBytes) throws IOException {
      long tree = Math.min((long) TREE_FACTOR * documentBytes, MAX_TREE_BYTES);
      long all = Math.min(tree + 3L * documentBytes, MAX_PARSED_BYTES);
      try {
        parsed.acquire(all);
        parsedBytes += all;
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new IOException("the server is stopping", interrupted);
      }
    }

    @Override
    public void reserveExtents(long bytes) {
      if (bytes > extentBytes) {
        reserve(exchange, bytes - extentBytes);
        extentBytes = bytes;
      }
    }

    @Override
    public void close() {
      parsed.release(parsedBytes);
      parsedBytes = 0;
    }
  }
}
