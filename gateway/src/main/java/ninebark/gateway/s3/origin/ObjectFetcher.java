package ninebark.gateway.s3.origin;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.s3.S3Response;
import ninebark.gateway.s3.backend.Backend;
import ninebark.gateway.s3.backend.BodyWriter;
import ninebark.gateway.s3.backend.QuotaCheck;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.metadata.BucketId;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairShares;
import ninebark.storagenode.Interruptibly;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies objects from the origins of buckets when clients need them. An object is copied once,
 * however many clients wait for it, and also if they all disconnect. Threads: safe.
 */
public final class ObjectFetcher implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectFetcher.class);

  /** Objects up to this size are copied before the first response, which saves a request. */
  private static final long SMALL_BYTES = 4 << 20;

  /**
   * The most larger objects of one account that are copied at one time, while clients read from the
   * origin.
   */
  private static final int MAX_LARGE = 8;

  /** The longest time that a request waits for a copy. */
  private static final long WAIT_SECONDS = 30;

  private final Backend backend;
  private final Origins origins;
  private final Map<Name, FutureTask<Boolean>> running = new ConcurrentHashMap<>();
  private final FairShares large = new FairShares(MAX_LARGE);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

  private record Name(BucketId bucket, ObjectKey key) {}

  public ObjectFetcher(Backend backend, Origins origins) {
    this.backend = backend;
    this.origins = origins;
  }

  /** An object that clients read from the origin, because it is not here yet. */
  public record RemoteObject(ObjectInfo info, S3Response.Body.RangeReader content) {}

  /**
   * Prepares reading an object that may be missing here. A small one is copied first. The copy of a
   * larger one begins, and clients read from the origin until it has ended.
   *
   * @return empty if the object is here now, or does not exist
   */
  public Optional<RemoteObject> open(BucketId bucket, ObjectKey key) throws IOException {
    var found = origins.find(bucket, key);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    var info = found.get();
    var account = ClientId.current().account();
    if (info.length() <= SMALL_BYTES) {
      try {
        fetch(bucket, key);
        return Optional.empty();
      } catch (S3Exception | IOException notStored) {
        // For example because of a quota, which must not prevent reading.
        LOG.debug("{}: is read from the origin", key, notStored);
      }
    } else if (info.length() <= backend.limits().maxPutBytes() && large.tryTake(account, 1)) {
      var _ = start(new Name(bucket, key), () -> large.release(account, 1));
    }
    var client = origins.client(bucket);
    return client.map(origin ->
        new RemoteObject(info, (offset, length) -> origin.read(key, info.etag(), offset, length)));
  }

  /**
   * Copies an object if it is missing here.
   *
   * @throws S3Exception if it cannot be copied now
   */
  void fetch(BucketId bucket, ObjectKey key) throws IOException {
    if (!origins.isMissing(bucket, key)) {
      return;
    }
    try {
      var _ = start(new Name(bucket, key), () -> {}).get(WAIT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException large) {
      throw S3Error.UNFINISHED.because(
          "The object is being copied from the old store. Please try again.");
    } catch (ExecutionException failed) {
      switch (failed.getCause()) {
        case IOException failure -> throw failure;
        case S3Exception refused -> throw refused;
        default -> throw new IllegalStateException(failed.getCause());
      }
    } catch (InterruptedException stopping) {
      throw Interruptibly.failure("the server is stopping");
    }
  }

  /** Starts to copy an object, unless that is happening already. */
  private FutureTask<Boolean> start(Name name, Runnable onEnd) {
    var task = new FutureTask<>(() -> copy(name));
    var other = Optional.ofNullable(running.putIfAbsent(name, task));
    if (other.isPresent()) {
      onEnd.run();
      return other.get();
    }
    threads.execute(() -> {
      try {
        task.run();
      } finally {
        running.remove(name);
        onEnd.run();
      }
    });
    return task;
  }

  /** Copies an object; returns false if the origin does not have it. */
  private boolean copy(Name name) throws IOException {
    var client = origins.client(name.bucket());
    if (client.isEmpty()) {
      return false;
    }
    var opened = client.get().openToCopy(name.key());
    if (opened.isEmpty()) {
      return false;
    }
    try (var object = opened.get()) {
      store(name, object);
      return true;
    }
  }

  private void store(Name name, OriginClient.Opened object) throws IOException {
    var bucket = origins.bucket(name.bucket());
    var info = Origins.info(bucket, name.key(), object.attributes());
    var writer = backend.bodies();
    var stored =
        writer.storeCopy(
            object.body(),
            writer.checkedLength(info.length()),
            Checksum.Algorithm.CRC64NVME,
            writer.ownerOfObject(bucket, name.key()),
            StorageClasses.STANDARD,
            body -> RecoveryRecordFormat.encode(bucket, put(name, info, body)));
    checkMd5(name, object.attributes(), stored);
    var reply = writer.commit(put(name, info, stored), stored, Reply.PutObject.Stored.class);
    switch (reply) {
      // It was written or deleted here meanwhile, which is newer.
      case Reply.PutObject.Stored _, Reply.OutOfOrder _ -> {}
      case Reply.QuotaExceeded(var excess) -> throw QuotaCheck.exceeded(excess);
      case Reply.PutObject.BelowGcWatermark _ -> throw BodyWriter.committedTooLate();
      case Reply.PutObject.NoSuchBucket _ -> throw S3Error.NO_SUCH_BUCKET.exception();
      case Reply.PutObject.ObjectLockDisabled _,
          Reply.PutObject.PreconditionFailed _,
          Reply.PutObject.NoSuchKey _ ->
          throw new IllegalStateException("a copy has neither locks nor conditions: " + reply);
    }
  }

  private static Command.PutObject put(Name name, ObjectInfo info, BodyWriter.Stored body) {
    return new Command.PutObject(
        name.bucket(),
        name.key(),
        new NewObject(
            info.etag(),
            body.length(),
            info.storageClass(),
            info.owner(),
            info.headers(),
            List.of(body.checksum()),
            info.tags(),
            info.grants(),
            ObjectLock.NONE,
            body.content(),
            Optional.of(new ImportedVersion(VersionId.NULL, info.lastModified()))),
        Precondition.NONE);
  }

  private void checkMd5(Name name, OriginClient.Found expected, BodyWriter.Stored stored)
      throws IOException {
    var found = stored.digests().md5Hex();
    if (!expected.md5().orElse(found).equals(found)) {
      if (stored.content() instanceof Content.Striped(var extents)) {
        backend.stripes().erase(extents);
      }
      throw new IOException(
          "%s from the old store: found MD5 %s, expected %s"
              .formatted(name.key(), found, expected.md5().get()));
    }
  }

  /** Stops all copies. */
  @Override
  public void close() {
    threads.shutdownNow();
    threads.close();
  }
}
