package ninebark.gateway.services.console;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import ninebark.gateway.access.identities.ConsoleSessions;
import ninebark.gateway.access.identities.ConsoleSessions.Credentials;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.Target;

/**
 * Finds the login of a request to the console, in its header or in the ticket at the end of its
 * address. Cookies are never read, because every port of the host gets them and can set them.
 * Threads: safe.
 */
final class Logins {
  private static final String TICKET = "&ticket=";
  private static final int MAX_CONFIRMED = 10_000;

  /** An index without a majority takes half a minute to refuse a query. */
  private static final long STATUS_WAIT_SECONDS = 2;

  private final ConsoleSessions sessions;
  private final InstantSource clock;

  /** The logins that had not ended when this gateway last asked the index. */
  private final Cache<String, Boolean> confirmed =
      Caffeine.newBuilder().maximumSize(MAX_CONFIRMED).executor(Runnable::run).build();

  Logins(ConsoleSessions sessions, InstantSource clock) {
    this.sessions = sessions;
    this.clock = clock;
  }

  /** Returns the login in the header of a request. */
  Credentials of(Exchange exchange) throws IOException {
    return confirm(inHeader(exchange));
  }

  /**
   * Works like {@link #of} for a request that only reads an admin page. An open console must be
   * able to show that the index is down, so the last answer of the index holds if no new one
   * arrives soon.
   */
  Credentials ofStatusRequest(Exchange exchange) throws IOException {
    var credentials = inHeader(exchange);
    if (confirmed.getIfPresent(credentials.accessKeyId()) == null) {
      return confirm(credentials);
    }
    // A late answer still updates the cache, so a logout also arrives while the index is slow.
    var answer = new FutureTask<>(() -> confirm(credentials));
    Thread.ofVirtual().name("console-login").start(answer);
    try {
      return answer.get(STATUS_WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException _) {
      return credentials;
    } catch (ExecutionException failed) {
      return switch (failed.getCause()) {
        case IOException _ -> credentials;
        case RuntimeException refused -> throw refused;
        default -> throw new IllegalStateException(failed);
      };
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the index");
    }
  }

  /** Returns the login of a download, which has either the header or a ticket. */
  Credentials ofDownload(Exchange exchange) throws IOException {
    var query = exchange.target().query();
    int at = query.lastIndexOf(TICKET);
    if (at < 0) {
      return of(exchange);
    }
    return confirm(
        sessions
            .openTicket(
                query.substring(at + TICKET.length()),
                address(withoutTicket(exchange.target())),
                clock.instant())
            .filter(_ -> exchange.method().equals("GET"))
            .orElseThrow(() ->
                S3Error.EXPIRED_TOKEN.because(
                    "This address has expired. Please start the download in the console.")));
  }

  /** Returns the query with which a target can be read without the header. */
  String queryWithTicket(Credentials credentials, Target target) {
    return target.query() + TICKET + sessions.ticket(credentials, address(target), clock.instant());
  }

  static Target withoutTicket(Target target) {
    int at = target.query().lastIndexOf(TICKET);
    return at < 0 ? target : new Target(target.path(), target.query().substring(0, at));
  }

  /** Returns one spelling of a target, because browsers escape further characters. */
  private static String address(Target target) {
    var path = PercentCoding.decodePath(target.path()).orElseThrow(S3Error.INVALID_URI::exception);
    return Console.query(target).all().stream()
        .map(each -> PercentCoding.encode(each.name()) + "=" + PercentCoding.encode(each.value()))
        .collect(Collectors.joining("&", PercentCoding.encodePath(path) + "?", ""));
  }

  /** Ends the login of a request, if it has one. */
  void end(Exchange exchange) throws IOException {
    var credentials = find(exchange);
    if (credentials.isPresent()) {
      confirmed.invalidate(credentials.get().accessKeyId());
      sessions.logOut(credentials.get(), clock.instant());
    }
  }

  /** Refuses a login whose user has logged out. */
  Credentials confirm(Credentials credentials) throws IOException {
    if (sessions.isLoggedOut(credentials)) {
      confirmed.invalidate(credentials.accessKeyId());
      throw ended();
    }
    confirmed.put(credentials.accessKeyId(), true);
    return credentials;
  }

  private Credentials inHeader(Exchange exchange) {
    return find(exchange).orElseThrow(Logins::ended);
  }

  private Optional<Credentials> find(Exchange exchange) {
    return exchange
        .headers()
        .first(Console.LOGIN_HEADER)
        .flatMap(login -> sessions.open(login, clock.instant()));
  }

  private static S3Exception ended() {
    return S3Error.EXPIRED_TOKEN.because("You are not logged in, or your session has ended.");
  }
}
