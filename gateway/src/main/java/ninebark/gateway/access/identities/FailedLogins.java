package ninebark.gateway.access.identities;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.gateway.access.federation.LdapDirectory;
import ninebark.gateway.access.federation.LoginException;
import ninebark.storagenode.text.Texts;

/**
 * Slows down the search for the password of one user from one address, at every entrance that takes
 * a password: the console, STS and {@code explain login}.
 *
 * <p>An attempt counts as failed from its beginning until it is {@linkplain Attempt#forgive
 * forgiven}, so that parallel attempts cannot exceed the limit. Threads: safe.
 */
public final class FailedLogins {
  /** The code of the refusal, as STS has it. */
  public static final String THROTTLING = "Throttling";

  private static final int MAX_FAILURES = 10;
  private static final Duration PAUSE = Duration.ofMinutes(1);
  private static final int MAX_ENTRIES = 10_000;
  private static final int MAX_NAME_LENGTH = 128;

  /** One client of IPv6 can use all addresses that begin with the same eight bytes. */
  private static final int NETWORK_BYTES = 8;

  private record Source(String network, String name) {}

  /** An attempt that has been counted. */
  public interface Attempt {
    /** Takes the attempt out of the count, because its password was not found to be wrong. */
    void forgive();
  }

  private final Cache<Source, AtomicInteger> failures =
      Caffeine.newBuilder().expireAfterWrite(PAUSE).maximumSize(MAX_ENTRIES).build();

  /**
   * Counts an attempt.
   *
   * @throws IamException {@link #THROTTLING} if the client must wait
   */
  public Attempt begin(Optional<InetAddress> client, String name) {
    var count = failures.get(source(client, name), _ -> new AtomicInteger());
    if (count.getAndUpdate(old -> Math.min(old + 1, MAX_FAILURES)) == MAX_FAILURES) {
      throw new IamException(
          400, THROTTLING, "Too many failed logins. Please try again in a minute.");
    }
    return count::decrementAndGet;
  }

  /** Verifies a password of the directory, within the limit. */
  public LdapDirectory.User login(
      LdapDirectory directory, Optional<InetAddress> client, String name, String password)
      throws LoginException {
    var attempt = begin(client, name);
    try {
      var user = directory.login(name, password);
      attempt.forgive();
      return user;
    } catch (LoginException refused) {
      if (refused.reason() == LoginException.Reason.PROVIDER_UNAVAILABLE) {
        attempt.forgive();
      }
      throw refused;
    }
  }

  /** All spellings that a directory takes for the same user share one count. */
  private static Source source(Optional<InetAddress> client, String name) {
    var address = client.map(InetAddress::getAddress).orElse(new byte[0]);
    var user = Texts.lowerCase(Texts.upperCase(LdapDirectory.normalized(name).orElse("")));
    return new Source(
        HexFormat.of().formatHex(address, 0, Math.min(address.length, NETWORK_BYTES)),
        user.substring(0, Math.min(user.length(), MAX_NAME_LENGTH)));
  }
}
