package ninebark.storagenode;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;

/**
 * A queue that serves accounts in turn, and in each account its users in turn. A client with a
 * thousand items delays another client by at most one of them, and creating users gains nothing.
 * The items of one client keep their order.
 *
 * <p>Threads: one at a time.
 */
public final class FairQueue<T> {
  /** Items by account and user; the first account is served next, with its first user. */
  private final SequencedMap<String, SequencedMap<String, ArrayDeque<T>>> accounts =
      new LinkedHashMap<>();

  private int size;

  public void add(ClientId client, T item) {
    accounts
        .computeIfAbsent(client.account(), _ -> new LinkedHashMap<>())
        .computeIfAbsent(client.user(), _ -> new ArrayDeque<>())
        .add(item);
    size++;
  }

  /** Undoes the removal of an item, so that it is the next again. */
  public void putBack(ClientId client, T item) {
    var users = accounts.getOrDefault(client.account(), new LinkedHashMap<>());
    var items = users.getOrDefault(client.user(), new ArrayDeque<>());
    items.addFirst(item);
    users.putFirst(client.user(), items);
    accounts.putFirst(client.account(), users);
    size++;
  }

  /** Lets all other clients go before this client. */
  public void endTurn(ClientId client) {
    if (contains(client)) {
      var users = accounts.get(client.account());
      users.putLast(client.user(), users.get(client.user()));
      accounts.putLast(client.account(), users);
    }
  }

  private Map<String, ArrayDeque<T>> usersOf(ClientId client) {
    return accounts.containsKey(client.account()) ? accounts.get(client.account()) : Map.of();
  }

  /** Returns the item whose turn it is. The queue must not be empty. */
  public T peek() {
    return first(first(accounts).getValue()).getValue().getFirst();
  }

  /** Removes the item whose turn it is. The queue must not be empty. */
  public T remove() {
    var account = first(accounts);
    var users = account.getValue();
    var user = first(users);
    var item = user.getValue().removeFirst();
    size--;
    // Both go to the end, if they have further items.
    users.remove(user.getKey());
    if (!user.getValue().isEmpty()) {
      users.put(user.getKey(), user.getValue());
    }
    accounts.remove(account.getKey());
    if (!users.isEmpty()) {
      accounts.put(account.getKey(), users);
    }
    return item;
  }

  private static <V> Map.Entry<String, V> first(Map<String, V> map) {
    return map.entrySet().iterator().next();
  }

  /** Removes an item that is no longer needed. */
  public void remove(ClientId client, T item) {
    var users = usersOf(client);
    var items = users.get(client.user());
    if (items == null || !items.remove(item)) {
      return;
    }
    size--;
    if (items.isEmpty()) {
      users.remove(client.user());
    }
    if (users.isEmpty()) {
      accounts.remove(client.account());
    }
  }

  /** Returns the oldest item of a client. */
  public Optional<T> oldest(ClientId client) {
    return Optional.ofNullable(usersOf(client).get(client.user())).map(ArrayDeque::getFirst);
  }

  /** Returns true if this client has an item in the queue. */
  public boolean contains(ClientId client) {
    return usersOf(client).containsKey(client.user());
  }

  public boolean isEmpty() {
    return size == 0;
  }

  public int size() {
    return size;
  }

  public Stream<T> stream() {
    return accounts.values().stream()
        .flatMap(users -> users.values().stream())
        .flatMap(Collection::stream);
  }

  public void clear() {
    accounts.clear();
    size = 0;
  }
}
