package ninebark.gateway.s3.parameter;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.request.RequestOrigin;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.backend.Access;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.past.PastIndex;
import ninebark.metadata.Header;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.VersionSelector;
import ninebark.storagenode.text.Texts;

/**
 * Metadata and tags of objects in listings with {@code metadata=true}, an extension of MinIO. Each
 * object needs a lookup of its own. A caller sees only what it may read.
 */
public record ListedMetadata(Backend backend, S3Request request, boolean isRequested) {

  public static ListedMetadata of(S3Request request, Backend backend) {
    // Version 2 does not sign the parameter, so whoever has a link to a listing could add it.
    boolean isUnsigned =
        request
            .origin()
            .signature()
            .filter(signature ->
                signature.isLegacy() && signature.place() == RequestOrigin.SignaturePlace.QUERY)
            .isPresent();
    return new ListedMetadata(
        backend,
        request,
        !isUnsigned && request.query().first("metadata").map("true"::equals).orElse(false));
  }

  /**
   * Returns the tags of the requested object if MinIO's clients ask for them, and may read them.
   */
  public static Optional<String> tagsOfRead(S3Request request, Backend backend, ObjectInfo info)
      throws IOException {
    var directive = request.headers().first(ObjectTags.DIRECTIVE);
    boolean isShown =
        directive.equals(Optional.of("ACCESS"))
            && !info.tags().isEmpty()
            && of(request, backend)
                .isReadable(
                    S3Operation.GET_OBJECT_TAGGING, request.query().first("versionId"), info);
    return isShown ? Optional.of(ObjectTags.toHeader(info.tags())) : Optional.empty();
  }

  /** Returns true if the current object of a key has these headers, and the caller may read it. */
  public boolean mayShow(ObjectKey key, List<Header> headers) throws IOException {
    var info = backend.query(new Query.HeadObject(request.bucket().id(), key)).hit();
    return info.isPresent()
        && info.get().headers().containsAll(headers)
        && isReadable(S3Operation.HEAD_OBJECT, Optional.empty(), info.get());
  }

  /** Writes metadata and tags of a version, if the client requested them. */
  public void write(XmlWriter xml, String key, VersionSelector version) throws IOException {
    if (!isRequested) {
      return;
    }
    var bucket = request.bucket();
    var objectKey = new ObjectKey(key);
    var info = backend.query(new Query.HeadObject(bucket.id(), objectKey, version)).hit();
    if (info.isEmpty()) {
      return;
    }
    boolean isById =
        version instanceof VersionSelector.Exactly || backend.index() instanceof PastIndex;
    var id = Optional.of(info.get().version().text()).filter(_ -> isById);
    if (isReadable(S3Operation.HEAD_OBJECT, id, info.get())) {
      writeHeaders(xml, Header.shown(info.get().headers()));
    }
    if (!info.get().tags().isEmpty()
        && isReadable(S3Operation.GET_OBJECT_TAGGING, id, info.get())) {
      xml.text("UserTags", ObjectTags.toHeader(info.get().tags()));
    }
  }

  /**
   * Returns true if a request of its own would succeed.
   *
   * @param versionId empty if that request would name no version
   */
  private boolean isReadable(S3Operation operation, Optional<String> versionId, ObjectInfo info)
      throws IOException {
    var bucket = request.bucket();
    var access = Access.as(operation, versionId, bucket.name().value(), info.key());
    try {
      var _ = backend.authorizer().authorize(request, access);
      backend.authorizer().authorize(request, access, bucket, info);
      if (operation == S3Operation.HEAD_OBJECT) {
        ObjectEncryption.checkCustomerKey(request, info.headers());
      }
      return true;
    } catch (S3Exception denied) {
      return false;
    }
  }

  private static void writeHeaders(XmlWriter xml, List<Header> headers) {
    xml.open("UserMetadata");
    for (var header : headers) {
      if (isElementName(header.name())) {
        xml.text(Headers.minioName(header.name()), Headers.text(header.value()));
      }
    }
    xml.close("UserMetadata");
  }

  private static boolean isElementName(String name) {
    return Texts.consistsOf(name, 1, Integer.MAX_VALUE, c -> Texts.isAlphanumericOr("._-", c))
        && Character.isLetter(name.charAt(0));
  }
}
