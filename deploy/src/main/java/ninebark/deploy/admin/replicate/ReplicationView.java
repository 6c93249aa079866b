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
 */
record ReplicationView(
    List<Row> buckets, List<Row> users, List<Arrival> arrivals, List<String> omitted) {
  private static final int LATE_SECONDS = 10;

  /** Some times as long as a site needs to report again. */
  private static final int OLD_SECONDS = 60;

  ReplicationView {
    buckets = List.copyOf(buckets);
    users = List.copyOf(users);
    arrivals = List.copyOf(arrivals);
    omitted = List.copyOf(omitted);
  }

  /**
   * Another site whose changes are replicated to this site.
   *
   * @param address from which they come
   * @param complete time until which all changes of the source have arrived; empty until what
   *     existed before has arrived
   * @param verifiedSeconds age of the last verified equality; empty if there is none
   * @param missing versions and deletions that the source could not replicate
   */
  record Arrival(
      String address,
      Optional<Instant> complete,
      long ageSeconds,
      Optional<Long> verifiedSeconds,
      long missing) {
    private String text() {
      var verified =
          verifiedSeconds
              .map(age -> "Last verified equal " + ago(age) + ".")
              .orElse("Not verified yet.");
      if (missing > 0) {
        return "Replication from %s: %s missing here; see 'ninebark replicate missing'. %s%n"
            .formatted(address, Amounts.count(missing, "version is", "versions are"), verified);
      }
      if (complete.isEmpty() || verifiedSeconds.isEmpty()) {
        return "Replication from %s: versions may still be missing here. %s%n"
            .formatted(address, verified);
      }
      return "Replication from %s: all changes until %s have arrived, %s.%s %s%n"
          .formatted(
              address,
              complete.get().truncatedTo(ChronoUnit.SECONDS),
              ago(ageSeconds),
              ageSeconds < OLD_SECONDS ? "" : " Later ones are missing here.",
              verified);
    }
  }

  private static String ago(long seconds) {
    return Amounts.span(Duration.ofSeconds(seconds)) + " ago";
  }

  /**
   * A bucket and one of its targets.
   *
   * @param target ARN; empty if the bucket is not replicated
   * @param waiting changes of objects and settings that have not been replicated; empty during a
   *     resync
   * @param delaySeconds age of the oldest of them
   * @param refused versions that cannot be replicated
   * @param failure why replication fails, or why it cannot start
   * @param isCompared true if the target is a bucket of a second site
   * @param verifiedSeconds age of the last verified equality; empty if there is none
   */
  record Row(
      String bucket,
      Optional<String> target,
      Optional<Long> waiting,
      long delaySeconds,
      long refused,
      Optional<String> failure,
      boolean isCompared,
      Optional<Long> verifiedSeconds) {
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
      if (refused > 0) {
        return Amounts.count(refused, "version")
            + " cannot be replicated: see 'ninebark replicate missing'";
      }
      return isCompared && verifiedSeconds.isEmpty() ? "being compared" : "ok";
    }
  }

  /** Returns only the buckets that are replicated. */
  ReplicationView replicated() {
    return new ReplicationView(
        buckets.stream().filter(row -> row.target().isPresent()).toList(),
        users,
        arrivals,
        omitted);
  }

  /** Returns the buckets that a site should get, but whose replication cannot start. */
  List<Row> refused() {
    return buckets.stream()
        .filter(row -> row.target().isEmpty() && row.failure().isPresent())
        .toList();
  }

  String text() {
    var copied = replicated().buckets();
    var received = arrivals.stream().map(Arrival::text).collect(Collectors.joining());
    if (copied.isEmpty()) {
      return received
          + "No bucket is replicated to another store. See 'ninebark replicate start --help'.\n";
    }
    var table = new Table("bucket", "target", "waiting changes", "behind by", "verified", "state");
    for (var row : Stream.concat(users.stream(), copied.stream()).toList()) {
      table.row(
          row.bucket().isEmpty() ? "(users and rights)" : row.bucket(),
          ReplicationTarget.address(row.target().orElseThrow()),
          row.waiting().map(Object::toString).orElse("-"),
          Amounts.span(Duration.ofSeconds(row.delaySeconds())),
          row.verifiedSeconds().map(ReplicationView::ago).orElse("-"),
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
                + (users.isEmpty() || !refused().isEmpty()
                    ? ""
                    : ". New ones will be within seconds")
                + ". 'ninebark replicate start' replicates them too.\n")
        + refused().stream()
            .map(row ->
                "bucket %s: cannot be replicated: %s\n"
                    .formatted(row.bucket(), row.failure().orElseThrow()))
            .collect(Collectors.joining());
  }
}
