package ninebark.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import ninebark.gateway.access.principal.Principal;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.ByteSource;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.InventoryDocument;
import ninebark.gateway.record.DeliveryProblems;
import ninebark.gateway.s3.inventory.InventoryReport;
import ninebark.gateway.s3.operation.BucketInventory;
import ninebark.gateway.s3.parameter.ObjectMetadata;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketView;
import ninebark.metadata.Header;
import ninebark.metadata.Index;
import ninebark.metadata.Listing;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.TimedTurns;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the inventories of buckets when they are due. The name of the newest manifest says when
 * that is, and its metadata whether the configuration was changed since then, so nothing else is
 * remembered. Threads: safe.
 */
final class InventoryWorker implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(InventoryWorker.class);
  private static final Duration INTERVAL = Duration.ofMinutes(10);
  private static final int PAGE = 1_000;
  private static final int PIECE_BYTES = 64 << 10;

  /** User metadata of the files of an inventory: identifies the configuration that they follow. */
  private static final String CONFIGURATION = ObjectMetadata.META + "configuration";

  private final Index index;
  private final ServiceWrites writes;
  private final DeliveryProblems refusals;
  private final InstantSource clock;
  private final BackgroundLoop loop;
  private final BucketView<Bucket> withInventories;
  private final TimedTurns<BucketId> turns = new TimedTurns<>();
  private volatile BooleanSupplier isActive = () -> false;

  InventoryWorker(
      Index index, ServiceWrites writes, DeliveryProblems refusals, InstantSource clock) {
    this.index = index;
    this.writes = writes;
    this.refusals = refusals;
    this.clock = clock;
    withInventories =
        BucketView.ofSettings(
            index, bucket -> !bucket.isHeld() && !InventoryDocument.FAMILY.ids(bucket).isEmpty());
    loop =
        new BackgroundLoop(
            "inventories",
            Cost.PER_PASS,
            INTERVAL,
            () -> {
              if (isActive.getAsBoolean()) {
                writeDue();
              }
              return INTERVAL;
            });
  }

  /**
   * Starts to write inventories.
   *
   * @param active true while this process does the background work of the cluster
   */
  void start(BooleanSupplier active) {
    isActive = active;
    loop.start(index.activity());
  }

  /** Writes all inventories that are due. Those of large buckets go on beside the others. */
  private void writeDue() throws IOException {
    for (var bucket : withInventories.list()) {
      turns.give(bucket.id(), TimedTurns.LENGTH, _ -> writeDue(bucket));
    }
  }

  private void writeDue(Bucket bucket) throws IOException {
    for (var id : InventoryDocument.FAMILY.ids(bucket)) {
      var text =
          index.query(new Query.ReadDocument(bucket.id(), InventoryDocument.FAMILY.name(id)));
      if (text.isPresent()) {
        var configuration = UUID.nameUUIDFromBytes(text.get().getBytes(UTF_8)).toString();
        writeIfDue(bucket, InventoryDocument.read(text.get()), configuration);
      }
    }
  }

  private void writeIfDue(Bucket bucket, InventoryDocument inventory, String configuration)
      throws IOException {
    var now = clock.instant();
    var into =
        new ServiceWrites.Target(
            inventory.target().bucket(), BucketInventory.recipient(bucket, inventory.target()));
    var folder = InventoryReport.folder(bucket, inventory);
    var service = BucketInventory.service(bucket);
    var name = "inventory " + inventory.id() + " of bucket " + bucket.name().value();
    try {
      if (!inventory.isEnabled() || !isDue(inventory, configuration, folder, now)) {
        return;
      }
      // Before the bucket is listed for nothing.
      writes.check(
          service, into, folder + "data/", BucketInventory.headers(inventory.target()), now);
      new InventoryReport(
              index,
              bucket,
              inventory,
              (key, contentType, file) ->
                  put(
                      service,
                      into,
                      key,
                      headers(inventory.target(), configuration, contentType),
                      file,
                      now))
          .write(now);
      refusals.stored(name);
    } catch (S3Exception refused) {
      fail(name, into, refused.message());
    } catch (InterruptedIOException stopping) {
      throw stopping;
    } catch (IOException | RuntimeException failure) {
      // It must not stop the inventories of other buckets.
      fail(name, into, Failures.describe(failure));
    }
  }

  private void fail(String name, ServiceWrites.Target into, String reason) {
    refusals.refused(name, into.bucket(), reason);
    LOG.warn("{}: not written, next attempt in {} minutes: {}", name, INTERVAL.toMinutes(), reason);
  }

  private boolean isDue(
      InventoryDocument inventory, String configuration, String folder, Instant now)
      throws IOException {
    var target = index.findBucket(inventory.target().bucket());
    if (target.isEmpty()) {
      return true;
    }
    var newer = folder + InventoryReport.nameOf(now.minus(inventory.interval()));
    var newest =
        index
            .query(new Query.ListObjects(target.get().id(), folder, "/", newer, PAGE))
            .entries()
            .stream()
            .filter(Listing.Entry.CommonPrefix.class::isInstance)
            .map(entry -> ((Listing.Entry.CommonPrefix) entry).prefix())
            .filter(InventoryReport::isTime)
            .reduce((_, later) -> later);
    if (newest.isEmpty()) {
      return true;
    }
    var manifest = new ObjectKey(newest.get() + InventoryReport.MANIFEST);
    return index
        .query(new Query.HeadObject(target.get().id(), manifest))
        .hit()
        .filter(found -> found.headers().contains(new Header(CONFIGURATION, configuration)))
        .isEmpty();
  }

  private static Headers headers(
      InventoryDocument.Target target, String configuration, String contentType) {
    var headers = Headers.builder().add("content-type", contentType);
    headers.add(CONFIGURATION, configuration);
    return headers.build().and(BucketInventory.headers(target));
  }

  private void put(
      Principal.Service service,
      ServiceWrites.Target target,
      String key,
      Headers headers,
      Path file,
      Instant now)
      throws IOException {
    try (var in = new FileInputStream(file.toFile())) {
      var piece = new byte[PIECE_BYTES];
      ByteSource body = () -> ByteBuffer.wrap(piece, 0, Math.max(0, in.read(piece)));
      writes.put(service, target, key, headers, body, Files.size(file), now);
    }
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  @Override
  public void close() {
    loop.close();
    turns.close();
  }
}
