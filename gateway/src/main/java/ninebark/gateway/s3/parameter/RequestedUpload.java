package ninebark.gateway.s3.parameter;

import java.io.IOException;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Backend;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.Upload;
import ninebark.metadata.UploadId;
import ninebark.storagenode.BlockChecksums;

/** Parameters shared by the operations on one multipart upload. */
public final class RequestedUpload {
  private static final int RANDOM_DIGITS = 24;

  private RequestedUpload() {}

  public static UploadId id(S3Request request) {
    var text = request.query().first("uploadId").orElse("");
    if (!UploadId.isLegal(text)) {
      throw noSuchUpload(text);
    }
    return new UploadId(text);
  }

  /**
   * Returns the id of a new upload. Its end is a checksum of its random beginning, the bucket and
   * the key. So the id is recognized after the upload has ended, without a row in the index.
   */
  public static UploadId issue(S3Request request, UploadId random) {
    var start = random.value().substring(0, RANDOM_DIGITS);
    var text = start + request.bucket().id().value() + "/" + request.key().value();
    return new UploadId(start + BlockChecksums.hexCrc(text));
  }

  /** Returns true if an id is that of an upload to the requested key, which may have ended. */
  public static boolean wasIssued(S3Request request, UploadId id) {
    return issue(request, id).equals(id);
  }

  public static Upload find(S3Request request, Backend backend) throws IOException {
    var id = id(request);
    return backend
        .query(new Query.FindUpload(request.bucket().id(), request.key(), id))
        .orElseThrow(() -> noSuchUpload(id.value()));
  }

  public static int partNumber(S3Request request) {
    return NumberParameter.number(request.query(), "partNumber", 1, PartInfo.MAX_NUMBER)
        .orElseThrow(() ->
            S3Error.invalidArgument(
                "Part number must be an integer between 1 and 10000, inclusive", "partNumber", ""));
  }

  public static S3Exception noSuchUpload(String id) {
    return S3Error.NO_SUCH_UPLOAD.with("UploadId", id);
  }
}
