package ninebark.deploy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.util.Optional;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.membership.ClusterIdentity;
import ninebark.deploy.setup.text.Table;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.partition.PartitionBalancer;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.partition.PartitionSplit;
import ninebark.metadata.partition.SplitObstacles;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.raft.transport.MovedReplicas;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists the replicas of the index, and changes its partitions while the cluster is used. */
@Command(
    name = "index",
    description = {
      "List the replicas of a cluster's index, and list or change its partitions.",
      "",
      "The replicas follow the list of members. To add one, run 'ninebark node invite --roles index', and to remove one, 'ninebark node remove'.",
      "",
      "With up to five replicas, each has all partitions. With more (at most 15), each partition but",
      "the root partition is on three of them, in different AZs. Partitions move by themselves."
    },
    synopsisSubcommandLabel = "COMMAND")
final class IndexCommand extends CommandGroup {

  static final class ClusterOption {
    @CommandLine.Mixin private ServerOptions server;

    ClusterIdentity identity() throws IOException, ConfigException {
      return ClusterIdentity.read(server.config().data());
    }

    PartitionList partitions(Index index) throws IOException, ConfigException {
      return PartitionList.read(index, server.config().cluster().partitionLimits());
    }
  }

  private static PartitionedIndex connect(ClusterIdentity identity) throws IOException {
    return identity.replicas().index(Optional.empty(), new SimpleMeterRegistry());
  }

  @Command(
      name = "list",
      description = "List the replicas, the leader, and the position of each in the log.")
  void list(@CommandLine.Mixin ClusterOption cluster) throws IOException, ConfigException {
    try (var identity = cluster.identity();
        var voters = identity.replicas().voters()) {
      print(voters);
    }
  }

  @Command(
      name = "partitions",
      description = {
        "List the partitions of the index, and why each of them was not split or merged.",
        "",
        "The index begins as one partition. Each has a part of all keys, and a leader of its own.",
        "So an index with several partitions can use several machines."
      })
  void partitions(@CommandLine.Mixin ClusterOption cluster) throws IOException, ConfigException {
    try (var identity = cluster.identity();
        var index = connect(identity)) {
      print(text(cluster.partitions(index)));
    }
  }

  @Command(
      name = "split",
      description = {
        "Split a partition of the index in two.",
        "",
        "From then on, another leader serves the keys behind the split. Clients may wait a moment",
        "for its election. If both partitions stay small for an hour, they are merged again."
      })
  void split(
      @CommandLine.Mixin ClusterOption cluster,
      @Parameters(
              arity = "0..1",
              paramLabel = "BUCKET/KEY",
              description =
                  "First key of the new partition. By default, half of the root partition's rows"
                      + " are behind it.")
          String at)
      throws IOException, ConfigException {
    try (var identity = cluster.identity();
        var index = connect(identity)) {
      var replicas = identity.replicas();
      var obstacle = SplitObstacles.find(index);
      if (obstacle.isPresent()) {
        throw new IOException("the index is not split: " + obstacle.get());
      }
      var from = at == null ? middle(index) : position(index, at);
      var created =
          PartitionSplit.at(
              from, index, new PartitionBalancer(index, replicas.group().id(), replicas::voters));
      report(
          "partition %d has the keys from %s on"
              .formatted(created.number(), PartitionList.name(index, created.from())));
      // Returns when the new partition has a leader.
      print(text(cluster.partitions(index)));
    }
  }

  @Command(
      name = "merge",
      description = {
        "Merge a partition of the index with the one before it.",
        "",
        "Small partitions are merged by themselves after an hour. A retried command changes"
            + " nothing."
      })
  void merge(
      @CommandLine.Mixin ClusterOption cluster,
      @Parameters(paramLabel = "PARTITION", description = "Its number in 'index partitions'.")
          long number)
      throws IOException, ConfigException {
    try (var identity = cluster.identity();
        var index = connect(identity)) {
      report(
          PartitionSplit.merge(number, index)
              ? "partition %d was merged with the one before it".formatted(number)
              : "there is no partition %d, or it was merged already".formatted(number));
      print(text(cluster.partitions(index)));
    }
  }

  private static KeyPosition middle(Index index) throws IOException {
    return index
        .query(new Query.FindMiddle(false))
        .orElseThrow(() -> new IOException("the index is not split: it has less than two keys"));
  }

  private KeyPosition position(Index index, String at) throws IOException {
    int slash = at.indexOf('/');
    if (slash <= 0 || slash == at.length() - 1) {
      throw invalid("expected BUCKET/KEY, found " + at);
    }
    var name = at.substring(0, slash);
    var bucket =
        index.findBucket(name).orElseThrow(() -> new IOException("unknown bucket " + name));
    return new KeyPosition(bucket.id(), new ObjectKey(at.substring(slash + 1)));
  }

  private void print(IndexVoters voters) throws IOException {
    for (var voter : voters.list()) {
      print(
          "%-16s %-22s %s%s%n"
              .formatted(
                  voter.id(),
                  MovedReplicas.locate(voter.address()),
                  voter.isLeader() ? "leads" : "follows",
                  voter.committedIndex() < 0 ? "" : ", committed up to " + voter.committedIndex()));
    }
  }

  /** Returns a table, and a sentence for each partition that says why it was not split. */
  private static String text(PartitionList list) {
    var table =
        new Table("partition", "first key", "objects", "size", "requests", "leader", "replicas");
    var reasons = new StringBuilder();
    for (var row : list.partitions()) {
      var use = row.use();
      table.row(
          row.number(),
          row.from().orElse("(the beginning)"),
          use.keys(),
          Amounts.bytes(use.bytes()),
          use.requestsPerMinute() / 60 + "/s",
          use.voters().leader(),
          row.replicas());
      reasons.append("partition %d %s%n".formatted(row.number(), list.explanation(row)));
    }
    return table.text() + "\n" + reasons;
  }
}
