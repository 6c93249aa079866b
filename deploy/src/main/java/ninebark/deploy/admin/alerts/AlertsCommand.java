package ninebark.deploy.admin.alerts;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.alerts.AlertEndpoints;
import ninebark.deploy.alerts.AlertsView;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.deploy.setup.config.ReceiverConfig.Kind;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark alerts}: the receivers of alerts. */
@Command(
    name = "alerts",
    description = "Get a message when a drive or a machine fails.",
    synopsisSubcommandLabel = "COMMAND")
public final class AlertsCommand extends CommandGroup {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Command(
      name = "add",
      description = {
        "Add a receiver of alerts, or replace it.",
        "",
        "Its address and its password are stored encrypted. See deploy/docs/operations/ALERTS.md.",
        "",
        "Examples:",
        "  ninebark alerts add me smtp://mail.example.org --to me@example.org --user me --secret-file pw",
        "  ninebark alerts add phone https://ntfy.example.org/my-topic --kind ntfy",
        "  ninebark alerts add alive https://checks.example.org/ping/1234 --kind heartbeat"
      })
  int add(
      @Parameters(paramLabel = "NAME", description = "A name of your choice.") String name,
      @Parameters(
              paramLabel = "URL",
              description =
                  "A web address, or a mail server: smtp:// with STARTTLS, smtps:// with TLS, or smtp+plain:// without either.")
          String url,
      @Option(
              names = "--kind",
              paramLabel = "KIND",
              description = "For a web address: webhook (default), ntfy, slack or heartbeat.")
          Optional<Kind> kind,
      @Option(
              names = "--to",
              paramLabel = "ADDRESSES",
              description = "The mail addresses, separated by commas.")
          Optional<String> to,
      @Option(
              names = "--from",
              paramLabel = "ADDRESS",
              description =
                  "The sender (default: the user if that is an address, or else the first of --to).")
          Optional<String> from,
      @Option(names = "--user", paramLabel = "USER", description = "The user at the mail server.")
          Optional<String> user,
      @Option(
              names = "--secret-file",
              paramLabel = "FILE",
              description =
                  "File with the user's password, the token for ntfy, or the key of a webhook's signatures.")
          Optional<Path> secret,
      @Option(
              names = "--authority",
              paramLabel = "FILE",
              description =
                  "PEM file with the authority of the receiver's certificate (default: the public authorities).")
          Optional<Path> authority,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var chosen = kind.orElse(url.startsWith("http") ? Kind.WEBHOOK : Kind.MAIL);
    var text = AuthorityTrust.text(authority);
    ReceiverConfig receiver;
    try {
      receiver =
          new ReceiverConfig(
              chosen, Optional.of(url), to, from, user, read(secret), text, Optional.empty());
    } catch (IllegalArgumentException refused) {
      throw invalid(Failures.describe(refused));
    }
    return store(server, name, receiver);
  }

  private static Optional<String> read(Optional<Path> file) throws IOException {
    return file.isPresent() ? Optional.of(Files.readString(file.get()).strip()) : Optional.empty();
  }

  private static int store(AdminOptions server, String name, ReceiverConfig receiver)
      throws IOException, InterruptedException {
    return server.print(
        admin ->
            admin.sendSecrets(
                AlertEndpoints.ADD,
                Map.of(AlertEndpoints.NAME, name),
                AdminJson.write(receiver),
                TIMEOUT),
        AlertsView.Reply.class,
        reply -> reply.text() + "\nTry it with 'ninebark alerts test'.\n");
  }

  @Command(name = "test", description = "Send a test message.")
  int test(
      @Parameters(paramLabel = "NAME", arity = "0..1", description = "The receiver (default: all).")
          Optional<String> name,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return post(server, AlertEndpoints.TEST, name);
  }

  @Command(name = "list", description = "Show the receivers, failed deliveries and open incidents.")
  int list(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        admin -> admin.query(AlertEndpoints.LIST, Map.of()), AlertsView.class, AlertsView::text);
  }

  @Command(name = "remove", description = "Remove a receiver, which gets a last message.")
  int remove(
      @Parameters(paramLabel = "NAME", description = "The receiver.") String name,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return post(server, AlertEndpoints.REMOVE, Optional.of(name));
  }

  private static int post(AdminOptions server, String path, Optional<String> name)
      throws IOException, InterruptedException {
    var parameters = name.map(one -> Map.of(AlertEndpoints.NAME, one)).orElse(Map.of());
    return server.print(
        admin -> admin.send(path, parameters, "", TIMEOUT),
        AlertsView.Reply.class,
        reply -> reply.text() + "\n");
  }
}
