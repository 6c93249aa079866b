package ninebark.gateway.http.xml;

import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;

/**
 * An element of a parsed document, with either text or children. Its name has no namespace.
 *
 * @param type the value of {@code xsi:type}, which states the kind of a grantee
 */
public record XmlElement(
    String name, String text, List<XmlElement> children, Optional<String> type) {
  /** Length to which names are shortened in error messages. */
  private static final int MAX_SHOWN_NAME = 64;

  public XmlElement {
    children = List.copyOf(children);
  }

  /** Returns this element after checking its name. */
  public XmlElement expect(String expected) {
    if (!name.equals(expected)) {
      throw S3Error.MALFORMED_XML.because("Expected the element " + expected + ".");
    }
    return this;
  }

  /**
   * Returns this element after checking that it contains no text and no children except {@code
   * known}.
   */
  public XmlElement only(String... known) {
    if (children.isEmpty() && !text.isBlank()) {
      throw S3Error.MALFORMED_XML.because("The element " + name + " must not contain text.");
    }
    for (var child : children) {
      if (!List.of(known).contains(child.name())) {
        throw unknownChild(name, child.name());
      }
    }
    return this;
  }

  static S3Exception unknownChild(String parent, String child) {
    var name = child.length() > MAX_SHOWN_NAME ? child.substring(0, MAX_SHOWN_NAME) : child;
    return S3Error.MALFORMED_XML.because(
        "The element " + parent + " has an unknown child element " + name + ".");
  }

  public List<XmlElement> all(String child) {
    return children.stream().filter(each -> each.name().equals(child)).toList();
  }

  /** Returns the child with this name, which must not occur twice. */
  public Optional<XmlElement> child(String child) {
    var found = all(child);
    if (found.size() > 1) {
      throw S3Error.MALFORMED_XML.because("The element " + child + " must not occur twice.");
    }
    return found.stream().findFirst();
  }

  /** Returns the text of the child with this name, which must not occur twice. */
  public Optional<String> optional(String child) {
    var found = Optional.<String>empty();
    for (var each : children) {
      if (each.name().equals(child)) {
        if (found.isPresent() || !each.children().isEmpty()) {
          throw S3Error.MALFORMED_XML.because("The element " + child + " must not occur twice.");
        }
        found = Optional.of(each.text());
      }
    }
    return found;
  }

  public String required(String child) {
    return optional(child)
        .orElseThrow(() ->
            S3Error.MALFORMED_XML.because("The element " + name + " needs a child " + child + "."));
  }
}
