package ninebark.deploy.simulation;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * The network between hosts. A request runs on a thread of the called process. Either direction can
 * be interrupted alone, and then the caller does not learn whether its request was served.
 */
final class Network {
  /** Work of a client, an operator or a process that starts. */
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** A machine with a name and at most one running process. */
  static final class Host {
    final String name;
    private final Scheduler scheduler;
    private final List<Thread> threads = new ArrayList<>();
    private SimulatedProcess process;
    final InetAddress address;
    private final Set<CompletableFuture<?>> served = new LinkedHashSet<>();

    /** Listening sockets by port. */
    final Map<Integer, SimulatedSockets.Listener> listeners = new HashMap<>();

    final List<SimulatedSockets.End> sockets = new ArrayList<>();

    /** True if the programs of this host reach each other by the loopback address. */
    boolean hasLoopback;

    private Host(Scheduler scheduler, String name, InetAddress address) {
      this.scheduler = scheduler;
      this.name = name;
      this.address = address;
      process = new SimulatedProcess(scheduler, name);
      process.kill();
    }

    SimulatedProcess process() {
      return process;
    }

    boolean isOwnLoopback(InetSocketAddress socket) {
      return hasLoopback && !socket.isUnresolved() && socket.getAddress().isLoopbackAddress();
    }

    boolean isUp() {
      return process.isAlive();
    }

    /** Starts a new process, without threads. */
    void boot() {
      process = new SimulatedProcess(scheduler, name);
    }

    /** Runs an action on a thread of the process. A failure ends the simulation. */
    void run(String thread, Action action) {
      threads.removeIf(each -> !each.isAlive());
      threads.add(
          process.start(
              thread,
              () -> {
                try {
                  action.run();
                } catch (Throwable unexpected) {
                  scheduler.fail(unexpected);
                }
              }));
    }

    /** Describes where the threads of actions wait. */
    String waitingThreads() {
      var text = new StringBuilder();
      for (var thread : threads) {
        if (thread.isAlive()) {
          text.append("\n  ").append(thread.getName()).append(" waits in");
          Arrays.stream(thread.getStackTrace())
              .filter(frame -> frame.getClassName().startsWith("ninebark"))
              .forEach(frame -> text.append("\n    ").append(frame));
        }
      }
      return text.toString();
    }

    /** Kills the process; the system then resets its connections. */
    void kill() {
      process.kill();
      var interrupted = Set.copyOf(served);
      served.clear();
      interrupted.forEach(call -> call.completeExceptionally(new IOException("connection reset")));
      listeners.clear();
      sockets.forEach(SimulatedSockets.End::reset);
      sockets.clear();
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private record Link(String from, String to) {}

  private static final int LATENCY_MICROS = 300;
  private static final Duration SLOW_LINK_LATENCY = Duration.ofMillis(600);

  private final Scheduler scheduler;
  private final List<Host> hosts = new ArrayList<>();
  private final Set<Link> interrupted = new HashSet<>();
  private int lastPort = 1 << 15;
  private int slowPercent;
  private final Set<Host> slowHosts = new HashSet<>();

  Network(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  Scheduler scheduler() {
    return scheduler;
  }

  /** Adds a host, which is off. */
  Host add(String name) {
    try {
      var address = new byte[] {10, 0, 0, (byte) (hosts.size() + 1)};
      hosts.add(new Host(scheduler, name, InetAddress.getByAddress(name, address)));
      return hosts.getLast();
    } catch (UnknownHostException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** Returns the host of the running process. */
  Host current() {
    return hosts.stream()
        .filter(host -> host.process == scheduler.current())
        .findFirst()
        .orElseThrow();
  }

  Optional<Host> host(InetAddress address) {
    return hosts.stream().filter(host -> host.address.equals(address)).findFirst();
  }

  /** Returns a port for the next connection of a client. */
  int nextPort() {
    lastPort = lastPort == 65_535 ? 1 << 15 : lastPort + 1;
    return lastPort;
  }

  /** Interrupts one direction between two hosts. */
  void interrupt(Host from, Host to) {
    if (from != to) {
      interrupted.add(new Link(from.name, to.name));
    }
  }

  /** Interrupts both directions between all hosts of two sites. */
  void separate(List<Host> ones, List<Host> others) {
    for (var one : ones) {
      for (var other : others) {
        interrupt(one, other);
        interrupt(other, one);
      }
    }
  }

  void heal() {
    interrupted.clear();
    slowHosts.clear();
    slowPercent = 0;
  }

  /** Delays this share of all messages by up to a second. */
  void delay(int percent) {
    slowPercent = percent;
  }

  boolean connects(Host from, Host to) {
    return !interrupted.contains(new Link(from.name, to.name));
  }

  /** Delays all requests between a host and the other members, and their responses. */
  void slowDown(Host host) {
    slowHosts.add(host);
  }

  private Duration latency(Host from, Host to) {
    boolean isSlow = from != to && (slowHosts.contains(from) || slowHosts.contains(to));
    return isSlow ? latency().plus(SLOW_LINK_LATENCY) : latency();
  }

  Duration latency() {
    var random = scheduler.random();
    int micros = 20 + random.nextInt(LATENCY_MICROS);
    return Duration.ofNanos(
        1000L * (random.nextInt(100) < slowPercent ? random.nextInt(1_000_000) : micros));
  }

  /** Handles a request of another host. It must not wait; the response may be completed later. */
  interface Handler {
    void handle(CompletableFuture<byte[]> response);
  }

  /**
   * Sends a request to another host, which handles it without a thread. The result arrives on a
   * thread of the caller.
   */
  CompletableFuture<byte[]> request(Host from, Host to, Duration timeout, Handler handler) {
    var caller = from.process;
    var reply = new CompletableFuture<byte[]>();
    var response = new CompletableFuture<byte[]>();
    var _ =
        response.whenComplete((result, failure) -> {
          to.served.remove(response);
          respond(to, from, () -> complete(caller, reply, result, failure));
        });
    if (connects(from, to)) {
      scheduler.after(
          latency(from, to),
          () -> {
            if (to.isUp()) {
              to.served.add(response);
              to.process.run(() -> handler.handle(response));
            } else {
              response.completeExceptionally(new IOException(to + " is down"));
            }
          });
    }
    var limit =
        scheduler.after(
            timeout,
            () ->
                complete(
                    caller, reply, null, new IOException(to + " did not respond in " + timeout)));
    var _ = reply.whenComplete((_, _) -> limit.cancel(false));
    return reply;
  }

  private static void complete(
      SimulatedProcess caller, CompletableFuture<byte[]> reply, byte[] result, Throwable failure) {
    var _ =
        caller.start(
            "response",
            () -> {
              var _ =
                  failure == null ? reply.complete(result) : reply.completeExceptionally(failure);
            });
  }

  /** Runs a request on another host. Its result arrives without a thread of the caller. */
  <T> CompletableFuture<T> start(Host from, Host to, Duration timeout, Callable<T> request) {
    var reply = new CompletableFuture<T>();
    if (connects(from, to)) {
      scheduler.after(latency(from, to), () -> serve(from, to, request, reply));
    }
    var limit =
        scheduler.after(
            timeout,
            () ->
                reply.completeExceptionally(
                    new IOException(to + " did not respond within " + timeout)));
    var _ =
        reply.whenComplete((_, _) -> {
          limit.cancel(false);
          to.served.remove(reply);
        });
    return reply;
  }

  /** Runs a request on another host and waits for its result. */
  <T> T call(Host from, Host to, Duration timeout, Callable<T> request) throws IOException {
    try {
      return start(from, to, timeout, request).get();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for " + to);
    } catch (ExecutionException failed) {
      if (failed.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw new IllegalStateException("a request to " + to + " failed", failed.getCause());
    }
  }

  private <T> void serve(Host from, Host to, Callable<T> request, CompletableFuture<T> reply) {
    if (!to.isUp()) {
      respond(to, from, () -> reply.completeExceptionally(new IOException(to + " is down")));
      return;
    }
    to.served.add(reply);
    to.process.start(
        "serve",
        () -> {
          try {
            var result = request.call();
            respond(to, from, () -> reply.complete(result));
          } catch (IOException | InterruptedException failure) {
            respond(to, from, () -> reply.completeExceptionally(failure));
          } catch (Throwable bug) {
            scheduler.fail(bug);
          }
        });
  }

  private void respond(Host from, Host to, Runnable response) {
    if (connects(from, to)) {
      scheduler.after(latency(from, to), response);
    }
  }
}
