package ninebark.deploy.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static ninebark.deploy.fixture.TestStore.BOTH_KEYS;
import static ninebark.deploy.fixture.TestStore.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.replicate.ReplicateCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.InternalSettings;
import ninebark.deploy.fixture.KindsOfVersions;
import ninebark.deploy.fixture.SampleContents;
import ninebark.deploy.fixture.StoreTiers;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.fixture.TextRequests;
import ninebark.gateway.client.S3Client;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.UploadId;
import software.amazon.awssdk.core.sync.RequestBody;

/** Fills a {@link ReleaseSample} with each kind of version, setting, identity and row. */
record SampleWriter(ReleaseSample sample) {
  static final String OWNER_ADDRESS = "owner@example.org";

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int SHORT_STRIPE_BYTES = 128 << 10;

  /** Nothing listens at the destination, so that events stay in their feed. */
  private static final String SETTINGS =
      """
      classes: {%s: {compression: zstd}}
      gateway: {destinations: {gone: {url: "http://127.0.0.1:1/"}}}
      """
          .formatted(KindsOfVersions.COMPRESSING_CLASS);

  private static final String EVENTS =
      """
      <NotificationConfiguration><QueueConfiguration><Id>all</Id><Queue>arn:minio:sqs::gone:webhook</Queue>
      <Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRestore:*</Event>
      </QueueConfiguration></NotificationConfiguration>
      """;

  void write() throws Exception {
    Files.writeString(sample.file("settings.yaml"), SETTINGS);
    writePackAndHoles();
    writeServer();
    writeHeldServer();
    writeCluster();
    writeMachines();
  }

  /** Packs a stripe and bodies from the index, and erases a stripe between shards that stay. */
  private void writePackAndHoles() throws Exception {
    try (var store =
        TestStore.start(sample.file("server"), SETTINGS + "garbage-collection: {grace: 0 s}")) {
      var requests = new TextRequests(store.endpoint());
      var _ =
          requests.sendAll(
              Stream.of("PUT /plain", "PUT /plain/packed " + "old key ".repeat(2_500)));
      // Bodies leave the index only if they fill a pack of 64 KiB.
      var _ =
          requests.sendAll(
              Stream.of("", "-2", "-3", "-4", "-5")
                  .map(suffix -> "PUT /plain/moved" + suffix + " " + "inline ".repeat(2_000)));
      assertThat(store.reencode("STANDARD").get("reencodedVersions").asInt()).isEqualTo(6);
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_disk_reclaimed_bytes_total") > 0);
    }
  }

  private void writeServer() throws Exception {
    var data = "--data=" + sample.file("server");
    SampleContents contents;
    try (var store = sample.startServer()) {
      var requests = new TextRequests(store.endpoint());
      CommandOutput.printed(0, "keys", "root", "rotate", data);
      CommandOutput.printed(0, "keys", "root", "backup", "" + sample.file("saved.key"), data);
      contents = fill(store.endpoint(), data);
      CommandOutput.printed(
          0, "alerts", "add", "sample", "smtp://127.0.0.1:1", "--to=" + OWNER_ADDRESS, data);
      removeReplicatedVersion(requests, data);
      var tiers = new StoreTiers(sample.file("server"), BOTH_KEYS);
      tiers.succeed("add", "GLACIER_IR", "--to=" + sample.url("tier"));
      Await.await(TIMEOUT, () -> tiers.sum("remoteBytes") > 0);
      backUp(data);
    }
    try (var store =
        TestStore.start(
            sample.file("server"), SETTINGS + "snapshots: {interval: 2 s, keep-count: 1}")) {
      Await.await(TIMEOUT, () -> store.pages().metric("ninebark_index_snapshots_taken_total") > 0);
    }
    // Only the logs and the recovery records in their shards describe these objects.
    try (var store = startWithShortStripes()) {
      var requests = new TextRequests(store.endpoint());
      var _ =
          requests.sendAll(
              Stream.of(
                  "PUT /plain/late " + "late ".repeat(4_000),
                  "PUT /plain/late-pack " + "uploaded as a pack ".repeat(7_500)));
      assertThat(store.pages().metric("ninebark_stripes_packed_bytes_total"))
          .isGreaterThan(SHORT_STRIPE_BYTES);
      contents
          .responses()
          .putAll(requests.sendAll(Stream.of("GET /plain/late", "GET /plain/late-pack")));
      backUp(data);
    }
    sample.download();
    contents.write(sample.file("server.json"));
  }

  /** Starts the server so that a small upload is already written as a pack. */
  private TestStore startWithShortStripes() throws Exception {
    var config = TestStore.configure(sample.file("server"), SETTINGS);
    config = InternalSettings.with(config, "stripes.packMemoryBytes", Optional.of(256L << 20));
    config =
        InternalSettings.with(config, "stripes.internal.smallStripeBytes", SHORT_STRIPE_BYTES / 2);
    return TestStore.start(
        InternalSettings.with(config, "stripes.internal.stripeBytes", SHORT_STRIPE_BYTES));
  }

  private void writeHeldServer() throws Exception {
    try (var _ = sample.startHeldServer()) {
      sample.restoreBackup(sample.file("held"));
    }
  }

  /** Each machine stores an object: the first as a single server, and the second as a member. */
  private void writeMachines() throws Exception {
    try (var machines = sample.machines()) {
      machines.start("a", Map.of());
      try (var s3 = machines.client("a")) {
        s3.createBucket(r -> r.bucket("plain"));
        s3.putObject(r -> r.bucket("plain").key("a"), RequestBody.fromString(SampleContents.PART));
      }
      machines.joinSecond();
      try (var s3 = machines.client("b")) {
        s3.putObject(r -> r.bucket("plain").key("b"), RequestBody.fromString(SampleContents.PART));
      }
    }
  }

  private void backUp(String data) {
    CommandOutput.succeed(
        TopCommands.backup(BOTH_KEYS), "start", "--to=" + sample.url("backup"), "--wait", data);
  }

  /** Leaves a tombstone. */
  private void removeReplicatedVersion(TextRequests requests, String data) throws Exception {
    var _ = requests.sendAll(Stream.of("PUT /replicated"));
    CommandOutput.succeed(
        new ReplicateCommand(BOTH_KEYS),
        "start",
        "--to=" + sample.provider(),
        "--buckets=replicated",
        "--yes",
        data);
    var _ = requests.sendAll(Stream.of("PUT /replicated/key kept", "PUT /replicated/key removed"));
    var version = requests.field("VersionId", "GET /replicated?versions=");
    var _ = requests.sendAll(Stream.of("DELETE /replicated/key?versionId=" + version));
  }

  private void writeCluster() throws Exception {
    try (var cluster = sample.startCluster()) {
      var requests = new TextRequests(cluster.endpoint());
      var _ =
          requests.sendAll(
              Stream.of("PUT /plain", "PUT /plain/packed small", "PUT /plain/moved small"));
      var _ = cluster.split("plain", new ObjectKey("p"));
      fill(cluster.endpoint(), "--data=" + sample.file("cluster"))
          .write(sample.file("cluster.json"));

      // The cluster stops in the middle of a rename between partitions, and of trimming.
      var upload = new UploadId(requests.field("UploadId", "POST /plain/another?uploads="));
      var _ = cluster.split(SampleContents.KINDS, new ObjectKey("in the index"));
      var bucket = cluster.index.findBucket("plain").orElseThrow().id();
      var key = new ObjectKey("striped");
      var source = cluster.index.query(new Query.HeadObject(bucket, key));
      var _ =
          cluster.index.submit(
              new Command.BeginTransfer(
                  bucket,
                  key,
                  source.hit().orElseThrow(),
                  Precondition.NONE,
                  new ObjectKey("another"),
                  upload));
      // A removal of placement groups leaves this row, also when it is complete.
      var _ = cluster.index.submit(new Command.CloseGroups(new ClosedGroups(1, List.of())));
      for (var partition : cluster.index.partitions()) {
        var _ = partition.submit(new Command.TrimPartition(1));
      }
    }
  }

  /**
   * @param data the option by which commands find the store
   */
  private static SampleContents fill(URI store, String data) throws Exception {
    var requests = new TextRequests(store);
    var kmsKey = requests.createKmsKey();
    var account = requests.field("Account", "sts GetCallerIdentity");
    writeVersions(store, kmsKey);
    var script =
        Files.readString(ReleaseSample.RELEASES.resolve("requests.txt"))
            .replace("{account}", account)
            .replace("{kms}", kmsKey)
            .replace("{striped}", "striped ".repeat(3_000))
            .replaceAll("(?m)^#.*\n", "")
            .split("\n\n", 2);
    var _ = requests.sendAll(script[0].lines());
    // Any change of the cluster map, which has rows of its own.
    CommandOutput.printed(0, "disk", "rebalance", "start", data);
    CommandOutput.printed(0, "bucket", "quota", "set", "plain", "--bytes=1GiB", data);
    CommandOutput.printed(
        0, "bucket", "quota", "set", "--account=" + account, "--bytes=1TiB", data);
    CommandOutput.printed(0, "bucket", "quota", "rate", "plain", "--requests=10000", data);
    CommandOutput.printed(0, "bucket", "events", "add", "stored", "http://127.0.0.1:1/", data);
    CommandOutput.printed(0, "migrate", "iam", "src/test/resources/minio/iam-info.zip", data);

    var upload = "/plain/open?uploadId=" + beginConditionalUpload(store);
    var _ = requests.sendAll(Stream.of("PUT " + upload + "&partNumber=1 " + SampleContents.PART));
    var completion =
        "POST %s <CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>"
            .formatted(upload, Bodies.md5(SampleContents.PART.getBytes(UTF_8)));
    var secretKey = requests.field("SecretAccessKey", "iam CreateAccessKey UserName=sample");
    var accessKey = requests.field("AccessKeyId", "iam ListAccessKeys UserName=sample");
    var blob =
        requests.field(
            "CiphertextBlob", "kms Encrypt {\"KeyId\":\"alias/sample\",\"Plaintext\":\"YQ==\"}");
    var reads =
        Stream.concat(
            script[1].lines(),
            Stream.of("kms Decrypt {\"CiphertextBlob\":\"%s\"}".formatted(blob)));
    return new SampleContents(
        SampleContents.versionsAt(store),
        requests.sendAll(reads),
        completion,
        accessKey,
        secretKey);
  }

  private static String beginConditionalUpload(URI store) throws Exception {
    try (var client = new S3Client(store, ROOT, Optional.empty())) {
      var condition = KindsOfVersions.headers("if-none-match", "*");
      return client
          .parse("open", client.send("POST", "/plain/open?uploads=", condition, new byte[0]))
          .required("UploadId");
    }
  }

  private static void writeVersions(URI store, String kmsKey) throws Exception {
    try (var client = new S3Client(store, ROOT, Optional.empty())) {
      var versions = new KindsOfVersions(client, SampleContents.KINDS, kmsKey).compact().create();
      var unchecked = KindsOfVersions.headers("x-amz-skip-destination-validation", "true");
      var _ =
          client.send(
              "PUT",
              "/" + SampleContents.KINDS + "?notification=",
              unchecked,
              EVENTS.getBytes(UTF_8));
      versions.write().change();
    }
  }
}
