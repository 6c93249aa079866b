package ninebark.gateway.remote.copy;

import java.io.IOException;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import ninebark.gateway.client.S3Client;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;

/**
 * Copies the parts of one object into a multipart upload, which an interrupted migration may have
 * begun. Threads: one.
 *
 * @param mark as for {@link VersionCopier}
 * @param upload path and query that select the upload
 * @param bytes size of the object
 * @param partBytes size of all parts but the last
 */
record PartsCopier(
    S3Client to,
    Headers mark,
    String upload,
    long bytes,
    long partBytes,
    ObjectUpload.Source source) {
  private static final int PARTS_IN_PARALLEL = 4;

  /** Copies the missing parts and returns the list with which the upload is completed. */
  byte[] copy() throws IOException, InterruptedException {
    var existing = existingParts();
    int count = (int) Math.max(1, (bytes + partBytes - 1) / partBytes);
    var running = new Semaphore(PARTS_IN_PARALLEL);
    var parts = new ArrayList<Future<String>>(count);
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int number = 1; number <= count; number++) {
          int part = number;
          running.acquire();
          parts.add(
              threads.submit(() -> {
                try {
                  return existing.containsKey(part) ? existing.get(part) : copy(part);
                } finally {
                  running.release();
                }
              }));
        }
        return list(parts);
      } catch (ExecutionException failed) {
        threads.shutdownNow();
        throw S3Client.causeOf(failed);
      } catch (InterruptedException stopped) {
        threads.shutdownNow();
        throw stopped;
      }
    }
  }

  private static byte[] list(List<Future<String>> parts)
      throws ExecutionException, InterruptedException {
    var list = XmlWriter.document("CompleteMultipartUpload", 4096);
    for (int at = 0; at < parts.size(); at++) {
      list.open("Part").text("PartNumber", at + 1).text("ETag", parts.get(at).get()).close("Part");
    }
    return list.close("CompleteMultipartUpload").bytes();
  }

  private long start(int number) {
    return (number - 1) * partBytes;
  }

  private long end(int number) {
    return Math.min(bytes, number * partBytes);
  }

  private String copy(int number) throws IOException, InterruptedException {
    return to.send(
            "PUT",
            upload + "&partNumber=" + number,
            mark,
            () -> source.read(start(number), end(number)),
            BodyHandlers.discarding())
        .header("etag")
        .orElseThrow(() -> new IOException("the new store sent no ETag of a part"));
  }

  /** Returns the ETags of parts that have been uploaded. */
  private Map<Integer, String> existingParts() throws IOException, InterruptedException {
    var etags = new HashMap<Integer, String>();
    var marker = "0";
    while (true) {
      var page = to.document(upload + "&part-number-marker=" + marker);
      for (var part : page.all("Part")) {
        int number = Integer.parseInt(part.required("PartNumber"));
        if (Long.parseLong(part.required("Size")) == end(number) - start(number)) {
          etags.put(number, part.required("ETag"));
        }
      }
      if (!page.optional("IsTruncated").orElse("false").equals("true")) {
        return etags;
      }
      marker = page.required("NextPartNumberMarker");
    }
  }
}
