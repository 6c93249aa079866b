package ninebark.deploy.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.MinioServer;
import ninebark.deploy.fixture.PartUpload;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.trust.ClusterAuthority;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Common S3 clients with default settings read back every byte, most of them over HTTPS. */
class StockClientsIT {
  /** Size of the largest object of each client; a gibibyte with -Dninebark.mib=1024. */
  private static final int MIB = Integer.getInteger("ninebark.mib", Soak.choose(12, 32));

  private static final int PART = Soak.choose(6, 16) << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(15);

  /** Applications that install and run within seconds. */
  private static final List<String> QUICK = List.of("restic", "rclone");

  @TempDir static Path folder;
  private static StoreProcess store;

  /** Serves HTTPS. Clients verify its certificate with {@link #authority}. */
  private static StoreProcess secureStore;

  private static Path authority;

  @BeforeAll
  static void start() throws IOException {
    var now = Instant.now();
    var issuer = ClusterAuthority.init(folder.resolve("authority"), new UUID(1, 1), now);
    authority = issuer.certificateFile();
    var issued = issuer.issue(folder, "store", List.of("127.0.0.1"), Duration.ofDays(1), now);

    secureStore =
        StoreProcess.launch(
            folder.resolve("secure-data"),
            StoreProcess.Options.PLAIN.with(
                "--tls-certificate",
                issued.certificate().toString(),
                "--tls-key",
                issued.key().toString()));
    store = StoreProcess.start(folder.resolve("data"), StoreProcess.Options.PLAIN);
    assertThat(secureStore.endpoint()).hasScheme("https");
  }

  @AfterAll
  static void stop() throws InterruptedException {
    assertThat(store.stop()).describedAs("exit code after SIGTERM").isZero();
    assertThat(secureStore.stop()).describedAs("exit code after SIGTERM").isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 16 << 10, 100 << 10, 5 << 20})
  void the_java_sdk_puts_and_gets(int length) throws IOException {
    try (var s3 = StoreProcess.client(secureStore.endpoint(), authority)) {
      ensureBucket(s3, "java-sdk");
      var body = Bodies.of(length, length);
      var key = "dir/über + 100%/" + length;
      s3.putObject(r -> r.bucket("java-sdk").key(key), RequestBody.fromBytes(body));
      assertThat(s3.getObjectAsBytes(r -> r.bucket("java-sdk").key(key)).asByteArray())
          .isEqualTo(body);
      assertThat(s3.headObject(r -> r.bucket("java-sdk").key(key)).contentLength())
          .isEqualTo(length);
      if (length > 1) {
        var range =
            s3.getObjectAsBytes(
                r -> r.bucket("java-sdk").key(key).range("bytes=1-" + (length / 2)));
        assertThat(range.asByteArray()).isEqualTo(Arrays.copyOfRange(body, 1, length / 2 + 1));
      }
    }
  }

  @Test
  void the_java_sdk_uploads_in_parts() throws IOException {
    long length = (long) MIB << 20;
    try (var s3 = StoreProcess.client(secureStore.endpoint(), authority)) {
      ensureBucket(s3, "java-multipart");
      PartUpload.put(
          s3,
          "java-multipart",
          "big",
          IntStream.rangeClosed(1, (int) (length / PART)).mapToObj(part -> Bodies.of(part, PART)));
      try (var body = s3.getObject(r -> r.bucket("java-multipart").key("big"))) {
        assertThat(body.response().contentLength()).isEqualTo(length);
        for (int number = 1; number <= length / PART; number++) {
          assertThat(Arrays.equals(body.readNBytes(PART), Bodies.of(number, PART)))
              .describedAs("part " + number)
              .isTrue();
        }
        assertThat(body.read()).isEqualTo(-1);
      }
      s3.deleteObject(r -> r.bucket("java-multipart").key("big"));
    }
  }

  @Test
  void boto3_puts_and_gets_every_size() throws Exception {
    ClientTools.require("boto3", runs("python3", "-c", "import boto3"));
    var script = folder.resolve("sizes.py");
    Files.writeString(
        script,
        """
        import boto3, hashlib, io, os, sys
        s3, mib = boto3.client("s3", endpoint_url=sys.argv[1], region_name="us-east-1"), int(sys.argv[2])
        s3.create_bucket(Bucket="boto3")
        for size in [0, 1, 16 << 10, 100 << 10, 5 << 20, mib * 625_000]:
            body = os.urandom(size)
            s3.put_object(Bucket="boto3", Key=f"k/{size}", Body=body, Metadata={"note": "as given"})
            got = s3.get_object(Bucket="boto3", Key=f"k/{size}")
            assert got["Body"].read() == body, size
            assert got["Metadata"] == {"note": "as given"}, got
        block = os.urandom(1 << 20)
        class Stream(io.RawIOBase):
            def __init__(self, blocks): self.left = blocks * len(block)
            def readable(self): return True
            def readinto(self, into):
                n = min(len(into), self.left)
                at = -self.left % len(block)
                n = min(n, len(block) - at)
                into[:n] = block[at:at + n]
                self.left -= n
                return n
        s3.upload_fileobj(io.BufferedReader(Stream(mib), 1 << 20), "boto3", "big")
        got, digest = s3.get_object(Bucket="boto3", Key="big"), hashlib.sha256()
        assert got["ContentLength"] == mib << 20
        for chunk in got["Body"].iter_chunks(1 << 20):
            digest.update(chunk)
        expected = hashlib.sha256()
        for _ in range(mib):
            expected.update(block)
        assert digest.digest() == expected.digest()
        names = [o["Key"] for p in s3.get_paginator("list_objects_v2").paginate(Bucket="boto3") for o in p["Contents"]]
        assert names == sorted(names) and len(names) == 7, names
        s3.delete_objects(Bucket="boto3", Delete={"Objects": [{"Key": n} for n in names]})
        assert s3.list_objects_v2(Bucket="boto3")["KeyCount"] == 0
        s3.delete_bucket(Bucket="boto3")
        """);
    run("python3", script.toString(), secureStore.endpoint().toString(), "" + MIB);
  }

  @Test
  void boto3_keeps_versions_tags_locks_and_copies() throws Exception {
    ClientTools.require("boto3", runs("python3", "-c", "import boto3"));
    var script = folder.resolve("versions.py");
    Files.writeString(
        script,
        """
        import boto3, datetime, sys, urllib.request
        from botocore.exceptions import ClientError
        s3 = boto3.client("s3", endpoint_url=sys.argv[1], region_name="us-east-1")
        B = "boto3-versions"
        def refused(code, call, **arguments):
            try:
                call(**arguments)
            except ClientError as e:
                assert e.response["Error"]["Code"] == code, e
                return
            raise AssertionError(f"{code} expected")
        s3.create_bucket(Bucket=B, ObjectLockEnabledForBucket=True)
        assert s3.get_bucket_versioning(Bucket=B)["Status"] == "Enabled"
        one = s3.put_object(Bucket=B, Key="k", Body=b"one", Tagging="a=1&b=2")["VersionId"]
        two = s3.put_object(Bucket=B, Key="k", Body=b"two", ChecksumAlgorithm="SHA256")
        marker = s3.delete_object(Bucket=B, Key="k")
        assert marker["DeleteMarker"] is True
        refused("NoSuchKey", s3.get_object, Bucket=B, Key="k")
        assert s3.get_object(Bucket=B, Key="k", VersionId=one)["Body"].read() == b"one"
        tags = s3.get_object_tagging(Bucket=B, Key="k", VersionId=one)["TagSet"]
        assert {t["Key"]: t["Value"] for t in tags} == {"a": "1", "b": "2"}, tags
        listed = s3.list_object_versions(Bucket=B)
        assert [v["VersionId"] for v in listed["Versions"]] == [two["VersionId"], one]
        assert listed["DeleteMarkers"][0]["IsLatest"] is True
        s3.delete_object(Bucket=B, Key="k", VersionId=marker["VersionId"])
        got = s3.get_object(Bucket=B, Key="k", ChecksumMode="ENABLED")
        assert got["ChecksumSHA256"] == two["ChecksumSHA256"] and got["Body"].read() == b"two"
        copied = s3.copy_object(Bucket=B, Key="copy", CopySource={"Bucket": B, "Key": "k", "VersionId": one})
        assert s3.get_object(Bucket=B, Key="copy")["Body"].read() == b"one"
        assert copied["CopySourceVersionId"] == one
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
        s3.put_object_retention(Bucket=B, Key="k", VersionId=one, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": until})
        refused("AccessDenied", s3.delete_object, Bucket=B, Key="k", VersionId=one)
        s3.delete_object(Bucket=B, Key="k", VersionId=one, BypassGovernanceRetention=True)
        s3.put_object_legal_hold(Bucket=B, Key="copy", LegalHold={"Status": "ON"})
        refused("AccessDenied", s3.delete_object, Bucket=B, Key="copy", VersionId=copied["VersionId"], BypassGovernanceRetention=True)
        s3.put_object_legal_hold(Bucket=B, Key="copy", LegalHold={"Status": "OFF"})
        refused("PreconditionFailed", s3.put_object, Bucket=B, Key="k", Body=b"x", IfNoneMatch="*")
        parts = s3.get_object_attributes(Bucket=B, Key="k", ObjectAttributes=["ETag", "ObjectSize", "Checksum"])
        assert parts["ObjectSize"] == 3 and parts["Checksum"]["ChecksumSHA256"] == two["ChecksumSHA256"]
        form = s3.generate_presigned_post(B, "form/${filename}", Conditions=[["content-length-range", 1, 100]])
        edge = "ninebark-edge"
        body = "".join(f'--{edge}\\r\\nContent-Disposition: form-data; name="{n}"\\r\\n\\r\\n{v}\\r\\n' for n, v in form["fields"].items())
        body += f'--{edge}\\r\\nContent-Disposition: form-data; name="file"; filename="page.txt"\\r\\n\\r\\nby form\\r\\n--{edge}--\\r\\n'
        sent = urllib.request.Request(form["url"], body.encode(), {"Content-Type": f"multipart/form-data; boundary={edge}"})
        assert urllib.request.urlopen(sent).status == 204
        assert s3.get_object(Bucket=B, Key="form/page.txt")["Body"].read() == b"by form"
        s3.put_bucket_tagging(Bucket=B, Tagging={"TagSet": [{"Key": "team", "Value": "storage"}]})
        assert s3.get_bucket_tagging(Bucket=B)["TagSet"] == [{"Key": "team", "Value": "storage"}]
        listed = s3.list_object_versions(Bucket=B)
        gone = [{"Key": v["Key"], "VersionId": v["VersionId"]} for v in listed["Versions"] + listed.get("DeleteMarkers", [])]
        assert "Errors" not in s3.delete_objects(Bucket=B, Delete={"Objects": gone})
        s3.delete_bucket(Bucket=B)
        """);
    run("python3", script.toString(), store.endpoint().toString());
  }

  @Test
  @Tag("soak")
  void the_aws_cli_keeps_versions_and_tags() throws Exception {
    ClientTools.require("aws", runs("aws", "--version"));
    var endpoint = store.endpoint().toString();
    aws(endpoint, "s3", "mb", "s3://cli-versions");
    aws(
        endpoint,
        "s3api",
        "put-bucket-versioning",
        "--bucket",
        "cli-versions",
        "--versioning-configuration",
        "Status=Enabled");
    var file = folder.resolve("version.txt");
    for (var text : List.of("one", "two")) {
      Files.writeString(file, text);
      aws(endpoint, "s3", "cp", file.toString(), "s3://cli-versions/k");
    }
    aws(
        endpoint,
        "s3api",
        "put-object-tagging",
        "--bucket",
        "cli-versions",
        "--key",
        "k",
        "--tagging",
        "TagSet=[{Key=colour,Value=green}]");
    assertThat(
            aws(
                endpoint,
                "s3api",
                "get-object-tagging",
                "--bucket",
                "cli-versions",
                "--key",
                "k",
                "--output",
                "text"))
        .contains("colour\tgreen");
    var versions =
        aws(
            endpoint,
            "s3api",
            "list-object-versions",
            "--bucket",
            "cli-versions",
            "--query",
            "Versions[].[VersionId]",
            "--output",
            "text");
    assertThat(versions.lines()).hasSize(2);
    var oldest = versions.lines().toList().getLast().strip();
    aws(
        endpoint,
        "s3api",
        "get-object",
        "--bucket",
        "cli-versions",
        "--key",
        "k",
        "--version-id",
        oldest,
        folder.resolve("oldest").toString());
    assertThat(folder.resolve("oldest")).hasContent("one");
  }

  @Test
  void the_aws_cli_copies_lists_and_removes() throws Exception {
    ClientTools.require("aws", runs("aws", "--version"));
    var endpoint = secureStore.endpoint().toString();
    aws(endpoint, "s3", "mb", "s3://aws-cli");
    // All objects at once, because each start of the AWS CLI takes a second.
    var lengths = List.of(0L, 1L, 16L << 10, 100L << 10, 5L << 20, (long) MIB << 20);
    var sent = Files.createDirectory(folder.resolve("sent"));
    for (long length : lengths) {
      writeFile(sent.resolve("" + length), length);
    }
    var back = folder.resolve("back");
    copyAll(endpoint, sent.toString(), "s3://aws-cli/dir");
    copyAll(endpoint, "s3://aws-cli/dir", back.toString());
    for (long length : lengths) {
      assertThat(Files.mismatch(sent.resolve("" + length), back.resolve("" + length)))
          .describedAs("first difference at " + length)
          .isEqualTo(-1);
    }
    assertThat(aws(endpoint, "s3", "ls", "--recursive", "s3://aws-cli"))
        .contains(lengths.stream().map(length -> "dir/" + length).toList());
    // The same call in the style of version 2 of the AWS CLI: options after the subcommand,
    // endpoint from the environment.
    assertThat(aws(endpoint, "s3api", "head-object", "--bucket", "aws-cli", "--key", "dir/1"))
        .contains("\"ContentLength\": 1");
    var source = Files.createDirectories(folder.resolve("tree/a/b"));
    Files.writeString(source.resolve("c.txt"), "c");
    aws(endpoint, "s3", "sync", folder.resolve("tree").toString(), "s3://aws-cli/tree");
    assertThat(aws(endpoint, "s3", "ls", "s3://aws-cli/tree/")).contains("PRE a/");
    aws(endpoint, "s3", "cp", "s3://aws-cli/tree/a/b/c.txt", "s3://aws-cli/copied");
    assertThat(aws(endpoint, "s3", "cp", "s3://aws-cli/copied", "-")).isEqualTo("c");
    aws(endpoint, "s3", "rb", "--force", "s3://aws-cli");
    assertThat(aws(endpoint, "s3", "ls")).doesNotContain("aws-cli");
  }

  /** Folder in which {@code .ci/run} installs MinIO's libraries. */
  private static final Path MINIO = Path.of("target/minio").toAbsolutePath();

  private static final Path MINIO_SCRIPTS = Path.of("src/test/resources/minio").toAbsolutePath();

  @Test
  void minio_py_finds_its_extensions() throws Exception {
    var python = MINIO.resolve("python/bin/python");
    ClientTools.require("minio-py", Files.exists(python));
    run(
        python.toString(),
        MINIO_SCRIPTS.resolve("clients.py").toString(),
        store.endpoint().getAuthority());
  }

  @Test
  void mc_sets_up_buckets_and_users_as_in_compose_files() throws Exception {
    ClientTools.require("mc", MinioServer.isInstalled("mc"));
    run(
        "env",
        "--chdir=" + folder,
        "MC_CONFIG_DIR=" + folder.resolve("mc"),
        MINIO_SCRIPTS.resolve("start-up.sh").toString(),
        store.endpoint().toString(),
        StoreProcess.ACCESS_KEY,
        StoreProcess.SECRET_KEY);
    var key = AwsBasicCredentials.create("app-key", "app-key-secret");
    try (var s3 = StoreProcess.client(store.endpoint(), key)) {
      s3.putObject(r -> r.bucket("uploads").key("k"), RequestBody.fromString("x"));
      s3.getObjectAsBytes(r -> r.bucket("uploads").key("k"));
      assertThatThrownBy(
              () -> s3.putObject(r -> r.bucket("warehouse").key("k"), RequestBody.fromString("x")))
          .isInstanceOf(S3Exception.class)
          .hasMessageContaining("not authorized");
    }
  }

  @Test
  void mc_adds_shows_and_removes_a_tier() throws Exception {
    ClientTools.require("minio", MinioServer.isInstalled("minio") && MinioServer.isInstalled("mc"));
    try (var minio = MinioServer.start(folder.resolve("provider"))) {
      run(
          "env",
          "--chdir=" + folder,
          "MC_CONFIG_DIR=" + folder.resolve("mc"),
          MINIO_SCRIPTS.resolve("tier.sh").toString(),
          store.endpoint().toString(),
          StoreProcess.ACCESS_KEY,
          StoreProcess.SECRET_KEY,
          minio.endpoint().toString(),
          MinioServer.ACCESS_KEY,
          MinioServer.SECRET_KEY);
    }
  }

  @Test
  void mc_copies_with_attributes_and_mirrors_each_change() throws Exception {
    ClientTools.require("mc", MinioServer.isInstalled("mc"));
    run(
        "env",
        "--chdir=" + folder,
        "MC_CONFIG_DIR=" + folder.resolve("mc"),
        MINIO_SCRIPTS.resolve("mirror.sh").toString(),
        store.endpoint().toString(),
        StoreProcess.ACCESS_KEY,
        StoreProcess.SECRET_KEY);
  }

  @Test
  void minio_js_finds_its_extensions() throws Exception {
    ClientTools.require("minio-js", Files.exists(MINIO.resolve("js/node_modules/minio")));
    run(
        "env",
        "NODE_PATH=" + MINIO.resolve("js/node_modules"),
        "node",
        MINIO_SCRIPTS.resolve("clients.cjs").toString(),
        store.endpoint().getHost(),
        "" + store.endpoint().getPort());
  }

  @Test
  void minio_java_finds_its_extensions() throws Exception {
    ClientTools.require("minio-java", Files.exists(MINIO.resolve("java")));
    run(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-Xmx128m",
        "-cp",
        MINIO.resolve("java") + "/*",
        "--source",
        "" + Runtime.version().feature(),
        MINIO_SCRIPTS.resolve("clients.source").toString(),
        secureStore.endpoint().toString());
  }

  /** Applications of the cookbook; with -Dninebark.cookbook=true also those that take longer. */
  static List<String> applications() {
    var others =
        List.of(
            "nginx",
            "caddy",
            "haproxy",
            "duplicity",
            "s3fs",
            "pgbackrest",
            "velero",
            "docker-registry",
            "gitlab",
            "thanos",
            "mimir",
            "loki",
            "terraform",
            "duckdb",
            "iceberg",
            "spark");
    return Boolean.getBoolean("ninebark.cookbook")
        ? Stream.concat(QUICK.stream(), others.stream()).toList()
        : QUICK;
  }

  @ParameterizedTest
  @MethodSource("applications")
  void an_application_works_with_the_settings_of_the_cookbook(String application) throws Exception {
    boolean isQuick = QUICK.contains(application);
    if (isQuick) {
      ClientTools.require(application, runs(application, "version"));
    }
    run(
        "env",
        "--chdir=" + Files.createDirectory(folder.resolve(application)),
        Path.of("src/test/resources/cookbook/run.sh").toAbsolutePath().toString(),
        application,
        Path.of("docs/guides/COOKBOOK.md").toAbsolutePath().toString(),
        (isQuick ? secureStore : store).endpoint().toString());
  }

  private static void copyAll(String endpoint, String from, String to) throws Exception {
    aws(endpoint, "s3", "cp", "--recursive", "--no-progress", from, to);
  }

  private static void ensureBucket(S3Client s3, String bucket) {
    s3.createBucket(r -> r.bucket(bucket));
  }

  private static void writeFile(Path file, long length) throws IOException {
    try (var out = Files.newOutputStream(file)) {
      var block = Bodies.of(length, 1 << 20);
      for (long left = length; left > 0; left -= block.length) {
        out.write(block, 0, (int) Math.min(left, block.length));
      }
    }
  }

  private static boolean runs(String... command) {
    try {
      return process(List.of(command)).start().waitFor() == 0;
    } catch (IOException notThere) {
      return false;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static String aws(String endpoint, String... arguments) throws Exception {
    var command = new ArrayList<>(List.of("aws", "--endpoint-url", endpoint));
    command.addAll(List.of(arguments));
    return run(command.toArray(String[]::new));
  }

  private static String run(String... command) throws Exception {
    try {
      return Program.run(process(List.of(command)), TIMEOUT);
    } catch (AssertionError failure) {
      throw new AssertionError(store.log() + secureStore.log(), failure);
    }
  }

  private static ProcessBuilder process(List<String> command) {
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    var environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("AWS_"));
    environment.put("AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY);
    environment.put("AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    environment.put("AWS_DEFAULT_REGION", "us-east-1");
    environment.put("AWS_EC2_METADATA_DISABLED", "true");
    // For boto3 and the AWS CLI; for programs in Go and MinIO's libraries; for curl.
    for (var name : List.of("REQUESTS_CA_BUNDLE", "SSL_CERT_FILE", "CURL_CA_BUNDLE")) {
      environment.put(name, authority.toString());
    }
    environment.put("AWS_CONFIG_FILE", folder.resolve("no-config").toString());
    return builder;
  }
}
