package ninebark.deploy.alerts;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.gateway.events.destination.Destination;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;

/** Delivers one message to one receiver, and keeps no connection open. Threads: safe. */
final class AlertSender {
  static final Duration TIMEOUT = Duration.ofSeconds(30);
  static final int MAX_RESPONSE_BYTES = 256 << 10;
  private static final int MAX_REASON_LENGTH = 300;

  /** ntfy turns a message of more than 4,096 bytes into an attachment, or refuses it. */
  private static final int MAX_NTFY_LENGTH = 3_000;

  /** The JDK's words for a certificate whose authority it does not trust. */
  private static final String UNKNOWN_AUTHORITY = "unable to find valid certification path";

  private record Slack(String text) {}

  private record Ntfy(String topic, String title, String message, int priority) {}

  private AlertSender() {}

  /** Returns why the receiver may not have the message, without any secret; empty on success. */
  static Optional<String> send(ReceiverConfig to, Alert alert) {
    try {
      switch (to.kind()) {
        case MAIL -> MailSender.send(to, alert);
        case WEBHOOK -> post(to, to.url().orElseThrow(), alert, alert);
        case SLACK -> post(to, to.url().orElseThrow(), alert, forSlack(alert));
        case NTFY -> post(to, to.uri().resolve(".").toString(), alert, forNtfy(to, alert));
        case HEARTBEAT -> call(to);
        case COMMAND -> run(to.command().orElseThrow(), alert);
      }
      return Optional.empty();
    } catch (IOException | GeneralSecurityException | RuntimeException failure) {
      var reason = Failures.describe(failure);
      var path = to.url().map(_ -> to.uri().getRawPath()).filter(text -> text.length() > 1);
      for (var secret : List.of(to.secret(), path, to.url().map(_ -> to.uri().getRawQuery()))) {
        reason = secret.orElse("").isEmpty() ? reason : reason.replace(secret.get(), "...");
      }
      return Optional.of(
          reason.contains(UNKNOWN_AUTHORITY)
              ? "its certificate is from an unknown authority; if that is a private authority, add the receiver again with that authority's certificate, in the console or with 'ninebark alerts add --authority'"
              : Alert.line(reason, MAX_REASON_LENGTH));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return Optional.of("the server is stopping");
    }
  }

  private static Slack forSlack(Alert alert) {
    var text = "*" + alert.title() + "*\n" + alert.text();
    return new Slack(text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;"));
  }

  private static Ntfy forNtfy(ReceiverConfig to, Alert alert) {
    return new Ntfy(
        Pattern.compile(".*/").matcher(to.uri().getPath()).replaceFirst(""),
        alert.title(),
        alert.text().substring(0, Math.min(alert.text().length(), MAX_NTFY_LENGTH)),
        switch (alert.level()) {
          case OK -> 3;
          case WARNING -> 4;
          case CRITICAL -> 5;
        });
  }

  private static void post(ReceiverConfig to, String url, Alert alert, Record body)
      throws IOException, InterruptedException {
    boolean hasToken = to.kind() == ReceiverConfig.Kind.NTFY && to.secret().isPresent();
    var config =
        new DestinationConfig(
            url,
            Optional.empty(),
            Optional.empty(),
            to.secret(),
            to.authority(),
            hasToken ? Map.of("authorization", "bearer") : Map.of());
    try (var destination = new Destination(config)) {
      var _ = destination.send(alert.id(), "", AdminJson.write(body).getBytes(UTF_8));
    }
  }

  private static void call(ReceiverConfig to)
      throws IOException, GeneralSecurityException, InterruptedException {
    var tls =
        to.authority().isPresent()
            ? Optional.of(DestinationConfig.tls(to.authority()))
            : Optional.<SSLContext>empty();
    try (var client = new WebClient(AddressRule.DECLARED, tls, TIMEOUT, MAX_RESPONSE_BYTES)) {
      int status =
          client
              .send(
                  HttpRequest.newBuilder(to.uri()), TIMEOUT, HttpResponse.BodyHandlers.discarding())
              .statusCode();
      if (status / 100 != 2) {
        throw new IOException("responded with status " + status);
      }
    }
  }

  private static void run(List<String> command, Alert alert)
      throws IOException, InterruptedException {
    var builder =
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    // The server's environment may hold its keys.
    var environment = builder.environment();
    environment.keySet().retainAll(List.of("PATH", "HOME", "LANG"));
    environment.put("ALERT_TYPE", alert.type().name().toLowerCase(Locale.ROOT));
    environment.put("ALERT_LEVEL", alert.level().name().toLowerCase(Locale.ROOT));
    environment.put("ALERT_TITLE", alert.title());
    environment.put("ALERT_TEXT", alert.text());
    var process = builder.start();
    try {
      process.getOutputStream().close();
      if (!process.waitFor(TIMEOUT)) {
        throw new IOException("the command did not end within " + TIMEOUT.toSeconds() + " s");
      }
      if (process.exitValue() != 0) {
        throw new IOException("the command ended with exit code " + process.exitValue());
      }
    } finally {
      if (process.isAlive()) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
      }
    }
  }
}
