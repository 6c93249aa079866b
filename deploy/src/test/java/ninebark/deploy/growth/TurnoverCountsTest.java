package ninebark.deploy.growth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.deploy.sizing.GarbageModel;
import ninebark.lifecycle.pack.GarbageBudget;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Counts the shards that a store with RS(6,2) writes and holds while its objects are replaced at
 * random. Sizes are in KiB; "+" joins the parts of an object, and "|" separates the sizes of a mix.
 */
@Tag("gate")
class TurnoverCountsTest {
  private static final double IDEAL = 8.0 / 6;
  private static final int PACK_KIB = 24 << 10;

  /** The days in which as much is replaced as is stored. */
  private static final int DAYS = 50;

  private final Random random = new Random(1);
  private CountedStore store = new CountedStore(false);
  private PlacementGroup uploadGroup = CountedStore.FINAL;
  private String sizes = "16384";
  private long bytes = 1L << 30;

  @ParameterizedTest
  @CsvSource({
    "1024, false, 3.0, 5.0, 1.5",
    "1024, true, 3.0, 5.0, 1.5",
    "3072, false, 3.0, 5.0, 1.5",
    "5120, false, 1.5, 1.5, 1.37",
    "16384, true, 1.5, 1.5, 1.37",
    "8192+8192+1024, false, 1.5, 1.5, 1.37",
    "20|100|1024|1024|3072|3072|5120|8192+100, false, 3.0, 5.0, 1.5"
  })
  void writes_and_garbage_stay_within_their_aims(
      String objects, boolean isSplit, double firstFill, double replacing, double held)
      throws IOException {
    store = new CountedStore(isSplit);
    sizes = objects;
    fill(0.7);
    double first = (double) store.writtenBytes / store.uploadedBytes;
    turnOver(DAYS / 2);
    store.writtenBytes = 0;
    store.uploadedBytes = 0;
    turnOver(DAYS);
    double steady = (double) store.writtenBytes / store.uploadedBytes;
    assertThat(usedShare()).isLessThan(0.9);
    // Compaction has its turns during the deletions, so it does not find half of each pack deleted.
    for (int tenths = 9; tenths >= 5; tenths--) {
      store.deleteDownTo(bytes * tenths / 10);
      store.passDay();
    }
    store.passDay();
    double afterHalf = (double) store.heldBytes / store.liveBytes;
    System.out.printf("%s: %.2f, %.2f, %.2f%n", objects, first, steady, afterHalf);

    assertThat(first).as("written in the first fill").isLessThan(firstFill);
    assertThat(steady).as("written while objects are replaced").isLessThan(replacing);
    assertThat(afterHalf).as("held after half was deleted").isLessThan(held);
    store.deleteDownTo(0);
    store.passDay();
    assertThat(store.heldBytes).isZero();
  }

  /** The stripe of 20 KiB has one data shard, so its upload alone writes three bytes for each. */
  @Tag("soak")
  @ParameterizedTest
  @CsvSource({"100, 3.0, 5.0", "20, 4.4, 6.6"})
  void so_do_those_of_the_smallest_objects(String objects, double firstFill, double replacing)
      throws IOException {
    bytes /= 2;
    writes_and_garbage_stay_within_their_aims(objects, false, firstFill, replacing, 1.5);
  }

  @ParameterizedTest
  @CsvSource({"1024, 0.82, false", "3072, 0.82, true", "3072, 0.9, false"})
  void full_drives_keep_less_than_a_tenth_of_garbage_at_the_cost_that_is_planned(
      int kib, double liveFill, boolean isSplit) throws IOException {
    store = new CountedStore(isSplit);
    sizes = String.valueOf(kib);
    fill(liveFill);
    turnOver(DAYS / 2);
    double copiedBefore = store.compactedBytes();
    store.uploadedBytes = 0;
    var planned = GarbageModel.of(GarbageBudget.share(liveFill, true), (double) PACK_KIB / kib);

    for (int day = 0; day < DAYS; day++) {
      turnOver(1);
      assertThat(usedShare()).isBetween(0.89, 0.96);
      assertThat(1 - IDEAL * store.liveBytes / store.heldBytes)
          .isLessThan(0.1)
          .isCloseTo(planned.share(), within(0.015));
    }

    assertThat((store.compactedBytes() - copiedBefore) / store.uploadedBytes)
        .isCloseTo(planned.copiesPerByte(), withinPercentage(20));
  }

  @Test
  void large_objects_that_change_their_code_are_never_compacted() throws IOException {
    uploadGroup = CountedStore.OTHER;
    sizes = "4200|5120|16384|8192+8192+100|123904";
    fill(0.9);

    turnOver(DAYS);

    assertThat(store.compactedBytes()).isZero();
    assertThat((double) store.heldBytes / store.liveBytes).isCloseTo(IDEAL, within(0.005));
  }

  @Test
  void large_objects_in_the_shared_packs_of_earlier_releases_are_compacted_only_once()
      throws IOException {
    while (store.liveBytes < bytes) {
      var objects = Stream.generate(() -> store.stripes(5 << 20, uploadGroup)).limit(4).toList();
      var stripes = objects.stream().flatMap(List::stream).toList();
      var blobs =
          store.write(stripes, Packs.Target.of(List.of(uploadGroup), false), Packs.Throttle.NONE);
      store.erase(stripes);
      objects.forEach(object -> store.put(List.of(object.stream().map(blobs::get).toList())));
    }
    fill(0.9);

    turnOver(4 * DAYS);

    assertThat(store.compactedBytes()).isPositive().isLessThan(0.75 * bytes);
    assertThat((double) store.heldBytes / store.liveBytes).isCloseTo(IDEAL, within(0.005));
  }

  private double usedShare() {
    return store.heldBytes / 8.0 / store.driveBytes;
  }

  private void fill(double liveFill) throws IOException {
    store.driveBytes = (long) (IDEAL * bytes / 8 / liveFill);
    uploadForOneDay();
  }

  private void turnOver(int days) throws IOException {
    for (int day = 0; day < days; day++) {
      store.deleteDownTo(bytes - bytes / DAYS);
      uploadForOneDay();
    }
  }

  private void uploadForOneDay() throws IOException {
    var choices = sizes.split("\\|", -1);
    while (store.liveBytes < bytes) {
      store.put(
          Stream.of(choices[random.nextInt(choices.length)].split("\\+", -1))
              .map(kib -> store.stripes(Integer.parseInt(kib) << 10, uploadGroup))
              .toList());
    }
    store.passDay();
  }
}
