package ninebark.metadata.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.storagenode.fixture.JvmOptions;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class CrashTest {
  @TempDir Path folder;

  @Test
  void every_acknowledged_object_survives_kills_in_the_middle_of_a_load() throws Exception {
    long seed = Seeds.choose();
    var random = new Random(seed);
    var acknowledged = new ArrayList<String>();
    for (int round = 0; round < 3; round++) {
      acknowledged.addAll(writeAndKill(round, 200 + random.nextInt(2500)));
      long start = System.nanoTime();
      try (var memory = new RocksMemory(8 << 20, 8 << 20);
          var index = StandaloneIndex.open(folder, IndexLimits.DEFAULT, memory)) {
        System.out.println(
            "reopened after "
                + acknowledged.size()
                + " acknowledged in "
                + (System.nanoTime() - start) / 1_000_000
                + " ms");
        var bucket = RaftIndexTest.bucket(index, "bucket");
        for (var key : acknowledged) {
          var found = index.query(new Query.ReadObject(bucket.id(), new ObjectKey(key))).hit();
          assertThat(found).as(key).isPresent();
          assertThat(found.get().info().etag())
              .isEqualTo(RaftIndexTest.object(CrashWriter.body(key)).etag());
        }
        var count = index.query(new Query.CountObjects(bucket.id()));
        long listed = 0;
        var after = "";
        while (true) {
          var page = index.query(new Query.ListObjects(bucket.id(), "", "", after, 1000));
          listed += page.entries().size();
          if (page.resumeAfter().isEmpty()) {
            break;
          }
          after = page.resumeAfter().get();
        }
        assertThat(count.objects()).isEqualTo(listed);
        assertThat(listed).isGreaterThanOrEqualTo(acknowledged.size());
      }
    }
  }

  private List<String> writeAndKill(int round, int acknowledgements) throws Exception {
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-XX:TieredStopAtLevel=1",
                JvmOptions.ECONOMICAL,
                "-Xmx256m",
                "-cp",
                System.getProperty("java.class.path"),
                CrashWriter.class.getName(),
                folder.toString(),
                "r" + round)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    var acknowledged = new ArrayList<String>();
    try (var lines =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line; (line = lines.readLine()) != null; ) {
        if (line.startsWith("ack ")) {
          acknowledged.add(line.substring(4));
          if (acknowledged.size() == acknowledgements) {
            // Kills by the handle: the process's own method also closes the stream that is being
            // read.
            assertThat(process.toHandle().destroyForcibly()).isTrue();
          }
        }
      }
    }
    process.waitFor();
    assertThat(acknowledged).hasSizeGreaterThanOrEqualTo(acknowledgements);
    return acknowledged;
  }
}
