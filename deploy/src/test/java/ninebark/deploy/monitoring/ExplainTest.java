package ninebark.deploy.monitoring;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import tools.jackson.databind.JsonNode;

/** Queries the location of an object's shards, and the durability pages. */
@Tag("gate")
class ExplainTest {
  @TempDir Path folder;

  private static JsonNode explain(TestStore store, String key) throws IOException {
    return store.pages().json("/explain/object?bucket=kept&key=" + key);
  }

  @Test
  void the_location_of_an_object_includes_its_disks_and_missing_shards() throws Exception {
    var data = folder.resolve("data");
    String lost;
    try (var store = TestStore.start(data, TestStore.STRIPES_ONLY);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("kept"));
      s3.putObject(r -> r.bucket("kept").key("tiny"), RequestBody.fromString("inline"));
      s3.putObject(r -> r.bucket("kept").key("a b"), RequestBody.fromBytes(Bodies.of(1, 9 << 20)));

      var tiny = explain(store, "tiny");
      assertThat(tiny.get("inlineBytes").asInt()).isEqualTo(6);
      assertThat(tiny.get("stripeCount").asInt()).isZero();

      var large = explain(store, "a%20b");
      assertThat(large.get("stripeCount").asInt()).isEqualTo(3);
      assertThat(large.get("stripes").get(0).get("remainingRedundancy").asInt()).isEqualTo(2);
      assertThat(large.get("lostWith").get("disks").get("count").asInt()).isEqualTo(3);
      assertThat(large.get("lostWith").get("azs").get("count").asInt()).isEqualTo(2);
      assertThat(large.get("lostWith").get("azs").get("sets")).hasSize(6);
      for (var shard : large.get("stripes").get(0).get("shards")) {
        assertThat(shard.get("state").asString()).isEqualTo("stored");
      }
      lost = large.get("stripes").get(0).get("shards").get(5).get("disk").asString();

      var admin = store.admin();
      var text = printed(0, "explain", "object", "s3://kept/a b", "--admin", admin);
      System.out.println(text);
      assertThat(text)
          .contains(
              "readable, and 2 more disks may fail now",
              "but disks share physical drives, of which 0 may fail now",
              "survives the failure of any 2 disks");
      assertThat(text.replaceAll("/\\S+", "FOLDER")).doesNotContain("az-", "node");
      var folderOfLost = large.at("/stripes/0/shards/5/folder").asString();
      assertThat(text).contains("shard 5 on " + folderOfLost).doesNotContain(lost.substring(0, 8));
      for (var command : List.of("disk list", "disk scrub status")) {
        assertThat(printed(0, (command + " --admin " + admin).split(" ")))
            .as("%s calls a disk by its folder too", command)
            .contains("\n" + folderOfLost + " ");
      }
      assertThat(TopCommands.run("explain", "object", "s3://kept/none", "--admin", admin))
          .isEqualTo(1);
      assertThat(TopCommands.run("explain", "object", "kept/none", "--admin", admin)).isEqualTo(2);
      assertThat(store.pages().page("/explain/object?bucket=kept").statusCode()).isEqualTo(400);
      assertThat(store.pages().page("/explain/object?bucket=kept&key=a&version=x").statusCode())
          .isEqualTo(404);

      var live = printed(0, "durability", "--live", "--admin", admin);
      System.out.println(live);
      assertThat(live)
          .contains("RS(6,2), then RS(10,4)", "bucket kept with up to ")
          .as("all disks are in one machine")
          .doesNotContain("AZ");
      assertThat(store.pages().page("/metrics").body())
          .contains("ninebark_durability_nines{class=\"STANDARD\"}")
          .contains("ninebark_durability_below_goal{class=\"STANDARD\"} 1.0")
          .as("all disks are in one machine")
          .contains("ninebark_disk_free_bytes{disk=")
          .doesNotContain("az=", "node=");
    }
    Files.move(diskFolder(data, lost), folder.resolve("removed"));
    try (var store = TestStore.start(data, "")) {
      var large = explain(store, "a%20b");
      assertThat(large.get("stripes").get(0).get("remainingRedundancy").asInt()).isEqualTo(1);
      assertThat(large.get("stripes").get(0).get("shards").get(5).get("state").asString())
          .isEqualTo("offline");
    }
  }

  /** Finds the folder of a disk by the identity file in it. */
  private static Path diskFolder(Path data, String disk) throws Exception {
    try (var files = Files.walk(data.resolve("disks"))) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        // Mirrors of the index contain the ids of other disks.
        if (file.getFileName().toString().equals("identity")
            && HexFormat.of().formatHex(Files.readAllBytes(file)).contains(disk.replace("-", ""))) {
          return file.getParent();
        }
      }
    }
    throw new AssertionError("no folder of disk " + disk);
  }
}
