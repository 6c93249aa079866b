package ninebark.gateway.services.admin;

import java.io.IOException;
import java.util.Optional;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.protocol.request.RequestOrigin;

/** Decides an access that was not requested, as the request itself would be decided. */
public interface BucketRights {
  /**
   * @param bucket empty if the action concerns no bucket
   * @param key the prefix of a listing; empty for other actions on buckets
   */
  boolean isAllowed(
      Principal principal, RequestOrigin origin, String action, Optional<String> bucket, String key)
      throws IOException;
}
