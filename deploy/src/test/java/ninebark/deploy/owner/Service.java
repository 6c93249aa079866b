package ninebark.deploy.owner;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.fixture.InternalSettings;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.process.ServerProcess;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.fixture.Waiting;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The server of one machine, which restarts when it asks for that, as in the command {@code
 * server}.
 *
 * <p>Threads: one of its own starts and closes the store, and the owner's thread uses it.
 */
final class Service {

  private static final Logger LOG = LoggerFactory.getLogger(Service.class);
  private static final String ACCESS_KEY = "owner";
  private static final String SECRET_KEY = "the-secret-of-the-owner";
  private static final Map<String, String> KEYS =
      Map.of(
          RootCredentials.ACCESS_VARIABLE, ACCESS_KEY, RootCredentials.SECRET_VARIABLE, SECRET_KEY);
  private static final Signer SIGNER = new Signer(ACCESS_KEY, SECRET_KEY, "us-east-1");
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** A service manager repeats a start, which may have failed only because the machine was busy. */
  private static final int MAX_FAILURES = 3;

  private record Running(Store store, Map<String, AdminEndpoint> endpoints, String localKey) {}

  private final Computer computer;
  private final Semaphore ending = new Semaphore(0);
  private final Thread thread;
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private volatile Optional<Running> running = Optional.empty();
  private volatile boolean isStopped;

  Service(Computer computer, Path configFile) throws Exception {
    this.computer = computer;
    var config =
        InternalSettings.with(
            ConfigFile.read(configFile), "rebalance.internal.emptyTime", Duration.ofSeconds(2));
    var growing = new Store.Growing(JoinOptions.read(computer.options), ending::release);
    thread = Thread.ofPlatform().daemon().start(() -> serve(config, growing));
  }

  private void serve(NinebarkConfig config, Store.Growing growing) {
    Journal.continueAs(computer.name);
    while (!isStopped && failures.size() < MAX_FAILURES) {
      try (var store =
          (Store) ServerProcess.start(config, growing, KEYS, computer::now, this::fail)) {
        running =
            Optional.of(
                new Running(
                    store,
                    new StoreParts(store).endpoints(),
                    LocalServer.key(store.data().root()).accessKeyId()));
        ending.acquireUninterruptibly();
        withdraw();

      } catch (IOException | ConfigException | RuntimeException failure) {
        fail(failure);
      }
      ending.drainPermits();
    }
  }

  /** Waits for a running admin call, which must not meet a closed store. */
  private synchronized void withdraw() {
    running = Optional.empty();
  }

  private void fail(Throwable failure) {
    LOG.error("the server has failed", failure);
    failures.add(failure);
    ending.release();
  }

  boolean isRunning() {
    return running.isPresent();
  }

  boolean isStarting() {
    return !isRunning() && thread.isAlive();
  }

  /** Returns the reason if the server does not try to start any more. */
  Optional<Throwable> failure() {
    return thread.isAlive() ? Optional.empty() : failures.stream().findFirst();
  }

  private Running await() {
    return Waiting.awaitValue(
        History.TIMEOUT,
        () -> "the start of " + computer,
        () -> {
          failure()
              .ifPresent(cause -> {
                throw new AssertionError(computer + " does not start: " + cause, cause);
              });
          return running;
        });
  }

  Store store() {
    return await().store;
  }

  /** Calls an admin endpoint with the key of the command line. */
  synchronized AdminEndpoint.Response admin(String path, String query) {
    var now = await();
    try {
      return now.endpoints
          .get(path)
          .handler()
          .handle(
              new AdminEndpoint.Request(
                  QueryParameters.parse(query, 10).orElseThrow(), "", now.localKey));
    } catch (IOException unavailable) {
      return AdminEndpoint.Response.error(503, Failures.describe(unavailable));
    }
  }

  record Reply(int status, byte[] body) {
    @Override
    public String toString() {
      return status + " " + new String(body, StandardCharsets.UTF_8);
    }
  }

  /** Sends an S3 request. It is signed with the server's time, to which real clients adapt too. */
  Reply send(String method, String path, byte[] body) throws InterruptedException {
    var host = HostPort.format(store().address());
    var headers =
        SIGNER
            .sign(
                method,
                path,
                new QueryParameters(List.of()),
                Headers.builder().add("host", host).build(),
                "UNSIGNED-PAYLOAD",
                computer.now())
            .headers();
    var request =
        HttpRequest.newBuilder(URI.create("http://" + host + path))
            .timeout(History.TIMEOUT)
            .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
    // The client adds the first header itself.
    for (int at = 1; at < headers.count(); at++) {
      request.header(headers.name(at), headers.value(at));
    }
    try {
      var response = HTTP.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
      return new Reply(response.statusCode(), response.body());
    } catch (IOException broken) {
      return new Reply(503, Failures.describe(broken).getBytes(StandardCharsets.UTF_8));
    }
  }

  void beginStop() {
    isStopped = true;

    ending.release();
  }

  void awaitStop() throws InterruptedException {
    if (!thread.join(History.TIMEOUT)) {
      // A start waits for the other machines without a limit.
      thread.interrupt();
      throw new AssertionError(computer + " neither starts nor stops");
    }
  }
}
