package ninebark.deploy.setup.minio;

import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.deploy.setup.plan.MinioVolume;
import ninebark.gateway.protocol.request.Address;
import ninebark.gateway.services.declare.DeclaredBuckets;
import ninebark.metadata.BucketName;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a bucket for each folder of a volume. MinIO keeps a bucket in a folder, so its users
 * create buckets with {@code mkdir}, before the start or from another container afterwards.
 *
 * <p>A folder counts once in each run of the server. So a bucket that a client deletes is created
 * again only by the next start, as a declared bucket is. Removing a folder deletes nothing.
 */
public final class BucketFolders implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BucketFolders.class);

  /** Time between two listings, for file systems that do not report changes. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final MinioVolume volume;
  private final DeclaredBuckets buckets;
  private final Optional<WatchService> changes;
  private final BackgroundLoop loop =
      new BackgroundLoop("bucket folders", Cost.CONSTANT, INTERVAL, this::list);
  private final BackgroundLoop events =
      new BackgroundLoop("bucket folders", Cost.CONSTANT, INTERVAL, this::awaitFolder);
  private final Activity activity;
  private final Set<Path> seen = new HashSet<>();

  private BucketFolders(MinioVolume volume, DeclaredBuckets buckets, Activity activity) {
    this.activity = activity;
    this.volume = volume;
    this.buckets = buckets;
    this.changes = watch(volume.root());
  }

  /** Creates the buckets of the present folders, and then waits for further folders. */
  public static BucketFolders start(MinioVolume volume, DeclaredBuckets buckets, Activity activity)
      throws IOException {
    var folders = new BucketFolders(volume, buckets, activity);
    try {
      folders.createBuckets();
    } catch (IOException | RuntimeException failure) {
      folders.stopWatching();
      throw failure;
    }
    folders.loop.start(activity);
    folders.changes.ifPresent(_ -> folders.events.start(activity));
    return folders;
  }

  private static Optional<WatchService> watch(Path folder) {
    try {
      var service = folder.getFileSystem().newWatchService();
      try {
        folder.register(service, StandardWatchEventKinds.ENTRY_CREATE);
        return Optional.of(service);
      } catch (IOException unsupported) {
        service.close();
        throw unsupported;
      }
    } catch (IOException unavailable) {
      LOG.info(
          "{}: new folders are noticed with a delay: {}", folder, Failures.describe(unavailable));
      return Optional.empty();
    }
  }

  private Duration list() throws IOException {
    if (!activity.isIdle()) {
      createBuckets();
    }
    return INTERVAL;
  }

  private Duration awaitFolder() throws IOException, InterruptedException {
    try {
      var key = changes.orElseThrow().take();
      var _ = key.pollEvents();
      key.reset();
    } catch (ClosedWatchServiceException stopping) {
      return INTERVAL;
    }
    createBuckets();
    return Duration.ZERO;
  }

  private synchronized void createBuckets() throws IOException {
    var folders = volume.folders();
    seen.retainAll(Set.copyOf(folders));
    for (var folder : folders) {
      if (seen.contains(folder)) {
        continue;
      }
      var name = folder.getFileName().toString();
      if (!BucketName.isLegal(name) || name.equals(Address.RESERVED_BUCKET)) {
        LOG.warn("{}: does not become a bucket, because no bucket can have its name", folder);
      } else {
        buckets.createIfMissing(new BucketName(name));
        if (!MinioVolume.isEmpty(folder)) {
          LOG.warn("{}: its files do not become objects of the bucket; upload them", folder);
        }
      }
      seen.add(folder);
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  private void stopWatching() throws IOException {
    if (changes.isPresent()) {
      changes.get().close();
    }
  }

  @Override
  public void close() throws IOException {
    try {
      stopWatching();
    } finally {
      loop.close();
      events.close();
    }
  }
}
