package ninebark.deploy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.process.ClusterIndex;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.ReplicaConfig;
import ninebark.deploy.setup.member.Membership;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.deploy.setup.text.Table;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.partition.PartitionBalancer;
import ninebark.metadata.partition.PartitionList;
import ninebark.metadata.partition.PartitionSplit;
import ninebark.metadata.partition.SplitObstacles;
import ninebark.metadata.raft.IndexMembers;
import ninebark.metadata.raft.PartitionedIndex;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists and changes the replicas and partitions of the index while the cluster is used. */
@Command(
    name = "index",
    description = {
      "List or change the replicas and partitions of a cluster's index.",
      "",
      "Start a new replica first, with an empty data folder, cluster.index-joins: true and itself",
      "in cluster.index-replicas. Then 'add' or 'move' makes it a voter. Use each name only once:",
      "a replica that lost its folder needs a new one. Afterwards, list the replicas in the",
      "configuration of all gateways and replicas; they need no restart for it.",
      "",
      "With up to five replicas, each has all partitions. With more (at most 15), each partition but",
      "the root partition is on three of them, in different AZs. Partitions move by themselves."
    },
    synopsisSubcommandLabel = "COMMAND")
final class IndexCommand extends CommandGroup {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  static final class ClusterOption {
    @CommandLine.Mixin private ServerOptions server;

    void requireSeparateRoles() throws IOException, ConfigException {
      if (Membership.read(server.config().data()).isPresent()) {
        throw new IOException(
            "the index replicas of equal machines follow the list of members, so use 'ninebark node"
                + " invite' or 'ninebark node remove' instead");
      }
    }

    ClusterIndex replicas() throws IOException, ConfigException {
      var config = server.config().cluster();
      if (config.indexReplicas().isEmpty()) {
        throw new ConfigException(
            server.source(),
            List.of(
                "cluster.index-replicas: found none, expected the replicas of a cluster; the index"
                    + " of a single server has one replica and one partition"));
      }
      return ClusterIndex.of(ClusterIdentity.of(config, Set.of()), config).orElseThrow();
    }

    IndexMembers connect() throws IOException, ConfigException {
      return replicas().members();
    }

    PartitionList partitions(Index index) throws IOException, ConfigException {
      return PartitionList.read(index, server.config().cluster().partitionLimits());
    }

    PartitionedIndex index() throws IOException, ConfigException {
      return replicas().index(Optional.empty(), new SimpleMeterRegistry());
    }
  }

  static final class NewReplica {
    @Parameters(paramLabel = "NAME", description = "Name of the replica, as in its certificate.")
    private String name;

    @Parameters(
        paramLabel = "HOST:PORT",
        converter = ServerCommand.AddressConverter.class,
        description = "Address of the replica for the others.")
    private InetSocketAddress address;

    @Parameters(paramLabel = "AZ", description = "AZ of the replica.")
    private String az;

    ReplicaConfig replica() {
      return new ReplicaConfig(name, address, az);
    }
  }

  @Command(
      name = "list",
      description = "List the replicas, the leader, and the position of each in the log.")
  void list(@CommandLine.Mixin ClusterOption cluster) throws IOException, ConfigException {
    try (var members = cluster.connect()) {
      print(members);
    }
  }

  @Command(name = "add", description = "Make a new replica a voting member.")
  void add(@CommandLine.Mixin ClusterOption cluster, @CommandLine.Mixin NewReplica added)
      throws IOException, ConfigException, InterruptedException {
    var peer = added.replica().peer();
    change(cluster, members -> members.add(peer), ids -> ids.contains(peer.id()));
  }

  @Command(name = "remove", description = "Remove a replica, which may be offline.")
  void remove(
      @CommandLine.Mixin ClusterOption cluster,
      @Parameters(paramLabel = "NAME", description = "The replica to remove.") String removed)
      throws IOException, ConfigException, InterruptedException {
    change(cluster, members -> members.remove(removed), ids -> !ids.contains(removed));
  }

  @Command(name = "move", description = "Replace a replica by a new one.")
  void move(
      @CommandLine.Mixin ClusterOption cluster,
      @Option(
              names = "--from",
              paramLabel = "NAME",
              required = true,
              description = "The replica to remove; it may be offline.")
          String removed,
      @CommandLine.Mixin NewReplica added)
      throws IOException, ConfigException, InterruptedException {
    var peer = added.replica().peer();
    change(
        cluster,
        members -> members.replace(removed, peer),
        ids -> ids.contains(peer.id()) && !ids.contains(removed));
  }

  private interface Change {
    void of(IndexMembers members) throws IOException;
  }

  /**
   * Changes the servers of the index, and waits until the partitions are spread over them. If that
   * was interrupted, the same command or the background leader moves those that are left.
   */
  private void change(ClusterOption cluster, Change change, Predicate<List<String>> isDone)
      throws IOException, ConfigException, InterruptedException {
    cluster.requireSeparateRoles();
    var replicas = cluster.replicas();
    try (var index = cluster.index();
        var members = replicas.members()) {
      var ids = members.list().stream().map(IndexMembers.Member::id).toList();
      if (index.partitions().size() == 1 || !isDone.test(ids)) {
        change.of(members);
      }
      var balancer = new PartitionBalancer(index, replicas.group().id(), replicas::members);
      while (true) {
        var rows = cluster.partitions(index).partitions();
        var moved = balancer.moveReplica(rows);
        if (moved.isEmpty() && PartitionBalancer.isSettled(rows)) {
          print(members);
          requireMoved(rows);
          return;
        }
        moved.ifPresent(this::report);
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  private static void requireMoved(List<PartitionList.Row> rows) throws IOException {
    for (var row : rows) {
      if (!rows.getFirst().use().members().all().containsAll(row.use().members().all())) {
        throw new IOException(
            "partition %d: still on %s, because no other replica is online and has room. Start one or free space there, and retry the command"
                .formatted(row.number(), row.replicas()));
      }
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
    try (var index = cluster.index()) {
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
    var replicas = cluster.replicas();
    try (var index = cluster.index()) {
      var obstacle = SplitObstacles.find(index);
      if (obstacle.isPresent()) {
        throw new IOException("the index is not split: " + obstacle.get());
      }
      var from = at == null ? middle(index) : position(index, at);
      var created =
          PartitionSplit.at(
              from, index, new PartitionBalancer(index, replicas.group().id(), replicas::members));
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
    try (var index = cluster.index()) {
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

  private void print(IndexMembers members) throws IOException {
    for (var member : members.list()) {
      print(
          "%-16s %-22s %s%s%n"
              .formatted(
                  member.id(),
                  member.address(),
                  member.isLeader() ? "leads" : "follows",
                  member.committedIndex() < 0
                      ? ""
                      : ", committed up to " + member.committedIndex()));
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
          use.members().leader(),
          row.replicas());
      reasons.append("partition %d %s%n".formatted(row.number(), list.explanation(row)));
    }
    return table.text() + "\n" + reasons;
  }
}
