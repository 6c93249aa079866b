package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class ServiceManagerTest {
  private static final String RECEIVER =
      """
      $| = 1;
      my $path = $ARGV[0] =~ s/^@/\\0/r;
      socket(my $receiver, AF_UNIX, SOCK_DGRAM, 0) or die $!;
      bind($receiver, pack("S a*", AF_UNIX, $path)) or die $!;
      print "bound\\n";
      recv($receiver, my $message, 100, 0);
      print "$message\\n";
      """;

  @TempDir Path folder;

  @Test
  void a_ready_server_reports_to_the_service_manager() throws Exception {
    for (var socket : new String[] {folder.resolve("notify").toString(), "@" + folder}) {
      var receiver =
          new ProcessBuilder("perl", "-MSocket", "-e", RECEIVER, socket)
              .redirectErrorStream(true)
              .start();
      try (var lines = receiver.inputReader()) {
        assertThat(lines.readLine()).isEqualTo("bound");
        ServiceManager.notifyReady(Map.of("NOTIFY_SOCKET", socket));
        assertThat(lines.readLine()).isEqualTo("READY=1");
      } finally {
        receiver.destroyForcibly().waitFor();
      }
    }
  }

  @Test
  void a_server_works_without_its_service_manager() {
    ServiceManager.notifyReady(Map.of());
    ServiceManager.notifyReady(Map.of("NOTIFY_SOCKET", folder.resolve("missing").toString()));
  }
}
