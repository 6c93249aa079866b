package ninebark.deploy.simulation.consensus;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import ninebark.deploy.simulation.SimulatedProcess;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * The channels and servers of gRPC, in memory. The messages of one call keep their order, as they
 * do over TCP. Calls overtake each other, are held up, break with messages in flight, and are
 * repeated.
 */
final class GrpcNetwork {
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(4);

  private static final int KEPT_MESSAGES = 8;

  private record Link(Machine from, Machine to) {}

  private final Schedule schedule;
  private final Map<String, Listening> servers = new HashMap<>();
  private final List<Call<?, ?>> calls = new ArrayList<>();
  private final List<Link> cut = new ArrayList<>();

  /** For each machine, the actions that repeat the last rare messages to it. */
  private final Map<String, Queue<Runnable>> oldMessages = new HashMap<>();

  /** The machines to which no other can connect, although their own calls work. */
  final List<Machine> firewalled = new ArrayList<>();

  /** The machines whose messages take half a second each way. */
  final List<Machine> distant = new ArrayList<>();

  /** The share of messages that are held, lost or repeated. */
  int faultPermille;

  GrpcNetwork(Schedule schedule) {
    this.schedule = schedule;
  }

  /** Holds the messages in one direction, until {@link #connect} is called as often. */
  void cut(Machine from, Machine to) {
    if (!from.equals(to)) {
      cut.add(new Link(from, to));
    }
  }

  void connect(Machine from, Machine to) {
    cut.remove(new Link(from, to));
  }

  /** Breaks the calls from and to a machine. */
  void reset(Machine machine) {
    breakAll(call -> call.client.equals(machine) || call.target.equals(machine));
  }

  /** Repeats some rare messages to a machine, even if it has restarted since. */
  void repeatOldMessages(Machine target) {
    for (var repetition : oldMessagesTo(target)) {
      if (schedule.random.nextBoolean()) {
        schedule.after(schedule.upTo(LONGEST_DELAY), repetition);
      }
    }
  }

  private Queue<Runnable> oldMessagesTo(Machine target) {
    return oldMessages.computeIfAbsent(target.id, _ -> new ArrayDeque<>());
  }

  /** A machine that loses its power closes no connection, so its clients may notice nothing. */
  void killed(Machine machine) {
    servers.remove(machine.id);
    if (schedule.random.nextBoolean()) {
      reset(machine);
    } else {
      breakAll(call -> call.client.equals(machine));
      calls.stream()
          .filter(call -> call.target.equals(machine))
          .forEach(call -> call.connection.isHalfOpen = true);
    }
  }

  private void breakAll(Predicate<Call<?, ?>> isBroken) {
    calls.stream().filter(isBroken).toList().forEach(Call::reset);
  }

  ManagedChannel channel(Machine target) {
    return new Connection(target);
  }

  Server server(List<ServerServiceDefinition> services) {
    return new Listening(services);
  }

  private boolean isFaulty(int weight) {
    return faultPermille > 0 && schedule.random.nextInt(1000) < faultPermille * weight;
  }

  /** Rare messages get more faults, which would otherwise nearly all hit heartbeats and probes. */
  private static int weightOf(Object message) {
    boolean isRare =
        switch (message) {
          case AppendEntriesRequestProto append ->
              !append.hasPreviousLog()
                  || append.getEntriesList().stream()
                      .anyMatch(LogEntryProto::hasConfigurationEntry);
          case RequestVoteRequestProto _, InstallSnapshotRequestProto _ -> true;
          default -> false;
        };
    return isRare ? 10 : 1;
  }

  /**
   * Returns the heartbeat that a leader could have sent right after its entries, or any other
   * message as it is.
   */
  @SuppressWarnings("unchecked") // Both have the same type.
  private static <Q> Q heartbeatAfter(Q message) {
    if (message instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
      var last = TermIndex.valueOf(append.getEntriesList().getLast());
      return (Q) append.toBuilder().clearEntries().setPreviousLog(last.toProto()).build();
    }
    return message;
  }

  /** One direction of a call. The receiving process handles its events one after the other. */
  private final class Pipe {
    private final Link link;
    private final BooleanSupplier isBlocked;
    private final SimulatedProcess receiver;
    private final Queue<Runnable> inFlight = new ArrayDeque<>();
    private final Queue<Runnable> arrived = new ArrayDeque<>();

    Pipe(Machine from, Machine to, BooleanSupplier isBlocked) {
      this.isBlocked = isBlocked;
      link = new Link(from, to);
      receiver = to.process;
    }

    void send(Runnable event) {
      inFlight.add(event);
      if (inFlight.size() == 1) {
        boolean isSlow = distant.contains(link.from) != distant.contains(link.to);
        var delay = schedule.upTo(isFaulty(1) ? LONGEST_DELAY : Duration.ofMillis(2));
        schedule.after(delay.plusMillis(isSlow ? 500 : 0), this::arrive);
      }
    }

    private void arrive() {
      if ((cut.contains(link) || isBlocked.getAsBoolean()) && receiver.isAlive()) {
        schedule.after(Duration.ofMillis(50 + schedule.random.nextInt(400)), this::arrive);
        return;
      }
      while (!inFlight.isEmpty()) {
        deliver(inFlight.remove());
      }
    }

    void deliver(Runnable event) {
      arrived.add(event);
      if (arrived.size() == 1) {
        receiver.start(
            "grpc",
            () -> {
              for (; !arrived.isEmpty(); arrived.remove()) {
                arrived.element().run();
              }
            });
      }
    }
  }

  private final class Call<Q, R> extends ClientCall<Q, R> {
    private final Connection connection;
    private final Machine client;
    private final Machine target;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final Pipe requests;
    private final Pipe responses;
    private final Served served = new Served();
    private final List<Object> received = new ArrayList<>();
    private ClientCall.Listener<R> listener = new ClientCall.Listener<>() {};
    private boolean isClosed;
    private boolean isBroken;

    Call(
        Machine client, Connection connection, MethodDescriptor<Q, R> method, CallOptions options) {
      this.connection = connection;
      this.method = method;
      this.options = options;
      this.client = client;
      target = connection.target;
      requests =
          new Pipe(client, target, () -> !client.equals(target) && firewalled.contains(target));
      responses = new Pipe(target, client, () -> false);
    }

    @Override
    public void start(ClientCall.Listener<R> responseListener, Metadata headers) {
      listener = responseListener;
      connection.beforeSending();
      if (options.getDeadline() != null) {
        schedule.after(
            Duration.ofNanos(options.getDeadline().timeRemaining(TimeUnit.NANOSECONDS)),
            () -> abort(Status.DEADLINE_EXCEEDED));
      }
      var server = servers.get(target.id);
      if (server == null || connection.isShutdown) {
        reset();
      } else {
        calls.add(this);
        served.server = Optional.of(server);
        request(() -> served.listener = server.handler(method).startCall(served, headers));
      }
    }

    private void request(Runnable event) {
      if (!isBroken) {
        requests.send(() -> served.handle(event));
      }
    }

    private void toClient(Runnable event) {
      if (!isClosed) {
        Objects.<Executor>requireNonNullElse(options.getExecutor(), Runnable::run).execute(event);
      }
    }

    /** Cancels the call if its listener fails, as gRPC does. Ratis relies on that. */
    private void receive(R message) {
      try {
        listener.onMessage(message);
      } catch (RuntimeException failure) {
        request(served::cancel);
        isBroken = true;
        closeClient(Status.CANCELLED.withCause(failure), new Metadata());
      }
    }

    private void closeClient(Status status, Metadata trailers) {
      toClient(() -> listener.onClose(status, trailers));
      isClosed = true;
      calls.remove(this);
    }

    /** Loses all later messages. Those in flight still arrive. */
    void reset() {
      request(served::cancel);
      isBroken = true;
      calls.remove(this);
      responses.send(() -> closeClient(Status.UNAVAILABLE, new Metadata()));
    }

    void abort(Status status) {
      if (!isClosed) {
        request(served::cancel);
        isBroken = true;
        responses.deliver(() -> closeClient(status, new Metadata()));
      }
    }

    @Override
    public void sendMessage(Q message) {
      connection.beforeSending();
      schedule.invariantsOf(message).ifPresent(group -> group.sent(client, message));
      int weight = weightOf(message);
      if (isFaulty(weight)) {
        if (schedule.random.nextBoolean()) {
          // Only the reply is lost.
          transmit(message);
        }
        reset();
      }
      transmit(message);
      if (weight > 1) {
        var kept = oldMessagesTo(target);
        kept.add(() -> repeat(schedule.random.nextBoolean() ? message : heartbeatAfter(message)));
        if (kept.size() > KEPT_MESSAGES) {
          kept.remove();
        }
      }
      if (schedule.invariantsOf(message).isPresent() && isFaulty(4 * weight)) {
        schedule.faults.within(
            schedule.random.nextBoolean() ? schedule.upTo(LONGEST_DELAY) : LONGEST_DELAY,
            () -> repeat(message));
      }
    }

    private void repeat(Q message) {
      var copy = new Call<>(client, new Connection(target), method, CallOptions.DEFAULT);
      copy.start(copy.listener, new Metadata());
      copy.transmit(message);
      copy.halfClose();
    }

    private void transmit(Q message) {
      request(() -> {
        Runnable handler = () -> served.listener.onMessage(message);
        schedule
            .invariantsOf(message)
            .ifPresentOrElse(
                group -> {
                  received.add(message);
                  group.receive(target, message, handler);
                },
                handler);
      });
    }

    @Override
    public void halfClose() {
      request(() -> served.listener.onHalfClose());
    }

    @Override
    public void cancel(String message, Throwable cause) {
      abort(Status.CANCELLED.withDescription(message).withCause(cause));
    }

    @Override
    public void request(int count) {}

    /** The call as its server sees it. */
    private final class Served extends ServerCall<Q, R> {
      private Optional<Listening> server = Optional.empty();
      private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
      private boolean isCancelled;
      private boolean hasEnded;

      void handle(Runnable event) {
        try {
          if (!hasEnded && !server.map(Listening::isShutdown).orElse(true)) {
            event.run();
          }
        } catch (RuntimeException failure) {
          close(Status.UNKNOWN.withCause(failure), new Metadata());
        }
      }

      void cancel() {
        isCancelled = true;
        listener.onCancel();
      }

      private void respond(Runnable event) {
        if (!isBroken && !hasEnded) {
          responses.send(event);
        }
      }

      @Override
      public void sendHeaders(Metadata headers) {
        respond(() -> toClient(() -> Call.this.listener.onHeaders(headers)));
      }

      @Override
      public void sendMessage(R message) {
        if (!received.isEmpty() && !isBroken) {
          schedule
              .invariantsOf(received.getFirst())
              .orElseThrow()
              .replied(target, received, message);
        }
        respond(() -> toClient(() -> receive(message)));
      }

      @Override
      public void close(Status status, Metadata trailers) {
        // The cause does not travel.
        respond(() -> closeClient(status.withCause(null), trailers));
        hasEnded = true;
      }

      @Override
      public boolean isCancelled() {
        return isCancelled;
      }

      @Override
      public MethodDescriptor<Q, R> getMethodDescriptor() {
        return method;
      }

      @Override
      public void request(int count) {}
    }
  }

  private final class Connection extends ManagedChannel {
    private final Machine target;
    private boolean isShutdown;

    /** True while the client has not noticed that the other end is gone. */
    private boolean isHalfOpen;

    Connection(Machine target) {
      this.target = target;
    }

    /** Only something that is sent on a half-open connection resets it. */
    void beforeSending() {
      if (isHalfOpen) {
        isHalfOpen = false;
        breakAll(call -> call.connection.equals(this));
      }
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new Call<>(schedule.machine(), this, method, options);
    }

    @Override
    public String authority() {
      return target.id;
    }

    @Override
    public ManagedChannel shutdown() {
      return shutdownNow();
    }

    @Override
    public ManagedChannel shutdownNow() {
      isShutdown = true;
      calls.stream()
          .filter(call -> call.connection.equals(this))
          .toList()
          .forEach(call -> call.abort(Status.UNAVAILABLE));
      return this;
    }

    @Override
    public boolean isShutdown() {
      return isShutdown;
    }

    @Override
    public boolean isTerminated() {
      return isShutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return isShutdown;
    }
  }

  private final class Listening extends Server {
    private final Machine machine = schedule.machine();
    private final Map<String, ServerCallHandler<?, ?>> handlers = new HashMap<>();

    Listening(List<ServerServiceDefinition> services) {
      for (var service : services) {
        for (var each : service.getMethods()) {
          handlers.put(each.getMethodDescriptor().getFullMethodName(), each.getServerCallHandler());
        }
      }
    }

    @SuppressWarnings("unchecked") // Client and server use the same descriptor.
    <Q, R> ServerCallHandler<Q, R> handler(MethodDescriptor<Q, R> method) {
      return (ServerCallHandler<Q, R>) handlers.get(method.getFullMethodName());
    }

    @Override
    public Server start() {
      servers.put(machine.id, this);
      return this;
    }

    @Override
    public Server shutdown() {
      return shutdownNow();
    }

    @Override
    public Server shutdownNow() {
      if (servers.remove(machine.id, this)) {
        breakAll(call -> call.target.equals(machine));
      }
      return this;
    }

    @Override
    public boolean isShutdown() {
      return !equals(servers.get(machine.id));
    }

    @Override
    public boolean isTerminated() {
      return isShutdown();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return isShutdown();
    }

    @Override
    public void awaitTermination() {}
  }
}
