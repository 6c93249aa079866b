package ninebark.deploy.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Renders the Helm chart with different settings. {@code deploy/package/test chart} runs the chart
 * on a Kubernetes.
 */
@Tag("soak")
class ChartValuesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  @TempDir static Path folder;
  private static Path chart;

  @BeforeAll
  static void packChart() throws Exception {
    chart = folder.resolve("ninebark");
    var _ = run("cp", "-r", "package/chart", chart.toString());
    var description = chart.resolve("Chart.yaml");
    Files.writeString(description, Files.readString(description).replace("@VERSION@", "1.0.0"));
  }

  private static String run(String... command) throws Exception {
    return Program.run(new ProcessBuilder(command), TIMEOUT);
  }

  private static String render(String settings) throws Exception {
    var _ = run("helm", "lint", "--strict", "--quiet", "--set", settings, chart.toString());
    return run("helm", "template", "store", "--set", settings, chart.toString());
  }

  @Test
  void openshift_chooses_the_user() throws Exception {
    assertThat(
            run("helm", "template", "--api-versions", "security.openshift.io/v1", chart.toString()))
        .contains("runAsNonRoot")
        .doesNotContain("runAsUser");
  }

  @Test
  void values_reach_the_objects_of_kubernetes() throws Exception {
    assertThat(
            render(
                "existingClaims.data=old,existingClaims.disks={one,two},nodeSelector.disk=ssd,"
                    + "imagePullSecrets[0].name=registry,tolerations[0].key=storage,"
                    + "extraEnv[0].name=NINEBARK_JAVA_OPTS,extraEnv[0].value=-Xmx2g,"
                    + "ingress.console.host=example.org,ingress.console.path=/admin"))
        .contains("{claimName: old}", "{claimName: two}", "- /disks/1", "runAsUser: 10001")
        .contains("nodeSelector: {\"disk\":\"ssd\"}", "[{\"name\":\"registry\"}]")
        .contains("[{\"key\":\"storage\"}]", "- path: /admin", "console: /admin")
        .contains("- {\"name\":\"NINEBARK_JAVA_OPTS\",\"value\":\"-Xmx2g\"}")
        .doesNotContain("accessModes", "PodDisruptionBudget", "sizeLimit");
    assertThat(render("zones={a,b,c},userId=null,clusterSecret=mine"))
        .contains("kind: PodDisruptionBudget", "\"name\":\"mine\"")
        .doesNotContain("runAsUser", "kind: Secret");
  }

  @Test
  void values_that_would_lose_a_store_or_its_protection_are_refused() {
    assertThatThrownBy(() -> render("azs[0].name=a")).hasMessageContaining("by an empty one");
    assertThatThrownBy(() -> render("zones={a,b}")).hasMessageContaining("expected 3 or more");
    assertThatThrownBy(() -> render("zones={a,b,c},existingClaims.data=old"))
        .hasMessageContaining("claims of its own");
  }

  @Test
  void a_zone_can_have_several_pods_if_kubernetes_tells_them_their_zone() throws Exception {
    var settings = "zones={a,b,c},podsPerZone=3";
    assertThat(
            run(
                "helm",
                "template",
                "store",
                "--kube-version=1.35.0",
                "--set",
                settings,
                chart.toString()))
        .contains(
            "replicas: 9",
            "store-8.store-peers",
            "--az=$(ZONE)",
            "minDomains: 3",
            "- topologyKey: kubernetes.io/hostname");
    assertThatThrownBy(() ->
            run("helm", "template", "--kube-version=1.34.0", "--set", settings, chart.toString()))
        .hasMessageContaining("Kubernetes 1.35");
    assertThat(render("zones={a,b,c},podsPerZone=null"))
        .contains(
            "replicas: 3", "node ok-to-stop", "node maintenance start", "node maintenance end")
        .doesNotContain("ZONE", "topologySpreadConstraints");
  }
}
