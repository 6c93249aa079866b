import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.UUID;

/**
 * A Java agent that saves the coverage of its process several times a second. JaCoCo itself writes
 * only at an orderly exit, but the tests kill nearly all servers that they start. What a server
 * does in its last moment is still lost.
 */
public final class CoverageWriter {
  private static final Duration INTERVAL = Duration.ofMillis(250);

  private CoverageWriter() {}

  /** Starts to write a file of this process into a folder. JaCoCo's agent must have started. */
  public static void premain(String folder) throws ReflectiveOperationException {
    var jacoco = Class.forName("org.jacoco.agent.rt.RT").getMethod("getAgent").invoke(null);
    var getExecutionData =
        Class.forName("org.jacoco.agent.rt.IAgent").getMethod("getExecutionData", boolean.class);
    var file = Path.of(folder, UUID.randomUUID() + ".exec");
    Thread.ofPlatform()
        .daemon()
        .name("coverage")
        .start(() -> keepWriting(jacoco, getExecutionData, file));
  }

  private static void keepWriting(Object jacoco, Method getExecutionData, Path file) {
    var unfinished = file.resolveSibling(file.getFileName() + ".part");
    while (true) {
      try {
        Thread.sleep(INTERVAL);
        Files.write(unfinished, (byte[]) getExecutionData.invoke(jacoco, false));
        Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
      } catch (IOException _) {
        // Some tests use up the file descriptors of a server for a while.
      } catch (InterruptedException | ReflectiveOperationException fatal) {
        throw new IllegalStateException(fatal);
      }
    }
  }
}
