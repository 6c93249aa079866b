package ninebark.deploy.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Object;

/** The one pass through the packaged store that {@code ./ninebark test} makes. */
@Tag("quick")
class PackagedStoreIT {
  /** In the index, in one stripe, and in several. */
  private static final List<Integer> LENGTHS = List.of(100, 100 << 10, 9 << 20);

  @Test
  void objects_survive_kill_nine_and_the_loss_of_an_az(@TempDir Path folder) throws Exception {
    var data = folder.resolve("data");
    try (var store = StoreProcess.startUntrained(data);
        var s3 = store.client()) {
      s3.createBucket(create -> create.bucket("first"));
      for (int length : LENGTHS) {
        var body = RequestBody.fromBytes(Bodies.of(length, length));
        s3.putObject(put -> put.bucket("first").key("k" + length), body);
      }
      store.kill();
    }
    var az = data.resolve("disks/az-2");
    assertThat(az).isNotEmptyDirectory();
    Folders.delete(az);

    try (var store = StoreProcess.startUntrained(data);
        var s3 = store.client()) {
      assertThat(s3.listObjectsV2(list -> list.bucket("first")).contents())
          .extracting(S3Object::key)
          .containsExactly("k100", "k102400", "k9437184");
      for (int length : LENGTHS) {
        var read = s3.getObjectAsBytes(get -> get.bucket("first").key("k" + length));
        assertThat(Bodies.sha256(read.asByteArray()))
            .isEqualTo(Bodies.sha256(Bodies.of(length, length)));
      }
      assertThat(store.stop()).isZero();
    }
  }
}
