package ninebark.deploy.durability;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import ninebark.erasure.checksum.Sha256;
import ninebark.erasure.durability.Misconception;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.services.admin.AdminJson;

/**
 * Serves the page of the durability lab at {@code /lab} of the admin listener, and passes all other
 * requests on. The page needs no login: it contains nothing of the store, whose numbers the console
 * puts into the address.
 *
 * <p>Threads: safe.
 */
public record LabPage(HttpService others) implements HttpService {
  private static final String PATH = "/lab";

  /** Each file uses only those before it. */
  private static final List<String> SCRIPTS =
      List.of(
          "model.js",
          "simulation.js",
          "settings.js",
          "charts.js",
          "views.js",
          "map.js",
          "clock.js",
          "parity.js",
          "decision.js",
          "lesson.js",
          "page.js");

  /** Assembles the page at the first visit, so that no start waits for it. */
  private static final class Assembled {
    static final String SCRIPT =
        "\n'use strict';\nconst MISTAKES = %s;\nconst PLANNED = %s;\n\n%s"
            .formatted(
                AdminJson.write(Misconception.all()).strip().replace("<", "\\u003c"),
                read("plans.json").strip(),
                SCRIPTS.stream().map(LabPage::read).collect(Collectors.joining("\n")));

    static final String HTML =
        read("page.html")
            .replace("@STYLE@", "\n" + read("page.css"))
            .replace("@EXERCISES@", "\n" + read("exercises.html"))
            .replace("@SCRIPT@", SCRIPT);

    /**
     * The sandbox keeps the page away from the console's session, which has the same origin. The
     * dialog for printing counts as a modal.
     */
    static final String POLICY =
        "default-src 'none'; script-src 'sha256-%s'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; sandbox allow-scripts allow-modals"
            .formatted(
                Base64.getEncoder()
                    .encodeToString(
                        HexFormat.of()
                            .parseHex(Sha256.hex(SCRIPT.getBytes(StandardCharsets.UTF_8)))));
  }

  /** Returns the page as one file that loads nothing else. */
  public static String html() {
    return Assembled.HTML;
  }

  private static String read(String name) {
    try (var in = LabPage.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IllegalStateException("missing resource " + name);
      }
      // Browsers hash the script with Unix line ends, whatever the checkout has.
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }

  @Override
  public void serve(Exchange exchange) {
    boolean isRead = exchange.method().equals("GET") || exchange.isHead();
    if (!isRead || !exchange.target().path().equals(PATH)) {
      others.serve(exchange);
      return;
    }
    var headers =
        Headers.builder()
            .add("content-type", "text/html; charset=utf-8")
            .add("cache-control", "no-cache")
            .add("content-security-policy", Assembled.POLICY)
            .add("referrer-policy", "no-referrer")
            .add("x-content-type-options", "nosniff");
    exchange.respond(
        new ResponseHead(200, headers.build()), html().getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    return others.reject(rejection, message);
  }
}
