package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.record.BucketLogLine;
import ninebark.gateway.record.BucketLogs;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.metadata.Bucket;

/**
 * Access log of the further keys of a request: those of a batch, or the source of a copy. The
 * request itself has a line, too.
 *
 * @param operation S3's name for the change of one key, such as {@code BATCH.DELETE.OBJECT}
 * @param success the status of a change that succeeds
 */
record KeyLog(Backend backend, S3Request request, String operation, int success) {
  /** Adds a line for a key, if the bucket has a log. */
  void add(String key, Optional<String> version, Optional<S3Exception> error) {
    add(request.bucket(), key, version, error, -1);
  }

  /** Opens the source of a copy, and adds a line to the log of the source's bucket. */
  CopySource.Opened open(CopySource source) throws IOException {
    var key = source.key().value();
    try {
      var opened = source.open(request, backend);
      add(
          opened.bucket(),
          key,
          opened.found().visibleVersion(),
          Optional.empty(),
          opened.info().length());
      return opened;
    } catch (S3Exception refused) {
      backend
          .index()
          .findBucket(source.bucket())
          .ifPresent(from -> add(from, key, source.versionText(), Optional.of(refused), -1));
      throw refused;
    }
  }

  private void add(
      Bucket bucket,
      String key,
      Optional<String> version,
      Optional<S3Exception> error,
      long objectBytes) {
    if (BucketLogs.areKeptFor(bucket)) {
      backend
          .bucketLogs()
          .add(
              new BucketLogLine(
                  bucket,
                  request.now(),
                  new BucketLogLine.Sender(
                      request.origin().client(),
                      request.principal(),
                      request.origin().signature(),
                      request.origin().tlsVersion(),
                      request.headers()),
                  request.requestId(),
                  operation,
                  key,
                  "",
                  error.map(each -> each.error().status()).orElse(success),
                  error.map(each -> each.error().code()).orElse(""),
                  -1,
                  objectBytes,
                  -1,
                  -1,
                  version.orElse("")));
    }
  }
}
