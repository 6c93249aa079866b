package ninebark.deploy.failing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The JVM remembers a failed first use of a class, so a shortage must not meet one. */
class FirstUseIT {
  private static final byte[] TEXT = Bodies.text(1, 400_000);

  @TempDir Path folder;

  @Test
  void a_shortage_of_descriptors_at_the_first_download_leaves_no_trace() throws Exception {
    var config =
        Files.writeString(
            folder.resolve("ninebark.yaml"), "classes: {STANDARD: {compression: zstd}}");
    var options = StoreProcess.Options.PLAIN.with("--config", config.toString());
    try (var store = StoreProcess.start(folder.resolve("data"), options);
        var s3 = store.client()) {
      assertThat(Files.readString(Path.of("/proc/" + store.pid() + "/maps")))
          .as("the libraries before the first request")
          .contains(
              "rocksdbjni",
              "conscrypt",
              "aws-crt-jni",
              "zstd-jni",
              "snappyjava",
              "libnetty_tcnative")
          .contains("libzip", "libnet.", "libnio", "libextnet", "libsyslookup", "libmanagement_ext")
          .doesNotContainPattern("(?m)snappyjava\\.so$(?<!/native/libsnappyjava\\.so)");
      assertThat(store.log()).doesNotContain("cannot be loaded");
      s3.createBucket(r -> r.bucket("logs"));
      s3.putObject(r -> r.bucket("logs").key("first"), RequestBody.fromBytes(TEXT));
      assertThat(store.stop()).isZero();
    }
    try (var store = StoreProcess.start(folder.resolve("data"), options);
        var s3 = store.clientWithoutRetries()) {
      // The connection of this request stays open for the next.
      s3.headBucket(r -> r.bucket("logs"));
      limitDescriptors(store, 3);
      try {
        s3.getObjectAsBytes(r -> r.bucket("logs").key("first"));
      } catch (S3Exception refused) {
        assertThat(refused.statusCode()).isEqualTo(503);
      }
      limitDescriptors(store, 4096);

      try (var patient = store.patientClient()) {
        assertThat(patient.getObjectAsBytes(r -> r.bucket("logs").key("first")).asByteArray())
            .isEqualTo(TEXT);
        patient.putObject(r -> r.bucket("logs").key("second"), RequestBody.fromBytes(TEXT));
      }
      assertThat(store.log()).doesNotContain("ExceptionInInitializerError", "NoClassDefFoundError");
    }
  }

  private static void limitDescriptors(StoreProcess store, int count) throws Exception {
    Program.run(
        new ProcessBuilder("prlimit", "-p", Long.toString(store.pid()), "-n" + count + ":"),
        StoreProcess.TIMEOUT);
  }
}
