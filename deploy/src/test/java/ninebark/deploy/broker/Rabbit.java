package ninebark.deploy.broker;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import ninebark.deploy.admin.cluster.FreePorts;

final class Rabbit extends Broker {
  private final int clusterPort = FreePorts.find(1).getFirst();
  private final int namesPort = FreePorts.find(1).getFirst();

  /** The name service of Erlang. The broker would start one that outlives it. */
  private Optional<Process> names = Optional.empty();

  Rabbit(Path folder) throws IOException {
    super(folder);
  }

  @Override
  public String name() {
    return "rabbitmq";
  }

  private static Optional<Path> script() {
    for (var root : List.of(PACKAGES, Path.of("/"))) {
      try (var versions = Files.newDirectoryStream(root.resolve("usr/lib/rabbitmq/lib"))) {
        return Optional.of(versions.iterator().next().resolve("sbin/rabbitmq-server"));
      } catch (IOException _) {
        // Not installed there.
      }
    }
    return Optional.empty();
  }

  @Override
  boolean isInstalled() {
    return script().isPresent();
  }

  @Override
  public Map<String, String> destinations() {
    return Map.of("amqp", "{url: 'amqp://127.0.0.1:%d', topic: %s}".formatted(port, TOPIC));
  }

  @Override
  ProcessBuilder command() throws IOException {
    if (names.isEmpty()) {
      names = Optional.of(new ProcessBuilder("epmd", "-port", Integer.toString(namesPort)).start());
    }
    var command = new ProcessBuilder(script().orElseThrow().toString());
    command
        .environment()
        .putAll(
            Map.ofEntries(
                Map.entry("HOME", folder.toString()),
                Map.entry("ERL_EPMD_PORT", Integer.toString(namesPort)),
                Map.entry("RABBITMQ_NODENAME", "rabbit@localhost"),
                Map.entry("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1"),
                Map.entry("RABBITMQ_NODE_PORT", Integer.toString(port)),
                Map.entry("RABBITMQ_DIST_PORT", Integer.toString(clusterPort)),
                Map.entry("RABBITMQ_BASE", folder.toString()),
                Map.entry("RABBITMQ_MNESIA_BASE", folder.toString()),
                Map.entry("RABBITMQ_LOG_BASE", folder.toString()),
                Map.entry("RABBITMQ_LOGS", "-"),
                // Each module is loaded only after all threads have run, which takes long on busy
                // machines.
                Map.entry("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "+S 1:1 +SDcpu 1:1 +SDio 1"),
                Map.entry("RABBITMQ_CONF_ENV_FILE", "/dev/null"),
                Map.entry("RABBITMQ_CONFIG_FILE", folder.resolve("rabbitmq").toString()),
                Map.entry("RABBITMQ_ENABLED_PLUGINS_FILE", folder.resolve("plugins").toString())));
    return command;
  }

  private Connection connect() throws IOException, TimeoutException {
    var factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(port);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection();
  }

  @Override
  void prepare() throws Exception {
    try (var connection = connect();
        var channel = connection.createChannel()) {
      var _ = channel.queueDeclare(TOPIC, true, false, false, Map.of());
    }
  }

  @Override
  public List<String> receive(String kind) throws Exception {
    var messages = new ArrayList<String>();
    try (var connection = connect();
        var channel = connection.createChannel()) {
      for (var message = channel.basicGet(TOPIC, true);
          message != null;
          message = channel.basicGet(TOPIC, true)) {
        messages.add(new String(message.getBody(), StandardCharsets.UTF_8));
      }
    }
    return messages;
  }

  @Override
  public void close() throws Exception {
    super.close();
    names.ifPresent(Process::destroyForcibly);
  }
}
