package ninebark.deploy.growth;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.DataFolder;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.fixture.AgedIndex;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.AgedDisks;
import ninebark.storagenode.stripe.ComputedStripes;

/** Makes the index and the disks of a stopped single server look large and old. */
public final class AgedStore {
  private AgedStore() {}

  /**
   * Fills the store in a data folder. The disks get only the bookkeeping of containers, so the
   * shards of the objects are missing unless computed disks supply them.
   *
   * @param bucket an empty bucket without versioning, which gets the objects
   * @param inlineCount the number of further objects, which lie in the index
   * @param containerCount the number of full containers that each disk gets
   */
  public static ComputedStripes fill(
      Path data,
      NinebarkConfig config,
      String bucket,
      ComputedStripes.Size size,
      long inlineCount,
      int containerCount)
      throws IOException {
    var index = data.resolve(DataFolder.INDEX);
    for (var az : children(data.resolve("disks"))) {
      for (var disk : children(az)) {
        AgedDisks.age(disk, containerCount);
        deleteMirror(disk.resolve("index-mirror"));
      }
    }
    return AgedIndex.fill(index, bucket, map -> stripes(map, config, size), inlineCount);
  }

  /** Keeps the files of the set, because a disk without them has no vote at the next start. */
  private static void deleteMirror(Path folder) throws IOException {
    for (var part : Files.exists(folder) ? children(folder) : List.<Path>of()) {
      if (!part.getFileName().toString().startsWith("set")) {
        Folders.delete(part);
      }
    }
  }

  private static ComputedStripes stripes(
      ClusterMap map, NinebarkConfig config, ComputedStripes.Size size) {
    var classes = ClusterPlan.classes(map, config);
    return new ComputedStripes(
        1,
        size,
        map.groups(classes.longTermKinds().get(StorageClasses.STANDARD)),
        map.groups(classes.kind(StorageClasses.STANDARD)),
        Instant.now());
  }

  private static List<Path> children(Path folder) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.toList();
    }
  }
}
