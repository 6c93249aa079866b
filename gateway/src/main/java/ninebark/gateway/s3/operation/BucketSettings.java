package ninebark.gateway.s3.operation;

import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.oneOf;
import static ninebark.gateway.http.xml.XmlShape.required;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.AbacStatus;
import ninebark.gateway.protocol.document.DefaultStorageClass;
import ninebark.gateway.protocol.document.DocumentKind;
import ninebark.gateway.protocol.document.TagSet;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.s3.parameter.ObjectTags;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;

/**
 * Handlers of bucket settings that are configuration documents or have a fixed value. Valid
 * documents are stored and returned unchanged.
 */
public record BucketSettings(Backend backend) {
  static final String XML = "application/xml";

  /** Each retry means that another change of the bucket has succeeded. */
  private static final int MAX_ATTEMPTS = 100;

  <T> Operation put(DocumentKind<T> kind) {
    return request -> {
      var text = RequestDocument.text(request, backend);
      var _ = kind.parser().apply(text);
      store(request, kind.name(), text);
      return S3Response.ok();
    };
  }

  /** PUT /bucket?tagging. Policies can test the tags. An empty set deletes the tags. */
  S3Response putTags(S3Request request) throws IOException {
    var text = RequestDocument.text(request, backend);
    var tags = TagSet.KIND.parser().apply(text).tags();
    var tested = ObjectTags.withTags(request, tags);
    backend.authorizer().authorizeBucket(tested, request.operation().action());
    if (tags.isEmpty()) {
      remove(tested, TagSet.KIND.name());
    } else {
      store(tested, TagSet.KIND.name(), text);
    }
    return S3Response.ok();
  }

  /**
   * Returns a handler that reads an XML document.
   *
   * @param notFound the error if there is none
   */
  Operation get(DocumentKind<?> kind, S3Error notFound) {
    return request -> response(text(request, kind.name(), notFound), XML, Headers.EMPTY);
  }

  /** Returns a handler that reads an XML document, or this text if there is none. */
  Operation getOrDefault(DocumentKind<?> kind, String text) {
    return request ->
        response(
            backend.documents().text(request.bucket(), kind.name()).orElse(text),
            XML,
            Headers.EMPTY);
  }

  /** GET /bucket?default-storage-class. It returns the class that is in effect. */
  S3Response getDefaultClass(S3Request request) throws IOException {
    return S3Response.xml(
        new DefaultStorageClass(backend.defaultClass(request.bucket())).document());
  }

  /** PUT /bucket?default-storage-class. */
  S3Response putDefaultClass(S3Request request) throws IOException {
    var kind = DefaultStorageClass.KIND;
    var text = RequestDocument.text(request, backend);
    var chosen = kind.parser().apply(text);
    var classes = backend.storageClasses();
    if (!classes.canBeDefault(classes.validated(chosen.name()))) {
      throw S3Error.INVALID_STORAGE_CLASS
          .because(
              "An archive class cannot be the default, because its objects must be restored before"
                  + " they can be read. Use a lifecycle rule instead.")
          .with("StorageClassRequested", chosen.name());
    }
    if (chosen.name().equals(StorageClasses.STANDARD)) {
      remove(request, kind.name());
    } else {
      backend.requireLevel(DefaultStorageClass.LEVEL, kind.name().kind());
      store(request, kind.name(), text);
    }
    return S3Response.ok();
  }

  /** GET /bucket?abac. */
  S3Response getAbac(S3Request request) throws IOException {
    return S3Response.xml(
        backend
            .documents()
            .find(request.bucket(), AbacStatus.KIND)
            .orElse(AbacStatus.DISABLED)
            .document());
  }

  /** Returns a handler that deletes a document. Deleting a missing document succeeds. */
  Operation delete(DocumentKind<?> kind) {
    return request -> {
      remove(request, kind.name());
      return S3Response.noContent();
    };
  }

  /**
   * Returns a PUT handler for a setting with a fixed value. Other values are refused as not
   * implemented, and nothing is stored.
   *
   * @param element the only child of {@code root}
   * @param other the other value that S3 supports
   */
  Operation putFixed(String root, String element, String value, String other) {
    return request -> {
      var document = RequestDocument.required(request, backend).expect(root);
      elements(required(element, oneOf(value, other))).check(document);
      if (document.required(element).equals(other)) {
        throw S3Error.NOT_IMPLEMENTED
            .because(root + " with " + element + " " + other + " is not implemented.")
            .with("Operation", request.operation().label());
      }
      return S3Response.ok();
    };
  }

  static S3Exception notFound(S3Error notFound, S3Request request) {
    return notFound.exception().with("BucketName", request.bucketName().orElse(""));
  }

  static S3Response response(String document, String contentType, Headers headers) {
    return new S3Response(
        200,
        Headers.builder().add("content-type", contentType).build().and(headers),
        new S3Response.Body.Buffered(document.getBytes(StandardCharsets.UTF_8)));
  }

  String text(S3Request request, DocumentName name, S3Error notFound) throws IOException {
    return backend
        .documents()
        .text(request.bucket(), name)
        .orElseThrow(() -> notFound(notFound, request));
  }

  void store(S3Request request, DocumentName name, String text) throws IOException {
    replace(request, name, Optional.of(text), _ -> {});
  }

  /** Deletes a document. Sends no command if the bucket has none. */
  void remove(S3Request request, DocumentName name) throws IOException {
    if (request.bucket().documents().contains(name)) {
      replace(request, name, Optional.empty(), _ -> {});
    }
  }

  /** Refuses a new document that the other settings of its bucket forbid. */
  interface Check {
    void require(Bucket bucket) throws IOException;
  }

  /**
   * Replaces a document. The request must be allowed by the very settings that it changes. A client
   * that always keeps such a request open could otherwise undo each revocation by a policy, an ACL
   * or a tag, and get past a new public access block or MFA delete.
   *
   * @param text empty to delete the document
   */
  void replace(S3Request request, DocumentName name, Optional<String> text, Check check)
      throws IOException {
    var bucket = request.bucket();
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      check.require(bucket);
      switch (backend.submit(
          new Command.ReplaceDocument(bucket.id(), bucket.epoch(), name, text))) {
        case Reply.ReplaceDocument.Replaced() -> {
          return;
        }
        case Reply.ReplaceDocument.BucketChanged() -> {}
        case Reply.ReplaceDocument.TooManyDocuments(int limit) -> throw tooManyDocuments(limit);
      }
      bucket = current(request);
      backend.authorizer().authorizeUnder(bucket, request);
    }
    throw S3Error.OPERATION_ABORTED.exception();
  }

  /** Returns the bucket of a request with the settings that it has now. */
  Bucket current(S3Request request) throws IOException {
    return backend
        .query(new Query.FindBucket(request.bucket().name()))
        .filter(found -> found.id().equals(request.bucket().id()))
        .orElseThrow(request::noSuchBucket);
  }

  /**
   * Changes a bucket, or throws the matching error.
   *
   * @param conflict the message if the state of versioning or Object Lock forbids the change
   */
  public static void change(
      S3Request request, Backend backend, Command<Reply.ChangeBucket> command, String conflict)
      throws IOException {
    switch (backend.submit(command)) {
      case Reply.ChangeBucket.Changed(var _) -> {}
      case Reply.ChangeBucket.InvalidBucketState() ->
          throw S3Error.INVALID_BUCKET_STATE.because(conflict);
      case Reply.ChangeBucket.TooManyDocuments(int limit) -> throw tooManyDocuments(limit);
      case Reply.ChangeBucket.NoSuchBucket() -> throw request.noSuchBucket();
    }
  }

  static S3Exception tooManyDocuments(int limit) {
    return S3Error.TOO_MANY_CONFIGURATIONS.because(
        "A bucket has at most " + limit + " configuration documents of all kinds.");
  }
}
