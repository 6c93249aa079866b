package ninebark.gateway.http.xml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import javax.xml.parsers.DocumentBuilderFactory;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.w3c.dom.Element;
import org.xml.sax.InputSource;

class XmlTest {
  private static XmlElement read(String text) {
    return XmlReader.read(text.getBytes(StandardCharsets.UTF_8));
  }

  private static void refused(byte[] document) {
    assertThatThrownBy(() -> XmlReader.read(document))
        .isInstanceOfSatisfying(
            S3Exception.class,
            failed -> assertThat(failed.error()).isEqualTo(S3Error.MALFORMED_XML));
  }

  @Test
  void documents_are_parsed_with_or_without_namespace() {
    for (var namespace : new String[] {"", " xmlns=\"" + XmlWriter.NAMESPACE + "\""}) {
      var root =
          read(
              "<?xml version='1.0'?>\n<Delete"
                  + namespace
                  + ">\n <Object><Key>a&amp;b</Key>"
                  + "</Object>\n</Delete>");
      assertThat(root.expect("Delete").all("Object").getFirst().required("Key")).isEqualTo("a&b");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<!DOCTYPE a [<!ENTITY x SYSTEM 'file:///etc/passwd'>]><a>&x;</a>",
        "<!DOCTYPE a SYSTEM 'http://127.0.0.1:1/x'><a/>",
        "<!DOCTYPE a [<!ENTITY x 'xx'><!ENTITY y '&x;&x;&x;'>]><a>&y;</a>",
        "<!DOCTYPE a [<!ENTITY % p SYSTEM 'file:///etc/passwd'>%p;]><a/>",
        "<a>&unknown;</a>",
        "<a><b></a></b>",
        "<a",
        "",
        " ",
        "plain",
        "<a/><b/>",
        "<?php x ?><a/>",
        "<a>text<b/>more</a>",
        "<a>\u0001</a>",
        "<a>&#0;</a>",
        "<a b='1' b='2'/>"
      })
  void attacks_and_malformed_documents_are_refused(String document) {
    refused(document.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void the_depth_is_limited() {
    refused("<a>".repeat(100_000).getBytes(StandardCharsets.UTF_8));
    refused(("<a>".repeat(50) + "</a>".repeat(50)).getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void the_number_of_elements_is_limited() {
    refused(("<a>" + "<b/>".repeat(300_000) + "</a>").getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void any_number_of_escaped_characters_is_parsed() {
    int count = 400_000;
    assertThat(read("<a>" + "&amp;".repeat(count) + "</a>").text()).isEqualTo("&".repeat(count));
    assertThat(read("<a>" + "&#38;".repeat(count) + "</a>").text()).isEqualTo("&".repeat(count));
    var keys = read("<a>" + "<b>&lt;&gt;&apos;&quot;</b>".repeat(10_000) + "</a>").all("b");
    assertThat(keys).hasSize(10_000).allMatch(key -> key.text().equals("<>'\""));
  }

  @Test
  void only_utf8_is_accepted() {
    refused(new byte[] {'<', 'a', '>', (byte) 0xC0, (byte) 0xAF, '<', '/', 'a', '>'});
    refused("<a>x</a>".getBytes(StandardCharsets.UTF_16));
  }

  @Test
  void unknown_children_are_refused() {
    assertThatThrownBy(() -> read("<a><b/><c/></a>").only("b")).isInstanceOf(S3Exception.class);
    assertThatThrownBy(() -> read("<a><b>1</b><b>2</b></a>").optional("b"))
        .isInstanceOf(S3Exception.class);
  }

  @Property(tries = 500)
  void whatever_is_written_is_read_back_by_the_jdks_own_parser(@ForAll String text)
      throws Exception {
    // Characters outside XML are excluded here; their escaped form is tested below.
    var legal = new StringBuilder();
    text.codePoints()
        .filter(c ->
            c >= 0x20 && c != 0x7F && !(c >= 0xD800 && c < 0xE000) && c != 0xFFFE && c != 0xFFFF)
        .forEach(legal::appendCodePoint);
    var bytes = XmlWriter.document("Root", 8).text("Key", legal.toString()).close("Root").bytes();
    var parsed =
        DocumentBuilderFactory.newInstance()
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(new String(bytes, StandardCharsets.UTF_8))));
    assertThat(parsed.getDocumentElement().getTextContent()).isEqualTo(legal.toString());
  }

  private static final List<String> PROLOGS =
      List.of(
          "",
          "\uFEFF",
          "<?xml version='1.0'?>\r\n",
          "<?xml version=\"1.0\" encoding=\"utf-8\" standalone=\"yes\" ?>",
          "<?xml version='1.0' encoding='UTF8'?>",
          "<?xml version='1.0' encoding='us-ascii'?>",
          " \n<!-- a -->\n");

  private static final List<String> TEXTS =
      List.of(
          "x",
          " ",
          "\r\n",
          "\t",
          "&lt;",
          "&#65;",
          "&#x1F600;",
          "<![CDATA[<&]]>",
          "<!-- c -->",
          "]]",
          "\"'");

  private static final List<String> ATTRIBUTES =
      List.of("", " ", " a='&quot;1'", " xmlns='urn:x'", " xmlns:s='urn:y' s:b=\"2\"", "\n");

  /** Returns an element with text or children, in one of the many forms that XML has for it. */
  private static String element(Random random, int depth) {
    var name = Character.toString('a' + random.nextInt(3));
    if (random.nextInt(4) == 0) {
      name = "p:" + name;
    }
    var content = new StringBuilder();
    int count = random.nextInt(4);
    boolean hasChildren = depth < 4 && random.nextBoolean();
    for (int i = 0; i < count; i++) {
      content.append(
          hasChildren
              ? element(random, depth + 1) + (random.nextBoolean() ? "\n <!-- -->" : "")
              : TEXTS.get(random.nextInt(TEXTS.size())));
    }
    var start = "<" + name + (depth == 0 ? " xmlns:p='urn:p'" : "") + pick(random, ATTRIBUTES);
    return content.isEmpty() && random.nextBoolean()
        ? start + "/>"
        : start + ">" + content + "</" + name + (random.nextBoolean() ? " " : "") + ">";
  }

  private static String pick(Random random, List<String> texts) {
    return texts.get(random.nextInt(texts.size()));
  }

  private static XmlElement tree(Element element) {
    var children = new ArrayList<XmlElement>();
    for (var node = element.getFirstChild(); node != null; node = node.getNextSibling()) {
      if (node instanceof Element child) {
        children.add(tree(child));
      }
    }
    var text = children.isEmpty() ? element.getTextContent() : "";
    return new XmlElement(element.getLocalName(), text, children, Optional.empty());
  }

  @Property(tries = 300)
  void the_jdks_dom_parser_reads_the_same(@ForAll long seed) throws Exception {
    var random = new Random(seed);
    var prolog = pick(random, PROLOGS);
    var document = element(random, 0);
    var factory = DocumentBuilderFactory.newDefaultNSInstance();
    var expected =
        factory
            .newDocumentBuilder()
            .parse(new InputSource(new StringReader(document)))
            .getDocumentElement();
    assertThat(read(prolog + document)).isEqualTo(tree(expected));
  }

  @Test
  void characters_outside_xml_are_escaped() {
    var bytes = XmlWriter.plain(8).text("Key", "a\u0001\r\n\uFFFE\uD800<").bytes();
    assertThat(new String(bytes, StandardCharsets.UTF_8))
        .endsWith("<Key>a&#x1;&#xd;&#xa;&#xfffe;&#xd800;&lt;</Key>");
  }
}
