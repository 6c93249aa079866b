package ninebark.deploy.admin.watch;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLDecoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import ninebark.deploy.admin.client.GatewayOptions;
import ninebark.deploy.setup.text.Terminal;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.xml.XmlReader;
import ninebark.gateway.protocol.document.S3Event;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Shows the changes in a bucket while they happen. */
@Command(
    name = "watch",
    description = {
      "Show the changes in a bucket while they happen.",
      "",
      "After a lost connection, it goes on where it stopped. With --position it also does so after"
          + " its own end, for up to a day; that changes are missing is said.",
      "",
      "Examples:",
      "  ninebark bucket watch s3://photos/2026/",
      "  ninebark bucket watch s3://photos --json --position photos.position | ./make-thumbnails",
      ""
    })
public final class WatchCommand implements Callable<Integer> {
  private static final String SCHEME = "s3://";
  private static final JsonMapper JSON = new JsonMapper();
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration RETRY = Duration.ofSeconds(1);

  private static final String GAP =
      "changes are missing here, because they are no longer kept: list the bucket to find them";

  private static final String EVENTS =
      Stream.of(S3Event.values())
          .map(event -> "events=" + PercentCoding.encode("s3:" + event.label()))
          .reduce((first, next) -> first + "&" + next)
          .orElseThrow();

  @Parameters(
      paramLabel = "s3://BUCKET[/PREFIX]",
      description = "The bucket, and the beginning of the names of the objects.")
  private String address;

  @Option(
      names = "--position",
      paramLabel = "FILE",
      description = "Go on after the last change in this file, and save each printed one there.")
  private Optional<Path> file = Optional.empty();

  @Option(names = "--json", description = "Print a JSON line for each change, with S3's record.")
  private boolean json;

  @Mixin private GatewayOptions gateway;
  @Spec private CommandSpec spec;

  /** The position of the last line that was received. */
  private Optional<String> position = Optional.empty();

  private boolean isConnected;

  /** The file of the position cannot be written, which another attempt would not change. */
  private static final class UnsavedPositionException extends IOException {
    private static final long serialVersionUID = 1;

    private UnsavedPositionException(Path file, IOException cause) {
      super(
          file
              + ": the position cannot be saved: "
              + (cause instanceof NoSuchFileException
                  ? "its folder is missing"
                  : Failures.describe(cause)),
          cause);
    }
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!address.startsWith(SCHEME) || address.length() == SCHEME.length()) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          "expected s3://BUCKET or s3://BUCKET/PREFIX, found '" + address + "'");
    }
    if (file.isPresent() && Files.exists(file.get())) {
      position = Optional.of(Files.readString(file.get()).strip());
    }
    while (true) {
      try {
        follow();
      } catch (UnsavedPositionException unsaved) {
        throw unsaved;
      } catch (IOException | UncheckedIOException lost) {
        // The first request must succeed. Later, the server may restart.
        if (!isConnected) {
          throw lost;
        }
      }
      Thread.sleep(Backoff.withJitter(RETRY));
    }
  }

  /** Prints changes until the server ends the response. */
  private void follow() throws IOException, InterruptedException {
    int slash = address.indexOf('/', SCHEME.length());
    var bucket = address.substring(SCHEME.length(), slash < 0 ? address.length() : slash);
    var prefix = slash < 0 ? "" : address.substring(slash + 1);
    var target =
        "/"
            + PercentCoding.encode(bucket)
            + "?"
            + EVENTS
            + "&prefix="
            + PercentCoding.encode(prefix)
            + position.map(last -> "&after=" + PercentCoding.encode(last)).orElse("");
    var key = gateway.key();
    try (var server = gateway.connect()) {
      var response =
          server.send(
              at ->
                  key.request(
                      "s3",
                      "GET",
                      URI.create(at.getScheme() + "://" + at.getRawAuthority() + target),
                      Headers.EMPTY,
                      new byte[0]),
              TIMEOUT,
              new WebClient.Streamed<>(HttpResponse.BodyHandlers.ofLines()));
      try (var lines = response.body()) {
        if (response.statusCode() != 200) {
          // Errors of the server end; missing rights do not.
          isConnected &= response.statusCode() >= 500;
          var error = XmlReader.read(String.join("\n", lines.toList()).getBytes(UTF_8));
          throw new IOException(
              "s3://" + bucket + ": " + error.optional("Message").orElse("no message"));
        }
        isConnected = true;
        for (var line : (Iterable<String>) lines::iterator) {
          print(line);
        }
      }
    }
  }

  private void print(String line) throws IOException {
    JsonNode event;
    try {
      event = JSON.readTree(line);
    } catch (JacksonException incomplete) {
      throw new IOException("the connection was lost within a line", incomplete);
    }
    boolean isGap = event.has("Event");
    if (isGap || !event.get("Records").isEmpty()) {
      var out = spec.commandLine().getOut();
      out.println(json ? line : isGap ? GAP : text(event.get("Records").get(0)));
      out.flush();
    }
    position = Optional.of(event.get("Position").asString());
    if (file.isPresent()) {
      save(file.get(), position.get());
    }
  }

  private static void save(Path file, String position) throws UnsavedPositionException {
    var next = file.resolveSibling(file.getFileName() + ".new");
    try {
      Files.writeString(next, position + "\n");
      var _ = Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException failure) {
      throw new UnsavedPositionException(file, failure);
    }
  }

  private static String text(JsonNode event) {
    var object = event.get("s3").get("object");
    return "%s  %-32s  %9s  %s"
        .formatted(
            event.get("eventTime").asString(),
            event.get("eventName").asString().substring("s3:".length()),
            object.has("size") ? Amounts.bytes(object.get("size").asLong()) : "-",
            Terminal.printable(URLDecoder.decode(object.get("key").asString(), UTF_8)));
  }
}
