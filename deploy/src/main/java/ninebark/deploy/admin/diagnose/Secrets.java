package ninebark.deploy.admin.diagnose;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import ninebark.storagenode.text.Texts;
import tools.jackson.databind.JsonNode;

/**
 * The secrets of a process, for removing them from texts. They should not be in any text; this is
 * the second line of defence.
 */
final class Secrets {

  private static final int MIN_LENGTH = 8;

  /** Names of variables and of lines in files with secrets. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?i).*(secret|password|token|credential|root_?key|private|authorization|webhook|jaas|_join).*");

  /** A random key, as files have it. */
  private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/_-]{20,}");

  private final List<String> values;

  private Secrets(Set<String> values) {
    // A secret may be a part of a longer one.
    this.values =
        values.stream()
            .filter(value -> value.length() >= MIN_LENGTH)
            .sorted(Comparator.comparingInt(String::length).reversed())
            .toList();
  }

  /**
   * Finds the secrets in environment variables, settings and files.
   *
   * @param files with keys; missing files are ignored
   */
  static Secrets of(Map<String, String> environment, JsonNode settings, List<Path> files)
      throws IOException {
    var values = new HashSet<String>();
    environment.forEach((name, value) -> {
      if (NAME.matcher(name).matches()) {
        values.add(value);
      }
    });
    var _ = ShownSettings.of(settings, values::add);
    for (var file : files) {
      if (Files.exists(file)) {
        Files.readString(file).lines().forEach(line -> addLine(line, values));
      }
    }
    return new Secrets(values);
  }

  /** Adds the value of a line such as {@code secret-key=...}, or the keys in other lines. */
  private static void addLine(String line, Set<String> values) {
    int separator = line.indexOf('=');
    if (separator < 0) {
      Texts.matches(KEY, line).forEach(key -> values.add(key.group()));
    } else if (NAME.matcher(line.substring(0, separator)).matches()) {
      values.add(line.substring(separator + 1).strip());
    }
  }

  /** Returns a text in which each secret is replaced. */
  String removeFrom(String text) {
    var clean = text;
    for (var value : values) {
      clean = clean.replace(value, ShownSettings.REMOVED);
    }
    return clean;
  }
}
