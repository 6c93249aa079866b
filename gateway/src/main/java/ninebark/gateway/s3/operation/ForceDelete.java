package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.parameter.LeadingSlashes;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.storagenode.text.Texts;

/**
 * Deletes with {@code x-minio-force-delete}, an extension of MinIO: they remove all versions of a
 * key and of all keys below it. Each version is authorized like a deletion of its own.
 */
record ForceDelete(Backend backend) {
  private static final String HEADER = LeadingSlashes.FORCE_DELETE;
  private static final int PAGE = 1000;

  /** Clients give up after about a minute. */
  private static final Duration MAX_DURATION = Duration.ofSeconds(20);

  static boolean isRequested(S3Request request) {
    boolean requested = request.headers().first(HEADER).map("true"::equalsIgnoreCase).orElse(false);
    if (requested
        && request.origin().signature().map(RequestOrigin.Signature::isLegacy).orElse(false)) {
      throw S3Error.ACCESS_DENIED.because(
          "A signature of version 2 does not cover " + HEADER + ". Please use AWS4-HMAC-SHA256.");
    }
    return requested;
  }

  /** Deletes the requested key and all keys below it. */
  void deleteTree(S3Request request) throws IOException {
    var name = request.key().value();
    boolean found = deleteTree(request, name);
    // MinIO's clients begin names with a slash, which MinIO removes.
    var relative = Texts.withoutLeading('/', name);
    if (!found && !relative.isEmpty() && !relative.equals(name)) {
      var _ = deleteTree(request, relative);
    }
  }

  /** Deletes all versions in the bucket. */
  void deleteAll(S3Request request) throws IOException {
    var _ = delete(request, "", key -> true);
  }

  private boolean deleteTree(S3Request request, String name) throws IOException {
    if (name.endsWith("/")) {
      return delete(request, name, key -> true);
    }
    // The versions of the key itself are listed before all longer keys.
    boolean found = delete(request, name, name::equals);
    return delete(request, name + "/", key -> true) || found;
  }

  /**
   * Deletes the versions that follow a prefix, up to the first key that is not selected.
   *
   * @return true if there were any
   */
  private boolean delete(S3Request request, String prefix, Predicate<String> selected)
      throws IOException {
    var bucket = request.bucket();
    if (bucket.lock().isPresent()) {
      throw S3Error.METHOD_NOT_ALLOWED.because(
          HEADER + " is not allowed for buckets with Object Lock.");
    }
    if (bucket.hasOrigin()) {
      throw S3Error.METHOD_NOT_ALLOWED.because(
          HEADER
              + " is not allowed while objects of the bucket are still in the old store. Please"
              + " delete them one by one.");
    }
    long start = System.nanoTime();
    boolean found = false;
    Optional<VersionListing.Position> after = Optional.empty();
    while (true) {
      var page = backend.query(new Query.ListVersions(bucket.id(), prefix, "", after, PAGE));
      var commands = new ArrayList<Command<Reply.DeleteObject>>();
      boolean complete = page.resumeAfter().isEmpty();
      for (var entry : page.entries()) {
        var version = version(entry);
        if (!selected.test(version.key())) {
          complete = true;
          break;
        }
        commands.add(authorized(request, bucket, version));
      }
      found |= !commands.isEmpty();
      submit(commands);
      if (complete) {
        return found;
      }
      if (System.nanoTime() - start > MAX_DURATION.toNanos()) {
        throw S3Error.UNFINISHED.because(
            "Not everything is deleted yet. Please retry the request.");
      }
      after = page.resumeAfter();
    }
  }

  private record Version(String key, VersionId id) {}

  private static Version version(VersionListing.Entry entry) {
    return switch (entry) {
      case VersionListing.Entry.Version version -> new Version(version.key(), version.id());
      case VersionListing.Entry.DeleteMarker marker -> new Version(marker.key(), marker.id());
      case VersionListing.Entry.CommonPrefix _ ->
          throw new IllegalStateException("a listing without delimiter has a common prefix");
    };
  }

  private Command<Reply.DeleteObject> authorized(S3Request request, Bucket bucket, Version version)
      throws IOException {
    boolean versioned = bucket.versioning() != Versioning.OFF;
    var key = new ObjectKey(version.key());
    var id = versioned ? Optional.of(version.id().text()) : Optional.<String>empty();
    var _ =
        backend
            .authorizer()
            .authorize(
                request, Access.as(S3Operation.DELETE_OBJECT, id, bucket.name().value(), key));
    return new Command.DeleteObject(
        bucket.id(), key, new VersionSelector.Exactly(version.id()), Precondition.NONE, false);
  }

  private void submit(List<Command<Reply.DeleteObject>> commands) throws IOException {
    if (!commands.isEmpty()) {
      for (var reply : backend.index().submitAll(commands)) {
        if (reply instanceof Reply.DeleteObject.Locked) {
          throw LockHeaders.locked();
        }
      }
    }
  }
}
