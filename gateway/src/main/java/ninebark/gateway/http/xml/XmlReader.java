package ninebark.gateway.http.xml;

import com.google.re2j.Pattern;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.PercentCoding;

/**
 * Parses small documents into trees. Documents must be UTF-8 without document type and custom
 * entities, with limited depth and size. S3's namespace is optional, because backup software omits
 * it. Other documents are refused with {@code MalformedXML}.
 */
public final class XmlReader {
  /** The namespace of {@code xsi:type}. */
  static final String INSTANCE = "http://www.w3.org/2001/XMLSchema-instance";

  private static final int MAX_DEPTH = 12;
  private static final int MAX_ELEMENTS = 100_000;

  /** Limits of the JDK for entity expansion; 0 disables them. */
  private static final List<String> ENTITY_LIMITS =
      List.of(
          "jdk.xml.entityExpansionLimit",
          "jdk.xml.entityReplacementLimit",
          "jdk.xml.maxGeneralEntitySizeLimit",
          "jdk.xml.totalEntitySizeLimit");

  private static final Pattern UTF_8 = Pattern.compile("(?i)utf-?8");

  private static final XMLInputFactory FACTORY = factory();

  private XmlReader() {}

  private static XMLInputFactory factory() {
    var factory = XMLInputFactory.newDefaultFactory();
    factory.setProperty(XMLInputFactory.SUPPORT_DTD, false);
    factory.setProperty(XMLInputFactory.IS_SUPPORTING_EXTERNAL_ENTITIES, false);
    factory.setProperty(XMLInputFactory.IS_REPLACING_ENTITY_REFERENCES, false);
    factory.setProperty(XMLInputFactory.IS_COALESCING, true);
    // The JDK also counts predefined entities such as &amp; as expansions. Other entities cannot
    // occur, since document types are refused.
    for (var limit : ENTITY_LIMITS) {
      factory.setProperty(limit, "0");
    }
    return factory;
  }

  public static XmlElement read(byte[] document) {
    var text =
        PercentCoding.utf8(ByteBuffer.wrap(document))
            .orElseThrow(() -> malformed("The document is not UTF-8."));
    if (text.contains("<!DOCTYPE")) {
      throw malformed("A document type declaration is not allowed.");
    }
    if (text.startsWith("\uFEFF")) {
      text = text.substring(1);
    }
    try {
      var reader = FACTORY.createXMLStreamReader(new StringReader(text));
      try {
        // The bytes were read as UTF-8. In ASCII, that is right for any declared encoding: .NET
        // declares UTF-16 for documents that it sends in UTF-8.
        return new Parse(reader).document(text.chars().allMatch(c -> c < 0x80));
      } finally {
        reader.close();
      }
    } catch (XMLStreamException broken) {
      throw S3Error.MALFORMED_XML.exception();
    }
  }

  private static S3Exception malformed(String message) {
    return S3Error.MALFORMED_XML.because(message);
  }

  private static final class Parse {
    private final XMLStreamReader reader;
    private int elements;

    Parse(XMLStreamReader reader) {
      this.reader = reader;
    }

    XmlElement document(boolean isAscii) throws XMLStreamException {
      var encoding = reader.getCharacterEncodingScheme();
      if (encoding != null && !isAscii && !UTF_8.matcher(encoding).matches()) {
        throw malformed("The document declares an encoding other than UTF-8.");
      }
      int event = reader.getEventType();
      while (event != XMLStreamConstants.START_ELEMENT) {
        refuseActive(event);
        event = reader.next();
      }
      var root = element(1);
      while (reader.hasNext()) {
        refuseActive(reader.next());
      }
      return root;
    }

    private XmlElement element(int depth) throws XMLStreamException {
      if (depth > MAX_DEPTH || ++elements > MAX_ELEMENTS) {
        throw malformed("The document has too many levels or elements.");
      }
      var name = reader.getLocalName();
      var type = Optional.ofNullable(reader.getAttributeValue(INSTANCE, "type"));
      var text = new StringBuilder();
      List<XmlElement> children = new ArrayList<>();
      while (true) {
        int event = reader.next();
        switch (event) {
          case XMLStreamConstants.START_ELEMENT -> children.add(element(depth + 1));
          case XMLStreamConstants.CHARACTERS, XMLStreamConstants.CDATA, XMLStreamConstants.SPACE ->
              text.append(reader.getText());
          case XMLStreamConstants.END_ELEMENT -> {
            if (!children.isEmpty() && !text.toString().isBlank()) {
              throw malformed("The element " + name + " mixes text and elements.");
            }
            return new XmlElement(name, children.isEmpty() ? text.toString() : "", children, type);
          }
          default -> refuseActive(event);
        }
      }
    }

    private static void refuseActive(int event) {
      switch (event) {
        case XMLStreamConstants.DTD,
            XMLStreamConstants.ENTITY_REFERENCE,
            XMLStreamConstants.ENTITY_DECLARATION,
            XMLStreamConstants.NOTATION_DECLARATION,
            XMLStreamConstants.PROCESSING_INSTRUCTION ->
            throw malformed("Document types, entities and instructions are not allowed.");
        default -> {}
      }
    }
  }
}
