package ninebark.deploy.releases;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.SampleContents;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Opens the stores that each release has written, and compares all their contents. If this fails, a
 * format has changed without a migration: repair the code, and never the sample.
 */
@Tag("gate")
class ReleasedFormatsTest {
  @TempDir private Path folder;
  private ReleaseSample sample;

  @BeforeEach
  void startProvider() throws Exception {
    sample = new ReleaseSample(folder);
  }

  @AfterEach
  void stopProvider() throws IOException {
    sample.close();
  }

  /** The gate reads every release, but tries the rarer ways to open a store only on the newest. */
  static List<String> releasesToRecover() throws IOException {
    var all = ReleaseSample.releases();
    return Soak.choose(List.of(all.getLast()), all);
  }

  static List<String> earlyReleases() {
    return Soak.choose(List.of("0.1.0"), List.of("0.1.0", "0.2.0"));
  }

  private SampleContents unpack(String release, String store) throws Exception {
    sample.unpack(ReleaseSample.archiveOf(release));
    return SampleContents.read(sample.file(store + ".json"));
  }

  private void assertServerHas(SampleContents contents) throws Exception {
    try (var store = sample.startServer()) {
      contents.assertAt(store.endpoint());
    }
  }

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void a_server_has_its_contents_and_goes_on_with_them(String release) throws Exception {
    var contents = unpack(release, "server");
    try (var store = sample.startServer()) {
      contents.assertAt(store.endpoint());
      contents.assertWritableAt(store.endpoint());
      var _ = store.reencode("STANDARD");
      // Release 0.3.0 had no alerts.
      if (!release.equals("0.3.0")) {
        assertThat(CommandOutput.printed(0, "alerts", "list", "--data=" + sample.file("server")))
            .contains(SampleWriter.OWNER_ADDRESS);
      }
    }
    assertServerHas(contents);
    CommandOutput.printed(0, "check", "audit", "" + sample.file("server/audit"));
  }

  @ParameterizedTest
  @MethodSource("earlyReleases")
  void a_server_that_release_0_3_0_has_upgraded_can_be_upgraded_again(String first)
      throws Exception {
    sample.unpack(ReleaseSample.upgradedFrom(first));
    assertThat(new KindsOfRows().in(sample)).contains("object");
    var contents = SampleContents.read(sample.file("server.json"));
    try (var store = sample.startServer()) {
      contents.assertAt(store.endpoint());
      var data = "--data=" + sample.file("server");
      assertThat(CommandOutput.printed(0, "upgrade", "status", data)).contains("upgrade finish");
      assertThat(CommandOutput.printed(0, "upgrade", "finish", data))
          .contains("No upgrade is in progress");
      contents.assertWritableAt(store.endpoint());
    }
  }

  @Test
  void a_cluster_that_release_0_3_0_has_converted_has_its_contents() throws Exception {
    sample.unpack(ReleaseSample.upgradedFrom("0.2.0"));
    assertClusterGoesOnWith(SampleContents.read(sample.file("cluster.json")));
  }

  @ParameterizedTest
  @MethodSource("earlyReleases")
  void the_archives_of_a_store_that_is_too_old_to_start_restore_it(String release)
      throws Exception {
    sample.unpack(ReleaseSample.upgradedFrom(release), "earlier-provider");
    assertRestores(SampleContents.read(sample.file("server.json")));
  }

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void a_cluster_with_a_split_index_has_its_contents(String release) throws Exception {
    assertClusterGoesOnWith(unpack(release, "cluster"));
  }

  private void assertClusterGoesOnWith(SampleContents contents) throws Exception {
    try (var cluster = sample.startCluster()) {
      assertThat(cluster.index.partitions()).hasSizeGreaterThan(1);
      contents.assertAt(cluster.endpoint());
      contents.assertWritableAt(cluster.endpoint());
    }
  }

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void a_backup_and_a_remote_tier_restore_the_server(String release) throws Exception {
    assertRestores(unpack(release, "server"));
  }

  private void assertRestores(SampleContents contents) throws Exception {
    // A backup does not keep the temporary copy of an archived object.
    contents.versions().get("restored #0").keySet().removeAll(Set.of("restore", "bytes"));
    try (var store = sample.restore()) {
      contents.assertAt(store.endpoint());
    }
  }

  @ParameterizedTest
  @MethodSource("releasesToRecover")
  void the_mirror_replaces_the_index_and_parity_two_disks(String release) throws Exception {
    var contents = unpack(release, "server");
    Folders.delete(sample.file("server/index"));
    var mirror =
        sample.find("CURRENT").stream()
            .filter(file -> file.toString().contains("index-mirror"))
            .findFirst()
            .orElseThrow();
    var others =
        Stream.of(1, 2, 3)
            .map(az -> sample.file("server/disks/az-" + az + "/disk-0"))
            .filter(disk -> !mirror.startsWith(disk));
    for (var disk : others.limit(2).toList()) {
      Folders.delete(disk);
    }
    assertServerHas(contents);
  }

  @ParameterizedTest
  @MethodSource("releasesToRecover")
  void snapshot_and_shards_replace_the_index_and_its_mirror(String release) throws Exception {
    var contents = unpack(release, "server");
    Folders.delete(sample.file("server/index"));
    for (var mirror : sample.find("index-mirror")) {
      Folders.delete(mirror);
    }
    CommandOutput.printed(0, "recover", "index", "--data=" + sample.file("server"));
    assertServerHas(contents);
  }

  /** If an upgrade ended the hold, lifecycle rules could delete data before it was inspected. */
  @ParameterizedTest
  @MethodSource("releasesToRecover")
  void a_restored_server_stays_on_hold_until_it_is_resumed(String release) throws Exception {
    sample.unpack(ReleaseSample.archiveOf(release));
    try (var store = sample.startHeldServer()) {
      var hold = store.pages().json("/recovery/preview");
      assertThat(hold.get("scope").asString()).isEqualToIgnoringCase("store");
      assertThat(hold.get("buckets").toString()).contains("plain", SampleContents.KINDS);

      // A repeated restore reads what the hold has recorded about each bucket.
      sample.restoreBackup(sample.file("held"));
      CommandOutput.printed(0, "recover", "resume", "--yes", "--data=" + sample.file("held"));
      assertThat(store.pages().json("/recovery/preview").get("buckets").values()).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("releasesToRecover")
  void equal_machines_find_each_other_and_have_their_objects(String release) throws Exception {
    sample.unpack(ReleaseSample.archiveOf(release));
    try (var machines = sample.machines()) {
      machines.startBoth();
      try (var first = machines.client("a");
          var second = machines.client("b")) {
        assertThat(read(first, "b")).isEqualTo(SampleContents.PART);
        assertThat(read(second, "a")).isEqualTo(SampleContents.PART);

        var text = "written by a later release ".repeat(1_000);
        second.putObject(r -> r.bucket("plain").key("new"), RequestBody.fromString(text));
        assertThat(read(first, "new")).isEqualTo(text);
      }
    }
  }

  private static String read(S3Client s3, String key) {
    return s3.getObjectAsBytes(r -> r.bucket("plain").key(key)).asUtf8String();
  }

  @ParameterizedTest
  @MethodSource(ReleaseSample.ALL)
  void each_row_is_decoded(String release) throws Exception {
    sample.unpack(ReleaseSample.archiveOf(release));
    assertThat(new KindsOfRows().in(sample)).contains("object", "transfer");
  }

  /** A release keeps the file that this test writes; see deploy/docs/development/RELEASING.md. */
  @Test
  @Tag("soak")
  void this_build_writes_a_sample_with_each_kind_of_row() throws Exception {
    new SampleWriter(sample).write();
    sample.pack(Path.of("target/stores.tar.zst"));
    var kinds = new KindsOfRows();
    assertThat(kinds.in(sample)).containsAll(kinds.all());
  }
}
