package ninebark.bench.load;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import ninebark.bench.client.Body;
import ninebark.bench.client.Endpoint;
import ninebark.bench.client.Outcome;
import ninebark.bench.client.Request;
import ninebark.bench.load.S3Steps.ObjectIdentifier;

/**
 * The bucket of a run: created if it does not exist, and restored to its previous state afterwards.
 * Threads: one.
 */
final class LoadBucket {
  private static final Pattern VERSION =
      Pattern.compile(
          "<(?:Version|DeleteMarker)>.*?<Key>(.*?)</Key>.*?<VersionId>(.*?)</VersionId>",
          Pattern.DOTALL);
  private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>", Pattern.DOTALL);
  private static final Pattern UPLOAD =
      Pattern.compile("<Upload>.*?<Key>(.*?)</Key>.*?<UploadId>(.*?)</UploadId>", Pattern.DOTALL);

  private final BlockingClient client;
  private final Endpoint endpoint;
  private final LoadObjects objects;
  private final S3Steps steps;
  private boolean created;

  LoadBucket(BlockingClient client, Endpoint endpoint, LoadObjects objects, S3Steps steps) {
    this.client = client;
    this.endpoint = endpoint;
    this.objects = objects;
    this.steps = steps;
  }

  void prepare() throws SetUpException, InterruptedException {
    // Uses a listing instead of HEAD, because only its errors have a message.
    var listing = Request.of("GET", objects.bucketPath()).query("list-type=2&max-keys=1");
    var answer = answer("list bucket " + objects.bucketPath(), client.send(listing));
    if (answer.status() == 200) {
      return;
    }
    var failure = S3Xml.failure(answer);
    if (!failure.code().equals("NoSuchBucket")) {
      throw refused("list bucket " + objects.bucketPath(), answer);
    }
    var creation = client.send(Request.of("PUT", objects.bucketPath()));
    if (answer("create bucket " + objects.bucketPath(), creation).status() != 200) {
      throw refused("create bucket " + objects.bucketPath(), (Outcome.Answer) creation);
    }
    created = true;
  }

  /** Returns true if the run has created the bucket. */
  boolean isCreated() {
    return created;
  }

  void enableVersioning() throws SetUpException, InterruptedException {
    var xml =
        "<VersioningConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
            + "<Status>Enabled</Status></VersioningConfiguration>";
    var request =
        Request.of("PUT", objects.bucketPath())
            .query("versioning=")
            .body(new Body.Document(xml.getBytes(StandardCharsets.UTF_8)));
    var answer = answer("enable versioning", client.send(request));
    if (answer.status() != 200) {
      throw refused("enable versioning", answer);
    }
  }

  /**
   * Requires that the prefix has no objects. Runs with the same seed have the same keys, so this
   * run would overwrite and delete the objects of an earlier one.
   */
  void requireUnusedPrefix(boolean versions) throws SetUpException, InterruptedException {
    var found = list(versions, "");
    if (!found.isEmpty()) {
      throw new SetUpException(
          "prefix '%s': found the object '%s', expected none; choose another --prefix"
              .formatted(objects.prefix(), found.getFirst().key()));
    }
  }

  /**
   * Deletes the remaining objects and uploads of the run, and the bucket if the run created it.
   *
   * @param objectCount all objects of the run have numbers below this count
   */
  void cleanUp(boolean versions, long objectCount) throws SetUpException, InterruptedException {
    abortUploads(objectCount);
    var after = "";
    while (true) {
      var own = new ArrayList<ObjectIdentifier>();
      var lastForeign = after;
      for (var listed : list(versions, after)) {
        if (objects.isAmongFirst(objectCount, listed.key())) {
          own.add(listed);
        } else {
          lastForeign = listed.key();
        }
      }
      if (!own.isEmpty()) {
        delete(own);
      } else if (lastForeign.equals(after)) {
        break;
      }
      // The next page must not begin behind a key of the run, which may have further versions.
      after = lastForeign;
    }
    if (created) {
      var deletion =
          answer("delete the bucket", client.send(Request.of("DELETE", objects.bucketPath())));
      if (deletion.status() != 204 && !S3Xml.failure(deletion).code().equals("BucketNotEmpty")) {
        throw refused("delete the bucket", deletion);
      }
    }
  }

  /**
   * Returns one page of the objects or versions below the prefix, after a key or from the start.
   */
  private List<ObjectIdentifier> list(boolean versions, String after)
      throws SetUpException, InterruptedException {
    var prefix = "prefix=" + LoadObjects.encode(objects.prefix(), false);
    var marker = LoadObjects.encode(after, false);
    // Sorted by name, as the signature requires.
    var query =
        versions
            ? (after.isEmpty() ? "" : "key-marker=" + marker + "&") + prefix + "&versions="
            : "list-type=2&" + prefix + (after.isEmpty() ? "" : "&start-after=" + marker);
    var what = "list the objects below the prefix";
    var page = answer(what, client.send(Request.of("GET", objects.bucketPath()).query(query)));
    if (page.status() != 200) {
      throw refused(what, page);
    }
    return (versions ? VERSION : KEY)
        .matcher(page.text())
        .results()
        .map(found ->
            new ObjectIdentifier(S3Xml.unescape(found.group(1)), versions ? found.group(2) : ""))
        .toList();
  }

  private void delete(List<ObjectIdentifier> remaining)
      throws SetUpException, InterruptedException {
    var step = steps.deleteBatch(remaining);
    var answer = answer("delete the objects of the run", client.send(step.request()));
    if (!(step.check().apply(answer) instanceof Result.Done)) {
      throw refused("delete the objects of the run", answer);
    }
  }

  private void abortUploads(long objectCount) throws InterruptedException {
    var outcome =
        client.send(
            Request.of("GET", objects.bucketPath())
                .query("prefix=" + LoadObjects.encode(objects.prefix(), false) + "&uploads="));
    if (outcome instanceof Outcome.Answer answer && answer.status() == 200) {
      var uploads = UPLOAD.matcher(answer.text());
      while (uploads.find()) {
        var key = S3Xml.unescape(uploads.group(1));
        if (objects.isAmongFirst(objectCount, key)) {
          var path = objects.bucketPath() + "/" + LoadObjects.encode(key, true);
          var object = new LoadObject(key, path, 0, 0);
          var _ = client.send(steps.abortUpload(object, uploads.group(2)).request());
        }
      }
    }
  }

  private Outcome.Answer answer(String what, Outcome outcome) throws SetUpException {
    return switch (outcome) {
      case Outcome.Answer answer -> answer;
      case Outcome.WrongBytes(var wrong) ->
          throw new SetUpException("cannot " + what + ": " + wrong);
      case Outcome.Broken(var code, var why) ->
          throw new SetUpException(
              code.equals("Unreachable")
                  ? "cannot reach " + endpoint + ": " + why
                  : "cannot " + what + " at " + endpoint + ": " + code + ": " + why);
    };
  }

  private static SetUpException refused(String what, Outcome.Answer answer) {
    var failure = S3Xml.failure(answer);
    return new SetUpException(
        "cannot " + what + ": the server responded " + failure.code() + ": " + failure.message());
  }
}
