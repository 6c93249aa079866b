package ninebark.deploy.admin.diagnose;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import tools.jackson.databind.json.JsonMapper;

/**
 * The admin endpoint {@code GET /diagnose?seconds=...}, with the content of a support bundle.
 *
 * @param version of this build
 * @param secretFiles files with secrets, which are removed from the bundle
 * @param endpoints the other admin endpoints, some of which are in the bundle
 */
public record DiagnoseEndpoints(
    String version,
    NinebarkConfig config,
    Map<String, String> environment,
    List<Path> secretFiles,
    Supplier<String> metrics,
    Map<String, AdminEndpoint> endpoints,
    AtomicBoolean isBusy) {
  static final String PATH = "/diagnose";
  static final String SECONDS = "seconds";
  static final int MAX_SECONDS = 60;

  /** The admin endpoints in the bundle, by file name. */
  private static final Map<String, String> INCLUDED =
      Map.of(
          "status.json", "/status",
          "requests.json", "/status/requests",
          "slow-requests.json", "/explain/requests",
          "scrub.json", "/scrub",
          "durability.json", "/durability/live");

  private static final int MAX_TEXT_LENGTH = 4 << 20;
  private static final JsonMapper JSON = new JsonMapper();

  public DiagnoseEndpoints(
      String version,
      NinebarkConfig config,
      Map<String, String> environment,
      List<Path> secretFiles,
      Supplier<String> metrics,
      Map<String, AdminEndpoint> endpoints) {
    this(
        version,
        config,
        Map.copyOf(environment),
        List.copyOf(secretFiles),
        metrics,
        Map.copyOf(endpoints),
        new AtomicBoolean());
  }

  /** Returns the endpoint by its path. */
  public Map<String, AdminEndpoint> endpoint() {
    return Map.of(PATH, AdminEndpoint.get(AdminAction.DIAGNOSE, this::diagnose));
  }

  private Response diagnose(Request request) throws IOException {
    int seconds = request.number(SECONDS, 0, MAX_SECONDS, 0);
    if (isBusy.getAndSet(true)) {
      return Response.error(409, "another support bundle is being made");
    }
    try {
      var profile =
          seconds == 0 ? new byte[0] : FlightRecording.record(Duration.ofSeconds(seconds));
      return Response.json(new Bundle(texts(), Base64.getEncoder().encodeToString(profile)));
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("the server is stopping");
    } finally {
      isBusy.set(false);
    }
  }

  private Map<String, String> texts() throws IOException {
    var settings = JSON.readTree(AdminJson.write(config));
    var all = new LinkedHashMap<String, String>();
    all.put("versions.json", AdminJson.write(Versions.now(version)));
    all.put("config.json", AdminJson.write(ShownSettings.of(settings, _ -> {})));
    for (var endpoint : INCLUDED.entrySet()) {
      all.put(endpoint.getKey(), text(endpoint.getValue()));
    }
    all.put("metrics.txt", metrics.get());
    all.put("threads.txt", threads());
    all.put("log.txt", RecentLog.read());
    var secrets = Secrets.of(environment, settings, secretFiles);
    all.replaceAll((_, text) ->
        secrets.removeFrom(text.substring(Math.max(0, text.length() - MAX_TEXT_LENGTH))));
    return all;
  }

  /** Returns the content of another admin endpoint, or why there is none. */
  private String text(String path) {
    return Optional.ofNullable(endpoints.get(path))
        .map(endpoint -> {
          try {
            return endpoint.handler().handle(new Request(QueryParameters.NONE, "", "")).text();
          } catch (IOException | RuntimeException unavailable) {
            return "not available: " + Failures.describe(unavailable) + "\n";
          }
        })
        .orElseThrow(() -> new IllegalStateException("no endpoint " + path));
  }

  /** Returns the stack traces of all threads, also of virtual ones. */
  private static String threads() throws IOException {
    var folder = Files.createTempDirectory("ninebark");
    var file = folder.resolve("threads.txt");
    try {
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
          .dumpThreads(file.toString(), HotSpotDiagnosticMXBean.ThreadDumpFormat.TEXT_PLAIN);
      return Files.readString(file);
    } finally {
      Files.deleteIfExists(file);
      Files.delete(folder);
    }
  }

  /** The versions and the machine of this process. */
  private record Versions(
      Instant at,
      String ninebark,
      String java,
      String system,
      int processors,
      long maxHeapBytes,
      Instant started,
      List<String> jvmArguments) {
    static Versions now(String version) {
      var jvm = ManagementFactory.getRuntimeMXBean();
      return new Versions(
          Instant.now(),
          version,
          jvm.getVmVendor() + " " + Runtime.version(),
          System.getProperty("os.name")
              + " "
              + System.getProperty("os.version")
              + " "
              + System.getProperty("os.arch"),
          Runtime.getRuntime().availableProcessors(),
          Runtime.getRuntime().maxMemory(),
          Instant.ofEpochMilli(jvm.getStartTime()),
          jvm.getInputArguments().stream().map(ShownSettings::ofOption).toList());
    }
  }
}
