package ninebark.deploy.clients;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.Profile;
import ninebark.deploy.setup.minio.MinioVariables;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends requests as clients build them by hand, to MinIO and to the profile {@code minio}. Each is
 * a valid request with one change. Wherever MinIO succeeds, Ninebark must give the same result, or
 * the users' page must explain the difference.
 *
 * <p>A result consists of the response, and of the responses to further requests that read what the
 * request did. So a success with another effect is a difference too.
 */
@Tag("gate")
class MutatedRequestsTest {
  private static final Path PAGE = Path.of("docs/reference/MINIO-REQUESTS.md");
  private static final Path REQUESTS = Path.of("src/test/resources/minio/requests.txt");
  private static final String KMS_KEY = "named-key:" + "A".repeat(43) + "=";

  /** The changes that concern the signature, which is verified alike for all operations. */
  private static final Pattern OF_SIGNATURE =
      Pattern.compile("(host|x-amz-date|x-amz-content-sha256) .*");

  private static final String WITH_ALL_CHANGES =
      Soak.choose("GetObject|DeleteObjects|UploadPart", ".*");

  /** The operations without a request, for the reasons that the page gives. */
  private static final Pattern NOT_COMPARED =
      Pattern.compile(
          ".*(Abac|Analytics|Annotation|Cors|DefaultStorageClass|Inventory|Metadata|Metrics"
              + "|OwnershipControls|PublicAccessBlock|Replication|Resource|Tiering|Website).*"
              + "|PutBucket(Accelerate|Logging|RequestPayment).*|(Compare|Restore|Store)Versions"
              + "|CreateSession|GetObjectTorrent|GetPart|ListDirectoryBuckets|RenameObject"
              + "|ListenBucketNotification|PostObject|RestoreObject|SelectObjectContent"
              + "|UpdateObjectEncryption|WriteGetObjectResponse");

  /** The headers that requests can influence, as opposed to the ids and times of a server. */
  private static final Pattern HEADER =
      Pattern.compile(
          "(?im)^(cache-control|expires|content-(?:type|encoding|disposition|language|range)|etag"
              + "|access-control-allow-origin|x-amz-(?:meta|object-lock|tagging|storage-class)[^:]*)"
              + ": *([^\r]*)");

  /** The same for the elements of documents. */
  private static final Pattern ELEMENT =
      Pattern.compile(
          "<(Key|Value|Prefix|Size|ObjectSize|ETag|PartNumber|IsTruncated|KeyCount|IsLatest|Status"
              + "|Mode|Days|ObjectLockEnabled|IsPublic|Permission|SSEAlgorithm|Payer)>([^<]+)<");

  @TempDir Path folder;

  /**
   * A block of the file of requests.
   *
   * @param request the one to change
   */
  private record Scenario(List<String> before, String request, List<String> after) {
    static Scenario of(List<String> lines) {
      int at = lines.indexOf(lines.stream().filter(line -> line.startsWith("* ")).findAny().get());
      return new Scenario(
          lines.subList(0, at), lines.get(at).substring(2), lines.subList(at + 1, lines.size()));
    }

    RawRequest sample() {
      return new RawRequest(request.replaceAll("\\{([a-z]+)}", "$1"));
    }
  }

  /**
   * @param outcome the status, and the code of an error
   * @param facts what the responses say
   */
  private record Result(String operation, String change, String outcome, List<String> facts) {}

  /**
   * A row of the page's table. Its cells list alternatives, in which a star stands for any text.
   */
  private record Row(String changes, String operations, String outcome) {
    boolean explains(Result ours, String found) {
      return matches(changes, ours.change)
          && matches(operations.replace("all", "*"), ours.operation)
          && matches(outcome, found);
    }

    private static boolean matches(String cell, String text) {
      return Arrays.stream(cell.replace("`", "").split(", ", -1))
          .anyMatch(each -> text.matches(Pattern.quote(each).replace("*", "\\E.*\\Q")));
    }
  }

  private static List<List<String>> blocks() throws IOException {
    var text = Files.readString(REQUESTS).replaceAll("(?m)^#.*\n", "").strip();
    return Arrays.stream(text.split("\n\n", -1)).map(block -> block.lines().toList()).toList();
  }

  @Test
  void each_operation_has_a_request_or_is_known_to_have_none() throws IOException {
    assertThat(blocks().stream().skip(1).map(each -> Scenario.of(each).sample().operation()))
        .hasSameElementsAs(
            Arrays.stream(S3Operation.values())
                .filter(each -> !NOT_COMPARED.matcher(each.label()).matches())
                .toList());
  }

  @Test
  void the_page_explains_every_difference() throws Exception {
    ClientTools.require("minio", MinioServer.isInstalled("minio"));
    try (var minio =
            MinioServer.start(
                folder.resolve("minio"), "http", Map.of("MINIO_KMS_SECRET_KEY", KMS_KEY));
        var store = startStore();
        var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var atMinio = threads.submit(() -> new Client(minio.endpoint().getPort()).run());
      var ours = new Client(store.address().getPort()).run();
      compare(atMinio.get(), ours);
    }
  }

  private Store startStore() throws Exception {
    var variables =
        MinioVariables.read(
            Map.of(
                Profile.VARIABLE,
                "minio",
                "MINIO_ADDRESS",
                "127.0.0.1:0",
                "MINIO_CONSOLE_ADDRESS",
                "127.0.0.1:0",
                "MINIO_ROOT_USER",
                MinioServer.ACCESS_KEY,
                "MINIO_ROOT_PASSWORD",
                MinioServer.SECRET_KEY));
    var config =
        ConfigFile.override(
            variables.configure(Profile.MINIO.defaults()),
            Map.of("data", folder.resolve("data").toString()),
            "test");
    return Store.start(config, variables.environment(), TestStore::fail);
  }

  private static void compare(List<Result> atMinio, List<Result> atNinebark) throws IOException {
    var rows = rows();
    var unused = new ArrayList<>(rows);
    var unexplained = new ArrayList<String>();
    int successes = 0;
    int differences = 0;
    for (int i = 0; i < atMinio.size(); i++) {
      var theirs = atMinio.get(i);
      var ours = atNinebark.get(i);
      assertThat(ours.outcome).as("%s", ours).matches("[234].*|501.*");
      if (!theirs.outcome.startsWith("2")) {
        assertThat(theirs.change).as("the change of %s", theirs).isNotEqualTo("nothing");
        continue;
      }
      successes++;
      if (!theirs.equals(ours)) {
        differences++;
        boolean hasOtherFacts = ours.outcome.startsWith("2") && !ours.facts.equals(theirs.facts);
        var found = hasOtherFacts ? "other result" : ours.outcome;
        var reasons = rows.stream().filter(row -> row.explains(ours, found)).toList();
        unused.removeAll(reasons);
        if (reasons.isEmpty()) {
          unexplained.add(
              "| %s | %s | %s | MinIO: %s %s, Ninebark: %s"
                  .formatted(
                      ours.change,
                      ours.operation,
                      found,
                      theirs.outcome,
                      only(theirs, ours),
                      only(ours, theirs)));
        }
      }
    }
    System.out.printf(
        "%d requests, %d succeed at MinIO, %d of those differ%n%s%n",
        atMinio.size(), successes, differences, String.join("\n", unexplained));
    assertThat(unexplained).as("differences that %s does not explain", PAGE).isEmpty();
    assertThat(unused).as("rows of %s that are no longer true", PAGE).isEmpty();
  }

  private static List<String> only(Result one, Result other) {
    return one.facts.stream().filter(fact -> !other.facts.contains(fact)).toList();
  }

  private static List<Row> rows() throws IOException {
    var page = Files.readString(PAGE);
    var rows = new ArrayList<Row>();
    var table = page.substring(page.indexOf("## Differences"));
    for (var line : table.lines().filter(each -> each.startsWith("| `")).toList()) {
      var cells = line.split(" ?\\| ?", -1);
      assertThat(page).as("the reason of %s", line).contains("- **" + cells[4] + ".** ");
      rows.add(new Row(cells[1], cells[2], cells[3]));
    }
    return rows;
  }

  /** Sends all requests to one server. Threads: one. */
  private static final class Client {
    private static final Map<String, Pattern> CAPTURED =
        Map.of(
            "{upload}", Pattern.compile("<UploadId>([^<]+)<"),
            "{version}", Pattern.compile("(?i)x-amz-version-id: (\\S+)"));

    private final int port;
    private final Map<String, String> values =
        new HashMap<>(Map.of("{etag}", "841a2d689ad86bd1611447453c22c6fc"));
    private int nameCount;

    Client(int port) {
      this.port = port;
    }

    List<Result> run() throws Exception {
      var blocks = blocks();
      prepare(blocks.getFirst());
      var results = new ArrayList<Result>();
      for (var block : blocks.subList(1, blocks.size())) {
        var scenario = Scenario.of(block);
        var operation = scenario.sample().operation().label();
        for (var change : scenario.sample().changes().entrySet()) {
          if (OF_SIGNATURE.matcher(change.getKey()).matches()
              && !operation.matches(WITH_ALL_CHANGES)) {
            continue;
          }
          if (change.getKey().equals("nothing") || !scenario.request.matches("(GET|HEAD) .*")) {
            prepare(scenario.before);
          }
          var response = send(scenario.request, change.getValue());
          var facts = new ArrayList<>(facts(response));
          for (var line : response.startsWith("HTTP/1.1 2") ? scenario.after : List.<String>of()) {
            var later = send(line, _ -> {});
            facts.add("then " + outcome(later));
            facts(later).forEach(fact -> facts.add("then " + fact));
          }
          results.add(new Result(operation, change.getKey(), outcome(response), facts));
        }
      }
      return results;
    }

    private void prepare(List<String> lines) throws Exception {
      values.put("{n}", "name-%05d".formatted(nameCount++));
      for (var line : lines) {
        assertThat(send(line, _ -> {})).as(line).startsWith("HTTP/1.1 2");
      }
    }

    private String send(String line, Consumer<RawRequest> change) throws Exception {
      var text = line;
      for (var value : values.entrySet()) {
        text = text.replace(value.getKey(), value.getValue());
      }
      var body = text.substring(text.indexOf("| > ") + 4).getBytes(ISO_8859_1);
      var md5 = Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
      var request = new RawRequest(text.replace("{md5}", md5));
      change.accept(request);
      var response = request.send(port, MinioServer.ACCESS_KEY, MinioServer.SECRET_KEY);
      CAPTURED.forEach((name, pattern) -> {
        var found = pattern.matcher(response);
        if (response.startsWith("HTTP/1.1 2") && found.find()) {
          values.put(name, found.group(1));
        }
      });
      return response;
    }

    private static String outcome(String response) {
      var code = Pattern.compile("<Error>.*<Code>(\\w+)<").matcher(response);
      return response.substring(9, 12) + (code.find() ? " " + code.group(1) : "");
    }

    /** Returns what a successful response says, in a form that hides differences of spelling. */
    private static List<String> facts(String response) {
      if (!response.startsWith("HTTP/1.1 2")) {
        return List.of();
      }
      var parts = response.split("\r\n\r\n", 2);
      boolean isObject = parts[0].toLowerCase(Locale.ROOT).contains("\nlast-modified:");
      var facts =
          HEADER
              .matcher(parts[0])
              .results()
              .map(each -> each.group(1).toLowerCase(Locale.ROOT) + ": " + each.group(2))
              .filter(each -> isObject || !each.startsWith("content-type"))
              .collect(Collectors.toCollection(ArrayList::new));
      if (parts[1].contains("<")) {
        ELEMENT
            .matcher(parts[1])
            .results()
            .forEach(it -> facts.add(it.group(1) + "=" + it.group(2)));
      } else if (!parts[1].isEmpty()) {
        facts.add("body " + parts[1]);
      }
      return facts.stream()
          .map(fact -> Headers.text(fact).replaceAll("&#34;|&quot;", "\"").replace(".000Z", "Z"))
          .map(fact -> fact.replace("etag: ", "ETag=").replace("=TRUE", "=true"))
          .distinct()
          .sorted()
          .toList();
    }
  }
}
