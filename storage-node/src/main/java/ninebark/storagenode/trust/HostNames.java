package ninebark.storagenode.trust;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import ninebark.storagenode.Interruptibly;

/**
 * Resolves the host names of members.
 *
 * <p>The system's resolver blocks for as long as a name server is silent, and it ignores
 * interrupts. So each look-up runs on a thread of its own, and its caller can give up. Netty must
 * receive only resolved addresses, because it would resolve a name on its event loop.
 */
public final class HostNames {
  /** Longer than the five seconds after which the system asks its second name server. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private HostNames() {}

  /**
   * @throws UnknownHostException if the name is unknown, or the name server does not answer in time
   */
  public static InetSocketAddress resolve(InetSocketAddress address) throws IOException {
    var host = address.getHostString();
    if (NetUtil.isValidIpV4Address(host)) {
      return new InetSocketAddress(host, address.getPort());
    }
    var lookUp = new FutureTask<>(() -> InetAddress.getByName(host));
    Thread.ofPlatform().daemon().name("resolve-host").start(lookUp);
    try {
      return new InetSocketAddress(
          lookUp.get(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS), address.getPort());
    } catch (ExecutionException _) {
      throw new UnknownHostException("the name " + host + " cannot be resolved");
    } catch (TimeoutException _) {
      throw new UnknownHostException("the name server does not answer for " + host);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while resolving " + host);
    }
  }
}
