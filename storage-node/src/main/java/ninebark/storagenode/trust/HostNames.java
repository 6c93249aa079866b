package ninebark.storagenode.trust;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairShares;
import ninebark.storagenode.Interruptibly;

/**
 * Resolves host names.
 *
 * <p>The system's resolver blocks for as long as a name server is silent, and it ignores
 * interrupts. A virtual thread would keep its carrier meanwhile. So each look-up runs on a platform
 * thread, and its caller can give up. These threads are limited, each account has a share of them,
 * and callers who ask for the same name wait for the same thread. Netty must receive only resolved
 * addresses, because it would resolve a name on its event loop.
 *
 * <p>Threads: safe.
 */
public final class HostNames {
  /** Longer than the five seconds after which the system asks its second name server. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  static final int LOOK_UPS_PER_ACCOUNT = 16;

  /** A process has one resolver. */
  private static final HostNames SYSTEM = new HostNames(InetAddress::getAllByName, TIMEOUT);

  private final Resolver resolver;
  private final Duration timeout;
  private final FairShares ofAccounts = new FairShares(LOOK_UPS_PER_ACCOUNT);

  /** For members and the hosts that the owner has declared, so that accounts cannot block them. */
  private final FairShares ofStore = new FairShares(256);

  private final Map<String, CompletableFuture<InetAddress[]>> running = new HashMap<>();

  interface Resolver {
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  HostNames(Resolver resolver, Duration timeout) {
    this.resolver = resolver;
    this.timeout = timeout;
  }

  /** Resolves the address of a member. It fails as {@link #addresses} does. */
  public static InetSocketAddress resolve(InetSocketAddress address) throws IOException {
    return new InetSocketAddress(
        SYSTEM.lookUp(address.getHostString(), "").getFirst(), address.getPort());
  }

  /**
   * Returns all addresses of a host, within the share of the current client's account.
   *
   * @throws UnknownHostException if the name is unknown, or the name server does not answer in time
   * @throws IOException if too many look-ups of the account are waiting already
   */
  public static List<InetAddress> addresses(String host) throws IOException {
    return SYSTEM.lookUp(host, ClientId.current().account());
  }

  /**
   * @param account empty for the store itself
   */
  List<InetAddress> lookUp(String host, String account) throws IOException {
    if (NetUtil.isValidIpV4Address(host)) {
      return List.of(InetAddress.getByName(host));
    }
    try {
      return List.of(start(host, account).get(timeout.toNanos(), TimeUnit.NANOSECONDS));
    } catch (ExecutionException _) {
      throw new UnknownHostException("the name " + host + " cannot be resolved");
    } catch (TimeoutException _) {
      throw new UnknownHostException("the name server does not answer for " + host);
    } catch (InterruptedException _) {
      throw Interruptibly.failure("interrupted while resolving " + host);
    }
  }

  private synchronized Future<InetAddress[]> start(String host, String account) throws IOException {
    if (!running.containsKey(host)) {
      if (!shares(account).tryTake(account, 1)) {
        throw new IOException(host + ": too many other names are waiting for the name server");
      }
      var result = new CompletableFuture<InetAddress[]>();
      try {
        Thread.ofPlatform().daemon().name("resolve-host").start(() -> run(host, account, result));
      } catch (OutOfMemoryError noThread) {
        shares(account).release(account, 1);
        throw new IOException(host + ": cannot start a thread to resolve it", noThread);
      }
      running.put(host, result);
    }
    return running.get(host);
  }

  private void run(String host, String account, CompletableFuture<InetAddress[]> result) {
    try {
      InetAddress[] addresses;
      try {
        addresses = resolver.addresses(host);
      } finally {
        end(host, account);
      }
      result.complete(addresses);
    } catch (UnknownHostException | RuntimeException failure) {
      result.completeExceptionally(failure);
    }
  }

  private synchronized void end(String host, String account) {
    var _ = running.remove(host);
    shares(account).release(account, 1);
  }

  private FairShares shares(String account) {
    return account.isEmpty() ? ofStore : ofAccounts;
  }
}
