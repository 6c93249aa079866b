package ninebark.deploy.failing;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.owner.Journal;
import ninebark.deploy.process.ServerLoop;
import ninebark.deploy.process.ServerProcess;
import ninebark.deploy.process.StopSignal;
import ninebark.deploy.process.Store;
import ninebark.deploy.process.StoreParts;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.fixture.Waiting;

/**
 * The loop of the command {@code server} on a thread. Where that would end its process, this closes
 * the store, so that many cases can share a JVM.
 */
final class Server implements ServerLoop.Listener {
  private static final ClientKey KEY =
      new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty());
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final StopSignal signal = new StopSignal(this::exit);
  private final Thread thread;
  private final AtomicInteger startCount = new AtomicInteger();
  private volatile Optional<Store> store = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();

  /** The status 0 means that the server has not responded. */
  record Reply(int status, byte[] body) {
    static Reply none(String reason) {
      return new Reply(0, reason.getBytes(StandardCharsets.UTF_8));
    }

    String text() {
      return new String(body, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
      return status + (status == 200 ? "" : " " + text());
    }
  }

  Server(NinebarkConfig config, JoinOptions options) {
    var loop = new ServerLoop(config, options, TestStore.KEYS, signal);
    thread =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              Journal.continueAs(config.data().getParent().getFileName().toString());
              try {
                loop.run(this);
              } catch (Exception refused) {
                failure = Optional.of(Failures.describe(refused));
                Journal.note("has not started: " + refused);
              }
              store = Optional.empty();
            });
  }

  private void exit(int code) {
    if (code != 0 && failure.isEmpty()) {
      failure = Optional.of("a fatal error");
      beginStop();
    }
  }

  @Override
  public void started(ServerProcess process) {
    startCount.incrementAndGet();
    store = Optional.of((Store) process);
  }

  @Override
  public void restarting() {
    store = Optional.empty();
  }

  int startCount() {
    return startCount.get();
  }

  boolean isServing() {
    return store.isPresent() && failure.isEmpty();
  }

  /** Returns why the process has ended, unless it runs or was stopped. */
  Optional<String> failure() {
    return failure;
  }

  void beginStop() {
    Thread.ofPlatform().daemon().start(signal::stop);
  }

  boolean hasEnded() {
    return !thread.isAlive();
  }

  void stop() {
    beginStop();
    Waiting.awaitValue(
        Site.TIMEOUT,
        () -> "the stop of the server",
        () -> Optional.of(this).filter(Server::hasEnded));
  }

  double metric(String name) {
    return store.map(one -> AdminPages.sum(new StoreParts(one).metrics(), name)).orElse(0.0);
  }

  boolean isLeader() {
    return store.filter(one -> new StoreParts(one).leadsIndex()).isPresent();
  }

  /** Asks the leader of the index to hand over to this member, which causes an election. */
  void askToLead() {
    var running = store;
    try {
      if (running.isPresent() && !isLeader()) {
        new StoreParts(running.get()).takeLeadership();
      }
    } catch (IOException refused) {
      Journal.note("has not moved the leadership: " + refused);
    }
  }

  /** Sends an S3 request, whose path may have a query. */
  Reply s3(String method, String path, byte[] body) {
    return send(running ->
        KEY.request(
            "s3",
            method,
            URI.create("http://" + HostPort.format(running.address()) + path),
            method.equals("POST")
                ? Headers.builder().add("content-md5", base64(Bodies.md5(body))).build()
                : Headers.EMPTY,
            body));
  }

  private static String base64(String hex) {
    return Base64.getEncoder().encodeToString(HexFormat.of().parseHex(hex));
  }

  Reply admin(String method, String path) {
    return send(running -> {
      var admin = URI.create("http://" + HostPort.format(running.adminAddress()));
      var headers = Headers.builder();
      if (method.equals("POST")) {
        var live = AdminPages.at(admin.getAuthority()).page("/health/live");
        var process = live.headers().firstValue(AdminServer.PROCESS_HEADER).orElse("");
        headers.add(AdminAuthorizer.COMMAND_HEADER, process + "." + UUID.randomUUID());
      }
      return KEY.request(
          AdminAuthorizer.SERVICE, method, admin.resolve(path), headers.build(), new byte[0]);
    });
  }

  private interface Request {
    HttpRequest.Builder to(Store running) throws IOException;
  }

  private Reply send(Request request) {
    var running = store.filter(_ -> failure.isEmpty());
    if (running.isEmpty()) {
      return Reply.none(failure.orElse("the server does not run"));
    }
    try {
      var response =
          HTTP.send(
              request.to(running.get()).timeout(Site.TIMEOUT).build(),
              HttpResponse.BodyHandlers.ofByteArray());
      return new Reply(response.statusCode(), response.body());
    } catch (IOException broken) {
      return Reply.none(Failures.describe(broken));
    } catch (InterruptedException stopping) {
      throw new AssertionError(stopping);
    }
  }
}
