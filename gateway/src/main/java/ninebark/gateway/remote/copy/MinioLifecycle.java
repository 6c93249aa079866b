package ninebark.gateway.remote.copy;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.http.xml.XmlWriter;

/**
 * Translates lifecycle rules of MinIO, which can delete all versions of an object at once. Pure.
 *
 * @param document the same rules without this, as S3 knows them
 * @param lost ids of the rules that thus keep old versions
 */
record MinioLifecycle(String document, List<String> lost) {
  /** In an Expiration: deletes all versions of an object that has expired. */
  private static final String ALL_VERSIONS = "ExpiredObjectAllVersions";

  /** In a rule: deletes all versions of an object that was deleted days ago. */
  private static final String AFTER_DELETION = "DelMarkerExpiration";

  /** Parts of a rule that are no actions. */
  static final List<String> DESCRIPTION = List.of("ID", "Status", "Filter", "Prefix");

  static boolean isNeeded(String document) {
    return document.contains(ALL_VERSIONS) || document.contains(AFTER_DELETION);
  }

  /**
   * @param hasVersions false if each object has one version, so that the usual action deletes all
   */
  static MinioLifecycle translate(String document, boolean hasVersions) {
    var lost = new ArrayList<String>();
    var writer = XmlWriter.document("LifecycleConfiguration", 2 * document.length());
    boolean isEmpty = true;
    for (var rule : XmlReader.read(document.getBytes(StandardCharsets.UTF_8)).all("Rule")) {
      var parts = new ArrayList<XmlElement>();
      boolean keepsVersions = false;
      for (var part : rule.children()) {
        boolean isAfterDeletion = part.name().equals(AFTER_DELETION);
        keepsVersions |=
            isAfterDeletion
                || part.optional(ALL_VERSIONS).filter("true"::equalsIgnoreCase).isPresent();
        if (!isAfterDeletion) {
          parts.add(part);
        }
      }
      if (keepsVersions && hasVersions) {
        lost.add("rule " + rule.optional("ID").orElse("without an ID"));
      }
      if (parts.stream().anyMatch(part -> !DESCRIPTION.contains(part.name()))) {
        isEmpty = false;
        writer.open("Rule");
        parts.forEach(part -> write(part, writer));
        writer.close("Rule");
      }
    }
    return new MinioLifecycle(isEmpty ? "" : writer.close("LifecycleConfiguration").string(), lost);
  }

  private static void write(XmlElement part, XmlWriter writer) {
    if (part.child(ALL_VERSIONS).isEmpty()) {
      writer.element(part);
      return;
    }
    writer.open(part.name());
    part.children().stream()
        .filter(child -> !child.name().equals(ALL_VERSIONS))
        .forEach(writer::element);
    writer.close(part.name());
  }
}
