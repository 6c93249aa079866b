package ninebark.gateway.s3.operation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.request.Conditions;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.ClientDigests;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.LeadingSlashes;
import ninebark.gateway.s3.parameter.LockHeaders;
import ninebark.gateway.s3.parameter.RequestedVersion;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;

/** POST /bucket?delete. Each key is authorized and deleted separately. */
record DeleteObjects(Backend backend) implements Operation {
  /** One key of the request: a command, or the error that prevents it. */
  private record Entry(
      String key,
      Optional<String> version,
      Optional<Command.DeleteObject> command,
      Optional<S3Exception> error) {}

  @Override
  public S3Response handle(S3Request request) throws IOException {
    ClientDigests.require(request);
    var document =
        RequestDocument.required(request, backend).expect("Delete").only("Object", "Quiet");
    var objects = document.all("Object");
    if (objects.isEmpty() || objects.size() > Limits.MAX_DELETE_KEYS) {
      throw S3Error.MALFORMED_XML.exception();
    }
    boolean quiet =
        document.optional("Quiet").map(text -> text.strip().equals("true")).orElse(false);

    boolean bypass = LockHeaders.requestsBypass(request);
    var entries = new ArrayList<Entry>(objects.size());
    for (var object : objects) {
      entries.add(entry(request, object, bypass));
    }
    var commands = new ArrayList<Command<Reply.DeleteObject>>();
    entries.forEach(entry -> entry.command().ifPresent(commands::add));
    List<Reply.DeleteObject> replies =
        commands.isEmpty() ? List.of() : backend.index().submitAll(commands);

    var xml = XmlWriter.document("DeleteResult", 256 + 128 * entries.size());
    var log = new KeyLog(backend, request, "BATCH.DELETE.OBJECT", 204);
    int next = 0;
    for (var entry : entries) {
      var reply =
          entry.error().isPresent()
              ? Optional.<Reply.DeleteObject>empty()
              : Optional.of(replies.get(next++));
      var error = entry.error().or(() -> reply.flatMap(each -> errorOf(request, entry, each)));
      if (error.isPresent()) {
        writeError(xml, entry, error.get());
      } else if (!quiet) {
        writeDeleted(xml, entry, reply.orElseThrow());
      }
      log.add(entry.key(), entry.version(), error);
    }
    return S3Response.xml(xml.close("DeleteResult"));
  }

  private static Optional<S3Exception> errorOf(
      S3Request request, Entry entry, Reply.DeleteObject reply) {
    boolean isMalformed =
        reply instanceof Reply.DeleteObject.NotFound
            && RequestedVersion.isMalformed(
                request.bucket(), entry.command().orElseThrow().version());
    return isMalformed ? Optional.of(S3Error.NO_SUCH_VERSION.exception()) : errorOf(reply);
  }

  static Optional<S3Exception> errorOf(Reply.DeleteObject reply) {
    return switch (reply) {
      case Reply.DeleteObject.Deleted _,
          Reply.DeleteObject.MarkerAdded _,
          Reply.DeleteObject.NotFound _ ->
          Optional.empty();
      case Reply.DeleteObject.Locked() -> Optional.of(LockHeaders.locked());
      case Reply.DeleteObject.PreconditionFailed(var condition) ->
          Optional.of(S3Error.preconditionFailed(condition));
      case Reply.DeleteObject.NoSuchKey() -> Optional.of(S3Error.NO_SUCH_KEY.exception());
      case Reply.DeleteObject.NoSuchBucket() -> throw S3Error.NO_SUCH_BUCKET.exception();
    };
  }

  private static void writeDeleted(XmlWriter xml, Entry entry, Reply.DeleteObject reply) {
    xml.open("Deleted").text("Key", entry.key());
    switch (reply) {
      case Reply.DeleteObject.Deleted(var version, boolean marker) -> {
        version.ifPresent(id -> xml.text("VersionId", id.text()));
        version.filter(_ -> marker).ifPresent(id -> writeMarker(xml, id));
      }
      case Reply.DeleteObject.MarkerAdded(var version) -> writeMarker(xml, version);
      case Reply.DeleteObject.NotFound _ ->
          entry.version().ifPresent(id -> xml.text("VersionId", id));
      case Reply.DeleteObject.Locked _,
          Reply.DeleteObject.PreconditionFailed _,
          Reply.DeleteObject.NoSuchKey _,
          Reply.DeleteObject.NoSuchBucket _ ->
          throw new IllegalArgumentException("the object was not deleted: " + reply);
    }
    xml.close("Deleted");
  }

  /** Writes the delete marker that was added or deleted. */
  private static void writeMarker(XmlWriter xml, VersionId marker) {
    xml.text("DeleteMarker", true).text("DeleteMarkerVersionId", marker.text());
  }

  private static void writeError(XmlWriter xml, Entry entry, S3Exception error) {
    xml.open("Error").text("Key", entry.key());
    entry.version().ifPresent(id -> xml.text("VersionId", id));
    xml.text("Code", error.error().code()).text("Message", error.message()).close("Error");
  }

  private Entry entry(S3Request request, XmlElement object, boolean bypass) throws IOException {
    object.only("Key", "VersionId", "ETag", "LastModifiedTime", "Size");
    var key = new LeadingSlashes(backend).resolve(request.bucket(), object.required("Key"));
    var version = object.optional("VersionId").filter(text -> !text.isEmpty());
    try {
      if (key.isEmpty()) {
        throw S3Error.USER_KEY_MUST_BE_SPECIFIED.exception();
      }
      if (key.getBytes(StandardCharsets.UTF_8).length > ObjectKey.MAX_BYTES) {
        throw S3Error.KEY_TOO_LONG.exception();
      }
      var selector =
          version
              .map(text -> RequestedVersion.parse(text, "VersionId"))
              .orElse(VersionSelector.CURRENT);
      var objectKey = new ObjectKey(key);
      var name = request.bucket().name().value();
      var access = Access.as(S3Operation.DELETE_OBJECT, version, name, objectKey);
      var bucket = backend.authorizer().authorize(request, access);
      if (bypass) {
        var _ =
            backend
                .authorizer()
                .authorize(request, access.withAction("s3:BypassGovernanceRetention"));
      }
      var precondition =
          Conditions.deletePrecondition(
              object.optional("ETag"),
              object.optional("LastModifiedTime"),
              object.optional("Size"));
      if (version.isPresent() && !(precondition instanceof Precondition.None)) {
        throw S3Error.NOT_IMPLEMENTED.because("A condition cannot be combined with a version id.");
      }
      backend.authorizer().authorizeCondition(request, access, precondition);
      return new Entry(
          key,
          version,
          Optional.of(
              new Command.DeleteObject(bucket.id(), objectKey, selector, precondition, bypass)),
          Optional.empty());
    } catch (S3Exception error) {
      return new Entry(key, version, Optional.empty(), Optional.of(error));
    }
  }
}
