package ninebark.gateway.protocol.document;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlWriter;
import ninebark.metadata.ChangeFeed;

/**
 * A replication configuration as the index stores it. S3's ARN of a destination names a bucket, but
 * no store. So the ARNs of the targets that were meant are stored in lines before the XML document.
 *
 * @param targets ARNs of the targets that rules name as {@code arn:aws:s3:::BUCKET}
 * @param xml the document as the client sent it, with generated IDs for rules that had none
 */
public record StoredReplication(List<String> targets, String xml) {
  private static final String S3_ARN = "arn:aws:s3:::";

  public StoredReplication {
    targets = List.copyOf(targets);
  }

  /** Reads what {@link #text} has written. Never use it for the document of a client. */
  public static StoredReplication of(String text) {
    var targets = new ArrayList<String>();
    int from = 0;
    while (text.startsWith(ChangeFeed.REPLICATION, from)) {
      int end = text.indexOf('\n', from);
      targets.add(text.substring(from, end));
      from = end + 1;
    }
    return new StoredReplication(targets, text.substring(from));
  }

  public String text() {
    return targets.stream().map(arn -> arn + "\n").collect(Collectors.joining()) + xml;
  }

  /** Returns the rules, whose destinations are the ARNs of targets. */
  public ReplicationDocument document() {
    return ReplicationDocument.parse(DocumentKind.read(xml), this::target);
  }

  /** Returns the rules as they were written. */
  public List<XmlElement> elements() {
    return DocumentKind.read(xml).all("Rule");
  }

  /**
   * Returns a valid document in which each rule has an ID, as S3 stores it. A generated ID depends
   * only on its rule, so that putting the same document again changes nothing.
   */
  public static String withIds(String xml) {
    var root = DocumentKind.read(xml);
    if (root.all("Rule").stream().noneMatch(StoredReplication::lacksId)) {
      return xml;
    }
    var written = XmlWriter.document(root.name(), xml.length() + 256);
    for (var element : root.children()) {
      if (element.name().equals("Rule") && lacksId(element)) {
        var content = XmlWriter.plain(256).element(element).bytes();
        written.open("Rule").text("ID", UUID.nameUUIDFromBytes(content).toString());
        element.children().stream()
            .filter(child -> !child.name().equals("ID"))
            .forEach(written::element);
        written.close("Rule");
      } else {
        written.element(element);
      }
    }
    return written.close(root.name()).string();
  }

  private static boolean lacksId(XmlElement rule) {
    return rule.optional("ID").orElse("").isEmpty();
  }

  /** Returns the ARN of the target that a destination means. */
  public String target(String destination) {
    return namedByBucket(destination, targets).stream().findFirst().orElse(destination);
  }

  /** Returns the ARNs of those targets whose bucket a destination names as S3 does. */
  public static List<String> namedByBucket(String destination, Collection<String> targets) {
    return targets.stream()
        .filter(arn -> destination.equals(S3_ARN + arn.substring(arn.lastIndexOf(':') + 1)))
        .toList();
  }
}
