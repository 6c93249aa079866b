package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.gateway.services.sites.Arrival;
import ninebark.metadata.Index;

/**
 * The verified state of the replication between two sites, in one direction.
 *
 * @param site address of the other site
 * @param equalAt the target was seen to have everything from before this time; empty if a bucket
 *     has no such time
 * @param missingCount versions and deletions that could not be replicated
 * @param reported time of the source's last report; empty if this site is the source
 */
public record SiteStatus(
    String site,
    Direction direction,
    Optional<Instant> equalAt,
    long missingCount,
    Optional<Instant> reported) {
  /** Eight reports are missing then. */
  private static final Duration MAX_SILENCE = Duration.ofMinutes(2);

  /** Three times the longest pause between two comparisons. */
  private static final Duration MAX_AGE = Duration.ofDays(3);

  public enum Direction {
    OUTGOING,
    INCOMING
  }

  /** Returns the state of each target and each source of this site. */
  public static List<SiteStatus> all(Index index) throws IOException {
    var failed = ReplicationReports.read(index).refused();
    var sites = new ArrayList<SiteStatus>();
    Verification.all(index).stream()
        .collect(
            Collectors.groupingBy(
                bucket -> siteOf(bucket.target()), TreeMap::new, Collectors.toList()))
        .forEach((site, buckets) ->
            sites.add(
                new SiteStatus(
                    site,
                    Direction.OUTGOING,
                    oldest(buckets.stream().map(Verification::equalAt).toList()),
                    buckets.stream().mapToLong(each -> each.missingCount(failed)).sum(),
                    Optional.empty())));
    for (var arrival : Arrival.all(index)) {
      sites.add(
          new SiteStatus(
              arrival.address(),
              Direction.INCOMING,
              arrival.state().equalAt(),
              arrival.state().missingCount(),
              Optional.of(arrival.received())));
    }
    return sites;
  }

  /** Returns the site that the ARN of a target names. */
  static String siteOf(String arn) {
    var address = ReplicationTarget.address(arn);
    return address.substring(0, address.indexOf('/'));
  }

  /** Returns the oldest time; empty if one is missing. */
  static Optional<Instant> oldest(List<Optional<Instant>> times) {
    return times.contains(Optional.<Instant>empty())
        ? Optional.empty()
        : times.stream().flatMap(Optional::stream).min(Comparator.naturalOrder());
  }

  /** Returns true if the source has stopped reporting. */
  public boolean isSilent(Instant now) {
    return reported.filter(time -> distance(time, now).compareTo(MAX_SILENCE) > 0).isPresent();
  }

  /** Returns true if the last verified equality is recent enough to rely on. */
  public boolean isVerified(Instant now) {
    return !isSilent(now)
        && equalAt.filter(time -> distance(time, now).compareTo(MAX_AGE) < 0).isPresent();
  }

  /** A time from a clock that was far ahead is no more recent than one that is long past. */
  private static Duration distance(Instant time, Instant now) {
    return Duration.between(time, now).abs();
  }
}
