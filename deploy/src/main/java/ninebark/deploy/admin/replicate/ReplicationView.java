package ninebark.deploy.admin.replicate;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.s3.targets.ReplicationTarget;
import ninebark.storagenode.units.Amounts;

/**
 * Response of the admin endpoints about replication.
 *
 * @param users the replication of users and their rights, without names of buckets
 * @param arrivals the other sites whose changes are replicated to this site
 * @param omitted sentences about settings of a bucket that were not replicated
 * @param differences sentences about what differs between this store and a backup
 */
record ReplicationView(
    List<Row> buckets,
    List<Row> users,
    List<Arrival> arrivals,
    List<String> omitted,
    List<String> differences) {
  private static final int LATE_SECONDS = 10;

  /** Some times as long as a site needs to report again. */
  private static final int OLD_SECONDS = 60;

  ReplicationView {
    buckets = List.copyOf(buckets);
    users = List.copyOf(users);
    arrivals = List.copyOf(arrivals);
    omitted = List.copyOf(omitted);
    differences = List.copyOf(differences);
  }

  /**
   * Another site whose changes are replicated to this site.
   *
   * @param address from which they come
   * @param complete time until which all changes of the source have arrived; empty until what
   *     existed before has arrived
   */
  record Arrival(String address, Optional<Instant> complete, long ageSeconds) {
    private String text() {
      if (complete.isEmpty()) {
        return "Replication from %s: what exists at the source already is still arriving.%n"
            .formatted(address);
      }
      return "Replication from %s: all changes until %s have arrived, %s ago.%s%n"
          .formatted(
              address,
              complete.get().truncatedTo(ChronoUnit.SECONDS),
              Amounts.span(Duration.ofSeconds(ageSeconds)),
              ageSeconds < OLD_SECONDS ? "" : " Later ones are missing here.");
    }
  }

  /**
   * A bucket and one of its targets.
   *
   * @param target ARN; empty if the bucket is not replicated
   * @param waiting changes of objects and settings that have not been replicated; empty during a
   *     resync
   * @param delaySeconds age of the oldest of them
   * @param refused versions that cannot be replicated
   * @param failure why replication fails, if it does
   */
  record Row(
      String bucket,
      Optional<String> target,
      Optional<Long> waiting,
      long delaySeconds,
      long refused,
      Optional<String> failure) {
    private String state() {
      if (failure.isPresent()) {
        return "fails: " + failure.get();
      }
      if (waiting.isEmpty()) {
        return "what exists already is being replicated";
      }
      if (delaySeconds >= LATE_SECONDS) {
        return "late";
      }
      return refused == 0
          ? "ok"
          : Amounts.count(refused, "version") + " cannot be replicated: see their status FAILED";
    }
  }

  /** Returns only the buckets that are replicated. */
  ReplicationView replicated() {
    return new ReplicationView(
        buckets.stream().filter(row -> row.target().isPresent()).toList(),
        users,
        arrivals,
        omitted,
        differences);
  }

  String text() {
    var copied = replicated().buckets();
    var received = arrivals.stream().map(Arrival::text).collect(Collectors.joining());
    if (copied.isEmpty()) {
      return received
          + "No bucket is replicated to another store. See 'ninebark replicate start --help'.\n";
    }
    var table = new Table("bucket", "target", "waiting changes", "behind by", "state");
    for (var row : Stream.concat(users.stream(), copied.stream()).toList()) {
      table.row(
          row.bucket().isEmpty() ? "(users and rights)" : row.bucket(),
          ReplicationTarget.address(row.target().orElseThrow()),
          row.waiting().map(Object::toString).orElse("-"),
          Amounts.span(Duration.ofSeconds(row.delaySeconds())),
          row.state());
    }
    var others =
        buckets.stream()
            .filter(row -> row.target().isEmpty())
            .map(Row::bucket)
            .collect(Collectors.joining(", "));
    return table.text()
        + (received.isEmpty() ? "" : "\n" + received)
        + (others.isEmpty()
            ? ""
            : "\nNot replicated: "
                + others
                + (users.isEmpty() ? "" : ". New ones will be within seconds")
                + ". 'ninebark replicate start' replicates them too.\n");
  }
}
