package ninebark.gateway.protocol.document;

import com.google.re2j.Pattern;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.metadata.Bucket;
import ninebark.metadata.DocumentName;

/**
 * A kind of configuration documents of which a bucket can have many, each with an id.
 *
 * @param kind S3's name in queries
 * @param root name of the root element
 * @param check throws an {@link ninebark.gateway.http.error.S3Exception} for an invalid document
 */
public record DocumentFamily(String kind, String root, Consumer<XmlElement> check) {
  /** The most configurations of one kind. */
  public static final int MAX_COUNT = 1_000;

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  public DocumentName name(String id) {
    return new DocumentName(kind, id);
  }

  /** Returns the ids of a bucket's configurations in order. */
  public SortedSet<String> ids(Bucket bucket) {
    var ids = new TreeSet<String>();
    for (var name : bucket.documents()) {
      if (name.kind().equals(kind)) {
        ids.add(name.id());
      }
    }
    return ids;
  }

  /**
   * Checks the id of a request.
   *
   * @throws ninebark.gateway.http.error.S3Exception {@code InvalidArgument}
   */
  public static String checkedId(String id) {
    if (!ID.matcher(id).matches()) {
      throw S3Error.invalidArgument("The configuration ID is not valid", "id", id);
    }
    return id;
  }

  /** Checks a document that a request stores under this id. */
  public void check(String text, String id) {
    var document = DocumentKind.read(text).expect(root);
    check.accept(document);
    var own = checkedId(document.required("Id"));
    if (!own.equals(id)) {
      throw S3Error.invalidArgument(
          "The id in the request differs from the Id in the document", "Id", own);
    }
  }
}
