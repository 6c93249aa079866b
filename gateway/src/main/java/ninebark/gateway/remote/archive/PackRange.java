package ninebark.gateway.remote.archive;

import java.util.Optional;
import ninebark.storagenode.StripeId;

/**
 * Bytes in a pack at the provider.
 *
 * @param sha256 empty only for a member of a pack that the archive did not write; its encryption
 *     authenticates it
 */
public record PackRange(StripeId pack, int offset, int length, Optional<String> sha256) {
  public int end() {
    return offset + length;
  }
}
