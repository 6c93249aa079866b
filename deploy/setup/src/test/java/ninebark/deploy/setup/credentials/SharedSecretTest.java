package ninebark.deploy.setup.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that half of the disks restore a secret, and that a single disk reveals nothing. */
class SharedSecretTest {
  private static final String TEXT = "0123456789abcdef\n";

  private final SharedSecret secret = new SharedSecret("root.key");
  private final List<Path> disks = new ArrayList<>();
  @TempDir Path folder;

  @BeforeEach
  void createDisks() throws IOException {
    for (int i = 0; i < 8; i++) {
      disks.add(Files.createDirectory(folder.resolve("disk-" + i)));
      Files.createFile(disks.getLast().resolve("identity"));
    }
  }

  private SharedSecret.Verified store(String text, List<Path> all) {
    return secret.store(text, new SharedSecret.Holders(all, all.size()));
  }

  /** Returns the only share of a disk. */
  private Path share(int disk) throws IOException {
    try (var files = Files.list(disks.get(disk))) {
      var shares = files.filter(file -> !file.endsWith("identity")).toList();
      assertThat(shares).hasSize(1);
      return shares.getFirst();
    }
  }

  @Test
  void any_half_of_the_disks_restores_the_secret_and_fewer_do_not() throws IOException {
    store(TEXT, disks);
    for (int first = 0; first <= 4; first++) {
      assertThat(secret.find(disks.subList(first, first + 4))).contains(TEXT);
      assertThat(secret.find(disks.subList(first, first + 3))).isEmpty();
    }
    assertThat(secret.hasShares(disks.subList(0, 1))).isTrue();
    assertThat(secret.hasShares(List.of())).isFalse();
  }

  @Test
  void the_shares_of_equal_secrets_differ() throws IOException {
    store("0000", disks);
    var first = Files.readString(share(0));
    assertThat(first).startsWith("1 8 1 ").doesNotContain("30303030");
    Files.delete(share(0));
    store("0000", disks);
    assertThat(Files.readString(share(0))).isNotEqualTo(first);
  }

  @Test
  void a_new_set_replaces_the_old_one_when_disks_or_the_secret_change() throws IOException {
    store(TEXT, disks);
    var first = share(3);
    store(TEXT, disks);
    assertThat(share(3)).isEqualTo(first);
    store(TEXT, disks.subList(0, 7));
    var second = share(3);
    assertThat(second).isNotEqualTo(first);
    store("other", disks.subList(0, 7));
    assertThat(share(3)).isNotIn(first, second);
    // The disk that was away has a share of the first set, which is of no use.
    assertThat(secret.find(disks)).contains("other");
  }

  @Test
  void a_damaged_share_counts_as_missing() throws IOException {
    store(TEXT, disks);
    var share = share(2);
    Files.writeString(share, Files.readString(share).replace("1 8 3 ", "1 8 4 "));
    assertThat(secret.find(disks.subList(0, 4))).isEmpty();
    assertThat(secret.find(disks.subList(0, 5))).contains(TEXT);
    store(TEXT, disks);
    assertThat(secret.find(disks.subList(0, 4))).contains(TEXT);
  }

  @Test
  void a_share_of_another_set_or_disk_is_replaced_although_its_checksum_is_right()
      throws IOException {
    store(TEXT, disks);
    var stale = Files.readString(share(7));
    var _ = secret.store(TEXT, new SharedSecret.Holders(disks, 8), true);
    assertThat(Files.readString(share(7))).isNotEqualTo(stale);
    Files.writeString(share(7), stale);
    store(TEXT, disks);
    assertThat(secret.find(disks.subList(4, 8))).contains(TEXT);
    Files.writeString(share(7), Files.readString(share(6)));
    store(TEXT, disks);
    assertThat(secret.find(disks.subList(4, 8))).contains(TEXT);
  }

  @Test
  void an_outage_neither_lowers_the_threshold_nor_deletes_the_last_complete_set() {
    store(TEXT, disks);
    assertThat(secret.store("other", new SharedSecret.Holders(disks.subList(0, 2), 8)).disks())
        .isEmpty();
    assertThat(secret.find(disks.subList(0, 3))).isEmpty();
    assertThat(secret.find(disks.subList(0, 4))).contains(TEXT);
  }

  @Test
  void the_shares_of_offline_disks_stay_useful_until_all_disks_have_new_shares()
      throws IOException {
    store(TEXT, disks);
    assertThat(secret.store("other", new SharedSecret.Holders(disks.subList(0, 5), 8)).disks())
        .hasSize(5);
    assertThat(secret.find(disks.subList(1, 8))).contains("other");
    assertThat(secret.find(disks.subList(2, 8))).contains(TEXT);

    store("other", disks);
    assertThat(share(0).getFileName()).isEqualTo(share(7).getFileName());
  }

  /** Disks without an identity take no writes, as if the process had ended before their turn. */
  @Test
  void any_half_restores_a_text_wherever_a_new_set_is_interrupted() throws IOException {
    for (int written = 0; written < 8; written++) {
      store(TEXT, disks);
      for (var disk : disks.subList(written, 8)) {
        Files.delete(disk.resolve("identity"));
        Files.writeString(disk.resolve("root.key.share-7.new"), "1 8");
      }
      assertThat(store("other", disks).disks()).hasSize(written < 4 ? 0 : written);
      for (int first = 0; first <= 4; first++) {
        assertThat(secret.find(disks.subList(first, first + 4)))
            .contains(first + 4 <= written ? "other" : TEXT);
      }
      for (var disk : disks.subList(written, 8)) {
        Files.createFile(disk.resolve("identity"));
      }
      assertThat(store("other", disks).disks()).hasSize(8);
      assertThat(share(7).getFileName()).isEqualTo(share(0).getFileName());
    }
  }

  @Test
  void an_empty_mount_point_gets_no_share_and_causes_no_writes_to_other_disks() throws IOException {
    store(TEXT, disks);
    var before = share(1);
    Files.delete(share(0));
    Files.delete(disks.getFirst().resolve("identity"));
    assertThat(store(TEXT, disks).disks()).containsExactlyInAnyOrderElementsOf(disks.subList(1, 8));
    assertThat(disks.getFirst()).isEmptyDirectory();
    assertThat(share(1)).isEqualTo(before);
  }

  /** The shares were computed with a few lines of Python. */
  @Test
  void shares_have_the_documented_format() throws IOException {
    Files.writeString(disks.get(0).resolve("root.key.share-1"), "1 3 1 799bf90d 93b79ccf");
    Files.writeString(disks.get(1).resolve("root.key.share-1"), "1 3 3 5d7ae403 52e20e53");
    for (var disk : disks.subList(0, 2)) {
      Files.setPosixFilePermissions(
          disk.resolve("root.key.share-1"), PosixFilePermissions.fromString("rw-------"));
    }
    assertThat(secret.find(disks)).contains("key\n");
  }
}
