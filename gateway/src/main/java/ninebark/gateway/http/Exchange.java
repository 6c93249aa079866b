package ninebark.gateway.http;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.Target;
import ninebark.storagenode.ClientId;

/**
 * One request and its response. Threads: the one that serves the request.
 *
 * <p>{@code 100 Continue} is sent when the body is first read. A request that is refused before
 * that therefore never transfers its body.
 */
public final class Exchange {
  /**
   * Memory for serving a request besides its body: the stack of its thread, and the headers as
   * text.
   */
  private static final int REQUEST_BYTES = 32 * 1024;

  private static final int SLICE_BYTES = 64 * 1024;

  /**
   * Some clients close their side of the connection after the request, and still read the response.
   * That looks like a client that has left, so their requests are served for this long.
   */
  private static final Duration HALF_CLOSED_TIME = Duration.ofSeconds(2);

  private final Connection connection;
  private final RequestBudget budget;
  private final RequestHead head;
  private final TrustedProxies.Origin origin;
  private final int headBytes;
  private final IncomingBody body;
  private Target target;
  private Target signedTarget;
  private boolean isReplaced;
  private String pathPrefix = "";
  private Headers headers;
  private ByteSource source;
  private UnaryOperator<ResponseHead> conversion = UnaryOperator.identity();
  private final long startedNanos = System.nanoTime();
  private boolean responded;
  private long firstByteNanos;
  private long reservedBytes;
  private long bytesOut;

  /** Present in a {@linkplain #subrequest subrequest}, whose response stays in memory. */
  private Optional<Recording> recording = Optional.empty();

  Exchange(
      Connection connection,
      RequestHead head,
      TrustedProxies.Origin origin,
      int headBytes,
      IncomingBody body) {
    this.connection = connection;
    this.head = head;
    this.origin = origin;
    this.headBytes = headBytes;
    this.body = body;
    this.target = head.target();
    this.signedTarget = head.target();
    this.headers = head.headers();
    this.source = body;
    this.budget = new RequestBudget(Optional.of(connection.cpuShares()), this::hasClientLeft);
  }

  RequestBudget budget() {
    return budget;
  }

  /** Returns true if nobody would receive the response. Threads: any. */
  public boolean hasClientLeft() {
    if (connection.isOpen()) {
      return false;
    }
    // A client may announce a body and never send it, and a copy does not wait for that body.
    long now = System.nanoTime();
    return body.nanosSinceEnd(now).orElse(now - startedNanos) > HALF_CLOSED_TIME.toNanos();
  }

  /**
   * Replaces the request before another service serves it.
   *
   * @param newBody of the same length
   * @param newResponseHeaders converts the headers of the response
   */
  public void replace(
      Target newTarget,
      Headers newHeaders,
      ByteSource newBody,
      UnaryOperator<Headers> newResponseHeaders) {
    target = newTarget;
    signedTarget = newTarget;
    pathPrefix = "";
    headers = newHeaders;
    source = newBody;
    convertResponse(
        sent -> new ResponseHead(sent.status(), newResponseHeaders.apply(sent.headers())));
    isReplaced = true;
  }

  /** Lets a function change the head of the response, whichever service sends it. */
  public void convertResponse(UnaryOperator<ResponseHead> newConversion) {
    conversion = newConversion;
  }

  /**
   * Lets a service serve a further request of this client, and keeps the response instead of
   * sending it. The request has the method and the network origin of this one, and no body.
   *
   * @param responseBody gets the body, and is then ready for reading
   * @throws IOException if the client has gone, or if the response breaks off or does not fit
   */
  public ResponseHead subrequest(
      HttpService service, Target newTarget, Headers newHeaders, ByteBuffer responseBody)
      throws IOException {
    if (!connection.isOpen()) {
      throw new IOException("the client closed the connection");
    }
    var response = new Recording(responseBody.clear());
    var inner = new Exchange(connection, head, origin, headBytes, body);
    inner.replace(newTarget, newHeaders, ByteSource.of(new byte[0]), UnaryOperator.identity());
    inner.recording = Optional.of(response);
    try {
      inner.budget.run(() -> service.serve(inner));
    } finally {
      connection.memory().release(inner.reservedBytes);
    }
    responseBody.flip();
    return response.head.orElseThrow(() -> new IOException("a response is incomplete"));
  }

  private static final class Recording {
    private final ByteBuffer body;

    /** Empty before the response, and after it was aborted. */
    private Optional<ResponseHead> head = Optional.empty();

    Recording(ByteBuffer body) {
      this.body = body;
    }

    void add(ByteBuffer bytes) throws ClientConnectionException {
      if (bytes.remaining() > body.remaining()) {
        throw new ClientConnectionException(
            ClientConnectionException.Kind.DISCONNECTED, "the response is longer than expected");
      }
      body.put(bytes);
    }
  }

  /** Returns true if the console has {@linkplain #replace replaced} the request of a browser. */
  public boolean isReplaced() {
    return isReplaced;
  }

  public String method() {
    return head.method();
  }

  /** Returns the target, without the {@linkplain PathPrefixes prefix} of a proxy. */
  public Target target() {
    return target;
  }

  /** Returns the target as the client has sent and signed it. */
  public Target signedTarget() {
    return signedTarget;
  }

  /** Returns the prefix that was taken off the path, such as {@code /s3}; empty if it had none. */
  public String pathPrefix() {
    return pathPrefix;
  }

  void removePathPrefix(String prefix) {
    var path = target.path();
    if (path.equals(prefix) || path.startsWith(prefix + "/")) {
      target =
          new Target(path.equals(prefix) ? "/" : path.substring(prefix.length()), target.query());
      pathPrefix = prefix;
    }
  }

  public Headers headers() {
    return headers;
  }

  /** Returns the address of the client, also behind a trusted proxy. */
  public SocketAddress client() {
    return origin.client();
  }

  /** Returns the IP address of the client; empty if it has none. */
  public Optional<InetAddress> clientAddress() {
    return client() instanceof InetSocketAddress internet
        ? Optional.ofNullable(internet.getAddress())
        : Optional.empty();
  }

  /** Returns true if the client uses TLS. */
  public boolean isEncrypted() {
    return origin.isEncrypted();
  }

  /**
   * Returns the version of TLS that the client uses, such as {@code 1.3}. Empty without TLS, or if
   * a proxy speaks it with the client.
   */
  public Optional<String> tlsVersion() {
    return isEncrypted() ? connection.tlsVersion(client()) : Optional.empty();
  }

  public long startedNanos() {
    return startedNanos;
  }

  /**
   * Returns the time from the last byte of the request to the first one of the response. It does
   * not depend on the speed of the client.
   */
  public long firstByteNanos() {
    return firstByteNanos;
  }

  /** Returns the length announced by {@code Content-Length}; empty for a chunked body. */
  public OptionalLong bodyLength() {
    return switch (head.framing()) {
      case RequestHead.Framing.None() -> OptionalLong.of(0);
      case RequestHead.Framing.Length(var bytes) -> OptionalLong.of(bytes);
      case RequestHead.Framing.Chunked() -> OptionalLong.empty();
    };
  }

  /** True if the request has a Content-Length or is chunked: some operations require it. */
  public boolean hasBodyFraming() {
    return !(head.framing() instanceof RequestHead.Framing.None);
  }

  public ByteSource body() {
    return source;
  }

  /** Charges the memory and CPU time of this request to an authenticated user. */
  public void chargeToUser(String account, String user) {
    connection.memory().chargeToUser(account, user);
    budget.chargeTo(new ClientId(account, user));
  }

  /** Charges the memory and CPU time of this request to the client's address. */
  public void chargeToAddress() {
    connection.memory().chargeToAddress(origin.client());
    // All strangers together get the turns of one account.
    budget.chargeTo(new ClientId("", clientAddress().map(InetAddress::getHostAddress).orElse("")));
  }

  /**
   * Reserves the memory and the CPU time that serving any request needs.
   *
   * @return false if the client's limit does not allow it, or if the client has left
   */
  public boolean admit() {
    if (hasClientLeft() || !reserve(REQUEST_BYTES + 2L * headBytes)) {
      return false;
    }
    try {
      budget.spendOnParsing(headBytes);
      return true;
    } catch (S3Exception _) {
      return false;
    }
  }

  /**
   * Reserves memory for data that the client sent or requested, until the response is sent.
   *
   * @return false if the client's limit does not allow it
   */
  public boolean reserve(long bytes) {
    if (!connection.memory().tryReserve(bytes)) {
      return false;
    }
    reservedBytes += bytes;
    return true;
  }

  long reservedBytes() {
    return reservedBytes;
  }

  /** Returns true if a response has begun. */
  public boolean isResponded() {
    return responded;
  }

  /** Returns the bytes of the request body read so far. */
  public long bytesIn() {
    return body.receivedBytes();
  }

  /** Returns the bytes of the response body. */
  public long bytesOut() {
    return bytesOut;
  }

  /**
   * Sends a complete response; one to HEAD has no body. Memory for a long body must be reserved
   * with {@link #reserve} first.
   */
  public void respond(ResponseHead response, byte[] bytes) {
    boolean withoutBody = isHead() || response.status() == 204 || response.status() == 304;
    if (recording.isPresent() || (!withoutBody && bytes.length > SLICE_BYTES)) {
      respondInSlices(response, bytes);
      return;
    }
    begin();
    bytesOut = withoutBody ? 0 : bytes.length;
    connection.respond(
        this,
        converted(response),
        withoutBody ? new byte[0] : bytes,
        withoutBody ? OptionalLong.empty() : OptionalLong.of(bytes.length));
  }

  /** Sends a long body in slices, so that only a few wait for a slow client. */
  private void respondInSlices(ResponseHead response, byte[] bytes) {
    var out = stream(response, OptionalLong.of(bytes.length));
    try {
      for (int at = 0; at < bytes.length; at += SLICE_BYTES) {
        out.write(ByteBuffer.wrap(bytes, at, Math.min(SLICE_BYTES, bytes.length - at)));
      }
      out.finish();
    } catch (ClientConnectionException disconnected) {
      abort();
    }
  }

  /** Returns true if the response must have no body. */
  public boolean isHead() {
    return head.method().equals("HEAD");
  }

  /**
   * Begins a response whose body follows in pieces.
   *
   * @param length empty if unknown: the body is then chunked
   */
  public ResponseWriter stream(ResponseHead response, OptionalLong length) {
    begin();
    boolean chunked = length.isEmpty();
    if (recording.isPresent()) {
      recording.get().head = Optional.of(response);
    } else {
      connection.begin(this, converted(response), length, chunked);
    }
    return new ResponseWriter(chunked);
  }

  /** Closes the connection because the response cannot be completed. */
  public void abort() {
    if (!responded) {
      noteResponse();
    }
    recording.ifPresentOrElse(kept -> kept.head = Optional.empty(), connection::abort);
  }

  private ResponseHead converted(ResponseHead response) {
    return conversion.apply(response);
  }

  private void begin() {
    if (responded) {
      throw new IllegalStateException("a response was already sent for this request");
    }
    noteResponse();
  }

  private void noteResponse() {
    responded = true;
    long now = System.nanoTime();
    firstByteNanos = Math.min(now - startedNanos, body.nanosSinceEnd(now).orElse(Long.MAX_VALUE));
  }

  RequestHead head() {
    return head;
  }

  IncomingBody incoming() {
    return body;
  }

  /** Writes the body of a response. Threads: the one that serves the request. */
  public final class ResponseWriter {
    private final boolean chunked;

    private ResponseWriter(boolean chunked) {
      this.chunked = chunked;
    }

    /** Sends a copy of these bytes, and waits while too many bytes are not yet sent. */
    public void write(ByteBuffer bytes) throws ClientConnectionException {
      bytesOut += bytes.remaining();
      if (recording.isPresent()) {
        recording.get().add(bytes);
      } else {
        connection.outbound().write(bytes, chunked);
      }
    }

    /**
     * Sends bytes of a body whose length is known, without copying them if they are many, and waits
     * until they are sent. If the client is slow and others wait for the buffer, the unsent rest is
     * withdrawn: the buffer is released, and the caller must send that rest again after {@link
     * #awaitSent}.
     *
     * @param hasWaiters returns true if others wait for the buffer
     * @param release releases the buffer; it runs exactly once, also after a failure
     * @param meanwhile runs while the event loop sends
     * @return the number of bytes withdrawn from the end
     */
    public int writeZeroCopy(
        ByteBuffer bytes, BooleanSupplier hasWaiters, Runnable release, Runnable meanwhile)
        throws ClientConnectionException {
      if (recording.isPresent()) {
        try {
          write(bytes);
          return 0;
        } finally {
          release.run();
        }
      }
      int length = bytes.remaining();
      int withdrawnBytes =
          connection.outbound().writeZeroCopy(bytes, hasWaiters, release, meanwhile);
      bytesOut += length - withdrawnBytes;
      return withdrawnBytes;
    }

    /** Waits until everything written is sent. */
    public void awaitSent() throws ClientConnectionException {
      connection.outbound().awaitSent();
    }

    /** Ends the response after its last byte was written. */
    public void finish() {
      if (recording.isEmpty()) {
        connection.finish(Exchange.this, chunked);
      }
    }
  }

  /** Returns true if the client has one of this machine's addresses. */
  public boolean isFromThisMachine() {
    return clientAddress().filter(Exchange::isOwn).isPresent();
  }

  /**
   * Returns true if the connection comes from a loopback address, whichever client its headers
   * name. A page in a browser can send the headers of a proxy too.
   */
  public boolean isOverLoopback() {
    return connection.sender() instanceof InetSocketAddress sender
        && sender.getAddress() != null
        && sender.getAddress().isLoopbackAddress();
  }

  private static boolean isOwn(InetAddress address) {
    try {
      return address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
    } catch (SocketException unknown) {
      return false;
    }
  }
}
