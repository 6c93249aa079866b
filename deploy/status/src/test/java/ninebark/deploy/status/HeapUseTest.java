package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapUseTest {
  /** Eight drives of 20 TB with full containers. */
  private static final long NEW_CONTAINERS = 8 * 75_000;

  /** The heap of the 2 GB of memory that the documentation demands for those drives. */
  private static final long HEAP_BYTES = 500_000_000;

  @Test
  void the_least_memory_is_enough_for_full_drives_until_holes_have_multiplied_their_containers() {
    assertThat(new HeapUse(3 * NEW_CONTAINERS, HEAP_BYTES).finding()).isEmpty();
    assertThat(new HeapUse(5 * NEW_CONTAINERS, HEAP_BYTES).finding().orElseThrow().what())
        .contains("running out of memory", "257 MiB of a heap of 477 MiB");
  }

  @Test
  void twice_the_memory_is_enough_for_drives_that_are_rewritten_without_end() {
    assertThat(new HeapUse(7 * NEW_CONTAINERS, 2 * HEAP_BYTES).finding()).isEmpty();
  }
}
