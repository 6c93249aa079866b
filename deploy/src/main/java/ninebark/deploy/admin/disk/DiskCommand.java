package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminOptions;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ninebark disk}: lists, adds, replaces and removes the disks of a running server. */
@Command(
    name = "disk",
    description = {
      "List, add, replace and remove the disks of a running server.",
      "",
      "  list          show all disks and the data that moves between them",
      "  add           create one more folder beside the others; to use another drive, add its",
      "                folder to 'disks' in the configuration, and restart its machine",
      "  replace DISK  replace the drive of a disk: releases the disk, waits for an empty file",
      "                system in its place, and restores the data",
      "  drain DISK    move all data to other disks; shows the amount and the time it takes, and",
      "                starts with --yes",
      "  cancel DISK   stop draining a disk and keep it",
      "  remove DISK   remove a disk that is drained, or that has failed and whose data other disks",
      "                have taken over",
      "  fail DISK     declare an offline disk lost for good, so that its data is rebuilt on other",
      "                disks now, instead of after the grace period (repair.grace)",
      "",
      "DISK is the folder of the disk, such as /mnt/d1, or its id or the beginning of that."
    })
public final class DiskCommand implements Callable<Integer> {
  enum Action {
    LIST,
    ADD,
    REPLACE,
    DRAIN,
    CANCEL,
    REMOVE,
    FAIL
  }

  @Spec private CommandSpec spec;

  @Parameters(
      index = "0",
      paramLabel = "ACTION",
      arity = "0..1",
      defaultValue = "LIST",
      description = "list (the default), add, replace, drain, cancel, remove or fail.")
  private Action action;

  @Parameters(index = "1", paramLabel = "DISK", arity = "0..1", description = "The disk.")
  private Optional<String> disk = Optional.empty();

  @Option(
      names = "--force",
      description = "fail: also if some objects may be readable only with that disk.")
  private boolean force;

  @Option(
      names = "--keep",
      description = "replace: cancel the replacement and use the old drive again.")
  private boolean keep;

  @Mixin private DrainOptions draining = new DrainOptions();
  @Mixin private AdminOptions server = new AdminOptions();

  @Override
  public Integer call() throws IOException, InterruptedException {
    return switch (action) {
      case LIST ->
          server.print(
              to -> to.query(DiskEndpoints.LIST, Map.of()), DisksView.class, DisksView::text);
      case ADD -> command(DiskEndpoints.ADD, Map.of(DiskEndpoints.WHERE, disk.orElse("")));
      case REPLACE -> {
        var replacement = new Replacement(server, disk(), draining.isConfirmed());
        yield keep ? replacement.cancel() : replacement.run();
      }
      case DRAIN -> draining.drain(server, selected());
      case CANCEL -> command(DiskEndpoints.CANCEL, selected());
      case REMOVE -> command(DiskEndpoints.REMOVE, selected());
      case FAIL -> {
        var parameters = new HashMap<>(selected());
        if (force) {
          parameters.put(DiskEndpoints.FORCE, "yes");
        }
        yield command(DiskEndpoints.FAIL, parameters);
      }
    };
  }

  private int command(String page, Map<String, String> parameters)
      throws IOException, InterruptedException {
    return server.print(to -> to.command(page, parameters), DisksView.class, DisksView::text);
  }

  private Map<String, String> selected() {
    return Map.of(DiskEndpoints.DISK, disk());
  }

  private String disk() {
    return disk.orElseThrow(
        () -> new CommandLine.ParameterException(spec.commandLine(), "name a disk"));
  }
}
