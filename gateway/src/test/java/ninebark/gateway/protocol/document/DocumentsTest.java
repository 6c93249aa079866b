package ninebark.gateway.protocol.document;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class DocumentsTest {
  private static final List<DocumentKind<?>> KINDS =
      List.of(PublicAccessBlock.KIND, ObjectOwnership.KIND, TagSet.KIND);

  private static Object parse(String kind, String text) {
    return KINDS.stream()
        .filter(each -> each.name().kind().equals(kind))
        .findFirst()
        .orElseThrow()
        .parser()
        .apply(text);
  }

  private static String refusal(Runnable parsing) {
    try {
      parsing.run();
      return "taken";
    } catch (S3Exception refused) {
      return refused.error().code();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "publicAccessBlock|<PublicAccessBlockConfiguration/>",
        "publicAccessBlock|<PublicAccessBlockConfiguration><BlockPublicAcls>TRUE</BlockPublicAcls></PublicAccessBlockConfiguration>",
        "ownershipControls|<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>",
        "tagging|<Tagging><TagSet/></Tagging>",
        "tagging|<Tagging><TagSet><Tag><Key>größe _.:/=+-@</Key><Value/></Tag></TagSet></Tagging>"
      })
  void valid_documents_are_accepted_with_and_without_namespace(String kind, String text) {
    var _ = parse(kind, text);
    int end = text.indexOf(text.indexOf('>') == text.indexOf("/>") + 1 ? "/>" : ">");
    var _ =
        parse(
            kind,
            "<?xml version=\"1.0\"?>\n"
                + text.substring(0, end)
                + " xmlns=\""
                + XmlWriter.NAMESPACE
                + "\""
                + text.substring(end));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "publicAccessBlock|<PublicAccessBlock/>|MalformedXML",
        "publicAccessBlock|<PublicAccessBlockConfiguration><Block>true</Block></PublicAccessBlockConfiguration>|MalformedXML",
        "publicAccessBlock|<PublicAccessBlockConfiguration><BlockPublicAcls>yes</BlockPublicAcls></PublicAccessBlockConfiguration>|MalformedXML",
        "publicAccessBlock|<PublicAccessBlockConfiguration><BlockPublicAcls/></PublicAccessBlockConfiguration>|MalformedXML",
        "publicAccessBlock|<PublicAccessBlockConfiguration>true</PublicAccessBlockConfiguration>|MalformedXML",
        "publicAccessBlock|<PublicAccessBlockConfiguration><BlockPublicAcls>true</BlockPublicAcls><BlockPublicAcls>true</BlockPublicAcls></PublicAccessBlockConfiguration>|MalformedXML",
        "ownershipControls|<OwnershipControls/>|MalformedXML",
        "ownershipControls|<OwnershipControls><Rule><ObjectOwnership>Nobody</ObjectOwnership></Rule></OwnershipControls>|MalformedXML",
        "ownershipControls|<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>|MalformedXML",
        "tagging|<Tagging/>|MalformedXML",
        "tagging|<Tagging><TagSet><Tag><Key>a</Key></Tag></TagSet></Tagging>|MalformedXML",
        "tagging|<Tagging><TagSet><Tag><Key/><Value/></Tag></TagSet></Tagging>|InvalidTag",
        "tagging|<Tagging><TagSet><Tag><Key>a,b</Key><Value/></Tag></TagSet></Tagging>|InvalidTag",
        "tagging|<Tagging><TagSet><Tag><Key>aws:a</Key><Value/></Tag></TagSet></Tagging>|InvalidTag",
        "tagging|<Tagging><TagSet><Tag><Key>a</Key><Value>{</Value></Tag></TagSet></Tagging>|InvalidTag",
        "tagging|<Tagging><TagSet><Tag><Key>a</Key><Value/></Tag><Tag><Key>a</Key><Value/></Tag></TagSet></Tagging>|InvalidTag"
      })
  void invalid_documents_are_refused_with_the_code_of_s3(String kind, String text, String code) {
    assertThat(refusal(() -> parse(kind, text))).isEqualTo(code);
  }

  @ParameterizedTest
  @CsvSource({"50,taken", "51,BadRequest"})
  void a_bucket_has_up_to_50_tags(int count, String expected) {
    var tags =
        IntStream.range(0, count)
            .mapToObj(each -> "<Tag><Key>k" + each + "</Key><Value>v</Value></Tag>")
            .collect(Collectors.joining());
    assertThat(refusal(() -> parse("tagging", "<Tagging><TagSet>" + tags + "</TagSet></Tagging>")))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"128,256,taken", "129,1,InvalidTag", "1,257,InvalidTag"})
  void keys_and_values_of_tags_have_maximum_lengths(int key, int value, String expected) {
    assertThat(
            refusal(() -> {
              var _ = TagSet.checked("k".repeat(key), "v".repeat(value));
            }))
        .isEqualTo(expected);
  }

  @Test
  void a_tag_set_survives_writing_and_parsing() {
    var tags = new TagSet(List.of(new Tag("a", "1"), new Tag("b", "")));
    assertThat(TagSet.KIND.parser().apply(tags.text())).isEqualTo(tags);
  }

  @ParameterizedTest
  @EnumSource
  void ownership_survives_writing_and_parsing(ObjectOwnership ownership) {
    assertThat(ObjectOwnership.KIND.parser().apply(ownership.text())).isEqualTo(ownership);
  }

  @Test
  void a_public_access_block_survives_writing_and_parsing() {
    for (int bits = 0; bits < 16; bits++) {
      var block =
          new PublicAccessBlock((bits & 1) > 0, (bits & 2) > 0, (bits & 4) > 0, (bits & 8) > 0);
      assertThat(PublicAccessBlock.KIND.parser().apply(block.text())).isEqualTo(block);
    }
  }

  private static final String TIERING =
      "<IntelligentTieringConfiguration><Id>i</Id><Status>Enabled</Status>"
          + "<Tiering><Days>90</Days><AccessTier>ARCHIVE_ACCESS</AccessTier></Tiering>"
          + "</IntelligentTieringConfiguration>";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "<Id>i</Id>|<Id>i</Id>|taken",
        "<Id>i</Id>|<Id>i</Id><Filter><Prefix>a</Prefix></Filter>|taken",
        "<Id>i</Id>|<Id>i</Id><Filter><And><Prefix>a</Prefix></And></Filter>|MalformedXML",
        "<Id>i</Id>|<Id>other</Id>|InvalidArgument",
        "<Id>i</Id>|<Id>a b</Id>|InvalidArgument",
        "<Id>i</Id>|<Id>i</Id><More/>|MalformedXML",
        "<Id>i</Id>|<!-- none -->|MalformedXML",
        "<Days>90</Days>|<Days>89</Days>|InvalidArgument",
        "<Days>90</Days>|<Days>731</Days>|InvalidArgument",
        "ARCHIVE_ACCESS|DEEP_ARCHIVE_ACCESS|InvalidArgument",
        "ARCHIVE_ACCESS|FREEZER|MalformedXML"
      })
  void tiering_configurations_are_parsed(String from, String to, String code) {
    assertThat(refusal(() -> TieringDocument.FAMILY.check(TIERING.replace(from, to), "i")))
        .isEqualTo(code);
  }

  @Test
  void a_document_that_is_not_xml_is_malformed() {
    for (var kind : KINDS) {
      assertThatThrownBy(() -> kind.parser().apply("{}"))
          .isInstanceOfSatisfying(
              S3Exception.class,
              refused -> assertThat(refused.error().code()).isEqualTo("MalformedXML"));
    }
  }
}
