package ninebark.deploy.owner;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.storagenode.fixture.Waiting;

/**
 * A statement of {@code status} that something may fail, with an image of the store at that moment.
 * It is tested after the history, because the copy needs the same paths and addresses.
 *
 * @param victims the drives that are destroyed; all of a machine's drives if that may fail
 * @param acceptsWrites true if uploads must work too
 */
record Promise(
    Status status,
    Rack.Image image,
    Contents contents,
    List<Volume> victims,
    boolean acceptsWrites) {

  private static final String ANY_MACHINE = "any one machine may fail";

  /**
   * Returns the promises that {@code status} makes both before and after their images are taken.
   */
  static List<Promise> collect(Rack rack, Contents contents, Random random) throws IOException {
    var status = rack.status();
    var promises = new ArrayList<Promise>();
    int count = status.drivesThatMayFail();
    if (count > 0) {
      var drives = new ArrayList<>(rack.volumesWithShards().stream().filter(rack::works).toList());
      assertThat(count).as("the drives that may fail, of %s", drives).isLessThan(drives.size());
      Collections.shuffle(drives, random);
      if (random.nextInt(4) > 0) {
        drives.sort(Comparator.comparingInt(Promise::importance).reversed());
      }
      var image = rack.image();
      if (rack.status().drivesThatMayFail() >= count) {
        promises.add(new Promise(status, image, contents.copy(), drives.subList(0, count), false));
      }
    }
    var machines =
        status.machinesThatMayFail().stream().flatMap(name -> rack.named(name).stream()).toList();
    if (!machines.isEmpty()) {
      var victim = machines.get(random.nextInt(machines.size()));
      var image = rack.image();
      var after = rack.status();
      if (after.machinesThatMayFail().contains(victim.name)) {
        promises.add(
            new Promise(
                status,
                image,
                contents.copy(),
                victim.volumes(),
                Stream.of(status, after)
                    .allMatch(one -> one.says(ANY_MACHINE) && !one.says(" full"))));
      }
    }
    return promises;
  }

  /** The drives with a data folder, with shares of the key or with a mirror are missed most. */
  private static int importance(Volume drive) {
    return (has(drive.path(), "server") ? 4 : 0)
        + (has(drive.path(), "root.key.share") ? 2 : 0)
        + (has(drive.path().resolve("index-mirror"), "base-") ? 1 : 0);
  }

  private static boolean has(Path folder, String prefix) {
    return Stream.ofNullable(folder.toFile().list())
        .flatMap(Stream::of)
        .anyMatch(name -> name.startsWith(prefix));
  }

  /**
   * Destroys the victims in the copy, starts the rest with no help that was not announced, and
   * reads everything.
   */
  void test(Rack rack) throws Exception {
    Journal.note("destroys %s in the copy of: %s".formatted(victims, status));
    rack.restore(image);
    boolean losesDataFolder = victims.stream().anyMatch(drive -> has(drive.path(), "server"));
    for (var victim : victims) {
      rack.destroy(victim);
    }
    rack.computers.removeIf(one -> one.volumes().stream().noneMatch(rack::works));
    if (status.announcesRecoveryAfter(victims.size()) && (losesDataFolder || rack.lacksQuorum())) {
      rack.recoverIndex();
    }
    var services = rack.turnOn(rack.computers);
    var _ =
        Waiting.holdsWithin(
            History.TIMEOUT,
            () ->
                services.stream().anyMatch(Service::isRunning)
                    || services.stream().allMatch(one -> one.failure().isPresent()));
    var gateway =
        services.stream()
            .filter(Service::isRunning)
            .findFirst()
            .orElseThrow(() ->
                new AssertionError(
                    "nothing starts without the drives that may fail: "
                        + services.stream().flatMap(one -> one.failure().stream()).toList()));
    if (acceptsWrites) {
      contents.upload(gateway);
    }
    contents.verify(gateway);
  }
}
