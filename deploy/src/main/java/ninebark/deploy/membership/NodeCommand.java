package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.admin.disk.DisksView;
import ninebark.deploy.admin.disk.DrainOptions;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark node}: adds and removes the machines of a running store. */
@Command(
    name = "node",
    description = {
      "Add machines to a running store, and remove them.",
      "",
      "  invite              print a token with which a new machine joins this server or its",
      "                      cluster",
      "  list                show the members of the cluster, with their addresses and roles",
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
    LIST,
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
      description = "invite, list, drain, cancel, remove or fail.")
  private Action action;

  @Parameters(
      index = "1",
      paramLabel = "NODE",
      arity = "0..1",
      description = "The name of the machine, as 'ninebark node list' shows it.")
  private Optional<String> name = Optional.empty();

  @Option(
      names = "--roles",
      paramLabel = "ROLE,...",
      description =
          "invite: the roles of the new machine, some of gateway, index and storage. A machine that only stores receives no keys (default: all, or those of the replaced machine).")
  private Optional<String> roles = Optional.empty();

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

    if (name.isPresent() == (action == Action.INVITE || action == Action.LIST)) {
      throw new CommandLine.ParameterException(
          spec.commandLine(),
          name.isPresent()
              ? "this action takes no NODE; to replace a machine, use 'node invite --replace NODE'"
              : "Missing required parameter: 'NODE'");
    }
    var invitation = new HashMap<String, String>();
    replaced.ifPresent(value -> invitation.put(MachineEndpoints.REPLACE, value));
    roles.ifPresent(value -> invitation.put(MachineEndpoints.ROLES, value));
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
      case LIST ->
          server.print(
              to -> to.query(MachineEndpoints.LIST, Map.of()),
              MembersView.class,
              MembersView::text);
      case DRAIN -> draining.drain(server, selected);
      case CANCEL -> command(DiskEndpoints.CANCEL, selected, "");
      case REMOVE ->
          command(
              DiskEndpoints.REMOVE,
              selected,
              "\nMachine "
                  + node
                  + " is removed and locked out. Erase its drives before you give them away.\n");
      case FAIL -> command(DiskEndpoints.FAIL, selected, "");
    };
  }

  private int command(String page, Map<String, String> parameters, String note)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(page, parameters), DisksView.class, disks -> disks.text() + note);
  }
}
