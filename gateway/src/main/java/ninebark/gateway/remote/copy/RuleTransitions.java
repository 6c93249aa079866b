package ninebark.gateway.remote.copy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.http.xml.XmlWriter;

/**
 * Finds and removes the transitions of a lifecycle document. An empty text is no document. Pure.
 */
final class RuleTransitions {
  private RuleTransitions() {}

  /** Returns a new set with the storage classes or tiers that the rules name. */
  static SortedSet<String> classes(String document) {
    return rules(document).stream()
        .flatMap(rule -> rule.children().stream())
        .flatMap(part -> part.optional("StorageClass").stream())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Returns the document without the transitions to some classes, and without rules that then do
   * nothing.
   */
  static String without(String document, Set<String> classes) {
    var writer = XmlWriter.document("LifecycleConfiguration", 2 * document.length());
    boolean isEmpty = true;
    for (var rule : rules(document)) {
      var parts =
          rule.children().stream()
              .filter(part -> part.optional("StorageClass").filter(classes::contains).isEmpty())
              .toList();
      if (parts.stream().anyMatch(part -> !MinioLifecycle.DESCRIPTION.contains(part.name()))) {
        isEmpty = false;
        writer.open("Rule");
        parts.forEach(writer::element);
        writer.close("Rule");
      }
    }
    return isEmpty ? "" : writer.close("LifecycleConfiguration").string();
  }

  private static List<XmlElement> rules(String document) {
    return document.isBlank()
        ? List.of()
        : XmlReader.read(document.getBytes(StandardCharsets.UTF_8)).all("Rule");
  }
}
