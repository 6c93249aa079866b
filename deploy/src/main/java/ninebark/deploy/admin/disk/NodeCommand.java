package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark node}: adds and removes the storage nodes of a running cluster. */
@Command(
    name = "node",
    description = {
      "Add storage nodes to a running cluster, and remove them.",
      "",
      "  add NODE HOST:PORT  add a new node that runs already; all gateways learn of it",
      "  add NODE            add the new disks of a known node, after a restart with more",
      "                      folders in its configuration",
      "  drain NODE          move all data to other nodes; shows the amount and the time it takes,",
      "                      and starts with --yes",
      "  cancel NODE         stop draining a node and keep it",
      "  remove NODE         remove a node whose disks are drained, or have failed and whose data",
      "                      other nodes have taken over",
      "  fail NODE           give up a node that is offline: its data is restored on other nodes"
          + " now",
      "",
      "To see the progress: 'ninebark disk list'."
    })
public final class NodeCommand implements Callable<Integer> {
  enum Action {
    ADD,
    DRAIN,
    CANCEL,
    REMOVE,
    FAIL
  }

  @Spec private CommandSpec spec;

  @Parameters(
      index = "0",
      paramLabel = "ACTION",
      description = "add, drain, cancel, remove or fail.")
  private Action action;

  @Parameters(
      index = "1",
      paramLabel = "NODE",
      description = "The node's name, as in its certificate.")
  private String node;

  @Parameters(
      index = "2",
      paramLabel = "HOST:PORT",
      arity = "0..1",
      description = "add: the address where a new node serves its disks.")
  private Optional<String> address = Optional.empty();

  @Mixin private DrainOptions draining = new DrainOptions();
  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (address.isPresent() && action != Action.ADD) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "HOST:PORT is allowed only with 'node add'");
    }
    var selected = Map.of(DiskEndpoints.NODE, node);
    return switch (action) {
      case ADD -> {
        var parameters = new HashMap<>(Map.of(DiskEndpoints.WHERE, node));
        address.ifPresent(where -> parameters.put(DiskEndpoints.ADDRESS, where));
        yield command(DiskEndpoints.ADD, parameters, "");
      }
      case DRAIN -> draining.drain(server, selected);
      case CANCEL -> command(DiskEndpoints.CANCEL, selected, "");
      case REMOVE ->
          command(
              DiskEndpoints.REMOVE,
              selected,
              "\nNode "
                  + node
                  + " is removed. Stop it, and delete it from the configuration of all gateways:\n"
                  + "a gateway that finds it there adds it again at its next start.\n");
      case FAIL -> command(DiskEndpoints.FAIL, selected, "");
    };
  }

  /** Adds a new node like {@code ninebark node add NODE HOST:PORT}. */
  public static void add(AdminClient gateway, String node, String address)
      throws IOException, InterruptedException {
    gateway.command(
        DiskEndpoints.ADD, Map.of(DiskEndpoints.WHERE, node, DiskEndpoints.ADDRESS, address));
  }

  private int command(String page, Map<String, String> parameters, String note)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(page, parameters), DisksView.class, disks -> disks.text() + note);
  }
}
