package ninebark.gateway.http;

import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Accounts for the memory that clients occupy in a gateway: incomplete request heads, request
 * bodies and documents, responses not yet sent, and a fixed amount per request being served.
 *
 * <p><b>Budgets.</b> Authenticated requests are charged to their user; all users share three
 * quarters of the total. Other connections are charged to their network address and share the last
 * quarter.
 *
 * <p><b>Limit per client.</b> A client may hold at most three times as much as remains free in its
 * budget. One client alone can therefore take three quarters of the budget, and a second client
 * still finds memory. All users of an account together may hold nine times as much as remains free,
 * so that an account with many users leaves memory to other accounts.
 *
 * <p><b>Eviction.</b> When a reservation exceeds that limit, other connections are evicted, those
 * with the lowest transfer rate first: an upload fails with {@code RequestTimeout}, any other
 * connection is closed. Only connections that wait for their client are evicted. Clients that hold
 * less than the one that needs memory are spared.
 *
 * <p>Threads: safe. Sums are exact, but concurrent reservations of one client may together exceed
 * its limit a little.
 */
public final class ClientMemory {
  /** A connection is not evicted earlier than this after the start of its request. */
  private static final long MINIMUM_AGE_NANOS = 500_000_000;

  /** After a search that found no connection to evict, the next search waits this long. */
  private static final long FAILED_SEARCH_PAUSE_NANOS = 20_000_000;

  /** Limit of a client, as a multiple of the memory that remains free in its budget. */
  private static final int MAX_MULTIPLE_OF_FREE = 3;

  /** The same for all users of an account together. */
  private static final int MAX_ACCOUNT_MULTIPLE_OF_FREE = 9;

  /**
   * Each eviction frees at least this fraction of the budget, because the search for slow
   * connections examines all of them.
   */
  private static final int EVICTED_PART = 16;

  /** One search for slow connections at a time is enough. */
  private final ReentrantLock evictionLock = new ReentrantLock();

  private final Budget users;
  private final Budget anonymous;

  public ClientMemory(long totalBytes) {
    anonymous = new Budget(totalBytes / 4);
    users = new Budget(totalBytes - totalBytes / 4);
  }

  /** Returns the memory reserved by all clients together. */
  public long reservedBytes() {
    return users.reserved.get() + anonymous.reserved.get();
  }

  /** Returns the number of users and addresses that are connected. */
  int clientCount() {
    return users.clients.size() + anonymous.clients.size();
  }

  /**
   * Starts accounting for a connection, which is charged to its address until it authenticates.
   *
   * @param onEviction ends the request or the connection after its memory was taken away
   */
  Reservation open(SocketAddress address, Runnable onEviction) {
    return new Reservation(network(address), onEviction);
  }

  /** Returns the IPv4 address, or the /48 of an IPv6 address: one site can use all of a /48. */
  private static ClientName network(SocketAddress address) {
    if (!(address instanceof InetSocketAddress internet)) {
      return new ClientName(address.toString(), "");
    }
    var bytes = internet.getAddress().getAddress();
    int length = internet.getAddress() instanceof Inet6Address ? 6 : bytes.length;
    return new ClientName(HexFormat.of().formatHex(bytes, 0, length), "");
  }

  /**
   * @param account an account, or the address of an unauthenticated client
   * @param user a user of that account, or an empty string
   */
  private record ClientName(String account, String user) {}

  /** Memory shared by all users, or by all unauthenticated clients. */
  private static final class Budget {
    final long limit;
    final Map<ClientName, Client> clients = new ConcurrentHashMap<>();
    final Map<String, Account> accounts = new ConcurrentHashMap<>();
    final AtomicLong reserved = new AtomicLong();

    /** Time of the last search that found no connection to evict. Guarded by the eviction lock. */
    long failedSearchNanos = System.nanoTime() - FAILED_SEARCH_PAUSE_NANOS;

    Budget(long limit) {
      this.limit = limit;
    }

    Client join(ClientName id, Reservation reservation) {
      return clients.compute(
          id,
          (_, known) -> {
            var client = known == null ? new Client(this, id, joinAccount(id.account())) : known;
            client.reservations.add(reservation);
            return client;
          });
    }

    void leave(Client client, Reservation reservation) {
      clients.computeIfPresent(
          client.id,
          (_, known) -> {
            client.reservations.remove(reservation);
            if (known != client || !client.reservations.isEmpty()) {
              return known;
            }
            leaveAccount(client.id.account());
            return null;
          });
    }

    private Account joinAccount(String name) {
      return accounts.compute(
          name,
          (_, known) -> {
            var account = known == null ? new Account() : known;
            account.clientCount++;
            return account;
          });
    }

    private void leaveAccount(String name) {
      accounts.computeIfPresent(name, (_, account) -> --account.clientCount == 0 ? null : account);
    }
  }

  /** Memory reserved by all users of an account. */
  private static final class Account {
    final AtomicLong reserved = new AtomicLong();

    /** Guarded by the map that contains the account. */
    int clientCount;
  }

  /** A user, or the address of unauthenticated clients. */
  private static final class Client {
    final Budget budget;
    final ClientName id;
    final Account account;
    final Set<Reservation> reservations = ConcurrentHashMap.newKeySet();
    final AtomicLong reserved = new AtomicLong();

    Client(Budget budget, ClientName id, Account account) {
      this.budget = budget;
      this.id = id;
      this.account = account;
    }

    void change(long bytes) {
      reserved.addAndGet(bytes);
      account.reserved.addAndGet(bytes);
      budget.reserved.addAndGet(bytes);
    }

    boolean mayReserve(long bytes) {
      return mayReserve(bytes, 0);
    }

    /**
     * @param ignoredBytes reserved memory that counts as free
     */
    boolean mayReserve(long bytes, long ignoredBytes) {
      long free = budget.limit - budget.reserved.get() + ignoredBytes - bytes;
      return reserved.get() + bytes <= MAX_MULTIPLE_OF_FREE * free
          && account.reserved.get() + bytes <= MAX_ACCOUNT_MULTIPLE_OF_FREE * free;
    }
  }

  /**
   * Memory reserved by one connection. Threads: safe. The connection's event loop reserves memory
   * for arriving bytes while the thread of the request charges it to another client.
   */
  final class Reservation {
    private final Runnable onEviction;

    /** Memory that the connection occupies. Guarded by this object. */
    private long occupied;

    /**
     * The part of it that counts in the sums of {@link #client}. An eviction sets it to zero, and
     * the request still releases what it occupies. Guarded by this object for writes.
     */
    private volatile long reserved;

    /** Guarded by this object for writes. */
    private volatile Client client;

    /** Guarded by this object. */
    private boolean closed;

    private volatile long startedNanos = System.nanoTime();
    private volatile long transferredBytes;
    private volatile boolean waitingForClient = true;

    private Reservation(ClientName network, Runnable onEviction) {
      this.onEviction = onEviction;
      client = anonymous.join(network, this);
    }

    /** Restarts the measurement of the transfer rate at the start of a request. */
    void startRequest() {
      startedNanos = System.nanoTime();
      transferredBytes = 0;
    }

    /** Counts bytes that the client sent or received, for its transfer rate. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // A lost update makes the rate a little lower.
    void transferred(long bytes) {
      transferredBytes += bytes;
    }

    /** Sets whether the server waits for the client; only then can the connection be evicted. */
    void setWaitingForClient(boolean waiting) {
      waitingForClient = waiting;
    }

    boolean isWaitingForClient() {
      return waitingForClient;
    }

    void chargeToUser(String account, String user) {
      chargeTo(users, new ClientName(account, user));
    }

    void chargeToAddress(SocketAddress address) {
      chargeTo(anonymous, network(address));
    }

    private synchronized void chargeTo(Budget budget, ClientName id) {
      var before = client;
      if (before.budget == budget && before.id.equals(id)) {
        return;
      }
      before.change(-reserved);
      before.budget.leave(before, this);
      client = budget.join(id, this);
      client.change(reserved);
      if (closed) {
        client.budget.leave(client, this);
      }
    }

    /** Ends the connection. Memory that its request still holds is released as the request ends. */
    synchronized void close() {
      closed = true;
      client.budget.leave(client, this);
    }

    /**
     * Reserves memory if the client's limit allows it, after evicting slow connections if needed.
     *
     * @return false if the limit does not allow it
     */
    boolean tryReserve(long bytes) {
      if (!client.mayReserve(bytes)) {
        evictSlowest(bytes);
        if (!client.mayReserve(bytes, excessOfOtherAccounts())) {
          return false;
        }
      }
      reserve(bytes);
      return true;
    }

    /**
     * Returns what other accounts hold beyond three quarters of the budget. Bytes that have arrived
     * count beyond any limit, and uploads that wait for a stripe buffer cannot be evicted. That
     * excess must refuse only the requests of its own account.
     */
    private long excessOfOtherAccounts() {
      var own = client;
      long share = users.limit - users.limit / (MAX_MULTIPLE_OF_FREE + 1);
      return own.budget != users
          ? 0
          : users.accounts.values().stream()
              .filter(other -> other != own.account)
              .mapToLong(other -> Math.max(0, other.reserved.get() - share))
              .sum();
    }

    /** Reserves memory even beyond the limit, but then evicts slow connections. */
    void reserveEvicting(long bytes) {
      if (!tryReserve(bytes)) {
        reserve(bytes);
      }
    }

    /** Returns true if the client's limit allows this many bytes more. */
    boolean hasRoom(long bytes) {
      return client.mayReserve(bytes);
    }

    /** Accounts for memory that is occupied already, even beyond the limit. */
    synchronized void reserve(long bytes) {
      occupied += bytes;
      count(reserved + bytes);
    }

    synchronized void release(long bytes) {
      occupied -= bytes;
      count(Math.min(reserved, occupied));
    }

    private void count(long bytes) {
      client.change(bytes - reserved);
      reserved = bytes;
    }

    void evict() {
      synchronized (this) {
        count(0);
      }
      onEviction.run();
    }

    /** Counts all memory again: the connection goes on in spite of its eviction. */
    synchronized void cancelEviction() {
      count(occupied);
    }

    private void evictSlowest(long bytes) {
      evictionLock.lock();
      try {
        var budget = client.budget;
        if (System.nanoTime() - budget.failedSearchNanos < FAILED_SEARCH_PAUSE_NANOS) {
          return;
        }
        var slowest = slowest(bytes);
        if (slowest.isEmpty()) {
          budget.failedSearchNanos = System.nanoTime();
        }
        // Evicted memory counts as free at once, a moment before the connections release it.
        slowest.forEach(Reservation::evict);
      } finally {
        evictionLock.unlock();
      }
    }

    /**
     * Returns the slowest connections that together free enough memory. Those of clients that hold
     * less than this client are spared.
     */
    private List<Reservation> slowest(long bytes) {
      var budget = client.budget;
      long own = client.reserved.get();
      long now = System.nanoTime();
      var candidates = new ArrayList<Candidate>();
      for (var other : budget.clients.values()) {
        if (other.reserved.get() < own) {
          continue;
        }
        for (var each : other.reservations) {
          long age = now - each.startedNanos;
          if (each != this
              && each.waitingForClient
              && each.reserved > 0
              && age > MINIMUM_AGE_NANOS) {
            candidates.add(new Candidate(each, (double) each.transferredBytes / age));
          }
        }
      }
      candidates.sort(Comparator.comparingDouble(Candidate::transferRate));
      long excess = Math.max(0, budget.reserved.get() - budget.limit);
      long missing = excess + Math.max(bytes, budget.limit / EVICTED_PART);
      var slowest = new ArrayList<Reservation>();
      for (var candidate : candidates) {
        if (missing <= 0) {
          break;
        }
        missing -= candidate.reservation.reserved;
        slowest.add(candidate.reservation);
      }
      return slowest;
    }
  }

  private record Candidate(Reservation reservation, double transferRate) {}
}
