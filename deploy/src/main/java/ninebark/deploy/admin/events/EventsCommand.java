package ninebark.deploy.admin.events;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.setup.text.PastMoment;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.events.notification.EventReplay;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark bucket events}: destinations of notifications. */
@Command(
    name = "events",
    description = "Show, declare and test the destinations of notifications.",
    synopsisSubcommandLabel = "COMMAND")
public final class EventsCommand extends CommandGroup {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @Command(
      name = "add",
      description = {
        "Declare a destination for all gateways, or change it.",
        "",
        "Buckets can then notify it. The password is stored encrypted.",
        "",
        "Examples:",
        "  ninebark bucket events add uploads amqps://rabbit-1 --topic uploads --user ninebark"
            + " --secret-file password",
        "  ninebark bucket events add thumbnails https://thumbnails.example.org/events"
      })
  int add(
      @Parameters(paramLabel = "NAME", description = "The name in its ARN.") String name,
      @Parameters(
              paramLabel = "URL",
              description =
                  "The address, which begins with https://, kafka://, nats://, amqps://, mqtts://,"
                      + " rediss://, sqs+https:// or sns+https://.")
          String url,
      @Option(
              names = "--topic",
              paramLabel = "TOPIC",
              description = "The topic, subject, queue or stream there.")
          Optional<String> topic,
      @Option(names = "--user", paramLabel = "USER", description = "The user, or the access key.")
          Optional<String> user,
      @Option(
              names = "--secret-file",
              paramLabel = "FILE",
              description = "File with the password, or with the key of a web server's signatures.")
          Optional<Path> secret,
      @Option(
              names = "--authority",
              paramLabel = "FILE",
              description =
                  "PEM file with the certificate of the destination's authority (default: the public authorities).")
          Optional<Path> authority,
      @Option(
              names = "--property",
              paramLabel = "KEY=VALUE",
              description =
                  "A setting of Kafka's producer. For a web server: max-records=N, or authorization=bearer to send the secret as a token.")
          Map<String, String> properties,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    DestinationConfig config;
    try {
      config =
          new DestinationConfig(
              url,
              topic,
              user,
              read(secret),
              AuthorityTrust.text(authority),
              Optional.ofNullable(properties).orElse(Map.of()));
    } catch (IllegalArgumentException refused) {
      throw invalid(Failures.describe(refused));
    }
    return store(server, name, config);
  }

  private static Optional<String> read(Optional<Path> file) throws IOException {
    return file.isPresent() ? Optional.of(Files.readString(file.get()).strip()) : Optional.empty();
  }

  private static int store(AdminOptions server, String name, DestinationConfig config)
      throws IOException, InterruptedException {
    var document = AdminJson.write(config);
    return server.print(
        to ->
            to.sendSecrets(
                EventEndpoints.ADD, Map.of(EventEndpoints.NAME, name), document, TIMEOUT),
        EventsView.Reply.class,
        reply -> reply.text() + "\n");
  }

  @Command(
      name = "remove",
      description = "Remove a destination that 'bucket events add' has declared.")
  int remove(
      @Parameters(paramLabel = "NAME", description = "The name in its ARN.") String name,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(EventEndpoints.REMOVE, Map.of(EventEndpoints.NAME, name)),
        EventsView.Reply.class,
        _ -> name + ": removed\n");
  }

  @Command(name = "status", description = "Show all destinations, and how far they are behind.")
  int status(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(EventEndpoints.STATE, Map.of()), EventsView.class, EventsView::text);
  }

  @Command(name = "test", description = "Send a test event, and show the reply.")
  int test(
      @Parameters(paramLabel = "ARN", description = "The destination.") String arn,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(EventEndpoints.TEST, Map.of(EventEndpoints.ARN, arn)),
        EventsView.Reply.class,
        reply -> reply.text() + "\n");
  }

  @Command(
      name = "replay",
      description = {
        "Send the events of existing objects again, for a destination that has lost them.",
        "",
        "Each object that was written since then gets an ObjectCreated event, if a rule of the"
            + " bucket selects it.",
        "",
        "Example:",
        "  ninebark bucket events replay photos arn:minio:sqs::uploads:kafka --from '2 d ago'"
      })
  int replay(
      @Parameters(paramLabel = "BUCKET", description = "The bucket.") String bucket,
      @Parameters(paramLabel = "ARN", description = "The destination.") String arn,
      @Option(
              names = "--from",
              required = true,
              paramLabel = "TIME",
              description =
                  "The beginning: '10 min ago', '2 d ago', or a time such as 2026-12-24T18:30:00.")
          String from,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    Instant begin;
    try {
      begin = PastMoment.parse(from, Instant.now());
    } catch (IllegalArgumentException malformed) {
      throw invalid("--from: " + Failures.describe(malformed));
    }
    long sent = 0;
    var after = Optional.of("");
    while (after.isPresent()) {
      var parameters =
          Map.of(
              EventEndpoints.BUCKET,
              bucket,
              EventEndpoints.ARN,
              arn,
              EventEndpoints.FROM,
              begin.toString(),
              EventEndpoints.AFTER,
              after.get());
      var part =
          server.fetch(
              to -> to.send(EventEndpoints.REPLAY, parameters, "", TIMEOUT),
              EventReplay.Part.class);
      sent += part.sent();
      after = part.next();
    }
    print(Amounts.count(sent, "event") + " sent\n");
    return ExitCode.OK;
  }
}
