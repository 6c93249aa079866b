package ninebark.deploy.buckets;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

@Tag("gate")
@Tag("split")
public class WatchCommandTest {

  @TempDir Path folder;

  @Test
  void watch_prints_changes_and_goes_on_where_it_stopped() throws Exception {
    var data = folder.resolve("data");
    var position = folder.resolve("position");
    try (var store = TestStore.start(data, "");
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("photos"));
      var command =
          new String[] {
            "bucket",
            "watch",
            "s3://photos/in/",
            "--data",
            data.toString(),
            "--position",
            position.toString()
          };
      assertThat(
              printedUntil(
                  "in/first",
                  () -> {
                    awaitFile(position);
                    s3.putObject(r -> r.bucket("photos").key("out"), RequestBody.empty());
                    s3.putObject(r -> r.bucket("photos").key("in/first"), RequestBody.empty());
                  },
                  command))
          .containsPattern("ObjectCreated:Put +0 B +in/first\n")
          .doesNotContain("out");
      s3.deleteObject(r -> r.bucket("photos").key("in/first"));
      assertThat(printedUntil("in/first", () -> {}, command)).contains("ObjectRemoved:Delete");

      command[command.length - 1] = folder.resolve("missing/position").toString();
      assertThat(TopCommands.run(command)).isEqualTo(1);
    }
    assertThat(TopCommands.run("bucket", "watch", "photos")).isEqualTo(2);
  }

  /** An action that changes something. */
  public interface Change {
    void run() throws Exception;
  }

  public static void awaitFile(Path file) {
    Waiting.await(() -> Files.exists(file));
  }

  /** Returns what the command prints until this text, and ends it. */
  public static String printedUntil(String text, Change change, String... command)
      throws Exception {
    var out = new ByteArrayOutputStream();
    var before = System.out;
    System.setOut(new PrintStream(out, true, StandardCharsets.UTF_8));
    var running = Thread.ofVirtual().start(() -> TopCommands.run(command));
    try {
      change.run();
      Waiting.awaitAsserted(
          Waiting.TIMEOUT, () -> assertThat(out.toString(StandardCharsets.UTF_8)).contains(text));
    } finally {
      running.interrupt();
      running.join();
      System.setOut(before);
    }
    return out.toString(StandardCharsets.UTF_8);
  }
}
