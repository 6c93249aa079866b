package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.time.Duration;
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
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark node}: adds and removes the machines or storage nodes of a running store. */
@Command(
    name = "node",
    description = {
      "Add machines or storage nodes to a running store, and remove them.",
      "",
      "  invite              print a token with which a new machine joins this server or its",
      "                      cluster of equal machines",
      "  add NODE HOST:PORT  with separate roles: add a new node that runs already",
      "  add NODE            add the new disks of a known node, after a restart with more",
      "                      folders in its configuration",
      "  drain NODE          move all data to other nodes; shows the amount and the time it takes,",
      "                      and starts with --yes",
      "  cancel NODE         stop draining a node and keep it",
      "  remove NODE         remove a node whose disks are drained, or have failed and whose data",
      "                      other nodes have taken over",
      "  fail NODE           declare an offline node lost for good, so that its data is rebuilt on",
      "                      other nodes now",
      "",
      "To see the progress: 'ninebark disk list'."
    })
public final class NodeCommand implements Callable<Integer> {
  enum Action {
    INVITE,
    ADD,
    DRAIN,
    CANCEL,
    REMOVE,
    FAIL
  }

  private static final Duration INVITE_TIMEOUT = Duration.ofMinutes(1);

  @Spec private CommandSpec spec;

  @Parameters(
      index = "0",
      paramLabel = "ACTION",
      description = "invite, add, drain, cancel, remove or fail.")
  private Action action;

  @Parameters(
      index = "1",
      paramLabel = "NODE",
      arity = "0..1",
      description = "The name of the machine or node, as 'ninebark status' shows it.")
  private Optional<String> name = Optional.empty();

  @Parameters(
      index = "2",
      paramLabel = "HOST:PORT",
      arity = "0..1",
      description = "add: the address where a new node serves its disks.")
  private Optional<String> address = Optional.empty();

  @Option(
      names = "--replace",
      paramLabel = "NODE",
      description =
          "invite: the new machine takes the place of this dead machine, which is removed when the"
              + " new machine joins.")
  private Optional<String> replaced = Optional.empty();

  @Option(
      names = "--minutes",
      paramLabel = "N",
      description = "invite: time in minutes until the token expires (default: 60).")
  private Optional<Integer> minutes = Optional.empty();

  @Option(
      names = "--own-address",
      paramLabel = "HOST[:PORT]",
      description =
          "invite, on a single server: the address by which the other machines reach this server"
              + " (default: its address on the default route, and port 9002).")
  private Optional<String> ownAddress = Optional.empty();

  @Option(
      names = "--own-az",
      paramLabel = "NAME",
      description = "invite, on a single server: the AZ of this server (default: its name).")
  private Optional<String> ownAz = Optional.empty();

  @Mixin private DrainOptions draining = new DrainOptions();
  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (address.isPresent() && action != Action.ADD) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "HOST:PORT is allowed only with 'node add'");
    }
    if (name.isPresent() == (action == Action.INVITE)) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          name.isPresent()
              ? "'node invite' takes no NODE; to replace a machine, use --replace NODE"
              : "Missing required parameter: 'NODE'");
    }
    var invitation = new HashMap<String, String>();
    replaced.ifPresent(value -> invitation.put(MachineEndpoints.REPLACE, value));
    minutes.ifPresent(value -> invitation.put(MachineEndpoints.MINUTES, value.toString()));
    ownAddress.ifPresent(value -> invitation.put(MachineEndpoints.OWN_ADDRESS, value));
    ownAz.ifPresent(value -> invitation.put(MachineEndpoints.OWN_AZ, value));
    if (!invitation.isEmpty() && action != Action.INVITE) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          "--%s is allowed only with 'node invite'"
              .formatted(invitation.keySet().iterator().next()));
    }
    var node = name.orElse("");
    var selected = Map.of(DiskEndpoints.NODE, node);
    return switch (action) {
      case INVITE ->
          server.print(
              to -> to.sendSecrets(MachineEndpoints.INVITE, invitation, "", INVITE_TIMEOUT),
              InvitationView.class,
              InvitationView::text);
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
                  + " is removed. Stop it. If the configuration of gateways lists it, delete it there:\n"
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
