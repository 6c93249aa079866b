package ninebark.gateway.services.kms;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * A KMS key and the objects that only it can decrypt.
 *
 * @param objects number of objects, with all versions
 * @param deletion the time when the key is destroyed, if its deletion is scheduled
 */
public record KeyUse(
    String arn,
    List<String> aliases,
    String description,
    boolean isEnabled,
    long objects,
    long bytes,
    Optional<Instant> deletion) {
  public KeyUse {
    aliases = List.copyOf(aliases);
    deletion = deletion.map(time -> time.truncatedTo(ChronoUnit.SECONDS));
  }

  /** Returns the key id. */
  public String id() {
    return arn.substring(arn.lastIndexOf('/') + 1);
  }
}
