package ninebark.gateway.services.admin;

import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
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

  /** The ids in the order of their use, with the time. */
  private final Map<String, Instant> used = new LinkedHashMap<>();

  /** Returns false if the command was used before, or if there are too many. */
  synchronized boolean add(String id, Instant now) {
    var oldest = now.minus(VALIDITY);
    var entries = used.values().iterator();
    while (entries.hasNext() && entries.next().isBefore(oldest)) {
      entries.remove();
    }
    return used.size() < MAX_COMMANDS && used.putIfAbsent(id, now) == null;
  }
}
