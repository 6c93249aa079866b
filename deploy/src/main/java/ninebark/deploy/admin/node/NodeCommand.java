package ninebark.deploy.admin.node;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.clock.ClockCommand;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.admin.disk.DisksView;
import ninebark.deploy.admin.disk.DrainOptions;
import ninebark.deploy.admin.maintenance.MaintenanceCommand;
import ninebark.deploy.admin.maintenance.OkToStopCommand;
import ninebark.deploy.membership.DiskConsent;
import ninebark.deploy.membership.JoinReview;
import ninebark.deploy.membership.MembersView;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark node}: adds and removes the machines of a running store. */
@Command(
    name = "node",
    description = {
      "Add machines to a running store, stop them for maintenance, and remove them.",
      "",
      "To see the progress of a change, run 'ninebark disk list'.",
      ""
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {OkToStopCommand.class, MaintenanceCommand.class, ClockCommand.class})
public final class NodeCommand extends CommandGroup {
  private static final Duration INVITE_TIMEOUT = Duration.ofMinutes(1);

  static final class Node {
    @Parameters(
        paramLabel = "NODE",
        description = "The name of the machine, as 'ninebark node list' shows it.")
    private String name = "";

    Map<String, String> selected() {
      return Map.of(DiskEndpoints.NODE, name);
    }
  }

  static final class Losses {
    @Option(
        names = "--accept-less-space",
        description =
            "Take the machine's drives even if the codes that survive its loss leave less usable space.")
    private boolean acceptsLessSpace;

    @Option(
        names = "--accept-less-protection",
        description =
            "Take the machine's drives even if the store survives fewer failures of some kind afterwards.")
    private boolean acceptsLessProtection;

    Map<String, String> parameters() {
      var accepted = new HashMap<String, String>();
      if (acceptsLessSpace) {
        accepted.put(JoinReview.Loss.SPACE.option(), "yes");
      }
      if (acceptsLessProtection) {
        accepted.put(JoinReview.Loss.PROTECTION.option(), "yes");
      }
      return accepted;
    }
  }

  static final class InviteOptions {
    @Option(
        names = "--roles",
        paramLabel = "ROLE,...",
        description =
            "The roles of the new machine, some of gateway, index and storage. A machine that only stores receives no keys (default: all, or those of the replaced machine).")
    private Optional<String> roles = Optional.empty();

    @Option(
        names = "--replace",
        paramLabel = "NODE",
        description =
            "The new machine takes the place of this dead machine, which is removed when the"
                + " new machine joins.")
    private Optional<String> replaced = Optional.empty();

    @Option(
        names = "--minutes",
        paramLabel = "N",
        description = "Time in minutes until the token expires (default: 60).")
    private Optional<Integer> minutes = Optional.empty();

    @Option(
        names = "--own-address",
        paramLabel = "HOST[:PORT]",
        description =
            "On a single server: the address by which the other machines reach this server"
                + " (default: its address on the default route, and port 9002).")
    private Optional<String> ownAddress = Optional.empty();

    @Option(
        names = "--own-az",
        paramLabel = "NAME",
        description = "On a single server: the AZ of this server (default: its name).")
    private Optional<String> ownAz = Optional.empty();

    @Mixin private Losses losses = new Losses();

    Map<String, String> parameters() {
      var invitation = losses.parameters();
      replaced.ifPresent(value -> invitation.put(MachineEndpoints.REPLACE, value));
      roles.ifPresent(value -> invitation.put(MachineEndpoints.ROLES, value));
      minutes.ifPresent(value -> invitation.put(MachineEndpoints.MINUTES, value.toString()));
      ownAddress.ifPresent(value -> invitation.put(MachineEndpoints.OWN_ADDRESS, value));
      ownAz.ifPresent(value -> invitation.put(MachineEndpoints.OWN_AZ, value));
      return invitation;
    }
  }

  @Command(
      name = "invite",
      description = {
        "Print a token with which a new machine joins this server or its cluster.",
        "After the last join, 'ninebark disk codes' shows whether the data needs other codes."
      })
  int invite(@Mixin InviteOptions options, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.sendSecrets(MachineEndpoints.INVITE, options.parameters(), "", INVITE_TIMEOUT),
        InvitationView.class,
        InvitationView::text);
  }

  @Command(
      name = "list",
      description =
          "Show the members of the cluster with their addresses and roles, and check that each of them trusts only these.")
  int list(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return server.print(
        to -> to.query(MachineEndpoints.LIST, Map.of()), MembersView.class, MembersView::text);
  }

  @Command(
      name = "accept",
      description =
          "Use the new disks of a machine that only stores. This shows the disks and the result, and adds them with --yes.")
  int accept(
      @Mixin Node node,
      @Option(names = "--yes", description = "Do it, instead of only showing what would happen.")
          boolean yes,
      @Mixin Losses losses,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = losses.parameters();
    parameters.putAll(node.selected());
    if (yes) {
      parameters.put(MachineEndpoints.YES, "yes");
    }
    int exitCode =
        server.print(
            to -> to.command(MachineEndpoints.ACCEPT, parameters),
            DiskConsent.Offer.class,
            offer -> offer.text(yes));
    return yes ? exitCode : CommandLine.ExitCode.SOFTWARE;
  }

  @Command(
      name = "drain",
      description =
          "Move all data of a node to other nodes. This shows the amount and the time it takes, and starts with --yes.")
  int drain(@Mixin Node node, @Mixin DrainOptions draining, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return draining.drain(server, node.selected());
  }

  @Command(name = "cancel", description = "Stop draining a node, and keep it.")
  int cancel(@Mixin Node node, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return command(server, DiskEndpoints.CANCEL, node, "");
  }

  @Command(
      name = "remove",
      description =
          "Remove a node whose disks are drained, or have failed and whose data other nodes have taken over.")
  int remove(
      @Mixin Node node,
      @Option(
              names = "--stolen",
              description =
                  "Lock the machine out at once, even if it runs and holds data. Its data is rebuilt from the other machines, and the store may survive fewer failures until you replace it.")
          boolean isStolen,
      @Option(
              names = "--force",
              description = "Also if some objects may be readable only with that failed node.")
          boolean isForced,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var path = isStolen ? MachineEndpoints.REMOVE_STOLEN : DiskEndpoints.REMOVE;
    var next =
        isStolen
            ? "Go on with the steps of 'A machine was stolen' in deploy/docs/operations/GROW.md."
            : "Erase its drives and its data folder before you give them away.";
    var parameters = new HashMap<>(node.selected());
    if (isForced) {
      parameters.put(DiskEndpoints.FORCE, "yes");
    }
    // The list of disks would still show those of this machine, which leave it a moment later.
    return server.print(
        to -> to.command(path, parameters),
        DisksView.class,
        _ ->
            "Machine %s is removed. The others lock it out within seconds, which 'ninebark node list' confirms.%n%s%n"
                .formatted(node.name, next));
  }

  @Command(
      name = "fail",
      description =
          "Declare an offline node lost for good, so that its data is rebuilt on other nodes now.")
  int fail(@Mixin Node node, @Mixin AdminOptions server) throws IOException, InterruptedException {
    return command(server, DiskEndpoints.FAIL, node, "");
  }

  private static int command(AdminOptions server, String page, Node node, String note)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.command(page, node.selected()), DisksView.class, disks -> disks.text() + note);
  }
}
