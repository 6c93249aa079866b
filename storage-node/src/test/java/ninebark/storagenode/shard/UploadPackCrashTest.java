package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.stripe.StripeStore;
import ninebark.storagenode.stripe.TestCluster;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Cuts the power of all disks while large uploads write their packs. Unlike {@code kill -9}, that
 * loses or tears what was not fsynced. Stripes have 32 KiB here, so an upload has several packs.
 */
@Tag("gate")
@Timeout(600)
class UploadPackCrashTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);
  private static final int STRIPE_BYTES = 32 << 10;
  private static final int UPLOAD_BYTES = 300 << 10;
  private static final int UPLOADS = 2;

  private final Map<DiskId, SimulatedDisk> disks = new LinkedHashMap<>();

  @Test
  void an_acknowledged_upload_survives_a_power_cut_at_any_step_and_the_loss_of_a_disk()
      throws IOException {
    int step = 0;
    int acknowledged;
    do {
      step++;
      acknowledged = 0;
      for (int seed = 0; seed < Soak.choose(1, 20); seed++) {
        acknowledged = crashAt(step, new Random(1000L * seed + step));
      }
    } while (acknowledged < UPLOADS);
    assertThat(step).as("a write and a sync for each of three packs").isGreaterThan(6 * UPLOADS);
  }

  /** Returns the number of uploads that were acknowledged before the power failed. */
  private int crashAt(int step, Random random) throws IOException {
    var map = createDisks(random);
    // The disks are not in step, so some may have fsynced a pack that others have not begun.
    disks.values().forEach(disk -> disk.files.crashAfter(step + random.nextInt(3)));
    var acknowledged = new LinkedHashMap<List<Extent>, byte[]>();
    try (var store = open(map)) {
      while (acknowledged.size() < UPLOADS) {
        var bytes = TestCluster.random(UPLOAD_BYTES, random.nextLong());
        acknowledged.put(put(store, bytes), bytes);
      }
    } catch (IOException powerIsOff) {
      assertThat(disks.values()).as("%s", powerIsOff).anyMatch(disk -> disk.files.isDead());
    }
    for (var disk : disks.values()) {
      disk.crashAndOpen(random.nextInt(4) == 0);
    }

    try (var store = open(map)) {
      var bytes = TestCluster.random(UPLOAD_BYTES, random.nextLong());
      assertThat(Arrays.mismatch(get(store, put(store, bytes)), bytes)).isEqualTo(-1);
    }
    disks.remove(map.disks().get(random.nextInt(SCHEME.n())).disk()).store.close();
    try (var store = open(map)) {
      for (var upload : acknowledged.entrySet()) {
        assertThat(upload.getKey()).allMatch(extent -> extent.location() instanceof Extent.InPack);
        assertThat(Arrays.mismatch(get(store, upload.getKey()), upload.getValue()))
            .as("the first wrong byte after step %d", step)
            .isEqualTo(-1);
      }
    }
    disks.values().forEach(disk -> disk.store.close());
    return acknowledged.size();
  }

  private ClusterMap createDisks(Random random) throws IOException {
    disks.clear();
    var locations = new ArrayList<DiskLocation>();
    for (int i = 0; i < SCHEME.n(); i++) {
      var id = new DiskId(new UUID(0, i));
      locations.add(new DiskLocation(id, "node-" + i, "rack-" + i, "az-" + i, 1));
      disks.put(id, new SimulatedDisk(random.nextLong(), SimulatedDisk.CONFIG, id));
    }
    var placed =
        (Placement.Result.Placed)
            Placement.place(locations, SCHEME, 1, 0, 42, Placement.Demand.NOTHING);
    return new ClusterMap(SimulatedDisk.IDENTITY.cluster(), 1, locations, placed.groups());
  }

  private StripeStore open(ClusterMap map) {
    var usual = TestCluster.SMALL.internal();
    var internal =
        new StripeConfig.Internal(
            STRIPE_BYTES,
            STRIPE_BYTES,
            usual.pieceBytes(),
            SimulatedDisk.minute(),
            usual.diskWait(),
            usual.readTimeout(),
            SimulatedDisk.minute(),
            usual.minHedgeDelay(),
            usual.hedgePercent(),
            usual.breakerDelay(),
            usual.maxBreakerDelay());
    return new StripeStore(
        new StripeConfig(1 << 20, 1 << 20, internal),
        new DataCipher(new byte[32]),
        () -> map,
        id -> Optional.ofNullable(disks.get(id)).map(disk -> disk.store),
        InstantSource.system(),
        ThreadLocalRandom::current,
        (_, _, _, _) -> {},
        new ClientTraffic(),
        new StripeStore.ClientServices(
            Optional.empty(), Optional.empty(), () -> false, () -> 16 << 20, Optional.empty()),
        new SimpleMeterRegistry());
  }

  private static List<Extent> put(StripeStore store, byte[] bytes) throws IOException {
    var kind = StripeKind.of(SCHEME);
    try (var writer =
        store.write(new StripeOwner(1, "key", 7, 0), kind, kind, OptionalLong.of(bytes.length))) {
      writer.write(ByteBuffer.wrap(bytes));
      return writer.finish();
    }
  }

  private static byte[] get(StripeStore store, List<Extent> extents) throws IOException {
    var bytes = ByteBuffer.allocate(UPLOAD_BYTES);
    try (var reader = store.read(extents, 0, UPLOAD_BYTES)) {
      for (var next = reader.next(); next.isPresent(); next = reader.next()) {
        try (var piece = next.get()) {
          bytes.put(piece.bytes());
        }
      }
    }
    return bytes.array();
  }
}
