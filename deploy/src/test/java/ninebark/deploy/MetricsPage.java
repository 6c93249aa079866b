package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.storagenode.fixture.Waiting;

/**
 * The table of all metrics in {@code METRICS-LIST.md}. It is compared with the metrics of a
 * cluster; {@code -Dninebark.metrics=write} writes it.
 */
final class MetricsPage {
  private static final Path FILE = Path.of("docs/reference/METRICS-LIST.md");
  private static final String BEGIN = "| metric | type | labels | meaning |\n|---|---|---|---|\n";
  private static final Pattern ROW = Pattern.compile("\\| `(ninebark_\\w+)` \\|.*");
  private static final Pattern SAMPLE = Pattern.compile("(ninebark_\\w+?)(?:\\{(.*)})? \\S+");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"(?:[^\"\\\\]|\\\\.)*\"");

  /** Metrics that a new cluster does not export, with the reason. */
  private static final Map<String, String> EXPORTED_LATER =
      Map.of(
          "ninebark_quota_used_ratio",
          "there is no quota",
          "ninebark_tls_certificate_expiry_timestamp_seconds",
          "it does not serve HTTPS",
          "ninebark_lifecycle_actions_total",
          "no rule has acted",
          "ninebark_lifecycle_bytes_total",
          "no rule has acted",
          "ninebark_lifecycle_refused_total",
          "no rule has acted");

  private MetricsPage() {}

  /** Returns the names of all documented metrics. */
  static Collection<String> names() throws IOException {
    return rows(Files.readString(FILE)).keySet();
  }

  /**
   * Compares the page with the metrics of processes with different roles, until they are equal.
   * Some metrics exist only after the first status was collected.
   *
   * @param metrics returns them in the text format of Prometheus
   */
  static void check(Callable<? extends Collection<String>> metrics, Duration timeout)
      throws Exception {
    var page = Files.readString(FILE);
    var documented = rows(page);
    var last = new AtomicReference<Map<String, String>>();
    var _ =
        Waiting.holdsWithin(
            timeout,
            () -> {
              last.set(exported(metrics.call(), documented));
              return documented.equals(last.get());
            });
    var exported = last.get();
    if (System.getProperty("ninebark.metrics", "").equals("write")) {
      int begin = page.indexOf(BEGIN) + BEGIN.length();
      int end = page.indexOf("\n\n", begin - 1);
      Files.writeString(
          FILE,
          page.substring(0, begin)
              + String.join("\n", exported.values())
              + (end < 0 ? "\n" : page.substring(end)));
      return;
    }
    assertThat(documented)
        .as("METRICS-LIST.md and the metrics; -Dninebark.metrics=write updates the page")
        .isEqualTo(exported);
  }

  /** Returns the rows of all exported metrics, and of those that are exported later. */
  private static Map<String, String> exported(
      Collection<String> metrics, Map<String, String> documented) {
    var exported = new TreeMap<String, String>();
    metrics.forEach(text -> exported.putAll(exported(text)));
    for (var later : EXPORTED_LATER.keySet()) {
      if (documented.containsKey(later)) {
        exported.putIfAbsent(later, documented.get(later));
      }
    }
    return exported;
  }

  private static Map<String, String> rows(String page) {
    return page.lines()
        .map(ROW::matcher)
        .filter(row -> row.matches())
        .collect(
            Collectors.toMap(row -> row.group(1), row -> row.group(), (a, _) -> a, TreeMap::new));
  }

  /** Returns the rows of the metrics in a text. */
  private static Map<String, String> exported(String text) {
    var help = new TreeMap<String, String>();
    var types = new TreeMap<String, String>();
    var labels = new TreeMap<String, TreeSet<String>>();
    for (var line : text.lines().toList()) {
      var words = line.split(" ", 4);
      if (line.startsWith("# HELP ninebark_")) {
        help.put(words[2], words[3].strip());
      } else if (line.startsWith("# TYPE ninebark_")) {
        types.put(words[2], words[3]);
      } else {
        var sample = SAMPLE.matcher(line);
        if (sample.matches()) {
          var names = labels.computeIfAbsent(sample.group(1), _ -> new TreeSet<>());
          LABEL
              .matcher(sample.group(2) == null ? "" : sample.group(2))
              .results()
              .map(label -> label.group(1))
              .filter(label -> !label.equals("le"))
              .forEach(names::add);
        }
      }
    }
    var rows = new TreeMap<String, String>();
    types.forEach(
        (name, type) -> {
          boolean isMaximum =
              name.endsWith("_max") && types.containsKey(name.substring(0, name.length() - 4));
          if (!isMaximum) {
            var ofSamples = labels.containsKey(name) ? name : name + "_count";
            rows.put(
                name,
                "| `%s` | %s | %s | %s |"
                    .formatted(
                        name,
                        type,
                        String.join(", ", labels.getOrDefault(ofSamples, new TreeSet<>())),
                        help.get(name)));
          }
        });
    return rows;
  }
}
