package ninebark.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import ninebark.storagenode.fixture.Waiting;
import tools.jackson.databind.json.JsonMapper;

/** The dashboards and alert rules that operators import. */
final class ShippedMonitoring {
  static final Path FOLDER = Path.of("monitoring");
  static final Path RULES = FOLDER.resolve("alerts.yaml");

  /** Metrics without a value in a new cluster, with the reason. Queries for them may be empty. */
  private static final Map<String, String> EMPTY_AT_FIRST =
      Map.of(
          "ninebark_quota_used_ratio",
          "there is no quota",
          "ninebark_tls_certificate_expiry",
          "it does not serve HTTPS",
          "ninebark_index_snapshots_newest",
          "the first snapshot is stored after some seconds",
          "ninebark_check_lost_stripes",
          "the first consistency check begins after two minutes",
          "ninebark_check_finish",
          "the first consistency check begins after two minutes");

  private static final Pattern METRIC = Pattern.compile("\\b(?:up|ninebark_\\w+)\\b(?!\\.)");
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private ShippedMonitoring() {}

  /**
   * Runs all queries until each has a result.
   *
   * @throws AssertionError with the queries that fail or are empty after the timeout
   */
  static void check(PrometheusServer prometheus, Duration timeout) throws Exception {
    Waiting.awaitAsserted(timeout, () -> assertThat(problems(prometheus)).isEmpty());
  }

  private static List<String> problems(PrometheusServer prometheus) throws Exception {
    var problems = new ArrayList<String>();
    try (var files = Files.newDirectoryStream(FOLDER, "*.json")) {
      for (var file : files) {
        for (var panel : JSON.readTree(Files.readString(file)).get("panels")) {
          for (var target : panel.path("targets")) {
            var query =
                target
                    .get("expr")
                    .asString()
                    .replace("$__rate_interval", "1m")
                    .replace("$job", "ninebark");
            run(prometheus, query, file + ", " + panel.get("title").asString(), problems);
          }
        }
      }
    }
    for (var rule : prometheus.rules()) {
      var name = rule.get("name").asString();
      if (!rule.get("health").asString().equals("ok")) {
        problems.add(name + ": " + rule.path("lastError"));
      }
      // An alert is empty while all is well, but the metrics that it needs must exist.
      var metrics = METRIC.matcher(rule.get("query").asString().replaceAll("\"[^\"]*\"", ""));
      while (metrics.find()) {
        run(prometheus, metrics.group(), name, problems);
      }
    }
    return problems;
  }

  private static void run(
      PrometheusServer prometheus, String query, String place, List<String> problems)
      throws InterruptedException {
    try {
      if (prometheus.query(query).isEmpty()
          && EMPTY_AT_FIRST.keySet().stream().noneMatch(query::contains)) {
        problems.add(place + ": no result: " + query);
      }
    } catch (IOException failed) {
      problems.add(place + ": " + failed.getMessage());
    }
  }
}
