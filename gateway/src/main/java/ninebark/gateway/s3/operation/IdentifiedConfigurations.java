package ninebark.gateway.s3.operation;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.util.TreeSet;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.gateway.protocol.document.DocumentFamily;
import ninebark.gateway.s3.S3Request;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.RequestDocument;
import ninebark.gateway.s3.parameter.ContinuationToken;
import ninebark.metadata.Bucket;

/**
 * PUT, GET, DELETE and list of the configurations of a bucket that have ids.
 *
 * @param list root element of the list
 * @param check for new configurations that are valid by themselves
 */
record IdentifiedConfigurations(Backend backend, DocumentFamily family, String list, Check check) {
  /** Refuses configurations that could not take effect. */
  interface Check {
    void accept(S3Request request, String text) throws IOException;
  }

  /** The prolog of a document: byte order mark, XML declaration and comments. */
  private static final Pattern BEFORE_ROOT =
      Pattern.compile("\\A\\x{FEFF}?\\s*(<\\?.*?\\?>\\s*|<!--.*?-->\\s*)*", Pattern.DOTALL);

  private static final int PAGE_SIZE = 100;

  private static String id(S3Request request) {
    return DocumentFamily.checkedId(request.query().first("id").orElse(""));
  }

  S3Response put(S3Request request) throws IOException {
    var id = id(request);
    var bucket = request.bucket();
    var text = RequestDocument.text(request, backend);
    family.check(text, id);
    var ids = family.ids(bucket);
    if (!ids.contains(id) && ids.size() >= DocumentFamily.MAX_COUNT) {
      throw S3Error.TOO_MANY_CONFIGURATIONS.exception();
    }
    check.accept(request, text);
    new BucketSettings(backend).store(request, family.name(id), text);
    return S3Response.ok();
  }

  S3Response get(S3Request request) throws IOException {
    return BucketSettings.response(
        backend
            .documents()
            .text(request.bucket(), family.name(id(request)))
            .orElseThrow(S3Error.NO_SUCH_CONFIGURATION::exception),
        BucketSettings.XML,
        Headers.EMPTY);
  }

  S3Response delete(S3Request request) throws IOException {
    var id = id(request);
    var bucket = request.bucket();
    if (!family.ids(bucket).contains(id)) {
      throw S3Error.NO_SUCH_CONFIGURATION.exception();
    }
    new BucketSettings(backend).remove(request, family.name(id));
    return S3Response.noContent();
  }

  S3Response page(S3Request request) throws IOException {
    var token = request.query().first("continuation-token").filter(text -> !text.isEmpty());
    var after = token.map(ContinuationToken::decode).orElse("");
    var bucket = request.bucket();
    var ids = new TreeSet<>(family.ids(bucket)).tailSet(after, false);
    boolean truncated = ids.size() > PAGE_SIZE;
    var page = ids.stream().limit(PAGE_SIZE).toList();
    var xml = XmlWriter.document(list, 1024);
    for (var id : page) {
      xml.embed(text(bucket, id));
    }
    xml.text("IsTruncated", truncated);
    token.ifPresent(text -> xml.text("ContinuationToken", text));
    if (truncated) {
      xml.text("NextContinuationToken", ContinuationToken.encode(page.getLast()));
    }
    return S3Response.xml(xml.close(list));
  }

  /** Returns the document without its prolog; empty if it was deleted in the meantime. */
  private String text(Bucket bucket, String id) throws IOException {
    var text = backend.documents().text(bucket, family.name(id)).orElse("");
    return BEFORE_ROOT.matcher(text).replaceFirst("");
  }
}
