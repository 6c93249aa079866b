package ninebark.deploy.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the same calls of MinIO's libraries against MinIO and against the profile {@code minio}.
 * Their results must differ exactly as the users' page says.
 *
 * <p>Each library has a program, whose arguments are the endpoint, the two keys, the length of a
 * streamed body, {@link #COMPARED} and {@link #WITH_MULTIPART}. For each call, it prints a line
 * with the option, the kind of body and the facts of the result, separated by tabs. The first fact
 * is "works" if the right bytes were read back, and the others are headers.
 */
class MinioLibrariesIT {
  private static final Path PAGE = Path.of("docs/reference/MINIO-LIBRARIES.md");
  private static final Path INSTALLED = Path.of("target/minio").toAbsolutePath();
  private static final Path PROGRAMS = Path.of("src/test/resources/minio/options");
  private static final Duration TIMEOUT = Duration.ofMinutes(15);
  private static final int STREAMED_BYTES = Soak.choose(100_000, 11 << 20);
  private static final String KMS_VARIABLE = "MINIO_KMS_SECRET_KEY";
  private static final String KMS_KEY = "named-key:" + "A".repeat(43) + "=";

  /** The headers that calls can set, as opposed to the ids, times and defaults of a server. */
  private static final String COMPARED =
      "^(cache-control|expires|content-(type|encoding|disposition|language|range)"
          + "|x-amz-(meta|object-lock|tagging|storage-class|website"
          + "|server-side-encryption(: aws|-customer)))";

  /**
   * The options that are also tried with a large body of known length. The libraries for Go and
   * JavaScript send even a short stream as a multipart upload.
   */
  private static final String WITH_MULTIPART = Soak.choose("^(no option|SSE-S3|if absent)$", ".");

  private record Library(String name, String installed, List<String> command) {}

  private record Call(String option, String body) {}

  private static final List<Library> LIBRARIES =
      List.of(
          new Library("minio-go", "go/options", List.of(INSTALLED + "/go/options")),
          new Library(
              "minio-js", "js/node_modules/minio", List.of("node", PROGRAMS + "/options.cjs")),
          new Library(
              "minio-py",
              "python/bin/python",
              List.of(INSTALLED + "/python/bin/python", PROGRAMS + "/options.py")));

  @TempDir Path folder;

  /** Without TLS, the libraries sign their bodies, and cannot use SSE-C. */
  static List<String> schemes() {
    return Soak.choose(List.of("https"), List.of("https", "http"));
  }

  @ParameterizedTest
  @MethodSource("schemes")
  void the_page_explains_every_difference(String scheme) throws Exception {
    ClientTools.require("minio", MinioServer.isInstalled("minio"));
    LIBRARIES.forEach(
        each -> ClientTools.require(each.name, Files.exists(INSTALLED.resolve(each.installed))));
    boolean isSecure = scheme.equals("https");
    var home = folder.resolve("minio");
    var variables = Map.of(KMS_VARIABLE, KMS_KEY);
    var options =
        StoreProcess.Options.PLAIN.within(
            List.of("env", "NINEBARK_PROFILE=minio", KMS_VARIABLE + "=" + KMS_KEY));
    try (var minio =
            isSecure
                ? MinioServer.startWithHttps(home, variables)
                : MinioServer.start(home, scheme, variables);
        var store =
            StoreProcess.start(
                folder.resolve("data"),
                isSecure ? options.with("--certs-dir", home + "/certs") : options)) {
      var readyLine = "API: " + store.endpoint();
      Await.await(
          TIMEOUT, () -> store.log().contains(readyLine) && store.output().contains(readyLine));
      var found = new TreeSet<String>();
      for (var library : LIBRARIES) {
        var theirs =
            run(
                library,
                minio.endpoint(),
                MinioServer.ACCESS_KEY,
                MinioServer.SECRET_KEY,
                minio.certificate());
        var ours =
            run(
                library,
                store.endpoint(),
                StoreProcess.ACCESS_KEY,
                StoreProcess.SECRET_KEY,
                minio.certificate());
        found.addAll(differences(library, theirs, ours));
      }
      if (isSecure) {
        assertThat(found).containsExactlyInAnyOrderElementsOf(explained());
      } else {
        assertThat(found).isSubsetOf(explained());
      }
    }
  }

  private static Map<Call, List<String>> run(
      Library library, URI endpoint, String accessKey, String secretKey, Path authority)
      throws Exception {
    var command = new ArrayList<>(library.command);
    command.addAll(
        List.of(
            "" + endpoint, accessKey, secretKey, "" + STREAMED_BYTES, COMPARED, WITH_MULTIPART));
    var program = new ProcessBuilder(command);
    program.environment().put("NODE_PATH", INSTALLED + "/js/node_modules");
    if (endpoint.getScheme().equals("https")) {
      program.environment().put("SSL_CERT_FILE", "" + authority);
      program.environment().put("NODE_EXTRA_CA_CERTS", "" + authority);
    }
    return Program.run(program, TIMEOUT)
        .lines()
        .filter(line -> line.contains("\t"))
        .map(line -> List.of(line.split("\t", -1)))
        .collect(
            Collectors.toMap(
                cells -> new Call(cells.get(0), cells.get(1)),
                cells -> cells.subList(2, cells.size())));
  }

  /** Returns the rows of the page's table, without their reasons. */
  private static List<String> differences(
      Library library, Map<Call, List<String>> theirs, Map<Call, List<String>> ours) {
    assertThat(ours.keySet()).isEqualTo(theirs.keySet());
    assertThat(ours.get(new Call("put no option", "multipart"))).startsWith("works");
    var rows = new ArrayList<String>();
    theirs.forEach((call, atMinio) -> {
      var here = ours.get(call);
      System.out.println(
          String.join(
              "\t", library.name, call.option, call.body, atMinio.getFirst(), here.getFirst()));
      // No application relies on the code with which MinIO refuses what works here.
      var ofMinio =
          here.getFirst().equals("works")
              ? only(atMinio, here).replaceFirst("^error .*", "error")
              : only(atMinio, here);
      if (!Set.copyOf(atMinio).equals(Set.copyOf(here))) {
        rows.add(
            "| %s | %s | %s | %s |"
                .formatted(library.name, call.option, ofMinio, only(here, atMinio)));
      }
    });
    return rows;
  }

  /** Returns the facts that distinguish a result from the other server's. */
  private static String only(List<String> facts, List<String> others) {
    if (!facts.getFirst().equals(others.getFirst())) {
      return facts.getFirst();
    }
    var own = facts.stream().filter(fact -> !others.contains(fact)).sorted().toList();
    return own.isEmpty() ? "no header" : "`" + String.join("`, `", own) + "`";
  }

  private static List<String> explained() throws IOException {
    var page = Files.readString(PAGE);
    var rows = new ArrayList<String>();
    for (var line : page.lines().filter(each -> each.startsWith("| minio-")).toList()) {
      int reason = line.lastIndexOf('|', line.length() - 2) + 1;
      assertThat(page)
          .as("the reason of %s", line)
          .contains("- **" + line.substring(reason, line.length() - 1).strip() + ".** ");
      rows.add(line.substring(0, reason));
    }
    return rows;
  }
}
