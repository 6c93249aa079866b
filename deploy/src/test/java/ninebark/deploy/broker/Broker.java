package ninebark.deploy.broker;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.ClientTools;
import ninebark.storagenode.fixture.Waiting;

/** A process that receives notifications, and keeps them if it is killed. Threads: one. */
public abstract class Broker {
  /** The folder into which {@code .ci/run} unpacks the packages of brokers. */
  static final Path PACKAGES = Path.of("target", "brokers").toAbsolutePath();

  static final String TOPIC = "uploads";

  final Path folder;
  final int port;
  private Optional<Process> process = Optional.empty();

  /**
   * @param folder of the broker's data
   */
  Broker(Path folder) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.port = FreePorts.find(1).getFirst();
  }

  /** Returns those that are installed. Fails if one is missing that {@code .ci/run} installed. */
  public static List<Broker> installed(Path folder) throws IOException {
    return List.<Broker>of(
            new Redis(folder.resolve("redis")),
            new Nats(folder.resolve("nats")),
            new Mosquitto(folder.resolve("mosquitto")),
            new Rabbit(folder.resolve("rabbitmq")),
            new Kafka(folder.resolve("kafka")),
            new Sqs(folder.resolve("sqs")))
        .stream()
        .filter(broker -> ClientTools.isAvailable(broker.name(), broker.isInstalled()))
        .toList();
  }

  /** Returns the name of the client in {@link ClientTools}. */
  public abstract String name();

  abstract boolean isInstalled();

  /** Returns the kinds of destinations in ARNs, with their declarations. */
  public abstract Map<String, String> destinations();

  abstract ProcessBuilder command() throws IOException;

  /**
   * Prepares the topic after each start.
   *
   * @throws Exception if the broker does not respond yet
   */
  abstract void prepare() throws Exception;

  /**
   * Returns the messages that arrived at a destination since the last call, oldest first.
   *
   * @throws Exception if the broker does not respond
   */
  public abstract List<String> receive(String kind) throws Exception;

  /** Returns true if the broker loses messages when it is killed, so they must be read before. */
  public boolean forgets() {
    return false;
  }

  public void start() throws IOException {
    process =
        Optional.of(
            command()
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve("log").toFile()))
                .start());
  }

  /** Waits until the broker accepts messages. Fails with its log if it ends or takes too long. */
  public void awaitReady(Duration timeout) throws IOException {
    var refusal = new AtomicReference<Exception>();
    boolean isReady =
        Waiting.holdsWithin(
            timeout,
            () -> {
              try {
                prepare();
                return true;
              } catch (Exception notYet) {
                refusal.set(notYet);
                if (!process.orElseThrow().isAlive()) {
                  throw failure("has ended during its start", notYet);
                }
                return false;
              }
            });
    if (!isReady) {
      throw failure("is not ready after " + timeout, refusal.get());
    }
  }

  private AssertionError failure(String what, Exception cause) throws IOException {
    var log = Files.readString(folder.resolve("log"), StandardCharsets.ISO_8859_1);
    return new AssertionError("%s %s. Its log:%n%s".formatted(name(), what, log), cause);
  }

  /** Ends the broker without notice. */
  public void kill() throws InterruptedException {
    if (process.isPresent()) {
      // Scripts start some brokers.
      process.get().descendants().forEach(ProcessHandle::destroyForcibly);
      var _ = process.get().destroyForcibly().waitFor();
    }
  }

  /** Ends everything that the broker needs. */
  public void close() throws Exception {
    kill();
  }

  /** Returns a program of {@link #PACKAGES}, or the one that is installed in the system. */
  static Optional<Path> program(String path) {
    return List.of(PACKAGES, Path.of("/")).stream()
        .map(root -> root.resolve(path))
        .filter(Files::isExecutable)
        .findFirst();
  }
}
