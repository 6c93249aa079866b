package ninebark.deploy.admin.lab;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import ninebark.deploy.admin.client.CommandGroup;
import ninebark.deploy.admin.cluster.ClusterCommand;
import ninebark.deploy.admin.lab.Observation.State;
import ninebark.gateway.client.S3Client;
import ninebark.storagenode.units.Amounts;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code ninebark lab}: starts a small store, damages it, and shows what the store does then. */
@Command(
    name = "lab",
    subcommands = ClusterCommand.class,
    description = {
      "Start a small store or a test cluster, break it, and watch detection and repair.",
      "",
      "These commands work only on a store that 'lab start' or 'lab cluster start' has created."
    },
    footer = {
      "",
      "Example:",
      "  ninebark lab start",
      "  ninebark lab flip-bit 0",
      "  ninebark lab read",
      "  ninebark lab destroy-drive 1",
      "  ninebark lab stop",
      "",
      "The exercise for this store is in the page that 'ninebark durability page FILE' writes."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class LabCommand extends CommandGroup {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
  private static final Duration WATCH_TIME = Duration.ofSeconds(90);

  static final class Folder {
    @Option(
        names = "--dir",
        paramLabel = "DIR",
        description = "Folder of the lab's store (default: ${DEFAULT-VALUE}).")
    private Path path = Path.of("lab-store");
  }

  @Command(
      name = "start",
      description = "Start the store in the background, with 16 drives in 4 AZs and one object.")
  void start(@Mixin Folder folder) throws IOException, InterruptedException {
    report("Starting the store in " + folder.path + " ...");
    var store = LabStore.start(folder.path);
    print(
        """
        The store of the lab runs until 'ninebark lab stop'. Its drives are folders.
        It gives up an offline drive after %d s; other stores wait 15 min.

        %s
        The sample, s3://lab/sample, has %s in one stripe:

        %s\
        """
            .formatted(
                LabStore.GRACE_SECONDS,
                store.describe(),
                Amounts.bytes(LabStore.SAMPLE_BYTES),
                store.observe().text()));
  }

  @Command(name = "show", description = "Show the shards of the sample, as they are in the files.")
  void show(@Mixin Folder folder) throws IOException, InterruptedException {
    print(LabStore.running(folder.path).observe().text());
  }

  @Command(name = "read", description = "Download the sample, and compare every byte.")
  int read(@Mixin Folder folder) throws IOException, InterruptedException {
    var store = LabStore.running(folder.path);
    var before = store.observe();
    try {
      if (!store.read()) {
        print("The download differs from the sample.\n");
        return CommandLine.ExitCode.SOFTWARE;
      }
    } catch (S3Client.RequestRefusedException refused) {
      print("The store refuses the read: %d %s.%n".formatted(refused.status(), refused.code()));
      print(store.observe().summary());
      return CommandLine.ExitCode.SOFTWARE;
    }
    print("Read %s: every byte is right.%n".formatted(Amounts.bytes(LabStore.SAMPLE_BYTES)));
    // A read checks the data shards, and parity only if it needs some.
    watch(
        store,
        before,
        now ->
            now.shards().stream()
                .limit(LabStore.DATA_SHARDS)
                .noneMatch(shard -> shard.state() == State.CORRUPT));
    return CommandLine.ExitCode.OK;
  }

  @Command(name = "flip-bit", description = "Flip one bit of shards on their drives, silently.")
  void flipBit(
      @Mixin Folder folder,
      @Parameters(
              paramLabel = "SHARD",
              arity = "1..*",
              description = "Shard of the sample, 0 to 7.")
          List<Integer> numbers)
      throws IOException, InterruptedException {
    var store = LabStore.running(folder.path);
    for (var shard : shards(store.observe(), numbers, List.of(State.INTACT))) {
      print(store.flipBit(shard));
    }
    print(store.observe().summary());
    print("The store does not know it yet. Try 'ninebark lab read' and 'ninebark lab scrub'.\n");
  }

  @Command(name = "scrub", description = "Let the store read and check all its shards now.")
  void scrub(@Mixin Folder folder) throws IOException, InterruptedException {
    var store = LabStore.running(folder.path);
    var before = store.observe();
    store.startScrub();
    print("The scrub has started.\n");
    watch(store, before, now -> now.count(State.CORRUPT) == 0 || !now.isReadable());
  }

  @Command(
      name = "destroy-drive",
      description = "Delete the drives that hold these shards, at the same moment.")
  void destroyDrive(
      @Mixin Folder folder,
      @Parameters(
              paramLabel = "SHARD",
              arity = "1..*",
              description = "Shard of the sample, 0 to 7.")
          List<Integer> numbers)
      throws IOException, InterruptedException {
    var store = LabStore.running(folder.path);
    var before = store.observe();
    var drives =
        shards(before, numbers, List.of(State.INTACT, State.CORRUPT, State.MISSING)).stream()
            .map(Observation.Shard::drive)
            .toList();
    store.destroy(drives);
    print("Destroyed " + String.join(", ", drives) + ".\n");
    watch(
        store,
        new Observation(before.drives(), store.observe().shards()),
        now ->
            now.isReadable()
                ? now.count(State.DESTROYED) + now.count(State.MISSING) == 0
                : now.allDrives(drives::contains, drive -> !drive.isOnline()));
  }

  @Command(name = "stop-az", description = "Take the drives of AZs offline. Their data stays.")
  void stopAz(
      @Mixin Folder folder,
      @Parameters(paramLabel = "AZ", arity = "1..*", description = "Availability zone, 1 to 4.")
          List<String> numbers)
      throws IOException, InterruptedException {
    var azs = azs(numbers);
    var store = LabStore.running(folder.path);
    var before = store.observe();
    for (var az : azs) {
      store.stopAz(az);
    }
    print("Stopped " + String.join(", ", azs) + ".\n");
    watch(store, before, now -> now.allDrives(in(azs), drive -> !drive.isOnline()));
  }

  @Command(name = "start-az", description = "Bring the drives of stopped AZs back.")
  void startAz(
      @Mixin Folder folder,
      @Parameters(paramLabel = "AZ", arity = "1..*", description = "Availability zone, 1 to 4.")
          List<String> numbers)
      throws IOException, InterruptedException {
    var azs = azs(numbers);
    var store = LabStore.running(folder.path);
    var before = store.observe();
    for (var az : azs) {
      store.startAz(az);
    }
    print("Started " + String.join(", ", azs) + ".\n");
    watch(
        store,
        before,
        now ->
            now.allDrives(in(azs).and(store::exists), Observation.Drive::isOnline)
                && now.shards().stream()
                    .noneMatch(
                        shard -> in(azs).test(shard.drive()) && shard.state() == State.STOPPED));
  }

  @Command(name = "stop", description = "Stop the store. Delete its folder to start over.")
  void stop(@Mixin Folder folder) throws IOException, InterruptedException {
    LabStore.stop(folder.path);
    print("The store is stopped. To start over, delete the folder " + folder.path + ".\n");
  }

  /** Returns the shards with these numbers, if all are in a state that can be damaged. */
  private List<Observation.Shard> shards(Observation now, List<Integer> numbers, List<State> states)
      throws IOException {
    for (int number : numbers) {
      if (number < 0 || number >= LabStore.SHARDS) {
        throw invalid("SHARD: found %d, expected 0 to %d".formatted(number, LabStore.SHARDS - 1));
      }
      var state = now.shards().get(number).state();
      if (!states.contains(state)) {
        throw new IOException(
            "shard %d: found it %s, expected it intact; see 'ninebark lab show'"
                .formatted(number, state.name().toLowerCase(Locale.ROOT)));
      }
    }
    return numbers.stream().distinct().map(now.shards()::get).toList();
  }

  private List<String> azs(List<String> numbers) {
    for (var number : numbers) {
      if (!Pattern.matches("(az-)?[1-" + LabStore.AZS + "]", number)) {
        throw invalid("AZ: found '%s', expected 1 to %d".formatted(number, LabStore.AZS));
      }
    }
    return numbers.stream().map(number -> "az-" + number.replace("az-", "")).distinct().toList();
  }

  private static Predicate<String> in(List<String> azs) {
    return drive -> azs.stream().anyMatch(az -> drive.startsWith(az + "/"));
  }

  /** Prints what the store detects and repairs until a condition holds, and then the result. */
  private void watch(LabStore store, Observation first, Predicate<Observation> isSettled)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    var before = first;
    while (true) {
      var now = store.observe();
      long nanos = System.nanoTime() - began;
      for (var change : now.changesSince(before)) {
        print(String.format(Locale.ROOT, "%6.1f s  %s%n", nanos / 1e9, change));
      }
      if (isSettled.test(now)) {
        print(now.summary());
        return;
      }
      if (nanos > WATCH_TIME.toNanos()) {
        print(now.summary());
        throw new IOException(
            "the store has not finished within %d s, perhaps for lack of drives; its console shows why"
                .formatted(WATCH_TIME.toSeconds()));
      }
      before = now;
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
