package ninebark.metadata;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The times at which settings of a bucket were last changed or removed. With them, two sites end
 * with the same settings: those that were changed later. Immutable.
 *
 * <p>The index keeps them as a document of the bucket, with a line for each setting: {@code cors
 * 2026-12-24T18:30:00Z}.
 *
 * @param byKind by the kinds of the settings' documents. Settings that are as they were when the
 *     bucket was created have none
 */
public record SettingTimes(Map<String, Instant> byKind) {
  /** Name of the document. It is not among the names of the bucket's documents. */
  public static final DocumentName DOCUMENT = DocumentName.of("ninebark-setting-times");

  /** The kinds of settings that are no documents. */
  public static final String LOCK = "object-lock";

  public static final String QUOTA = "quota";

  /** The last change of the rules. The kind of their document has the start of replication. */
  public static final String REPLICATION_RULES = "replication-rules";

  /** Beginning of the kinds of documents by which the store itself remembers something. */
  private static final String OWN = "ninebark-";

  public SettingTimes {
    byKind = Map.copyOf(byKind);
  }

  /** Returns the kind of the setting that a command changes, if it has a time. */
  public static Optional<String> kindOf(Command.ChangeSetting command) {
    return switch (command) {
      case Command.SetLockSettings _ -> Optional.of(LOCK);
      case Command.SetQuota _ -> Optional.of(QUOTA);
      case Command.SetNotifications _ -> Optional.of(DocumentName.NOTIFICATION.kind());
      case Command.PutDocument put -> kindOf(put.name());
      case Command.DeleteDocument delete -> kindOf(delete.name());
    };
  }

  /**
   * Returns the kind of the setting that a document contains; empty if it has no time: those of
   * kinds with several documents, and what the store itself remembers.
   */
  public static Optional<String> kindOf(DocumentName name) {
    return name.id().isEmpty() && !name.kind().startsWith(OWN)
        ? Optional.of(name.kind())
        : Optional.empty();
  }

  /** Returns the time of a setting's last change. */
  public Instant of(String kind) {
    return byKind.getOrDefault(kind, Instant.EPOCH);
  }

  /** Returns the times after a change. */
  public SettingTimes with(String kind, Instant changed) {
    var times = new TreeMap<>(byKind);
    times.put(kind, changed);
    return new SettingTimes(times);
  }

  /** Returns the text of the document. */
  public String text() {
    return new TreeMap<>(byKind)
        .entrySet().stream()
            .map(each -> each.getKey() + " " + each.getValue() + "\n")
            .collect(Collectors.joining());
  }

  /** Reads the document of a bucket; one without changed settings has none. */
  public static SettingTimes parse(Optional<String> document) {
    return new SettingTimes(
        document.stream()
            .flatMap(String::lines)
            .map(line -> line.split(" ", 2))
            .collect(Collectors.toMap(line -> line[0], line -> Instant.parse(line[1]))));
  }
}
