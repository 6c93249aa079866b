package ninebark.lifecycle.garbage;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Packs;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class NearlyFullDisksTest {
  private static final long CAPACITY = 100_000;
  private static final DiskStatus FULL =
      new DiskStatus(DiskState.FULL, Optional.empty(), CAPACITY, CAPACITY, 0, CAPACITY, 0, 1, 0);

  @Test
  void uploads_wait_for_a_search_of_the_packs_only_after_much_garbage_was_erased() {
    var index = new MemoryIndex();
    var stripes = new MemoryStripes(100);
    var progress = new CompactionProgress();
    var compactor =
        new PackCompactor(
            index,
            stripes,
            stripes::map,
            _ -> FULL,
            _ -> Packs.Throttle.NONE,
            progress,
            InstantSource.system(),
            LifecycleConfig.DEFAULT,
            new SimpleMeterRegistry());
    try (compactor) {
      compactor.request();
      compactor.start(() -> true);
      Waiting.await(() -> !progress.isSearchDue());
    }
    // Only the choice of garbage uses snapshots and running reads.
    var disks = new NearlyFullDisks(() -> List.of(FULL), index, null, null, () -> true, progress);

    disks.noteErasure(CAPACITY / 200);
    assertThat(disks.isReclaiming()).isFalse();

    disks.noteErasure(CAPACITY / 200);
    assertThat(disks.isReclaiming()).isTrue();
  }
}
