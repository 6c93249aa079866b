package ninebark.gateway.services.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import ninebark.gateway.access.sigv4.SignatureVerifier;

/**
 * The ids of recent commands, kept as long as their signatures are valid. So a command that was
 * recorded on the network cannot be replayed. Threads: safe.
 */
final class UsedCommands {
  /** Bounds the memory. An operator sends a few commands in this time. */
  private static final int MAX_COMMANDS = 10_000;

  /** A signature may be dated in the future, so it can be valid for twice the accepted skew. */
  private static final Duration VALIDITY = SignatureVerifier.MAX_SKEW.multipliedBy(2);

  /** The ids with the time of their use. */
  private final Map<String, Instant> used = new HashMap<>();

  /** Returns false if the command was used before, or if there are too many. */
  synchronized boolean add(String id, Instant now) {
    // The times are not in the order of use if the clock was set back.
    used.values().removeIf(now.minus(VALIDITY)::isAfter);
    return used.size() < MAX_COMMANDS && used.putIfAbsent(id, now) == null;
  }
}
