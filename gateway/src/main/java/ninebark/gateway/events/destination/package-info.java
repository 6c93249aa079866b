/**
 * Sends notifications to web servers, brokers and queues. Only destinations that the operator has
 * declared are ever contacted, so the owner of a bucket cannot make the store connect to an address
 * of their choice.
 *
 * <p>{@link Destinations} knows the declarations, which come from the configuration or from a
 * command. A {@link Destination} loads its client library and connects with its first message, and
 * connects again after a failure. The protocol of each kind is behind {@link DestinationClient}. A
 * broker is not trusted, and the libraries allocate whatever length it announces, so {@link
 * ResponseLimit} and {@link LimitedKafkaProducer} bound what they receive. The order of messages
 * and their retries are decided in {@code gateway.events.feed}.
 *
 * <p>Start at {@link Destination}. To add a kind, implement {@link DestinationClient} and add a
 * line to {@link DestinationKind}.
 */
package ninebark.gateway.events.destination;
