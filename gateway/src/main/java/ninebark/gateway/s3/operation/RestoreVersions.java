package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlValues;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.AccessControlList;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.protocol.request.PastBucket;
import ninebark.gateway.protocol.request.Payload;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.Acls;
import ninebark.gateway.s3.parameter.CopySource;
import ninebark.gateway.s3.parameter.KeyEncoding;
import ninebark.gateway.s3.parameter.ObjectEncryption;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.gateway.s3.parameter.ReplicationStatus;
import ninebark.gateway.s3.past.PastIndex;
import ninebark.metadata.ChangedObjects;
import ninebark.metadata.Command;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;

/**
 * POST /bucket?restore-versions[&amp;prefix=P]: makes the versions that were current at a moment
 * the newest ones again. The request is authorized like a listing of versions. Each version is
 * authorized and copied as by a PUT with a copy source, and logged like one. One that was restored
 * before stays as it is.
 *
 * <pre>{@code
 * <RestoreVersions>
 *   <Moment>2026-12-24T18:30:00Z</Moment>
 *   <DeleteNewer>false</DeleteNewer>   adds delete markers to objects that did not exist then
 *   <DryRun>false</DryRun>             changes nothing
 *   <MaxListed>0</MaxListed>           the most objects that the response names
 *   <KeyMarker/><VersionIdMarker/>     from the previous response
 * </RestoreVersions>
 * }</pre>
 *
 * <p>One request reads some thousand keys. The response counts the objects ({@code Restored},
 * {@code RestoredBytes}, {@code Newer}), and has an {@code Error} for each one that was not
 * changed. If it has a {@code NextKeyMarker}, another request must follow. Keys are
 * percent-encoded.
 */
record RestoreVersions(Backend backend) implements Operation {
  /** Keys that the index reads, and changes, together. */
  private static final int PAGE_KEYS = 250;

  private static final int PAGES_PER_REQUEST = 10;

  @Override
  public S3Response handle(S3Request request) throws IOException {
    request.requireWhileRunning(this::authorizeListing);
    var document =
        RequestDocument.required(request, backend)
            .expect("RestoreVersions")
            .only("Moment", "DeleteNewer", "DryRun", "MaxListed", "KeyMarker", "VersionIdMarker");
    var moment = moment(document);
    var prefix = request.query().first("prefix").orElse("");
    var index = PastIndex.of(backend, request.bucket(), prefix, moment, request.now());
    if (request.bucket().versioning() != Versioning.ENABLED) {
      throw S3Error.INVALID_REQUEST.because(
          "Versioning of bucket %s is suspended, so a restore would replace objects for good. Enable it first."
              .formatted(request.bucket().name()));
    }
    var restore = new Restore(backend, request, moment, document);
    Function<Optional<Position>, Callable<ChangedObjects>> pageAfter =
        after ->
            () ->
                index.query(
                    new Query.ListChangedObjects(
                        request.bucket().id(), prefix, moment, after, PAGE_KEYS));
    try (var reader = Executors.newVirtualThreadPerTaskExecutor()) {
      var next = reader.submit(pageAfter.apply(position(document)));
      for (int pages = 1; ; pages++) {
        var page = await(next);
        boolean isLast = page.resumeAfter().isEmpty() || pages == PAGES_PER_REQUEST;
        if (!isLast) {
          // It has other keys, so it can be read while these are changed.
          next = reader.submit(pageAfter.apply(page.resumeAfter()));
        }
        restore.add(page.entries());
        if (isLast) {
          return restore.response(page.resumeAfter());
        }
      }
    }
  }

  /** The response names objects, as a listing of versions does. */
  private void authorizeListing(S3Request request) throws IOException {
    backend
        .authorizer()
        .authorizeBucket(request.asListingOfPrefix(), S3Operation.LIST_OBJECT_VERSIONS);
  }

  private static ChangedObjects await(Future<ChangedObjects> page) throws IOException {
    try {
      return page.get();
    } catch (ExecutionException failed) {
      throw new IOException(Failures.describe(failed.getCause()), failed.getCause());
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while versions were listed");
    }
  }

  private static Instant moment(XmlElement document) {
    var text = document.required("Moment");
    return HttpDates.parseXml(text)
        .orElseThrow(
            () -> S3Error.invalidArgument("The moment must be in ISO 8601 format", "Moment", text))
        .truncatedTo(ChronoUnit.MILLIS);
  }

  private static boolean flag(XmlElement document, String name) {
    return XmlValues.flag(document.optional(name).orElse("false"))
        .orElseThrow(S3Error.MALFORMED_XML::exception);
  }

  private static Optional<Position> position(XmlElement document) {
    var marker = document.optional("KeyMarker").orElse("");
    var key =
        PercentCoding.decodeQuery(marker)
            .filter(text -> !Address.isTooLong(text))
            .orElseThrow(() -> S3Error.invalidArgument("Invalid key marker", "KeyMarker", marker));
    return ListObjectVersions.position(key, document.optional("VersionIdMarker").orElse(""));
  }

  /** The changes of one request, and the response about them. Threads: one. */
  private static final class Restore {
    private final Backend backend;
    private final S3Request request;
    private final PastBucket past;
    private final String sourcePath;
    private final boolean deletesNewer;
    private final boolean isDryRun;
    private final XmlWriter xml = XmlWriter.document("RestoreVersionsResult", 256);

    /** Objects that the response may still name. */
    private long roomCount;

    private long restoredCount;
    private long restoredBytes;
    private long newerCount;

    /** A version that is restored by a copy. */
    private record Copy(ObjectInfo version, S3Request request, CopyObject.Planned planned) {}

    Restore(Backend backend, S3Request request, Instant moment, XmlElement document) {
      this.backend = backend;
      this.request = request;
      past = new PastBucket(request.bucket().name().value(), moment);
      sourcePath = "/" + past.text() + "/";
      deletesNewer = flag(document, "DeleteNewer");
      isDryRun = flag(document, "DryRun");
      roomCount =
          XmlValues.number(document.optional("MaxListed").orElse("0"))
              .orElseThrow(S3Error.MALFORMED_XML::exception);
    }

    void add(List<ChangedObjects.Entry> entries) throws IOException {
      var copies = new ArrayList<Copy>();
      var deletions = new ArrayList<Command.DeleteObject>();
      for (var entry : entries) {
        try {
          if (entry.then().isPresent()) {
            plan(entry.then().get(), entry.now()).ifPresent(copies::add);
          } else if (deletesNewer && !isDryRun) {
            deletions.add(deletion(entry.key()));
          } else {
            addNewer(entry.key());
          }
        } catch (S3Exception refused) {
          addError(entry.key(), entry.then().map(ObjectInfo::version), refused);
        }
      }
      copy(copies);
      delete(deletions);
    }

    /** Checks the copy of a version. Empty in a dry run, or if the object needs none. */
    private Optional<Copy> plan(ObjectInfo then, Optional<ObjectInfo> now) throws IOException {
      var similar = now.filter(current -> current.etag().equals(then.etag()));
      if (isDryRun && similar.isEmpty()) {
        addRestored(then);
        return Optional.empty();
      }
      var key = then.key();
      var headers =
          Headers.builder()
              .add(
                  CopySource.HEADER,
                  sourcePath
                      + PercentCoding.encodePath(key.value())
                      + "?versionId="
                      + PercentCoding.encode(then.version().text()))
              .add("x-amz-storage-class", then.storageClass());
      var copy = request.forObject(key, headers.build().and(uncopied(then)), Payload.NONE);
      var access = Access.as(S3Operation.COPY_OBJECT, Optional.empty(), past.name(), key);
      var _ = backend.authorizer().authorize(copy, access);
      var source =
          new CopySource(
              past.name(),
              key,
              new VersionSelector.Exactly(then.version()),
              Optional.of(past.moment()));
      var planned = new CopyObject(backend).plan(copy, source, then);
      if (similar.isPresent() && has(similar.get(), planned.command().attributes())) {
        return Optional.empty();
      }
      if (isDryRun) {
        addRestored(then);
        return Optional.empty();
      }
      return Optional.of(new Copy(then, copy, planned));
    }

    /** Returns the headers for what a copy does not take from its source. */
    private Headers uncopied(ObjectInfo version) throws IOException {
      var redirect = Headers.builder();
      version.headers().stream()
          .filter(header -> header.name().equals(ObjectMetadata.REDIRECT))
          .forEach(header -> redirect.add(header.name(), header.value()));
      return redirect.build().and(ObjectEncryption.toRequest(version.headers())).and(acl(version));
    }

    /**
     * Returns the headers with a version's ACL. If it is forbidden now, the object becomes private.
     */
    private Headers acl(ObjectInfo version) throws IOException {
      if (version.grants().isEmpty()) {
        return Headers.EMPTY;
      }
      var headers = new AccessControlList(version.owner(), version.grants()).headers();
      try {
        var _ =
            new Acls(backend).ofNewObject(request.forObject(version.key(), headers, Payload.NONE));
        return headers;
      } catch (S3Exception _) {
        return Headers.EMPTY;
      }
    }

    /** Copies versions, most of them in one write of the index. */
    private void copy(List<Copy> copies) throws IOException {
      var commands =
          copies.stream()
              .map(Copy::planned)
              .filter(CopyObject.Planned::canShareData)
              .map(CopyObject.Planned::command)
              .toList();
      var replies = backend.index().submitAll(commands).iterator();
      for (var copy : copies) {
        var version = copy.version();
        try {
          if (!copy.planned().canShareData()
              || !(replies.next() instanceof Reply.CopyObject.Copied)) {
            var _ = new CopyObject(backend).handle(copy.request());
          }
          addRestored(version);
          log(version.key(), Optional.of(version.version()), Optional.empty());
        } catch (S3Exception refused) {
          addError(version.key(), Optional.of(version.version()), refused);
        }
      }
    }

    private Command.DeleteObject deletion(ObjectKey key) throws IOException {
      var access = Access.as(S3Operation.DELETE_OBJECT, Optional.empty(), past.name(), key);
      // The deletion has no precondition, so none of the request may satisfy a policy.
      var deletion = request.forObject(key, Headers.EMPTY, Payload.NONE);
      var bucket = backend.authorizer().authorize(deletion, access);
      return new Command.DeleteObject(
          bucket.id(), key, VersionSelector.CURRENT, new Precondition.None(), false);
    }

    private void delete(List<Command.DeleteObject> deletions) throws IOException {
      var replies = backend.index().submitAll(deletions).iterator();
      for (var deletion : deletions) {
        var error = DeleteObjects.errorOf(replies.next());
        if (error.isPresent()) {
          addError(deletion.key(), Optional.empty(), error.get());
        } else {
          addNewer(deletion.key());
          log(deletion.key(), Optional.empty(), error);
        }
      }
    }

    private void addRestored(ObjectInfo version) {
      restoredCount++;
      restoredBytes += version.length();
      if (roomCount-- > 0) {
        xml.open("Object")
            .text("Key", KeyEncoding.URL.encode(version.key().value()))
            .text("Size", version.length())
            .text("LastModified", HttpDates.xmlMillis(version.lastModified()))
            .close("Object");
      }
    }

    private void addNewer(ObjectKey key) {
      newerCount++;
      if (roomCount-- > 0) {
        xml.open("Object").text("Key", KeyEncoding.URL.encode(key.value())).close("Object");
      }
    }

    private void addError(ObjectKey key, Optional<VersionId> copied, S3Exception error) {
      xml.open("Error")
          .text("Key", KeyEncoding.URL.encode(key.value()))
          .text("Code", error.error().code())
          .text("Message", error.message())
          .close("Error");
      if (!isDryRun) {
        log(key, copied, Optional.of(error));
      }
    }

    /**
     * @param copied empty for a deletion
     */
    private void log(ObjectKey key, Optional<VersionId> copied, Optional<S3Exception> error) {
      var log =
          copied.isPresent()
              ? new KeyLog(backend, request, "BATCH.COPY.OBJECT", 200)
              : new KeyLog(backend, request, "BATCH.DELETE.OBJECT", 204);
      log.add(key.value(), copied.map(VersionId::text), error);
    }

    S3Response response(Optional<Position> next) {
      xml.text("Restored", restoredCount)
          .text("RestoredBytes", restoredBytes)
          .text("Newer", newerCount);
      if (next.isPresent()) {
        xml.text("NextKeyMarker", KeyEncoding.URL.encode(next.get().key()));
        next.get().version().ifPresent(id -> xml.text("NextVersionIdMarker", id.text()));
      }
      return S3Response.xml(xml.close("RestoreVersionsResult"));
    }
  }

  /** Returns true if an object has what a copy would give it. */
  private static boolean has(ObjectInfo object, Command.CopyAttributes expected) {
    return object.storageClass().equals(expected.storageClass())
        && ownHeaders(object).equals(expected.headers())
        && object.tags().equals(expected.tags())
        && object.grants().equals(expected.grants());
  }

  private static List<Header> ownHeaders(ObjectInfo object) {
    return object.headers().stream()
        .filter(header -> !header.name().equals(ReplicationStatus.HEADER))
        .toList();
  }
}
