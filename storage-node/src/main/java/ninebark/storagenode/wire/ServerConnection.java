package ninebark.storagenode.wire;

import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.trust.ProcessRole;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection of a client that uses this node's disks. Serves each request on its own virtual
 * thread. Stops reading while too many requests, or too many of their bytes, are being served.
 *
 * <p>The connection has three states:
 *
 * <ol>
 *   <li><b>Opened.</b> The certificate shows whether the client is only a storage node, which may
 *       do less than a gateway. The only valid request is {@code Hello}, and the connection is
 *       closed if none is accepted in time.
 *   <li><b>Accepted.</b> The {@code Hello} has named this cluster, and the reply has listed this
 *       node's disks. Requests now run concurrently, and each reply has the id of its request. A
 *       failure of a disk is a reply, whereas a malformed frame ends the connection.
 *   <li><b>Closed.</b> Running tasks are interrupted. Reads and appends are not, and run to their
 *       end.
 * </ol>
 *
 * <p>Invariant: a buffer is released only when no disk can touch it any more.
 */
final class ServerConnection implements FrameChannel.Endpoint {
  private static final Logger LOG = LoggerFactory.getLogger(ServerConnection.class);

  /** The most bytes of a request of another storage node. The longest shards have 5 MiB. */
  private static final int MAX_PEER_BYTES = 8 << 20;

  /** The most bytes that such a request may have this node read. A whole pack has fewer. */
  private static final long MAX_PEER_SOURCE_BYTES = 128L << 20;

  private final WireServer server;

  /** Set before any other call. */
  private FrameChannel frames;

  private final ServedRequests requests = new ServedRequests(on -> frames.setReading(on));

  /** The threads that run tasks, which end with the connection. */
  private final Set<Thread> taskThreads = ConcurrentHashMap.newKeySet();

  /** True unless the client's certificate is that of a gateway or of an index replica. */
  private volatile boolean isStorageNode = true;

  /** Used on the event loop only. */
  private boolean accepted;

  private boolean closed;

  ServerConnection(WireServer server) {
    this.server = server;
  }

  @Override
  public void attached(FrameChannel channel) {
    frames = channel;
  }

  @Override
  public void opened() {
    try {
      var storageNode =
          frames
              .peerName()
              .filter(name -> !name.roles().contains(ProcessRole.GATEWAY))
              .filter(name -> !name.roles().contains(ProcessRole.INDEX));
      isStorageNode = storageNode.isPresent();
      storageNode.ifPresent(name -> server.limitConnectionsOf(name.node(), this));
    } catch (IOException unknown) {
      server.reportRefused(frames.peer(), unknown);
      frames.close();
    }
    frames.schedule(
        FrameChannel.OPEN_TIMEOUT,
        () -> {
          if (!accepted && !closed) {
            server.reportRefused(frames.peer(), new IOException("no handshake in time"));
            frames.close();
          }
        });
  }

  @Override
  public void closed(IOException reason) {
    closed = true;
    taskThreads.forEach(Thread::interrupt);
    if (!accepted || reason instanceof WireFormatException) {
      server.reportRefused(frames.peer(), reason);
    }
    server.remove(this);
  }

  @Override
  public FrameReader.Body received(WireFormat.Header header, Message message)
      throws WireFormatException {
    if (!(message instanceof Message.Request request)) {
      throw new WireFormatException("unexpected reply from a client");
    }
    if (request instanceof Message.Hello != !accepted) {
      throw new WireFormatException("expected a handshake as the first request, and only there");
    }
    int expected =
        switch (request) {
          case Message.Append append -> append.label().shardBytes();
          case Message.Unknown _ -> header.bodyBytes();
          case Message.Hello _,
              Message.ReadStatus _,
              Message.ReadFullStatus _,
              Message.Probe _,
              Message.ClearErrors _,
              Message.ReadRebuilds _,
              Message.Read _,
              Message.ReadUnchecked _,
              Message.ReadLabel _,
              Message.Erase _,
              Message.ListShards _,
              Message.ListContainers _,
              Message.ListContainersAfter _,
              Message.InspectContainer _,
              Message.InspectIndex _,
              Message.RunTask _,
              Message.IntroducePeers _,
              Message.BeginReplacement _,
              Message.CancelReplacement _ ->
              0;
        };
    if (header.bodyBytes() != expected) {
      throw new WireFormatException(
          "request: found a body of " + header.bodyBytes() + " bytes, expected " + expected);
    }
    int readBytes =
        switch (request) {
          case Message.Read read -> read.length();
          case Message.ReadUnchecked read -> read.length();
          case Message.RunTask run -> run.outputBytes();
          case Message.Hello _,
              Message.ReadStatus _,
              Message.ReadFullStatus _,
              Message.Probe _,
              Message.ClearErrors _,
              Message.ReadRebuilds _,
              Message.Append _,
              Message.ReadLabel _,
              Message.Erase _,
              Message.ListShards _,
              Message.ListContainers _,
              Message.ListContainersAfter _,
              Message.InspectContainer _,
              Message.InspectIndex _,
              Message.IntroducePeers _,
              Message.BeginReplacement _,
              Message.CancelReplacement _,
              Message.Unknown _ ->
              0;
        };
    if (readBytes < 0 || readBytes > WireFormat.MAX_BODY_BYTES) {
      throw new WireFormatException(
          "read: found length " + readBytes + ", expected at most 64 MiB");
    }
    if (request instanceof Message.Hello hello) {
      accept(header.requestId(), hello);
      return NOTHING;
    }
    var deadline = Deadline.after(Duration.ofNanos(Math.multiplyExact(1000L, timeout(header))));
    int bytes = Math.max(readBytes, header.bodyBytes());
    if (isStorageNode) {
      requireSmall(request, bytes);
    }
    var incoming = new IncomingRequest(header, request, deadline, bytes);
    requests.begin(bytes);
    server.countRequest(request, header.bodyBytes());
    return incoming;
  }

  /** Ends the connection of a storage node that asks for more memory than any task needs. */
  private static void requireSmall(Message.Request request, int bytes) throws WireFormatException {
    long sourceCount =
        request instanceof Message.RunTask(_, DiskTask.AddUp sum, _) ? sum.sources().size() : 1;
    if (bytes > MAX_PEER_BYTES || sourceCount * bytes > MAX_PEER_SOURCE_BYTES) {
      throw new WireFormatException(
          "request of a storage node: found %d shards of %d bytes, which is more than a stripe has"
              .formatted(sourceCount, bytes));
    }
  }

  private static long timeout(WireFormat.Header header) {
    return Math.min(header.timeoutMicros(), Duration.ofDays(1).toNanos() / 1000);
  }

  private static final FrameReader.Body NOTHING =
      new FrameReader.Body() {
        @Override
        public void put(ByteBuffer bytes) {
          throw new IllegalStateException("unexpected body");
        }

        @Override
        public void complete() {
          // The request has no body.
        }

        @Override
        public void abandon() {
          // No memory is held.
        }
      };

  private void accept(long id, Message.Hello hello) {
    if (!hello.cluster().equals(server.node().cluster())) {
      server.reportRefused(
          frames.peer(),
          new IOException(hello.caller() + " belongs to cluster " + hello.cluster()));
      reply(
          id,
          new Message.Failed(
              Message.DiskError.REFUSED,
              "this node belongs to cluster " + server.node().cluster()));
      return;
    }
    accepted = true;
    LOG.info("{} at {} uses the disks of this node", hello.caller(), frames.peer());
    var served = new ArrayList<Message.ServedDisk>();
    for (var location : server.node().locations()) {
      served.add(
          new Message.ServedDisk(
              currentLocation(location), server.disks().deviceClass(location.disk())));
    }
    reply(id, new Message.Welcome(server.node().cluster(), server.node().name(), served));
  }

  /** A request whose body is arriving. */
  private final class IncomingRequest implements FrameReader.Body {
    private final WireFormat.Header header;
    private final Message.Request request;
    private final Deadline deadline;
    private final int heldBytes;
    private final Optional<ByteBuf> body;

    IncomingRequest(
        WireFormat.Header header, Message.Request request, Deadline deadline, int heldBytes) {
      this.header = header;
      this.request = request;
      this.deadline = deadline;
      this.heldBytes = heldBytes;
      body =
          header.bodyBytes() == 0
              ? Optional.empty()
              : Optional.of(frames.allocateBody(header.bodyBytes()));
    }

    @Override
    public void put(ByteBuffer bytes) {
      body.orElseThrow().writeBytes(bytes);
    }

    @Override
    public void complete() {
      if (request instanceof Message.ReadUnchecked read && sendCached(read)) {
        return;
      }
      if (request instanceof Message.RunTask) {
        // Decoding takes milliseconds, and would block the few carrier threads that reads need.
        var thread = Thread.ofPlatform().name("wire-task").daemon().unstarted(this::serve);
        taskThreads.add(thread);
        thread.start();
      } else {
        Thread.ofVirtual().name("wire-request").start(this::serveTraced);
      }
    }

    @Override
    public void abandon() {
      body.ifPresent(ByteBuf::release);
      requests.end(heldBytes);
    }

    /** Serves the request as a part of the trace that it names. */
    private void serveTraced() {
      var parent =
          switch (request) {
            case Message.Read read -> read.traceparent();
            case Message.Append append -> append.traceparent();
            case Message.Hello _,
                Message.ReadStatus _,
                Message.ReadFullStatus _,
                Message.Probe _,
                Message.ClearErrors _,
                Message.ReadRebuilds _,
                Message.ReadUnchecked _,
                Message.ReadLabel _,
                Message.Erase _,
                Message.ListShards _,
                Message.ListContainers _,
                Message.ListContainersAfter _,
                Message.InspectContainer _,
                Message.InspectIndex _,
                Message.RunTask _,
                Message.IntroducePeers _,
                Message.BeginReplacement _,
                Message.CancelReplacement _,
                Message.Unknown _ ->
                Optional.<String>empty();
          };
      if (parent.isEmpty()) {
        serve();
        return;
      }
      var trace = server.tracer().begin(parent);
      trace.call(() -> {
        serve();
        return true;
      });
      trace.end(
          request.getClass().getSimpleName(), () -> Map.of("ninebark.node", server.node().name()));
    }

    private void serve() {
      boolean sending = false;
      try {
        if (deadline.left().isZero()) {
          throw new DiskTimeoutException("the request arrived after its deadline");
        }
        if (isStorageNode && !isAllowedForStorageNode()) {
          reply(
              header.requestId(),
              new Message.Failed(
                  Message.DiskError.REFUSED,
                  "a storage node may only read the shards of another node, and add those that a"
                      + " gateway has announced"));
        } else if (request instanceof Message.RunTask run) {
          runTask(run);
          sending = true;
        } else if (request instanceof Message.Append append) {
          append(append);
        } else if (request instanceof Message.ReadUnchecked read) {
          var bytes = read(read.length(), into -> readUnchecked(read, into));
          sending = true;
          sendUnchecked(bytes);
        } else if (request instanceof Message.Read read) {
          var bytes =
              read(read.length(), into -> disk(read.disk()).read(read.key(), read.offset(), into));
          sending = true;
          int crc = WireFormat.crc(bytes.nioBuffer());
          frames.send(
              WireFormat.encode(
                  header.requestId(), 0, new Message.ShardBytes(), read.length(), crc),
              Optional.of(bytes),
              () -> requests.end(heldBytes));
          server.countResponse(read.length());
        } else {
          reply(header.requestId(), perform());
        }
      } catch (IOException failure) {
        reply(header.requestId(), DiskErrors.of(failure));
      } catch (InterruptedException unexpected) {
        throw new IllegalStateException("request threads are never interrupted", unexpected);
      } catch (RuntimeException bug) {
        LOG.error("internal error in a request of {}", frames.peer(), bug);
        reply(
            header.requestId(),
            new Message.Failed(Message.DiskError.OTHER, "internal error, see the node's log"));
      } finally {
        taskThreads.remove(Thread.currentThread());
        body.ifPresent(ByteBuf::release);
        if (!sending) {
          requests.end(heldBytes);
        }
      }
    }

    /** Keeps a storage node that is faulty or compromised from destroying the data of others. */
    private boolean isAllowedForStorageNode() throws IOException {
      return switch (request) {
        case Message.ReadStatus _,
            Message.ReadFullStatus _,
            Message.ReadRebuilds _,
            Message.Read _,
            Message.ReadUnchecked _,
            Message.ReadLabel _,
            Message.Unknown _ ->
            true;
        case Message.RunTask run -> run.task() instanceof DiskTask.ForPeer;
        case Message.Append(var disk, var label, _, _) ->
            server.takeExpected(disk, label.key()) && isMissing(disk, label.key());
        case Message.Hello _,
            Message.Erase _,
            Message.ListShards _,
            Message.ListContainers _,
            Message.ListContainersAfter _,
            Message.InspectContainer _,
            Message.InspectIndex _,
            Message.IntroducePeers _,
            Message.BeginReplacement _,
            Message.Probe _,
            Message.ClearErrors _,
            Message.CancelReplacement _ ->
            false;
      };
    }

    private boolean isMissing(DiskId id, ShardKey key) throws IOException {
      try {
        var _ = disk(id).label(key);
        return false;
      } catch (ShardMissingException _) {
        return true;
      }
    }

    /** Runs a task and sends its result. The request ends when the result was sent. */
    private void runTask(Message.RunTask run) throws IOException {
      var result = new AtomicReference<DiskTask.Result>();
      var output = read(run.outputBytes(), into -> result.set(server.run(run, into, deadline)));
      int length = result.get().hasOutput() ? run.outputBytes() : 0;
      int crc = WireFormat.crc(output.writerIndex(length).nioBuffer());
      ByteBuffer frame;
      try {
        frame =
            WireFormat.encode(
                header.requestId(), 0, new Message.TaskDone(result.get()), length, crc);
      } catch (RuntimeException tooLong) {
        output.release();
        throw tooLong;
      }
      frames.send(frame, Optional.of(output), () -> requests.end(heldBytes));
      server.countResponse(length);
    }

    /**
     * Sends bytes that are in memory. Runs on the event loop, because it never waits for a disk.
     *
     * @return false if a thread must read them
     */
    private boolean sendCached(Message.ReadUnchecked read) {
      var cached = server.disks().disk(read.disk()).flatMap(disk -> disk.cached(read.key()));
      if (cached.isEmpty()) {
        return false;
      }
      var buffer = frames.allocateBody(read.length());
      var into = MemorySegment.ofBuffer(buffer.nioBuffer(0, read.length()));
      if (!cached.get().read(read.offset(), into)) {
        buffer.release();
        return false;
      }
      sendUnchecked(buffer.writerIndex(read.length()));
      return true;
    }

    private void sendUnchecked(ByteBuf bytes) {
      int length = bytes.readableBytes();
      frames.send(
          WireFormat.encode(header.requestId(), 0, new Message.UncheckedBytes(), length, 0),
          Optional.of(bytes),
          () -> requests.end(heldBytes));
      server.countResponse(length);
    }

    private void readUnchecked(Message.ReadUnchecked read, MemorySegment into) throws IOException {
      var disk = disk(read.disk());
      var failure = new CompletableFuture<Optional<IOException>>();
      if (!disk.startUncheckedRead(
          read.key(), read.offset(), into, read.ahead(), failure::complete)) {
        disk.read(read.key(), read.offset(), into);
      } else if (failure.join().isPresent()) {
        throw failure.join().orElseThrow();
      }
    }

    private interface ShardRead {
      void fill(MemorySegment into) throws IOException;
    }

    private ByteBuf read(int length, ShardRead read) throws IOException {
      var buffer = frames.allocateBody(length);
      boolean complete = false;
      try {
        read.fill(MemorySegment.ofBuffer(buffer.nioBuffer(0, length)));
        buffer.writerIndex(length);
        complete = true;
        return buffer;
      } finally {
        if (!complete) {
          buffer.release();
        }
      }
    }

    private Message.Reply perform() throws IOException, InterruptedException {
      return switch (request) {
        case Message.ReadLabel(var disk, var key) -> new Message.Label(disk(disk).label(key));
        case Message.Erase(var disk, var keys) -> {
          disk(disk).erase(keys);
          yield new Message.Done();
        }
        case Message.ListShards(var disk, var after, int limit) ->
            new Message.Shards(
                disk(disk).list(after, Math.min(limit, Message.ListShards.MAX_SHARDS)));
        case Message.IntroducePeers(var addresses) -> {
          server.introduce(addresses);
          yield new Message.Done();
        }
        case Message.ReadStatus() -> nodeStatus(DiskStatus::forPeers);
        case Message.ReadFullStatus() -> nodeStatus(UnaryOperator.identity());
        case Message.Probe(var disk) -> {
          inspector(disk).probe();
          yield new Message.Done();
        }
        case Message.ClearErrors(var disk) -> {
          server.disks().clearErrors(disk);
          yield new Message.Done();
        }
        case Message.ReadRebuilds() -> rebuilds();
        case Message.ListContainers(var disk) -> containers(disk, 0);
        case Message.ListContainersAfter(var disk, int after) -> containers(disk, after);
        case Message.InspectContainer(var disk, int number) ->
            new Message.Inspected(inspector(disk).inspectContainer(number));
        case Message.InspectIndex(var disk) ->
            new Message.Inspected(inspector(disk).inspectIndex());
        case Message.BeginReplacement(var disk) -> {
          server.disks().replace(disk);
          yield new Message.Done();
        }
        case Message.CancelReplacement(var disk) -> {
          server.disks().cancelReplacement(disk);
          yield new Message.Done();
        }
        case Message.Unknown(var what) -> throw new IOException(what + DiskErrors.UNKNOWN_REQUEST);
        case Message.Hello _,
            Message.Read _,
            Message.ReadUnchecked _,
            Message.Append _,
            Message.RunTask _ ->
            throw new IllegalStateException("request is handled elsewhere: " + request);
      };
    }

    private Message.Containers containers(DiskId disk, int after) throws IOException {
      return new Message.Containers(
          inspector(disk).containers().stream()
              .filter(number -> number > after)
              .limit(Message.Containers.MAX_NUMBERS)
              .toList());
    }

    private void append(Message.Append request) throws IOException, InterruptedException {
      var bytes = MemorySegment.ofBuffer(body.orElseThrow().nioBuffer());
      var append = disk(request.disk()).append(request.label(), bytes, request.batch(), deadline);
      try {
        // The reply does not wait until the memory is free.
        reply(header.requestId(), outcome(append));
      } finally {
        append.awaitReleased();
      }
    }

    private Message.Reply outcome(ShardAppend append) throws InterruptedException {
      try {
        append.awaitDurable(deadline);
        return new Message.Done();
      } catch (IOException failure) {
        return DiskErrors.of(failure);
      }
    }
  }

  private Message.NodeStatus nodeStatus(UnaryOperator<DiskStatus> forCaller) {
    var statuses = new ArrayList<Message.ReportedDisk>();
    for (var location : server.node().locations()) {
      var now = currentLocation(location);
      var status = server.disks().status(now.disk());
      statuses.add(
          new Message.ReportedDisk(
              now.disk(), now.incarnation(), now.drive(), forCaller.apply(status)));
    }
    return new Message.NodeStatus(statuses);
  }

  private Message.Rebuilds rebuilds() {
    var percents = new HashMap<DiskId, Integer>();
    for (var location : server.node().locations()) {
      var status = server.disks().status(location.disk());
      if (status.isRebuilding()) {
        percents.put(location.disk(), status.rebuiltPercent());
      }
    }
    return new Message.Rebuilds(percents);
  }

  private DiskLocation currentLocation(DiskLocation location) {
    return server
        .disks()
        .disk(location.disk())
        .map(disk -> disk.currentLocation(location))
        .orElse(location);
  }

  private ShardDisk disk(DiskId id) throws DiskOfflineException {
    server.requireServing();
    return server
        .disks()
        .disk(id)
        .orElseThrow(() -> new DiskOfflineException("disk " + id + " is offline"));
  }

  private DiskInspector inspector(DiskId id) throws DiskOfflineException {
    return server
        .disks()
        .inspector(id)
        .orElseThrow(() -> new DiskOfflineException("disk " + id + " is offline"));
  }

  private void reply(long id, Message.Reply reply) {
    var frame = WireFormat.encode(id, 0, reply, 0, 0);
    if (isStorageNode) {
      // Otherwise a node that sends requests and reads no reply would fill this node's memory.
      requests.begin(0);
      frames.send(frame, Optional.empty(), () -> requests.end(0));
    } else {
      frames.send(frame, Optional.empty(), () -> {});
    }
  }

  void close() {
    frames.close();
  }

  /** Waits until no request of this connection touches a disk or memory. */
  void awaitIdle() {
    requests.awaitIdle();
  }

  void awaitIdle(Deadline deadline) throws InterruptedException {
    requests.awaitIdle(deadline);
  }
}
