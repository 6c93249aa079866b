package ninebark.deploy.copies;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.BucketVersioningStatus;
import software.amazon.awssdk.services.s3.model.ObjectLockLegalHoldStatus;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A move from a real MinIO server, as {@code MIGRATE.md} describes it. */
class MoveFromMinioIT {
  private static final int SMALL_OBJECTS = Soak.choose(240, 1500);

  /** The move is killed each time that so many small objects have arrived. */
  private static final List<Integer> KILLED_AFTER =
      Soak.choose(List.of(SMALL_OBJECTS / 2), List.of(SMALL_OBJECTS / 5, SMALL_OBJECTS / 2));

  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Path PYTHON = Path.of("target/minio/python/bin/python").toAbsolutePath();

  @TempDir Path folder;

  @Test
  void buckets_versions_locks_and_users_arrive_although_the_move_is_killed() throws Exception {
    ClientTools.require("minio", MinioServer.isInstalled("minio"));
    ClientTools.require("mc", MinioServer.isInstalled("mc"));
    ClientTools.require("minio-py", Files.exists(PYTHON));
    try (var minio = MinioServer.start(folder.resolve("minio"));
        var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
        var before = minio.client();
        var after = store.client()) {
      fill(before);
      Program.run(mc(minio, store, "quota", "set", "old/versions", "--size", "1GiB"), TIMEOUT);
      Program.run(mc(minio, store, "anonymous", "set", "download", "old/small"), TIMEOUT);

      for (int arrived : KILLED_AFTER) {
        var move = migrate(minio, store, "--limit", "200KB").start();
        try {
          Await.await(TIMEOUT, () -> count(after, "small") >= arrived);
          assertThat(move.isAlive()).as("the move still runs").isTrue();
        } finally {
          move.destroyForcibly().onExit().join();
        }
      }
      after.deletePublicAccessBlock(r -> r.bucket("small"));
      assertThat(Program.run(migrate(minio, store), TIMEOUT))
          .contains("has everything that the old one has");
      assertThat(Program.run(migrate(minio, store, "verify", "--metadata"), TIMEOUT))
          .contains("both stores are equal");

      assertThat(count(after, "small")).isEqualTo(SMALL_OBJECTS);
      assertThat(MigrateCommandTest.versions(after))
          .isEqualTo(MigrateCommandTest.versions(before))
          .hasSize(13);
      assertThat(after.getObjectAsBytes(r -> r.bucket("versions").key("parts")).asByteArray())
          .isEqualTo(before.getObjectAsBytes(r -> r.bucket("versions").key("parts")).asByteArray());
      assertThat(after.getObjectRetention(r -> r.bucket("locked").key("kept")).retention().mode())
          .isEqualTo(ObjectLockRetentionMode.GOVERNANCE);
      assertThat(after.getObjectLegalHold(r -> r.bucket("locked").key("held")).legalHold().status())
          .isEqualTo(ObjectLockLegalHoldStatus.ON);
      assertThat(Program.run(mc(minio, store, "quota", "info", "new/versions"), TIMEOUT))
          .contains("1.0 GiB");
      assertThat(Program.run(mc(minio, store, "diff", "old/small", "new/small"), TIMEOUT))
          .isEmpty();
      moveUsers(minio, store);
      switchOver(minio, store, after);
    }
  }

  @Test
  void remote_tiers_are_announced_and_their_rules_follow_when_the_class_exists() throws Exception {
    ClientTools.require("minio", MinioServer.isInstalled("minio"));
    ClientTools.require("mc", MinioServer.isInstalled("mc"));
    var body = Bodies.of(1, 1 << 20);
    try (var minio = MinioServer.start(folder.resolve("minio"));
        var provider = MinioServer.start(folder.resolve("provider"));
        var before = minio.client();
        var remote = provider.client()) {
      remote.createBucket(r -> r.bucket("tier"));
      before.createBucket(r -> r.bucket("logs"));
      try (var store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
          var after = store.client()) {
        for (var command :
            List.of(
                "ilm tier add minio old WARM --bucket tier --endpoint %s --access-key %s --secret-key %s"
                    .formatted(provider.endpoint(), MinioServer.ACCESS_KEY, MinioServer.SECRET_KEY),
                "ilm rule add old/logs --transition-days 0 --transition-tier WARM --expire-days 9")) {
          Program.run(mc(minio, store, command.split(" ")), TIMEOUT);
        }
        before.putObject(r -> r.bucket("logs").key("a"), RequestBody.fromBytes(body));
        Await.await(
            TIMEOUT,
            () ->
                "WARM"
                    .equals(
                        before.headObject(r -> r.bucket("logs").key("a")).storageClassAsString()));

        assertThat(output(migrate(minio, store), 3))
            .containsPattern("WARM +1 +1.0 MiB")
            .contains("mc ilm tier add TYPE ALIAS WARM", "drop-leading-slashes");
        assertThat(after.getObjectAsBytes(r -> r.bucket("logs").key("a")).asByteArray())
            .isEqualTo(body);
        assertThat(after.getBucketLifecycleConfiguration(r -> r.bucket("logs")).rules())
            .singleElement()
            .matches(rule -> rule.transitions().isEmpty() && rule.expiration().days() == 9);
      }
      var config = Files.writeString(folder.resolve("warm.yaml"), "classes: {WARM: {}}");
      try (var store =
          StoreProcess.start(
              folder.resolve("data"),
              StoreProcess.Options.PLAIN.with("--config", config.toString()))) {
        assertThat(output(migrate(minio, store), 0)).doesNotContain("remote tier");
        assertThat(output(migrate(minio, store, "verify"), 0)).contains("both stores are equal");
      }
    }
  }

  private String output(ProcessBuilder program, int exitCode) throws Exception {
    var file = folder.resolve("output");
    var process = program.redirectErrorStream(true).redirectOutput(file.toFile()).start();
    try {
      assertThat(process.waitFor(TIMEOUT)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(file)).isEqualTo(exitCode);
      return Files.readString(file);
    } finally {
      process.destroyForcibly();
    }
  }

  /**
   * Gives the commands before and after the switch, while an application writes. The soak test
   * repeats the latter; in the gate, {@link MigrateCommandTest} does.
   */
  private void switchOver(MinioServer minio, StoreProcess store, S3Client after) throws Exception {
    var isStopping = new AtomicBoolean();
    var last = new AtomicInteger();
    try (var threads = Executors.newSingleThreadExecutor()) {
      var application =
          threads.submit(() -> {
            for (int number = 1; !isStopping.get(); number++) {
              var body = RequestBody.fromString(Integer.toString(number));
              try {
                after.putObject(r -> r.bucket("small").key("00/0"), body);
                after.deleteObject(r -> r.bucket("small").key("00/30"));
                last.set(number);
              } catch (S3Exception beforeTheSwitch) {
                assertThat(beforeTheSwitch).hasMessageContaining("ninebark migrate finish");
              }
            }
          });
      try {
        Program.run(migrate(minio, store, "--delete", "--yes"), TIMEOUT);
        assertThat(last).hasValue(0);
        for (int times = 0; times < Soak.choose(1, 2); times++) {
          var admin = store.admin().getAuthority();
          Program.run(migrate(minio, store, "finish", "--admin", admin), TIMEOUT);
          var late =
              migrate(minio, store, "--delete", "--yes")
                  .redirectErrorStream(true)
                  .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                  .start();
          assertThat(late.waitFor()).isEqualTo(1);
        }
        Await.await(TIMEOUT, () -> last.get() > 0);
      } finally {
        isStopping.set(true);
      }
      application.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(after.getObjectAsBytes(r -> r.bucket("small").key("00/0")).asUtf8String())
        .isEqualTo(last.toString());
    assertThat(count(after, "small")).isEqualTo(SMALL_OBJECTS - 1);
  }

  private ProcessBuilder mc(MinioServer minio, StoreProcess store, String... arguments) {
    var command = new ArrayList<>(List.of("mc", "--config-dir", folder.resolve("mc").toString()));
    command.addAll(List.of(arguments));
    var builder = new ProcessBuilder(command);
    builder
        .environment()
        .put(
            "MC_HOST_old",
            address(minio.endpoint(), MinioServer.ACCESS_KEY, MinioServer.SECRET_KEY));
    builder
        .environment()
        .put(
            "MC_HOST_new",
            address(store.endpoint(), StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY));
    return builder;
  }

  private static String address(URI endpoint, String accessKey, String secretKey) {
    return "http://%s:%s@%s".formatted(accessKey, secretKey, endpoint.getAuthority());
  }

  private static void fill(S3Client minio) throws Exception {
    minio.createBucket(r -> r.bucket("small"));
    try (var threads = Executors.newFixedThreadPool(8)) {
      var uploads = new ArrayList<java.util.concurrent.Future<?>>();
      for (int each = 0; each < SMALL_OBJECTS; each++) {
        var key = "%02d/%d".formatted(each % 30, each);
        uploads.add(
            threads.submit(() ->
                minio.putObject(
                    r -> r.bucket("small").key(key).metadata(Map.of("name", key)),
                    RequestBody.fromString(key.repeat(20)))));
      }
      for (var upload : uploads) {
        upload.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      }
    }

    minio.createBucket(r -> r.bucket("versions"));
    minio.putBucketVersioning(r ->
        r.bucket("versions")
            .versioningConfiguration(v -> v.status(BucketVersioningStatus.ENABLED)));
    for (var key : List.of("key", "a b+c%20&=", "\u00fc/\u65e5\u672c", "\ud83d\ude00")) {
      minio.putObject(
          r -> r.bucket("versions").key(key).tagging("a=b&c=d"), RequestBody.fromString("first"));
      minio.deleteObject(r -> r.bucket("versions").key(key));
      minio.putObject(r -> r.bucket("versions").key(key), RequestBody.fromString("second"));
    }
    PartUpload.put(minio, "versions", "parts", Stream.of(Bodies.of(1, 5 << 20), Bodies.of(2, 7)));

    minio.createBucket(r -> r.bucket("locked").objectLockEnabledForBucket(true));
    minio.putObject(
        r ->
            r.bucket("locked")
                .key("kept")
                .objectLockMode("GOVERNANCE")
                .objectLockRetainUntilDate(Instant.now().plus(1, ChronoUnit.DAYS)),
        RequestBody.fromString("kept"));
    minio.putObject(
        r -> r.bucket("locked").key("held").objectLockLegalHoldStatus(ObjectLockLegalHoldStatus.ON),
        RequestBody.fromString("held"));
  }

  private static int count(S3Client store, String bucket) {
    return store.listObjectsV2Paginator(r -> r.bucket(bucket)).contents().stream()
        .mapToInt(each -> 1)
        .sum();
  }

  /** Gives a user of MinIO to the new store, where the same access key has the same rights. */
  private void moveUsers(MinioServer minio, StoreProcess store) throws Exception {
    Program.run(
        program(
            List.of(
                PYTHON.toString(),
                Path.of("src/test/resources/minio/users.py").toString(),
                minio.endpoint().getAuthority(),
                "small",
                "reader-key",
                "reader-secret-key"),
            MinioServer.ACCESS_KEY,
            MinioServer.SECRET_KEY),
        TIMEOUT);
    var archive = folder.resolve("iam.zip").toString();
    Program.run(
        program(
            List.of(
                "curl",
                "--fail",
                "--silent",
                "--show-error",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                MinioServer.ACCESS_KEY + ":" + MinioServer.SECRET_KEY,
                "--header",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                "--output",
                archive,
                minio.endpoint() + "/minio/admin/v3/export-iam"),
            MinioServer.ACCESS_KEY,
            MinioServer.SECRET_KEY),
        TIMEOUT);
    var command = StoreProcess.commandLine();
    command.addAll(List.of("migrate", "iam", archive, "--admin", store.admin().getAuthority()));
    Program.run(program(command, StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY), TIMEOUT);

    var reader = AwsBasicCredentials.create("reader-key", "reader-secret-key");
    try (var s3 = StoreProcess.client(store.endpoint(), reader)) {
      assertThat(s3.getObjectAsBytes(r -> r.bucket("small").key("00/0")).asUtf8String())
          .startsWith("00/0");
      assertThatThrownBy(() -> s3.deleteObject(r -> r.bucket("small").key("00/0")))
          .isInstanceOf(S3Exception.class)
          .hasMessageContaining("not authorized");
    }
  }

  private static ProcessBuilder migrate(
      MinioServer minio, StoreProcess store, String... arguments) {
    var command = StoreProcess.commandLine();
    command.add("migrate");
    command.addAll(List.of(arguments));
    command.addAll(
        List.of("--from", minio.endpoint().toString(), "--endpoint", store.endpoint().toString()));
    return program(command, MinioServer.ACCESS_KEY, MinioServer.SECRET_KEY);
  }

  private static ProcessBuilder program(List<String> command, String accessKey, String secretKey) {
    var builder = new ProcessBuilder(command);
    var environment = builder.environment();
    environment.put("AWS_ACCESS_KEY_ID", accessKey);
    environment.put("AWS_SECRET_ACCESS_KEY", secretKey);
    environment.put("NINEBARK_ACCESS_KEY", StoreProcess.ACCESS_KEY);
    environment.put("NINEBARK_SECRET_KEY", StoreProcess.SECRET_KEY);
    return builder;
  }
}
