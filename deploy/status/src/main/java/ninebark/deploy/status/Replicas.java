package ninebark.deploy.status;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.storagenode.placement.FaultTolerance;

/** The known state of the index replicas. */
sealed interface Replicas {
  /**
   * One of several replicas, with the time since its last response to the leader, and the committed
   * log entries that it has not confirmed. Its AZ is "?" if the configuration lacks it.
   */
  record Replica(String name, String az, boolean isLeader, Duration silence, long lagEntries) {
    static Replica offline(String name, String az) {
      return new Replica(name, az, false, IndexVoters.MAX_SILENCE, 0);
    }

    boolean isOnline() {
      return silence.compareTo(IndexVoters.MAX_SILENCE) < 0;
    }
  }

  /**
   * The only replica is in this process.
   *
   * @param mirrors its protection by mirrors
   */
  record Single(IndexMirrors.State mirrors) implements Replicas {}

  /** The replicas as the leader reported them. */
  record Reported(List<Replica> all) implements Replicas {
    public Reported {
      all = List.copyOf(all);
    }

    /** Returns the replicas of one partition. */
    Reported of(PartitionList.Row partition) {
      var voters = partition.use().voters().all();
      // One that was removed from the index counts as offline.
      return new Reported(
          voters.stream()
              .map(id ->
                  all.stream()
                      .filter(one -> one.name().equals(id))
                      .findFirst()
                      .orElse(Replica.offline(id, "?")))
              .toList());
    }

    /**
     * Returns these replicas, which have the root partition, and those of each other one. One that
     * lags counts as offline, because it does not help to commit.
     */
    Stream<Reported> groups(List<PartitionList.Row> partitions) {
      var root = this;
      var others = new ArrayList<Reported>();
      for (var row : partitions) {
        var lagging = row.use().voters().lagging();
        if (row.number() == 0) {
          root = without(lagging);
        } else {
          others.add(of(row).without(silentIn(row)).without(lagging));
        }
      }
      return Stream.concat(Stream.of(root), others.stream());
    }

    /** Returns the servers that are online, but whose replica of a partition does not respond. */
    List<String> silentIn(PartitionList.Row partition) {
      return of(partition).all.stream()
          .filter(Replica::isOnline)
          .map(Replica::name)
          .filter(name -> !partition.use().voters().responsive().contains(name))
          .sorted()
          .toList();
    }

    Reported without(Collection<String> names) {
      return new Reported(
          all.stream()
              .map(one -> names.contains(one.name) ? Replica.offline(one.name, one.az) : one)
              .toList());
    }

    /** Returns how many failure domains may fail while all replicas work, the fullest first. */
    int survived(Function<Replica, String> domain) {
      return FaultTolerance.survivedByMajority(all.stream().map(domain).toList());
    }

    boolean hasMajority() {
      return all.stream().filter(Replica::isOnline).count() > all.size() / 2;
    }

    /** Returns true if one more failure leaves no majority. */
    boolean isCritical() {
      return all.stream().filter(Replica::isOnline).count() - 1 <= all.size() / 2;
    }

    /**
     * Returns true if the other AZs have a majority that needs only one end of each broken link.
     */
    boolean keepMajorityWithout(String az, List<List<String>> brokenLinks) {
      return keepMajorityWithout(az)
          && brokenLinks.stream()
              .allMatch(ends ->
                  ends.stream().anyMatch(end -> without(List.of(end)).keepMajorityWithout(az)));
    }

    private boolean keepMajorityWithout(String az) {
      long left = all.stream().filter(one -> one.isOnline() && !one.az().equals(az)).count();
      return left > all.size() / 2;
    }
  }

  /** No leader responded. */
  record Unavailable(String reason) implements Replicas {}
}
