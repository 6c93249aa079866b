package ninebark.deploy.broker;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.storagenode.fixture.JvmOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

final class Kafka extends Broker {
  private static final Path LIBRARIES = Path.of("target", "kafka").toAbsolutePath();

  private final int controller = FreePorts.find(1).getFirst();
  private Optional<KafkaConsumer<String, String>> consumer = Optional.empty();

  Kafka(Path folder) throws IOException {
    super(folder);
  }

  @Override
  public String name() {
    return "kafka";
  }

  @Override
  boolean isInstalled() {
    return Files.isDirectory(LIBRARIES);
  }

  @Override
  public Map<String, String> destinations() {
    return Map.of("kafka", "{url: 'kafka://127.0.0.1:%d', topic: %s}".formatted(port, TOPIC));
  }

  @Override
  ProcessBuilder command() throws IOException {
    var settings = folder.resolve("kafka.properties");
    if (!Files.exists(settings)) {
      Files.writeString(settings, settings());
      try {
        var format =
            java("kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qk", "-c");
        format.command().add(settings.toString());
        if (format
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("format.log").toFile())
                .start()
                .waitFor()
            != 0) {
          throw new IOException("Kafka's folder could not be formatted");
        }
      } catch (InterruptedException interrupted) {
        throw new IOException(interrupted);
      }
    }
    return java("kafka.Kafka", settings.toString());
  }

  private static ProcessBuilder java(String... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx300m",
                "-XX:TieredStopAtLevel=1",
                JvmOptions.ECONOMICAL,
                "-cp",
                LIBRARIES + "/*"));
    command.addAll(List.of(arguments));
    return new ProcessBuilder(command);
  }

  private String settings() {
    return """
    process.roles=broker,controller
    node.id=1
    controller.quorum.voters=1@127.0.0.1:%d
    listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d
    controller.listener.names=CONTROLLER
    listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
    log.dirs=%s
    offsets.topic.replication.factor=1
    num.partitions=3
    """
        .formatted(controller, port, controller, folder.resolve("data"));
  }

  private KafkaConsumer<String, String> consumer() {
    if (consumer.isEmpty()) {
      var settings =
          Map.<String, Object>of(
              "bootstrap.servers", "127.0.0.1:" + port,
              "group.id", "test",
              "auto.offset.reset", "earliest");
      var opened =
          new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
      consumer = Optional.of(opened);
    }
    return consumer.get();
  }

  @Override
  void prepare() {
    var _ = consumer().partitionsFor(TOPIC, Duration.ofSeconds(1));
  }

  @Override
  public List<String> receive(String kind) {
    if (consumer().subscription().isEmpty()) {
      consumer().subscribe(List.of(TOPIC));
    }
    var messages = new ArrayList<String>();
    consumer().poll(Duration.ofMillis(200)).forEach(message -> messages.add(message.value()));
    return messages;
  }

  @Override
  public void close() throws Exception {
    super.close();
    consumer.ifPresent(open -> open.wakeup());
  }
}
