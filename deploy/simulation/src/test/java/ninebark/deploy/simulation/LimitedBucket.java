package ninebark.deploy.simulation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;
import ninebark.gateway.http.message.Headers;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;

/** A bucket whose clients always write more than its quota allows. */
final class LimitedBucket {
  static final String NAME = "limited";

  private static final long MAX_BYTES = 60_000;
  private static final long MAX_OBJECTS = 12;

  static final Quota QUOTA = new Quota(Optional.of(MAX_BYTES), Optional.of(MAX_OBJECTS));

  private static final int KEYS = 16;
  private static final byte[] NOTHING = new byte[0];

  private static final Pattern UPLOAD =
      Pattern.compile("<Upload>.*?<Key>([^<]*)</Key>.*?<UploadId>([^<]*)<", Pattern.DOTALL);

  private final Clients clients;

  LimitedBucket(Clients clients) {
    this.clients = clients;
  }

  void operate(Clients.Session session, int choice) throws IOException {
    var path = "/" + NAME + "/key-" + choice / 8 % KEYS;
    switch (choice % 8) {
      case 0 -> delete(session, path, "");
      case 1 -> upload(session, path, choice / 8 / KEYS);
      case 2 -> check(session);
      default -> {
        var _ = put(session, path, clients.newBody());
      }
    }
  }

  /** Stores an object; returns false if the quota does not allow it. */
  private static boolean put(Clients.Session session, String path, byte[] body) throws IOException {
    return isAccepted(path, session.send("PUT", path, "", Headers.EMPTY, body));
  }

  private static boolean isAccepted(String path, HttpConnection.Response response) {
    boolean isExceeded = response.element("Code").filter("QuotaExceeded"::equals).isPresent();
    if (response.status() != 200 && !isExceeded) {
      throw Clients.unexpected("a write of " + path, response);
    }
    return !isExceeded;
  }

  /** Uploads an object as one part, and often leaves it there. */
  private void upload(Clients.Session session, String path, int choice) throws IOException {
    var begun = session.send("POST", path, "uploads=", Headers.EMPTY, NOTHING);
    if (!isAccepted(path, begun)) {
      return;
    }
    var upload = "uploadId=" + begun.element("UploadId").orElseThrow();
    var part =
        session.send("PUT", path, "partNumber=1&" + upload, Headers.EMPTY, clients.newBody());
    if (isAccepted(path, part) && choice % 2 == 0) {
      var parts =
          ("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part>"
                  + "</CompleteMultipartUpload>")
              .formatted(part.headers().first("etag").orElseThrow());
      // Its parts count already, so the quota cannot refuse it.
      var completed =
          session.send("POST", path, upload, Headers.EMPTY, parts.getBytes(StandardCharsets.UTF_8));
      if (completed.status() != 200) {
        throw Clients.unexpected("completion of an upload of " + path, completed);
      }
      check(session);
    } else if (choice % 8 != 1) {
      delete(session, path, upload);
    }
  }

  /** Deletes an object, or the upload that the query names. */
  private static void delete(Clients.Session session, String path, String query)
      throws IOException {
    var deleted = session.send("DELETE", path, query, Headers.EMPTY, NOTHING);
    if (deleted.status() != 204) {
      throw Clients.unexpected("DELETE " + path + " " + query, deleted);
    }
  }

  /** Checks that the objects do not exceed the quota. Returns their number and total size. */
  private Query.Count check(Clients.Session session) throws IOException {
    var stored = clients.measure(session, NAME);
    if (stored.bytes() > MAX_BYTES || stored.objects() > MAX_OBJECTS) {
      throw new Violation("the quota " + QUOTA + " is exceeded: " + stored);
    }
    return stored;
  }

  /** Checks that exactly the rest of the quota can be written. Nothing else may write. */
  void checkRest(Clients.Session session) throws IOException {
    var uploads = session.send("GET", "/" + NAME, "uploads=", Headers.EMPTY, NOTHING);
    var open = UPLOAD.matcher(uploads.text());
    while (open.find()) {
      delete(session, "/" + NAME + "/" + open.group(1), "uploadId=" + open.group(2));
    }
    // Two more objects must be allowed.
    for (int key = 0; key < KEYS && check(session).objects() > MAX_OBJECTS - 2; key++) {
      delete(session, "/" + NAME + "/key-" + key, "");
    }
    var stored = check(session);
    var rest = new byte[(int) (MAX_BYTES - stored.bytes())];
    if (!put(session, "/" + NAME + "/rest", rest)) {
      throw new Violation("the quota " + QUOTA + " refuses its rest: stored are " + stored);
    }
    if (put(session, "/" + NAME + "/more", new byte[1])) {
      throw new Violation("the quota " + QUOTA + " allows a byte more");
    }
  }
}
