package ninebark.gateway.events.destination;

/**
 * A message to a destination.
 *
 * @param id identifies the message, also if it is sent again
 * @param key messages with the same key must arrive in order
 * @param body JSON
 */
@SuppressWarnings("ArrayRecordComponent")
public record EventMessage(String id, String key, byte[] body) {}
