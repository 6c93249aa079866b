package ninebark.deploy.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.cluster.FreePorts;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.TestMachines;
import ninebark.deploy.fixture.TestStore;
import ninebark.metadata.fixture.LiveFolder;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * A machine is reverted so that no running machine can know it, and the owner saves the objects.
 */
@Tag("gate")
class RevertedMachineTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final String ALARM = "may lack acknowledged writes";

  @TempDir Path folder;

  @Test
  void lost_writes_are_critical_at_every_machine_until_their_objects_are_saved() throws Exception {
    var body = new byte[300_000];
    new Random(1).nextBytes(body);
    try (var machines =
        new TestMachines(folder, () -> FreePorts.findConsecutive(TestMachines.PORT_COUNT))) {
      machines.start("a", Map.of());
      machines.joinSecond();
      machines.join("c", machines.invite("b"));
      await(() -> machines.pages("c").page("/health/redundant").statusCode() == 200);
      machines.stop("c");
      LiveFolder.copy(folder.resolve("b/index"), folder.resolve("snapshot"));
      upload(machines, body);
      machines.stop("a");
      machines.stop("b");
      revertAllButShards();

      machines.startTogether("b", "c");
      machines.start("a", Map.of());
      for (var name : List.of("a", "b", "c")) {
        await(() -> status(machines, name).contains(ALARM));
        assertThat(status(machines, name)).containsIgnoringCase("critical");
      }

      var data = "--data=" + folder.resolve("a");
      var saved = folder.resolve("saved");
      assertThat(CommandOutput.printed(0, "recover", "writes", data, "--to=" + saved))
          .contains("settings   bucket late", "missing    late/small", "Saved 3 objects");
      assertThat(saved.resolve("late/small")).hasContent("in the index");
      assertThat(saved.resolve("late/striped")).hasBinaryContent(body);
      assertThat(saved.resolve("late/parts")).hasBinaryContent(body);

      assertThat(CommandOutput.printed(0, "recover", "resume", "--yes", data))
          .contains("lost writes");
      await(() -> !status(machines, "b").contains(ALARM));
    }
  }

  private static void upload(TestMachines machines, byte[] body) {
    try (var s3 = machines.client("a")) {
      s3.createBucket(r -> r.bucket("late"));
      s3.putObject(r -> r.bucket("late").key("small"), RequestBody.fromString("in the index"));
      s3.putObject(r -> r.bucket("late").key("striped"), RequestBody.fromBytes(body));
      var id = s3.createMultipartUpload(r -> r.bucket("late").key("parts")).uploadId();
      var etag =
          s3.uploadPart(
                  r -> r.bucket("late").key("parts").uploadId(id).partNumber(1),
                  RequestBody.fromBytes(body))
              .eTag();
      var part = CompletedPart.builder().partNumber(1).eTag(etag).build();
      s3.completeMultipartUpload(
          r -> r.bucket("late").key("parts").uploadId(id).multipartUpload(all -> all.parts(part)));
    }
  }

  private void revertAllButShards() throws IOException {
    Folders.delete(folder.resolve("b/index"));
    try (var files = Files.walk(folder.resolve("b"))) {
      var witnesses = files.filter(file -> file.endsWith("drive-positions")).toList();
      assertThat(witnesses).as("the files that would reveal the revert").isNotEmpty();
      for (var file : witnesses) {
        Files.delete(file);
      }
    }
    Files.move(folder.resolve("snapshot"), folder.resolve("b/index"));
  }

  private static String status(TestMachines machines, String name) throws Exception {
    return new AdminClient(machines.pages(name).admin(), Optional.empty(), () -> TestStore.ROOT)
        .query("/status", Map.of());
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    Waiting.await(
        TIMEOUT,
        () -> {
          Pace.pause(Duration.ofMillis(300));
          return condition.call();
        });
  }
}
