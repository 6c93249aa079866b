package ninebark.deploy.admin.disk;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import ninebark.deploy.admin.scrub.ScrubCommand;
import ninebark.deploy.sizing.Addition;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.shard.LocalDisks;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark disk}: lists, adds, replaces and removes the disks of a running server. */
@Command(
    name = "disk",
    description = {
      "List, add, replace, remove and scrub the disks of a running server.",
      "",
      "Without a subcommand, this lists the disks.",
      ""
    },
    subcommands = {RebalanceCommand.class, ScrubCommand.class})
public final class DiskCommand implements Callable<Integer> {
  static final class Disk {
    @Parameters(
        paramLabel = "DISK",
        description = "The disk, such as /mnt/d1 or nas-2:/mnt/d1, or the beginning of its id.")
    private String name = "";

    Map<String, String> selected() {
      return Map.of(DiskEndpoints.DISK, name);
    }
  }

  @Mixin private AdminOptions defaultOptions;

  @Override
  public Integer call() throws IOException, InterruptedException {
    return list(Optional.empty(), false, defaultOptions);
  }

  @Command(
      name = "list",
      description =
          "Show the disks and the data that moves between them. A large cluster is summarised by machine.")
  int list(
      @Option(
              names = "--node",
              paramLabel = "NODE",
              description = "Show each disk of this machine.")
          Optional<String> node,
      @Option(names = "--all", description = "Show each disk, however many there are.")
          boolean showsAll,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return server.print(
        to -> to.query(DiskEndpoints.LIST, Map.of()),
        DisksView.class,
        view -> showsAll || node.isPresent() ? view.textOfEach(node) : view.text());
  }

  @Command(
      name = "add",
      description =
          "Create one more folder beside the others. To use another drive, add its folder to 'disks' in the configuration, and restart its machine.")
  int add(
      @Parameters(
              paramLabel = "AZ",
              arity = "0..1",
              defaultValue = "",
              description = "The AZ of the new disk, if the server has several.")
          String where,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return command(server, DiskEndpoints.ADD, Map.of(DiskEndpoints.WHERE, where));
  }

  @Command(
      name = "preview",
      description =
          "Show the space, the protection and the data to move if further drives were added. Nothing is changed.")
  int preview(
      @Parameters(
              paramLabel = "FOLDER",
              arity = "1..*",
              description =
                  "The mount points of the new drives, on the machine on which this command runs.")
          List<Path> folders,
      @Option(
              names = "--node",
              paramLabel = "NODE",
              defaultValue = "",
              description = "In a cluster: the name of this machine.")
          String node,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    for (var folder : folders) {
      if (!Files.isDirectory(folder) || LocalDisks.identity(folder).isPresent()) {
        throw new IOException(
            folder + ": expected the folder of a mounted drive that is not a disk yet");
      }
    }
    var drives =
        Pattern.compile("\n *")
            .matcher(
                AdminJson.write(new Addition.Request(folders.stream().map(Drives::of).toList())))
            .replaceAll("");
    return server.print(
        to ->
            to.query(
                DiskEndpoints.FORECAST,
                Map.of(DiskEndpoints.DRIVES, drives, DiskEndpoints.NODE, node)),
        Addition.class,
        result ->
            result.text()
                + "To add them, list their folders in 'disks', and restart the server.\n"
                + "Afterwards, 'ninebark disk codes' shows whether other codes would suit all drives better.\n");
  }

  @Command(
      name = "codes",
      description =
          "Choose the erasure codes again, as a new store would. This shows the space and the nines before and after. With --yes, all data is then re-encoded in the background.")
  int codes(
      @Option(
              names = "--parity",
              paramLabel = "COUNT",
              description =
                  "Number of drives that may fail, or 'auto' for the cheapest codes that reach the goal of durability (default: as the server is configured, or else as last chosen).")
          Optional<String> parity,
      @Option(names = "--yes", description = "Do it, instead of only showing what would happen.")
          boolean isConfirmed,
      @Option(
              names = "--accept-less-protection",
              description =
                  "Change the codes even if the store survives fewer failures afterwards.")
          boolean acceptsLessProtection,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = new HashMap<String, String>();
    parity.ifPresent(count -> parameters.put(CodeEndpoints.PARITY, count));
    if (acceptsLessProtection) {
      parameters.put(DiskEndpoints.LESS_PROTECTION, "yes");
    }
    return server.print(
        to ->
            isConfirmed
                ? to.command(CodeEndpoints.CHANGE, parameters)
                : to.query(CodeEndpoints.FORECAST, parameters),
        CodeChange.class,
        change -> change.text(isConfirmed));
  }

  @Command(
      name = "replace",
      description =
          "Replace the drive of a disk: release the disk, wait for an empty file system in its place, and restore the data.")
  int replace(
      @Mixin Disk disk,
      @Option(names = "--keep", description = "Cancel the replacement and use the old drive again.")
          boolean keeps,
      @Option(names = "--yes", description = "Do it without a question.") boolean isConfirmed,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var replacement = new Replacement(server, disk.name, isConfirmed);
    return keeps ? replacement.cancel() : replacement.run();
  }

  @Command(
      name = "drain",
      description =
          "Move all data of a disk to other disks. This shows the amount and the time it takes, and starts with --yes.")
  int drain(@Mixin Disk disk, @Mixin DrainOptions draining, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return draining.drain(server, disk.selected());
  }

  @Command(
      name = "clear",
      description =
          "Set the error counts of a disk back to zero, which also ends the warning about them.")
  int clear(@Mixin Disk disk, @Mixin AdminOptions server) throws IOException, InterruptedException {
    return command(server, DiskEndpoints.CLEAR, disk.selected());
  }

  @Command(
      name = "probe",
      description =
          "Test each drive with a small write, and list the disks. This wakes sleeping drives.")
  int probe(@Mixin AdminOptions server) throws IOException, InterruptedException {
    return command(server, DiskEndpoints.PROBE, Map.of());
  }

  @Command(name = "cancel", description = "Stop draining a disk, and keep it.")
  int cancel(@Mixin Disk disk, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return command(server, DiskEndpoints.CANCEL, disk.selected());
  }

  @Command(
      name = "remove",
      description =
          "Remove a disk that is drained, or that has failed and whose data other disks have taken over.")
  int remove(@Mixin Disk disk, @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    return command(server, DiskEndpoints.REMOVE, disk.selected());
  }

  @Command(
      name = "fail",
      description =
          "Declare an offline disk lost for good, so that its data is rebuilt on other disks now, instead of after the grace period (repair.grace).")
  int fail(
      @Mixin Disk disk,
      @Option(
              names = "--force",
              description = "Also if some objects may be readable only with that disk.")
          boolean isForced,
      @Mixin AdminOptions server)
      throws IOException, InterruptedException {
    var parameters = new HashMap<>(disk.selected());
    if (isForced) {
      parameters.put(DiskEndpoints.FORCE, "yes");
    }
    return command(server, DiskEndpoints.FAIL, parameters);
  }

  private static int command(AdminOptions server, String page, Map<String, String> parameters)
      throws IOException, InterruptedException {
    return server.print(to -> to.command(page, parameters), DisksView.class, DisksView::text);
  }
}
