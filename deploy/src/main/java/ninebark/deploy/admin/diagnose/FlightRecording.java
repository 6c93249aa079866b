package ninebark.deploy.admin.diagnose;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import jdk.jfr.Recording;

/** Records a profile of this process with the JDK's Flight Recorder. */
final class FlightRecording {
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(10);

  /**
   * Events without texts of users. Others contain the environment and the command lines of all
   * processes, which may have secrets.
   */
  private static final List<String> EVENTS =
      List.of(
          "jdk.CPULoad",
          "jdk.GarbageCollection",
          "jdk.GCHeapSummary",
          "jdk.GCPhasePause",
          "jdk.ObjectAllocationSample",
          "jdk.JavaMonitorEnter",
          "jdk.VirtualThreadPinned",
          "jdk.ThreadCPULoad",
          "jdk.Compilation");

  private FlightRecording() {}

  /** Records for some time, and returns the file's content. */
  static byte[] record(Duration time) throws IOException, InterruptedException {
    var file = Files.createTempFile("ninebark", ".jfr");
    try (var recording = new Recording()) {
      recording.enable("jdk.ExecutionSample").withPeriod(SAMPLE_INTERVAL);
      recording.enable("jdk.NativeMethodSample").withPeriod(SAMPLE_INTERVAL);
      EVENTS.forEach(recording::enable);
      recording.setMaxSize(16L << 20);
      recording.start();
      Thread.sleep(time);
      recording.stop();
      recording.dump(file);
      return Files.readAllBytes(file);
    } finally {
      Files.delete(file);
    }
  }
}
