package ninebark.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Bodies;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests small objects that a backup has archived before they moved from the index into a pack. */
@Tag("gate")
class PackedBodiesTest {
  private static final Map<String, String> PROVIDER_KEY =
      Map.of("AWS_ACCESS_KEY_ID", "provider", "AWS_SECRET_ACCESS_KEY", "secret");
  private static final int COUNT = 12;
  private static final byte[] EMPTY = {};

  @TempDir private Path folder;

  @Test
  void they_stay_readable_under_any_key_equal_their_backup_and_are_repaired_from_it()
      throws Exception {
    var data = Files.createDirectories(folder.resolve("store")).resolve("data");
    try (var provider = new HostileProvider(InstantSource.system(), Set.of("backup"))) {
      try (var store = new ModelledStore(data, Map.of(), InstantSource.system())) {
        fill(store);
        store.succeed(TopCommands.rootKey(), "backup", "" + folder.resolve("root.key"));
        store.succeed(
            TopCommands.backup(PROVIDER_KEY), "start", "--to", provider.url("backup"), "--wait");

        assertThat(store.reencode()).isEqualTo(COUNT + 1);

        check(store);
        assertThat(store.run(TopCommands.backup(PROVIDER_KEY), "rehearse", "--all"))
            .startsWith("0 ")
            .contains("Equal to this store: 13 versions");
      }
      loseAllShards(data);
      try (var store = new ModelledStore(data, Map.of(), InstantSource.system())) {
        store.succeed(
            TopCommands.restore(PROVIDER_KEY),
            "--from",
            provider.url("backup"),
            "s3://files",
            "--overwrite",
            "--yes");
        check(store);
      }
    }
  }

  private static byte[] body(int number) {
    return Bodies.of(number, (16 << 10) - 1_000 * number);
  }

  private static void fill(ModelledStore store) throws Exception {
    var _ = store.send("PUT", "files", "", EMPTY, "x-amz-bucket-object-lock-enabled", "true");
    String[] kms = {
      "x-amz-server-side-encryption",
      "aws:kms",
      "x-amz-server-side-encryption-aws-kms-key-id",
      store.createKmsKey()
    };
    for (int number = 0; number < COUNT; number++) {
      var _ =
          store.send(
              "PUT", "files/" + number, "", body(number), number % 2 == 0 ? new String[0] : kms);
    }
    var _ = store.send("PUT", "files/copy", "", EMPTY, "x-amz-copy-source", "files/0");
  }

  private static void check(ModelledStore store) throws Exception {
    for (int number = 0; number < COUNT; number++) {
      assertThat(store.send("GET", "files/" + number, "", EMPTY).body()).isEqualTo(body(number));
    }
    assertThat(store.send("GET", "files/copy", "", EMPTY, "range", "bytes=5-9").body())
        .isEqualTo(Arrays.copyOfRange(body(0), 5, 10));
  }

  private static void loseAllShards(Path data) throws IOException {
    try (var files = Files.walk(data)) {
      var folders = files.filter(file -> file.endsWith("containers")).toList();
      assertThat(folders).isNotEmpty();
      for (var containers : folders) {
        Folders.delete(containers);
        Folders.delete(containers.resolveSibling("index"));
        Files.createDirectory(containers);
      }
    }
  }
}
