package ninebark.storagenode.trust;

import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.storagenode.text.Texts;

/** The role of a process in the cluster. */
public enum ProcessRole {
  /** Serves S3. */
  GATEWAY,
  /** Holds a replica of the index. */
  INDEX,
  /** Serves disks. */
  STORAGE;

  public static final Set<ProcessRole> ALL = Set.of(values());

  public String label() {
    return Texts.lowerCase(name());
  }

  public static Optional<ProcessRole> parse(String label) {
    return Arrays.stream(values()).filter(role -> role.label().equals(label)).findFirst();
  }

  /**
   * Reads labels that are separated by commas, or the word {@code all}.
   *
   * @throws IllegalArgumentException for any other text
   */
  public static Set<ProcessRole> parseAll(String labels) {
    if (labels.equals("all")) {
      return ALL;
    }
    return Arrays.stream(labels.split(",", -1))
        .map(label ->
            parse(label.strip())
                .orElseThrow(() ->
                    new IllegalArgumentException(
                        "roles: found '%s', expected all, or some of gateway, index and storage"
                            .formatted(label))))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns a text that {@link #parseAll} reads. */
  public static String describe(Set<ProcessRole> roles) {
    return roles.stream().sorted().map(ProcessRole::label).collect(Collectors.joining(","));
  }
}
