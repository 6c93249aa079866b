package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.function.Supplier;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.client.StreamedBody;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.s3.parameter.ImportHeaders;

/**
 * Writes long objects to a store in parts. Threads: safe.
 *
 * @param mark the header that says why the copies are made; empty for stores that do not know it
 */
public record ObjectUpload(S3Client to, Headers mark) {

  /** Reads a range of an object. */
  @FunctionalInterface
  public interface Source {
    /**
     * Returns the body of a request.
     *
     * @param start first byte
     * @param end byte after the last one
     */
    BodyPublisher read(long start, long end);
  }

  /** Returns a body that is read from a stream. */
  public static BodyPublisher stream(Supplier<InputStream> open, long bytes) {
    return bytes == 0 ? BodyPublishers.noBody() : new StreamedBody(open, bytes);
  }

  /** Writes an object in parts of this size, of which the last one may be shorter. */
  void putParts(
      String path, Headers attributes, Headers identity, long bytes, long partBytes, Source source)
      throws IOException, InterruptedException {
    var headers = mark.and(identity).and(attributes);
    var created = to.parse(path, to.send("POST", path + "?uploads=", headers, new byte[0]));
    var upload = path + "?uploadId=" + created.required("UploadId");
    try {
      var parts = new PartsCopier(to, mark, upload, bytes, partBytes, source).copy();
      var _ = to.send("POST", upload, mark.and(identity), parts);
    } catch (S3Client.RequestRefusedException permanent) {
      abort(upload);
      throw permanent;
    } catch (IOException | InterruptedException failure) {
      // The next upload of this version continues with the uploaded parts, if the store knows it.
      if (!identity.has(ImportHeaders.VERSION_ID)) {
        abort(upload);
      }
      throw failure;
    }
  }

  private void abort(String upload) throws InterruptedException {
    try {
      var _ = to.send("DELETE", upload, mark, BodyHandlers.discarding());
    } catch (IOException alreadyGone) {
      // The failure that led here is reported.
    }
  }
}
