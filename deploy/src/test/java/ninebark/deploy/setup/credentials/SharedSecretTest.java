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
    }
  }

  private static String files(Path disk) throws IOException {
    try (var files = Files.list(disk)) {
      return files.map(file -> file.getFileName().toString()).toList().toString();
    }
  }

  @Test
  void any_half_of_the_disks_restores_the_secret_and_fewer_do_not() throws IOException {
    secret.store(TEXT, disks);
    for (int first = 0; first <= 4; first++) {
      assertThat(secret.find(disks.subList(first, first + 4))).contains(TEXT);
      assertThat(secret.find(disks.subList(first, first + 3))).isEmpty();
    }
    assertThat(secret.hasShares(disks.subList(0, 1))).isTrue();
    assertThat(secret.hasShares(List.of())).isFalse();
  }

  @Test
  void the_shares_of_equal_secrets_differ() throws IOException {
    secret.store("0000", disks);
    var first = Files.readString(disks.getFirst().resolve("root.key.share-1"));
    assertThat(first).startsWith("1 8 1 ").doesNotContain("30303030");
    Files.delete(disks.getFirst().resolve("root.key.share-1"));
    secret.store("0000", disks);
    assertThat(Files.readString(disks.getFirst().resolve("root.key.share-2"))).isNotEqualTo(first);
  }

  @Test
  void a_new_set_replaces_the_old_one_when_disks_or_the_secret_change() throws IOException {
    secret.store(TEXT, disks);
    secret.store(TEXT, disks);
    assertThat(files(disks.get(3))).isEqualTo("[root.key.share-1]");
    secret.store(TEXT, disks.subList(0, 7));
    assertThat(files(disks.get(3))).isEqualTo("[root.key.share-2]");
    secret.store("other", disks.subList(0, 7));
    assertThat(files(disks.get(3))).isEqualTo("[root.key.share-3]");
    // The disk that was away has a share of the first set, which is of no use.
    assertThat(secret.find(disks)).contains("other");
  }

  @Test
  void a_damaged_share_counts_as_missing() throws IOException {
    secret.store(TEXT, disks);
    var share = disks.get(2).resolve("root.key.share-1");
    Files.writeString(share, Files.readString(share).replace("1 8 3 ", "1 8 4 "));
    assertThat(secret.find(disks.subList(0, 4))).isEmpty();
    assertThat(secret.find(disks.subList(0, 5))).contains(TEXT);
    secret.store(TEXT, disks);
    assertThat(secret.find(disks.subList(0, 4))).contains(TEXT);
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
