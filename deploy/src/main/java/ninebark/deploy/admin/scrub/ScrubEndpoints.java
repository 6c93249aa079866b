package ninebark.deploy.admin.scrub;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.AllBuckets;
import ninebark.scrubber.Scrubber;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin endpoints about scrubbing: {@code GET /scrub} returns its state, and the others are
 * commands, which return the same.
 */
public final class ScrubEndpoints {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubEndpoints.class);

  static final String STATUS = "/scrub";
  static final String START = "/scrub/start";
  static final String PAUSE = "/scrub/pause";
  static final String RESUME = "/scrub/resume";

  private ScrubEndpoints() {}

  public static Map<String, AdminEndpoint> of(
      Scrubber scrubber,
      Supplier<Map<DiskId, String>> diskNames,
      AllBuckets buckets,
      DataCipher cipher) {
    return Map.of(
        STATUS,
        AdminEndpoint.get(
            AdminAction.GET_STATUS, _ -> status(scrubber, diskNames, buckets, cipher)),
        START,
        command(scrubber, diskNames, buckets, cipher, () -> scrubber.scrub().start()),
        PAUSE,
        command(scrubber, diskNames, buckets, cipher, () -> scrubber.scrub().pause()),
        RESUME,
        command(scrubber, diskNames, buckets, cipher, () -> scrubber.scrub().resume()));
  }

  private interface ScrubCommand {
    void run() throws IOException;
  }

  private static AdminEndpoint command(
      Scrubber scrubber,
      Supplier<Map<DiskId, String>> diskNames,
      AllBuckets buckets,
      DataCipher cipher,
      ScrubCommand command) {
    return AdminEndpoint.post(
        AdminAction.MANAGE_BACKGROUND_WORK,
        _ -> {
          command.run();
          return status(scrubber, diskNames, buckets, cipher);
        });
  }

  private static Response status(
      Scrubber scrubber,
      Supplier<Map<DiskId, String>> diskNames,
      AllBuckets buckets,
      DataCipher cipher) {
    var check = scrubber.check().status();
    return Response.json(
        ScrubView.of(
            Instant.now(),
            scrubber.scrub().status(),
            scrubber.repair().status(),
            check,
            diskNames.get(),
            check.lost().isEmpty() ? Map.of() : names(buckets),
            cipher));
  }

  /** Returns the names of the buckets by their numbers; empty if the index does not respond. */
  private static Map<Long, String> names(AllBuckets buckets) {
    Map<Long, String> names = new HashMap<>();
    try {
      buckets.list().forEach(bucket -> names.put(bucket.id().value(), bucket.name().value()));
    } catch (IOException unavailable) {
      LOG.debug("bucket names are unknown, their numbers are shown", unavailable);
    }
    return names;
  }
}
