package ninebark.deploy.damage;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import ninebark.deploy.fixture.InternalSettings;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;

/**
 * A server in its own process that neither scrubs nor assigns handoff disks. While disks are
 * offline, it therefore keeps acknowledging stripes that lack a shard. An ordinary server does that
 * only for some seconds, which a test on a slow machine would miss.
 */
final class ServerWithoutHandoff {
  private ServerWithoutHandoff() {}

  static StoreProcess start(Path data) throws IOException {
    var command = new ArrayList<>(StoreProcess.flags());
    command.addAll(StoreProcess.Options.PLAIN.jvmFlags());
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            ServerWithoutHandoff.class.getName(),
            data.toString()));
    return StoreProcess.startPackaged(command, data, Map.of());
  }

  /** Serves the data folder that the first argument names, until the test's process ends. */
  public static void main(String[] arguments) throws Exception {
    var config =
        TestStore.configure(
            Path.of(arguments[0]), "scrub: {start-delay: 1 d}\ngarbage-collection: {grace: 0 s}");
    try (var store =
        TestStore.start(
            InternalSettings.with(config, "rebalance.internal.pollInterval", Duration.ofDays(1)))) {
      // These are the lines of the banner that StoreProcess waits for.
      System.out.printf(
          "endpoint %s%nmetrics http://%s/metrics%n", store.endpoint(), store.admin());
      var _ = System.in.readAllBytes();
    }
  }
}
