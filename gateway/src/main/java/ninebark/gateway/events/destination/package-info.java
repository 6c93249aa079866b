/**
 * Destinations of notifications: web servers, brokers and queues that the operator has declared.
 * Start at {@link ninebark.gateway.events.destination.Destination}.
 *
 * <p>To add a kind: a class that implements {@link
 * ninebark.gateway.events.destination.DestinationClient}, and its line in {@link
 * ninebark.gateway.events.destination.DestinationKind}.
 *
 * <p>{@code AmqpQueue}, {@code MqttTopic}, {@code NatsSubject} and {@code RedisStream} each have
 * their own timeout, and {@code DestinationConfig} has that of HTTP.
 */
package ninebark.gateway.events.destination;
