package ninebark.deploy.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * Terraform (or OpenTofu) with its AWS provider creates a bucket with all its configuration
 * documents, rules of replication, and users with groups, roles, policies and an encryption key. It
 * finds no changes afterwards, and destroys all. Runs if {@code terraform} or {@code tofu} is on
 * the PATH and {@code NINEBARK_TERRAFORM_PLUGINS} is a folder with a mirror of the provider;
 * nothing is downloaded.
 */
class TerraformIT {
  private static final String PLUGINS = "NINEBARK_TERRAFORM_PLUGINS";
  private static final String REPLICATED = "replicated";
  private static final long DEADLINE_SECONDS = 300;

  @TempDir static Path folder;
  private static Optional<StoreProcess> store = Optional.empty();

  @BeforeAll
  static void start() throws IOException {
    ClientTools.require("terraform", System.getenv(PLUGINS) != null && tool().isPresent());
    store = Optional.of(StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN));
  }

  @AfterAll
  static void stop() throws InterruptedException {
    if (store.isPresent()) {
      assertThat(store.get().stop()).describedAs("exit code after SIGTERM").isZero();
    }
  }

  private static Optional<Path> tool() {
    for (var name : List.of("terraform", "tofu")) {
      for (var each : System.getenv("PATH").split(java.io.File.pathSeparator, -1)) {
        var file = Path.of(each, name);
        if (Files.isExecutable(file)) {
          return Optional.of(file);
        }
      }
    }
    return Optional.empty();
  }

  /** One run for everything, because each command starts the provider several times. */
  @Test
  void terraform_creates_everything_finds_no_changes_and_destroys_it() throws Exception {
    var work = Files.createDirectory(folder.resolve("work"));
    for (var name : List.of("main.tf", "bucket.tf", "identities.tf", "replication.tf")) {
      try (var in = TerraformIT.class.getResourceAsStream("/terraform/" + name)) {
        Files.write(work.resolve(name), in.readAllBytes());
      }
    }
    try (var second = TestStore.start(folder.resolve("second"), "");
        var here = store.orElseThrow().client();
        var there = second.client()) {
      here.createBucket(r -> r.bucket(REPLICATED));
      addTarget(second);
      run(work, "init", "-no-color", "-plugin-dir=" + System.getenv(PLUGINS));
      run(work, "apply", "-no-color", "-auto-approve");
      here.putObject(r -> r.bucket(REPLICATED).key("reports/1"), RequestBody.fromString("1"));
      assertThat(run(work, "plan", "-no-color", "-detailed-exitcode")).contains("No changes.");
      Await.await(
          Duration.ofSeconds(DEADLINE_SECONDS),
          () -> there.listObjectsV2(r -> r.bucket(REPLICATED)).keyCount() == 1);
      run(work, "destroy", "-no-color", "-auto-approve", "-refresh=false");
    }
  }

  private static void addTarget(TestStore second) {
    var keys =
        Map.of(
            "AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    var arguments =
        List.of(
            "start",
            "--to=" + second.endpoint(),
            "--buckets=" + REPLICATED,
            "--admin=" + store.orElseThrow().admin().getAuthority());
    assertThat(CommandOutput.withExitCode(new ReplicateCommand(keys), arguments)).startsWith("0 ");
  }

  /** Returns the output of a command, which must succeed. */
  private static String run(Path work, String... arguments)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(List.of(tool().orElseThrow().toString()));
    command.addAll(List.of(arguments));
    var log = work.resolve(arguments[0] + ".log");
    var builder =
        new ProcessBuilder(command)
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("TF_VAR_endpoint", store.orElseThrow().endpoint().toString());
    builder.environment().put("TF_VAR_access_key", StoreProcess.ACCESS_KEY);
    builder.environment().put("TF_VAR_secret_key", StoreProcess.SECRET_KEY);
    builder.environment().put("CHECKPOINT_DISABLE", "1");
    // Go's garbage collector would use a third of the provider's CPU time.
    builder.environment().put("GOGC", "800");
    var process = builder.start();
    if (!process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
    }
    var said = Files.readString(log, StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
    return said;
  }
}
