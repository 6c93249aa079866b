package ninebark.deploy.admin.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.metadata.raft.IndexGroup;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Runs a test cluster of several processes on this machine, and simulates failures in it. */
@Command(
    name = "cluster",
    description = {
      "Run a test cluster of several processes on this machine.",
      "",
      "The first start creates the processes' certificates. Use such a cluster to see how Ninebark",
      "handles failures. It does not protect data, because everything is on one machine."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class ClusterCommand extends CommandGroup {
  static final class Folder {
    @Option(
        names = "--dir",
        paramLabel = "DIR",
        required = true,
        description = "Folder with the data, configuration and logs of all processes.")
    private Path path;
  }

  @Command(
      name = "start",
      description =
          "Create a cluster, or start the stopped processes of an existing one. Returns when S3"
              + " requests are served.")
  void start(
      @CommandLine.Mixin Folder folder,
      @Option(
              names = "--azs",
              paramLabel = "N",
              defaultValue = "4",
              description = "Availability zones of a new cluster (default: ${DEFAULT-VALUE}).")
          int azs,
      @Option(
              names = "--nodes",
              paramLabel = "N",
              defaultValue = "8",
              description =
                  "Storage nodes of a new cluster, distributed over the AZs (default:"
                      + " ${DEFAULT-VALUE}).")
          int nodes,
      @Option(
              names = "--disks",
              paramLabel = "N",
              defaultValue = "2",
              description = "Disks of each node (default: ${DEFAULT-VALUE}).")
          int disks,
      @Option(
              names = "--replicas",
              paramLabel = "N",
              defaultValue = "3",
              description = {
                "Index replicas of a new cluster, one process each: 0, 1, 3, or 5 to 15. With 0,",
                "the single gateway contains the index (default: ${DEFAULT-VALUE})."
              })
          int replicas,
      @Option(
              names = "--gateways",
              paramLabel = "N",
              defaultValue = "2",
              description = "Gateways of a new cluster (default: ${DEFAULT-VALUE}).")
          int gateways,
      @Option(
              names = "--networks",
              description = {
                "Give each process of a new cluster its own network, which 'partition' needs.",
                "Requires Linux and root."
              })
          boolean networks,
      @Option(
              names = "--production",
              description = {
                "Run the processes of a new cluster as in production, to measure it: with the JVM's"
                    + " optimizing",
                "compiler and ordinary heaps. Each needs some 400 MiB, and all are slow in the"
                    + " first minutes."
              })
          boolean production)
      throws IOException, InterruptedException {
    if (azs < 1 || nodes < azs || nodes > 64 || disks < 1 || disks > 64) {
      throw invalid("expected 1 to 64 nodes with 1 to 64 disks each, and at least one node per AZ");
    }
    if (replicas < 0 || replicas == 2 || replicas == 4 || replicas > IndexGroup.MAX_REPLICAS) {
      throw invalid("--replicas: expected 0, 1, 3, or 5 to " + IndexGroup.MAX_REPLICAS);
    }
    if (gateways < 1 || gateways > 16 || (replicas == 0 && gateways != 1)) {
      throw invalid("--gateways: expected 1 to 16, and exactly 1 with --replicas 0");
    }
    var cluster =
        LocalCluster.openOrCreate(
            folder.path,
            new LocalCluster.Shape(azs, nodes, disks, replicas, gateways, networks, production));
    cluster.startAll();
    print(cluster.describe());
  }

  @Command(name = "stop", description = "Stop all processes, gateways first.")
  void stop(@CommandLine.Mixin Folder folder) throws IOException, InterruptedException {
    LocalCluster.open(folder.path).stopAll();
  }

  @Command(name = "status", description = "Show the processes and the endpoints.")
  void status(@CommandLine.Mixin Folder folder) throws IOException {
    print(LocalCluster.open(folder.path).describe());
  }

  @Command(
      name = "add-node",
      description = "Start one more storage node and add it to the cluster.")
  void addNode(
      @CommandLine.Mixin Folder folder,
      @Option(
              names = "--disks",
              paramLabel = "N",
              defaultValue = "2",
              description = "Disks of the new node (default: ${DEFAULT-VALUE}).")
          int disks,
      @Parameters(paramLabel = "AZ", description = "Availability zone, such as az-2 or 2.")
          String az)
      throws IOException, InterruptedException {
    var added = LocalCluster.addNode(folder.path, numbered("az-", az), disks);
    print(added.name() + " is running and takes part in storing data\n");
  }

  @Command(name = "kill-node", description = "Kill processes immediately, like kill -9.")
  void killNode(
      @CommandLine.Mixin Folder folder,
      @Parameters(
              paramLabel = "NODE",
              arity = "1..*",
              description = "Process name, such as node-3, 3, index-1 or gateway-1.")
          List<String> nodes)
      throws IOException, InterruptedException {
    var cluster = LocalCluster.open(folder.path);
    cluster.kill(nodes.stream().map(node -> member(cluster, node)).toList());
  }

  @Command(
      name = "start-node",
      description = "Start stopped processes in this order. Returns when all are ready.")
  void startNode(
      @CommandLine.Mixin Folder folder,
      @Parameters(
              paramLabel = "NODE",
              arity = "1..*",
              description = "Process name, such as node-3, 3, index-1 or gateway-1.")
          List<String> nodes)
      throws IOException, InterruptedException {
    var cluster = LocalCluster.open(folder.path);
    cluster.start(nodes.stream().map(node -> member(cluster, node)).toList());
  }

  @Command(
      name = "kill-az",
      description = "Kill all storage nodes and index replicas of an AZ at the same time.")
  void killAz(
      @CommandLine.Mixin Folder folder,
      @Parameters(paramLabel = "AZ", description = "Availability zone, such as az-2 or 2.")
          String az)
      throws IOException, InterruptedException {
    var cluster = LocalCluster.open(folder.path);
    var members = cluster.nodesIn(numbered("az-", az));
    if (members.isEmpty()) {
      throw invalid("no nodes in AZ " + az);
    }
    cluster.kill(members);
  }

  @Command(
      name = "partition",
      description = "Drop all network packets between a process and the others until 'heal'.")
  void partition(
      @CommandLine.Mixin Folder folder,
      @Parameters(
              paramLabel = "NODE",
              description = "Process name, such as node-3, 3, index-1 or gateway-1.")
          String node,
      @Option(
              names = "--from",
              paramLabel = "NODE[,NODE...]",
              split = ",",
              description = "Drop packets between it and these processes only (default: all).")
          List<String> from,
      @Option(names = "--one-way", description = "Drop only the packets that it sends.")
          boolean oneWay)
      throws IOException, InterruptedException {
    var cluster = LocalCluster.open(folder.path);
    var others =
        from == null
            ? cluster.members()
            : from.stream().map(other -> member(cluster, other)).toList();
    cluster.partition(member(cluster, node), others, oneWay);
  }

  @Command(name = "heal", description = "End all network partitions.")
  void heal(@CommandLine.Mixin Folder folder) throws IOException, InterruptedException {
    LocalCluster.open(folder.path).heal();
  }

  private LocalCluster.Member member(LocalCluster cluster, String name) {
    var fullName = numbered("node-", name);
    return cluster.members().stream()
        .filter(member -> member.name().equals(fullName))
        .findFirst()
        .orElseThrow(() -> invalid("unknown process " + fullName));
  }

  private static String numbered(String prefix, String name) {
    return name.matches("\\d+") ? prefix + name : name;
  }
}
