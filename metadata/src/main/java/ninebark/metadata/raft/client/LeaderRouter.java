package ninebark.metadata.raft.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import ninebark.metadata.raft.client.RouteSearch.Route;
import ninebark.metadata.raft.health.HealthMonitor;
import ninebark.metadata.raft.health.ProbeReply;
import ninebark.metadata.raft.transport.NotLeaderException;
import ninebark.metadata.raft.transport.ReplicaConnections;
import ninebark.metadata.raft.transport.ReplicaService.Kind;

/**
 * Sends requests to the leader of one group, and follows redirects.
 *
 * <p>While requests fail or are late, it probes all replicas for a {@link RouteSearch}. If there is
 * a better route, the waiting requests fail, so that their callers retry them at once. Otherwise
 * the leader is only slow, and they keep waiting, because a retry would add to its work.
 *
 * <p>Threads: safe; one of its own runs while there are requests or a detour.
 */
public final class LeaderRouter implements AutoCloseable {
  /** Replicas that a request may be sent to before one of them leads. */
  private static final int MAX_REDIRECTS = 2;

  /** The first byte of a forwarded request is the position of its kind in this list. */
  private static final List<Kind> FORWARDED = List.of(Kind.LOOKUPS, Kind.QUERY, Kind.ENTRY);

  private final ReplicaConnections connections;
  private final Supplier<Stream<String>> addresses;
  private final AtomicReference<Route> route;

  /** The requests without a response, oldest first. This and the flags are guarded by this. */
  private final Set<Waiting> waiting = new LinkedHashSet<>();

  private boolean hasFailed;
  private boolean isWatching;
  private boolean isClosed;

  private record Waiting(Route route, long sentNanos, CompletableFuture<byte[]> response) {}

  /**
   * @param addresses returns those of the servers that may have a replica
   */
  LeaderRouter(ReplicaConnections connections, String first, Supplier<Stream<String>> addresses) {
    this.connections = connections;
    this.addresses = addresses;
    route = new AtomicReference<>(Route.to(first));
  }

  /** Sends a request. After a failure, the next request goes to another replica. */
  CompletableFuture<byte[]> send(Kind kind, byte[] request) {
    return send(kind, request, MAX_REDIRECTS);
  }

  private CompletableFuture<byte[]> send(Kind kind, byte[] request, int redirects) {
    var taken = route.get();
    var response =
        taken
            .relay()
            .map(relay -> connections.request(relay, Kind.FORWARD, wrap(kind, request)))
            .orElseGet(() -> connections.request(taken.leader(), kind, request));
    watch(new Waiting(taken, System.nanoTime(), response));
    return response.exceptionallyCompose(failure -> {
      var known = failure instanceof NotLeaderException other ? other.leaderAddress() : "";
      if (known.equals(taken.leader())) {
        return CompletableFuture.failedFuture(failure);
      }
      route.compareAndSet(taken, Route.to(known.isEmpty() ? after(taken.leader()) : known));
      return known.isEmpty() || redirects == 0
          ? CompletableFuture.failedFuture(failure)
          : send(kind, request, redirects - 1);
    });
  }

  private String after(String address) {
    var all = addresses.get().distinct().toList();
    return all.get((all.indexOf(address) + 1) % all.size());
  }

  private static byte[] wrap(Kind kind, byte[] request) {
    return ByteBuffer.allocate(1 + request.length)
        .put((byte) FORWARDED.indexOf(kind))
        .put(request)
        .array();
  }

  /** Passes another client's request directly to the leader, so it cannot run in a circle. */
  public static CompletableFuture<byte[]> forward(
      ReplicaConnections connections, String leader, byte[] wrapped) {
    return connections.request(
        leader, FORWARDED.get(wrapped[0]), Arrays.copyOfRange(wrapped, 1, wrapped.length));
  }

  private synchronized void watch(Waiting request) {
    waiting.add(request);
    var _ = request.response.whenComplete((_, failure) -> finish(request, failure != null));
    if (!isWatching) {
      isWatching = true;
      Thread.ofVirtual().name("index-route").start(this::search);
    }
  }

  private synchronized void finish(Waiting request, boolean isFailure) {
    waiting.remove(request);
    hasFailed |= isFailure;
  }

  private synchronized boolean keepsWatching() {
    isWatching = !isClosed && (hasFailed || !waiting.isEmpty() || route.get().relay().isPresent());
    return isWatching;
  }

  private synchronized boolean needsProbes() {
    long lateNanos = System.nanoTime() - HealthMonitor.INTERVAL.toNanos();
    boolean isTroubled =
        hasFailed || waiting.stream().anyMatch(each -> each.sentNanos - lateNanos <= 0);
    hasFailed = false;
    return !isClosed && (isTroubled || route.get().relay().isPresent());
  }

  private void search() {
    var search = new RouteSearch();
    var probes = new HashMap<String, CompletableFuture<ProbeReply>>();
    pause();
    while (keepsWatching()) {
      var whenProbed = route.get();
      if (needsProbes()) {
        var all = new TreeSet<>(addresses.get().toList());
        all.add(route.get().leader());
        search.leader().ifPresent(all::add);
        if (all.size() > 1) {
          all.forEach(address ->
              probes.computeIfAbsent(address, _ -> ProbeReply.request(connections, address)));
        }
      } else {
        probes.clear();
      }
      pause();
      var answers = new HashMap<String, ProbeReply>();
      for (var address : List.copyOf(probes.keySet())) {
        if (probes.get(address).isDone()) {
          var _ = probes.remove(address).thenAccept(reply -> answers.put(address, reply));
        }
      }
      var before = route.get();
      var next = search.next(before, answers);
      if (!before.equals(whenProbed) && next.relay().isEmpty()) {
        // A redirect may be newer than these answers.
        continue;
      }
      if (!next.equals(before)) {
        route.set(next);
      }
      if (!answers.isEmpty() && search.leader().filter(next.leader()::equals).isPresent()) {
        misrouted(next)
            .forEach(each ->
                each.response.completeExceptionally(
                    new IOException("replica at " + each.route.leader() + ": does not respond")));
      }
    }
  }

  /** Returns the requests on other routes. Those on a detour that has ended still arrive. */
  private synchronized List<Waiting> misrouted(Route right) {
    return waiting.stream()
        .filter(each -> !each.route.equals(right) && !Route.to(each.route.leader()).equals(right))
        .toList();
  }

  private void pause() {
    try {
      Thread.sleep(HealthMonitor.INTERVAL);
    } catch (InterruptedException _) {
      close();
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
  }
}
