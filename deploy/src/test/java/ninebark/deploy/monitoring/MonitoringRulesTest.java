package ninebark.deploy.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.PrometheusServer;
import ninebark.deploy.fixture.ShippedMonitoring;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shipped alert rules, tested by Prometheus' own tool. */
@Tag("gate")
class MonitoringRulesTest {
  private static final Path TESTS = Path.of("src/test/resources/monitoring");
  private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");

  @Test
  void each_alert_fires_for_what_it_names_and_not_before() throws Exception {
    ClientTools.require("prometheus", PrometheusServer.isInstalled());
    var now = TESTS.resolve("alerts-test.yaml");
    var later = TESTS.resolve("forecasts-test.yaml");
    var promtool =
        new ProcessBuilder("promtool", "test", "rules", now.toString(), later.toString())
            .redirectErrorStream(true)
            .start();
    var output = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(promtool.waitFor()).as(output).isZero();
    var tests = Files.readString(now) + Files.readString(later);
    assertThat(ALERT.matcher(Files.readString(ShippedMonitoring.RULES)).results())
        .isNotEmpty()
        .allSatisfy(alert -> assertThat(tests).contains('"' + alert.group(1) + '"'));
  }
}
