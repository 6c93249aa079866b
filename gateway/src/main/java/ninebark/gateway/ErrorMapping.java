package ninebark.gateway;

import java.io.IOException;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.record.AccessRecord;
import ninebark.gateway.record.LogText;
import ninebark.metadata.CommandFailedException;
import ninebark.metadata.IndexBusyException;
import ninebark.metadata.IndexFullException;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.UnwritableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps failures of index and disks to S3 errors. */
final class ErrorMapping {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorMapping.class);

  private ErrorMapping() {}

  /** Logs why the store could not serve a request, and returns the error for its client. */
  static S3Exception error(Throwable cause, AccessRecord accessRecord) {
    var resource = LogText.of(accessRecord.resource());
    if (cause instanceof IOException failure) {
      LOG.warn("{} {} failed", accessRecord.label(), resource, failure);
      return error(failure);
    }
    LOG.error("{} {}: internal error", accessRecord.label(), resource, cause);
    return S3Error.INTERNAL_ERROR.exception();
  }

  /**
   * Returns 503 for a temporary failure, which every SDK retries with increasing pauses. Returns
   * 507 for a full store: no SDK retries it, so the user sees the reason at once.
   */
  static S3Exception error(IOException failure) {
    return switch (failure) {
      case IndexBusyException busy -> S3Error.SLOW_DOWN.exception();
      case CommandFailedException _ -> S3Error.INTERNAL_ERROR.exception();
      case DiskFullException full -> S3Error.INSUFFICIENT_STORAGE.exception();
      case IndexFullException full -> S3Error.INSUFFICIENT_STORAGE.exception();
      case UnwritableException unwritable ->
          S3Error.SERVICE_UNAVAILABLE.because(
              "Too few disks accept writes to keep the data safe. Please try again.");
      case UnreadableException unreadable ->
          S3Error.SERVICE_UNAVAILABLE.because(
              "Too much of the object is unavailable. Please try again.");
      default -> S3Error.SERVICE_UNAVAILABLE.exception();
    };
  }
}
