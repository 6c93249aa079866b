package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import ninebark.storagenode.file.Drives;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The choice of the data folder among and within the volumes of a container. */
class VolumeLayoutTest {
  @TempDir Path volume;

  @ParameterizedTest
  @CsvSource({
    "/bitnami/minio/data, /var/lib/ninebark, false, /bitnami/minio/data",
    "/bitnami, /var/lib/ninebark, false, /bitnami/minio/data",
    "/data, /var/lib/ninebark, false, /data",
    "/data /var/lib/ninebark, /var/lib/ninebark, false, /var/lib/ninebark",
    "/certs, /var/lib/ninebark, false, /var/lib/ninebark",
    "/export, ./export, true, /export",
    "/data, /elsewhere, true, /elsewhere",
    "/data, /configured, false, /configured"
  })
  void a_new_store_goes_into_the_mounted_volume_unless_its_folder_was_named(
      String mounted, Path configured, boolean isNamed, Path chosen) {
    var mounts =
        new ArrayList<>(
            List.of(
                new Drives.Mount("0:1", "/", "/", "overlay", ""),
                new Drives.Mount(
                    "8:1",
                    "/docker/volumes/" + "a".repeat(64) + "/_data",
                    "/var/lib/ninebark",
                    "sda",
                    "")));
    for (var place : List.of(mounted.split(" "))) {
      mounts.add(new Drives.Mount("8:1", "/docker/volumes/mine/_data", place, "sda", ""));
    }
    assertThat(
            new ContainerVolumes(mounts, Path.of("/var/lib/ninebark")).choose(configured, isNamed))
        .isEqualTo(chosen);
  }

  @ParameterizedTest
  @CsvSource({"data, true", "ninebark-data, false"})
  void a_relative_folder_stays_in_a_working_folder_that_is_not_that_of_the_image(
      Path configured, boolean isNamed) {
    var mounts =
        List.of(
            new Drives.Mount("8:1", "/", "/", "sda", ""),
            new Drives.Mount("8:17", "/", "/data", "sdb", ""));
    assertThat(new ContainerVolumes(mounts, volume).choose(configured, isNamed))
        .isEqualTo(configured);
  }

  @Test
  void the_files_that_java_puts_into_the_temporary_folder_do_not_prevent_a_store_there()
      throws IOException {
    Files.writeString(
        Files.createDirectory(volume.resolve("hsperfdata_ninebark")).resolve("1"), "");
    assertThat(MinioVolume.dataFolder(volume, true)).isEqualTo(volume.resolve(".ninebark"));
  }

  @Test
  void a_store_is_found_in_either_layout() throws IOException {
    var hidden = MinioVolume.dataFolder(volume, true);
    assertThat(hidden).isEqualTo(volume.resolve(".ninebark"));
    DataFolder.open(hidden).close();
    assertThat(MinioVolume.dataFolder(volume, false)).isEqualTo(hidden);

    var plain = volume.resolve("plain");
    DataFolder.open(MinioVolume.dataFolder(plain, false)).close();
    assertThat(MinioVolume.dataFolder(plain, true)).isEqualTo(plain);
  }

  @ParameterizedTest
  @CsvSource({
    ".minio.sys/format.json, the data of MinIO",
    "photos/2026/cat.jpg, other files (photos)",
    "notes.txt, other files (notes.txt)"
  })
  void a_new_store_is_refused_beside_files(String file, String found) throws IOException {
    Files.createDirectories(volume.resolve(file).getParent());
    Files.writeString(volume.resolve(file), "");
    assertThatThrownBy(() -> MinioVolume.dataFolder(volume, true)).hasMessageContaining(found);
    assertThatThrownBy(() -> DataFolder.open(volume)).hasMessageContaining(found);
  }
}
