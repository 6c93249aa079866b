package ninebark.gateway.events.destination;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** A connection to a destination, by the client library of its kind. Threads: safe. */
interface DestinationClient extends AutoCloseable {
  /**
   * Sends one message, and returns when the destination has taken it over.
   *
   * @param id identifies the message, also if it is sent again
   * @param key messages with the same key must arrive in order
   * @param body JSON
   * @return the reply, for people
   * @throws Exception if the destination may not have it
   */
  String send(String id, String key, byte[] body) throws Exception;

  /**
   * Sends messages with different keys together, which costs less than one by one.
   *
   * @throws Exception if the destination may not have all of them
   */
  default void sendAll(List<EventMessage> messages) throws Exception {
    for (var message : messages) {
      var _ = send(message.id(), message.key(), message.body());
    }
  }

  /**
   * Sends messages one after another.
   *
   * @param next is called when the destination has taken a message over, and returns the next one,
   *     if any. It does not block, so an event loop may call it
   * @throws Exception if the destination may not have the last one
   */
  default void sendEach(EventMessage first, Supplier<Optional<EventMessage>> next)
      throws Exception {
    for (var message = Optional.of(first); message.isPresent(); message = next.get()) {
      var _ = send(message.get().id(), message.get().key(), message.get().body());
    }
  }

  /** Checks the destination of a new rule. */
  default void check(String id, byte[] testEvent) throws Exception {
    var _ = send(id, "", testEvent);
  }

  /** Returns false if the connection is lost, and does not open itself again. */
  default boolean isOpen() {
    return true;
  }

  @Override
  default void close() {}
}
