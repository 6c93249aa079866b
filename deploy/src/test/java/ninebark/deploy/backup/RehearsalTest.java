package ninebark.deploy.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.user.UserCommand;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code ninebark backup rehearse} in a real store. */
@Tag("gate")
class RehearsalTest {
  private static final Map<String, String> PROVIDER_KEY =
      Map.of("AWS_ACCESS_KEY_ID", "provider", "AWS_SECRET_ACCESS_KEY", "secret");

  @TempDir private Path folder;

  private static String backup(ModelledStore store, String... arguments) {
    return store.run(TopCommands.backup(PROVIDER_KEY), arguments);
  }

  @Test
  void a_rehearsal_compares_estimates_names_damage_and_leaves_nothing_behind() throws Exception {
    var data = Files.createDirectories(folder.resolve("store")).resolve("data");
    var spare = Files.createDirectories(folder.resolve("spare"));
    var key = "" + folder.resolve("root.key");
    try (var provider = new HostileProvider(InstantSource.system(), Set.of("backup"));
        var store = new ModelledStore(data, Map.of(), InstantSource.system())) {
      assertThat(backup(store, "rehearse")).startsWith("1 ").contains("has no backup");
      var _ =
          store.send("PUT", "files", "", new byte[0], "x-amz-bucket-object-lock-enabled", "true");
      var body = new byte[40_000];
      for (int count = 0; count < 20; count++) {
        new Random(count).nextBytes(body);
        var _ =
            store.send(
                "PUT", "files/key-" + count % 10, "", count < 5 ? Arrays.copyOf(body, 100) : body);
      }
      var _ = store.send("DELETE", "files/key-0", "", new byte[0]);
      store.succeed(new UserCommand(), "add", "anna", "--policy", "readonly");
      store.succeed(TopCommands.rootKey(), "backup", key);
      assertThat(backup(store, "start", "--to", provider.url("backup"), "--wait")).startsWith("0 ");

      // From here on, the store's own rounds cannot change the restore point either.
      provider.setReadOnly(true);
      assertThat(backup(store, "rehearse", "--all", "--key", key, "--in", "" + spare))
          .startsWith("0 ")
          .contains(
              "Equal to this store: 21 versions",
              "restore point: 0 keys",
              "the time of a full restore")
          .doesNotContain("not compared");
      assertThat(spare).isEmptyDirectory();

      var _ = store.send("PUT", "files/key-1", "", body);
      var _ = store.send("PUT", "files/new", "", body);
      assertThat(backup(store, "rehearse", "--all"))
          .startsWith("0 ")
          .contains("19 versions, with", "restore point: 2 keys");
      assertThat(backup(store, "rehearse", "--sample", "1MiB"))
          .startsWith("0 ")
          .containsPattern("Restoring [4-9] versions .* a full restore of 21 versions");

      var pack =
          Collections.max(
              provider.versions("backup/packs/"),
              Comparator.comparing(version -> version.bytes().orElseThrow().length));
      var damaged = pack.bytes().orElseThrow().clone();
      damaged[damaged.length - 1_000] ^= 1;
      provider.replace(pack.withBytes(damaged));
      assertThat(backup(store, "rehearse", "--all"))
          .startsWith("1 ")
          .contains("problem: files/key-9: the backup has version");

      Files.writeString(folder.resolve("other.key"), "ab".repeat(32));
      assertThat(backup(store, "rehearse", "--key", "" + folder.resolve("other.key")))
          .startsWith("1 ")
          .contains("root key");
      assertThat(backup(store, "rehearse", "--in", "" + spare.resolve("missing")))
          .startsWith("1 ")
          .contains("expected a folder");
      assertThat(data).isDirectoryNotContaining("glob:**rehearsal*");
    }

    // A killed server leaves its temporary store behind.
    Files.createDirectories(spare.resolve("ninebark-rehearsal/index"));
    Files.writeString(data.resolve("rehearsal.path"), "" + spare);
    new ModelledStore(data, Map.of(), InstantSource.system()).close();
    assertThat(spare).isEmptyDirectory();
  }
}
