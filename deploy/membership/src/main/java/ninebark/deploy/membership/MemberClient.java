package ninebark.deploy.membership;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.trust.MemberKeys;
import ninebark.storagenode.trust.MemberPort;

/** Sends requests to the {@link MemberServer} of another machine. Threads: safe. */
record MemberClient(Transport transport) {
  static final MemberClient OVER_NETWORK = new MemberClient(MemberPort::ask);

  /** An admission waits for the index, and may change its replicas. */
  private static final Duration ADMISSION_TIMEOUT = Duration.ofMinutes(2);

  /** A member that keeps a request waiting must not delay the news from the others for long. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Shorter than {@link #TIMEOUT}, because a probe may be part of another request. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

  /** See {@link MemberPort#ask}. */
  interface Transport {
    String ask(
        InetSocketAddress address,
        MemberKeys keys,
        MemberPort.Peer peer,
        String request,
        Duration timeout)
        throws IOException;
  }

  /** The result of looking for a member at its address. */
  enum Presence {
    /** A process has proved the member's key. */
    RUNNING,
    /** Nothing listens at the address, or a process with another key does. */
    ABSENT,
    /** No answer came. The machine may be off, but it may also be cut off or overloaded. */
    UNKNOWN
  }

  /** Asks the machine at an address for admission, with a token or the cluster's secret. */
  MemberReply apply(
      InetSocketAddress address, MemberKeys own, MemberPort.Peer peer, Applicant applicant)
      throws IOException {
    var request = AdminJson.write(applicant);
    return read(
        transport.ask(Machine.joinAddress(address), own, peer, request, ADMISSION_TIMEOUT),
        MemberReply.class);
  }

  /** Sends a request to the machine that has the key of this entry, at the entry's address. */
  MemberReply ask(Machine machine, MemberKeys own, String request) throws IOException {
    return ask(machine, own, request, TIMEOUT, MemberReply.class);
  }

  <R> R ask(Machine machine, MemberKeys own, String request, Duration timeout, Class<R> reply)
      throws IOException {
    var peer = new MemberPort.Peer.WithKey(machine.key());
    return read(transport.ask(machine.joinAddress(), own, peer, request, timeout), reply);
  }

  Presence probe(Machine machine, MemberKeys own) {
    try {
      var _ = ask(machine, own, "", PROBE_TIMEOUT, MemberReply.class);
      return Presence.RUNNING;
    } catch (ConnectException | MemberPort.UnknownPeerException _) {
      return Presence.ABSENT;
    } catch (IOException _) {
      return Presence.UNKNOWN;
    }
  }

  private static <R> R read(String text, Class<R> reply) throws IOException {
    try {
      return Objects.requireNonNull(AdminJson.read(text, reply));
    } catch (RuntimeException _) {
      // The parser's message could quote a key.
      throw new IOException("its reply cannot be read");
    }
  }
}
