package ninebark.gateway.services.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.message.Headers;

/**
 * The files of the console's page. Their URLs contain a hash of all of them, so browsers keep them
 * until one changes. Threads: safe.
 */
final class ConsoleFiles {
  /** Paths of all files, before the hash. */
  static final String PREFIX = "/console/files/";

  /** All files beside the page itself. */
  static final List<String> NAMES =
      List.of(
          "access.js",
          "address.js",
          "alerts.js",
          "api.js",
          "app.js",
          "bucket-settings.js",
          "buckets.js",
          "cluster.js",
          "components.js",
          "console.css",
          "decisions.js",
          "destinations.js",
          "disks.js",
          "events.js",
          "folder-actions.js",
          "format.js",
          "groups.js",
          "holder-policies.js",
          "icon.svg",
          "lifecycle-rules.js",
          "lifecycle.js",
          "listing.js",
          "login.js",
          "object.js",
          "objects.js",
          "overview.js",
          "pages.js",
          "policies.js",
          "policy-text.js",
          "preact.js",
          "publish.js",
          "replace-drive.js",
          "replication.js",
          "backup.js",
          "slow-requests.js",
          "uploads.js",
          "users.js");

  private static final String PREACT = "/META-INF/resources/webjars/preact/10.26.4/";

  /** The resources of libraries, by their names here. */
  private static final Map<String, String> LIBRARIES =
      new TreeMap<>(
          Map.of(
              "htm.js", "/META-INF/resources/_static/htm/3.1.1/dist/htm.module.js",
              "preact-core.js", PREACT + "dist/preact.module.js",
              "preact-hooks.js", PREACT + "hooks/dist/hooks.module.js"));

  /** Scripts come from this server only, nothing is loaded from elsewhere, no page may frame it. */
  private static final String POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob: data:;"
          + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  @SuppressWarnings("ArrayRecordComponent")
  private record File(String type, byte[] bytes, byte[] compressed) {}

  private final Map<String, File> files = new TreeMap<>();
  private final File page;
  private final File returnPage;

  ConsoleFiles() {
    var all = new ByteArrayOutputStream();
    for (var name : NAMES) {
      add(name, read(name), all);
    }
    LIBRARIES.forEach((name, resource) -> {
      // Browsers resolve names of packages only with a map, which would be an inline script.
      var text = new String(read(resource), StandardCharsets.UTF_8);
      add(
          name,
          text.replace("from\"preact\"", "from\"./preact-core.js\"")
              .getBytes(StandardCharsets.UTF_8),
          all);
    });
    var hash = Sha256.hex(all.toByteArray()).substring(0, 16);
    var html = new String(read("index.html"), StandardCharsets.UTF_8);
    page = file("index.html", html.replace("HASH", hash).getBytes(StandardCharsets.UTF_8));
    returnPage =
        file(
            "index.html",
            html.replace("console/files/HASH", "files/" + hash).getBytes(StandardCharsets.UTF_8));
  }

  private void add(String name, byte[] bytes, ByteArrayOutputStream all) {
    files.put(name, file(name, bytes));
    all.writeBytes(bytes);
  }

  private static File file(String name, byte[] bytes) {
    var type =
        switch (name.substring(name.lastIndexOf('.') + 1)) {
          case "css" -> "text/css; charset=utf-8";
          case "html" -> "text/html; charset=utf-8";
          case "js" -> "text/javascript; charset=utf-8";
          case "svg" -> "image/svg+xml";
          default -> throw new IllegalArgumentException("unknown type of " + name);
        };
    var compressed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(compressed)) {
      gzip.write(bytes);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return new File(type, bytes, compressed.toByteArray());
  }

  private static byte[] read(String resource) {
    try (var in = ConsoleFiles.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalStateException("missing resource " + resource);
      }
      return in.readAllBytes();
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  /** Sends the page. It is requested each time, because it names the current files. */
  void sendPage(Exchange exchange) {
    send(exchange, page, "no-cache");
  }

  /** Sends the page for {@code /console/openid}, to which a provider returns the browser. */
  void sendReturnPage(Exchange exchange) {
    send(exchange, returnPage, "no-store");
  }

  /** Sends the file that a path below {@link #PREFIX} names; returns false if there is none. */
  boolean send(Exchange exchange, String path) {
    // Files of another version are unknown here, but the page that wants them will be reloaded.
    var file = Optional.ofNullable(files.get(path.substring(path.lastIndexOf('/') + 1)));
    file.ifPresent(found -> send(exchange, found, "public, max-age=31536000, immutable"));
    return file.isPresent();
  }

  private static void send(Exchange exchange, File file, String caching) {
    boolean compressed = exchange.headers().first("accept-encoding").orElse("").contains("gzip");
    var headers =
        Headers.builder()
            .add("content-type", file.type())
            .add("cache-control", caching)
            .add("vary", "accept-encoding")
            .add("content-security-policy", POLICY)
            .add("cross-origin-opener-policy", "same-origin")
            .add("cross-origin-resource-policy", "same-origin")
            .add("referrer-policy", "no-referrer")
            .add("x-content-type-options", "nosniff")
            .add("x-frame-options", "DENY");
    if (compressed) {
      headers.add("content-encoding", "gzip");
    }
    exchange.respond(
        new ResponseHead(200, headers.build()), compressed ? file.compressed() : file.bytes());
  }
}
