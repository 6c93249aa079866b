package ninebark.gateway.events.feed;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;

/**
 * The counters that all deliveries of one kind share.
 *
 * @param work the kind of work, which metrics and the log name
 */
record DeliveryCounters(String work, Counter sent, Counter failures, Counter missed) {
  static DeliveryCounters register(String work, MeterRegistry meters) {
    var name = "ninebark." + work;
    return new DeliveryCounters(
        work,
        Counter.builder(name + ".sent")
            .description("Changes that their receivers have accepted")
            .register(meters),
        Counter.builder(name + ".failures")
            .description("Failed attempts to send changes; they are retried")
            .register(meters),
        Counter.builder(name + ".missed")
            .description("Changes that were not sent, because a receiver failed for too long")
            .register(meters));
  }
}
