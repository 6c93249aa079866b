package ninebark.deploy.simulation;

import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.simulation.consensus.ExplorerAgent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link IdleDay}. With {@code -Dninebark.log=INFO}, it prints the logs of the servers. */
@Tag("gate")
class IdleDayTest {
  @TempDir private Path folder;

  @Test
  void idle_servers_neither_poll_nor_write_and_still_do_what_is_due() throws Exception {
    var sockets = "-Djava.nio.channels.spi.SelectorProvider=" + SimulatedSockets.class.getName();
    var _ =
        new SimulationProcess(folder, ExplorerAgent.OnlyThreads.class, IdleDay.class)
            .run(
                1,
                List.of("-XX:TieredStopAtLevel=1", "-XX:hashCode=5", sockets),
                List.of(folder.toString()),
                "A worker without work must name no due time and submit no command; see Activity");
  }
}
