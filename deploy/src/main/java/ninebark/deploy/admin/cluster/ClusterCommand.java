package ninebark.deploy.admin.cluster;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.metadata.raft.IndexGroup;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.ProcessRole;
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
      "By default it has three machines with all roles. Use such a cluster to see how Ninebark handles failures. It does not protect data, because everything is on one machine."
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
              names = "--machines",
              paramLabel = "N",
              description =
                  "Processes with all roles (default: 3, or 0 with --nodes, --replicas or --gateways).")
          Optional<Integer> withAllRoles,
      @Option(
              names = "--nodes",
              paramLabel = "N",
              description = "Processes that only store (default: 8 without machines).")
          Optional<Integer> onlyStorage,
      @Option(
              names = "--disks",
              paramLabel = "N",
              description =
                  "Disks of each process that stores (default: 4, or 2 without machines).")
          Optional<Integer> diskCount,
      @Option(
              names = "--replicas",
              paramLabel = "N",
              description =
                  "Processes that only hold the index. If there are neither these nor machines, the gateways hold it (default: 3 without machines).")
          Optional<Integer> onlyIndex,
      @Option(
              names = "--gateways",
              paramLabel = "N",
              description = "Processes that only serve S3 (default: 2 without machines).")
          Optional<Integer> onlyGateway,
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
    int machines =
        withAllRoles.orElse(
            onlyStorage.or(() -> onlyIndex).or(() -> onlyGateway).isPresent() ? 0 : 3);
    int nodes = onlyStorage.orElse(machines == 0 ? 8 : 0);
    int disks = diskCount.orElse(machines == 0 ? 2 : 4);
    int replicas = onlyIndex.orElse(machines == 0 ? 3 : 0);
    int gateways = onlyGateway.orElse(machines == 0 ? 2 : 0);
    requireRange("--azs", azs, 1, 64);
    requireRange("--machines", machines, 0, 16);
    requireRange("--nodes", nodes, machines == 0 ? azs : 0, 64);
    requireRange("--disks", disks, 1, 64);
    requireRange("--replicas", replicas, 0, IndexGroup.MAX_REPLICAS);
    requireRange("--gateways", gateways, machines == 0 ? 1 : 0, IndexGroup.MAX_REPLICAS);
    var cluster =
        LocalCluster.openOrCreate(
            folder.path,
            new LocalCluster.Shape(
                azs, machines, nodes, disks, replicas, gateways, networks, production));
    cluster.startAll();
    print(cluster.describe());
  }

  private void requireRange(String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw invalid("%s: found %d, expected %d to %d".formatted(option, value, least, most));
    }
  }

  @Command(name = "stop", description = "Stop all processes, gateways first.")
  void stop(@CommandLine.Mixin Folder folder) throws IOException, InterruptedException {
    LocalCluster.open(folder.path).stopAll();
  }

  @Command(name = "status", description = "Show the processes and the endpoints.")
  void status(@CommandLine.Mixin Folder folder) throws IOException {
    print(LocalCluster.open(folder.path).describe());
  }

  @Command(name = "add-node", description = "Start one more process and add it to the cluster.")
  void addNode(
      @CommandLine.Mixin Folder folder,
      @Option(
              names = "--disks",
              paramLabel = "N",
              defaultValue = "2",
              description = "Disks of the new node (default: ${DEFAULT-VALUE}).")
          int disks,
      @Option(
              names = "--roles",
              paramLabel = "ROLE,...",
              defaultValue = "storage",
              description = "Its roles (default: ${DEFAULT-VALUE}).")
          String roles,
      @Parameters(paramLabel = "AZ", description = "Availability zone, such as az-2 or 2.")
          String az)
      throws IOException, InterruptedException {
    try {
      var _ = ProcessRole.parseAll(roles);
    } catch (IllegalArgumentException unknown) {
      throw invalid(Failures.describe(unknown));
    }
    var added = LocalCluster.addNode(folder.path, numbered("az-", az), roles, disks);
    print(added.name() + " is running and has joined the cluster\n");
  }

  @Command(name = "kill-node", description = "Kill processes immediately, like kill -9.")
  void killNode(
      @CommandLine.Mixin Folder folder,
      @Parameters(
              paramLabel = "NODE",
              arity = "1..*",
              description = "Process name, such as machine-1, node-3, 3, index-1 or gateway-1.")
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
              description = "Process name, such as machine-1, node-3, 3, index-1 or gateway-1.")
          List<String> nodes)
      throws IOException, InterruptedException {
    var cluster = LocalCluster.open(folder.path);
    cluster.start(nodes.stream().map(node -> member(cluster, node)).toList());
  }

  @Command(name = "kill-az", description = "Kill all processes of an AZ at the same time.")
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
              description = "Process name, such as machine-1, node-3, 3, index-1 or gateway-1.")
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
    return Pattern.matches("\\d+", name) ? prefix + name : name;
  }
}
